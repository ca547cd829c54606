package abandonment

import (
	"slices"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// This file decides when the clients of a database wait for its restore. The hold belongs to the move that reports the loss, and ends
// with that.

// MayBeRestored reports whether the loss of a resource's data holds its clients, given an environment that keeps removed data. Only the
// workloads of a Recipe can wait, and only the backups in a bucket are sure to outlast the data.
func MayBeRestored(r core.Resource, backups arm.BackupStatus) bool {
	return r.Owner.Kind == "Recipe" && backups.HasBackups() && backups.Location != arm.BackupsInCluster
}

// MayBeRestoredAfterRebuild is [MayBeRestored] for a status from a backup of Radial's store. That may be older than the first scheduled
// backup of the database, unless the database is too young to have had one.
func (s State) MayBeRestoredAfterRebuild(r core.Resource, backups arm.BackupStatus, now time.Time) bool {
	backups.HasEarlier = backups.HasEarlier || (backups.Scheduled && now.Sub(s.Since) >= unusedFor)
	return MayBeRestored(r, backups)
}

// NewHold returns the move from some stores that no longer exist to empty ones of the same names.
func NewHold(lost []Store, now time.Time) Move {
	return Move{Time: now, Summary: summarizeStores(lost, lost), Left: lost, To: namesOf(lost), Lost: true, Held: true}
}

// Emptied returns those of some earlier stores whose names now belong to empty ones.
func (s State) Emptied(earlier []Store) []Store {
	return slices.DeleteFunc(notIn(earlier, s.Stores), func(gone Store) bool {
		return gone.Outside || !slices.ContainsFunc(s.Stores, func(now Store) bool { return now.Name == gone.Name && !now.Filled })
	})
}

// HoldIfLost holds the clients if the data of an emptied store is on none of the volumes that have the remaining members.
func (s *State) HoldIfLost(emptied []Store, remaining []string, now time.Time) {
	lost := slices.DeleteFunc(slices.Clone(emptied), func(store Store) bool { return Move{Left: []Store{store}}.HasLeft(remaining) })
	if len(lost) > 0 {
		s.Hold(NewHold(lost, now))
	}
}

// Hold adds a held move in the place of other reports of the same loss and of earlier holds, so that one step ends it. It does nothing if
// the data is back.
func (s *State) Hold(m Move) {
	if m.isUndoneBy(s.Stores) {
		return
	}
	s.Moves = slices.DeleteFunc(s.Moves, func(other Move) bool { return other.Held || Overlap(other.Left, m.Left) })
	s.add(m)
}

// NoteLastBackup gives a new hold the time of the last backup of the lost data, which may be zero.
func (s *State) NoteLastBackup(at time.Time) {
	for i, m := range s.Moves {
		if m.Held && m.LastBackup.IsZero() {
			s.Moves[i].LastBackup = at
		}
	}
}

// HoldsClients reports whether the clients of the resource wait for its restore.
func (s State) HoldsClients() bool {
	return slices.ContainsFunc(s.Moves, func(m Move) bool { return m.Held })
}

// OpensService reports whether a Service may still be closed although no hold remains.
func (s State) OpensService() bool { return s.HeldService != "" && !s.HoldsClients() }

// LacksVolumes reports whether the data of a store in the cluster is in none of the live stores, so that a run may find it lost.
func (s State) LacksVolumes(live []Store) bool {
	live = slices.DeleteFunc(slices.Clone(live), func(store Store) bool { return len(store.Members) == 0 })
	return slices.ContainsFunc(notIn(s.Stores, live), func(gone Store) bool { return !gone.Outside })
}

// EndHold leaves the report of the loss.
func (s *State) EndHold() {
	for i := range s.Moves {
		s.Moves[i].Held = false
	}
}

// IsReplacement reports whether the resource has taken the place of data, and that has been neither undone nor accepted.
func (s State) IsReplacement() bool {
	return slices.ContainsFunc(s.Moves, func(m Move) bool { return m.Connection == "" && !m.Displaced })
}
