package httpclient

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
)

var (
	// ErrRefused matches the errors of a client that refused an address, a redirect
	// or a response. Repeating such a request does not help.
	ErrRefused = errors.New("the request was refused")
	// ErrNotUnderstood is what [Explain] returns for an error that it does not know.
	ErrNotUnderstood = errors.New("its response is incomplete or not in the expected format")
)

// explained is an error whose text is safe to show.
type explained struct {
	text  string
	cause error
}

func (e *explained) Error() string { return e.text }
func (e *explained) Unwrap() error { return e.cause }

func refuse(format string, args ...any) error {
	return &explained{fmt.Sprintf(format, args...), ErrRefused}
}

// Explain turns the error of a request, or of decoding its response, into one
// that quotes neither the response nor the URL. Only known causes are described.
func Explain(err error) error {
	if e, ok := errors.AsType[*explained](err); ok {
		return e
	}
	text := cause(err)
	if text == "" {
		return ErrNotUnderstood
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "proxyconnect" {
		text = "the proxy cannot be reached: " + text
	}
	return &explained{text: text}
}

func cause(err error) string {
	var (
		network net.Error
		op      *net.OpError
		errno   syscall.Errno
		invalid x509.CertificateInvalidError
	)
	switch {
	case errors.Is(err, context.Canceled):
		return "the request was canceled"
	case errors.As(err, new(*net.DNSError)):
		return "its host name cannot be resolved"
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &network) && network.Timeout():
		return "it did not answer in time"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "its certificate is signed by an unknown authority"
	case errors.As(err, new(x509.HostnameError)):
		return "its certificate is for another host name"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "its certificate has expired or is not yet valid"
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return "its certificate is not valid"
	case errors.Is(err, http.ErrSchemeMismatch), errors.As(err, new(tls.RecordHeaderError)):
		return "it does not speak TLS"
	case errors.As(err, &errno):
		return errno.Error()
	case errors.As(err, &op) && op.Op == "remote error":
		return "it refused the connection: " + op.Err.Error() // This is the name of a TLS alert.
	case op != nil, errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "the connection ended before the response was complete"
	}
	return ""
}

// Status names an HTTP status by its standard text, not by the text that was sent.
func Status(code int) string {
	return strings.TrimSpace(fmt.Sprintf("%d %s", code, http.StatusText(code)))
}
