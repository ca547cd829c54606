package drift

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/baseline"
	"github.com/radial-project/radial/internal/controlplane/model/driftpolicy"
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
	preview, _, err := preview.ReadOnly(in.o.Resources).PreviewLastRun(ctx, in.owner.Resource, time.Time{}, nil)
	if errors.Is(err, recipe.ErrOutdated) {
		return fmt.Errorf("%w, so a plan would not show drift: write the resource to apply them", err)
	} else if err != nil {
		return err
	}
	preview.Drift = append(preview.Drift, stillDeleted(preview, in.deleted)...)
	in.deleted = in.deletionsIn(preview)
	// expected holds the action that a repair may have for each address.
	expected, obstacle := map[string]change.Action{}, ""
	for _, d := range preview.Drift {
		m, err := in.compareResource(ctx, d)
		if err != nil {
			in.findings = nil
			return err
		}
		if obstacle = cmp.Or(obstacle, m.obstacle); m.finding != nil {
			in.findings = append(in.findings, *m.finding)
		}
		followsOthers := d.Added || len(d.Pending) > 0 || len(in.deleted) > 0 // The last has values that a recreation makes unknown.
		if d.Deleted {
			expected[d.Address] = change.Create
		} else if len(d.Differences) > 0 || followsOthers && !m.pending {
			expected[d.Address] = change.Update
		}
	}
	obstacle = cmp.Or(obstacleIn(preview.Changes, expected), obstacle)
	in.restored = obstacle == "" && len(in.findings) == 0
	for i := range in.findings {
		in.findings[i].Unrepairable = obstacle
	}
	return nil
}

// stillDeleted returns the resources that an earlier check found deleted, and that Terraform's plan creates without listing them as drift.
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

// obstacleIn says why applying a plan would be more than a repair, or returns "". Unknown outputs are no obstacle: a recreated resource has
// a new id or address, and the repair stores it.
func obstacleIn(changes []change.Change, expected map[string]change.Action) string {
	for _, c := range changes {
		if c.Action == change.None || c.Address == recipe.OutputsAddress {
			continue
		}
		if action, ok := expected[c.Address]; !ok || c.Action != action {
			return fmt.Sprintf("the module's plan also has the action %s for %s: preview it, and run the recipe again", c.Action, c.Address)
		}
	}
	return ""
}

// moduleResource is the result of comparing one resource of a module.
type moduleResource struct {
	// finding is nil if the resource has not drifted.
	finding *finding
	// obstacle says why the plan must not be applied to the resource, and pending that it would set values that have not drifted.
	obstacle string
	pending  bool
}

// compareResource judges what a plan says about a resource of a module.
func (in *inspection) compareResource(ctx context.Context, d recipe.Drifted) (m moduleResource, err error) {
	object := arm.DriftedObject{ID: d.Address, Kind: d.Type, Name: strings.TrimPrefix(d.Address, d.Type+"."), Change: arm.DriftModified}
	target, holdsData := driftpolicy.Target{Kind: object.Kind, Name: object.Name}, dataloss.OfCloudResource(d.Type) != dataloss.Declared
	var live kubernetes.Live
	it := formerItem(d.ID)
	i := in.owner.indexOfObject(d.ID)
	if i >= 0 {
		it = in.owner.items[i]
		if live, err = in.readAsServer(ctx, it); err != nil { // The plan has read it as the run. This only adds who has changed it.
			return m, err
		}
	}
	if i >= 0 || it.isObject() && in.deleted[d.Address].Object { // An unfinished repair may have dropped its entry.
		object, target, holdsData = it.describe(arm.DriftModified), it.target(), dataloss.Of(it.kind.String(), nil).MayHoldData()
	}
	switch {
	case d.Deleted && in.owner.policy.Ignores(target, ""):
		return moduleResource{obstacle: sharesIgnored}, nil
	case d.Deleted:
		object.Change, object.HoldsData = arm.DriftDeleted, holdsData
		return moduleResource{finding: &finding{DriftedObject: object}}, nil
	case live.IsOwn():
		err = in.noteScaled(ctx, it, live)
	case d.Added: // Only the proxy of a cluster can keep it.
		m.obstacle = sharesAdded + " to " + d.Address
	}
	var drifted []extension.Difference
	for j, difference := range slices.Concat(d.Differences, d.Pending) {
		var stays bool
		if live.IsOwn() && err == nil {
			live.Attribute(&difference)
			difference.Secret = difference.Secret || object.Kind == "Secret"
			stays, err = in.staysWithManager(ctx, it, live, difference)
		}
		switch {
		case stays:
		case in.owner.policy.Ignores(target, difference.Path):
			m.obstacle = sharesIgnored
		case j < len(d.Differences):
			drifted = append(drifted, difference)
		default:
			m.pending = true
		}
	}
	m.finding = modified(ctx, object, drifted)
	return m, err
}

// readAsServer reads an object with the server's right to its inventory. No report may quote its content.
func (in *inspection) readAsServer(ctx context.Context, it item) (kubernetes.Live, error) {
	cluster, err := kubernetes.ResolveIn(ctx, extension.WithGuard(in.o.Resolver, recipe.InventoryGuard), &in.cache, it.handle.Scope)
	if err != nil {
		return kubernetes.Live{}, err
	}
	return cluster.ReadLive(ctx, it.handle.Ref)
}

// staysWithManager reports whether a difference in a module's Kubernetes object is not drift, and is left alone by the module's runs: the
// field is ignored, is a selector that a platform completes, or holds replicas that an autoscaler sets.
func (in *inspection) staysWithManager(ctx context.Context, it item, live kubernetes.Live, d extension.Difference) (bool, error) {
	d.Path = objectPointer(live.Content(), d.Path)
	if d.Actual != nil && in.owner.policy.Ignores(it.target(), d.Path) || live.IsRewritten(d) {
		return true, nil
	}
	if d.Path != "/spec/replicas" {
		return false, nil
	}
	return live.IsAutoscaled(ctx, in.wasScaled(it))
}

// objectPointer translates the path of an attribute into a pointer into the Kubernetes object, as far as that has it. A manifest is in
// the attribute object. Typed resources have names in snake case, lists in the singular, and a list around each block.
func objectPointer(v any, attribute string) (pointer string) {
	if rest, ok := strings.CutPrefix(attribute, "/object/"); ok {
		return "/" + rest
	}
	for _, step := range strings.Split(attribute, "/")[1:] {
		fields, isObject := v.(map[string]any)
		if _, _, found := core.LookupPointer(v, "/"+step); isObject && !found {
			if step == "0" {
				continue
			}
			for name := range fields {
				if plain := strings.ReplaceAll(step, "_", ""); strings.EqualFold(name, plain) || strings.EqualFold(name, plain+"s") {
					step = name
				}
			}
		}
		v, _, _ = core.LookupPointer(v, "/"+step)
		pointer += "/" + step
	}
	return pointer
}
