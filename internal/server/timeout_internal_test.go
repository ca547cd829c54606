package server

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestASilentClusterIsNotBlamedOnTheStore(t *testing.T) {
	var log strings.Builder
	s := &Server{o: Options{Log: slog.New(slog.NewTextHandler(&log, nil))}}
	silence := fmt.Errorf("read Namespace kube-system in cluster east: %w", context.DeadlineExceeded)

	err := s.publicError(silence, httptest.NewRequest(http.MethodPut, "/", nil), "1")
	if !core.IsCode(err, core.CodeUnavailable) {
		t.Errorf("got %v, want the code %s", err, core.CodeUnavailable)
	}
	if text := err.Error(); strings.Contains(text, "database") || !strings.Contains(text, "cluster") {
		t.Errorf("got %q, want an error that points to a cluster", text)
	}
	if !strings.Contains(log.String(), "cluster east") {
		t.Errorf("the log does not name the cluster: %s", &log)
	}
}
