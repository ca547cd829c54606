//go:build integration && slow

package clustertest

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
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
	program, err := proctest.FindProgram("devcluster")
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
