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
	for limit := time.Now().Add(30 * time.Second); ; {
		out := p.out.String()
		if strings.Contains(out, "cannot watch the control plane") && strings.Count(out, `"msg":"Starting workers"`) >= 3 {
			break // The workers run, but the change stream is down.
		}
		if time.Now().After(limit) {
			t.Fatalf("the workers did not start without the control plane:\n%s", out)
		}
		time.Sleep(20 * time.Millisecond) // The log can only be polled.
	}
	p.get("http://"+p.health+"/readyz", 500)
	if _, err := os.Stat(ready); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("Stat before /readyz succeeds = %v, want ErrNotExist", err)
	}
	plane.Start()
	for limit := time.After(30 * time.Second); ; {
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
