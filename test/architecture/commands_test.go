package architecture

import "testing"

func TestOnlyTheRootCommandImportsCommands(t *testing.T) {
	for pkg, imported := range imports(t) {
		for _, other := range imported {
			if within(other, "internal/cli/cmd") && pkg != "internal/cli" {
				t.Errorf("%s imports the command %s: move what they share into a package beside internal/cli/cmd", pkg, other)
			}
		}
	}
}
