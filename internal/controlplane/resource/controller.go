package resource

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store/seal"
)

// Recipes runs recipes; [recipe.Engine] is the one.
type Recipes interface {
	Execute(ctx context.Context, r recipe.Request) (recipe.Result, error)
	Delete(ctx context.Context, r recipe.Request) error
}

// Controller is the default controller of every type and verb: inert resources
// are stored as they are, all others run their recipe, and a deletion takes the
// outputs first.
type Controller struct {
	p       *Provider
	recipes Recipes
	log     *slog.Logger
}

// NewController returns the default controller.
func NewController(p *Provider, recipes Recipes, log *slog.Logger) *Controller {
	return &Controller{p: p, recipes: recipes, log: log}
}

// Run implements [worker.Controller]. What it says of a failure holds none of
// the secrets that were in use, whoever wrote the text.
func (c *Controller) Run(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
	ctx, secrets := redact.With(ctx)
	outcome, err := c.run(ctx, job)
	if outcome.Failure != nil {
		outcome.Failure = core.AsError(secrets.Error(outcome.Failure))
	}
	return outcome, secrets.Error(err)
}

func (c *Controller) run(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
	// A type that was unregistered meanwhile still has to let its resources go.
	tv, err := c.p.o.Types.Lookup(job.Resource.ID.Type(), job.Resource.APIVersion)
	if job.Operation.Verb == core.VerbDelete {
		return c.remove(ctx, job, tv)
	}
	if err != nil {
		return worker.Outcome{}, err
	}
	props, err := c.p.plaintext(job.Resource, tv)
	if err != nil {
		return worker.Outcome{}, err
	}
	if _, err := openParameters(ctx, job.Resource.ID, props, c.p.o.Sealer.Open); err != nil {
		return worker.Outcome{}, err
	}
	c.conceal(ctx, job.Resource, tv)
	// Stored data is checked again before anything is done with it.
	if tv.Schema != nil {
		if err := tv.Schema.Validate(props); err != nil {
			return worker.Outcome{}, err
		}
	}
	if !runsRecipe(tv, props) {
		return c.inert(ctx, job, tv, props)
	}
	return c.recipe(ctx, job, tv, props)
}

// conceal registers the secrets of a resource with the run: nothing that is said
// from now on shows them. What does not open is no secret any more.
func (c *Controller) conceal(ctx context.Context, r core.Resource, tv *manifest.TypeVersion) {
	if tv != nil && tv.Schema != nil {
		if props, err := c.p.readable(r, tv); err == nil {
			redact.Add(ctx, tv.Schema.Secrets(props))
		}
	}
	for name, sealed := range r.Secrets {
		if v, err := c.p.openSecret(r.ID, name, sealed); err == nil {
			redact.Add(ctx, v)
		}
	}
}

// inert has nothing to make. What a recipe made before the resource became
// manual goes, and the objects that the resource stands for are listed.
func (c *Controller) inert(ctx context.Context, job *worker.Job, tv *manifest.TypeVersion, props map[string]any) (worker.Outcome, error) {
	status, err := ReadStatus(job.Resource)
	if err != nil {
		return worker.Outcome{}, err
	}
	if slices.ContainsFunc(job.Outputs, isManaged) || status.Recipe != nil {
		if err := job.Progress(ctx, core.StateUpdating); err != nil {
			return worker.Outcome{}, err
		}
		err := c.deleteOutputs(ctx, job, props, status)
		if errors.Is(err, recipe.ErrWaiting) {
			return worker.Outcome{Park: true}, nil
		}
		if err != nil {
			return worker.Outcome{}, err
		}
	}
	stands, err := standsFor(props)
	if err != nil {
		return worker.Outcome{}, err
	}
	var want []core.Output
	for _, id := range stands {
		want = append(want, core.Output{ID: c.p.present(id), State: core.OutputMade})
	}
	if err := worker.NewInventory(job).Replace(ctx, want, nil); err != nil {
		return worker.Outcome{}, err
	}
	if job.Resource.Status == nil && job.Resource.Secrets == nil {
		return worker.Outcome{}, nil
	}
	r := job.Resource
	r.Status, r.Secrets = nil, nil
	c.p.o.Sealer.Stamp(&r)
	return worker.Outcome{Resource: &r}, nil
}

// recipe runs the recipe and keeps what it answered.
func (c *Controller) recipe(ctx context.Context, job *worker.Job, tv *manifest.TypeVersion, props map[string]any) (worker.Outcome, error) {
	if err := job.Progress(ctx, core.StateUpdating); err != nil {
		return worker.Outcome{}, err
	}
	status, err := ReadStatus(job.Resource)
	if err != nil {
		return worker.Outcome{}, err
	}
	inventory := worker.NewInventory(job)
	req, err := c.request(ctx, job, tv, props, status)
	if err == nil && !c.p.kind(tv).Renders {
		err = c.describeInputs(ctx, job, tv, status, &req)
	}
	if err != nil {
		return c.failed(job, tv, status, recipe.Result{}, err)
	}
	req.Record = inventory.Record
	result, err := within(ctx, c.p.o.RecipeDeadline, core.CodeRecipeDeployment, func(ctx context.Context) (recipe.Result, error) { return c.recipes.Execute(ctx, req) })
	if errors.Is(err, recipe.ErrUnchanged) {
		job.Say(err.Error())
		return worker.Outcome{}, nil
	}
	if errors.Is(err, recipe.ErrWaiting) {
		return worker.Outcome{Park: true}, nil
	}
	if err != nil {
		if ctx.Err() != nil || core.IsCode(err, core.CodeFenced) {
			return worker.Outcome{}, err
		}
		return c.failed(job, tv, status, result, err)
	}
	for _, warning := range result.Warnings {
		c.log.Warn("the run warns", "resource", job.Resource.ID.String(), "warning", redact.Text(ctx, warning))
		job.Say("warning: " + redact.Text(ctx, warning))
	}
	if err := c.p.settle(ctx, inventory, result); err != nil {
		return worker.Outcome{}, err
	}
	r := job.Resource
	status.LastRun = nil
	if result.Fingerprint != "" {
		status.LastRun = &LastRun{Fingerprint: result.Fingerprint, Given: slices.Sorted(maps.Keys(props))}
	}
	if err := c.keep(&r, tv, &status, result); err != nil {
		return worker.Outcome{}, err
	}
	return worker.Outcome{Resource: &r}, nil
}

// request is what the engine needs to know about the resource.
func (c *Controller) request(ctx context.Context, job *worker.Job, tv *manifest.TypeVersion, props map[string]any, status Status) (recipe.Request, error) {
	req, err := c.baseRequest(ctx, job, props, status, false)
	if err != nil {
		return req, err
	}
	req.Started, req.OpenParameters = job.Operation.Created, c.p.withOpenParameters
	kind := c.p.kind(tv)
	if kind.Renders {
		if err := c.rendering(ctx, job, kind, props, &req); err != nil {
			return req, err
		}
	}
	connections, _ := props[propConnections].(map[string]any)
	for name, v := range connections {
		source, _ := member(v, "source")
		id, err := parseSource(source)
		if err != nil || id.IsZero() {
			continue // a URL: the recipe reads it from the properties
		}
		r, err := c.connected(ctx, job.Resource, c.p.present(id))
		if err != nil {
			return req, core.Errorf(core.CodeOf(err), "connection %s: %w", name, err)
		}
		if req.Connections == nil {
			req.Connections = map[string]core.Resource{}
		}
		req.Connections[name] = r.Resource
		if !kind.Renders || !r.near {
			continue
		}
		if !r.settled {
			return req, core.Errorf(core.CodeConflict, "connection %s: %s is %s, so what it carries is not known: repeat the request when it is Succeeded", name, id, r.State).WithTarget("properties.connections." + name)
		}
		if req.Carried == nil {
			req.Carried = map[string]map[string]any{}
		}
		req.Carried[name] = r.carried
	}
	return req, nil
}

// baseRequest returns the part of a request that runs and deletions share. A deletion needs no environment or application.
func (c *Controller) baseRequest(
	ctx context.Context, job *worker.Job, props map[string]any, status Status, deleting bool,
) (recipe.Request, error) {
	req := recipe.Request{
		Resource: job.Resource, Properties: plain(props).(map[string]any), Previous: job.Outputs, Recorded: status.Recipe, Record: job.SaveOutputs,
		Progress: func(message string) { job.Say(redact.Text(ctx, message)) },
	}
	var err error
	if req.Resources, req.Attempt, req.Seed, err = c.resources(job); err != nil {
		return req, err
	}
	environment, err := c.load(ctx, job.Resource.Environment, deleting)
	if err != nil {
		return req, err
	}
	if environment != nil {
		req.Environment = *environment
	}
	req.Application, err = c.load(ctx, job.Resource.Application, deleting)
	return req, err
}

// load reads an application or an environment. It returns nil for a zero id, and for a missing resource that is optional.
func (c *Controller) load(ctx context.Context, id core.ID, optional bool) (*core.Resource, error) {
	if id.IsZero() {
		return nil, nil
	}
	r, _, err := c.p.o.Store.Get(ctx, id)
	if optional && core.IsCode(err, core.CodeNotFound) {
		return nil, nil
	}
	return &r, err
}

// connected is a resource that another one connects to.
type connected struct {
	// Resource has its values as properties; its secrets are among them only when
	// it is near: a reference opens nothing beyond.
	core.Resource
	// near says that the two share an application or an environment.
	near bool
	// carried is what the connection brings to a workload, when it is near.
	carried map[string]any
	// settled says that its recipe, if it has one, has run.
	settled bool
	// opened are its own properties, with their secrets when it is near.
	opened json.RawMessage
}

// connected reads a resource that another one connects to.
func (c *Controller) connected(ctx context.Context, from core.Resource, id core.ID) (connected, error) {
	r, _, err := c.p.o.Store.Get(ctx, id)
	if err != nil {
		return connected{}, err
	}
	out := connected{near: near(from, r)}
	tv := c.p.versionOf(r, nil)
	status, err := ReadStatus(r)
	if err != nil {
		return out, err
	}
	var props map[string]any
	if out.near {
		if props, err = c.p.plaintext(r, tv); err != nil {
			return out, err
		}
		redactSealed(props)
		if out.opened, err = encode(props); err != nil {
			return out, err
		}
		secrets, err := c.p.secrets(r, tv)
		if err != nil {
			return out, err
		}
		redact.Add(ctx, secrets)
		out.carried = connection.Values(props, status.ComputedValues, secrets)
		maps.Copy(props, status.ComputedValues)
		maps.Copy(props, secrets)
		waits := tv != nil && !c.p.kind(tv).Renders && runsRecipe(tv, props)
		out.settled = !waits || r.State == core.StateSucceeded
	} else {
		if props, err = decode(r.Properties); err != nil {
			return out, err
		}
		redactProperties(props, tv)
		if out.opened, err = encode(props); err != nil {
			return out, err
		}
		open, _ := split(status.ComputedValues, tv)
		maps.Copy(props, open)
	}
	redactSealed(props)
	r.Properties, err = encode(props)
	r.Secrets = nil
	out.Resource = r
	return out, err
}

// near reports whether two resources share an application or an environment. If
// objects of two namespaces own them, b must also allow the namespace of a.
func near(a, b core.Resource) bool {
	if !a.Owner.IsZero() && !b.Owner.IsZero() && !b.Admits(a.Owner.In()) {
		return false
	}
	return !a.Application.IsZero() && a.Application.Equal(b.Application) ||
		!a.Environment.IsZero() && a.Environment.Equal(b.Environment)
}

// failed is the outcome of a run that failed: what is known to be made stays
// known, and so does what ran before.
func (c *Controller) failed(job *worker.Job, tv *manifest.TypeVersion, status Status, result recipe.Result, err error) (worker.Outcome, error) {
	e := core.AsError(err)
	if c.p.kind(tv).Renders { // no recipe of anyone's
		return worker.Outcome{Failure: e}, nil
	}
	status.RecipeStatus = RecipeExecution
	switch e.Code {
	case core.CodeRecipeNotFound, core.CodeRecipeDownload, core.CodeRecipeInvalid, core.CodeInvalidTemplate, core.CodeNotFound, core.CodeBadRequest, core.CodeInvalidContent:
		status.RecipeStatus = RecipeSetup
	}
	if status.Recipe == nil && result.Definition.Path != "" {
		status.Recipe = &result.Definition // DELETE goes by what ran last with success, or else at all
	}
	r := job.Resource
	raw, encodeErr := status.encode()
	if encodeErr != nil {
		return worker.Outcome{}, encodeErr
	}
	r.Status = raw
	return worker.Outcome{Resource: &r, Failure: e}, nil
}

// keep puts what a recipe answered into the row: values into the status, and
// sealed what is secret by the recipe's word or by the schema's.
func (c *Controller) keep(r *core.Resource, tv *manifest.TypeVersion, status *Status, result recipe.Result) error {
	values, secrets := maps.Clone(result.Values), maps.Clone(result.Secrets)
	secretNames := map[string]bool{}
	for name := range secrets {
		secretNames[lower(name)] = true
		delete(values, name) // one that is both is a secret
	}
	for name, v := range values {
		if secretNames[lower(name)] || tv.Schema != nil && tv.Schema.SensitiveOutput(name) {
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
		sealed, err := c.p.o.Sealer.Seal(r.ID, seal.SecretPath(name), v)
		if err != nil {
			return err
		}
		if r.Secrets == nil {
			r.Secrets = map[string]json.RawMessage{}
		}
		r.Secrets[name] = sealed
	}
	c.p.o.Sealer.Stamp(r)
	*status = Status{ComputedValues: values, Authorship: status.Authorship, LastRun: status.LastRun}
	if !c.p.kind(tv).Renders {
		definition := result.Definition
		status.RecipeStatus, status.Recipe = RecipeSuccess, &definition
	}
	raw, err := status.encode()
	r.Status = raw
	return err
}

// remove deletes what the resource has and then the resource.
func (c *Controller) remove(ctx context.Context, job *worker.Job, tv *manifest.TypeVersion) (worker.Outcome, error) {
	status, err := ReadStatus(job.Resource)
	if err != nil {
		return worker.Outcome{}, err
	}
	if slices.ContainsFunc(job.Outputs, isManaged) || status.Recipe != nil {
		props, err := c.p.readable(job.Resource, tv)
		if err != nil {
			return worker.Outcome{}, err
		}
		c.conceal(ctx, job.Resource, tv)
		err = c.deleteOutputs(ctx, job, props, status)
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

// deleteOutputs deletes outputs, dependants first, by the recipe that made
// them. It needs neither environment nor connections to be there still.
func (c *Controller) deleteOutputs(ctx context.Context, job *worker.Job, props map[string]any, status Status) error {
	req, err := c.baseRequest(ctx, job, props, status, true)
	if err != nil {
		return err
	}
	req.Attempt, req.Seed = "", nil
	req.Previous = slices.DeleteFunc(slices.Clone(job.Outputs), func(o core.Output) bool { return !o.Managed })
	_, err = within(ctx, c.p.o.RecipeDeadline, core.CodeRecipeDeletion, func(ctx context.Context) (struct{}, error) { return struct{}{}, c.recipes.Delete(ctx, req) })
	return err
}

func isManaged(o core.Output) bool { return o.Managed }

// within runs a recipe under a deadline of its own.
func within[T any](ctx context.Context, d time.Duration, code core.Code, run func(context.Context) (T, error)) (T, error) {
	bounded, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	result, err := run(bounded)
	if err != nil && ctx.Err() == nil && bounded.Err() != nil {
		err = core.Errorf(code, "the recipe did not end within %s, its deadline (workerServer.recipeDeadline). What it made so far is recorded: repeat the request to go on, or delete the resource", d)
	}
	return result, err
}

// settle makes the inventory what the recipe answered: its outputs, and as
// outputs of others the further resources that it named.
func (p *Provider) settle(ctx context.Context, inventory *worker.Inventory, result recipe.Result) error {
	want := append([]core.Output(nil), result.Outputs...)
	seen := map[string]bool{}
	for _, o := range want {
		seen[o.ID.Key()] = true
	}
	for _, s := range result.Resources {
		id, err := core.ParseID(s)
		if err != nil || !id.IsResource() {
			return core.Errorf(core.CodeRecipeOutputs, "the recipe's result.resources names %q, which is not the id of a resource", s)
		}
		if id = p.present(id); !seen[id.Key()] {
			seen[id.Key()] = true
			want = append(want, core.Output{ID: id, State: core.OutputMade})
		}
	}
	// What is managed leaves the inventory only when its deletion said so: the
	// engine has done that already, and what it kept must not be forgotten.
	return inventory.Replace(ctx, want, isManaged)
}

// plain turns the numbers of decoded JSON into what templates calculate with:
// int64 where they are whole, float64 otherwise.
func plain(v any) any {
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
