package architecture

import (
	"slices"
	"strings"
	"testing"
)

// A driver that recovery knew by name would hide that the others lose their passwords.
func TestRecoveryImportsNoDriver(t *testing.T) {
	all := imports(t)
	reached := []string{"internal/controlplane/protection/recovery"}
	if len(all[reached[0]]) == 0 {
		t.Fatalf("%s does not exist: update this test", reached[0])
	}

	for i := 0; i < len(reached); i++ {
		for _, other := range all[reached[i]] {
			if isDriver := strings.HasPrefix(other, "internal/engine/recipe/"); isDriver {
				t.Errorf("recovery depends on %s through %s: ask recipe.Driver instead", other, reached[i])
			} else if !slices.Contains(reached, other) {
				reached = append(reached, other)
			}
		}
	}
}
