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

// safeError is an error whose message is safe to show.
type safeError struct {
	text  string
	cause error
}

func (e *safeError) Error() string { return e.text }
func (e *safeError) Unwrap() error { return e.cause }

func refuse(format string, args ...any) error {
	return &safeError{fmt.Sprintf(format, args...), ErrRefused}
}

// Explain turns the error of a request, or of decoding its response, into one
// that quotes neither the response nor the URL. Only known causes are described.
func Explain(err error) error {
	if e, ok := errors.AsType[*safeError](err); ok {
		return e
	}
	text := describeCause(err)
	if text == "" {
		return ErrNotUnderstood
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "proxyconnect" {
		text = "the proxy cannot be reached: " + text
	}
	return &safeError{text: text}
}

func describeCause(err error) string {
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
		return "it did not respond in time"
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
		return "the connection was closed before the response was complete"
	}
	return ""
}

// Status formats an HTTP status with its standard text, not the text that the server sent.
func Status(code int) string {
	return strings.TrimSpace(fmt.Sprintf("%d %s", code, http.StatusText(code)))
}
