package server_test

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// deadlineWriter passes the deadlines that a handler sets through a function, on a real connection.
type deadlineWriter struct {
	http.ResponseWriter
	read, write func(time.Time) time.Time
}

func (h deadlineWriter) Unwrap() http.ResponseWriter { return h.ResponseWriter }

func (h deadlineWriter) SetReadDeadline(at time.Time) error {
	return http.NewResponseController(h.ResponseWriter).SetReadDeadline(h.read(at))
}

func (h deadlineWriter) SetWriteDeadline(at time.Time) error {
	return http.NewResponseController(h.ResponseWriter).SetWriteDeadline(h.write(at))
}

func (a *api) deadlineServer(read, write func(time.Time) time.Time) *httptest.Server {
	web := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.Server.ServeHTTP(deadlineWriter{w, read, write}, r)
	}))
	a.t.Cleanup(web.Close)
	return web
}

// expire makes a deadline pass at once.
func expire(at time.Time) time.Time {
	if at.IsZero() {
		return at
	}
	return time.Now()
}

// recordIn returns a function that stores whether a deadline is set.
func recordIn(set *atomic.Bool) func(time.Time) time.Time {
	return func(at time.Time) time.Time {
		set.Store(!at.IsZero())
		return at
	}
}

func TestUnfinishedBodyIsCutOff(t *testing.T) {
	t.Parallel()
	web := start(t, Options{}).deadlineServer(expire, expire)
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
	wait.Receive(t, "the end of the connection", closed)
}

func TestIdleChangeStreamOutlivesDeadlinesOverTLS(t *testing.T) {
	t.Parallel()
	for _, major := range []int{1, 2} {
		t.Run(fmt.Sprint("HTTP ", major), func(t *testing.T) {
			t.Parallel()
			a := start(t, Options{})
			var read, write atomic.Bool
			web := a.deadlineServer(recordIn(&read), recordIn(&write))
			web.EnableHTTP2 = major == 2
			web.StartTLS()
			request, _ := http.NewRequestWithContext(wait.Context(t), "GET", web.URL+"/watch/changes", nil)
			stream, err := web.Client().Do(request)
			if err != nil || stream.ProtoMajor != major {
				t.Fatalf("got %v, %v; want a stream with the requested HTTP version", stream, err)
			}
			defer stream.Body.Close()
			wait.For(t, "an idle stream without deadlines", func() error {
				return wait.Unless(!read.Load() && !write.Load(), "read deadline: %t, write deadline: %t", read.Load(), write.Load())
			})
			a.want(a.send("PUT", inert("late"), `{}`), 201)
			lines := bufio.NewScanner(stream.Body)
			for !strings.Contains(lines.Text(), "inert/late") {
				if !lines.Scan() {
					t.Fatalf("the stream ended: %v", lines.Err())
				}
			}
		})
	}
}
