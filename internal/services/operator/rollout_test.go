//go:build integration

package operator

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// merge patches the object named reports.
func (s *fixture) merge(o client.Object, patch string) {
	s.t.Helper()
	if err := s.admin.Patch(s.t.Context(), get(s, "reports", o), client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
		s.t.Fatal(err)
	}
}

// waitDetail waits until the service named reports has the text in its detail.
func (s *fixture) waitDetail(text string) v1alpha1.AnkkaServiceStatus {
	s.t.Helper()
	return s.waitService("reports", text, func(st v1alpha1.AnkkaServiceStatus) bool { return strings.Contains(st.Detail, text) }).Status
}

func TestStatusNamesForeignOrDeletedSecret(t *testing.T) {
	s := newFixture(t, nil)
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: "reports-cloud-storage"}}
	if err := s.admin.Create(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	s.prepareProvider()()
	s.startOperator()
	s.applyService("reports", withStorage)
	st := s.waitDetail("Secret reports-cloud-storage holds no credential")
	if c := st.StorageCredential; c.Phase != v1alpha1.PhaseReady || c.Detail == "" || st.ObjectStorage.Detail != c.Detail {
		t.Errorf("credential = %+v, storage = %+v; want Ready with the same warning in both", c, st.ObjectStorage)
	}
	s.merge(&v1alpha1.AnkkaService{}, `{"spec":{"storageCredentialGeneration":2}}`)
	if got := s.waitReady("reports").Status.Detail; got != "" {
		t.Errorf("detail after a rotation = %q, want none", got)
	}
	if err := s.admin.Delete(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	s.waitDetail("was deleted, so new instances cannot start")
}

func TestOnlyAChangedBindingReplacesInstances(t *testing.T) {
	for name, duringUpgrade := range map[string]bool{"changed after an upgrade": false, "changed during an upgrade": true} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, nil)
			s.startOperator()
			s.applyService("reports", withStorage)
			s.respondAll("reports", 1)
			s.waitReady("reports")
			s.stop()
			// An earlier release recorded no binding.
			s.merge(&appsv1.Deployment{}, `{"metadata":{"annotations":{"`+annotationFirstBinding+`":null}}}`)
			if !duringUpgrade {
				s.startOperator()
				d := s.waitDeployment("reports", "recorded", func(d *appsv1.Deployment) bool { return d.Annotations[annotationFirstBinding] != "" })
				if diff := cmp.Diff(map[string]string{v1alpha1.AnnotationCredentialGeneration: "1"}, d.Spec.Template.Annotations); diff != "" {
					t.Errorf("the upgrade changed the pod template: %s", diff)
				}
			}
			s.respond("reports-identity", func(st *v1alpha1.CloudResourceStatus) {
				st.Outputs["serviceAccountAnnotations"] = "bind.example/to=another"
			})
			if duringUpgrade {
				s.startOperator()
			}
			s.waitDeployment("reports", "replaced", func(d *appsv1.Deployment) bool { return d.Spec.Template.Annotations[annotationBinding] != "" })
		})
	}
}
