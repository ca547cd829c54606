//go:build integration && slow

package kubernetes

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func claimSpec(size string) map[string]any {
	return map[string]any{"accessModes": []any{"ReadWriteOnce"}, "resources": map[string]any{"requests": map[string]any{"storage": size}}}
}

// database returns a StatefulSet that owns the claims data-db-0 and data-db-1.
func database(size string) extension.Resource {
	r := deployment("db", nil)
	r.Type = "apps/StatefulSet"
	r.Properties["metadata"].(map[string]any)["annotations"] = map[string]any{readyTimeoutKey: "0"}
	spec := r.Properties["spec"].(map[string]any)
	spec["replicas"], spec["podManagementPolicy"] = int64(2), "Parallel"
	spec["persistentVolumeClaimRetentionPolicy"] = map[string]any{"whenDeleted": "Delete"}
	spec["volumeClaimTemplates"] = []any{map[string]any{"metadata": map[string]any{"name": "data"}, "spec": claimSpec(size)}}
	return r
}

// awaitClaims waits until exactly the named claims exist, and until the StatefulSet owns them all or none of them.
func (b *fixture) awaitClaims(owned bool, want ...string) {
	b.Helper()
	wait.For(b, "the claims", func() error {
		list, err := b.client.CoreV1().PersistentVolumeClaims(b.namespace).List(b.Context(), metav1.ListOptions{})
		if err != nil {
			return err
		}
		var got []string
		for _, c := range list.Items {
			if c.DeletionTimestamp != nil || (metav1.GetControllerOf(&c) != nil) != owned {
				c.Name += " (not settled)"
			}
			got = append(got, c.Name)
		}
		return wait.Unless(slices.Equal(got, want), "got %v, want %v", got, want)
	})
}

func (b *fixture) setClaimPolicy(name, policy string) {
	b.Helper()
	if _, err := b.client.CoreV1().PersistentVolumeClaims(b.namespace).Patch(b.Context(), name, types.MergePatchType,
		[]byte(`{"metadata":{"annotations":{"`+helmPolicy+`":"`+policy+`"}}}`), metav1.PatchOptions{}); err != nil {
		b.Fatal(err)
	}
}

func TestAKeptClaimOutlivesItsStatefulSet(t *testing.T) {
	for name, remove := range map[string]func(*fixture, extension.Ref) error{
		"target": func(b *fixture, ref extension.Ref) error { return b.target.Delete(b.Context(), ref) },
		"proxy": func(b *fixture, ref extension.Ref) error {
			w, target := httptest.NewRecorder(), func(context.Context) (*Target, error) { return b.target, nil }
			proxy := &Proxy{Target: target, Owner: ownerA, Inventory: visibleObjects{"db": ref}}
			proxy.ServeHTTP(w, httptest.NewRequest(http.MethodDelete, "/apis/apps/v1/namespaces/"+b.namespace+"/statefulsets/db", nil))
			return wait.Unless(w.Code == http.StatusOK, "got %s", w.Body)
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t, Options{})
			round := func(policy, effect string, survivors ...string) {
				ref := b.apply(database("1Gi")).Ref
				b.awaitClaims(true, "data-db-0", "data-db-1")
				b.setClaimPolicy("data-db-0", policy)
				f := b.examine(b.target, ref, removed)
				if f.Cause = removed.Cause; f.Decide().Reason != "it is no longer declared; "+effect {
					t.Errorf("got %+v, want the effect %q", f.Decide(), effect)
				}
				if err := remove(b, ref); err != nil {
					t.Fatal(err)
				}
				b.awaitClaims(false, survivors...)
			}
			round("keep", "the PVC data-db-1 and its data are deleted with it; "+
				"the PVC data-db-0 is left because it has the annotation helm.sh/resource-policy: keep", "data-db-0")
			round("", "the PVCs data-db-0, data-db-1 and their data are deleted with it")
		})
	}
}

func TestAdviceAboutImmutableFieldsKeepsTheData(t *testing.T) {
	b := newFixture(t, Options{})
	b.apply(database("1Gi"))
	b.awaitClaims(true, "data-db-0", "data-db-1")
	changed := database("1Gi")
	changed.Properties["spec"].(map[string]any)["serviceName"] = "other"
	_, err := b.target.Apply(t.Context(), changed)
	wantError(t, err, core.CodeInvalidTemplate, "can delete its volumes and their data", "kubectl delete --cascade=orphan")
	sets, claims := b.client.AppsV1().StatefulSets(b.namespace), b.client.CoreV1().PersistentVolumeClaims(b.namespace)
	if err := sets.Delete(t.Context(), "db", metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationOrphan)}); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the deletion", func() bool { _, err := sets.Get(t.Context(), "db", metav1.GetOptions{}); return isNotFound(err) })
	b.awaitClaims(false, "data-db-0", "data-db-1")
	original, err := claims.Get(t.Context(), "data-db-0", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	b.apply(changed)
	b.awaitClaims(true, "data-db-0", "data-db-1")
	c, err := claims.Get(t.Context(), "data-db-0", metav1.GetOptions{})
	if err != nil || c.UID != original.UID {
		t.Errorf("got %v and %v, want the original claim", c, err)
	}

	claim := extension.Resource{Type: "core/PersistentVolumeClaim", APIVersion: "v1", Owner: ownerA, Properties: map[string]any{
		"metadata": map[string]any{"name": "files", "annotations": map[string]any{readyTimeoutKey: "0"}}, "spec": claimSpec("1Gi"),
	}}
	b.apply(claim)
	claim.Properties["spec"].(map[string]any)["accessModes"] = []any{"ReadWriteMany"}
	_, err = b.target.Apply(t.Context(), claim)
	wantError(t, err, core.CodeInvalidTemplate, "can destroy its data")
}
