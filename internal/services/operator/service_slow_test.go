//go:build integration && slow

package operator

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/provider/scripted"
)

// The test also checks that the operator only patches requests in the project's namespace, and never their
// status.
func TestRepeatedUpdatesAndRestartsIssueOneCredential(t *testing.T) {
	s := newFixture(t, nil)
	start := s.prepareProvider()
	stop := start()
	s.startOperator()
	s.applyService("reports", withStorage)
	s.waitReady("reports")
	for i := range 100 {
		s.applyService("reports", func(spec *v1alpha1.AnkkaServiceSpec) {
			withStorage(spec)
			spec.Generation = int64(i + 2)
		})
		for _, suffix := range []string{"identity", "bucket", "storage-credential"} {
			touch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"touched":"`+strings.Repeat("x", i+1)+`"}}}`))
			err := s.admin.Patch(t.Context(),
				&v1alpha1.CloudResource{ObjectMeta: metav1.ObjectMeta{Name: "reports-" + suffix, Namespace: s.ns}}, touch)
			if err != nil {
				t.Fatal(err)
			}
		}
		if i%33 == 10 {
			s.stop()
			s.startOperator()
		}
		if i%50 == 30 {
			stop()
			stop = start()
		}
	}
	s.waitService("reports", "at the last generation", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Generation == 101 && st.Lifecycle == v1alpha1.LifecycleReady
	})
	if n := s.issuedCredentials(); n != 1 {
		t.Errorf("%d credentials were issued, want 1", n)
	}
	if g := s.waitRequest("reports-storage-credential").Generation; g != 1 {
		t.Errorf("request generation = %d, want 1", g)
	}
	if g := get(s, "reports", &appsv1.Deployment{}).Generation; g != 1 {
		t.Errorf("Deployment generation = %d, want 1", g)
	}
	for _, c := range s.audit.all() {
		method, path, _ := strings.Cut(c, " ")
		if !strings.Contains(path, "/cloudresources") || method == "GET" {
			continue
		}
		if method != "PATCH" || strings.HasSuffix(path, "/status") || !strings.Contains(path, "/namespaces/"+s.ns+"/") {
			t.Errorf("unexpected write to a cloud request: %s", c)
		}
	}
}

func TestFailedBucketNeitherStartsNorStopsInstances(t *testing.T) {
	s := newFixture(t, nil)
	s.prepareProvider()()
	const message = "the name is held by another customer of the cloud"
	s.account.Script(s.project, scripted.Script{Op: scripted.OpEnsureBucket, Phase: v1alpha1.PhaseFailed, Text: message})
	s.startOperator()
	s.applyService("reports", withStorage)
	st := s.waitService("reports", "Failed", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Lifecycle == v1alpha1.LifecycleFailed
	}).Status
	if st.Detail != "object storage: "+message || st.ObjectStorage.Phase != v1alpha1.PhaseFailed || st.ObjectStorage.Detail != message {
		t.Errorf("status = %+v, %+v; want the provider's error", st, st.ObjectStorage)
	}
	for _, name := range []string{"reports-bucket", "reports-identity"} {
		if strings.Contains(st.Detail, name) {
			t.Errorf("detail %q exposes the name of a request", st.Detail)
		}
	}
	s.assertAbsent(&appsv1.Deployment{}, "reports")
	// The failure is also reported as an event.
	waitFor(s, &eventsv1.EventList{}, s.waitEvent("Failed"), "recorded", func(e *eventsv1.Event) bool {
		return e.Type == corev1.EventTypeWarning && e.Note == st.Detail && e.Regarding.Name == "reports"
	})

	// A running service is left unchanged by a failure.
	s.account.Script(s.project)
	s.waitReady("reports")
	before := get(s, "reports", &appsv1.Deployment{})
	s.account.Script(s.project, scripted.Script{Op: scripted.OpEnsureBucket, Phase: v1alpha1.PhaseFailed, Text: message})
	s.applyService("reports", func(spec *v1alpha1.AnkkaServiceSpec) {
		withStorage(spec)
		spec.ObjectStorageVersioning, spec.Image = true, "registry.example.com/reports:2"
	})
	st = s.waitService("reports", "Failed again", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Lifecycle == v1alpha1.LifecycleFailed
	}).Status
	after := get(s, "reports", &appsv1.Deployment{})
	if after.Generation != before.Generation || st.ReadyInstances != 1 {
		t.Errorf("got %d ready instances, want 1 and an unchanged Deployment: %s", st.ReadyInstances, cmp.Diff(before.Spec, after.Spec))
	}
	// A failed service can still be paused.
	s.applyService("reports", func(spec *v1alpha1.AnkkaServiceSpec) {
		withStorage(spec)
		spec.ObjectStorageVersioning, spec.Paused, spec.Image = true, true, "registry.example.com/reports:2"
	})
	paused := s.waitDeployment("reports", "paused", func(d *appsv1.Deployment) bool { return *d.Spec.Replicas == 0 })
	if d := cmp.Diff(before.Spec.Template, paused.Spec.Template); d != "" {
		t.Errorf("pausing changed the template: %s", d)
	}
}

// Obsolete objects are deleted, and manual changes are reverted.
func TestWorkloadConvergesToSpec(t *testing.T) {
	s := newFixture(t, func(c *cloud.Settings) { *c = cloud.Settings{Provider: cloud.None} })
	s.startOperator()
	two, four := int32(2), int32(4)
	s.applyService("web", func(spec *v1alpha1.AnkkaServiceSpec) {
		spec.HTTP = true
		spec.Resources = &v1alpha1.ServiceResources{
			CPU: "100m", Memory: "64Mi", Autoscaling: &v1alpha1.Autoscaling{MinInstances: &two, MaxInstances: &four},
		}
	})
	st := s.waitReady("web").Status
	if st.ReadyInstances != 2 || st.DesiredInstances != 2 {
		t.Errorf("status = %+v, want 2 of 2 instances ready", st)
	}
	waitFor(s, &autoscalingv2.HorizontalPodAutoscalerList{}, "web", "exists", func(h *autoscalingv2.HorizontalPodAutoscaler) bool {
		return *h.Spec.MinReplicas == 2 && h.Spec.MaxReplicas == 4
	})
	kubeService := waitFor(s, &corev1.ServiceList{}, "web", "exists", func(*corev1.Service) bool { return true })
	if kubeService.Spec.Ports[0].TargetPort.StrVal != "http" {
		t.Errorf("Service = %+v, want target port http", kubeService.Spec)
	}
	// A manual change to the template is reverted.
	manualEdit := client.RawPatch(types.MergePatchType,
		[]byte(`{"spec":{"template":{"metadata":{"labels":{"ankka.thinkmorestupidless.com/service":"web"}},
			"spec":{"serviceAccountName":"default"}}}}`))
	err := s.admin.Patch(t.Context(), &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Name: "web", Namespace: s.ns}}, manualEdit)
	if err != nil {
		t.Fatal(err)
	}
	s.waitDeployment("web", "reverted", func(d *appsv1.Deployment) bool {
		return d.Spec.Template.Spec.ServiceAccountName == "web" && d.Generation > 2
	})
	// The autoscaler's replica count is preserved.
	scale := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"replicas":3}}`))
	if err := s.admin.Patch(t.Context(), &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Name: "web", Namespace: s.ns}}, scale); err != nil {
		t.Fatal(err)
	}
	s.waitService("web", "three instances", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.ReadyInstances == 3 && st.Lifecycle == v1alpha1.LifecycleReady
	})
	s.applyService("web", nil)
	s.waitDeleted(&corev1.ServiceList{}, "web")
	s.waitDeleted(&autoscalingv2.HorizontalPodAutoscalerList{}, "web")
	s.waitDeployment("web", "one replica", func(d *appsv1.Deployment) bool { return *d.Spec.Replicas == 1 })

	s.applyService("web", func(spec *v1alpha1.AnkkaServiceSpec) { spec.Paused = true })
	st = s.waitService("web", "paused", func(st v1alpha1.AnkkaServiceStatus) bool { return st.Lifecycle == v1alpha1.LifecyclePaused }).Status
	if st.ReadyInstances != 0 {
		t.Errorf("the paused service has %d instances, want 0", st.ReadyInstances)
	}
	s.applyService("web", func(spec *v1alpha1.AnkkaServiceSpec) { spec.Restarts = 1 })
	s.waitReady("web")
	first := get(s, "web", &appsv1.Deployment{}).Spec.Template.Annotations
	s.applyService("web", func(spec *v1alpha1.AnkkaServiceSpec) { spec.Restarts = 2 })
	s.waitDeployment("web", "restarted", func(d *appsv1.Deployment) bool { return !maps.Equal(first, d.Spec.Template.Annotations) })
}

func TestRecreatedServiceRecoversBucketAndSecret(t *testing.T) {
	s := newFixture(t, nil)
	s.prepareProvider()()
	s.startOperator()
	first := s.applyService("reports", withStorage)
	s.waitReady("reports")
	bucket := s.waitRequest("reports-bucket").Status.Outputs["bucket"]
	secret := get(s, "reports-cloud-storage", &corev1.Secret{})
	if err := s.admin.Delete(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	again := s.applyService("reports", withStorage)
	if again.UID == first.UID {
		t.Fatal("the recreated service has the old UID")
	}
	s.waitService("reports", "waiting for its predecessor", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Lifecycle == v1alpha1.LifecycleUpdateInProgress
	})
	st := s.waitReady("reports").Status
	if o := st.ObjectStorage; o.Phase != v1alpha1.PhaseRecovered || !o.Recovered || o.Bucket != bucket {
		t.Errorf("object storage = %+v, want bucket %s Recovered", o, bucket)
	}
	for _, suffix := range []string{"identity", "bucket", "storage-credential"} {
		if c := metav1.GetControllerOf(s.waitRequest("reports-" + suffix)); c.UID != again.UID {
			t.Errorf("request %s is still owned by the deleted service", suffix)
		}
	}
	now := get(s, "reports-cloud-storage", &corev1.Secret{})
	if now.UID != secret.UID || !maps.EqualFunc(now.Data, secret.Data, func(a, b []byte) bool { return string(a) == string(b) }) {
		t.Error("the Secret was replaced or changed")
	}
	if !s.account.Reaches(string(secret.Data["ANKKA_S3_ACCESS_KEY"]), string(secret.Data["ANKKA_S3_SECRET_KEY"]), bucket) {
		t.Error("the credential in the Secret was revoked")
	}
}

// A third of the operator's writes fail, and another third lose their response. Each change must still happen
// exactly once.
func TestServiceConvergesDespiteLostWrites(t *testing.T) {
	s := newFixture(t, func(c *cloud.Settings) { c.ProjectSecrets = true })
	s.prepareProvider()()
	s.audit.faulty = true
	s.startOperator()
	s.applyProject(func(p *v1alpha1.AnkkaProjectSpec) {
		p.Secrets = []v1alpha1.ProjectSecret{{Name: "checkout", Entries: []string{"KEY"}, EntryGeneration: 1}}
	})
	s.applyService("reports", func(spec *v1alpha1.AnkkaServiceSpec) {
		withStorage(spec)
		spec.HTTP = true
		spec.Env = []v1alpha1.EnvVar{{Name: "KEY", SecretName: "checkout", SecretKey: "KEY"}}
	})
	s.waitReady("reports")
	if n := s.issuedCredentials(); n != 1 {
		t.Errorf("%d credentials were issued, want 1", n)
	}
	for _, suffix := range []string{"identity", "bucket", "storage-credential", "secret-access"} {
		if g := s.waitRequest("reports-" + suffix).Generation; g != 1 {
			t.Errorf("request %s has generation %d, want 1", suffix, g)
		}
	}
	if g := get(s, "reports", &appsv1.Deployment{}).Generation; g != 1 {
		t.Errorf("Deployment generation = %d, want 1", g)
	}
	if s.audit.faults == 0 {
		t.Error("no fault was injected")
	}
}

func TestUnacknowledgedRequestIsReportedAfterBound(t *testing.T) {
	s := newFixture(t, func(c *cloud.Settings) { c.AcknowledgementBound = time.Second })
	start := s.prepareProvider()
	s.startOperator()
	s.frozen.Store(new(time.Now()))
	s.applyService("reports", withStorage)
	want := "no provider for " + s.settings.Provider + " has answered"
	waiting := s.waitService("reports", "waiting", func(st v1alpha1.AnkkaServiceStatus) bool { return st.ObjectStorage != nil })
	if waiting.Status.ObjectStorage.Detail == want {
		t.Error("the request is reported as unanswered before the acknowledgement bound")
	}
	s.frozen.Store(nil)
	reported := s.waitService("reports", "reported as unanswered", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.ObjectStorage.Detail == want
	})
	if reported.Status.Lifecycle != v1alpha1.LifecycleUpdateInProgress || reported.Status.Detail != "object storage: "+want {
		t.Errorf("status = %+v, want UpdateInProgress with the unanswered detail", reported.Status)
	}
	stop := start()
	s.waitReady("reports")

	// The bound also applies to later generations, and the instances keep running.
	stop()
	before := get(s, "reports", &appsv1.Deployment{}).Generation
	s.frozen.Store(new(time.Now()))
	s.applyService("reports", func(spec *v1alpha1.AnkkaServiceSpec) {
		withStorage(spec)
		spec.ObjectStorageVersioning = true
	})
	s.waitService("reports", "waiting for generation 2", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.ObjectStorage.Detail == "waiting on the provider for generation 2"
	})
	s.frozen.Store(nil)
	st := s.waitService("reports", "reported as unanswered again",
		func(st v1alpha1.AnkkaServiceStatus) bool { return st.ObjectStorage.Detail == want }).Status
	if st.ReadyInstances != 1 || get(s, "reports", &appsv1.Deployment{}).Generation != before {
		t.Errorf("%d instances are ready, want one that is unchanged", st.ReadyInstances)
	}
	start()
	s.waitReady("reports")
}
