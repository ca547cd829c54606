package abandonment

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// Switch is a connection that a write renames, or leads to another resource.
type Switch struct{ Before, After core.Edge }

// Switches pairs the connections whose targets a write gives up with those that take their place: by name, or else by the type of a
// target that is new to the resource.
func Switches(before, after []core.Edge) (found []Switch) {
	before, after = connections(before), connections(after)
	for _, old := range before {
		i := slices.IndexFunc(after, func(e core.Edge) bool { return e.Name == old.Name })
		if i < 0 {
			i = slices.IndexFunc(after, leadsTo(old.To))
		}
		if i < 0 {
			i = slices.IndexFunc(after, func(e core.Edge) bool {
				return sameType(e.To, old.To) && !slices.ContainsFunc(before, leadsTo(e.To))
			})
		}
		if i >= 0 && (after[i].Name != old.Name || !after[i].To.Equal(old.To)) {
			found = append(found, Switch{old, after[i]})
		}
	}
	return found
}

func connections(edges []core.Edge) []core.Edge {
	edges = slices.DeleteFunc(slices.Clone(edges), func(e core.Edge) bool { return e.Kind != core.EdgeConnection })
	slices.SortFunc(edges, func(a, b core.Edge) int { return strings.Compare(a.Name, b.Name) })
	return edges
}

func leadsTo(id core.ID) func(core.Edge) bool {
	return func(e core.Edge) bool { return e.To.Equal(id) }
}

func sameType(a, b core.ID) bool { return strings.EqualFold(a.Type(), b.Type()) }

// Target is what is known of the resource at one end of a [Switch]. It is zero if that does not exist.
type Target struct {
	State
	Created time.Time
	// HasOwnData is false for an External resource, which represents a server that Radial has not provisioned.
	HasOwnData, External bool
	// InUse means that it was there before the previous write of the switching resource, and that its data is in use.
	InUse bool
}

// HoldsData reports whether leaving the resource leaves data.
func (t Target) HoldsData() bool { return t.HasOwnData || t.External }

// isEmptySince reports whether the resource was created with new volumes after a time. Radial never reads what a volume holds.
func (t Target) isEmptySince(since time.Time) bool {
	return t.HasOwnData && !t.Reused && !t.InUse && t.Created.After(since)
}

// Reconnect records a switch from one target to another.
func (s *State) Reconnect(c Switch, from, to Target, now time.Time) {
	for i, m := range s.Moves {
		if m.Connection == c.Before.Name {
			s.Moves[i].Connection = c.After.Name
		}
	}
	if onlyRenamed := c.Before.To.Equal(c.After.To); onlyRenamed {
		return
	}

	isOwn := func(m Move) bool { return m.Connection == c.After.Name }
	if i := slices.IndexFunc(s.Moves, func(m Move) bool { return isOwn(m) && m.From.Equal(c.After.To) }); i >= 0 {
		// A target that was made anew has a move of its own while its data can be undeleted.
		if !to.isEmptySince(s.Moves[i].Time) || len(to.Moves) > 0 {
			s.Moves = append(s.Moves[:i], slices.DeleteFunc(s.Moves[i:], isOwn)...)
		}
		return
	}

	// A release may have deleted the earlier resource already. It is then taken to have been like its replacement.
	hadData := from.HoldsData() || (from.Created.IsZero() && sameType(c.Before.To, c.After.To))
	targetReportsIt := to.Predecessor.Equal(c.Before.To) && len(to.Stores) > 0
	if hadData && to.isEmptySince(from.Created) && !targetReportsIt && !to.CopiedFrom.Equal(c.Before.To) {
		empty := "volumes"
		if anyOutside(to.Stores) {
			empty = "storage"
		}
		s.add(Move{Time: now, Connection: c.After.Name, From: c.Before.To, Summary: fmt.Sprintf(
			"moves its connection %.63s from the data of %s to the new, empty %s of %s",
			c.After.Name, describe(c.Before.To), empty, describe(c.After.To))})
	}
}

// Disconnect ends the moves of the connections that a resource with the given edges no longer has.
func (s *State) Disconnect(edges []core.Edge) {
	s.Moves = slices.DeleteFunc(s.Moves, func(m Move) bool {
		return m.Connection != "" && !slices.ContainsFunc(edges, func(e core.Edge) bool { return e.Name == m.Connection })
	})
}
