package recipe

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/change"
)

// A workload that a recipe renders gets its cloud identity in two steps. The driver in [Options].Grants creates the identity and its
// roles, and the recipe binds the pods to it.

const (
	// KindGrants is the kind that the outputs of [Options].Grants store.
	KindGrants = "grants"
	// ParameterIdentity is the parameter that a recipe declares if it binds its pods to a cloud identity. Only Radial sets it.
	ParameterIdentity = "connectionIdentity"
)

// IsGrant reports whether an output is the identity or a role of a workload that a recipe renders.
func IsGrant(o core.Output) bool {
	var h handle
	return o.Managed && json.Unmarshal(o.Handle, &h) == nil && h.Kind == KindGrants
}

// hasGrants reports whether a request asks for roles, or has been given some before.
func (r *Request) hasGrants() bool {
	return len(r.GrantSources) > 0 || slices.ContainsFunc(r.Previous, IsGrant)
}

// granted is the part of a run that precedes its recipe.
type granted struct {
	Result
	changes []change.Change
}

// grant gives the workload of a run its roles, or predicts that, and returns the run for its recipe. A recipe that cannot bind the
// pods gets no identity, and a warning instead.
func (e *Engine) grant(ctx context.Context, driver Driver, run Run, preview bool) (_ Run, g granted, _ error) {
	if run.Definition.Kind == KindBuiltIn || !run.Request.hasGrants() {
		return run, g, nil
	}
	declared, err := driver.Parameters(ctx, run.Definition)
	if err != nil {
		return run, g, err
	}
	own := run
	own.Definition.Kind = KindGrants
	own.Previous = slices.DeleteFunc(slices.Clone(run.Previous), func(o core.Output) bool { return !IsGrant(o) })
	run.Previous = slices.DeleteFunc(slices.Clone(run.Previous), IsGrant)
	switch {
	case e.o.Grants == nil || declared[ParameterIdentity] == nil:
		g.Ungranted = unbound(run)
		return run, g, nil
	case !preview:
		g.Result, err = e.o.Grants.Execute(ctx, own)
	default:
		var p Preview
		if p, err = e.o.Grants.Preview(ctx, own); err == nil {
			g.Result, g.changes = *p.Result, p.Changes
		}
	}
	if g.Identity != nil || len(own.Previous) > 0 {
		run.Parameters = replaceParameters(run.Parameters, map[string]any{ParameterIdentity: binding(g.Identity)})
	}
	return run, g, err
}

// unbound returns the warning for a run whose recipe cannot bind an identity, or "" if it needs none.
func unbound(run Run) string {
	names := slices.Sorted(maps.Keys(run.Request.GrantSources))
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("connection %s needs a cloud role, which this container does not get, because its recipe has no parameter %s: "+
		"register the bundled recipe of this version, or add the parameter", names[0], ParameterIdentity)
}

// binding returns the value of [ParameterIdentity]. Pods that lose their identity must name the default ServiceAccount, because
// Kubernetes would otherwise keep the earlier one.
func binding(id *arm.WorkloadIdentity) map[string]any {
	if id == nil {
		return map[string]any{"serviceAccountName": identity.DefaultAccount}
	}
	annotations := map[string]any{}
	for key, value := range id.Annotations {
		annotations[key] = value
	}
	labels := map[string]any{}
	if id.Kind != identity.GrantRecipe {
		labels[identity.AzureLabel] = "true"
	}
	return map[string]any{
		"serviceAccountName": id.ServiceAccount, "serviceAccountAnnotations": annotations,
		"podLabels": labels, "podAnnotations": map[string]any{identity.AnnotationBound: id.ID},
	}
}
