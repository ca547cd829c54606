package provision

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/recipes"
)

// SkipReason returns the warning with which a resource succeeds after its recipe failed, or "" if the resource fails.
// Once a recipe has created something, its failures are never skipped.
func SkipReason(job *worker.Job, props map[string]any, err error) string {
	r := job.Resource
	created := func(o core.Output) bool { return o.Managed && o.State == core.OutputCreated }
	if !resource.HasOptionalRecipe(r.ID.Type(), props) || slices.ContainsFunc(job.Outputs, created) || isTransient(err) {
		return ""
	}
	notServed, dapr := errors.Is(err, extension.ErrNotServed), recipe.IsDapr(r.ID.Type())
	switch {
	case dapr && notServed:
		return resource.NoComponent + ", because the cluster does not serve that kind: install Dapr, and deploy again"
	case dapr: // Nobody has chosen this recipe, and the user may have written the Component by hand.
		return fmt.Sprintf("%s: %v", resource.NoComponent, err)
	case notServed:
		return resource.NoRoute + ", because the cluster does not serve its kind of route: install the Gateway API, and deploy again"
	case core.IsCode(err, core.CodeRecipeNotFound):
		return fmt.Sprintf("%s, because environment %s has no recipe for it. Register one, and deploy again: "+
			"radial recipe register %s -e %s --resource-type %s --template-path %s -p gatewayName=GATEWAY -p gatewayNamespace=NAMESPACE "+
			"-p domain=DOMAIN", resource.NoRoute, r.Environment.Name(), resource.SelectedRecipe(props), r.Environment,
			r.ID.Type(), recipes.Gateway)
	}
	return ""
}

// isTransient reports whether a run may succeed when it is repeated unchanged.
func isTransient(err error) bool {
	outage := func(e core.Error) bool { return e.Code == core.CodeTarget || e.Code == core.CodeUnavailable }
	e := core.AsError(err)
	return (outage(*e) || slices.ContainsFunc(e.Details, outage)) && !errors.Is(err, extension.ErrUnknownCluster)
}

// skipRecipe completes the operation of a resource whose optional recipe cannot run.
func (c *Controller) skipRecipe(
	ctx context.Context, job *worker.Job, inventory *worker.Inventory, props map[string]any, status resource.Status, reason string,
) (worker.Outcome, error) {
	listed, _, err := c.ListedOutputs(props)
	if err == nil {
		err = inventory.Replace(ctx, listed, resource.IsManaged)
	}
	if err != nil {
		return worker.Outcome{}, err
	}
	r := job.Resource
	r.Secrets = nil
	c.provider.Sealer.Stamp(&r)
	r.Status, err = resource.Status{Authorship: status.Authorship, Data: status.Data, Warning: redact.Text(ctx, reason)}.Encode()
	return worker.Outcome{Resource: &r}, err
}
