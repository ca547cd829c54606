package webhook

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/radial-project/radial/internal/controllers/adoption"
)

func TestInvalidReviewsAreRejected(t *testing.T) {
	s := New(Options{Mutate: adoption.Mutate})
	for _, c := range []struct{ body, want string }{
		{"", "must be an AdmissionReview"},
		{"{}", "must be an AdmissionReview"},
		{`{"request":{"kind":{"kind":"Deployment"}}}`, `"allowed":false`},
		{`{"request":{"kind":{"kind":"Deployment"},"object":{"spec":1}}}`, `"allowed":false`},
		{strings.Repeat(" ", maxBytes+1), "exceed 7 MiB"},
		{strings.Repeat("{},", maxValues+1), "100000 values"},
		{strings.Repeat(`{"":`, 1<<20), "100000 values"},
	} {
		w := httptest.NewRecorder()
		s.review(w, httptest.NewRequest(http.MethodPost, "/", strings.NewReader(c.body)))
		if !strings.Contains(w.Body.String(), c.want) {
			t.Errorf("%.70q: got %s, want %s", c.body, w.Body, c.want)
		}
	}
}

func post(ctx context.Context, s *Server, namespace string) string {
	w, body := httptest.NewRecorder(), strings.NewReader(`{"request":{"namespace":"`+namespace+`"}}`)
	s.review(w, httptest.NewRequestWithContext(ctx, http.MethodPost, "/", body))
	return w.Body.String()
}

func TestGreedyNamespaceLeavesReviews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow, running := true, atomic.Int32{}
		s := New(Options{Mutate: func(string, []byte, []byte) ([]byte, error) {
			if slow {
				running.Add(1)
				<-t.Context().Done()
			}
			return nil, nil
		}})
		for range 4 * maxReviews {
			go post(t.Context(), s, "greedy")
		}
		synctest.Wait()
		if slow = false; running.Load() >= maxReviews || !strings.Contains(post(t.Context(), s, "shop"), `"allowed":true`) {
			t.Errorf("one namespace has %d reviews running, want fewer than %d and that of another allowed", running.Load(), maxReviews)
		}
	})
}

func TestPanicOfAReviewDeniesOnlyThatWriteAndQuotesNothing(t *testing.T) {
	s := New(Options{Mutate: func(string, []byte, []byte) ([]byte, error) { panic("hunter2") }})
	if got := post(t.Context(), s, "shop"); !strings.Contains(got, `"allowed":false`) || strings.Contains(got, "hunter2") {
		t.Errorf("got %s, want a denial without the value of the panic", got)
	}
}

func FuzzMutate(f *testing.F) {
	const workload = `{"metadata":{"name":"a","annotations":{"radapp.io/connection-a":"b","radapp.io/held":"true"},` +
		`"managedFields":[{"operation":"Apply","fieldsV1":{"f:spec":{"f:paused":{}}}}]},"spec":{"paused":true,"updateStrategy":{},` +
		`"template":{"spec":{"containers":[{"name":"a","env":[{"name":"A","valueFrom":{"secretKeyRef":{"name":"a"}}}]}]}}}}`
	f.Add([]byte(workload), []byte(workload))
	f.Add([]byte{}, []byte(workload))
	f.Fuzz(func(t *testing.T, old, object []byte) {
		for _, kind := range []string{"Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob"} {
			if patch, _ := adoption.Mutate(kind, old, object); len(patch) > 0 && !json.Valid(patch) {
				t.Errorf("%s: the patch %s is not JSON", kind, patch)
			}
		}
	})
}
