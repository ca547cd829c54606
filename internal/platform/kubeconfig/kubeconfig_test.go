package kubeconfig_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"

	"github.com/radial-project/radial/internal/platform/kubeconfig"
)

func TestPodCredentialsAreLoadedWithoutAWarning(t *testing.T) {
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	var log strings.Builder
	klog.SetSlogLogger(slog.New(slog.NewTextHandler(&log, nil)))
	_, err := kubeconfig.Load("")
	klog.ClearLogger()
	if !errors.Is(err, rest.ErrNotInCluster) {
		t.Errorf("got %v, want the error for a process outside a pod", err)
	}
	if log.Len() > 0 {
		t.Errorf("client-go logged: %s", log.String())
	}
}
