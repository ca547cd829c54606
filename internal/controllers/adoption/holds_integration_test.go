//go:build integration

package adoption

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// admitStatus returns the fields of a status that a hold affects, after the API server and after Mutate have admitted it.
func (w *testCluster) admitStatus(t *testing.T, o *unstructured.Unstructured, status map[string]any) (stored, modelled string) {
	t.Helper()
	describe := func(raw []byte) string {
		var u unstructured.Unstructured
		must(t, u.UnmarshalJSON(raw))
		number := func(field string) int64 { n, _, _ := unstructured.NestedInt64(u.Object, "status", field); return n }
		return fmt.Sprint(number("observedGeneration"), number("readyReplicas"), strings.Contains(string(raw), `"Suspended"`))
	}
	must(t, retry.RetryOnConflict(conflictBackoff, func() error {
		must(t, w.user.Get(t.Context(), kube.ObjectKeyFromObject(o), o))
		written := o.DeepCopy()
		for field, value := range status {
			must(t, unstructured.SetNestedField(written.Object, value, "status", field))
		}
		raw := marshal(written)
		ops, err := Mutate(o.GetKind()+"/status", marshal(o), raw)
		if must(t, err); ops != nil {
			patch, err := jsonpatch.DecodePatch(ops)
			must(t, err)
			raw, err = patch.Apply(raw)
			must(t, err)
		}
		err = w.user.Status().Update(t.Context(), written, kube.DryRunAll)
		stored, modelled = describe(marshal(written)), describe(raw)
		return err
	}))
	return stored, modelled
}

func TestStatusOfAHoldMatchesMutate(t *testing.T) {
	t.Parallel()
	w := cluster(t)
	observed := func(generation int64) map[string]any { return map[string]any{"observedGeneration": generation} }
	ready := func(generation int64) map[string]any {
		return map[string]any{"observedGeneration": generation, "replicas": int64(1), "readyReplicas": int64(1), "availableReplicas": int64(1)}
	}
	suspended := map[string]any{"conditions": []any{map[string]any{"type": "Suspended", "status": "True"}}}
	for name, c := range map[string]struct {
		kind    *workloadKind
		spec    string
		changed bool
		status  map[string]any
		// want has the observed generation, the ready pods, and whether there is a condition Suspended.
		want string
	}{
		"a new StatefulSet":            {statefulSetKind, "", false, ready(1), "0 0 false"},
		"a changed StatefulSet":        {statefulSetKind, "", true, ready(2), "1 1 false"},
		"a StatefulSet with OnDelete":  {statefulSetKind, pausedSpec[statefulSetKind], true, ready(2), "2 1 false"},
		"a new DaemonSet":              {daemonSetKind, "", false, observed(1), "0 0 false"},
		"a changed DaemonSet":          {daemonSetKind, "", true, observed(2), "1 0 false"},
		"a DaemonSet with OnDelete":    {daemonSetKind, pausedSpec[daemonSetKind], true, observed(2), "2 0 false"},
		"a held Job":                   {jobKind, "", false, suspended, "0 0 false"},
		"a Job that its user suspends": {jobKind, pausedSpec[jobKind], false, suspended, "0 0 true"},
	} {
		o := w.applyYAML(t, w.Namespace(t, "status"), c.kind.manifest(c.spec, plainPod))
		if c.changed {
			w.merge(t, o, `{"spec":{"revisionHistoryLimit":3}}`)
		}
		wait.For(t, name, func() error { // The policy may become active later than the others.
			stored, modelled := w.admitStatus(t, o, c.status)
			return wait.Unless(stored == c.want && modelled == c.want, "the API server stores %q and Mutate gives %q, want %q",
				stored, modelled, c.want)
		})
	}
}

func TestJobOfFluxIsHeldByItsParallelismAndMatchesMutate(t *testing.T) {
	t.Parallel()
	s := start(t)
	describe := func(w *Snapshot) string {
		return fmt.Sprint(w.parallelism(), " ", w.Annotations[radapp.AnnotationHeld], " ", *w.object.(*batchv1.Job).Spec.Suspend)
	}
	var stored kube.Object
	apply := func(spec, want string) {
		t.Helper()
		manifest, written := new(unstructured.Unstructured), jobKind.parse(t, s.ns, spec, plainPod)
		must(t, yaml.Unmarshal([]byte(jobKind.manifest(spec, plainPod)), manifest))
		manifest.SetNamespace(s.ns)
		written.SetManagedFields([]metav1.ManagedFieldsEntry{{Manager: fluxManagers[0]}})
		modelled := describe(mutated(t, stored, written))
		must(t, s.user.Apply(t.Context(), kube.ApplyConfigurationFromUnstructured(manifest), kube.FieldOwner(fluxManagers[0])))
		w, err := jobKind.decode(marshal(manifest))
		if must(t, err); describe(w) != want || modelled != want {
			t.Fatalf("with %s the API server stores %q and Mutate gives %q, want %q", spec, describe(w), modelled, want)
		}
		stored = w.object
	}
	apply("parallelism: 2, suspend: false,", "0 2 false")
	apply("parallelism: 3, suspend: false,", "0 3 false")
	apply("parallelism: 3, suspend: true,", "0 3 true")
	s.create(t, s.recipe("db"))
	stored = s.awaitWorkload(t, stored, radapp.ReasonPausedByUser).object
	apply("parallelism: 4, suspend: true,", "4  true") // Flux is the field's manager again, so this is no conflict.
}

func TestNewRecipeDoesNotLookReady(t *testing.T) {
	t.Parallel()
	w := cluster(t)
	recipe := w.applyYAML(t, w.Namespace(t, "new"), `{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, spec: {type: A.B/c}}`)
	if result, err := status.Compute(recipe); err != nil || result.Status != status.InProgressStatus {
		t.Errorf("kstatus says %+v, %v about a Recipe that no controller has seen, want it in progress", result, err)
	}
}

func TestQueueStaysInChargeOfItsJob(t *testing.T) {
	t.Parallel()
	s := start(t)
	label := map[string]string{queueLabel: "batch"}
	labelled, late := jobKind.parse(t, s.ns, "", plainPod), jobKind.parse(t, s.ns, "", plainPod)
	labelled.SetLabels(label)
	must(t, s.user.Create(t.Context(), labelled, kube.DryRunAll))
	if w := observe(labelled); w.pause != notPaused || w.marked || w.containers[0].jobSecret() == "" {
		t.Errorf("a new Job with a queue is %s, want it connected and left for the queue's webhook to suspend", w.pause)
	}

	// The Job is held and has a queue, as after a webhook that adds the default queue, or after an earlier release.
	s.create(t, late)
	must(t, s.adminNamed(t, controllerUser).Patch(t.Context(), late,
		kube.RawPatch(types.MergePatchType, marshal(metadataPath.with(map[string]any{"labels": label})))))
	s.create(t, s.recipe("db"))
	if w := s.awaitWorkload(t, late, radapp.ReasonPausedByUser); w.pause != pausedByUser || w.marked {
		t.Fatalf("the Job is %s (marked: %t), want it suspended for its queue", w.pause, w.marked)
	}
	if s.merge(t, late, `{"spec":{"suspend":false}}`); observe(late).pause != notPaused {
		t.Errorf("the Job is %s after its queue has admitted it", observe(late).pause)
	}
	s.wantConnected(t, s.awaitWorkload(t, late, radapp.ReasonReady))
}

func TestRecipeReturnsToAManifestWithEmptyFields(t *testing.T) {
	t.Parallel()
	w := cluster(t)
	ns := w.Namespace(t, "empty")
	apply := func(parameters, namespaces, keys string) radapp.RecipeSpec {
		o := w.applyYAML(t, ns, fmt.Sprintf(`{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, spec: {type: A.B/c,
			parameters: {%s}, allowedNamespaces: [%s], valuesFrom: {secretName: db, keys: {%s}}}}`,
			parameters, namespaces, keys))
		var recipe radapp.Recipe
		must(t, json.Unmarshal(marshal(o), &recipe))
		return recipe.Spec
	}
	apply("", "", "")
	apply("replicas: 2", "shop", "password: p")
	spec := apply("", "", "")
	if got := string(marshal(spec)); strings.Contains(got, "replicas") || len(spec.AllowedNamespaces)+len(spec.ValuesFrom.Keys) > 0 {
		t.Errorf("the spec is %s, want it empty", got)
	}
}
