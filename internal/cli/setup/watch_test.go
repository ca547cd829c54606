package setup

import (
	"net/http"
	"net/http/httptest"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestAWatchEndsWithoutTheRightToList(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer server.Close()
	client := dynamic.NewForConfigOrDie(&rest.Config{Host: server.URL}).Resource(crds)

	ended := make(chan error, 1)
	go func() { ended <- WatchObject(t.Context(), client, "any", nil) }()
	if err := wait.Receive(t, "the watch ends", ended); !apierrors.IsForbidden(err) {
		t.Errorf("got %v, want the API server's refusal", err)
	}
}
