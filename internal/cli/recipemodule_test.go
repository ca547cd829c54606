package cli

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/cli/recipesource"
)

func TestModuleAddressIsCheckedBeforeItIsRegistered(t *testing.T) {
	dir := t.TempDir()
	for path, want := range map[string]string{
		dir: "file://" + dir, ".": "file:///", "acme/redis/kubernetes": "acme/redis/kubernetes", "./missing": "not a directory",
		"registry.example.com/redis:1": "oci://", "git::https://user:hunter2@example.com/redis": "contains a password",
	} {
		got, err := recipesource.RegisteredPath("terraform", path)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}
