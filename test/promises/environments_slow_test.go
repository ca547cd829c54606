//go:build integration && slow

package promises

import "testing"

func TestEnvironmentInADefaultValueKeepsThePromises(t *testing.T) {
	histories := []string{
		"add a/git/owl objects\nimplicit a/git\napproval a Destructive\ntoggle a/git/owl stateless\napprove a",
		"add a/git/owl objects\nimplicit a/git\nmode a repair\nhand a/git/owl patch",
	}
	s := Start(t, Options{})
	inLanes(func(i int) bool { return i < len(histories) }, func(i int) {
		s.Check(t, "a history with a default value", parse(t, histories[i]), false)
	})
}
