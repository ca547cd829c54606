package clustertest

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestCopyKeepsContentAndSize(t *testing.T) {
	from, to := t.TempDir(), filepath.Join(t.TempDir(), "copy")
	content := make([]byte, 3<<20+5)
	copy(content, "begin")
	copy(content[1<<20:], "middle")
	for name, b := range map[string][]byte{"holes": content, "empty": nil, "short": []byte("short"), "zeros": make([]byte, 100)} {
		if err := os.WriteFile(filepath.Join(from, name), b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := copyTree(to, from); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string][]byte{"holes": content, "empty": {}, "short": []byte("short"), "zeros": make([]byte, 100)} {
		if got := read(t, filepath.Join(to, name)); !bytes.Equal(got, want) {
			t.Errorf("%s: the copy (%d bytes) differs from the original (%d bytes)", name, len(got), len(want))
		}
	}
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
