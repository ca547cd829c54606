package scope

import (
	"strings"
	"testing"
)

func TestKubeconfigWhoseAliasesWouldFillTheMemoryIsRefused(t *testing.T) {
	text := "a: &a " + strings.Repeat("x", 100_000) + "\nb: [" + strings.Repeat("*a,", 100) + "]"
	if _, err := ReadKubeconfig([]byte(text), ""); err == nil || !strings.Contains(err.Error(), "aliases add more") {
		t.Errorf("got %v, want the limit of aliases", err)
	}
}
