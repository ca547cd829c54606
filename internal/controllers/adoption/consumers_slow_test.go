//go:build integration && slow

package adoption

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// databaseDriver creates the output db-N in its Nth run, and reports deletions.
type databaseDriver struct {
	recipe.Unsupported
	runs    atomic.Int32
	deleted chan string
}

func (d *databaseDriver) Fetch(context.Context, recipe.Run) (any, string, error) {
	return nil, "same", nil
}

func (d *databaseDriver) Execute(ctx context.Context, run recipe.Run) (recipe.Result, error) {
	name := fmt.Sprint("db-", d.runs.Add(1))
	outputs := []core.Output{{
		ID:    core.KubernetesID("local", "default", "apps", "StatefulSet", name),
		State: core.OutputCreated, Managed: true, Handle: json.RawMessage(`{"kind":"template"}`),
	}}
	return recipe.Result{Definition: run.Definition, Outputs: outputs, Values: map[string]any{"host": name}}, run.Record(ctx, outputs, nil)
}

func (d *databaseDriver) Delete(ctx context.Context, q recipe.Deletion) error {
	var ids []core.ID
	for _, o := range q.Outputs {
		d.deleted <- o.ID.Name()
		ids = append(ids, o.ID)
	}
	return q.Record(ctx, nil, ids)
}

func TestReplacedDatabaseRemainsUntilWorkloadsHaveRolledOut(t *testing.T) {
	t.Parallel()
	for _, field := range []string{"application", "recipe"} {
		t.Run(field, func(t *testing.T) {
			t.Parallel()
			s, driver := prepare(t), &databaseDriver{deleted: make(chan string, 10)}
			engine := recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"template": driver}})
			s.server.Recipes.OnExecute(engine.Execute)
			s.server.Recipes.OnDelete(engine.Delete)
			s.server.Put(servertest.EnvironmentID("default"), servertest.APIVersion, `{"properties":{"compute":{"kind":"kubernetes"},
				"allowedNamespaces":["*"],"recipes":{"Applications.Datastores/redisCaches":{
				"default":{"templateKind":"template","templatePath":"a"},"other":{"templateKind":"template","templatePath":"b"}}}}}`)
			s.startControllers(t)
			r, d := s.recipe("db"), s.deployment(connect("redis", "db"))
			s.create(t, r, d)
			s.awaitRolledOut(t, s.awaitReady(t, d))
			s.update(t, d, func(d *appsv1.Deployment) { d.Spec.Paused = true })
			if err := s.user.Patch(t.Context(), r, kube.RawPatch(types.MergePatchType, []byte(`{"spec":{"`+field+`":"other"}}`))); err != nil {
				t.Fatal(err)
			}
			await(t, s.user, &radapp.RecipeList{}, kube.ObjectKeyFromObject(r), "waiting for the rollout", func(r *radapp.Recipe) bool {
				c := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionReplacing)
				return recipeReady(r) && c != nil && strings.Contains(c.Message, d.Name)
			})
			s.startControllers(t)
			s.awaitDeployment(t, d, "given the new data", func(d *appsv1.Deployment) bool {
				return s.env(t, d.Spec.Template.Spec.Containers[0])["CONNECTION_REDIS_HOST"] == "db-2"
			})
			if len(driver.deleted) > 0 {
				t.Fatal("the old database was deleted while pods used it")
			}
			s.update(t, d, resume)
			await(t, s.user, &radapp.RecipeList{}, kube.ObjectKeyFromObject(r), "replaced", func(r *radapp.Recipe) bool {
				return recipeReady(r) && len(r.Status.Conditions) == 1 && r.Status.Operation == nil
			})
			if n := len(driver.deleted); n != 1 || <-driver.deleted != "db-1" || driver.runs.Load() != 2 {
				t.Errorf("got %d deletions and %d runs, want db-1 deleted and 2 runs", n, driver.runs.Load())
			}
		})
	}
}
