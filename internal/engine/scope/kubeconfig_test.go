package scope_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/scope"
)

func TestKubeconfigWhoseAliasesWouldFillTheMemoryIsRefused(t *testing.T) {
	text := "a: &a " + strings.Repeat("x", 100_000) + "\nb: [" + strings.Repeat("*a,", 100) + "]"
	if _, err := scope.ReadKubeconfig([]byte(text), ""); err == nil || !strings.Contains(err.Error(), "aliases add more") {
		t.Errorf("got %v, want the limit of aliases", err)
	}
}
