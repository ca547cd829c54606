package extensionsdk

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

// Main is the main function of an extension: it parses the program's flags,
// serves until SIGINT or SIGTERM, and returns the exit code.
//
//	--socket PATH    serve gRPC on a Unix socket (used when a host starts the extension)
//	--http ADDRESS   serve HTTP on [HOST:]PORT; HOST defaults to 127.0.0.1
//	--tls-cert FILE --tls-key FILE   serve HTTPS
//	--token-file FILE                the bearer token that callers must present
func Main(x Extension) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := Run(ctx, x, os.Args[1:], os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

// Run is like [Main], but takes its context and arguments as parameters. It writes the HTTP listen address to
// log.
func Run(ctx context.Context, x Extension, args []string, log io.Writer) error {
	flags := flag.NewFlagSet("extension", flag.ContinueOnError)
	flags.SetOutput(log)
	socket := flags.String("socket", "", "serve gRPC on this Unix socket")
	address := flags.String("http", "", "serve HTTP on this address")
	cert := flags.String("tls-cert", "", "TLS certificate file")
	key := flags.String("tls-key", "", "TLS private key file")
	token := flags.String("token-file", "", "file with the bearer token that callers must present")
	if err := flags.Parse(args); err != nil {
		return err
	}
	switch {
	case (*socket == "") == (*address == ""):
		return errors.New("pass either --socket PATH or --http ADDRESS")
	case (*cert == "") != (*key == ""):
		return errors.New("--tls-cert and --tls-key must be used together")
	case *socket != "":
		return serveSocket(ctx, x, *socket)
	}
	if !strings.Contains(*address, ":") {
		*address = "127.0.0.1:" + *address
	}
	var o HTTPOptions
	if *token != "" {
		o.Token = func() (string, error) {
			raw, err := os.ReadFile(*token)
			return strings.TrimSpace(string(raw)), err
		}
	}
	return serveHTTP(ctx, HTTP(x, o), *address, *cert, *key, log)
}

func serveSocket(ctx context.Context, x Extension, path string) error {
	l, err := net.Listen("unix", path)
	if err != nil {
		return err
	}
	s := GRPC(x)
	stop := context.AfterFunc(ctx, s.GracefulStop)
	defer stop()
	return s.Serve(l)
}

func serveHTTP(ctx context.Context, h http.Handler, address, cert, key string, log io.Writer) error {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	scheme := "http"
	s := &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second, TLSConfig: &tls.Config{MinVersion: tls.VersionTLS12}}
	drained := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(drained)
		shutdownCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		_ = s.Shutdown(shutdownCtx)
	})
	defer stop()
	if cert != "" {
		scheme = "https"
	}
	fmt.Fprintf(log, "listening on %s://%s\n", scheme, l.Addr())
	if cert != "" {
		err = s.ServeTLS(l, cert, key)
	} else {
		err = s.Serve(l)
	}
	if errors.Is(err, http.ErrServerClosed) {
		<-drained // Serve returns when the shutdown begins, while requests may still be running.
		return nil
	}
	return err
}
