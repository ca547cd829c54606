package helm

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/core/task"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	lang "github.com/radial-project/radial/internal/engine/template"
)

const (
	// maxDependencies is the number of dependencies between two stages beyond which they are all led through one object.
	maxDependencies = 256
	// maxWatches limits the objects for which a run waits at one time.
	maxWatches = 16
)

// installer writes the objects of one release through the deployment engine, in as many deployments as its hooks need.
type installer struct {
	// run has the authority and the scope of the writes, and resolver is limited to that authority.
	run      recipe.Run
	resolver extension.Resolver
	cluster  kubernetes.ReleaseTarget
	state    *state

	mu sync.Mutex
	// inventory is the current form of the run's previous outputs.
	inventory map[string]core.Output
}

// newInventory returns an installer that only follows the inventory of a run.
func newInventory(run recipe.Run) *installer {
	in := &installer{run: run, inventory: map[string]core.Output{}}
	for _, o := range run.Previous {
		in.inventory[o.ID.Key()] = o
	}
	return in
}

func (d *Driver) newInstaller(ctx context.Context, run recipe.Run) (in *installer, err error) {
	in = newInventory(run)
	in.resolver = arm.RunResolver(d.o.Resolver, run)
	in.cluster, err = kubernetes.ResolveForRelease(ctx, in.resolver, run.Scope)
	return in, err
}

func (in *installer) record(ctx context.Context, put []core.Output, drop []core.ID) error {
	if in.run.Record != nil {
		if err := in.run.Record(ctx, put, drop); err != nil {
			return err
		}
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, o := range put {
		in.inventory[o.ID.Key()] = o
	}
	for _, id := range drop {
		delete(in.inventory, id.Key())
	}
	return nil
}

func (in *installer) outputs() []core.Output {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.SortedFunc(maps.Values(in.inventory), func(a, b core.Output) int { return strings.Compare(a.ID.Key(), b.ID.Key()) })
}

// deployment returns what the engine needs to write objects. The template has only their names and their order. Their content is
// added on the way to the target, so that it is never evaluated, and the limits of templates do not apply to it.
func (in *installer) deployment(objects []*object) (*contents, deploy.Request, error) {
	c := &contents{Resolver: in.resolver, objects: map[string]*object{}, applied: map[*object]extension.State{}}
	literal := func(text string) string { return "[concat('" + strings.ReplaceAll(text, "'", "''") + "')]" }
	resources, needs := map[string]any{}, dependencies(objects)
	for _, o := range objects {
		metadata := map[string]any{"name": literal(o.GetName())}
		if o.GetNamespace() != "" {
			metadata["namespace"] = literal(o.GetNamespace())
		}
		resources[o.symbol] = map[string]any{
			"import": "kubernetes", "type": o.ref.Type + "@" + o.ref.APIVersion, "properties": map[string]any{"metadata": metadata},
			"dependsOn": append([]string{}, needs[o]...),
		}
		c.objects[contentKey(o.ref.Type, o.Unstructured.Object)] = o
	}
	text, err := json.Marshal(map[string]any{
		"contentVersion": "1.0.0.0", "languageVersion": "2.0", "resources": resources,
		"imports": map[string]any{"kubernetes": map[string]any{"provider": "Kubernetes", "version": "1.0.0"}},
	})
	if err != nil {
		return nil, deploy.Request{}, err
	}
	t, err := lang.Parse(text)
	q := arm.Deployment(in.run, "chart", t)
	// Every attempt applies all objects, because it needs their state.
	q.Previous, q.Record, q.Run, q.Kind = in.outputs(), in.record, "", Kind
	return c, q, err
}

// dependencies returns the symbols that each object depends on: those of the stage before its own.
func dependencies(objects []*object) map[*object][]string {
	stages := map[int][]*object{}
	for _, o := range objects {
		stages[o.stage()] = append(stages[o.stage()], o)
	}
	needs := map[*object][]string{}
	var before []string
	for _, n := range slices.Sorted(maps.Keys(stages)) {
		var symbols []string
		for i, o := range stages[n] {
			if needs[o], symbols = before, append(symbols, o.symbol); i > 0 && len(before)*len(stages[n]) > maxDependencies {
				needs[o] = []string{stages[n][0].symbol}
			}
		}
		before = symbols
	}
	return needs
}

// apply writes objects without waiting for them, as Helm does: one may need another of a later stage to become ready.
func (in *installer) apply(ctx context.Context, objects []*object) (*deploy.Result, map[*object]extension.State, error) {
	if len(objects) == 0 {
		return &deploy.Result{}, nil, nil
	}
	c, q, err := in.deployment(objects)
	if err != nil {
		return nil, nil, err
	}
	deployed, err := deploy.New(deploy.EngineOptions{Resolver: c}).Deploy(ctx, q)
	return deployed, c.applied, err
}

// await waits for applied objects, and replaces each state with the final one. The first failure ends the wait.
func (in *installer) await(ctx context.Context, objects []*object, applied map[*object]extension.State, toEnd bool) error {
	var mu sync.Mutex
	hooks := extension.WaitHooks{OnProgress: func(text string) {
		mu.Lock()
		defer mu.Unlock()
		in.run.Progress("not ready: " + redact.Text(ctx, text))
	}}
	states := make([]extension.State, len(objects))
	err := core.Wait(ctx, func(ctx context.Context) error {
		waits, ctx := task.WithLimit(ctx, maxWatches)
		for i, o := range objects {
			states[i] = applied[o]
			waits.Go(func() (err error) {
				states[i].Properties, err = in.cluster.Await(ctx, states[i], toEnd, hooks)
				return notReady(o, err)
			})
		}
		return waits.Wait()
	})
	for i, o := range objects {
		applied[o] = states[i]
	}
	return err
}

// notReady reports an object that has not become ready in the way of the deployment engine.
func notReady(o *object, err error) error {
	if !core.IsCode(err, extension.CodeNotReady) {
		return err
	}
	detail := core.Errorf(extension.CodeNotReady, "resource %s (%s): %w", o.symbol, o.ref.Type, err).WithTarget(o.symbol)
	return core.Errorf(deploy.CodeFailed, "%s", detail.Message).WithDetails(*detail)
}

// contents is a resolver whose targets add the content of each object to its name.
type contents struct {
	extension.Resolver
	objects map[string]*object

	mu      sync.Mutex
	applied map[*object]extension.State
}

func contentKey(resourceType string, body map[string]any) string {
	resourceType, _, _ = strings.Cut(resourceType, "@")
	return resourceType + " " + core.StringAt(body, "metadata", "namespace") + " " + core.StringAt(body, "metadata", "name")
}

// Resolve implements [extension.Resolver].
func (c *contents) Resolve(
	ctx context.Context, cache *extension.RunCache, s extension.Scope, secrets extension.Secrets,
) (extension.Target, error) {
	t, err := c.Resolver.Resolve(ctx, cache, s, secrets)
	return contentTarget{t, c}, err
}

type contentTarget struct {
	extension.Target
	*contents
}

// fill gives a resource its content, and returns its object. Only a definition is awaited, without which its objects cannot be written.
func (t contentTarget) fill(r *extension.Resource) *object {
	o := t.objects[contentKey(r.Type, r.Properties)]
	r.Properties, r.NoWait = o.Unstructured.Object, !o.is(definitionKind)
	return o
}

func (t contentTarget) note(o *object, s extension.State, err error) (extension.State, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.applied[o] = s
	return s, err
}

// Preview implements [extension.Target]. A cluster refuses the dry run of a pod whose ServiceAccount does not exist yet, and that of a
// binding whose role does not. Such an object is only identified, and its write decides.
func (t contentTarget) Preview(ctx context.Context, r extension.Resource) (extension.State, error) {
	o := t.fill(&r)
	s, err := t.Target.Preview(ctx, r)
	if err != nil && o.is("Pod", "RoleBinding.rbac.authorization.k8s.io", "ClusterRoleBinding.rbac.authorization.k8s.io") &&
		(core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeForbidden) && o.is("Pod")) {
		r.Unevaluated = []string{"/"}
		s, err = t.Target.Preview(ctx, r)
	}
	return t.note(o, s, err)
}

// Apply implements [extension.Target].
func (t contentTarget) Apply(ctx context.Context, r extension.Resource) (extension.State, error) {
	o := t.fill(&r)
	s, err := t.Target.Apply(ctx, r)
	return t.note(o, s, err)
}
