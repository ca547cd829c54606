package clustertest

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestEachClusterStartsFromItsOwnTemplate(t *testing.T) {
	c, other := Start(t), Second(t)
	if c.Config.Host == other.Config.Host {
		t.Errorf("both clusters listen at %s, want different addresses", c.Config.Host)
	}
	first, second := read(t, filepath.Join(c.Dir, "pki", "ca.crt")), read(t, filepath.Join(other.Dir, "pki", "ca.crt"))
	if bytes.Equal(first, second) {
		t.Error("both clusters have the same CA, want different ones")
	}
	program, err := findProgram("devcluster")
	if err != nil {
		t.Fatal(err)
	}
	for id, want := range map[templateID][]byte{firstTemplate: first, secondTemplate: second} {
		copied := t.TempDir()
		if err := copyTemplate(program, id, copied); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(copied, "port")); !os.IsNotExist(err) {
			t.Errorf("stat of the template's port file = %v, want it missing so that copies use different ports", err)
		}
		if authority := read(t, filepath.Join(copied, "pki", "ca.crt")); !bytes.Equal(authority, want) {
			t.Errorf("the %s cluster did not start from its template", id)
		}
	}
}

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
