package recipe

import (
	"context"
	"slices"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// deletion returns the request to a driver to delete some of a resource's outputs.
func (e *Engine) deletion(ctx context.Context, outputs []core.Output, r Request) Deletion {
	d := Deletion{
		Outputs: outputs, Record: r.Record, Resources: r.Resources, Config: e.Config(r.Environment),
		Owner: r.Resource.ID, Progress: r.progress, State: r.State, Request: &r,
	}
	if e.o.Guard != nil {
		d.Guard = &deletionGuard{outputs, sync.OnceValues(func() (extension.Guard, error) { return e.o.Guard(ctx, r) })}
	}
	return d
}

// deletionGuard allows reading and deleting outputs even if the environment no longer grants their namespace. It leaves
// every other access to the guard of a run, which it builds only when needed.
type deletionGuard struct {
	outputs  []core.Output
	runGuard func() (extension.Guard, error)
}

func (g *deletionGuard) Check(ctx context.Context, a extension.Access) error {
	id := core.KubernetesID(a.Cluster, a.Namespace, a.Group, a.Kind, a.Name)
	created := slices.ContainsFunc(g.outputs, func(o core.Output) bool { return o.ID.Equal(id) })
	if created && !a.Foreign && (!a.Write || a.Object == nil) {
		return nil
	}
	guard, err := g.runGuard()
	if err != nil || guard == nil {
		return err
	}
	return guard.Check(ctx, a)
}
