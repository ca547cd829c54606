package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAzureCAFileWithoutACertificateIsRefused(t *testing.T) {
	file := filepath.Join(t.TempDir(), "ca.pem")
	refuses := func(want string) {
		t.Helper()
		o := cloudOptions{azureCAFile: file}
		if err := o.loadAzureRoots(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}

	refuses("cannot be read")
	for content, want := range map[string]string{"": "is empty", "a key": "no PEM certificate"} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		refuses(want)
	}
}
