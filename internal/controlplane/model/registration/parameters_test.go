package registration

import (
	"fmt"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestWholeParametersReplaceTheValuesOfAChart(t *testing.T) {
	type values = map[string]any
	for whole, want := range map[bool]string{false: "map[volume:map[enabled:true size:2]]", true: "map[volume:map[size:2]]"} {
		chart := entry{kind: "kind", fields: values{"kind": "helm", "parameters": values{"volume": values{"enabled": true}}}}
		chart.apply(Proposal{Current: true, WholeParameters: whole, Change: arm.RecipeChange{Parameters: values{"volume": values{"size": 2}}}})

		if got := fmt.Sprint(chart.fields["parameters"]); got != want {
			t.Errorf("whole: %t: got %s, want %s", whole, got, want)
		}
	}
}
