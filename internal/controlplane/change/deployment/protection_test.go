package deployment

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
)

func TestWeakeningAStackEndangersItsData(t *testing.T) {
	stored := core.Resource{
		Owner:      core.Owner{Kind: "DeploymentTemplate"},
		Properties: []byte(`{"actionOnUnmanage":"detach","denySettings":{"mode":"denyDelete"}}`),
	}

	for name, c := range map[string]struct {
		unmanage stack.Action
		deny     stack.DenySettings
		want     string
	}{
		"no change":       {stack.Detach, stack.DenySettings{Mode: stack.DenyDelete}, ""},
		"a stronger mode": {stack.Detach, stack.DenySettings{Mode: stack.DenyWriteAndDelete}, ""},
		"no mode":         {stack.Detach, stack.DenySettings{}, "deny settings"},
		"an exception":    {stack.Detach, stack.DenySettings{Mode: stack.DenyDelete, Principals: []string{"a"}}, "deny settings"},
		"no retention":    {stack.Delete, stack.DenySettings{Mode: stack.DenyDelete}, "deletion policy"},
	} {
		a := &request{id: core.GroupID("shop").Resource(stack.Type, "shop"), stack: &stackSpec{Unmanage: c.unmanage, Deny: c.deny}}
		if got := a.weakens(stored); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
