package webhook

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/kubernetes/adoption"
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
	} {
		w := httptest.NewRecorder()
		s.review(w, httptest.NewRequest(http.MethodPost, "/", strings.NewReader(c.body)))
		if !strings.Contains(w.Body.String(), c.want) {
			t.Errorf("%.70q: got %s, want %s", c.body, w.Body, c.want)
		}
	}
}
