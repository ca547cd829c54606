//go:build integration && slow

package operator

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

func TestCredentialInUseOutlivesItsGrace(t *testing.T) {
	for name, release := range map[string]func(*fixture){
		"until the rollout resumes":   func(s *fixture) { s.merge(&appsv1.Deployment{}, `{"spec":{"paused":false}}`) },
		"until the service is paused": func(s *fixture) { s.merge(&v1alpha1.AnkkaService{}, `{"spec":{"paused":true}}`) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, nil)
			s.prepareProvider()()
			s.startOperator()
			s.applyService("reports", withStorage)
			s.waitReady("reports")
			s.merge(&appsv1.Deployment{}, `{"spec":{"paused":true}}`)
			s.merge(&v1alpha1.AnkkaService{}, `{"spec":{"storageCredentialGeneration":2}}`)
			s.waitDetail("generation 1 instead of 2")
			s.waitDetail("rollout resume")
			waitFor(s, &v1alpha1.CloudResourceList{}, "reports-storage-credential", "checked after the grace", func(r *v1alpha1.CloudResource) bool {
				return r.Status.CheckedAt.After(r.Status.CredentialReportedAt.Add(2 * s.settings.RotationGrace))
			})
			if live := s.account.Live(s.project); len(live) != 2 {
				t.Fatalf("live credentials are %v, want the old and the new one", live)
			}
			release(s)
			waitFor(s, &v1alpha1.CloudResourceList{}, "reports-storage-credential", "without the old credential",
				func(r *v1alpha1.CloudResource) bool {
					return len(r.Status.Credentials) == 1
				})
		})
	}
}
