//go:build integration && slow

package main

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// The tests in this file are not parallel, because a controller serves the whole cluster.

func createRecipe(t *testing.T, namespace string) *radapp.Recipe {
	r := &radapp.Recipe{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "db"},
		Spec:       radapp.RecipeSpec{Type: "Applications.Datastores/redisCaches", SecretName: "db"},
	}
	must(t, install.admin.Create(t.Context(), r))
	t.Cleanup(func() { // The controllers of later tests would reconcile it.
		ctx, patch := context.Background(), kube.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))
		must(t, kube.IgnoreNotFound(install.admin.Delete(ctx, r)))
		must(t, kube.IgnoreNotFound(install.admin.Patch(ctx, r, patch)))
	})
	return r
}

// awaitRecipe reads a Recipe into r until it satisfies want.
func awaitRecipe(t *testing.T, r *radapp.Recipe, want func(*radapp.Recipe) bool) {
	t.Helper()
	wait.For(t, "the Recipe", func() error {
		must(t, install.admin.Get(t.Context(), kube.ObjectKeyFromObject(r), r))
		return wait.Unless(want(r), "%+v", r.Status)
	})
}

func isReady(r *radapp.Recipe) bool {
	return meta.IsStatusConditionTrue(r.Status.Conditions, radapp.ConditionReady)
}

func TestReinstalledControllerFindsWhatWasProvisioned(t *testing.T) {
	plane := servertest.Start(t)
	first := start(t, plane.URL)
	old := createRecipe(t, clustertest.Start(t).Namespace(t, "reinstall"))
	awaitRecipe(t, old, isReady)
	must(t, first.stop())
	must(t, runToEnd(t, "--uninstall"))
	must(t, install.admin.Get(t.Context(), kube.ObjectKeyFromObject(old), &corev1.Secret{}))

	// The new Recipe has another UID and no status, so only the id leads to the resource.
	must(t, install.admin.Delete(t.Context(), old))
	r := createRecipe(t, old.Namespace)
	start(t, plane.URL)
	awaitRecipe(t, r, isReady)
	if n := plane.Recipes.Deletes(old.Status.Resource); n != 0 || r.Status.Resource != old.Status.Resource {
		t.Errorf("got %d deletions and the resource %s, want none and %s", n, r.Status.Resource, old.Status.Resource)
	}
}
