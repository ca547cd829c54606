package abandonment

import (
	"fmt"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// unusedFor is the age after which data counts as used in any case, because a client may reach it without Radial.
const unusedFor = time.Hour

// IsUnused reports whether leaving the data of the resource loses nothing that a workload has written.
func (s State) IsUnused(now time.Time) bool {
	return s.Unused && !s.Reused && s.CopiedFrom.IsZero() && (s.Since.IsZero() || now.Sub(s.Since) < unusedFor)
}

// NoteUser notes that a workload has connected to the resource. The zero id means workloads that Radial does not know.
func (s *State) NoteUser(user core.ID) {
	if s.Unused {
		s.Unused, s.OnlyUser = false, user
	} else if !s.OnlyUser.Equal(user) {
		s.OnlyUser = core.ID{}
	}
}

// Run is what a successful run has left a resource with.
type Run struct {
	Time   time.Time
	Stores []Store
	// Database is the name that clients get, and EarlierDatabase the one that they had. Both may be empty.
	Database, EarlierDatabase string
	// Unused means that no workload has used the earlier data.
	Unused bool
	// First means that no earlier run of the resource has succeeded.
	First bool
	// KeepsData asks for a move for all data that is left, and Returned says that the run has brought some back.
	KeepsData, Returned bool
}

// ObserveRun is [State.Observe] with all that a run knows. It reports whether empty stores have taken the place of unused data, which
// makes no move.
func (s *State) ObserveRun(r Run) (leftUnused bool) {
	before := *s
	before.Moves = slices.Clone(s.Moves)
	leftUnused, s.SucceedsUnused = s.SucceedsUnused, false
	if r.Unused && len(s.Moves) == 0 && !Overlap(before.Stores, r.Stores) {
		leftUnused = leftUnused || len(s.Stores) > 0
		s.Stores = nil
	}

	s.Observe(r.Stores, r.Time)
	if s.Since.IsZero() && len(s.Stores) > 0 {
		s.Since = r.Time
	}
	if r.KeepsData && !r.Unused {
		s.reportAllLeft(before, r)
	}
	s.observeDatabase(r, len(notIn(before.Stores, s.Stores)) == 0 && Overlap(before.Stores, s.Stores))
	return leftUnused && slices.ContainsFunc(r.Stores, func(store Store) bool { return !store.Filled })
}

// reportAllLeft completes the moves where they keep data from expiring. [State.Observe] follows only the first data that was left, and
// takes any other that arrives for its restoration.
func (s *State) reportAllLeft(before State, r Run) {
	returned := r.Returned || slices.ContainsFunc(before.Moves, func(m Move) bool { return Overlap(m.Left, r.Stores) })
	if returned {
		added := slices.DeleteFunc(s.Moves, func(m Move) bool { return !m.Time.Equal(r.Time) })
		s.Moves = append(slices.DeleteFunc(before.Moves, func(m Move) bool { return m.isUndoneBy(s.Stores) }), added...)
	}

	gone, arrived := notIn(before.Stores, s.Stores), notIn(s.Stores, before.Stores)
	for _, m := range s.Moves {
		gone = notIn(gone, m.Left)
	}
	switch origin := before.Origin; {
	case returned && origin != nil && !origin.Resource.IsZero():
		s.add(Move{Time: r.Time, Summary: summarizeReturn(origin.describe()), From: origin.Resource, Displaced: true})
		s.Replaces = origin.Resource
	case r.First, len(gone) == 0:
	case returned:
		s.add(Move{Time: r.Time, Summary: summarizeReturn(describeData(gone)), Left: gone, Displaced: true})
	case slices.ContainsFunc(arrived, func(store Store) bool { return !store.Filled }):
		s.add(Move{Time: r.Time, Summary: summarizeStores(gone, arrived), Left: gone, To: namesOf(arrived)})
	}
}

// notIn returns the stores with data that none of some others has.
func notIn(stores, others []Store) []Store {
	return slices.DeleteFunc(slices.Clone(stores), func(s Store) bool { return len(s.Members) == 0 || s.isIn(others) })
}

// isUndoneBy reports whether some stores have all the data that a move has left within its resource.
func (m Move) isUndoneBy(stores []Store) bool {
	return len(m.Left) > 0 && len(notIn(m.Left, stores)) == 0
}

// IsBackIn reports whether a resource that is requested has the data again which a move has left. A hold is stored while the resource
// still lists the lost data.
func (m Move) IsBackIn(r core.Resource) bool {
	if m.Held {
		return false
	}
	data := Of(r)
	return m.isUndoneBy(data.Stores) || (m.From.Equal(r.ID) && (data.Reused || r.SystemData.CreatedAt.Before(m.Time)))
}

func summarizeReturn(from string) string {
	return "moves back to its earlier data, and away from " + from
}

// observeDatabase follows the name of the database. Another one on the same server is taken to be empty, unless a move has left it.
func (s *State) observeDatabase(r Run, sameServer bool) {
	if r.Database == r.EarlierDatabase || r.Database == "" || r.EarlierDatabase == "" {
		return
	}

	s.Replaced = r.Time
	if i := slices.IndexFunc(s.Moves, func(m Move) bool { return m.Database == r.Database }); i >= 0 {
		s.Moves = append(s.Moves[:i], slices.DeleteFunc(s.Moves[i:], func(m Move) bool { return m.Database != "" })...)
	} else if sameServer && !r.Unused {
		summary := fmt.Sprintf("moves from its database %.63q to %.63q, which starts empty", r.EarlierDatabase, r.Database)
		s.add(Move{Time: r.Time, Summary: summary, Database: r.EarlierDatabase})
	}
}

// NoteEmptied adds a move for the objects outside the cluster that a run makes anew without their data.
func (s *State) NoteEmptied(objects []string, now time.Time) {
	summary := "moves to a new, empty " + list(objects) + ", in the place of one that was replaced or had vanished"
	if len(objects) > 0 && !slices.ContainsFunc(s.Moves, func(m Move) bool { return m.Summary == summary }) {
		s.add(Move{Time: now, Summary: summary, Lost: true})
	}
}

// Overlap reports whether two lists of stores share data.
func Overlap(a, b []Store) bool {
	return slices.ContainsFunc(a, func(s Store) bool { return s.isIn(b) })
}

// HasLeft reports whether a move has left a store with one of some members.
func (m Move) HasLeft(members []string) bool {
	return len(members) > 0 && Store{Members: members}.isIn(m.Left)
}
