package backups

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestPodThatCannotStartIsNoticedAfterAnOutage(t *testing.T) {
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if w.Header().Set("Content-Type", "application/json"); requests.Add(1) == 1 {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		_, _ = io.WriteString(w, `{"type": "ADDED", "object": {"apiVersion": "v1", "kind": "Pod", "status": {"containerStatuses": [
			{"state": {"running": {}}}, {"state": {"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}}}]}}}`)
	}))
	defer server.Close()
	c := &Cluster{typed: kubernetes.NewForConfigOrDie(&rest.Config{Host: server.URL})}
	err := c.watchStart(wait.Context(t), newJob("shop", corev1.PodTemplateSpec{}), func(*corev1.Pod, bool) {})
	if !errors.Is(err, errCannotStart) || !strings.Contains(err.Error(), "no such image") {
		t.Errorf("got %v, want the reason why the pod cannot start", err)
	}
}
