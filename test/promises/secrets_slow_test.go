//go:build integration && slow

package promises

import "testing"

func TestSecretAddedToAMapOfSettingsKeepsThePromises(t *testing.T) {
	Start(t, Options{}).Check(t, "a history with an added secret", parse(t, "add a/recipe/owl helm\nregister-secret a\nregister a helm"), false)
}
