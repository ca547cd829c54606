package abandonment

import (
	"fmt"
	"slices"
	"time"
)

// unusedFor is the age after which data counts as used in any case, because a client may reach it without Radial.
const unusedFor = time.Hour

// IsUnused reports whether leaving the data of the resource loses nothing that a workload has written.
func (s State) IsUnused(now time.Time) bool {
	return s.Unused && !s.Reused && s.CopiedFrom.IsZero() && (s.Since.IsZero() || now.Sub(s.Since) < unusedFor)
}

// Run is what a successful run has left a resource with.
type Run struct {
	Time   time.Time
	Stores []Store
	// Database is the name that clients get, and EarlierDatabase the one that they had. Both may be empty.
	Database, EarlierDatabase string
	// Unused means that no workload has used the earlier data.
	Unused bool
	// KeepsDisplaced asks for a move if data has made way for earlier data, and Returned says that the run has brought some back.
	KeepsDisplaced, Returned bool
}

// ObserveRun is [State.Observe] with all that a run knows.
func (s *State) ObserveRun(r Run) {
	before := s.Stores
	returned := r.Returned || slices.ContainsFunc(s.Moves, func(m Move) bool { return Overlap(m.Left, r.Stores) })
	if r.Unused && len(s.Moves) == 0 && !Overlap(before, r.Stores) {
		s.Stores = nil
	}

	s.Observe(r.Stores, r.Time)
	if s.Since.IsZero() && len(s.Stores) > 0 {
		s.Since = r.Time
	}

	gone := slices.DeleteFunc(slices.Clone(before), func(store Store) bool { return len(store.Members) == 0 || store.isIn(s.Stores) })
	reported := slices.ContainsFunc(s.Moves, func(m Move) bool { return Overlap(m.Left, gone) })
	if r.KeepsDisplaced && returned && len(gone) > 0 && !reported && !r.Unused {
		s.add(Move{Time: r.Time, Summary: summarizeReturn(describeData(gone)), Left: gone, Displaced: true})
	}
	s.observeDatabase(r, len(gone) == 0 && Overlap(before, s.Stores))
}

func summarizeReturn(from string) string {
	return "moves back to its earlier data, and away from " + from
}

// observeDatabase follows the name of the database. Another one on the same server is taken to be empty, unless a move has left it.
func (s *State) observeDatabase(r Run, sameServer bool) {
	if r.Database == r.EarlierDatabase || r.Database == "" || r.EarlierDatabase == "" {
		return
	}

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
