//go:build integration

package operator

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/services/cloud"
)

func deploymentOf(namespace, name, account string, annotations map[string]string) *appsv1.Deployment {
	l := map[string]string{"app": name}
	return &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: namespace, Annotations: annotations},
		Spec: appsv1.DeploymentSpec{
			Selector: &metav1.LabelSelector{MatchLabels: l},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: l}, Spec: corev1.PodSpec{
				ServiceAccountName: account, Containers: []corev1.Container{{Name: "main", Image: "registry.example.com/app:1"}}}},
		},
	}
}

var identityAnnotations = map[string]string{"radapp.io/enabled": "true", "radapp.io/identity": "true"}

// waitReport waits until a Deployment's report has the reason.
func (s *fixture) waitReport(name, reason string) (identity.Report, *appsv1.Deployment) {
	s.t.Helper()
	var r identity.Report
	d := s.waitDeployment(name, "reported "+reason, func(d *appsv1.Deployment) bool {
		r = identity.ParseReport(d.Annotations)
		return len(r.Conditions) == 1 && r.Conditions[0].Reason == reason
	})
	return r, d
}

func (s *fixture) create(objects ...client.Object) {
	s.t.Helper()
	for _, o := range objects {
		if err := s.admin.Create(s.t.Context(), o); err != nil {
			s.t.Fatal(err)
		}
	}
}

func newServiceAccount(namespace, name string) *corev1.ServiceAccount {
	return &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: namespace}}
}

func TestAdoptedDeploymentGetsAnIdentity(t *testing.T) {
	s := newFixture(t, nil)
	s.prepareProvider()()
	s.startOperator()
	web := deploymentOf(s.ns, "web", "runner", identityAnnotations)
	s.create(web)
	s.waitReport("web", reasonAccountNotFound)
	s.create(newServiceAccount(s.ns, "runner"))
	r, d := s.waitReport("web", reasonReady)
	request := s.waitRequest("web-identity")
	if d := cmp.Diff(map[string]string{"serviceAccount": "runner"}, request.Spec.Parameters); d != "" ||
		request.Spec.Subject != (v1alpha1.Subject{Project: s.project, Service: "web"}) {
		t.Errorf("subject = %+v, want service web; parameters (-want +got):\n%s", request.Spec.Subject, d)
	}
	if o := metav1.GetControllerOf(request); o == nil || o.Kind != "Deployment" || o.UID != d.UID {
		t.Errorf("request owner = %+v, want the Deployment", o)
	}
	if r.Identity != request.Status.Outputs["identity"] || r.Conditions[0].Status != metav1.ConditionTrue {
		t.Errorf("report = %+v, want True with the provider's identity", r)
	}
	if d := cmp.Diff(map[string]string{"scripted.example/identity": "runner"},
		get(s, "runner", &corev1.ServiceAccount{}).Annotations); d != "" {
		t.Errorf("ServiceAccount annotations (-want +got):\n%s", d)
	}
	// The Deployment is neither paused nor otherwise changed.
	if diff := cmp.Diff(web.Spec, d.Spec); diff != "" {
		t.Error(diff)
	}
	// A second Deployment with the same ServiceAccount shares the identity.
	s.create(deploymentOf(s.ns, "worker", "runner", identityAnnotations))
	if r, _ := s.waitReport("worker", reasonShared); r.Identity == "" || r.Conditions[0].Status != metav1.ConditionTrue {
		t.Errorf("report = %+v, want True with the shared identity", r)
	}
	s.assertAbsent(&v1alpha1.CloudResource{}, "worker-identity")
	// A service with the Deployment's name is rejected.
	s.applyService("web", withStorage)
	s.waitService("web", "refused", func(st v1alpha1.AnkkaServiceStatus) bool { return st.Lifecycle == v1alpha1.LifecycleFailed })
	if o := metav1.GetControllerOf(s.waitRequest("web-identity")); o.Kind != "Deployment" {
		t.Errorf("request owner = %+v, want the Deployment", o)
	}
	s.waitReport("web", reasonServiceHasName)
	if err := s.admin.Delete(t.Context(), get(s, "web", &v1alpha1.AnkkaService{})); err != nil {
		t.Fatal(err)
	}
	s.waitReport("web", reasonReady)
	// Removing the annotation removes the binding and the report.
	if err := s.admin.Delete(t.Context(), get(s, "worker", &appsv1.Deployment{})); err != nil {
		t.Fatal(err)
	}
	no := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"radapp.io/identity":null}}}`))
	if err := s.admin.Patch(t.Context(), d.DeepCopy(), no); err != nil {
		t.Fatal(err)
	}
	s.waitDeployment("web", "not reported", func(d *appsv1.Deployment) bool { return d.Annotations[identity.AnnotationStatus] == "" })
	waitFor(s, &corev1.ServiceAccountList{}, "runner", "not bound", func(a *corev1.ServiceAccount) bool { return len(a.Annotations) == 0 })
}

func TestNoIdentityWithoutAProvider(t *testing.T) {
	s := newFixture(t, func(c *cloud.Settings) { *c = cloud.Settings{Provider: cloud.None} })
	s.create(newServiceAccount(s.ns, "runner"), deploymentOf(s.ns, "web", "runner", identityAnnotations))
	s.startOperator()
	r, d := s.waitReport("web", reasonNoProvider)
	if r.Conditions[0].Status != metav1.ConditionFalse || d.Spec.Paused {
		t.Errorf("report = %+v, want False and an unpaused Deployment", r)
	}
	s.assertAbsent(&v1alpha1.CloudResource{}, "web-identity")
}
