//go:build integration && slow

package dev

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fsnotify/fsnotify"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// The token file is replaced before the token expires, so clients that read it stay authenticated.
func TestIdentityRenewsItsToken(t *testing.T) {
	cluster := clustertest.Start(t)
	if _, err := setup.Install(t.Context(), cluster.Config, installation.Files); err != nil {
		t.Fatal(err)
	}
	dir, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	i := dir.identityOf(installation.Namespace, installation.ControllerAccount, cluster.Config, func(s string) { t.Error(s) })
	if err := i.start(t.Context()); err != nil {
		t.Fatal(err)
	}
	first, err := os.ReadFile(i.tokenFile)
	if err != nil {
		t.Fatal(err)
	}
	w, err := fsnotify.NewWatcher()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	if err := w.Add(filepath.Dir(i.tokenFile)); err != nil {
		t.Fatal(err)
	}
	go i.renewLoop(t.Context(), time.Now().Add(30*time.Millisecond))
	timeout := time.After(wait.Timeout)
	for {
		now, err := os.ReadFile(i.tokenFile)
		if err != nil {
			t.Fatal(err)
		}
		if string(now) != string(first) {
			break
		}
		select {
		case <-w.Events:
		case <-timeout:
			t.Fatal("the token was not replaced")
		}
	}
	cfg, err := clientcmd.BuildConfigFromFlags("", i.kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	if cfg.BearerTokenFile != i.tokenFile || cfg.KeyData != nil || cfg.KeyFile != "" {
		t.Errorf("kubeconfig token file = %q, want the identity's token file and no client key", cfg.BearerTokenFile)
	}
	for _, path := range []string{i.kubeconfig, i.tokenFile} {
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		if info.Mode().Perm() != 0o600 {
			t.Errorf("%s has mode %s, want 0600", path, info.Mode())
		}
	}
}
