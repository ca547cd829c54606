package recipe

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
)

// deletion returns the request to a driver to delete some of a resource's outputs.
func (e *Engine) deletion(ctx context.Context, outputs []core.Output, r Request) Deletion {
	d := Deletion{
		Outputs: outputs, Record: r.Record, Resources: r.Resources, Config: e.Config(r.Environment),
		Owner: r.Resource.ID, Progress: r.progress, State: r.State, Request: &r,
	}
	if e.o.Guard != nil {
		d.Guard = &outputGuard{d.Owner, outputs, sync.OnceValues(func() (extension.Guard, error) { return e.o.Guard(ctx, r) })}
	}
	return d
}

// GuardWithOutputs returns the run's guard, extended for drivers that read and delete their previous outputs during a run.
func (r Run) GuardWithOutputs() extension.Guard {
	if r.Guard == nil {
		return nil
	}
	return &outputGuard{r.Owner, r.Previous, func() (extension.Guard, error) { return r.Guard, nil }}
}

// outputGuard allows reading and deleting outputs even if the environment no longer grants their namespace. It leaves
// every other access to the guard of a run, which it builds only when needed.
type outputGuard struct {
	owner    core.ID
	outputs  []core.Output
	runGuard func() (extension.Guard, error)
}

func (g *outputGuard) Check(ctx context.Context, a extension.Access) error {
	id := core.KubernetesID(a.Cluster, a.Namespace, a.Group, a.Kind, a.Name)
	created := slices.ContainsFunc(g.outputs, func(o core.Output) bool { return o.Managed && o.ID.Equal(id) })
	metadata, _ := a.Object["metadata"].(map[string]any)
	annotations, _ := metadata["annotations"].(map[string]any)
	owner, _ := annotations[radapp.AnnotationOwner].(string)
	if created && (a.Object == nil || !a.Write && strings.EqualFold(owner, g.owner.String())) {
		return nil
	}
	guard, err := g.runGuard()
	if err != nil || guard == nil {
		return err
	}
	return guard.Check(ctx, a)
}

// keepListed keeps the previous outputs that the recipe no longer creates but lists in result.resources.
func (res *Result) keepListed(previous []core.Output) {
	for _, text := range res.Resources {
		id, err := core.ParseID(text)
		isListed := func(o core.Output) bool { return o.Managed && o.ID.Equal(id) }
		if err != nil || !slices.ContainsFunc(previous, isListed) || slices.ContainsFunc(res.Outputs, isListed) {
			continue
		}
		if res.Keep == nil {
			res.Keep = map[string]deletion.Keep{}
		}
		res.Keep[id.Key()] = cmp.Or(res.Keep[id.Key()], deletion.Listed)
	}
}
