package drift

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/draft"
	"github.com/radial-project/radial/internal/controlplane/drift/baseline"
	"github.com/radial-project/radial/internal/controlplane/drift/policy"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// inspectModule compares the resources of a Terraform module with its state, through the preview of the recipe.
func (in *inspection) inspectModule(ctx context.Context) error {
	in.module = true
	preview, _, err := draft.ReadOnly(in.o.Resources).PreviewLastRun(ctx, in.owner.Resource, nil)
	if errors.Is(err, recipe.ErrOutdated) {
		return fmt.Errorf("%w, so a plan would not show drift: write the resource to apply them", err)
	} else if err != nil {
		return err
	}
	preview.Drift = append(preview.Drift, stillDeleted(preview, in.deleted)...)
	in.deleted = in.deletionsIn(preview)
	obstacle := obstacleIn(preview)
	in.restored = obstacle == "" && len(preview.Drift) == 0
	for _, d := range preview.Drift {
		f, tolerated, err := in.moduleFinding(ctx, d)
		if err != nil {
			in.findings = nil
			return err
		}
		if tolerated && obstacle == "" {
			obstacle = sharesIgnored
		}
		if f != nil {
			in.findings = append(in.findings, *f)
		}
	}
	for i := range in.findings {
		in.findings[i].Unrepairable = obstacle
	}
	return nil
}

// stillDeleted returns the resources that are known as deleted, and that a plan creates without calling them drift.
func stillDeleted(p recipe.Preview, known map[string]baseline.Deletion) (deleted []recipe.Drifted) {
	for _, c := range p.Changes {
		if was, ok := known[c.Address]; ok && c.Action == change.Create &&
			!slices.ContainsFunc(p.Drift, func(d recipe.Drifted) bool { return d.Address == c.Address }) {
			deleted = append(deleted, recipe.Drifted{ID: c.ID, Address: c.Address, Type: was.Type, Deleted: true})
		}
	}
	return deleted
}

// deletionsIn returns the deleted resources of a plan, as later checks need them.
func (in *inspection) deletionsIn(p recipe.Preview) map[string]baseline.Deletion {
	deleted := map[string]baseline.Deletion{}
	for _, d := range p.Drift {
		if d.Deleted {
			deleted[d.Address] = baseline.Deletion{Type: d.Type, Object: in.deleted[d.Address].Object || in.owner.indexOfObject(d.ID) >= 0}
		}
	}
	return deleted
}

// indexOfObject returns the index of a Kubernetes object in the owner's items, or -1.
func (o *owner) indexOfObject(id core.ID) int {
	return slices.IndexFunc(o.items, func(it item) bool { return it.isObject() && it.ID.Equal(id) })
}

// obstacleIn says why applying a plan would be more than a repair, or returns "".
func obstacleIn(p recipe.Preview) string {
	for _, c := range p.Changes {
		restores := slices.ContainsFunc(p.Drift, func(d recipe.Drifted) bool {
			return d.Address == c.Address && (d.Deleted && c.Action == change.Create || !d.Deleted && c.Action == change.Update)
		})
		if c.Action != change.None && !restores {
			return fmt.Sprintf("the module's plan also has the action %s for %s: preview it, and run the recipe again", c.Action, c.Address)
		}
	}
	return ""
}

// moduleFinding returns the finding for a resource of a module, or nil. It also reports whether some of its changes are no drift.
func (in *inspection) moduleFinding(ctx context.Context, d recipe.Drifted) (f *finding, tolerated bool, err error) {
	object := arm.DriftedObject{ID: d.Address, Kind: d.Type, Name: strings.TrimPrefix(d.Address, d.Type+"."), Change: arm.DriftModified}
	target, holdsData := policy.Target{Kind: object.Kind, Name: object.Name}, true
	var live kubernetes.Live
	if i := in.owner.indexOfObject(d.ID); i >= 0 {
		it := in.owner.items[i]
		object, target, holdsData = it.describe(arm.DriftModified), it.target(), dataloss.Of(it.kind.String(), nil).MayHoldData()
		// The plan has read the object with the authority of the run. This only adds who has changed it.
		cluster, err := kubernetes.ResolveIn(ctx, extension.WithGuard(in.o.Resolver, recipe.InventoryGuard), &in.cache, it.handle.Scope)
		if err == nil {
			live, err = cluster.ReadLive(ctx, it.handle.Ref)
		}
		if err != nil {
			return nil, false, err
		}
	} else if it := formerItem(d.ID); it.isObject() && in.deleted[d.Address].Object { // An unfinished repair has dropped its entry.
		object, target, holdsData = it.describe(arm.DriftModified), it.target(), dataloss.Of(it.kind.String(), nil).MayHoldData()
	}
	if d.Deleted {
		if object.Change, object.HoldsData = arm.DriftDeleted, holdsData; in.owner.policy.Ignores(target, "") {
			return nil, true, nil
		}
		return &finding{DriftedObject: object}, false, nil
	}
	var drifted []extension.Difference
	for _, difference := range d.Differences {
		ignored := in.owner.policy.Ignores(target, difference.Path)
		if live.IsOwn() {
			live.Attribute(&difference)
			if difference.Secret = difference.Secret || object.Kind == "Secret"; !ignored && strings.HasSuffix(difference.Path, "/replicas") {
				if ignored, err = live.IsAutoscaled(ctx); err != nil {
					return nil, false, err
				}
			}
		}
		if !ignored {
			drifted = append(drifted, difference)
		}
	}
	return modified(ctx, object, drifted), len(drifted) < len(d.Differences), nil
}
