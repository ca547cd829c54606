package cli

import (
	"errors"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/stack/local"
)

// What a person is asked to agree to is what goes, also where the record is behind.
func TestDeletionQuestion(t *testing.T) {
	one := []arm.StackResource{{ID: "/planes/Files/type/File/symbol/a", Scope: &arm.Scope{Type: "Cluster"}, Extension: &arm.ResourceExtension{Name: "Files"}}}
	for name, c := range map[string]struct {
		state     stack.State
		resources []arm.StackResource
		action    stack.Action
		goes, ask string
	}{
		"deleted":                {stack.StateSucceeded, one, stack.Delete, "To be deleted:\n  /planes/Files/type/File/symbol/a  (in Extension Files)\n", "Delete stack s with 1 resource?"},
		"let go":                 {stack.StateSucceeded, one, stack.Detach, "To be managed by nobody any more:\n  /planes/Files/type/File/symbol/a  (in Extension Files)\n", "Delete stack s with 1 resource?"},
		"nothing":                {stack.StateSucceeded, nil, stack.Delete, "", "Delete stack s, which manages nothing?"},
		"nothing known, failed":  {stack.StateFailed, nil, stack.Delete, "", "Delete stack s?"},
		"canceled, none is kept": {stack.StateCanceled, nil, stack.Delete, "Its last update did not come to its end; what that made is the stack's too.\n", "Delete stack s?"},
		"killed, no record":      {"", nil, stack.Delete, "Its last update did not come to its end; what that made is the stack's too.\n", "Delete stack s?"},
	} {
		w := arm.Stack{Name: "s", Properties: arm.StackProperties{ProvisioningState: string(c.state), Resources: c.resources}}
		if got := whatGoes(w, c.action); got != c.goes {
			t.Errorf("%s: %q, want %q", name, got, c.goes)
		}
		if got := deletionQuestion(w); got != c.ask {
			t.Errorf("%s: %q, want %q", name, got, c.ask)
		}
	}
}

// An error that credentials are missing says how a command line gives them, wherever it lies.
func TestSupplied(t *testing.T) {
	missing := core.Errorf(core.CodeCredentialsNeeded, "the kubeConfig is kept nowhere")
	for name, c := range map[string]struct {
		err  error
		want bool
	}{
		"itself":    {missing, true},
		"a detail":  {core.Errorf(stack.CodeUnmanage, "it stays").WithDetails(*missing), true},
		"another":   {core.Errorf(core.CodeConflict, "it runs"), false},
		"not coded": {errors.New("no"), false},
	} {
		if got := supplied(c.err); strings.Contains(got.Error(), "--credentials-env VARIABLE") != c.want || core.CodeOf(got) != core.CodeOf(c.err) {
			t.Errorf("%s: %v", name, got)
		}
	}
	if supplied(nil) != nil {
		t.Error("nothing is an error")
	}
}

// A stack of this process says what an end before its own means: there is no server that goes on.
func TestInterrupted(t *testing.T) {
	var said strings.Builder
	term := &terminal{IOStreams: IOStreams{Err: &said}}
	(localStacks{term: term}).watch("shop", new(local.Input))()
	if got := term.goesOn(); !strings.Contains(got, "radial stack apply shop --local goes on") || strings.Contains(got, "server") {
		t.Error(got)
	}
}
