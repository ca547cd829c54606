//go:build integration && slow

package operator

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core/identity"
)

func TestIneligibleDeploymentsReportReason(t *testing.T) {
	s := newFixture(t, nil)
	elsewhere := "elsewhere-" + s.project
	s.create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: elsewhere}})
	s.extraNamespaces = []string{elsewhere}
	s.startOperator()
	bound := newServiceAccount(s.ns, "bound")
	bound.Annotations = map[string]string{"bind.example/to": "something else"}
	s.applyService("reports", withStorage)
	waitFor(s, &corev1.ServiceAccountList{}, "reports", "created", func(*corev1.ServiceAccount) bool { return true })
	s.create(bound, deploymentOf(s.ns, "a.dotted.name", "bound", identityAnnotations))
	// The first requester, by age and by name, is ineligible, which must not block the others.
	s.waitReport("a.dotted.name", reasonBadName)
	s.create(
		deploymentOf(s.ns, "plain", "", identityAnnotations),
		deploymentOf(s.ns, "thief", "reports", identityAnnotations),
		deploymentOf(s.ns, "unsure", "bound", map[string]string{"radapp.io/identity": "perhaps"}),
		deploymentOf(s.ns, "off", "bound", map[string]string{"radapp.io/identity": "true", "radapp.io/enabled": "false"}),
		deploymentOf(s.ns, "conflict", "bound", identityAnnotations),
		deploymentOf(elsewhere, "far", "bound", identityAnnotations))
	s.waitRequest("conflict-identity")
	s.respond("conflict-identity", func(st *v1alpha1.CloudResourceStatus) {
		st.Outputs = map[string]string{"identity": "conflict@cloud", "serviceAccountAnnotations": "bind.example/to=conflict@cloud"}
	})
	for name, reason := range map[string]string{
		"plain": reasonDefaultAccount, "thief": reasonServiceAccountUsed, "unsure": reasonBadValue, "conflict": reasonAccountConflict,
		"a.dotted.name": reasonBadName,
	} {
		r, d := s.waitReport(name, reason)
		if r.Conditions[0].Status != metav1.ConditionFalse || r.Conditions[0].Message == "" || d.Spec.Paused {
			t.Errorf("%s: report = %+v, paused = %v; want False with a message and no pause", name, r, d.Spec.Paused)
		}
	}
	if r, _ := s.waitReport("conflict", reasonAccountConflict); !strings.Contains(r.Conditions[0].Message, "bind.example/to") {
		t.Errorf("message = %q, want it to name the conflicting annotation", r.Conditions[0].Message)
	}
	if got := get(s, "bound", &corev1.ServiceAccount{}).Annotations["bind.example/to"]; got != "something else" {
		t.Errorf("the user's annotation was overwritten with %q", got)
	}
	if got := get(s, "off", &appsv1.Deployment{}).Annotations[identity.AnnotationStatus]; got != "" {
		t.Errorf("an opted-out Deployment has report %q, want none", got)
	}
	other := &fixture{t: t, w: s.w, admin: s.admin, ns: elsewhere}
	other.waitReport("far", reasonNoProject)
	for _, name := range []string{"plain-identity", "thief-identity", "unsure-identity"} {
		s.assertAbsent(&v1alpha1.CloudResource{}, name)
	}
}
