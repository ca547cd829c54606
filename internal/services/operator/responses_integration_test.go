//go:build integration

package operator

import (
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
)

// No cloud request may be created in either namespace.
func TestObjectsInWrongNamespaceFail(t *testing.T) {
	s := newFixture(t, func(s *cloud.Settings) { s.Backups = true })
	s.extraNamespaces = append(s.extraNamespaces, v1alpha1.Namespace(s.w.Project(t, "other")))
	otherProject := strings.TrimPrefix(s.extraNamespaces[0], v1alpha1.NamespacePrefix)
	s.startOperator()
	s.apply(v1alpha1.AnkkaProjectKind, otherProject, v1alpha1.AnkkaProjectSpec{ProjectID: otherProject, Backups: true},
		&v1alpha1.AnkkaProject{})
	s.apply(v1alpha1.AnkkaServiceKind, "reports", v1alpha1.AnkkaServiceSpec{
		ProjectID: otherProject, ServiceName: "reports", Generation: 1, Image: "registry.example.com/reports:1", ProvisionObjectStorage: true,
	}, &v1alpha1.AnkkaService{})
	waitFor(s, &v1alpha1.AnkkaProjectList{}, otherProject, "Failed", func(p *v1alpha1.AnkkaProject) bool {
		return p.Status.Lifecycle == v1alpha1.LifecycleFailed && strings.Contains(p.Status.Detail, "must be in namespace "+s.extraNamespaces[0])
	})
	s.waitService("reports", "Failed", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Lifecycle == v1alpha1.LifecycleFailed && strings.Contains(st.Detail, "must be in namespace "+s.extraNamespaces[0])
	})
	for _, ns := range []string{s.ns, s.extraNamespaces[0]} {
		var list v1alpha1.CloudResourceList
		if err := s.admin.List(t.Context(), &list, client.InNamespace(ns)); err != nil || len(list.Items) > 0 {
			t.Errorf("namespace %s has %d requests (error %v), want none", ns, len(list.Items), err)
		}
	}
}
