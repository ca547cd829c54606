package terraform

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// SaveGenerated implements [recipe.Driver].
func (*Driver) SaveGenerated(ctx context.Context, state recipe.StateStore, outputs []core.Output) (map[string][]byte, error) {
	return tfstate.Generated(ctx, state, outputs)
}

// RestoreGenerated implements [recipe.Driver].
func (*Driver) RestoreGenerated(ctx context.Context, state recipe.StateStore, values map[string][]byte) error {
	return tfstate.RestoreGenerated(ctx, state, values)
}

// Workspaces implements [recipe.Driver].
func (d *Driver) Workspaces() recipe.Workspaces { return d }

// WorkspaceOf implements [recipe.Workspaces].
func (*Driver) WorkspaceOf(run recipe.Run) core.ID { return tfstate.WorkspaceOf(run) }

// ReadWorkspace implements [recipe.Workspaces].
func (d *Driver) ReadWorkspace(
	ctx context.Context, q recipe.Deletion, workspace core.Output, rule recipe.DataRule,
) (recipe.OutsideData, error) {
	data, err := d.o.State.ReadWorkspace(ctx, q, workspace, rule)
	for i, o := range data.Objects {
		data.Objects[i].Address = redact.Text(ctx, strings.TrimPrefix(o.Address, modulePrefix))
	}
	return data, err
}

// dataChanges is what a plan does to data outside the cluster.
type dataChanges struct {
	losses []recipe.Loss
	// created has the addresses of the resources that are new.
	created []string
	imports bool
}

// readDataChanges compares a plan that [readPlan] has accepted with the objects in the state.
func readDataChanges(raw []byte, rule recipe.DataRule, stored []recipe.DataObject, generation int) (found dataChanges) {
	var plan struct {
		Changes []resourceChange `json:"resource_changes"`
	}
	_ = json.Unmarshal(raw, &plan)

	for _, r := range plan.Changes {
		c := r.change(core.LocalCluster)
		if r.Mode != "managed" || !rule.Covers(c.ID, c.Address) {
			continue
		}
		var before recipe.DataObject
		if i := slices.IndexFunc(stored, func(o recipe.DataObject) bool { return o.Address == cmp.Or(r.Moved, r.Address) }); i >= 0 {
			before = stored[i]
		}

		vanished := c.Action == change.Create && before.Identity != ""
		switch {
		case r.Change.Importing != nil:
			found.imports = true
		case r.Reason == replacedAsTainted: // Its creation has failed, so no workload has got its address.
		case c.Action.Destroys(), vanished:
			instance := fmt.Sprint(before.Instance, before.Identity, generation)
			found.losses = append(found.losses, recipe.Loss{Object: c.Address, Instance: instance, Action: c.Action, Paths: c.Paths})
		case c.Action == change.Create:
			found.created = append(found.created, c.Address)
		}
	}
	return found
}

// checkData applies the rule for data to the plan that the workspace is about to apply.
func (w *workspace) checkData(ctx context.Context, plan []byte, rule recipe.DataRule) error {
	generation, err := w.state.Generation(ctx)
	if err != nil {
		return err
	}
	stored := w.state.DataObjects(rule)
	found := readDataChanges(plan, rule, stored, generation)
	if rule.Unrecorded && len(stored) == 0 {
		if err := w.state.CheckUnrecorded(found.created); err != nil {
			return err
		}
	}

	emptied, err := rule.Check(found.losses)
	if err != nil {
		return err
	}
	if len(found.losses) > 0 {
		if err := w.state.EndGeneration(ctx, generation); err != nil {
			return err
		}
	}
	if len(found.created) > 0 && !rule.NeedsConsent && len(emptied) < len(found.losses) { // A resource has another address now.
		emptied = append(emptied, found.created...)
	}
	w.emptied, w.tookOver = append(w.emptied, emptied...), w.tookOver || found.imports
	return nil
}

// noteLosses says in the changes of a preview that their run destroys data at once, and which consent it lacks.
func noteLosses(changes []change.Change, losses []recipe.Loss, rule recipe.DataRule) {
	reason := "it is outside Kubernetes"
	if step := rule.MissingConsent(losses); step != "" {
		reason = "the run is refused until you " + step
	}

	for i, c := range changes {
		if c.Action.Destroys() && dataloss.DestroysOutside(c.ID, c.Address) {
			changes[i].Undo = &arm.Undo{Reason: reason}
		}
	}
}
