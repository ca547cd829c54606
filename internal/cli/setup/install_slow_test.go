//go:build integration && slow

package setup

import (
	"context"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// newCRDDelay is how long an API server delays the first objects of a new CRD. A faster request was not
// delayed.
const newCRDDelay = 2 * time.Second

// The policies remain from an earlier installation, as after an upgrade, so that waiting for them cannot hide
// the delay of the first Recipe.
func TestFirstRecipeIsNotDelayedAfterAwaitUse(t *testing.T) {
	cluster := clustertest.Start(t)
	dyn, err := dynamic.NewForConfig(cluster.Config)
	if err != nil {
		t.Fatal(err)
	}
	install := func() {
		t.Helper()
		if _, err := Install(t.Context(), cluster.Config, installation.Files); err != nil {
			t.Fatal(err)
		}
		if err := WaitUntilUsable(t.Context(), cluster.Config); err != nil {
			t.Fatal(err)
		}
	}
	install()
	deleteCRD(t, dyn, "recipes.radapp.io")
	install()

	ns := cluster.Namespace(t, "first")
	create := func(name string) time.Duration {
		t.Helper()
		recipe := &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": radapp.GroupVersion.String(), "kind": "Recipe", "metadata": map[string]any{"name": name},
			"spec": map[string]any{"type": "Applications.Datastores/redisCaches"},
		}}
		start := time.Now()
		_, err := dyn.Resource(radapp.GroupVersion.WithResource("recipes")).Namespace(ns).Create(t.Context(), recipe, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return time.Since(start)
	}
	first, second := create("first"), create("second")
	switch {
	case second >= newCRDDelay:
		t.Skipf("the machine is too busy to detect the delay: the first Recipe took %s, the second %s", first, second)
	case first >= newCRDDelay:
		t.Errorf("the API server delayed the first Recipe: it took %s, the second %s", first, second)
	}
}

// deleteCRD deletes a CRD and waits until it is gone.
func deleteCRD(t *testing.T, dyn dynamic.Interface, name string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), establishTimeout)
	defer cancel()
	client := dyn.Resource(crds)
	w, err := client.Watch(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + name})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Stop()
	if err := client.Delete(ctx, name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
		t.Fatal(err)
	}
	for e := range w.ResultChan() {
		if e.Type == watch.Deleted {
			return
		}
	}
	t.Fatalf("%s was not removed", name)
}
