package container

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/grant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/reference"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func (d *Renderer) granter() grant.Granter {
	return grant.Granter{Resolver: d.opts.Resolver, Provider: d.opts.Provider, Cluster: d.opts.Cluster, Issuer: d.opts.Issuer}
}

// plan returns the grants of a run. It fails if a rendered container cannot have them, before anything is created in a cloud.
func (d *Renderer) plan(ctx context.Context, run recipe.Run) (grant.Desired, error) {
	desired, err := d.granter().NewDesired(ctx, run)
	if err == nil && desired.Kind != "" && !isManual(run.Request.Properties) {
		_, _, err = deploymentOf(ctx, run, &arm.WorkloadIdentity{Kind: desired.Kind}, false)
	}
	return desired, err
}

// grant gives the container its identity and its roles. A role that it had and that is now refused is deleted at once.
func (d *Renderer) grant(ctx context.Context, run recipe.Run) (grant.Outcome, error) {
	desired, err := d.plan(ctx, run)
	if err != nil {
		return grant.Outcome{}, d.granter().Refuse(ctx, run, desired, err)
	}
	return d.granter().Grant(ctx, run, desired, func(ctx context.Context) (string, error) {
		if isManual(run.Request.Properties) {
			return run.Request.Resource.Owner.UID, nil
		}
		return d.deploymentUID(ctx, run)
	})
}

// deploymentUID returns the UID of the container's Deployment. If there is none, it creates one that starts no pods.
func (d *Renderer) deploymentUID(ctx context.Context, run recipe.Run) (string, error) {
	target, err := run.Execution.Resolver(d.opts.Resolver).Resolve(ctx, nil, run.Scope, nil)
	if err != nil {
		return "", err
	}
	name := map[string]string{"name": strings.ToLower(run.Owner.Name()), "namespace": run.Scope.Namespace}
	identifiers, _ := json.Marshal(map[string]any{"metadata": name}) // It holds only strings.
	ref := extension.Ref{Type: "apps/Deployment", APIVersion: "v1", Identifiers: identifiers}
	live, err := target.Get(ctx, ref)
	if err == nil && strings.EqualFold(core.StringAt(live.Properties, "metadata", "annotations", radapp.AnnotationOwner), run.Owner.String()) {
		return live.Ref.UID, nil
	}
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return "", err
	}
	_, request, err := deploymentOf(ctx, run, &arm.WorkloadIdentity{Kind: arm.GrantProvider}, true)
	if err != nil {
		return "", err
	}
	request.Run = "" // The run applies the same objects again, and a later attempt must not skip them.
	if _, err := d.engine(run).Apply(ctx, request); err != nil {
		return "", err
	}
	live, err = target.Get(ctx, ref)
	return live.Ref.UID, err
}

// executeAdopted runs the container of an adopted workload, which has nothing but grants. Its controller binds the workload.
func (d *Renderer) executeAdopted(ctx context.Context, run recipe.Run) (res recipe.Result, err error) {
	listed, err := reference.Resources(run.Request.Properties)
	if err != nil {
		return res, err
	}
	for _, id := range listed {
		res.Outputs = append(res.Outputs, core.Output{ID: id, State: core.OutputCreated})
	}
	// The workload is part of the graph even while its grants are refused.
	missing := slices.DeleteFunc(slices.Clone(res.Outputs), func(o core.Output) bool {
		return slices.ContainsFunc(run.Previous, func(before core.Output) bool { return before.ID.Equal(o.ID) })
	})
	if len(missing) > 0 {
		if err := run.Record(ctx, missing, nil); err != nil {
			return res, err
		}
	}
	granted, err := d.grant(ctx, run)
	res.Outputs, res.Identity = append(res.Outputs, granted.Outputs...), granted.Identity
	return res, err
}
