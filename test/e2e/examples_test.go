//go:build integration

package e2e

import (
	"os"
	"strings"
	"testing"
)

func TestTutorialsShowTheirExamplesAsTheyAre(t *testing.T) {
	for example, page := range map[string]string{
		"resource-type/type.yaml":    "first-recipe.md",
		"resource-type/recipe.bicep": "first-recipe.md",
		"stack/before.bicep":         "first-stack.md",
	} {
		source, err := os.ReadFile("../../examples/" + example)
		if err != nil {
			t.Fatal(err)
		}
		tutorial, err := os.ReadFile("../../docs/start/" + page)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(tutorial), string(source)) {
			t.Errorf("%s does not show examples/%s as it is", page, example)
		}
	}
}
