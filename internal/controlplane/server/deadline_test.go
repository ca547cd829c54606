package server_test

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// shortDeadline replaces the server's deadlines in these tests.
const shortDeadline = time.Second

// shortDeadlineWriter shortens every deadline that a handler sets on a real connection.
type shortDeadlineWriter struct{ http.ResponseWriter }

func (h shortDeadlineWriter) Unwrap() http.ResponseWriter { return h.ResponseWriter }

func (h shortDeadlineWriter) SetReadDeadline(at time.Time) error {
	return http.NewResponseController(h.ResponseWriter).SetReadDeadline(shorten(at))
}

func (h shortDeadlineWriter) SetWriteDeadline(at time.Time) error {
	return http.NewResponseController(h.ResponseWriter).SetWriteDeadline(shorten(at))
}

func shorten(at time.Time) time.Time {
	if at.IsZero() {
		return at
	}
	return time.Now().Add(shortDeadline)
}

func (a *api) shortDeadlineServer() *httptest.Server {
	web := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.Server.ServeHTTP(shortDeadlineWriter{w}, r)
	}))
	a.t.Cleanup(web.Close)
	return web
}

func TestUnfinishedBodyIsCutOff(t *testing.T) {
	t.Parallel()
	web := start(t, Options{}).shortDeadlineServer()
	web.Start()
	conn, err := net.Dial("tcp", web.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, "PUT %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n{", inert("x"))
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		_, _ = bufio.NewReader(conn).ReadString(0)
	}()
	waitFor(t, "the end of the connection", time.Minute, closed)
}
