//go:build integration

package operator

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/services/cloud"
)

// answerRecipe writes a Recipe's status as Radial's controller does. test/e2e runs the operator with the real one.
func (s *fixture) answerRecipe(name string, keys []string, conditions ...metav1.Condition) {
	s.t.Helper()
	recipe := waitFor(s, &radapp.RecipeList{}, name, "created", func(*radapp.Recipe) bool { return true })
	before := recipe.DeepCopy()
	for i := range conditions {
		conditions[i].Reason, conditions[i].LastTransitionTime = "Test", metav1.Now()
	}
	recipe.Status = radapp.RecipeStatus{
		ObservedGeneration: recipe.Generation, Conditions: conditions, Secret: &radapp.SecretStatus{Name: recipe.Spec.SecretName, Keys: keys},
	}
	if err := s.admin.Status().Patch(s.t.Context(), recipe, client.MergeFrom(before)); err != nil {
		s.t.Fatal(err)
	}
}

func (s *fixture) provisionRecipe(name string) {
	s.t.Helper()
	s.answerRecipe(name, []string{"accountKey", "accountName", "containerName", "endpoint", "region"},
		metav1.Condition{Type: radapp.ConditionReady, Status: metav1.ConditionTrue})
}

func (s *fixture) waitLifecycle(name string, lifecycle v1alpha1.Lifecycle, detail string) {
	s.t.Helper()
	s.waitService(name, detail, func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Lifecycle == lifecycle && strings.Contains(st.Detail, detail)
	})
}

func TestServiceWaitsForItsBucketInTheCluster(t *testing.T) {
	s := newFixture(t, func(c *cloud.Settings) { *c = cloud.Settings{Provider: cloud.None} })
	taken := &radapp.Recipe{ObjectMeta: metav1.ObjectMeta{Name: "taken", Namespace: s.ns}, Spec: radapp.RecipeSpec{Type: "Test.Data/queues"}}
	if err := s.admin.Create(t.Context(), taken); err != nil {
		t.Fatal(err)
	}
	s.startOperator()
	s.applyService("taken", withStorage)
	s.waitLifecycle("taken", v1alpha1.LifecycleFailed, "a Recipe with this name already exists")
	s.applyService("versions", func(spec *v1alpha1.AnkkaServiceSpec) {
		spec.ProvisionObjectStorage, spec.ObjectStorageVersioning = true, true
	})
	s.waitLifecycle("versions", v1alpha1.LifecycleFailed, "does not support objectStorageVersioning")
	s.assertAbsent(&radapp.Recipe{}, "versions")

	s.applyService("reports", withStorage)
	s.waitLifecycle("reports", v1alpha1.LifecycleUpdateInProgress, "object storage: waiting for Radial's controller")
	s.answerRecipe("reports", nil, metav1.Condition{Type: radapp.ConditionReady, Status: metav1.ConditionFalse, Message: "no volume"},
		metav1.Condition{Type: radapp.ConditionStalled, Status: metav1.ConditionTrue})
	s.waitLifecycle("reports", v1alpha1.LifecycleFailed, "object storage: no volume")
	s.answerRecipe("reports", []string{"endpoint"}, metav1.Condition{Type: radapp.ConditionReady, Status: metav1.ConditionTrue})
	s.waitLifecycle("reports", v1alpha1.LifecycleFailed, "returns no region")
	s.assertAbsent(&appsv1.Deployment{}, "reports")
	s.provisionRecipe("reports")
	if got := s.waitReady("reports").Status.ObjectStorage; got.Phase != v1alpha1.PhaseProvisioned || got.Bucket != s.project+"-reports" {
		t.Errorf("object storage = %+v, want the provisioned bucket", got)
	}
}
