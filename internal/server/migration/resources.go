package migration

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/recipes"
)

// conversionOf returns the conversion that a row may need, or nil.
func conversionOf(r core.Resource) func(*pass, context.Context, *core.Resource) (bool, error) {
	switch {
	case plan.IsPlan(r.ID):
		return (*pass).completePlan
	case deployment.IsStack(r.ID):
		return (*pass).addEnvironments
	case core.IsEnvironment(r.ID.Type()):
		return (*pass).convertEnvironment
	case recipe.IsPack(r.ID.Type()):
		return (*pass).addAskers
	case ranWithoutVolume(r):
		return (*pass).markMissingVolume
	}
	return nil
}

// completePlan gives a plan of 0.3.0 its owner. If it could still be applied, it becomes stale, because it has not recorded which resources
// it is for. No plan of a pending deletion is that old.
func (p *pass) completePlan(_ context.Context, r *core.Resource) (bool, error) {
	if _, owned := store.OwnerOfRecord(*r); owned {
		return false, nil
	}

	var summary arm.Plan
	if err := json.Unmarshal(r.Properties, &summary); err != nil {
		return false, err
	}
	target, err := core.ParseID(summary.Target)
	if err != nil {
		return false, err
	}

	owner := store.RecordOwner{Resource: target, Time: summary.CreatedAt}
	if summary.Owner != nil {
		owner.Namespace = core.Owner(*summary.Owner).ClusterNamespace()
	}
	r.Status = owner.Status()

	usable := summary.State == arm.PlanReady || summary.State == arm.PlanWaiting || summary.State == arm.PlanApproved
	if !usable || !p.Now().Before(summary.ExpiresAt) {
		return true, nil
	}
	p.Log.Warn("a plan from before 0.4.0 has become stale: make a new one", "plan", summary.Name, "target", summary.Target)
	r.Properties, err = withFields(r.Properties, map[string]any{
		"state": arm.PlanStale, "reason": "it was made before Radial was upgraded", "renew": true,
	})
	return true, err
}

// addEnvironments records which environments a stack of a release up to 0.3.0 belongs to.
func (p *pass) addEnvironments(ctx context.Context, r *core.Resource) (bool, error) {
	var spec struct{ Environments json.RawMessage }
	if err := json.Unmarshal(r.Properties, &spec); err != nil {
		return false, err
	}
	if spec.Environments != nil {
		return false, nil
	}

	named, err := p.Deployments.NamedEnvironments(ctx, *r)
	if err != nil {
		return false, err
	}
	r.Properties, err = withFields(r.Properties, map[string]any{"environments": map[string]any{"named": named}})
	return true, err
}

func (p *pass) convertEnvironment(ctx context.Context, r *core.Resource) (bool, error) {
	added, err := p.addAskers(ctx, r)
	if err != nil {
		return false, err
	}
	dropped, err := dropUndelete(r)
	return added || dropped, err
}

// dropUndelete removes the setting recovery.undelete. An environment that gave every Recipe its data back goes on doing so.
func dropUndelete(environment *core.Resource) (bool, error) {
	var properties struct{ Recovery map[string]json.RawMessage }
	if err := json.Unmarshal(environment.Properties, &properties); err != nil {
		return false, err
	}
	recovery := properties.Recovery
	undelete, stated := recovery["undelete"]
	if !stated {
		return false, nil
	}

	delete(recovery, "undelete")
	if string(undelete) == `"Always"` && string(recovery["keepData"]) == "false" {
		recovery["keepData"] = json.RawMessage("true")
	}

	var err error
	environment.Properties, err = withFields(environment.Properties, map[string]any{"recovery": recovery})
	return true, err
}

// addAskers records which recipes of an environment or a pack get the secret values of connections, also for the packs that it holds.
func (p *pass) addAskers(ctx context.Context, r *core.Resource) (changed bool, _ error) {
	status, err := resource.ReadStatus(*r)
	if err != nil {
		return false, err
	}
	if status.Askers == nil {
		status.Askers, changed = askersOf(ctx, *r), true
	}

	for i, held := range status.HeldPacks {
		heldStatus, err := resource.ReadStatus(core.Resource{ID: held.ID, Status: held.Status})
		if err != nil {
			return false, err
		}
		if heldStatus.Askers != nil {
			continue
		}

		if heldStatus.Askers, err = p.inheritedAskers(ctx, held.ID); err != nil {
			return false, err
		}
		if status.HeldPacks[i].Status, err = heldStatus.Encode(); err != nil {
			return false, err
		}
		changed = true
	}

	r.Status, err = status.Encode()
	return changed, err
}

// askersOf returns the recipes of an environment or a pack that get secret values. Up to 0.3.0, all got them, and nothing was recorded.
func askersOf(ctx context.Context, recipeSet core.Resource) recipe.Askers {
	if status, _ := resource.ReadStatus(recipeSet); status.Askers != nil { // The conversion of that row reports an unreadable status.
		return recipe.Asking(recipeSet)
	}

	all := recipe.Askers{}
	for resourceType, byName := range recipe.Registered(ctx, recipeSet, nil, recipe.NoPacks) {
		for name, d := range byName {
			all[recipe.RegistrationKey(resourceType, name)] = d.Path
		}
	}
	recipeSet.Status, _ = resource.Status{Askers: all}.Encode() // Texts always encode.
	return recipe.Asking(recipeSet)                             // A registration may state that it needs none.
}

// inheritedAskers returns the record for a version of a pack that 0.4.0 has held without one. Its recipes get secret values only where the
// newest version has inherited that setting, since one that it states has not been approved.
func (p *pass) inheritedAskers(ctx context.Context, pack core.ID) (recipe.Askers, error) {
	newest, _, err := p.Store.Get(ctx, pack)
	if core.IsCode(err, core.CodeNotFound) {
		return recipe.Askers{}, nil
	}
	if err != nil {
		return nil, err
	}

	inherited := askersOf(ctx, newest)
	for stated := range recipe.AskersAfter(core.Resource{}, newest) {
		delete(inherited, stated)
	}
	return inherited, nil
}

// statusOf returns the status of a resource that a recipe may provision. It reports false for any other row.
func statusOf(r core.Resource) (resource.Status, bool) {
	if !r.ID.IsResource() || store.IsRecord(r.ID) || deployment.IsDeployment(r.ID) || deployment.IsStack(r.ID) {
		return resource.Status{}, false
	}
	status, err := resource.ReadStatus(r)
	return status, err == nil
}

// ranWithoutVolume reports whether a bundled server has no volume, and its last run has recorded only that it found no claims, as in 0.5.0.
func ranWithoutVolume(r core.Resource) bool {
	status, ok := statusOf(r)
	if !ok || status.Recipe == nil || status.Recipe.Volume.Missing || status.RecipeError != "" {
		return false
	}

	isBundled := strings.HasPrefix(status.Recipe.Path, recipes.BuiltinPrefix) && product.GuessFromPath(status.Recipe.Path) != ""
	stores := status.Data.Stores()
	return isBundled && stores != nil && len(stores) == 0
}

func (*pass) markMissingVolume(_ context.Context, r *core.Resource) (bool, error) {
	status, err := resource.ReadStatus(*r)
	if err != nil {
		return false, err
	}

	status.Recipe.Volume.Missing = true
	r.Status, err = status.Encode()
	return true, err
}
