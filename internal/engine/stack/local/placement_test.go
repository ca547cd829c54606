package local

import (
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/stack/filerecords"
)

func TestLocalStackKeepsItsEnvironment(t *testing.T) {
	in := func(environment string, move bool) Input {
		return Input{Move: move, Parameters: map[string]any{"Environment": environment, "application": "hunter2"}, Template: []byte(`{
			"$schema": "https://example.com/deploymentTemplate.json#", "contentVersion": "1.0.0.0", "resources": [],
			"parameters": {"environment": {"type": "string"}, "application": {"type": "securestring"}}}`)}
	}
	stacks, id := New(Options{Records: filerecords.New(filepath.Join(t.TempDir(), "stacks.json"))}), ID("default", "shop")
	for _, environment := range []string{"test", "staging"} { // A stack without resources has nothing to lose.
		if _, err := stacks.Apply(t.Context(), id, in(environment, false)); err != nil {
			t.Fatal(err)
		}
	}
	record, err := stacks.Show(t.Context(), id)
	if kept := stack.PlacementOf(record.Wire().Properties.Parameters); err != nil || len(kept) != 1 || kept["environment"] != "staging" {
		t.Fatalf("the stack keeps %v (%v), want the environment and no secure value", kept, err)
	}
	record.Resources = []stack.Managed{{}}
	for _, c := range []struct {
		in   Input
		want core.Code
	}{{in("Staging", false), ""}, {in("production", false), core.CodeMoveRefused}, {in("production", true), ""}} {
		if _, err := c.in.placement(record); core.CodeOf(err) != c.want {
			t.Errorf("%v with move = %t: got %v, want the code %q", c.in.Parameters["Environment"], c.in.Move, err, c.want)
		}
	}
}
