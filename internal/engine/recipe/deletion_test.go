package recipe

import (
	"context"
	"testing"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/authoritytest"
)

type revokedGrant struct{}

func (revokedGrant) Check(context.Context, extension.Access) error {
	return core.Errorf(core.CodeForbidden, "not granted")
}

func TestOutputsStayDeletableAfterTheirNamespaceIsRevoked(t *testing.T) {
	run := Run{Owner: core.GroupID("g").Resource("Applications.Core/extenders", "db"), Previous: []core.Output{
		{ID: core.KubernetesID("local", "n", "", "Secret", "created"), Managed: true},
		{ID: core.KubernetesID("local", "n", "", "Secret", "listed")},
	}}
	run.Execution.Authority = authoritytest.For(t, nil, core.Resource{}, extension.Scope{}, revokedGrant{})
	ownedBy := func(owner string) map[string]any {
		return map[string]any{"metadata": map[string]any{"annotations": map[string]any{radapp.AnnotationOwner: owner}}}
	}
	for name, c := range map[string]struct {
		extension.Access
		allowed bool
	}{
		"read":                  {extension.Access{Name: "created", Object: ownedBy(run.Owner.String())}, true},
		"delete":                {extension.Access{Name: "created", Write: true}, true},
		"update":                {extension.Access{Name: "created", Write: true, Object: ownedBy(run.Owner.String())}, false},
		"read another's object": {extension.Access{Name: "created", Object: ownedBy("other")}, false},
		"read a listed object":  {extension.Access{Name: "listed"}, false},
	} {
		c.Cluster, c.Namespace, c.Kind = "local", "n", "Secret"
		if err := run.GuardWithOutputs().Check(t.Context(), c.Access); (err == nil) != c.allowed {
			t.Errorf("%s: error %v, want allowed = %t", name, err, c.allowed)
		}
	}
}
