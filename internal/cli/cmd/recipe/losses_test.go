package recipe

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/text/jsonvalue"
)

func TestDroppedParametersIncludeNestedValues(t *testing.T) {
	current, _ := jsonvalue.Decode([]byte(`{"password":null,"volume":{"enabled":true,"size":"1Gi"}}`))
	for text, want := range map[string]string{
		`{}`:                              "password volume",
		`{"PASSWORD":"x","volume":false}`: "",
		`{"password":null,"volume":{"size":"2Gi"}}`: "volume.enabled",
	} {
		next, _ := jsonvalue.Decode([]byte(text))
		if got := strings.Join(droppedParameters(current, next), " "); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
