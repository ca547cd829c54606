package abandonment

import (
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// ReceiveCopy notes that the resource has received the data of a source, and ends its move from there. A move from an existing server
// does not name that server, so a copy of any external source ends it.
func (s *State) ReceiveCopy(source core.ID, external bool, now time.Time) {
	s.CopiedFrom, s.Replaced = source, now
	s.Moves = slices.DeleteFunc(s.Moves, func(m Move) bool {
		leftServer := m.From.IsZero() && (len(m.Left) == 0 || anyOutside(m.Left))
		return m.Connection == "" && (m.Lost || m.From.Equal(source) || (external && leftServer))
	})
}

// FollowCopy ends the moves of the connections that have left the source of a copy, and now lead to its target.
func (s *State) FollowCopy(source, target core.ID, edges []core.Edge) {
	s.Moves = slices.DeleteFunc(s.Moves, func(m Move) bool {
		return m.From.Equal(source) &&
			slices.ContainsFunc(connections(edges), func(e core.Edge) bool { return e.Name == m.Connection && e.To.Equal(target) })
	})
}
