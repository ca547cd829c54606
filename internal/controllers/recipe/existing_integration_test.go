//go:build integration

package recipe

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/radial-project/radial/api/radapp"
)

func TestRecipeRepresentsExistingDatabaseAndProvisionsLater(t *testing.T) {
	fx := setupCluster(t)
	stop := fx.start()
	fx.createRecipe("db", radapp.RecipeSpec{
		Type: "Radius.Data/mySqlDatabases", SecretName: "out", // The type's host is read-only.
		Values:     &runtime.RawExtension{Raw: []byte(`{"host":"legacy.example","username":"shop"}`)},
		ValuesFrom: &radapp.ValuesSource{SecretName: "legacy"},
	})
	fx.awaitReason("db", radapp.ReasonValuesUnavailable)
	source := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "legacy", Namespace: fx.ns},
		StringData: map[string]string{"password": "s3cret-1", "dsn": "s3cret-dsn"}}
	if err := fx.admin.Create(t.Context(), source); err != nil {
		t.Fatal(err)
	}
	r := fx.awaitReady("db")
	if d := fx.secret("out").Data; fmt.Sprintf("%s %s %s", d["host"], d["password"], d["dsn"]) != "legacy.example s3cret-1 s3cret-dsn" {
		t.Errorf("the Secret has %q, want the values of the spec and of the source", d)
	}
	if visible := fmt.Sprint(fx.resource(r).Properties, r.Status); strings.Contains(visible, "s3cret") {
		t.Errorf("a secret is visible in %s", visible)
	}
	source.StringData = map[string]string{"password": "s3cret-2"}
	if err := fx.admin.Update(t.Context(), source); err != nil {
		t.Fatal(err)
	}
	if !fx.watch(&corev1.SecretList{}, "out", func(e watch.Event) bool {
		s, ok := e.Object.(*corev1.Secret)
		return ok && string(s.Data["password"]) == "s3cret-2"
	}) {
		t.Fatal("the rotated password did not reach the Secret")
	}
	fx.awaitReady("db")
	stop()
	writes := fx.plane.Writes()
	if _, err := fx.reconcile(fx.newReconciler(), "db"); err != nil || fx.plane.Writes() != writes {
		t.Errorf("got %v and %d writes although nothing changed", err, fx.plane.Writes()-writes)
	}
	if n := fx.plane.Recipes.Runs(r.Status.Resource); n != 0 {
		t.Errorf("the recipe ran %d times, want 0", n)
	}

	fx.start()
	fx.edit("db", func(r *radapp.Recipe) {
		r.Spec.Values, r.Spec.ValuesFrom, r.Spec.Parameters = nil, nil, &runtime.RawExtension{Raw: []byte(`{"username":"a","password":"b"}`)}
	})
	fx.awaitReady("db")
	if d := fx.secret("out").Data; string(d["host"]) != "redis.example" || d["dsn"] != nil {
		t.Errorf("the Secret has %q, want only the recipe's values", d)
	}
	fx.delete("db")
	fx.awaitGone("db")
	if fx.secret("legacy").ResourceVersion != source.ResourceVersion {
		t.Error("the source Secret was changed")
	}
}
