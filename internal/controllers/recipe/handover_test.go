//go:build integration

package recipe

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// wantOwner waits until a Recipe is Ready with a resource that was never deleted.
func (fx *fixture) wantOwner(name, resource string) {
	fx.t.Helper()
	r := fx.awaitReady(name)
	live := fx.resource(r)
	if live.ID != resource || live.Owner.UID != string(r.UID) || len(live.Tags) > 0 || fx.plane.Recipes.Deletes(resource) > 0 {
		fx.t.Fatalf("Recipe %s has %s with the owner %v and the tags %v, want it to own %s", name, live.ID, live.Owner, live.Tags, resource)
	}
}

func TestRenamesAndRollbacksKeepResourceAndSecret(t *testing.T) {
	fx := setupCluster(t)
	stop := fx.start()
	fx.createRecipe("db", radapp.RecipeSpec{SecretName: "login"})
	resource, secret := fx.awaitReady("db").Status.Resource, fx.secret("login")

	fx.createRecipe("orders", radapp.RecipeSpec{SecretName: "login", Continues: "db"})
	if r := fx.awaitReason("orders", radapp.ReasonWaitingForHandover); condition(r, radapp.ConditionStalled) != nil {
		t.Errorf("the successor is stalled: %v", r.Status.Conditions)
	}
	fx.delete("db")
	fx.wantOwner("orders", resource)

	fx.edit("orders", func(r *radapp.Recipe) { r.Spec.Continues = "" })
	fx.wantOwner("orders", resource)

	for _, step := range []struct{ from, to, continues string }{{"orders", "sales", "orders"}, {"sales", "orders", ""}, {"orders", "db", ""}} {
		stop() // The controller sees both writes at once.
		fx.delete(step.from)
		fx.createRecipe(step.to, radapp.RecipeSpec{SecretName: "login", Continues: step.continues})
		stop = fx.start()
		fx.wantOwner(step.to, resource)
		if now := fx.secret("login"); now.UID != secret.UID || !isOwnedBy(now, fx.get(step.to)) {
			t.Errorf("Recipe %s has not got the same Secret: %v", step.to, now.ObjectMeta)
		}
	}

	fx.delete("db")
	fx.awaitGone("db")
	if left := fx.resources(); len(left) > 0 {
		t.Errorf("without a successor, the deletion has left %v", left)
	}
}

func TestMistakeInASuccessorDeletesNothing(t *testing.T) {
	fx := setupCluster(t)
	stop := fx.start()
	first := fx.createRecipe("db", radapp.RecipeSpec{})
	resource := fx.awaitReady("db").Status.Resource

	fx.createRecipe("orders", radapp.RecipeSpec{Continues: "db", Type: "Applications.Core/extenders"})
	fx.awaitReason("orders", radapp.ReasonInvalidSpec)
	fx.delete("db")
	fx.awaitGone("db")
	fx.edit("orders", func(r *radapp.Recipe) { r.Spec.Type, r.Spec.Application = first.Spec.Type, "other" })
	fx.awaitReason("orders", radapp.ReasonInvalidSpec)
	fx.edit("orders", func(r *radapp.Recipe) { r.Spec.Type, r.Spec.Application = "Applications.Link/redisCaches", "" })
	fx.wantOwner("orders", resource)

	stop()
	fx.edit("orders", func(r *radapp.Recipe) { r.Spec.Continues = "" })
	restored := fx.get("orders")
	restored.Status = radapp.RecipeStatus{}
	if err := fx.admin.Status().Update(t.Context(), restored); err != nil {
		t.Fatal(err)
	}
	fx.start()
	fx.wantOwner("orders", resource)
}

func TestRecipeWithoutPredecessorProvisionsNothing(t *testing.T) {
	fx := setupCluster(t)
	fx.start()
	fx.createRecipe("orders", radapp.RecipeSpec{Continues: "db"})
	stalled := condition(fx.awaitReason("orders", radapp.ReasonPredecessorNotFound), radapp.ConditionStalled)
	if stalled == nil || !strings.Contains(stalled.Message, "radial recovery undelete db -g ") || len(fx.resources()) > 0 {
		t.Errorf("got %v and the resources %v, want a stall that names the undeletion", stalled, fx.resources())
	}

	fx.edit("orders", func(r *radapp.Recipe) { r.Spec.Continues = "other/db" })
	fx.awaitReason("orders", radapp.ReasonInvalidSpec)
}

func TestContinuingLaterRetainsTheResourceInBetween(t *testing.T) {
	fx := setupCluster(t)
	fx.start()
	fx.createRecipe("db", radapp.RecipeSpec{DeletionPolicy: radapp.DeletionPolicyRetain})
	fx.createRecipe("orders", radapp.RecipeSpec{})
	first, between := fx.awaitReady("db"), fx.awaitReady("orders")
	fx.delete("db")
	fx.awaitGone("db")

	fx.edit("orders", func(r *radapp.Recipe) { r.Spec.Continues = "db" })
	fx.wantOwner("orders", first.Status.Resource)
	fx.await("orders", "settled", func(r *radapp.Recipe) bool { return len(r.Status.Pairing.Previous) == 0 })
	if tags := fx.resource(between).Tags; tags[radapp.TagRetained] == "" {
		t.Errorf("the resource in between has the tags %v, want it retained", tags)
	}
}

func TestSuccessorEndsADeletionThatWaitsForApproval(t *testing.T) {
	fx := setupCluster(t)
	fx.start()
	fx.createRecipe("db", radapp.RecipeSpec{})
	first := fx.awaitReady("db")
	fx.plane.Put(servertest.EnvironmentID("default"), servertest.APIVersion,
		`{"properties":{"compute":{"kind":"kubernetes","namespace":"radial-test"},"allowedNamespaces":["*"],"approval":"Destructive"}}`)
	fx.delete("db")
	fx.awaitReason("db", radapp.ReasonWaitingForApproval)

	fx.createRecipe("orders", radapp.RecipeSpec{Continues: "db"})
	fx.awaitGone("db")
	if n := fx.plane.Recipes.Deletes(fx.resource(first).ID); n > 0 {
		t.Errorf("the resource was deleted %d times", n)
	}
}

func TestForgetLeavesObjectsAndSecret(t *testing.T) {
	fx := setupCluster(t)
	fx.start()
	fx.createRecipe("db", radapp.RecipeSpec{SecretName: "login"})
	resource := fx.awaitReady("db").Status.Resource
	fx.edit("db", func(r *radapp.Recipe) { r.Spec.DeletionPolicy = radapp.DeletionPolicyForget })
	fx.delete("db")
	fx.awaitGone("db")

	if left, deletes := fx.resources(), fx.plane.Recipes.Deletes(resource); len(left) > 0 || deletes > 0 {
		t.Errorf("got the resources %v and %d deletions of objects, want neither", left, deletes)
	}
	if s := fx.secret("login"); s == nil || len(s.Data) == 0 || len(s.OwnerReferences) > 0 {
		t.Error("the Secret has not stayed with its keys and without an owner")
	}
}
