//go:build integration && slow

package kubernetes

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// annotatedDatabase returns a StatefulSet whose claims only Radial deletes.
func annotatedDatabase(replicas int64) extension.Resource {
	r := runningDatabase("1Gi", "1Mi")
	r.Properties["metadata"].(map[string]any)["annotations"] = map[string]any{
		dataloss.DeleteClaimsKey: "true", dataloss.DeclaredReplicasKey: fmt.Sprint(replicas),
	}
	spec := r.Properties["spec"].(map[string]any)
	spec["replicas"] = replicas
	spec["persistentVolumeClaimRetentionPolicy"] = map[string]any{"whenDeleted": "Retain", "whenScaled": "Retain"}
	return r
}

// scaleSet scales the StatefulSet db as kubectl does, and waits for its pods.
func (b *fixture) scaleSet(replicas int32) {
	b.Helper()
	patch := fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, replicas)
	sets, options := b.client.AppsV1().StatefulSets(b.namespace), metav1.PatchOptions{FieldManager: "kubectl"}
	if _, err := sets.Patch(b.Context(), "db", types.MergePatchType, patch, options, "scale"); err != nil {
		b.Fatal(err)
	}
	b.awaitReplicas(replicas)
}

func (b *fixture) awaitReplicas(want int32) {
	b.Helper()
	wait.For(b, "the pods", func() error {
		set, err := b.client.AppsV1().StatefulSets(b.namespace).Get(b.Context(), "db", metav1.GetOptions{})
		if err != nil {
			return err
		}
		settled := *set.Spec.Replicas == want && set.Status.Replicas == want && set.Status.ReadyReplicas == want
		return wait.Unless(settled, "got %d replicas and the status %+v, want %d", *set.Spec.Replicas, set.Status, want)
	})
}

func (b *fixture) deleteSetByHand() {
	b.Helper()
	if err := b.client.AppsV1().StatefulSets(b.namespace).Delete(b.Context(), "db", metav1.DeleteOptions{}); err != nil {
		b.Fatal(err)
	}
}

// mortalTarget returns a target that sends only as many writes as the counter allows.
func (b *fixture) mortalTarget(t *testing.T, writes *atomic.Int64) *Target {
	config := rest.CopyConfig(clustertest.Start(t).Config)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return mortalTransport{next, writes} })
	mortal, err := New("local", config, Options{})
	if err != nil {
		t.Fatal(err)
	}
	return mortal.Target(b.namespace)
}

func TestClaimsGoWithAStatefulSetThatHasAlreadyGone(t *testing.T) {
	b := newFixture(t, Options{})
	ref := b.apply(annotatedDatabase(2)).Ref
	copied := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: "data-db-7"}, Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{"storage": resource.MustParse("1Gi")}},
	}}
	if _, err := b.client.CoreV1().PersistentVolumeClaims(b.namespace).Create(t.Context(), copied, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	b.scaleSet(3)
	b.setClaimPolicy("data-db-1", "keep")
	b.deleteSetByHand()

	planned := ref
	planned.UID = ""
	if f := b.examine(b.target, planned, removed); f.Gone != deletion.Missing {
		t.Errorf("got %+v for a StatefulSet that was only planned, want nothing to delete", f)
	}
	f := b.examine(b.target, ref, removed)
	f.Cause = removed.Cause
	if v := f.Decide(); v.Action != deletion.Delete || !strings.HasPrefix(v.Effect, "the PVCs data-db-0, data-db-2 and their data are") {
		t.Errorf("got %+v, want the deletion of the PVCs 0 and 2", v)
	}

	if err := b.target.Delete(t.Context(), ref); err != nil {
		t.Fatal(err)
	}
	b.awaitClaims(false, "data-db-1", "data-db-7")
	if f := b.examine(b.target, ref, removed); f.Gone != deletion.Missing {
		t.Errorf("got %+v after the deletion, want nothing to delete", f)
	}
}

func TestClaimsOfASuccessorStay(t *testing.T) {
	b := newFixture(t, Options{})
	ref := b.apply(annotatedDatabase(1)).Ref
	b.deleteSetByHand()
	b.apply(annotatedDatabase(1))

	if err := b.target.Delete(t.Context(), ref); err != nil {
		t.Fatal(err)
	}
	b.awaitClaims(false, "data-db-0")
}

func TestClaimsAreDeletedAfterAKillAtAnyWrite(t *testing.T) {
	b := newFixture(t, Options{})
	var writes atomic.Int64
	mortal := b.mortalTarget(t, &writes)

	for allowed, killed := int64(1), true; killed; allowed++ {
		b.apply(annotatedDatabase(3))
		writes.Store(allowed)
		_, _ = mortal.Apply(t.Context(), annotatedDatabase(1))
		killed = writes.Load() < 0
		ref := b.apply(annotatedDatabase(1)).Ref
		b.awaitClaims(false, "data-db-0")

		writes.Store(allowed)
		_ = mortal.Delete(t.Context(), ref)
		if err := b.target.Delete(t.Context(), ref); err != nil {
			t.Fatal(err)
		}
		b.awaitClaims(false)
	}
}

func TestOnlyTheRecipesNumberOfReplicasDeletesClaims(t *testing.T) {
	b := newFixture(t, Options{})
	b.apply(annotatedDatabase(2))
	b.scaleSet(0)
	b.scaleSet(4)
	b.apply(annotatedDatabase(2))
	b.awaitReplicas(2)
	b.awaitClaims(false, "data-db-0", "data-db-1", "data-db-2", "data-db-3")

	refused := annotatedDatabase(1)
	refused.Properties["spec"].(map[string]any)["serviceName"] = "other"
	if _, err := b.target.Apply(t.Context(), refused); err == nil {
		t.Fatal("an immutable field has changed")
	}
	b.apply(annotatedDatabase(2))
	b.awaitClaims(false, "data-db-0", "data-db-1", "data-db-2", "data-db-3")

	b.scaleSet(0)
	b.apply(annotatedDatabase(1))
	b.awaitClaims(false, "data-db-0", "data-db-2", "data-db-3")
}

func TestReplicasThatMayHoldTheOnlyCopyAreNotRemoved(t *testing.T) {
	b := newFixture(t, Options{})
	b.apply(annotatedDatabase(2))
	claims := b.client.CoreV1().PersistentVolumeClaims(b.namespace)
	replica, err := claims.Get(t.Context(), "data-db-1", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	wantRefusal := func(cause string) {
		t.Helper()
		_, err := b.target.Preview(t.Context(), annotatedDatabase(1))
		wantError(t, err, core.CodeDeletionRefused, "data-db-1 may hold the only copy", cause)
		_, err = b.target.Apply(t.Context(), annotatedDatabase(1))
		wantError(t, err, core.CodeDeletionRefused, "data-db-1 may hold the only copy", cause)
	}

	b.scaleSet(0)
	if err := claims.Delete(t.Context(), "data-db-0", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	b.awaitClaims(false, "data-db-1")
	wantRefusal("has been deleted")

	wait.Until(t, "a later second", func() bool { return time.Since(replica.CreationTimestamp.Time) > time.Second })
	b.scaleSet(1)
	b.scaleSet(0)
	wantRefusal("is newer")

	b.scaleSet(2)
	b.apply(annotatedDatabase(1))
	b.awaitClaims(false, "data-db-0")
}

func TestNewRetentionReachesAStoppedStatefulSetWithoutStartingIt(t *testing.T) {
	for name, stop := range map[string]func(*fixture){
		"by the subresource": func(b *fixture) { b.scaleSet(0) },
		"by a patch": func(b *fixture) {
			sets, options := b.client.AppsV1().StatefulSets(b.namespace), metav1.PatchOptions{FieldManager: "downscaler"}
			if _, err := sets.Patch(b.Context(), "db", types.MergePatchType, []byte(`{"spec":{"replicas":0}}`), options); err != nil {
				b.Fatal(err)
			}
			b.awaitReplicas(0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t, Options{})
			b.apply(runningDatabase("1Gi", "1Mi"))
			b.awaitClaims(true, "data-db-0", "data-db-1")
			stop(b)

			rollout := annotatedDatabase(2)
			rollout.Conflicts.KeepScale = true
			b.apply(rollout)
			b.awaitReplicas(0)
			b.awaitClaims(false, "data-db-0", "data-db-1")
		})
	}
}
