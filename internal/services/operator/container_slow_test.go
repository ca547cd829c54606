//go:build integration && slow

package operator

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
)

// The reason appears on the Deployment and in later operations of the container. The rollout is not held.
func TestRenderedContainerReportsUnavailableIdentity(t *testing.T) {
	t.Run("no provider", func(t *testing.T) {
		s := newFixture(t, func(c *cloud.Settings) { *c = cloud.Settings{Provider: cloud.None} })
		s.startOperator()
		r := s.startControlPlane()
		r.put("web", `{"identity":{"kind":"systemAssigned"}}`)
		if _, d := s.waitReport("web", reasonNoProvider); d.Spec.Paused || d.Status.ReadyReplicas != 1 {
			t.Errorf("paused = %v, ready = %d; want one running replica", d.Spec.Paused, d.Status.ReadyReplicas)
		}
		// The report now exists, so the next operation includes it.
		if reported := r.put("web", `{"identity":{"kind":"systemAssigned"}}`); !strings.Contains(reported, reasonNoProvider) {
			t.Errorf("warnings = %q, want NoCloudProvider", reported)
		}
		s.assertAbsent(&v1alpha1.CloudResource{}, "web-identity")
	})
	t.Run("no project", func(t *testing.T) {
		s := newFixture(t, nil)
		elsewhere := "elsewhere-" + s.project
		s.create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: elsewhere}})
		s.extraNamespaces = []string{elsewhere}
		s.startOperator()
		r := s.startControlPlane()
		r.put("web", `{"identity":{"kind":"systemAssigned"},"extensions":[{"kind":"kubernetesNamespace","namespace":"`+elsewhere+`"}]}`)
		other := &fixture{t: t, w: s.w, admin: s.admin, ns: elsewhere}
		if report, d := other.waitReport("web", reasonNoProject); d.Spec.Paused || report.Identity != "" {
			t.Errorf("report = %+v, paused = %v; want no identity and no pause", report, d.Spec.Paused)
		}
		other.assertAbsent(&v1alpha1.CloudResource{}, "web-identity")
	})
}
