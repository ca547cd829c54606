package quota

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/tenant"
	"github.com/radial-project/radial/internal/core"
)

func TestListsBeyondTheLimitWaitAndAreThenRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		read := make(chan struct{})
		q, slow := NewRequests(DefaultRequests), func(http.ResponseWriter, *armhttp.Request) error { <-read; return nil }
		list := func(w http.ResponseWriter, r *armhttp.Request) error { return q.Serve(Lists, slow, w, r) }
		r := &armhttp.Request{Request: httptest.NewRequest("GET", "/planes", nil)}
		for range listsPerCaller {
			go func() { _ = list(nil, r) }()
		}
		synctest.Wait()
		if err := list(nil, r); !core.IsCode(err, core.CodeTooManyRequests) {
			t.Errorf("with all slots in use: got %v, want TooManyRequests", err)
		}
		other := &armhttp.Request{Request: r.WithContext(tenant.WithCaller(t.Context(), "bob"))}
		if err := q.Serve(Lists, func(http.ResponseWriter, *armhttp.Request) error { return nil }, nil, other); err != nil {
			t.Errorf("the list of another caller: got %v, want no error", err)
		}
		close(read)
		if err := list(nil, r); err != nil {
			t.Errorf("after the lists were read: got %v, want no error", err)
		}
	})
}
