package architecture

import (
	"slices"
	"testing"
)

// The list says what is allowed, so that a new package for templates or for a cloud is refused too.
func TestApplierDependsOnNoTemplateAndNoCloud(t *testing.T) {
	const applier = "internal/engine/applier"
	engine := []string{"internal/engine/change", "internal/engine/extension", "internal/engine/extensionid"}

	all := imports(t)
	if len(all[applier]) == 0 {
		t.Fatalf("%s does not exist: update this test", applier)
	}

	reached := []string{applier}
	for i := 0; i < len(reached); i++ {
		for _, other := range all[reached[i]] {
			allowed := slices.Contains(engine, other) || within(other, "internal/core", "internal/product", "internal/runtime", "internal/text")
			forbidden := within(other, "internal", "github.com/Azure", "github.com/AzureAD") && !allowed

			if forbidden {
				t.Errorf("the applier depends on %s through %s: let a Target, the Cloud or a Source supply what it needs", other, reached[i])
			} else if !slices.Contains(reached, other) {
				reached = append(reached, other)
			}
		}
	}
}
