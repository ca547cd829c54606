//go:build integration && slow

package server_test

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestIdleChangeStreamOutlivesDeadlinesOverTLS(t *testing.T) {
	t.Parallel()
	for _, major := range []int{1, 2} {
		t.Run(fmt.Sprint("HTTP ", major), func(t *testing.T) {
			t.Parallel()
			a := start(t, Options{})
			web := a.shortDeadlineServer()
			web.EnableHTTP2, web.Config.ReadTimeout = major == 2, 2*shortDeadline
			web.StartTLS()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			request, _ := http.NewRequestWithContext(ctx, "GET", web.URL+"/watch/changes", nil)
			stream, err := web.Client().Do(request)
			if err != nil || stream.ProtoMajor != major {
				t.Fatalf("got %v, %v; want a stream with the requested HTTP version", stream, err)
			}
			defer stream.Body.Close()
			time.Sleep(5 * shortDeadline / 2) // The stream must stay idle past the deadlines.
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
