package podtest

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/recipes"
)

// Recipe renders the ARM template of a recipe for one resource, and applies its objects to a [Cluster].
type Recipe struct {
	// Template is the content of the template. A test may replace it between two runs.
	Template []byte
	// Name is the name of the recipe's StatefulSet, after the first run.
	Name string

	c       *Cluster
	id      core.ID
	objects kubernetes.Offline

	mu        sync.Mutex
	inventory map[string]core.Output
}

// Recipe returns the bundled recipe in a folder of recipes/, for a resource with a type and a name.
func (c *Cluster) Recipe(dir, resourceType, name string) *Recipe {
	return &Recipe{
		Template: recipes.Recipe{Dir: dir}.Template(),
		c:        c, id: core.GroupID("g").Resource(resourceType, name), inventory: map[string]core.Output{},
	}
}

// Deploy runs the recipe, which must succeed. It starts no pod: see [Cluster.Rollout].
func (r *Recipe) Deploy(properties, parameters map[string]any) recipe.Result {
	r.c.t.Helper()
	result, err := r.Try(properties, parameters)
	if err != nil {
		details, _ := json.Marshal(err) // An error that cannot be encoded has no details.
		r.c.t.Fatalf("%v %s", err, details)
	}
	return result
}

// Try is like Deploy, but returns the recipe's error.
func (r *Recipe) Try(properties, parameters map[string]any) (recipe.Result, error) {
	r.c.t.Helper()
	path := filepath.Join(r.c.dir, recipes.TemplateFile)
	r.c.must(os.WriteFile(path, r.Template, 0o644))
	environment, err := json.Marshal(map[string]any{
		"compute": map[string]any{"kind": "kubernetes", "namespace": r.c.Namespace},
		"recipes": map[string]any{r.id.Type(): map[string]any{"default": map[string]any{
			"templateKind": "template", "templatePath": "file://" + path, "parameters": parameters,
		}}},
	})
	r.c.must(err)
	engine := recipe.NewEngine(recipe.Options{Drivers: map[string]recipe.Driver{"template": arm.New(arm.Options{
		Fetcher: oci.New(oci.Options{AllowFiles: true}), Resolver: &r.objects, Now: time.Now, NewGUID: uuid.NewString,
	})}})
	result, err := engine.Execute(r.c.t.Context(), recipe.Request{
		Resource: core.Resource{ID: r.id}, Properties: properties,
		Environment: core.Resource{ID: r.id.Scope().Resource("Applications.Core/environments", "dev"), Properties: environment},
		Previous:    slices.Collect(maps.Values(r.inventory)), Record: r.record, State: recipe.NewMemoryState(),
	})
	for _, output := range r.inventory {
		if o := r.objects.Object(output.ID); o != nil {
			if r.c.Apply(o.Object); o.GetKind() == "StatefulSet" {
				r.Name = o.GetName()
			}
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
