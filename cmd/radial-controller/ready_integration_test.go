//go:build integration

package main

import (
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fsnotify/fsnotify"

	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// A file left by an earlier run must be removed at startup.
func TestReadyFileIsWrittenOnlyWhenReady(t *testing.T) {
	t.Parallel()
	plane := servertest.Start(t)
	plane.Stop()
	ready := filepath.Join(t.TempDir(), "ready")
	if err := os.WriteFile(ready, []byte("before"), 0o600); err != nil {
		t.Fatal(err)
	}
	w, err := fsnotify.NewWatcher()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	if err := w.Add(filepath.Dir(ready)); err != nil {
		t.Fatal(err)
	}
	p := start(t, plane.URL, "--ready-file", ready)
	wait.For(t, "the workers start without the control plane", func() error {
		out := p.out.String()
		started := strings.Count(out, `"msg":"Starting workers"`) >= 3
		return wait.Unless(started && strings.Contains(out, "cannot watch the control plane"), "%s", out)
	})
	p.get("http://"+p.health+"/readyz", 500)
	if _, err := os.Stat(ready); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("Stat before /readyz succeeds = %v, want ErrNotExist", err)
	}
	plane.Start()
	for limit := time.After(wait.Timeout); ; {
		if _, err := os.Stat(ready); err == nil {
			break
		}
		select {
		case <-w.Events:
		case <-limit:
			t.Fatalf("the file was not written:\n%s", p.out.String())
		}
	}
	resp, err := http.Get("http://" + p.health + "/readyz")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.Errorf("/readyz returned %s after the file was written, want 200", resp.Status)
	}
}
