//go:build integration && slow

package promises

import "testing"

func TestSecretAddedToAMapOfSettingsKeepsThePromises(t *testing.T) {
	history := parse(t, "add a/recipe/owl helm\nregister-secret a\nregister a helm")
	Start(t, Options{}).Check(t, "a history with an added secret", history, false)
}
