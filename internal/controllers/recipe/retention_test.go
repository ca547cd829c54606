//go:build integration

package recipe

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// resource reads the resource that a Recipe's status names.
func (fx *fixture) resource(r *radapp.Recipe) *arm.Resource {
	fx.t.Helper()
	api := client.New(fx.plane.URL, client.Options{})
	live, _, err := api.Get(fx.t.Context(), core.MustParseID(r.Status.Resource), r.Status.Pairing.APIVersion)
	if err != nil {
		fx.t.Fatal(err)
	}
	return live
}

func TestRetainedResourceOutlivesRecipeAndIsReused(t *testing.T) {
	for name, retain := range map[string]func(*fixture){
		"policy": func(fx *fixture) {
			fx.edit("db", func(r *radapp.Recipe) { r.Spec.DeletionPolicy = radapp.DeletionPolicyRetain })
		},
		"annotation": func(fx *fixture) {
			fx.edit("db", func(r *radapp.Recipe) { r.Annotations = map[string]string{radapp.AnnotationProtect: "true"} })
		},
		"environment": func(fx *fixture) {
			fx.plane.Put(servertest.EnvironmentID("default"), servertest.APIVersion,
				`{"properties":{"compute":{"kind":"kubernetes","namespace":"radial-test"},"allowedNamespaces":["*"],"deletionPolicy":"Retain"}}`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			fx := setupCluster(t)
			stop := fx.start()
			fx.createRecipe("db", radapp.RecipeSpec{AllowedNamespaces: []string{"*"}})
			first := fx.awaitReady("db")
			stop() // The controller sees the policy and the deletion at the same time.
			retain(fx)
			fx.delete("db")
			fx.start()
			fx.awaitGone("db")
			if live := fx.resource(first); live.Tags[radapp.TagRetained] == "" || live.Tags[core.TagAllowedNamespaces] != "" ||
				live.Owner.Namespace != fx.ns {
				t.Errorf("got tags %v and owner %v, want a retained resource of this namespace alone", live.Tags, live.Owner)
			}
			fx.createRecipe("db", radapp.RecipeSpec{})
			second := fx.awaitReady("db")
			if live := fx.resource(first); len(live.Tags) != 0 || live.Owner.UID != string(second.UID) || fx.plane.Recipes.Deletes(live.ID) != 0 {
				t.Errorf("got tags %v and owner %v, want the same resource owned by the new Recipe", live.Tags, live.Owner)
			}
		})
	}
}

func TestUndoingAnEditReusesTheRetainedResource(t *testing.T) {
	fx := setupCluster(t)
	fx.start()
	fx.createRecipe("db", radapp.RecipeSpec{})
	first := fx.awaitReady("db")
	fx.edit("db", func(r *radapp.Recipe) { r.Spec.DeletionPolicy = radapp.DeletionPolicyRetain })
	if n := fx.plane.Recipes.Runs(fx.awaitReady("db").Status.Resource); n != 1 {
		t.Errorf("the recipe ran %d times, want no run for a changed policy", n)
	}
	for _, application := range []string{"other", ""} {
		fx.edit("db", func(r *radapp.Recipe) { r.Spec.Application = application })
		fx.await("db", "replaced", func(r *radapp.Recipe) bool { return isReady(r) && len(r.Status.Pairing.Previous) == 0 })
		if tags := fx.resource(first).Tags; (tags[radapp.TagRetained] != "") != (application != "") {
			t.Errorf("with application %q the first resource has the tags %v", application, tags)
		}
	}
}
