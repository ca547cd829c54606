package container

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/grant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	armrecipe "github.com/radial-project/radial/internal/engine/recipe/arm"
	lang "github.com/radial-project/radial/internal/engine/template"
)

// RendererOptions configures a [Renderer].
type RendererOptions struct {
	Resolver extension.Resolver
	// Parallel limits how many objects of one container are applied concurrently. Zero means 16.
	Parallel int
	// Cluster is that of the environments that name none, and of the installation. Empty means the local cluster.
	Cluster string
	// Provider is the name of the installation's cloud provider. It is empty if there is none.
	Provider string
}

// Renderer is the recipe driver for containers. It uses the deployment engine to create, update and delete
// their objects.
type Renderer struct{ opts RendererOptions }

var _ recipe.Driver = (*Renderer)(nil)

// NewRenderer returns a Renderer.
func NewRenderer(o RendererOptions) *Renderer { return &Renderer{o} }

// engineOptions returns the options of an engine with the authority of a run.
func (d *Renderer) engineOptions(run recipe.Run) deploy.EngineOptions {
	return deploy.EngineOptions{Resolver: armrecipe.RunResolver(d.opts.Resolver, run), Parallel: d.opts.Parallel}
}

func (d *Renderer) deletionEngine(req recipe.Deletion) *deploy.Engine {
	return deploy.New(deploy.EngineOptions{Resolver: armrecipe.DeletionResolver(d.opts.Resolver, req), Parallel: d.opts.Parallel})
}

// Drivers returns the value for [recipe.Options].Rendered that registers d for containers.
func Drivers(d recipe.Driver) map[string]recipe.Driver {
	return map[string]recipe.Driver{strings.ToLower(Type): d}
}

// Execute implements [recipe.Driver]. The objects are applied only when the identity has its roles, so no pod starts without them.
func (d *Renderer) Execute(ctx context.Context, run recipe.Run) (recipe.Result, error) {
	if isManual(run.Request.Properties) {
		return d.executeAdopted(ctx, run)
	}
	granted, err := d.grant(ctx, run)
	res := recipe.Result{Definition: run.Definition, Identity: granted.Identity}
	if err != nil {
		return res, err
	}
	rendered, request, err := deploymentOf(ctx, run, granted.Identity, false)
	if err != nil {
		return res, err
	}
	deployed, err := deploy.New(d.engineOptions(run)).Deploy(ctx, request)
	if err != nil {
		e := core.AsError(err)
		if !core.IsCode(err, deploy.CodeFailed) && !core.IsCode(err, core.CodeInvalidTemplate) {
			return res, err // Errors such as a lost lease or an unreachable target pass through unchanged.
		}
		return res, core.Errorf(e.Code, "container %s: %w", run.Owner.Name(), err).WithTarget(e.Target).WithDetails(e.Details...)
	}
	res.Outputs, res.Keep, res.Resources = append(deployed.Journal, granted.Outputs...), deployed.Kept, rendered.References
	res.Warnings = append(rendered.Warnings, deployed.Warnings...)
	if reason := identityRefusal(deployed.Outputs); reason != "" {
		res.Warnings = append(res.Warnings, "the identity was refused: "+reason)
	}
	return res, nil
}

// Preview implements [recipe.Previewer].
func (d *Renderer) Preview(ctx context.Context, run recipe.Run) (recipe.Preview, error) {
	plan, err := d.plan(ctx, run)
	if err != nil {
		return recipe.Preview{}, err
	}
	granted, err := d.granter().Preview(ctx, run, plan)
	if err != nil || isManual(run.Request.Properties) {
		return recipe.Preview{Changes: granted.Changes, Result: &recipe.Result{Identity: granted.Identity}}, err
	}
	rendered, request, err := deploymentOf(ctx, run, granted.Identity, false)
	if err != nil {
		return recipe.Preview{}, err
	}
	preview, _, err := armrecipe.Simulate(ctx, run, d.engineOptions(run), request)
	preview.Changes = append(preview.Changes, granted.Changes...)
	preview.Result = &recipe.Result{Resources: rendered.References, Identity: granted.Identity}
	return preview, err
}

// PreviewDelete implements [recipe.DeletionPreviewer].
func (d *Renderer) PreviewDelete(ctx context.Context, req recipe.Deletion) ([]change.Change, error) {
	return armrecipe.PreviewDelete(ctx, d.deletionEngine(req), req)
}

// deploymentOf renders a container, and returns the deployment of its objects. id and paused are as in [renderInput].
func deploymentOf(
	ctx context.Context, run recipe.Run, id *arm.WorkloadIdentity, paused bool,
) (rendered rendering, q deploy.Request, err error) {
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
	if err != nil {
		return rendered, q, err
	}
	t, parameters, err := rendered.template()
	if err != nil {
		return rendered, q, err
	}
	q = armrecipe.Deployment(run, "container-"+run.Owner.Name(), t)
	q.Parameters = parameters
	return rendered, q, nil
}

// Delete implements [recipe.Driver].
func (d *Renderer) Delete(ctx context.Context, req recipe.Deletion) error {
	return deleteInOrder(ctx, d.deletionEngine(req), req)
}

func deleteInOrder(ctx context.Context, engine *deploy.Engine, req recipe.Deletion) error {
	for _, outputs := range grant.DeletionOrder(req.Outputs) {
		if len(outputs) == 0 {
			continue
		}
		q := deploy.DeleteRequest{Outputs: outputs, Record: req.Record, Cause: req.Cause, Keep: req.Keep, Log: req.Progress}
		if _, err := engine.Delete(ctx, q); err != nil {
			return err
		}
	}
	return nil
}

// Parameters implements [recipe.Driver]. A rendered container has no parameters.
func (d *Renderer) Parameters(context.Context, recipe.Definition) (map[string]json.RawMessage, error) {
	return nil, nil
}

// Names used in the generated template.
const (
	parameterObjects = "objects"
	parameterSecrets = "secrets"
	outputIdentity   = "identity"
	importAlias      = "kubernetes"
)

// template converts the rendering to a template and parameters for the engine. The template only declares the
// objects. Their content is passed as a parameter so that it is never evaluated as an expression, and Secret
// data as a secure parameter.
func (r rendering) template() (*lang.Template, map[string]any, error) {
	objects, secrets, resources := map[string]any{}, map[string]any{}, map[string]any{}
	outputs := map[string]any{}
	for _, o := range r.Objects {
		properties := map[string]any{}
		for key := range o.Body {
			parameter, values := parameterObjects, objects
			if o.Secret && (key == "data" || key == "stringData") {
				parameter, values = parameterSecrets, secrets
			}
			// A symbol can hold a name that the user chose, so it stays out of the expression.
			slot := "v" + strconv.Itoa(len(values))
			values[slot] = o.Body[key]
			properties[key] = "[parameters('" + parameter + "')." + slot + "]"
		}
		resource := map[string]any{"import": importAlias, "type": o.Type, "properties": properties}
		if len(o.DependsOn) > 0 {
			resource["dependsOn"] = o.DependsOn
		}
		resources[o.Symbol] = resource
		if o.Symbol == symbolDeployment && hasIdentityRequest(o.Body) {
			outputs[outputIdentity] = map[string]any{"type": "object", "value": "[reference('" + o.Symbol + "').metadata.annotations]"}
		}
	}
	text, err := json.Marshal(map[string]any{
		"contentVersion": "1.0.0.0", "languageVersion": "2.0",
		"imports": map[string]any{importAlias: map[string]any{"provider": "Kubernetes", "version": "1.0.0"}},
		"parameters": map[string]any{
			parameterObjects: map[string]any{"type": "object"}, parameterSecrets: map[string]any{"type": "secureObject"},
		},
		"resources": resources, "outputs": outputs,
	})
	if err != nil {
		return nil, nil, err
	}
	t, err := lang.Parse(text)
	return t, map[string]any{parameterObjects: objects, parameterSecrets: secrets}, err
}

// hasIdentityRequest reports whether a Deployment's annotations request an identity.
func hasIdentityRequest(deployment map[string]any) bool {
	requested, _ := identity.Requested(annotationsOf(deployment))
	return requested
}

func annotationsOf(object map[string]any) map[string]string {
	meta, _ := object["metadata"].(map[string]any)
	return stringMap(meta["annotations"])
}

func stringMap(v any) map[string]string {
	m, _ := v.(map[string]any)
	out := make(map[string]string, len(m))
	for k, v := range m {
		out[k], _ = v.(string)
	}
	return out
}

// identityRefusal returns the operator's reason for refusing the identity, if it reported one before the
// Deployment became ready. The run does not wait for the report.
func identityRefusal(outputs []lang.Output) string {
	for _, o := range outputs {
		if o.Name == outputIdentity {
			return identity.ParseReport(stringMap(o.Value)).Failure()
		}
	}
	return ""
}
