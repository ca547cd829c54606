package abandonment

import (
	"reflect"
	"slices"

	"github.com/radial-project/radial/internal/core"
)

// Next returns the state of a resource's data after an event. It changes neither argument, and nothing else changes a state.
// The file testdata/transitions.yaml has examples of each event.
//
// A [Switch] is open from the event that adds it to the state until the one that ends it. Open switches decide two things.
//
// # When data expires
//
// Deleted data expires at the end of its recovery window. It gets another window for as long as an open switch has left it; see
// [Switch.Keeps]. For volumes, that requires an environment which keeps data, now or when they were deleted. The loops that carry this out
// are those of the packages volumeexpiry and outside. They extend a window only a day before it ends, so that may be all that remains
// after a switch has ended.
//
// A switch opens when empty storage takes the place of used data, or when returning data displaces other data. Where data is kept, it
// outlasts the deletion of its resource, as a record of the package switchreport. It ends, and so lets the window run out, when
//
//   - the resource or its connection is back on that data (RunSucceeded, VolumesChanged, Written, PredecessorReturned),
//   - the empty database has received that data (CopyReceived, TargetCopied, or a restored volume),
//   - the connection is removed, or the resource is given an existing server (Written),
//   - the namespace has passed to another team, whose first run starts anew (RunSucceeded),
//   - a user accepts the switch (Acknowledged, or beforehand SwitchesConsented) or purges the data (DataPurged).
//
// Leaving data that no workload has used opens no switch; see [State.IsUnused]. No switch keeps data that is [State.ShortLived], once its
// release or namespace has been deleted.
//
// # When clients wait
//
// New clients wait for a restore while an open switch is held; see [State.HoldsClients]. RunSucceeded and VolumesChanged hold a switch if
// the environment keeps data, an empty volume has the name of an earlier one, no remaining volume has that data, and a bucket has its
// backups. The wait ends with the switch, normally by the restore (CopyReceived) or an acknowledgement. It also ends if the backups turn
// out not to be in a bucket (BackupsFoundInCluster).
func Next(s State, event Event) State {
	s.stores, s.switches = s.Stores(), s.Switches() // The steps below edit these two in place.

	switch e := event.(type) {
	// These events may open a switch, and the first three may end one.
	case Written:
		s.written(e)
	case RunSucceeded:
		s.runSucceeded(e)
	case VolumesChanged:
		s.volumesChanged(e)
	case ObjectsRecreated:
		s.noteRecreated(e.Objects, e.Time)
	case PeerRemoved:
		s.peerRemoved(e)

	// These end switches, or the wait of clients.
	case Acknowledged:
		s.end(func(sw Switch) bool { return sw.Name(e.Resource) == e.Name })
	case SwitchesConsented:
		s.switchesConsented(e)
	case DataPurged:
		s.end(func(sw Switch) bool { return sw.Keeps(e.DeletedData) })
	case CopyReceived:
		s.copyReceived(e)
	case TargetCopied:
		s.end(func(sw Switch) bool { return sw.From.Equal(e.Source) && slices.Contains(e.Connections, sw.Connection) })
	case PredecessorReturned:
		s.end(func(sw Switch) bool { return sw.Connection == "" && sw.From.Equal(e.Resource) })
	case BackupsFoundInCluster:
		s.releaseClients()

	// These only note facts for later events.
	case PredecessorFound:
		s.predecessor, s.origin = e.Resource, &Origin{Resource: e.Resource, Environment: e.Environment}
		s.succeedsUnused = false
	case UsageReported:
		s.usageReported(e)
	case UserConnected:
		s.userConnected(e)
	case UserDeleted:
		s.userDeleted(e)
	case RecipeApplied:
		s.tookOver, s.heldService = e.TookOver, e.HeldService
	case ServiceOpened:
		s.heldService = ""
	case RunPreviewed:
		s.stores = cloneStores(e.Stores)

	// This yields the state that a successor inherits. The switches have become records of their own by then.
	case RecipeRemoved:
		s.unused = s.unused || e.UserNeverStarted
		s.switches, s.addresses = nil, nil
	}
	return s
}

// DeletedData identifies data in its recovery window: by the members of its stores, and by the resources that had it.
type DeletedData struct {
	Members   []string
	Resources []core.ID
}

// Keeps reports whether a switch has left some deleted data. While it is open, that data does not expire in an environment that keeps data.
func (sw Switch) Keeps(d DeletedData) bool {
	leftResource := !sw.From.IsZero() && slices.ContainsFunc(d.Resources, sw.From.Equal)
	return leftResource || sw.hasLeft(d.Members)
}

// hasLeft reports whether a switch has left a store with one of some members.
func (sw Switch) hasLeft(members []string) bool {
	return len(members) > 0 && Store{Members: members}.isIn(sw.Left)
}

// HoldsClients reports whether the clients of the resource wait for its restore.
func (s State) HoldsClients() bool {
	return slices.ContainsFunc(s.switches, func(sw Switch) bool { return sw.Held })
}

// written notes the data outside the resource that the next run leaves, should it create volumes, and follows the connections.
func (s *State) written(e Written) {
	isOwn := func(sw Switch) bool { return sw.Connection == "" }
	earlier := e.Predecessor
	if earlier != nil { // The connections pass to the new resource with their switches.
		s.switches = slices.DeleteFunc(earlier.Data.Switches(), isOwn)
	}

	s.consented = false
	s.end(func(sw Switch) bool { return sw.Consented && !isOwn(sw) })

	switch {
	case e.Stateless:
	case e.External:
		s.origin = nil
		s.end(isOwn)
	case earlier == nil && e.WasExternal:
		s.origin = &Origin{}
	case earlier == nil, !earlier.HoldsData():
	case !earlier.External && earlier.Data.IsUnused(e.Time):
		s.succeedsUnused = true
	default:
		s.predecessor, s.origin = earlier.Resource, &Origin{Resource: earlier.Resource, Environment: earlier.Environment}
	}

	for _, c := range e.Changes {
		s.reconnect(c, e.Time)
	}
	s.end(func(sw Switch) bool { return !isOwn(sw) && !slices.Contains(e.Connections, sw.Connection) })
}

// volumesChanged compares the stores between two runs.
func (s *State) volumesChanged(e VolumesChanged) {
	earlier := s.storesOr(e.Recorded)
	s.stores = earlier
	s.observe(e.inPlaceOf(earlier), e.Time)
	s.noteLost(e.Remaining)
	if e.KeepsData && e.Restorable {
		s.holdIfLost(earlier, e.Remaining, e.LastBackup, e.Time)
	}
}

// Differs reports whether the stores of the event differ from those of a state. It needs only Recorded and Stores.
func (e VolumesChanged) Differs(s State) bool {
	earlier := s.storesOr(e.Recorded)
	return !reflect.DeepEqual(e.inPlaceOf(earlier), earlier)
}

// inPlaceOf returns some earlier stores as they are now. Only a run changes which stores a resource has: a failed one may have added some,
// and a missing one may return.
func (e VolumesChanged) inPlaceOf(earlier []Store) []Store {
	current := slices.Clone(earlier)
	for _, now := range e.Stores {
		if i := slices.IndexFunc(current, func(s Store) bool { return s.Name == now.Name }); i >= 0 {
			current[i] = now
		}
	}
	return current
}

// storesOr returns a copy of the stores, or of the recorded ones if the resource has never been looked at.
func (s State) storesOr(recorded []Store) []Store {
	if s.stores == nil {
		return cloneStores(recorded)
	}
	return s.Stores()
}

// copyReceived ends the switches from the source of a copy, and those whose data is lost. A switch from an existing server does not name
// that server, so a copy of any external source ends it.
func (s *State) copyReceived(e CopyReceived) {
	s.copiedFrom, s.replaced = e.Source, e.Time
	s.fresh = nil
	s.end(func(sw Switch) bool {
		leftServer := sw.From.IsZero() && (len(sw.Left) == 0 || anyOutside(sw.Left))
		return sw.Connection == "" && (sw.Lost || sw.From.Equal(e.Source) || (e.External && leftServer))
	})
}
