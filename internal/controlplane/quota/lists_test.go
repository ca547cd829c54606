package quota

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/core"
)

func TestListsBeyondTheLimitWaitAndAreThenRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var queues listQueues
		read := make(chan struct{})
		list := queues.limit(func(http.ResponseWriter, *armhttp.Request) error { <-read; return nil })
		r := &armhttp.Request{Request: httptest.NewRequest("GET", "/planes", nil)}
		for range listsPerCaller {
			go func() { _ = list(nil, r) }()
		}
		synctest.Wait()
		if err := list(nil, r); !core.IsCode(err, core.CodeTooManyRequests) {
			t.Errorf("with all slots in use: got %v, want TooManyRequests", err)
		}
		close(read)
		if err := list(nil, r); err != nil {
			t.Errorf("after the lists were read: got %v, want no error", err)
		}
	})
}
