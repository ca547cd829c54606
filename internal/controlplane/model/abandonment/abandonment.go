// Package abandonment decides when a resource, or one of its connections, has moved from existing data to an empty database, and
// when that move is undone. Its functions are pure, and their result is a part of the resource's status.
//
// A write finds the moves of connections, and notes the data that a first run would leave. A look at the claims, after a run or when
// another volume is bound, finds the moves of the resource itself.
package abandonment

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// State is the field "data" in the stored status of a resource.
type State struct {
	// Stores are those that the resource used when it was last looked at. They are nil, not empty, if it never was.
	Stores []Store `json:"stores,omitzero"`
	// Reused means that the resource has received volumes which already held data.
	Reused bool `json:"reused,omitempty"`
	// Origin is set from the write that leaves data outside the resource until the next successful run.
	Origin *Origin `json:"origin,omitempty"`
	// Predecessor is the resource with data that the owner had before this one.
	Predecessor core.ID `json:"predecessor,omitzero"`
	// CopiedFrom is the resource whose data was last copied into the present stores.
	CopiedFrom core.ID `json:"copiedFrom,omitzero"`
	Moves      []Move  `json:"moves,omitempty"`
	// Replaced is when the present data last took the place of other data. No earlier backup has it.
	Replaced time.Time `json:"replaced,omitzero"`
	// HeldService names the Service that the last run has held for a restore, until it is known to select its pods.
	HeldService string `json:"heldService,omitempty"`

	// Since is when the resource first had data, and Release is as in [arm.Usage].
	Since   time.Time `json:"since,omitzero"`
	Release string    `json:"release,omitempty"`
	// Unused means that the resource is that of a Recipe without a Secret, and that no workload has connected to it; see [State.IsUnused].
	Unused bool `json:"unused,omitempty"`
	// SucceedsUnused is set, in place of Origin, if the data that the next run leaves is that of such a resource.
	SucceedsUnused bool `json:"succeedsUnused,omitempty"`
	// OnlyUser is the workload that has ended that, until another one connects.
	OnlyUser core.ID `json:"onlyUser,omitzero"`
	// Replaces is the resource from which a move to this one was reported, by itself or by a workload.
	Replaces core.ID `json:"replaces,omitzero"`
	// TookOver means that the last run has taken over existing data outside the cluster.
	TookOver bool `json:"tookOver,omitempty"`
	// Addresses says how clients reach the data outside the cluster, by the keys of its outputs. It is nil, not empty, until a run has
	// looked for such data.
	Addresses map[string]Address `json:"addresses,omitzero"`
}

// Origin is another resource with its environment. The zero value is a server that Radial has not provisioned.
type Origin struct {
	Resource    core.ID `json:"resource,omitzero"`
	Environment core.ID `json:"environment,omitzero"`
}

// Move is one that has been neither undone nor acknowledged.
type Move struct {
	Time time.Time `json:"time"`
	// Summary is a predicate, whose subject is the resource.
	Summary    string `json:"summary"`
	Connection string `json:"connection,omitempty"`
	// From is the other resource that had the data, and Left has the stores that the resource itself had. At most one is set.
	From core.ID `json:"from,omitzero"`
	Left []Store `json:"left,omitempty"`
	// To names the new stores.
	To []string `json:"to,omitempty"`
	// Database is the name that clients had before, if only that has changed.
	Database string `json:"database,omitempty"`
	// Lost means that the earlier data no longer exists. Displaced means that it has made way for data that has returned.
	Lost      bool `json:"lost,omitempty"`
	Displaced bool `json:"displaced,omitempty"`
	// Held means that the clients of the resource wait until it is restored.
	Held bool `json:"held,omitempty"`
	// LastBackup is that of the data for whose restore they wait, as far as it is known. The bucket may have a later one.
	LastBackup time.Time `json:"lastBackup,omitzero"`
	// Approved means that the run which has made the move had an approved plan.
	Approved bool `json:"approved,omitempty"`
}

// maxMoves limits the size of a status. The first moves are kept, because they lead back to the original data.
const maxMoves = 20

func (s *State) add(m Move) {
	s.Moves = append(s.Moves[:min(len(s.Moves), maxMoves-1)], m)
}

// Of returns the state of a stored resource. An unreadable one counts as absent.
func Of(r core.Resource) State {
	var status struct {
		Data State `json:"data"`
	}
	if json.Unmarshal(r.Status, &status) != nil {
		return State{}
	}
	return status.Data
}

// Name identifies a move of a resource.
func (m Move) Name(resource core.ID) string {
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Append(nil, resource.Key(), m.Time.UnixNano(), m.Summary)))
}

// Acknowledge removes the move with a name, and reports whether there was one.
func (s *State) Acknowledge(resource core.ID, name string) bool {
	before := len(s.Moves)
	s.Moves = slices.DeleteFunc(s.Moves, func(m Move) bool { return m.Name(resource) == name })
	return len(s.Moves) < before
}

// MadeBy returns the summaries of the moves that a write adds to a resource.
func MadeBy(stored, next core.Resource) (summaries []string) {
	written := next.SystemData.LastModifiedAt
	if written.Equal(stored.SystemData.LastModifiedAt) {
		return nil
	}

	for _, m := range Of(next).Moves {
		if m.Time.Equal(written) {
			summaries = append(summaries, m.Summary)
		}
	}
	return summaries
}

// Reported returns the moves that r, which has this state, reports. Nobody requests a retained resource, so it reports only a hold, because
// workloads still reach it while its deletion is pending.
func (s State) Reported(r core.Resource) []Move {
	if r.Tags[radapp.TagRetained] == "" {
		return s.Moves
	}
	return slices.DeleteFunc(slices.Clone(s.Moves), func(m Move) bool { return !m.Held })
}

// Shown returns the reported moves as the API shows them.
func (s State) Shown(r core.Resource) (all []arm.Abandonment) {
	for _, m := range s.Reported(r) {
		name := m.Name(r.ID)
		accept := "run `radial recovery acknowledge " + name + "`"
		if o := r.Owner; !o.IsZero() {
			accept += fmt.Sprintf(", or annotate %s %s with %s=%s", o.Kind, o.Name, radapp.AnnotationAcknowledgeAbandoned, name)
		}

		happened := strings.Replace(m.Summary, "moves", "has moved", 1)
		goal := "accept the move"
		if m.Held {
			goal = "start empty instead"
		}
		all = append(all, arm.Abandonment{
			Name: name, ResourceID: r.ID.String(), Connection: m.Connection, From: m.From.String(), Time: m.Time, Lost: m.Lost, Held: m.Held,
			Message: fmt.Sprintf("%s %s. %s. To %s, %s", r.ID.Name(), happened, m.wayBack(r), goal, accept),
		})
	}
	return all
}

func (m Move) wayBack(r core.Resource) string {
	const undelete = "If `radial recovery list` then still has the earlier data, run `radial recovery undelete ENTRY`"
	switch {
	case m.Held:
		backups := "the backups in its bucket"
		if !m.LastBackup.IsZero() {
			backups += " (the last known one is from " + m.LastBackup.Format(time.RFC3339) + ")"
		}
		return "Its earlier data is now only in " + backups + ", so new clients wait until you run `radial backup restore --all -e " +
			r.Environment.Name() + "`"
	case m.Lost && len(m.Left) > 0:
		return "Its earlier data is gone: " + RestoreAdvice(r)
	case m.Lost:
		return "Its earlier data is gone: restore it from a backup"
	case m.Displaced:
		return "What was written in the meantime is kept: see `radial recovery list`"
	case m.Database != "":
		return "To go back, revert the change"
	case m.replacesVolumes():
		return "If `radial recovery list` still has the earlier data, run `radial recovery undelete ENTRY`. Otherwise " + RestoreAdvice(r)
	case len(m.Left) > 0:
		return "Revert the change that caused this, if any. " + undelete
	case m.From.IsZero():
		return "No data was copied. To go back, give it the values of that server again"
	case r.Owner.IsZero():
		return "To go back, revert the change. " + undelete
	}
	return "To go back, revert the change. " + undelete +
		". A Recipe keeps its data under another name with spec.continues"
}

// RestoreAdvice says how a resource whose volumes are gone gets its data back.
func RestoreAdvice(r core.Resource) string {
	advice := "restore it from a backup with `radial backup restore " + r.ID.String() + " --in-place`"
	if !r.Environment.IsZero() {
		advice += ", or fill all empty databases with `radial backup restore --all -e " + r.Environment.Name() + "`"
	}
	return advice
}

// describe names a resource that may have a namesake in another group.
func describe(id core.ID) string {
	if id.Group() == "" {
		return id.Name()
	}
	return id.Name() + " in group " + id.Group()
}
