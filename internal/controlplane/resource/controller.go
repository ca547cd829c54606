package resource

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/drift/baseline"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/core/reference"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store/seal"
)

// Recipes runs recipes. It is implemented by [recipe.Engine].
type Recipes interface {
	Execute(ctx context.Context, r recipe.Request) (recipe.Result, error)
	Delete(ctx context.Context, r recipe.Request) error
}

// Controller is the default controller for every type and verb. It stores inert resources unchanged and runs
// the recipe of all others. On deletion, it deletes the outputs before the resource.
type Controller struct {
	provider *Provider
	recipes  Recipes
	log      *slog.Logger
}

// NewController returns the default controller.
func NewController(p *Provider, recipes Recipes, log *slog.Logger) *Controller {
	return &Controller{provider: p, recipes: recipes, log: log}
}

// Run implements [worker.Controller]. It redacts every secret used during the run from failure messages,
// regardless of their origin.
func (c *Controller) Run(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
	ctx, secrets := redact.With(ctx)
	for _, o := range job.Outputs {
		if o.State == core.OutputCreated { // The resource's status lists it.
			secrets.Public(o.ID.String())
		}
	}
	outcome, err := c.run(ctx, job)
	if outcome.Failure != nil {
		outcome.Failure = core.AsError(secrets.Error(outcome.Failure))
	}
	return outcome, secrets.Error(err)
}

func (c *Controller) run(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
	// A resource must remain deletable after its type has been unregistered.
	tv, err := c.provider.opts.Types.Lookup(job.Resource.ID.Type(), job.Resource.APIVersion)
	if job.Operation.Kind == core.KindDelete {
		return c.runDelete(ctx, job, tv)
	}
	if err != nil {
		return worker.Outcome{}, err
	}
	props, err := c.provider.plaintext(job.Resource, tv)
	if err != nil {
		return worker.Outcome{}, err
	}
	if _, err := openParameters(ctx, job.Resource.ID, props, c.provider.opts.Sealer.Open); err != nil {
		return worker.Outcome{}, err
	}
	c.registerSecrets(ctx, job.Resource, tv)
	// Validate the stored properties again before using them.
	if tv.Schema != nil {
		if err := tv.Schema.Validate(props); err != nil {
			return worker.Outcome{}, err
		}
	}
	if err := c.revoke(ctx, job, tv, props); err != nil {
		return grantFailure(ctx, job, recipe.Result{}, job.Outputs, err)
	}
	stale, err := c.stalePolicyOf(ctx, job)
	if err != nil {
		return worker.Outcome{}, err
	}
	if !runsRecipe(tv, props) || isExisting(job.Resource) {
		return c.runInert(ctx, job, props, stale)
	}
	return c.runRecipe(ctx, job, tv, props, stale)
}

// registerSecrets adds the secrets of a resource to the run's redaction set. Values that cannot be opened are
// skipped, because they cannot leak.
func (c *Controller) registerSecrets(ctx context.Context, r core.Resource, tv *manifest.TypeVersion) {
	if tv != nil && tv.Schema != nil {
		if props, err := c.provider.readableProperties(r, tv); err == nil {
			redact.Add(ctx, tv.Schema.Secrets(props))
		}
	}
	for name, sealed := range r.Secrets {
		if v, err := c.provider.openSecret(r.ID, name, sealed); err == nil {
			redact.Mask(ctx, v) // The recipe decides again which of its results are secrets.
		}
	}
}

// runInert handles a resource that needs no provisioning. It deletes any outputs that a recipe created before
// the resource became manual, unless they are retained, and records the referenced resources as unmanaged outputs.
func (c *Controller) runInert(ctx context.Context, job *worker.Job, props map[string]any, stale stalePolicy) (worker.Outcome, error) {
	status, err := ReadStatus(job.Resource)
	if err != nil {
		return worker.Outcome{}, err
	}
	want, listed, err := c.provider.listedOutputs(props)
	if err != nil {
		return worker.Outcome{}, err
	}
	var next Status
	if status.Authorship.Writers == WritersOthers { // A later write by root must not make it root's.
		next.Authorship = status.Authorship
	}
	if stale.reason != "" {
		next.Recipe, next.Authorship = status.Recipe, status.Authorship
		stale.record(job, &next, job.Outputs, nil)
	} else if stale.staged && c.provider.renders(job.Resource.ID) {
		if err := c.retireGrants(ctx, job, props, stale, &next); err != nil {
			return worker.Outcome{}, err
		}
	} else if slices.ContainsFunc(job.Outputs, isManaged) || status.Recipe != nil {
		if err := job.Progress(ctx, core.StateUpdating); err != nil {
			return worker.Outcome{}, err
		}
		err := c.deleteOutputs(ctx, job, props, status, deletion.Removed, listed)
		if errors.Is(err, recipe.ErrWaiting) {
			return worker.Outcome{Park: true}, nil
		}
		if err != nil {
			return worker.Outcome{}, err
		}
	}
	// The engine has recorded its deletions, so a managed output that remains is retained or still in use.
	if err := worker.NewInventory(job).Replace(ctx, want, isManaged); err != nil {
		return worker.Outcome{}, err
	}
	if job.Resource.Status == nil && job.Resource.Secrets == nil && next.ReplacedOutputs == nil {
		return worker.Outcome{}, nil
	}
	r := job.Resource
	if status.Existing {
		next.Existing, next.ComputedValues = true, status.ComputedValues
	} else {
		r.Secrets = nil
	}
	c.provider.opts.Sealer.Stamp(&r)
	r.Status, err = next.encode()
	return worker.Outcome{Resource: &r}, err
}

// listedOutputs returns the unmanaged outputs that an inert resource refers to, and keeps them.
func (p *Provider) listedOutputs(props map[string]any) (want []core.Output, listed map[string]deletion.Keep, err error) {
	referenced, err := reference.Resources(props)
	listed = map[string]deletion.Keep{}
	for _, id := range referenced {
		id = p.canonicalID(id)
		want, listed[id.Key()] = append(want, core.Output{ID: id, State: core.OutputCreated}), deletion.Listed
	}
	return want, listed, err
}

// runRecipe runs the resource's recipe and stores the result.
func (c *Controller) runRecipe(
	ctx context.Context, job *worker.Job, tv *manifest.TypeVersion, props map[string]any, stale stalePolicy,
) (worker.Outcome, error) {
	if err := job.Progress(ctx, core.StateUpdating); err != nil {
		return worker.Outcome{}, err
	}
	status, err := ReadStatus(job.Resource)
	if err != nil {
		return worker.Outcome{}, err
	}
	inventory := worker.NewInventory(job)
	fail := func(result recipe.Result, err error) (worker.Outcome, error) {
		if reason := skipReason(job, props, err); reason != "" {
			return c.skipRecipe(ctx, job, inventory, props, status, reason)
		}
		if c.provider.kind(tv).Renders { // A rendered resource has no recipe status.
			return grantFailure(ctx, job, result, inventory.Outputs(), err)
		}
		return failureOutcome(job, status, result, err)
	}
	req, err := c.buildRequest(ctx, job, tv, props, &status)
	if err != nil {
		return fail(recipe.Result{}, err)
	}
	var applied baseline.Collector
	req.Record, req.Preserve, req.Retention, req.Applied = inventory.Record, stale.preserves, stale.reason, applied.Add
	result, err := runWithDeadline(ctx, c.provider.opts.RecipeDeadline, core.CodeRecipeDeployment,
		func(ctx context.Context) (recipe.Result, error) { return c.recipes.Execute(ctx, req) })
	if errors.Is(err, recipe.ErrUnchanged) {
		job.Log(err.Error())
		return c.finishUnchanged(ctx, job, req, status, stale)
	}
	if errors.Is(err, recipe.ErrWaiting) {
		return worker.Outcome{Park: true}, nil
	}
	if err != nil {
		if ctx.Err() != nil || core.IsCode(err, core.CodeFenced) {
			return worker.Outcome{}, err
		}
		return fail(result, err)
	}
	if err := c.recordApplied(ctx, job, req, &applied, result, &status); err != nil {
		return worker.Outcome{}, err
	}
	return c.finishRun(ctx, job, tv, props, req, inventory, status, stale, result)
}

// finishRun stores the result of a successful run.
func (c *Controller) finishRun(
	ctx context.Context, job *worker.Job, tv *manifest.TypeVersion, props map[string]any, req recipe.Request, inventory *worker.Inventory,
	status Status, stale stalePolicy, result recipe.Result,
) (worker.Outcome, error) {
	c.logWarnings(ctx, job, result)
	status.Warning = cmp.Or(result.StateLoss, ungranted(c.provider.kind(tv), req))
	if err := c.provider.updateInventory(ctx, inventory, result); err != nil {
		return worker.Outcome{}, err
	}
	r := job.Resource
	stale.record(job, &status, withoutKept(job.Outputs, result.Keep), result.Outputs)
	status.LastRun = nil
	if result.Fingerprint != "" {
		status.LastRun = &LastRun{Fingerprint: result.Fingerprint, PropertyNames: slices.Sorted(maps.Keys(props))}
	}
	if err := c.storeResult(&r, tv, &status, result); err != nil {
		return worker.Outcome{}, err
	}
	return worker.Outcome{Resource: &r}, nil
}

func (c *Controller) logWarnings(ctx context.Context, job *worker.Job, result recipe.Result) {
	for _, warning := range result.Warnings {
		c.log.Warn("provisioning reported a warning", "resource", job.Resource.ID.String(), "warning", redact.Text(ctx, warning))
		job.Log("warning: " + redact.Text(ctx, warning))
	}
	if result.StateLoss != "" {
		c.log.Warn("the state of a recipe may be incomplete", "resource", job.Resource.ID.String(), "warning", result.StateLoss)
	}
}

// buildRequest returns the recipe engine's request for provisioning the resource, and records its inputs in status.
func (c *Controller) buildRequest(
	ctx context.Context, job *worker.Job, tv *manifest.TypeVersion, props map[string]any, status *Status,
) (recipe.Request, error) {
	req, err := c.baseRequest(ctx, job, props, *status, false)
	if err != nil {
		return req, err
	}
	req.Started, req.OpenParameters = job.Operation.Created, c.provider.Catalogs().openFor(job.Resource.ID)
	kind := c.provider.kind(tv)
	if err := c.addDependencies(ctx, kind, props, &req); err != nil {
		return req, err
	}
	if !kind.Renders {
		if err := c.describeInputs(ctx, job, tv, *status, &req); err != nil {
			return req, err
		}
	}
	err = c.recordInputs(ctx, job, kind, &req, status)
	return req, err
}

// addDependencies adds the connected and referenced resources to a request.
func (c *Controller) addDependencies(ctx context.Context, kind Kind, props map[string]any, req *recipe.Request) error {
	if kind.Renders {
		if err := c.addRenderInputs(ctx, kind, props, req); err != nil {
			return err
		}
	}
	connections, _ := props[propConnections].(map[string]any)
	for name, v := range connections {
		if kind.Renders && props[propProvisioning] == provisioningManual && iamKind(v) == "" {
			continue // The controller of an adopted workload reads the data, and marks the connections that need roles.
		}
		source, _ := stringField(v, "source")
		id, err := reference.ParseSource(source)
		var r connectedResource
		if err == nil && !id.IsZero() {
			if r, err = c.loadConnected(ctx, req.Resource, c.provider.canonicalID(id)); err != nil {
				return core.Errorf(core.CodeOf(err), "connection %s: %w", name, err).WithTarget(reference.ConnectionPath(name))
			}
		}
		if kind.Renders {
			if err := c.addGrantSource(ctx, req, name, v, r); err != nil {
				return err
			}
		}
		if r.ID.IsZero() {
			continue // The source is a URL or in Azure, and the recipe reads it from the properties.
		}
		if req.Connections == nil {
			req.Connections = map[string]core.Resource{}
		}
		req.Connections[name] = r.Resource
		r.addSecretNames(req, name)
		if !kind.Renders || !r.sharesSecrets {
			continue
		}
		if !r.provisioned {
			return core.Errorf(core.CodeConflict, "connection %s: %s is %s, so its connection data is not available: "+
				"retry when it is Succeeded", name, id, r.State).WithTarget(reference.ConnectionPath(name))
		}
		if req.ConnectionValues == nil {
			req.ConnectionValues = map[string]map[string]any{}
		}
		req.ConnectionValues[name] = r.data
	}
	return nil
}

// baseRequest returns the part of a request that runs and deletions share. A deletion needs no environment or application.
func (c *Controller) baseRequest(
	ctx context.Context, job *worker.Job, props map[string]any, status Status, deleting bool,
) (recipe.Request, error) {
	req := recipe.Request{
		Resource: job.Resource, Properties: normalizeNumbers(props).(map[string]any), Previous: job.Outputs,
		Recorded: status.Recipe, Record: job.SaveOutputs, State: c.provider.stateOf(job.Resource.ID, &job.Operation),
		Progress: func(message string) { job.Log(redact.Text(ctx, message)) }, Permit: job.Permit,
	}
	var err error
	if req.Resources, req.RunID, req.Seed, err = c.recipeAPI(job); err != nil {
		return req, err
	}
	err = c.addParents(ctx, &req, deleting)
	return req, err
}

// addParents adds the environment and the application to a request.
func (c *Controller) addParents(ctx context.Context, req *recipe.Request, optional bool) error {
	req.Load = func(ctx context.Context, id core.ID) (core.Resource, error) {
		r, _, err := c.provider.opts.Store.Get(ctx, id)
		return r, err
	}
	environment, err := c.load(ctx, req.Resource.Environment, optional)
	if err != nil {
		return err
	}
	if environment != nil {
		req.Environment = *environment
	}
	req.Application, err = c.load(ctx, req.Resource.Application, optional)
	return err
}

// load reads an application or an environment. It returns nil for a zero id, and for a missing resource that is optional.
func (c *Controller) load(ctx context.Context, id core.ID, optional bool) (*core.Resource, error) {
	if id.IsZero() {
		return nil, nil
	}
	r, _, err := c.provider.opts.Store.Get(ctx, id)
	if optional && core.IsCode(err, core.CodeNotFound) {
		return nil, nil
	}
	return &r, err
}

// connectedResource is the source of a connection.
type connectedResource struct {
	// Resource has its computed values merged into its properties. Secrets are included only if sharesSecrets
	// is set, so a reference alone never exposes them.
	core.Resource
	// sharesSecrets is the result of [canReadSecrets] for the two ends of the connection.
	sharesSecrets bool
	// data is the connection data for a workload. It is nil unless sharesSecrets is set.
	data map[string]any
	// provisioned is true if the resource has no recipe or its recipe has succeeded.
	provisioned bool
	// ownProperties holds the properties without computed values. They are redacted unless sharesSecrets is
	// set.
	ownProperties json.RawMessage
	// secretNames are the sorted names of the properties of Resource that hold secrets.
	secretNames []string
}

// loadConnected reads the resource id as it is visible to from, which connects to it.
func (c *Controller) loadConnected(ctx context.Context, from core.Resource, id core.ID) (connectedResource, error) {
	r, live, err := c.provider.opts.Store.Get(ctx, id)
	if err != nil {
		return connectedResource{}, err
	}
	out := connectedResource{sharesSecrets: canReadSecrets(from, r)}
	tv := c.provider.storedVersion(r, nil)
	status, err := ReadStatus(r)
	if err != nil {
		return out, err
	}
	var props map[string]any
	if out.sharesSecrets {
		if props, err = c.provider.plaintext(r, tv); err != nil {
			return out, err
		}
		redactSealed(props)
		if out.ownProperties, err = encode(props); err != nil {
			return out, err
		}
		secrets, err := c.provider.secrets(r, tv)
		if err != nil {
			return out, err
		}
		redact.Add(ctx, secrets)
		out.data = connection.Values(props, status.ComputedValues, secrets)
		maps.Copy(props, status.ComputedValues)
		maps.Copy(props, secrets)
		out.secretNames = secretNamesOf(props, secrets, tv)
		hasRecipe := tv != nil && !c.provider.kind(tv).Renders && runsRecipe(tv, props) && !hasOptionalRecipe(tv.Type, props)
		out.provisioned = !hasRecipe || r.State == core.StateSucceeded || live != nil && live.Kind.Yields()
	} else {
		if props, err = decode(r.Properties); err != nil {
			return out, err
		}
		redactProperties(props, tv)
		if out.ownProperties, err = encode(props); err != nil {
			return out, err
		}
		public, _ := splitSensitive(status.ComputedValues, tv)
		maps.Copy(props, public)
	}
	redactSealed(props)
	r.Properties, err = encode(props)
	r.Secrets = nil
	out.Resource = r
	return out, err
}

// canReadSecrets reports whether a may read the secrets of b, which requires a shared application or
// environment. If objects in different namespaces own them, b must also allow the namespace of a.
func canReadSecrets(a, b core.Resource) bool {
	if !a.Owner.IsZero() && !b.Owner.IsZero() && !b.AllowsNamespace(a.Owner.ClusterNamespace()) {
		return false
	}
	return !a.Application.IsZero() && a.Application.Equal(b.Application) ||
		!a.Environment.IsZero() && a.Environment.Equal(b.Environment)
}

// failureOutcome returns the outcome of a failed run. The recorded outputs and the previous recipe definition
// are retained.
func failureOutcome(job *worker.Job, status Status, result recipe.Result, err error) (worker.Outcome, error) {
	e := core.AsError(err)
	if status.Recipe == nil {
		status.Warning = "" // It said why an optional recipe was skipped.
	}
	status.RecipeStatus = recipeExecutionError
	switch e.Code {
	case core.CodeRecipeNotFound, core.CodeRecipeDownload, core.CodeRecipeInvalid, core.CodeInvalidTemplate,
		core.CodeNotFound, core.CodeBadRequest, core.CodeInvalidContent:
		status.RecipeStatus = recipeSetupError
	}
	if status.Recipe == nil && result.Definition.Path != "" {
		status.Recipe = &result.Definition // DELETE uses the last successful recipe, or this one if none has succeeded.
	}
	r := job.Resource
	raw, encodeErr := status.encode()
	if encodeErr != nil {
		return worker.Outcome{}, encodeErr
	}
	r.Status = raw
	return worker.Outcome{Resource: &r, Failure: e}, nil
}

// storeResult copies a recipe's result into r. Values that the recipe or the schema marks as secret are sealed,
// and all others go into the status.
func (c *Controller) storeResult(r *core.Resource, tv *manifest.TypeVersion, status *Status, result recipe.Result) error {
	values, err := c.provider.sealResult(r, tv, result)
	if err != nil {
		return err
	}
	status.ComputedValues, status.RecipeStatus, status.Recipe, status.Existing, status.Moving = values, "", nil, false, false
	status.SealedValues = slices.DeleteFunc(slices.Sorted(slices.Values(result.Sealed)), func(name string) bool {
		return r.Secrets[name] == nil || isSensitiveOutput(tv, name)
	})
	status.Grants, status.AzureResources, status.Identity = result.Grants, result.AzureResources, result.Identity
	if !c.provider.kind(tv).Renders {
		definition := result.Definition
		status.RecipeStatus, status.Recipe = recipeSuccess, &definition
	}
	raw, err := status.encode()
	r.Status = raw
	return err
}

// isSensitiveOutput reports whether the schema makes a secret of the result of that name.
func isSensitiveOutput(tv *manifest.TypeVersion, name string) bool {
	return tv.Schema != nil && tv.Schema.SensitiveOutput(name)
}

// sealResult replaces the secrets of r with those of a result, and returns the values that are not secret.
func (p *Provider) sealResult(r *core.Resource, tv *manifest.TypeVersion, result recipe.Result) (map[string]any, error) {
	values, secrets := maps.Clone(result.Values), maps.Clone(result.Secrets)
	secretNames := map[string]bool{}
	for name := range secrets {
		secretNames[lower(name)] = true
		delete(values, name) // A name returned as both a value and a secret is a secret.
	}
	for name, v := range values {
		if secretNames[lower(name)] || isSensitiveOutput(tv, name) {
			if secrets == nil {
				secrets = map[string]any{}
			}
			secrets[name] = v
			delete(values, name)
		}
	}
	hashKey := r.Secrets[hashKeySecret]
	r.Secrets = nil
	if hashKey != nil {
		r.Secrets = map[string]json.RawMessage{hashKeySecret: hashKey}
	}
	for name, v := range secrets {
		if v == nil {
			continue
		}
		sealed, err := p.opts.Sealer.Seal(r.ID, seal.SecretPath(name), v)
		if err != nil {
			return nil, err
		}
		if r.Secrets == nil {
			r.Secrets = map[string]json.RawMessage{}
		}
		r.Secrets[name] = sealed
	}
	p.opts.Sealer.Stamp(r)
	return values, nil
}

// runDelete deletes the resource's outputs and then the resource.
func (c *Controller) runDelete(ctx context.Context, job *worker.Job, tv *manifest.TypeVersion) (worker.Outcome, error) {
	status, err := ReadStatus(job.Resource)
	if err != nil {
		return worker.Outcome{}, err
	}
	if slices.ContainsFunc(job.Outputs, isManaged) || status.Recipe != nil {
		props, err := c.provider.readableProperties(job.Resource, tv)
		if err != nil {
			return worker.Outcome{}, err
		}
		c.registerSecrets(ctx, job.Resource, tv)
		err = c.deleteOutputs(ctx, job, props, status, deletion.OwnerDeleted, nil)
		if errors.Is(err, recipe.ErrWaiting) {
			return worker.Outcome{Park: true}, nil
		}
		if err != nil {
			if ctx.Err() != nil || core.IsCode(err, core.CodeFenced) {
				return worker.Outcome{}, err
			}
			return worker.Outcome{Failure: core.AsError(err)}, nil
		}
	}
	return worker.Outcome{Removed: true}, nil
}

// deleteOutputs deletes the managed outputs, dependents first, using the recipe that created them. It works
// even if the environment or the connected resources no longer exist.
func (c *Controller) deleteOutputs(
	ctx context.Context, job *worker.Job, props map[string]any, status Status, cause deletion.Cause, keep map[string]deletion.Keep,
) error {
	req, err := c.baseRequest(ctx, job, props, status, true)
	if err != nil {
		return err
	}
	req.RunID, req.Seed, req.Cause, req.Keep = "", nil, cause, keep
	req.Previous = slices.DeleteFunc(slices.Clone(job.Outputs), func(o core.Output) bool { return !o.Managed })
	_, err = runWithDeadline(ctx, c.provider.opts.RecipeDeadline, core.CodeRecipeDeletion, func(ctx context.Context) (struct{}, error) {
		return struct{}{}, c.recipes.Delete(ctx, req)
	})
	return err
}

func isManaged(o core.Output) bool { return o.Managed }

// runWithDeadline calls run with a timeout of d and reports a timeout as an error with the given code.
func runWithDeadline[T any](ctx context.Context, d time.Duration, code core.Code, run func(context.Context) (T, error)) (T, error) {
	runCtx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	result, err := run(runCtx)
	if err != nil && ctx.Err() == nil && runCtx.Err() != nil {
		err = core.Errorf(code, "the recipe did not finish within %s (workerServer.recipeDeadline). "+
			"The resources created so far are recorded: repeat the request to continue, or delete the resource", d)
	}
	return result, err
}

// updateInventory replaces the inventory with the recipe's outputs. Any additional resources that the recipe
// listed become unmanaged outputs.
func (p *Provider) updateInventory(ctx context.Context, inventory *worker.Inventory, result recipe.Result) error {
	want := append([]core.Output(nil), result.Outputs...)
	seen := map[string]bool{}
	for _, o := range want {
		seen[o.ID.Key()] = true
	}
	for _, s := range result.Resources {
		id, err := extension.ParsePublicID(s)
		if err != nil || !id.IsResource() && !extension.IsARMID(s) {
			return core.Errorf(core.CodeRecipeOutputs, "the recipe's result.resources contains %q, which is not a resource ID", s)
		}
		if id = p.canonicalID(id); !seen[id.Key()] {
			seen[id.Key()] = true
			want = append(want, core.Output{ID: id, State: core.OutputCreated})
		}
	}
	// A managed output leaves the inventory only when its deletion is recorded. The engine has already recorded
	// its deletions, so the remaining managed outputs must be retained.
	return inventory.Replace(ctx, want, isManaged)
}

// normalizeNumbers converts the numbers in decoded JSON to the types that templates use: int64 for integers and
// float64 otherwise.
func normalizeNumbers(v any) any {
	return mapScalars(v, func(scalar any) any {
		number, ok := scalar.(json.Number)
		if !ok {
			return scalar
		}
		if n, err := number.Int64(); err == nil {
			return n
		}
		if !strings.ContainsAny(number.String(), ".eE") {
			return number // A float64 would lose digits.
		}
		f, _ := number.Float64()
		return f
	})
}
