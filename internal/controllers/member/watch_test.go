package member

import (
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/platform/multiplex"
)

type response struct {
	status int
	body   string
}

func (r response) to(request *http.Request) *http.Response {
	return &http.Response{Request: request, StatusCode: r.status, Body: io.NopCloser(strings.NewReader(r.body))}
}

func TestKnownResponseIsReportedOnlyWhenItChanges(t *testing.T) {
	for name, c := range map[string]struct{ known, same, other response }{
		"a refusal":  {response{403, "no"}, response{403, "still no"}, response{200, ""}},
		"a document": {response{200, "one kind"}, response{200, "one kind"}, response{200, "two kinds"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var current atomic.Pointer[response]
				current.Store(&c.same)
				cluster := roundTripFunc(func(r *http.Request) (*http.Response, error) { return current.Load().to(r), nil })
				all := newSessions(t.Context(), &Agent{kube: &http.Client{Transport: cluster}, kubeURL: "http://cluster.invalid"}, new(sync.WaitGroup))
				known := &multiplex.Response{Status: c.known.status, Hash: multiplex.HashOf([]byte(c.known.body))}
				s, _ := all.begin(multiplex.Round{Open: []multiplex.Watch{{ID: 1, URI: "/apis/example.com", Known: known}}}, func(error) {})

				all.begin(multiplex.Round{Receipt: all.report(t.Context(), s).Receipt, Long: true}, func(error) {})
				time.Sleep(multiplex.LongWait)
				if parts := all.report(t.Context(), s).Parts; len(parts) > 0 {
					t.Fatalf("got %+v after a long round without a change", parts)
				}
				current.Store(&c.other)
				time.Sleep(2 * recheckInterval)
				if parts := all.report(t.Context(), s).Parts; len(parts) != 1 || !parts[0].End {
					t.Errorf("got %+v, want the end of the watch", parts)
				}
			})
		})
	}
}

func TestErrorReplacesAnAnswerThatCannotBeDelivered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var delivered string
		proxy := roundTripFunc(func(r *http.Request) (*http.Response, error) {
			body, err := io.ReadAll(r.Body)
			if len(body) > 1000 {
				return response{status: http.StatusRequestEntityTooLarge}.to(r), err
			}
			delivered = string(body)
			return response{status: http.StatusNoContent}.to(r), err
		})
		a := &Agent{server: client.New("http://server.invalid", client.Options{Transport: proxy}), log: slog.New(slog.DiscardHandler)}
		go a.deliver(t.Context(), arm.Call{ID: "round"}, arm.CallAnswer{Status: http.StatusOK, Body: make([]byte, 1000)})

		time.Sleep(2 * deliveryTimeout)
		synctest.Wait()
		if !strings.Contains(delivered, "cannot deliver") {
			t.Errorf("the server got %q, want an error", delivered)
		}
	})
}
