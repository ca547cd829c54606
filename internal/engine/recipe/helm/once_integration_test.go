//go:build integration

package helm

import (
	"fmt"
	"strings"
	"testing"
)

func TestTextThatHelmDoesNotReadRemovesNothing(t *testing.T) {
	t.Parallel()
	const object = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: %s}\n"
	f := newFixture(t, map[string]string{"templates/a.yaml": fmt.Sprintf(object+"{{ .Values.rest }}\n", "a")})
	second := fmt.Sprintf(object, "b")
	for _, c := range []struct {
		rest    string
		objects int
		warns   bool
	}{
		{"...\n---\n" + second, 2, false},
		{"...\n" + second, 2, true},
		{second, 2, true},
		{"...\n# Nothing follows.", 1, false},
	} {
		f.set("rest", c.rest)
		warnings := fmt.Sprint(f.deploy().Warnings)
		if got := f.objects(); len(got) != c.objects || strings.Contains(warnings, "templates/a.yaml") != c.warns {
			t.Errorf("%q leaves %v with the warnings %s, want %d objects and a warning: %t", c.rest, got, warnings, c.objects, c.warns)
		}
	}
}
