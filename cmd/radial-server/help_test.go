//go:build integration

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestHelpNamesRealConfigurationKeys(t *testing.T) {
	t.Parallel()
	_, examples, _ := strings.Cut(newCommand().Long, "sections: ")
	examples, _, _ = strings.Cut(examples, ")")
	// With the API and the workers disabled, startup fails right after the file is read.
	text := "developerMode: true\napi: false\nworkers: false\n"
	for key := range strings.SplitSeq(examples, ", ") {
		text += strings.Replace(key, ".", ":\n  ", 1) + ": 1\n"
	}
	path := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	out, _ := program(t.Context(), nil, "--config", path, "--listen", "127.0.0.1:0", "--log-level", "info").CombinedOutput()
	if !strings.Contains(string(out), "--api=false and --workers=false") {
		t.Errorf("the file\n%s\nwas not read: %s", text, out)
	}
}
