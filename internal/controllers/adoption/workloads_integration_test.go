//go:build integration

package adoption

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

// runningSpec and pausedSpec set the pause field of each kind, as charts do.
var (
	runningSpec = map[*workloadKind]string{
		statefulSetKind: "updateStrategy: {rollingUpdate: {partition: 0}},", daemonSetKind: "updateStrategy: {type: RollingUpdate},",
		jobKind: "suspend: false,", cronJobKind: "suspend: false,",
	}
	pausedSpec = map[*workloadKind]string{
		statefulSetKind: "updateStrategy: {type: OnDelete},", daemonSetKind: "updateStrategy: {type: OnDelete},",
		jobKind: "suspend: true,", cronJobKind: "suspend: true,",
	}
)

// mutated returns an object after the patch of Mutate. old is nil for a create.
func mutated(t *testing.T, old, object kube.Object) *Snapshot {
	t.Helper()
	kind, raw, before := observe(object).kind, marshal(object), []byte(nil)
	if old != nil {
		before = marshal(old)
	}
	ops, err := Mutate(kind.Kind, before, raw)
	must(t, err)
	if ops != nil {
		patch, err := jsonpatch.DecodePatch(ops)
		must(t, err)
		raw, err = patch.Apply(raw)
		must(t, err)
	}
	w, err := kind.decode(raw)
	must(t, err)
	return w
}

// awaitWorkload waits until the status of a workload is current and has the given reason.
func (s *system) awaitWorkload(t *testing.T, o kube.Object, reason string) *Snapshot {
	t.Helper()
	return observe(await(t, s.user, observe(o).kind.newList(), kube.ObjectKeyFromObject(o), reason, func(o kube.Object) bool {
		w, status := observe(o), parseStatus(o)
		return status.ObservedHash == w.observedHash && status.ready().Reason == reason && (reason != radapp.ReasonReady || !w.marked)
	}))
}

// applyWorkload applies a manifest server-side, without forcing conflicts, and waits for the reason.
func (s *system) applyWorkload(t *testing.T, k *workloadKind, spec, pod, reason string) *Snapshot {
	t.Helper()
	s.applyYAML(t, s.ns, k.manifest(spec, pod))
	return s.awaitWorkload(t, k.parse(t, s.ns, spec, pod), reason)
}

func (s *system) secret(t *testing.T, name string) *corev1.Secret {
	t.Helper()
	secret := new(corev1.Secret)
	must(t, s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: name}, secret))
	return secret
}

func (s *system) wantConnected(t *testing.T, w *Snapshot) {
	t.Helper()
	for _, c := range w.containers {
		got := s.env(t, *c.Container)
		if name := c.jobSecret(); name != "" {
			for key, value := range s.secret(t, name).Data {
				got[key] = string(value)
			}
		}
		if diff := cmp.Diff(wantEnv("first"), got); diff != "" || w.pause != notPaused {
			t.Errorf("%s is %s; variables of %s (-want +got)\n%s", w.Name, w.pause, c.Name, diff)
		}
	}
}

func (w *testCluster) merge(t *testing.T, o kube.Object, patch string) {
	t.Helper()
	must(t, w.user.Patch(t.Context(), o, kube.RawPatch(types.MergePatchType, []byte(patch))))
}

const optOutPatch = `{"metadata":{"annotations":{"radapp.io/enabled":"false"}}}`

// asKind translates a case of the table for Deployments to another kind.
func asKind(t *testing.T, k *workloadKind, ns, name string, d *appsv1.Deployment) kube.Object {
	spec := runningSpec[k]
	if d.Spec.Paused {
		spec = pausedSpec[k]
	}
	if k == statefulSetKind && observe(d).pause == pausedByHold {
		spec = fmt.Sprintf("updateStrategy: {rollingUpdate: {partition: %d}},", heldPartition)
	}
	o := k.parse(t, ns, spec, plainPod)
	_, metadata, template := partsOf(o)
	metadata.Name, metadata.Annotations = name, d.Annotations
	if k != jobKind {
		template.Spec.Containers, template.Annotations = d.Spec.Template.Spec.Containers, d.Spec.Template.Annotations
	}
	// The cases need no pods.
	must(t, json.Unmarshal([]byte(`{"spec":{"replicas":0,"parallelism":0,"template":{"spec":{"nodeSelector":{"no":"node"}}}}}`), o))
	if job, ok := o.(*batchv1.Job); ok { // A generated selector would be missing in the update.
		template.Labels = map[string]string{"job": name}
		must(t, json.Unmarshal(fmt.Appendf(nil, `{"manualSelector":true,"selector":{"matchLabels":{"job":%q}}}`, name), &job.Spec))
	}
	return o
}

func TestEveryKindIsHeldConnectedAndRestored(t *testing.T) {
	t.Parallel()
	s := start(t)
	for k, spec := range runningSpec {
		if s.applyYAML(t, s.ns, k.manifest(spec, plainPod)).GetAnnotations()[radapp.AnnotationHeld] == "" {
			t.Errorf("a new %s is not held", k.Kind)
		}
	}
	pod := func(k *workloadKind) string {
		if k == jobKind {
			return plainPod
		}
		return `containers: [{name: web, image: "app:2"}]`
	}
	for k, spec := range runningSpec {
		if w := s.applyWorkload(t, k, spec, pod(k), radapp.ReasonRecipeNotFound); w.pause != pausedByHold {
			t.Errorf("the %s is %s without its Recipe, want held", k.Kind, w.pause)
		}
	}
	s.create(t, s.recipe("db"))
	for k, spec := range runningSpec {
		w := s.applyWorkload(t, k, spec, pod(k), radapp.ReasonReady)
		s.wantConnected(t, w)
		if got := string(marshal(s.container(t, w.Name).Properties["resources"])); !strings.Contains(got, k.Group+"/"+k.Kind+"/"+w.Name) {
			t.Errorf("the container of the %s refers to %s", k.Kind, got)
		}
		if k != statefulSetKind { // The chart still owns the pause field, so changing it is no conflict.
			s.applyWorkload(t, k, pausedSpec[k], pod(k), radapp.ReasonPausedByUser)
			s.wantConnected(t, s.applyWorkload(t, k, "", pod(k), radapp.ReasonReady))
		}
		s.merge(t, w.object, `{"metadata":{"annotations":{"radapp.io/connection-more":"missing"}}}`)
		s.merge(t, w.object, optOutPatch)
		await(t, s.user, k.newList(), kube.ObjectKeyFromObject(w.object), "restored", func(o kube.Object) bool {
			w := observe(o)
			return len(w.Finalizers) == 0 && w.pause == notPaused && !w.marked && len(w.containers[0].Env) == 0
		})
		s.awaitNoResource(t, containerID(s.group(), w.Name), containerVersion)
	}
	if data := s.secret(t, "job"+jobSecretSuffix).Data; len(data) > 0 {
		t.Errorf("the Job that opted out still has %d variables", len(data))
	}
}

func TestMistakesInEveryKindAreRefusedByKubernetes(t *testing.T) {
	t.Parallel()
	w := cluster(t)
	ns := w.Namespace(t, "mistakes")
	for k := range runningSpec {
		mistakes := [][2]string{{"", "containers: null"}, {"", "containers: [{envFrom: [{}]}]"}}
		if k == daemonSetKind || k == statefulSetKind {
			mistakes = append(mistakes, [2]string{"updateStrategy: {type: Rolling},", "containers: [{name: web, image: b}]"})
		}
		must(t, w.user.Create(t.Context(), k.parse(t, ns, "", plainPod)))
		for _, m := range mistakes {
			o := k.parse(t, ns, m[0], m[1])
			for _, err := range []error{w.user.Create(t.Context(), o), w.user.Update(t.Context(), o)} {
				if err == nil || !strings.Contains(err.Error(), "is invalid: ") {
					t.Errorf("%s with %v: got %v, want a validation error", k.Kind, m, err)
				}
			}
		}
	}
}

func TestJobsShareASecretOnlyWithEqualConnections(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.create(t, s.recipe("db"))
	generate := func(connection, reason string) *Snapshot {
		job := jobKind.parse(t, s.ns, "", `containers: [{name: web, image: a, envFrom: [{secretRef: {name: copied`+jobSecretSuffix+`}}]}]`)
		*observe(job).ObjectMeta = metav1.ObjectMeta{Namespace: s.ns, GenerateName: "migrate-", Annotations: map[string]string{
			radapp.AnnotationConnection + connection: "db", radapp.AnnotationContainers: " web, other",
		}}
		s.create(t, job)
		return s.awaitWorkload(t, job, reason)
	}
	first, second := generate("redis", radapp.ReasonReady), generate("redis", radapp.ReasonReady)
	other := generate("cache", radapp.ReasonWriteFailed)
	for _, w := range []*Snapshot{first, second} {
		s.wantConnected(t, w)
		must(t, s.user.Delete(t.Context(), w.object, kube.PropagationPolicy(metav1.DeletePropagationBackground)))
	}
	s.awaitWorkload(t, other.object, radapp.ReasonReady)
}

func TestJobThatCannotBeConnectedSaysWhy(t *testing.T) {
	t.Parallel()
	s := start(t)
	job := jobKind.parse(t, s.ns, "", plainPod)
	job.SetName("running")
	job.SetAnnotations(nil)
	s.create(t, s.recipe("db"), job, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: "job" + jobSecretSuffix}})
	s.merge(t, job, `{"metadata":{"annotations":{"radapp.io/connection-redis":"db"}}}`)
	if w := s.applyWorkload(t, jobKind, "", plainPod, radapp.ReasonWriteFailed); w.pause != pausedByHold {
		t.Errorf("the Job whose Secret belongs to a user is %s", w.pause)
	}
	if w := s.awaitWorkload(t, job, radapp.ReasonJobImmutable); w.pause != notPaused {
		t.Errorf("the running Job is %s", w.pause)
	}
}
