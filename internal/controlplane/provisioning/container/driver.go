package container

import (
	"context"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// RendererOptions configures a [Renderer].
type RendererOptions struct {
	Resolver extension.Resolver
	// Parallel limits how many objects of one container are applied concurrently. Zero means 16.
	Parallel int
	// Cluster is that of the environments that name none, and of the installation. Empty means the local cluster.
	Cluster string
	// Issuer, if set, returns the issuer of Cluster's ServiceAccount tokens, for the environments that name none.
	Issuer func(context.Context) (string, error)
	// Provider is the name of the installation's cloud provider. It is empty if there is none.
	Provider string
}

// Renderer is the recipe driver for containers. It uses the deployment engine to create, update and delete
// their objects.
type Renderer struct {
	recipe.Unsupported
	opts RendererOptions
}

var _ recipe.Driver = (*Renderer)(nil)

// NewRenderer returns a Renderer.
func NewRenderer(o RendererOptions) *Renderer { return &Renderer{opts: o} }

func (d *Renderer) engine(run recipe.Run) *applier.Applier {
	return applier.New(run.Execution, applier.Options{Resolver: d.opts.Resolver, Parallel: d.opts.Parallel})
}

// Drivers returns the value for [recipe.Options].BuiltIn that registers d for containers.
func Drivers(d recipe.Driver) map[string]recipe.Driver {
	return map[string]recipe.Driver{strings.ToLower(Type): d}
}

// Execute implements [recipe.Driver]. The objects are applied only when the identity has its roles, so no pod starts without them.
func (d *Renderer) Execute(ctx context.Context, run recipe.Run) (recipe.Result, error) {
	if isManual(run.Request.Properties) {
		return d.executeAdopted(ctx, run)
	}
	granted, err := d.grant(ctx, run)
	res := recipe.Result{Identity: granted.Identity}
	if err != nil {
		return res, err
	}
	rendered, request, err := deploymentOf(ctx, run, granted.Identity, false)
	if err != nil {
		return res, err
	}
	deployed, err := d.engine(run).Apply(ctx, request)
	if err != nil {
		e := core.AsError(err)
		if !core.IsCode(err, applier.CodeFailed) && !core.IsCode(err, core.CodeInvalidTemplate) {
			return res, err // Errors such as a lost lease or an unreachable target pass through unchanged.
		}
		return res, core.Errorf(e.Code, "container %s: %w", run.Owner.Name(), err).WithTarget(e.Target).WithDetails(e.Details...)
	}
	res.Outputs, res.Keep, res.Resources = append(deployed.Journal, granted.Outputs...), deployed.Kept, rendered.References
	res.Warnings = append(rendered.Warnings, deployed.Warnings...)
	// The operator may have refused the identity before the Deployment became ready. The run does not wait for its report.
	if reason := identity.ParseReport(annotationsOf(deployed.States[symbolDeployment].Properties)).Failure(); reason != "" {
		res.Warnings = append(res.Warnings, "the identity was refused: "+reason)
	}
	return res, nil
}

// Preview implements [recipe.Driver].
func (d *Renderer) Preview(ctx context.Context, run recipe.Run) (recipe.Preview, error) {
	desired, err := d.plan(ctx, run)
	if err != nil {
		return recipe.Preview{}, err
	}
	granted, err := d.granter().Preview(ctx, run, desired)
	if err != nil || isManual(run.Request.Properties) {
		return recipe.Preview{Changes: granted.Changes, Result: &recipe.Result{Identity: granted.Identity}}, err
	}
	rendered, request, err := deploymentOf(ctx, run, granted.Identity, false)
	if err != nil {
		return recipe.Preview{}, err
	}
	preview, _, err := recipe.Simulate(ctx, run, d.engine(run), request)
	preview.Changes = append(preview.Changes, granted.Changes...)
	preview.Result = &recipe.Result{Resources: rendered.References, Identity: granted.Identity}
	return preview, err
}

// PreviewDelete implements [recipe.Driver].
func (d *Renderer) PreviewDelete(ctx context.Context, req recipe.Deletion) ([]change.Change, error) {
	return d.granter().PreviewDelete(ctx, req)
}

// deploymentOf renders a container, and returns the deployment of its objects. id and paused are as in [renderInput].
func deploymentOf(
	ctx context.Context, run recipe.Run, id *arm.WorkloadIdentity, paused bool,
) (rendered rendering, q applier.Request, err error) {
	req := run.Request
	env, err := recipe.ReadEnvironment(ctx, req.Environment, recipe.NoPacks)
	if err != nil {
		return rendered, q, err
	}
	// The environment may have changed since the container was accepted.
	if err := checkNamespace(run.Owner, req.Environment, env, run.Scope); err != nil {
		return rendered, q, err
	}
	rendered, err = render(renderInput{
		ID: run.Owner, Properties: req.Properties, Application: req.Application, Environment: req.Environment,
		Namespace: run.Scope.Namespace, ConnectionData: req.ConnectionValues, Stores: req.Uses, HashKey: req.HashKey,
		Identity: id, Paused: paused,
	})
	return rendered, recipe.ApplyRequest(run, rendered.items()), err
}

// Delete implements [recipe.Driver].
func (d *Renderer) Delete(ctx context.Context, req recipe.Deletion) error {
	return d.granter().Delete(ctx, req)
}

// items returns the objects of the rendering for the engine.
func (r rendering) items() (items []applier.Object) {
	for _, o := range r.Objects {
		item := applier.Object{Name: o.Symbol, Body: o.Body, DependsOn: o.DependsOn}
		item.Read = o.Symbol == symbolDeployment && hasIdentityRequest(o.Body)
		item.Type, item.APIVersion, _ = strings.Cut(o.Type, "@")
		items = append(items, item)
	}
	return items
}

// hasIdentityRequest reports whether a Deployment's annotations request an identity.
func hasIdentityRequest(deployment map[string]any) bool {
	requested, _ := identity.Requested(annotationsOf(deployment))
	return requested
}

func annotationsOf(object map[string]any) map[string]string {
	meta, _ := object["metadata"].(map[string]any)
	entries, _ := meta["annotations"].(map[string]any)
	annotations := make(map[string]string, len(entries))
	for k, v := range entries {
		annotations[k], _ = v.(string)
	}
	return annotations
}
