package filerecords

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/testenv/recordstest"
)

func TestRecordsPassConformanceSuite(t *testing.T) {
	recordstest.Run(t, func(t *testing.T) (here, there stack.Records) {
		path := filepath.Join(t.TempDir(), "stacks.json")
		return New(path), New(path)
	})
}

func TestCorruptOrNewerFileIsRejected(t *testing.T) {
	path := filepath.Join(t.TempDir(), "stacks.json")
	if err := os.WriteFile(path, []byte(`{"stacks":{"x":{"format":99}}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := New(path).List(t.Context()); !core.IsCode(err, stack.CodeOutOfSync) {
		t.Errorf("List with a newer format = %v, want DeploymentStackOutOfSync", err)
	}
	if err := os.WriteFile(path, []byte(`not JSON`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := New(path).Open(t.Context(), core.GroupID("g").Resource(stack.Type, "s")); err == nil {
		t.Error("Open of a corrupt file succeeded, want an error")
	}
	if b, err := os.ReadFile(path); err != nil || string(b) != "not JSON" {
		t.Errorf("the corrupt file was changed: %q, %v", b, err)
	}
}

// Opening any stack in the file replays the log and ignores an incomplete last line.
func TestOpenReplaysLogOfKilledProcess(t *testing.T) {
	path := filepath.Join(t.TempDir(), "stacks.json")
	shop, other := core.GroupID("g").Resource(stack.Type, "Shop"), core.GroupID("g").Resource(stack.Type, "other")
	row := func(name string, state core.OutputState) core.Output {
		return core.Output{ID: core.KubernetesID("local", "ns", "", "ConfigMap", name), LocalID: name, State: state}
	}
	s, err := New(path).Open(t.Context(), shop)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Save(t.Context(), stack.Record{ID: shop, State: stack.StateDeploying}); err != nil {
		t.Fatal(err)
	}
	for _, state := range []core.OutputState{core.OutputPlanned, core.OutputCreated} {
		if err := s.SaveOutputs(t.Context(), []core.Output{row("a", state), row("b", core.OutputPlanned)}, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.SaveOutputs(t.Context(), nil, []core.ID{row("b", "").ID}); err != nil {
		t.Fatal(err)
	}
	// Simulate a kill: write a partial line, and close the files without closing the session.
	killed := s.(*session)
	if _, err := killed.log.WriteString(`{"stack":"`); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(killed.log.Close(), killed.lock.Unlock()); err != nil {
		t.Fatal(err)
	}
	for _, id := range []core.ID{other, shop} {
		s, err = New(path).Open(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}
		if id.Equal(other) {
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
	if j := s.Journal(); len(j) != 1 || j[0].LocalID != "a" || j[0].State != core.OutputCreated || s.Record().State != stack.StateDeploying {
		t.Errorf("got journal %+v and record %+v, want only a as created and state deploying", j, s.Record())
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path + ".notes"); !os.IsNotExist(err) {
		t.Errorf("Stat of the log = %v, want it deleted", err)
	}
}
