package adoption

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAVariableOfTheContainersOwnIsNotDerived(t *testing.T) {
	const name = "CONNECTION_REDIS_TLS"
	d := deployment(connect("redis", "db"))
	needs := func(env ...corev1.EnvVar) bool {
		d.Spec.Template.Spec.Containers[0].Env = env
		return needsVariable(d.Name, workload.ParseIntent(d.Annotations), &d.Spec.Template, name)
	}

	reference := corev1.EnvVar{Name: "TLS", Value: "$(" + name + ")"}
	if needs() || !needs(reference) || needs(corev1.EnvVar{Name: name, Value: "true"}, reference) {
		t.Error("want the variable only for a reference that nothing else answers")
	}
}

func TestValuesThatNoProcessAcceptsAreSkipped(t *testing.T) {
	longest := strings.Repeat("x", 128<<10-len("A=\x00"))
	d := deployment(connect("redis", "db"))
	inj := planVariables(d.Name, workload.ParseIntent(d.Annotations), &d.Spec.Template,
		map[string]string{"A": longest, "B": longest + "x", "C": "a\x00b"}, newHash)
	var rep report
	rep.addInjectionProblems(inj)
	if !slices.Equal(inj.Variables["web"], []string{"A"}) || len(inj.Skipped) != 2 ||
		meta.FindStatusCondition(rep.warnings, radapp.ConditionVariablesSkipped) == nil {
		t.Errorf("got variables %v and warnings %v, want only A and a warning", inj.Variables, rep.warnings)
	}
}
