package cli

import (
	"slices"
	"testing"

	"github.com/radial-project/radial/internal/cli/cmdutil"
)

func TestCompletionDropsNamesThatAShellCouldInterpret(t *testing.T) {
	all := []string{"web\tPUT web: Failed", "web2\t\x1b[2J", "web\n:0", "web\x1b[2J", "web$(id)", "web`id`", "web;id", "web x", "Web3", "db"}
	if got, want := cmdutil.MatchCandidates(all, "we"), []string{"Web3", "web\tPUT web: Failed", "web2"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
