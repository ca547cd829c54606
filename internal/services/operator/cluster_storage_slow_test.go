//go:build integration && slow

package operator

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/services/cloud"
)

func TestServiceStaysWithItsDataWhenTheProviderChanges(t *testing.T) {
	s := newFixture(t, nil)
	withProvider, without := s.settings, cloud.Settings{Provider: cloud.None}
	restart := func(settings cloud.Settings) {
		s.stop()
		s.settings = settings
		s.startOperator()
	}
	secretOf := func(name string) string {
		return envOf(get(s, name, &appsv1.Deployment{}))[v1alpha1.EntrySecretKey].ValueFrom.SecretKeyRef.Name
	}
	s.startOperator()
	s.applyService("cloud", withStorage)
	s.respondAll("cloud", 1)
	s.waitReady("cloud")

	restart(without)
	s.waitLifecycle("cloud", v1alpha1.LifecycleFailed, "restore the provider")
	s.assertAbsent(&radapp.Recipe{}, "cloud")
	s.applyService("local", withStorage)
	s.provisionRecipe("local")
	s.waitReady("local")

	restart(withProvider)
	s.waitReady("cloud")
	s.applyService("local", func(spec *v1alpha1.AnkkaServiceSpec) { spec.ProvisionObjectStorage, spec.Generation = true, 2 })
	s.waitService("local", "ready again", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Generation == 2 && st.Lifecycle == v1alpha1.LifecycleReady
	})
	s.assertAbsent(&v1alpha1.CloudResource{}, "local-bucket")
	if a, b := secretOf("cloud"), secretOf("local"); a != "cloud-cloud-storage" || b != "local-cluster-storage" {
		t.Errorf("the services have their keys from %s and %s, want those that they started with", a, b)
	}
}
