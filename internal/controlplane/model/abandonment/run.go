package abandonment

import (
	"fmt"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// runSucceeded compares the stores and the database after a run with those from before it.
func (s *State) runSucceeded(e RunSucceeded) {
	s.prepareRun(e)
	before := *s
	before.switches = s.Switches()
	unused := s.wasUnused(e)

	s.succeedsUnused = false
	if s.dropsUnused(e) {
		s.stores = nil
	}
	s.noteFresh(e)
	s.observe(e.Stores, e.Time)
	if s.since.IsZero() && len(s.stores) > 0 {
		s.since = e.Time
	}
	if e.KeepsData && !unused {
		s.reportAllLeft(before, e)
	}

	if before.origin == nil { // Otherwise the earlier database was that of another server.
		sameServer := len(notIn(before.stores, s.stores)) == 0 && Overlap(before.stores, s.stores)
		s.observeDatabase(e.EarlierDatabase, e.Database, sameServer && !unused, e.Time)
	}
	if e.LostInRebuild {
		s.noteLost(nil)
	}
	for i, sw := range s.switches {
		if e.Approved && sw.Time.Equal(e.Time) {
			s.switches[i].Approved = true
		}
	}

	if e.Consented || s.consented {
		s.acceptSwitchesOfRun(e.Time)
	}

	switch {
	case !e.KeepsData:
	case e.KeptHold != nil:
		s.hold(*e.KeptHold)
	case e.Restorable && len(s.emptied(before.stores)) > 0:
		s.holdIfLost(before.stores, e.Remaining, e.LastBackup, e.Time)
	}
}

// prepareRun completes the state with what a run has learned about the time before it.
func (s *State) prepareRun(e RunSucceeded) {
	if e.Addresses != nil {
		s.addresses = e.Addresses
	}
	if e.EarlierTeam {
		s.stores, s.switches = nil, nil
	} else {
		s.stores = s.storesOr(e.Recorded)
	}
	s.stores = append(s.stores, e.Unobserved...)

	for _, user := range e.Users {
		s.noteUser(user)
	}
}

// wasUnused reports whether no workload has used the data from before a run.
func (s State) wasUnused(e RunSucceeded) bool {
	undoesSwitch := e.KeepsData && e.Undeletion && len(s.switches) > 0 // What it displaces is reported.
	return !e.First && !undoesSwitch && !e.HadBackups && s.IsUnused(e.Time)
}

// dropsUnused reports whether a run leaves all stores of the resource, and that makes no switch because they are unused.
func (s State) dropsUnused(e RunSucceeded) bool {
	return s.wasUnused(e) && len(s.switches) == 0 && !Overlap(s.stores, e.Stores)
}

// StartsAnew reports whether the resource had stores before a run, and has none of their data after it.
func (e RunSucceeded) StartsAnew(before State) bool {
	earlier := before.storesOr(e.Recorded)
	return len(earlier) > 0 && !Overlap(earlier, e.Stores)
}

// LeavesUnused reports whether a run puts empty stores in the place of unused data, which makes no switch.
func (e RunSucceeded) LeavesUnused(before State) bool {
	before.prepareRun(e)
	leaves := before.succeedsUnused || (before.dropsUnused(e) && len(before.stores) > 0)
	return leaves && slices.ContainsFunc(e.Stores, func(store Store) bool { return !store.Filled })
}

// EmptiesVolumes reports whether a run gives the name of a store in the cluster to an empty one. Its data may then be lost.
func (e RunSucceeded) EmptiesVolumes(before State) bool {
	after := Next(before, e)
	before.prepareRun(e)
	return len(after.emptied(before.stores)) > 0
}

// reportAllLeft completes the switches where they keep data from expiring. [State.observe] follows only the first data that was left, and
// takes any other that arrives for its restoration.
func (s *State) reportAllLeft(before State, e RunSucceeded) {
	returned := e.Returned || slices.ContainsFunc(before.switches, func(sw Switch) bool { return Overlap(sw.Left, e.Stores) })
	if returned {
		added := slices.DeleteFunc(s.switches, func(sw Switch) bool { return !sw.Time.Equal(e.Time) })
		s.switches = append(slices.DeleteFunc(before.switches, func(sw Switch) bool { return sw.isUndoneBy(s.stores) }), added...)
	}

	gone, arrived := notIn(before.stores, s.stores), notIn(s.stores, before.stores)
	for _, sw := range s.switches {
		gone = notIn(gone, sw.Left)
	}
	switch origin := before.origin; {
	case returned && origin != nil && !origin.Resource.IsZero():
		s.add(Switch{Time: e.Time, Summary: summarizeReturn(origin.describe()), From: origin.Resource, Displaced: true})
		s.replaces = origin.Resource
	case e.First, len(gone) == 0:
	case returned:
		s.add(Switch{Time: e.Time, Summary: summarizeReturn(describeData(gone)), Left: gone, Displaced: true})
	case slices.ContainsFunc(arrived, func(store Store) bool { return !store.Filled }):
		s.add(Switch{Time: e.Time, Summary: summarizeStores(gone, arrived), Left: gone, To: namesOf(arrived)})
	}
}

// notIn returns the stores with data that none of some others has.
func notIn(stores, others []Store) []Store {
	return slices.DeleteFunc(slices.Clone(stores), func(s Store) bool { return len(s.Members) == 0 || s.isIn(others) })
}

// isUndoneBy reports whether some stores have all the data that a switch has left within its resource.
func (sw Switch) isUndoneBy(stores []Store) bool {
	return len(sw.Left) > 0 && len(notIn(sw.Left, stores)) == 0
}

// IsBackIn reports whether a resource that is requested has the data again which a switch has left. A hold is stored while the resource
// still lists the lost data.
func (sw Switch) IsBackIn(r core.Resource, data State) bool {
	if sw.Held {
		return false
	}
	return sw.isUndoneBy(data.stores) || (sw.From.Equal(r.ID) && (data.reused || r.SystemData.CreatedAt.Before(sw.Time)))
}

func summarizeReturn(from string) string {
	return "moves back to its earlier data, and away from " + from
}

// observeDatabase follows the name of the database. Another one is taken to be empty, unless a switch has left it. leavesData says that the
// server is the same, and that its data is in use.
func (s *State) observeDatabase(earlier, next string, leavesData bool, now time.Time) {
	if next == earlier || next == "" || earlier == "" {
		return
	}

	s.replaced = now
	if i := slices.IndexFunc(s.switches, func(sw Switch) bool { return sw.Database == next }); i >= 0 {
		s.switches = append(s.switches[:i], slices.DeleteFunc(s.switches[i:], func(sw Switch) bool { return sw.Database != "" })...)
	} else if leavesData {
		summary := fmt.Sprintf("moves from its database %.63q to %.63q, which starts empty", earlier, next)
		s.add(Switch{Time: now, Summary: summary, Database: earlier})
	}
}

// noteRecreated adds a switch for the objects outside the cluster that a run makes anew without their data.
func (s *State) noteRecreated(objects []string, now time.Time) {
	summary := "moves to a new, empty " + list(objects) + ", in the place of one that was replaced or had vanished"
	if len(objects) > 0 && !slices.ContainsFunc(s.switches, func(sw Switch) bool { return sw.Summary == summary }) {
		s.add(Switch{Time: now, Summary: summary, Lost: true})
	}
}

// Overlap reports whether two lists of stores share data.
func Overlap(a, b []Store) bool {
	return slices.ContainsFunc(a, func(s Store) bool { return s.isIn(b) })
}
