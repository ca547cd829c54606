package doctor

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
)

func TestPodsWithTwoBudgetsAreNamed(t *testing.T) {
	budget := func(name, owner string, selector *metav1.LabelSelector) *policyv1.PodDisruptionBudget {
		metadata := metav1.ObjectMeta{Name: name, Annotations: map[string]string{radapp.AnnotationOwner: owner}}
		return &policyv1.PodDisruptionBudget{ObjectMeta: metadata, Spec: policyv1.PodDisruptionBudgetSpec{Selector: selector}}
	}
	app := func(name string) *metav1.LabelSelector {
		return &metav1.LabelSelector{MatchLabels: map[string]string{"app": name}}
	}
	pod := func(name, of string, phase corev1.PodPhase) *corev1.Pod {
		return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: app(of).MatchLabels}, Status: corev1.PodStatus{Phase: phase}}
	}
	pods := []*corev1.Pod{
		pod("db-0", "db", corev1.PodRunning), pod("db-1", "db", corev1.PodRunning), pod("db-done", "db", corev1.PodSucceeded),
		pod("web-1", "web", corev1.PodRunning),
	}
	db, web := budget("db", "/resource", app("db")), budget("web", "", app("web"))
	all := budget("all", "", &metav1.LabelSelector{})

	for name, c := range map[string]struct {
		budgets       []*policyv1.PodDisruptionBudget
		finding, note string
	}{
		"one for each":              {budgets: []*policyv1.PodDisruptionBudget{db, web}},
		"one without a selector":    {budgets: []*policyv1.PodDisruptionBudget{db, budget("none", "", nil)}},
		"one for the namespace":     {budgets: []*policyv1.PodDisruptionBudget{all, db}, finding: "the pods db-0, db-1, because"},
		"two that are not Radial's": {budgets: []*policyv1.PodDisruptionBudget{all, web}, note: "the pod web-1, because"},
	} {
		e := &examination{}
		e.reportOverlaps("shop", c.budgets, pods)
		var findings string
		for _, f := range e.report.Findings {
			findings += f.Cause
		}
		for got, want := range map[string]string{"finding:" + findings: c.finding, "note:" + strings.Join(e.report.Notes, ""): c.note} {
			if strings.HasSuffix(got, ":") != (want == "") || !strings.Contains(got, want) {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
	}
}
