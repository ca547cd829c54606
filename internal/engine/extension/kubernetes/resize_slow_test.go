//go:build integration && slow

package kubernetes

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// runningDatabase is like database, but its writes wait for it.
func runningDatabase(size, memory string) extension.Resource {
	r := database(size)
	delete(r.Properties["metadata"].(map[string]any), "annotations")
	objectsAt(r.Properties, "spec", "template", "spec", "containers")[0]["resources"] = map[string]any{
		"requests": map[string]any{"memory": memory},
	}
	return r
}

// instances returns the UIDs of the pods and the claims by their names, and checks that each claim has a size and one owner.
func (b *fixture) instances(size string) map[string]types.UID {
	b.Helper()
	b.awaitClaims(true, "data-db-0", "data-db-1")
	pods, podsErr := b.client.CoreV1().Pods(b.namespace).List(b.Context(), metav1.ListOptions{})
	claims, err := b.client.CoreV1().PersistentVolumeClaims(b.namespace).List(b.Context(), metav1.ListOptions{})
	if err := errors.Join(podsErr, err); err != nil {
		b.Fatal(err)
	}

	all := map[string]types.UID{}
	for _, pod := range pods.Items {
		all[pod.Name] = pod.UID
	}
	for _, c := range claims.Items {
		all[c.Name] = c.UID
		if got := c.Status.Capacity.Storage().String(); got != size || len(c.OwnerReferences) != 1 {
			b.Errorf("%s has %s and the owners %v, want %s and only its StatefulSet", c.Name, got, c.OwnerReferences, size)
		}
	}
	return all
}

// mortalTransport sends a number of writes and then nothing, like a process that is killed.
type mortalTransport struct {
	next   http.RoundTripper
	writes *atomic.Int64
}

func (m mortalTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodGet && !r.URL.Query().Has("dryRun") && m.writes.Add(-1) < 0 {
		return nil, errors.New("killed")
	}
	return m.next.RoundTrip(r)
}

func TestClaimsGrowAfterAKillAtAnyWrite(t *testing.T) {
	b := newFixture(t, Options{})
	var writes atomic.Int64
	mortal := b.mortalTarget(t, &writes)
	ref := b.apply(runningDatabase("1Gi", "1Mi")).Ref
	before := b.instances("1Gi")

	for allowed, killed := int64(1), true; killed; allowed++ {
		size := fmt.Sprint(allowed+1, "Gi")
		r := runningDatabase(size, "1Mi")
		r.UID = ref.UID
		writes.Store(allowed)
		_, err := mortal.Apply(t.Context(), r)
		if killed = writes.Load() < 0; killed != (err != nil) {
			t.Fatalf("after %d writes: got %v, want an error only after a kill", allowed, err)
		}

		ref = b.apply(r).Ref
		if after := b.instances(size); !maps.Equal(before, after) {
			t.Fatalf("after %d writes: got the pods and claims %v, want %v", allowed, after, before)
		}
	}

	if err := b.target.Delete(t.Context(), ref); err != nil {
		t.Fatal(err)
	}
	b.awaitClaims(false)
}

func TestASmallerSizeKeepsTheVolumesAndFailsNothing(t *testing.T) {
	b := newFixture(t, Options{})
	b.apply(runningDatabase("2Gi", "1Mi"))
	before := b.instances("2Gi")

	preview, err := b.target.Preview(t.Context(), runningDatabase("1Gi", "1Mi"))
	if err != nil || !strings.Contains(preview.Note, "keeps 2Gi") {
		t.Errorf("got the note %q and %v, want the size that stays", preview.Note, err)
	}
	b.apply(runningDatabase("1Gi", "1Mi"))
	if after := b.instances("2Gi"); !maps.Equal(before, after) {
		t.Errorf("got the pods and claims %v, want %v", after, before)
	}
}

func TestAResizeKeepsTheFieldsOfOthers(t *testing.T) {
	b := newFixture(t, Options{})
	b.apply(runningDatabase("1Gi", "1Mi"))
	restart := []byte(`{"spec":{"template":{"metadata":{"annotations":{"kubectl.kubernetes.io/restartedAt":"now"}}}}}`)
	options := metav1.PatchOptions{FieldManager: "kubectl-rollout"}
	if _, err := b.client.AppsV1().StatefulSets(b.namespace).Patch(t.Context(), "db", types.MergePatchType, restart, options); err != nil {
		t.Fatal(err)
	}
	b.apply(runningDatabase("1Gi", "1Mi"))
	before := b.instances("1Gi")

	preview, err := b.target.Preview(t.Context(), runningDatabase("2Gi", "1Mi"))
	if err != nil || !strings.Contains(fmt.Sprint(preview.Properties), "storage:2Gi") {
		t.Errorf("got the preview %v and %v, want the new size", preview.Properties, err)
	}
	b.instances("1Gi")
	b.apply(runningDatabase("2Gi", "1Mi"))
	if after := b.instances("2Gi"); !maps.Equal(before, after) {
		t.Errorf("got the pods and claims %v, want %v", after, before)
	}
}

func TestWhatTheNamespaceWouldRefuseLeavesThePodsRunning(t *testing.T) {
	b := newFixture(t, Options{})
	limits := &corev1.LimitRange{ObjectMeta: metav1.ObjectMeta{Name: "small"}, Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{
		{Type: corev1.LimitTypeContainer, Default: corev1.ResourceList{"memory": resource.MustParse("512Mi")}},
		{Type: corev1.LimitTypePersistentVolumeClaim, Max: corev1.ResourceList{"storage": resource.MustParse("4Gi")}},
	}}}
	quota := &corev1.ResourceQuota{ObjectMeta: metav1.ObjectMeta{Name: "small"}}
	quota.Spec.Hard = corev1.ResourceList{"requests.memory": resource.MustParse("600Mi")}
	quotas := b.client.CoreV1().ResourceQuotas(b.namespace)
	_, rangeErr := b.client.CoreV1().LimitRanges(b.namespace).Create(t.Context(), limits, metav1.CreateOptions{})
	if _, err := quotas.Create(t.Context(), quota, metav1.CreateOptions{}); errors.Join(rangeErr, err) != nil {
		t.Fatal(rangeErr, err)
	}
	wait.Until(t, "the quota's status", func() bool {
		q, err := quotas.Get(t.Context(), "small", metav1.GetOptions{})
		return err == nil && len(q.Status.Used) > 0
	})
	b.apply(runningDatabase("2Gi", "256Mi"))
	before := b.instances("2Gi")

	for _, c := range []struct {
		size, memory, reason string
		code                 core.Code
	}{
		{"2Gi", "1Gi", "LimitRange small", core.CodeForbidden},
		{"3Gi", "301Mi", "ResourceQuota small", core.CodeForbidden},
		{"5Gi", "300Mi", "maximum storage", core.CodeInvalidTemplate},
	} {
		_, err := b.target.Preview(t.Context(), runningDatabase(c.size, c.memory))
		wantError(t, err, c.code, c.reason)
		_, err = b.target.Apply(t.Context(), runningDatabase(c.size, c.memory))
		wantError(t, err, c.code, c.reason)
	}
	if after := b.instances("2Gi"); !maps.Equal(before, after) {
		t.Errorf("got the pods and claims %v, want %v", after, before)
	}
	b.apply(runningDatabase("4Gi", "300Mi"))
}
