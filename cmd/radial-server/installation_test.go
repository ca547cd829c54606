//go:build integration

package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// Cloud settings are validated before the server listens or creates its store, and errors name the variable.
func TestInvalidCloudSettingsFailStartup(t *testing.T) {
	t.Parallel()
	valid := map[string]string{
		"ANKKA_CLOUD_PROVIDER": "gcp", "ANKKA_CLOUD_ACCOUNT": "acme", "ANKKA_CLOUD_LOCATION": "eu", "ANKKA_CLOUD_KMS_KEY": "",
		"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND": "2m", "ANKKA_CLOUD_ROTATION_GRACE": "1h", "ANKKA_OBJECT_STORAGE": "cloud",
		"ANKKA_PROJECT_SECRETS": "cluster",
		"ANKKA_BACKUPS":         "none", "ANKKA_KEYRING": "local", "ANKKA_OBJECT_STORAGE_NAME_PREFIX": "acme",
	}
	for name, c := range map[string]struct {
		set  map[string]string // The value "-" unsets a variable.
		want []string
	}{
		"unknown provider": {map[string]string{"ANKKA_CLOUD_PROVIDER": "azure"},
			[]string{"ANKKA_CLOUD_PROVIDER", `"azure"`, "none", "gcp", "s3"}},
		"no account":     {map[string]string{"ANKKA_CLOUD_ACCOUNT": "-"}, []string{"ANKKA_CLOUD_ACCOUNT"}},
		"empty account":  {map[string]string{"ANKKA_CLOUD_ACCOUNT": ""}, []string{"ANKKA_CLOUD_ACCOUNT"}},
		"no location":    {map[string]string{"ANKKA_CLOUD_LOCATION": "-"}, []string{"ANKKA_CLOUD_LOCATION"}},
		"empty location": {map[string]string{"ANKKA_CLOUD_LOCATION": ""}, []string{"ANKKA_CLOUD_LOCATION"}},
		"malformed duration": {map[string]string{"ANKKA_CLOUD_ROTATION_GRACE": "soon"},
			[]string{"ANKKA_CLOUD_ROTATION_GRACE", `"soon"`}},
		"no provider":                      {map[string]string{"ANKKA_CLOUD_PROVIDER": "-"}, []string{"ANKKA_CLOUD_PROVIDER"}},
		"cloud storage without a provider": {map[string]string{"ANKKA_CLOUD_PROVIDER": "none"}, []string{"ANKKA_OBJECT_STORAGE"}},
		"all errors are reported": {map[string]string{"ANKKA_CLOUD_ACCOUNT": "-", "ANKKA_CLOUD_LOCATION": "-"},
			[]string{"ANKKA_CLOUD_ACCOUNT", "ANKKA_CLOUD_LOCATION"}},
		"services need a cluster": {nil, []string{"--kubeconfig"}},
		"invalid kubeconfig":      {nil, []string{"cannot load the cluster"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			var environment []string
			for k, v := range valid {
				if other, ok := c.set[k]; ok {
					if v = other; v == "-" {
						continue
					}
				}
				environment = append(environment, k+"="+v)
			}
			ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
			defer cancel()
			args := []string{
				"--developer-mode", "--listen", "127.0.0.1:0", "--store", filepath.Join(dir, "radial.db"), "--key-file", filepath.Join(dir, "key"),
			}
			if c.want[0] == "cannot load the cluster" {
				broken := filepath.Join(dir, "kubeconfig")
				if err := os.WriteFile(broken, []byte("{"), 0o600); err != nil {
					t.Fatal(err)
				}
				args = append(args, "--kubeconfig", broken)
			}
			out, err := program(ctx, environment, args...).CombinedOutput()
			var exit *exec.ExitError
			if !errors.As(err, &exit) || exit.ExitCode() != 1 {
				t.Fatalf("got %v, want exit code 1: %s", err, out)
			}
			for _, w := range c.want {
				if !strings.Contains(string(out), w) {
					t.Errorf("output does not contain %q: %s", w, out)
				}
			}
			if _, err := os.Stat(filepath.Join(dir, "radial.db")); err == nil {
				t.Error("the store was created before validation")
			}
		})
	}
}

func TestServicesAreDisabledWithoutCloudSettings(t *testing.T) {
	t.Parallel()
	p := launch(t, t.TempDir())
	for _, path := range []string{"/installation", "/organizations", "/projects/a", "/services/a/b"} {
		if r := p.must(404, "GET", path, ""); !strings.Contains(r.raw, "ANKKA_CLOUD_PROVIDER") {
			t.Errorf("%s: got %s, want an error naming ANKKA_CLOUD_PROVIDER", path, r.raw)
		}
	}
	if r := p.must(404, "PUT", "/planes/radius/local/providers/Radial.Services/organizations/a?api-version=2026-10-01-preview",
		`{"properties":{"members":[{"principal":{"kind":"user","name":"x"},"role":"owner"}]}}`); !strings.Contains(r.raw,
		"ANKKA_CLOUD_PROVIDER") {
		t.Errorf("got %s, want an error naming ANKKA_CLOUD_PROVIDER", r.raw)
	}
}
