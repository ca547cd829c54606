package adoption

import (
	"slices"
	"strings"
	"testing"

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
