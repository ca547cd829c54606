package abandonment

import (
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
)

func TestACopyEndsOnlyTheMovesFromItsSource(t *testing.T) {
	for name, c := range map[string]struct {
		move           Move
		external, ends bool
	}{
		"from the source":                   {move: Move{From: database("old")}, ends: true},
		"from another resource":             {move: Move{From: database("other")}, external: true},
		"from a server, which is copied":    {external: true, ends: true},
		"from a server, but another source": {},
		"from its own volumes":              {move: Move{Left: stores("data=a")}, external: true},
	} {
		s := State{Moves: []Move{c.move}}
		s.ReceiveCopy(database("old"), c.external, start)
		if ended := len(s.Moves) == 0; ended != c.ends {
			t.Errorf("%s: the move has ended: %t, want %t", name, ended, c.ends)
		}
	}
}

func TestAConnectionThatFollowsACopyAbandonsNothing(t *testing.T) {
	edge := func(to string) core.Edge { return core.Edge{Kind: core.EdgeConnection, Name: "db", To: database(to)} }
	target := Target{State: State{Stores: stores("data=a")}, Created: start.Add(time.Hour), HasOwnData: true}
	leave := func(name string) (s State) {
		s.Reconnect(Switch{edge(name), edge("new")}, Target{Created: start, External: true}, target, start)
		return s
	}
	want := func(when string, s State, moves int) {
		t.Helper()
		if len(s.Moves) != moves {
			t.Errorf("%s: got the moves %v, want %d", when, s.Moves, moves)
		}
	}

	early := leave("old")
	early.FollowCopy(database("old"), database("other"), []core.Edge{edge("new")})
	want("after a copy into another resource", early, 1)
	early.FollowCopy(database("old"), database("new"), []core.Edge{edge("new")})
	want("a switch before the copy", early, 0)

	target.ReceiveCopy(database("old"), true, start)
	want("a switch after the copy", leave("old"), 0)
	want("a switch from another resource", leave("other"), 1)
	target.Observe(stores("data=b"), start)
	want("a switch after the copy's volume was lost", leave("old"), 1)
}

func TestReplacedVolumesLeadToARestore(t *testing.T) {
	for remaining, undeletable := range map[string]bool{"old": true, "another": false} {
		s := State{Stores: []Store{{Name: "shop/data-db", Members: []string{"old"}}}}
		s.Observe([]Store{{Name: "shop/data-db", Members: []string{"new"}}}, time.Now())
		s.NoteLost([]string{remaining})

		got := s.Shown(core.Resource{})[0].Message
		if !strings.Contains(got, "radial backup restore") || strings.Contains(got, "undelete") != undeletable {
			t.Errorf("with the volume %q, got %q", remaining, got)
		}
	}
}
