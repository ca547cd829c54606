package podtest

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/recipes"
)

// Recipe renders the ARM template of a recipe for one resource. The Recipe of a [Cluster] applies its objects to that.
type Recipe struct {
	// Template is the content of the template. A test may replace it between two runs.
	Template []byte
	// Status is the status with which the template reads its StatefulSet.
	Status map[string]any
	// Name is the name of the recipe's StatefulSet, after the first run.
	Name string
	// Pod is that StatefulSet's pod template after the last run.
	Pod any

	t       testing.TB
	c       *Cluster
	id      core.ID
	path    string
	objects kubernetes.Offline

	mu        sync.Mutex
	inventory map[string]core.Output
}

// NewRecipe returns the bundled recipe in a folder of recipes/, for a resource with a type and a name. It only renders
// objects, so tests of every tier can use it.
func NewRecipe(t testing.TB, dir, resourceType, name string) *Recipe {
	return &Recipe{
		Template: recipes.Recipe{Dir: dir}.Template(), t: t, path: filepath.Join(t.TempDir(), recipes.TemplateFile),
		id: core.GroupID("g").Resource(resourceType, name), inventory: map[string]core.Output{},
	}
}

// Recipe is like [NewRecipe], for a recipe whose pods can run.
func (c *Cluster) Recipe(dir, resourceType, name string) *Recipe {
	r := NewRecipe(c.t, dir, resourceType, name)
	r.c = c
	return r
}

// Deploy runs the recipe, which must succeed. It starts no pod: see [Cluster.Rollout].
func (r *Recipe) Deploy(properties, parameters map[string]any) recipe.Result {
	r.t.Helper()
	result, err := r.Try(properties, parameters)
	if err != nil {
		r.t.Fatal(err)
	}
	return result
}

// Try is like Deploy, but returns the recipe's error.
func (r *Recipe) Try(properties, parameters map[string]any) (recipe.Result, error) {
	r.t.Helper()
	namespace := Namespace
	if r.c != nil {
		namespace = r.c.Namespace
	}
	environment, err := json.Marshal(map[string]any{
		"compute": map[string]any{"kind": "kubernetes", "namespace": namespace},
		"recipes": map[string]any{r.id.Type(): map[string]any{"default": map[string]any{
			"templateKind": "template", "templatePath": "file://" + r.path, "parameters": parameters,
		}}},
	})
	if err := errors.Join(err, os.WriteFile(r.path, r.Template, 0o644)); err != nil {
		r.t.Fatal(err)
	}
	engine := recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"template": arm.New(arm.Options{
		Fetcher: oci.New(oci.Options{AllowFiles: true}), Resolver: statusResolver{r}, Now: time.Now, NewGUID: uuid.NewString,
	})}})
	result, err := engine.Execute(r.t.Context(), recipe.Request{
		Execution: execution.Local,
		Resource:  core.Resource{ID: r.id}, Properties: properties,
		Environment: core.Resource{ID: r.id.Scope().Resource("Applications.Core/environments", "dev"), Properties: environment},
		Previous:    slices.Collect(maps.Values(r.inventory)), Record: r.record, State: recipe.NewMemoryState(),
	})
	for _, output := range r.inventory {
		o := r.objects.Object(output.ID)
		if o != nil && o.GetKind() == "StatefulSet" {
			r.Name = o.GetName()
			r.Pod = o.Object["spec"].(map[string]any)["template"]
		}
		if o != nil && r.c != nil {
			r.c.Apply(o.Object)
		}
	}
	return result, err
}

func (r *Recipe) record(_ context.Context, put []core.Output, drop []core.ID) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, o := range put {
		r.inventory[o.ID.Key()] = o
	}
	for _, id := range drop {
		delete(r.inventory, id.Key())
	}
	return nil
}

// statusResolver resolves to the objects of a Recipe, and adds its Status to a StatefulSet that is read.
type statusResolver struct{ r *Recipe }

func (s statusResolver) Resolve(
	ctx context.Context, cache *extension.RunCache, scope extension.Scope, secrets extension.Secrets,
) (extension.Target, error) {
	target, err := s.r.objects.Resolve(ctx, cache, scope, secrets)
	return statusTarget{target, s.r.Status}, err
}

type statusTarget struct {
	extension.Target
	status map[string]any
}

func (t statusTarget) Get(ctx context.Context, ref extension.Ref) (extension.State, error) {
	state, err := t.Target.Get(ctx, ref)
	if state.Properties["kind"] == "StatefulSet" && t.status != nil {
		state.Properties["status"] = t.status
	}
	return state, err
}
