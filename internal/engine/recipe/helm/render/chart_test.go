package render

import (
	"testing"

	chart "helm.sh/helm/v4/pkg/chart/v2"
)

func TestOutputsAfterTheFirstDocumentAreRefused(t *testing.T) {
	for text, refused := range map[string]bool{
		"values: {host: a}\n---\nsecrets: {password: b}": true,
		"---\nvalues: {host: a}\n---\n":                  false,
		"# There are none.":                              false,
	} {
		c := &chart.Chart{Metadata: &chart.Metadata{Annotations: map[string]string{outputsKey: text}}}
		if got, err := declaredOutputs(c); (err != nil) != refused {
			t.Errorf("%q declares %s, %v; want it refused: %t", text, got, err, refused)
		}
	}
}
