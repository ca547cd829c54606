// Package serving provides a server's TLS certificates. They come either from files that are reloaded when
// they change, or from a self-signed CA that the server rotates while it runs.
package serving

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/certwatcher"
)

// Certificates provides the serving certificate of a TLS listener.
type Certificates interface {
	GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// Run keeps the certificate up to date until ctx is done.
	Run(ctx context.Context) error
}

// Config returns the TLS configuration of the server's listener. Client certificates are requested but not
// required. Package auth verifies them, because the trusted CAs may change while the listener runs.
func Config(c Certificates) *tls.Config {
	return &tls.Config{
		GetCertificate: c.GetCertificate,
		MinVersion:     tls.VersionTLS12,
		ClientAuth:     tls.RequestClientCert,
		NextProtos:     []string{"h2", "http/1.1"},
	}
}

type files struct{ *certwatcher.CertWatcher }

func (f files) Run(ctx context.Context) error { return f.Start(ctx) }

// Files serves a certificate chain and its key from files, and reloads them within seconds of a change. If they
// do not match, for example while they are being replaced, the last valid pair stays in use.
func Files(cert, key string) (Certificates, error) {
	w, err := certwatcher.New(cert, key)
	if err != nil {
		return nil, fmt.Errorf("cannot load the certificate from %s and %s: %w", cert, key, err)
	}
	return files{w}, nil
}

// CheckPlain rejects a listener without TLS, except in developer mode on a loopback address. Every user of a
// machine can reach its loopback interface, so developer mode is meant for single-user machines.
func CheckPlain(listen string, developerMode bool) error {
	host, _, err := net.SplitHostPort(listen)
	if err != nil {
		return fmt.Errorf("invalid --listen %q: it must be host:port, such as 127.0.0.1:8080", listen)
	}
	if !developerMode {
		return errors.New("a listener without TLS is for developer mode only: specify --tls-cert-file and --tls-key-file, " +
			"generate certificates with --tls-self-made, or add --developer-mode on loopback")
	}
	if !isLoopback(host) {
		return fmt.Errorf("invalid --listen %q: with --developer-mode the server runs without TLS and without authentication, "+
			"so it listens on loopback only, such as 127.0.0.1:8080", listen)
	}
	return nil
}

// CheckMetricsListen validates the listen address for metrics and probes, where "" or "0" disables the
// listener. An address other than loopback requires TLS, which developer mode does not have.
func CheckMetricsListen(listen string, developerMode bool) error {
	if listen == "" || listen == "0" {
		return nil
	}
	host, _, err := net.SplitHostPort(listen)
	if err != nil {
		return fmt.Errorf("invalid --metrics-listen %q: it must be host:port, such as 127.0.0.1:9090, or 0 to disable it", listen)
	}
	if developerMode && !isLoopback(host) {
		return fmt.Errorf("invalid --metrics-listen %q: with --developer-mode metrics and probes use plain HTTP, "+
			"so they are served on loopback only, such as 127.0.0.1:9090", listen)
	}
	return nil
}

func isLoopback(host string) bool {
	ip := net.ParseIP(strings.Trim(host, "[]"))
	return strings.EqualFold(host, "localhost") || ip != nil && ip.IsLoopback()
}
