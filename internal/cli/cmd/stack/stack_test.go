package stack

import (
	"errors"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/stack/local"
)

// The prompt must describe everything that will be deleted, even if the stack's record is out of date.
func TestStackDeletionPromptListsAffectedResources(t *testing.T) {
	one := []arm.StackResource{
		{ID: "/planes/Files/type/File/symbol/a", Scope: &arm.Scope{Type: "Cluster"}, Extension: &arm.ResourceExtension{Name: "Files"}},
	}
	for name, c := range map[string]struct {
		state             stack.State
		resources         []arm.StackResource
		action            stack.Action
		summary, question string
	}{
		"deleted": {stack.StateSucceeded, one, stack.Delete,
			"To be deleted:\n  a (File)  (in Extension Files)\n", "Delete stack s with 1 resource?"},
		"detached": {stack.StateSucceeded, one, stack.Detach,
			"To be detached:\n  a (File)  (in Extension Files)\n", "Delete stack s with 1 resource?"},
		"nothing":                  {stack.StateSucceeded, nil, stack.Delete, "", "Delete stack s, which manages nothing?"},
		"failed without resources": {stack.StateFailed, nil, stack.Delete, "", "Delete stack s?"},
		"canceled without resources": {stack.StateCanceled, nil, stack.Delete,
			"The last update did not finish; any resources that it created also belong to the stack.\n", "Delete stack s?"},
		"killed, no record": {"", nil, stack.Delete,
			"The last update did not finish; any resources that it created also belong to the stack.\n", "Delete stack s?"},
	} {
		w := arm.Stack{Name: "s", Properties: arm.StackProperties{ProvisioningState: string(c.state), Resources: c.resources}}
		if got := deletionSummary(w, c.action); got != c.summary {
			t.Errorf("%s: summary = %q, want %q", name, got, c.summary)
		}
		if got := deletionQuestion(w); got != c.question {
			t.Errorf("%s: question = %q, want %q", name, got, c.question)
		}
	}
}

func TestMissingCredentialsErrorMentionsFlag(t *testing.T) {
	missing := core.Errorf(core.CodeCredentialsNeeded, "the kubeConfig is not stored")
	for name, c := range map[string]struct {
		err  error
		want bool
	}{
		"top-level error": {missing, true},
		"a detail":        {core.Errorf(stack.CodeUnmanage, "cannot delete").WithDetails(*missing), true},
		"other code":      {core.Errorf(core.CodeConflict, "in progress"), false},
		"no error code":   {errors.New("no"), false},
	} {
		if got := withCredentialsHint(c.err); strings.Contains(got.Error(), "--credentials-env VARIABLE") != c.want ||
			core.CodeOf(got) != core.CodeOf(c.err) {
			t.Errorf("%s: got %v, want the same code and hint = %t", name, got, c.want)
		}
	}
	if withCredentialsHint(nil) != nil {
		t.Error("withCredentialsHint(nil) returned an error, want nil")
	}
}

// No server continues an interrupted local run, so the hint must not mention one.
func TestInterruptedLocalStackExplainsHowToResume(t *testing.T) {
	var stderr strings.Builder
	term := &ui.Terminal{IOStreams: ui.IOStreams{Err: &stderr}}
	(localStacks{term: term}).watch(&ui.StepPrinter{Term: term, Name: "shop"}, new(local.Input))()
	if got := term.InterruptionHint(); !strings.Contains(got, "resume with radial stack apply shop --local") ||
		strings.Contains(got, "server") {
		t.Errorf("hint = %q, want the command to resume and no mention of a server", got)
	}
}

func TestKubeConfigFromAzureIsWarnedOf(t *testing.T) {
	for _, c := range []struct {
		expression, scope string
		warns             bool
	}{
		{"listClusterAdminCredential('aks', '1')", "UserOwned", true},
		{"listClusterUserCredential('aks', '1')", "UserOwned", true},
		{"listClusterAdminCredential('aks', '1')", "AzureResourceManager", false},
		{"parameters('kubeConfig')", "UserOwned", false},
	} {
		var w arm.Stack
		w.Properties.Resources = []arm.StackResource{{}, {Scope: &arm.Scope{Type: c.scope}}}
		if got := aksCredentialWarning([]byte(`"[`+c.expression+`]"`), w); strings.Contains(got, "toDeploymentScope") != c.warns {
			t.Errorf("%s in the scope %s: got %q, want a warning: %t", c.expression, c.scope, got, c.warns)
		}
	}
}
