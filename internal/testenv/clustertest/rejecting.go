package clustertest

import (
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"testing"
)

// RejectingURL returns the HTTPS address of a loopback listener that simulates an
// unreachable server until the test finishes. It fails every TLS handshake instead of
// closing the connection, which client-go would retry for ten seconds.
func RejectingURL(tb testing.TB) string {
	tb.Helper()
	s := httptest.NewUnstartedServer(http.NotFoundHandler())
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return nil, errors.New("connection rejected")
	}}
	s.StartTLS()
	tb.Cleanup(s.Close)
	return s.URL
}
