package abandonment

import (
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// A release that renames a Recipe together with its workload leaves no object that knows both names. So a resource that leaves a
// namespace is compared with the resources of its type that arrive there.

// overlapLimit is how long before a departure its successor may have arrived.
const overlapLimit = time.Hour

// Departure says that the Recipe of a resource with data has stopped requesting it. It is stored.
type Departure struct {
	Resource    core.ID        `json:"resource"`
	Environment core.ID        `json:"environment"`
	Namespace   core.Namespace `json:"namespace"`
	// Created is when the resource was created, and Time when it departed. Window is the recovery window at that time.
	Created time.Time     `json:"created"`
	Time    time.Time     `json:"time"`
	Window  time.Duration `json:"window,omitempty"`
	// Data is its last state. KeepsData is as in [Run].
	Data      State `json:"data"`
	KeepsData bool  `json:"keepsData,omitempty"`
	// Successor is the resource that has taken its place, once that is known.
	Successor core.ID `json:"successor,omitzero"`
}

// End returns the time after which no arrival counts as its successor.
func (d Departure) End() time.Time { return d.Time.Add(max(d.Window, overlapLimit)) }

// Succeed reports whether a provisioned resource of the same namespace takes the place of the departed one. It adds the move
// to its state, unless that has been reported in another way.
func (s *State) Succeed(d Departure, id core.ID, created, now time.Time) bool {
	precededIt := (d.Data.Replaces.Equal(id) || d.Data.Predecessor.Equal(id)) && (s.Reused || created.Before(d.Created))
	switch returns := precededIt || (s.Reused && s.arrivedFor(d, created)); {
	case len(s.Stores) == 0, d.Data.IsUnused(d.Time), Overlap(s.Stores, d.Data.Stores):
		return false
	case slices.ContainsFunc([]core.ID{s.Replaces, s.CopiedFrom}, d.Resource.Equal):
		return true
	case returns && d.KeepsData && !id.Equal(d.Resource):
		s.add(Move{Time: now, From: d.Resource, Displaced: true, Summary: summarizeReturn("the data of " + describe(d.Resource))})
	case s.Predecessor.Equal(d.Resource):
		return true
	case !s.mayFollow(d, id, created):
		return false
	default:
		summary := summarize("the data of "+describe(d.Resource), s.Stores) + ", if it takes the place of that removed resource"
		s.add(Move{Time: now, From: d.Resource, To: namesOf(s.Stores), Summary: summary})
	}

	s.Replaces = d.Resource
	return true
}

// mayFollow reports whether a resource has started empty in the place of a departed one, and nothing says so yet.
func (s *State) mayFollow(d Departure, id core.ID, created time.Time) bool {
	switch {
	case s.Reused, !s.CopiedFrom.IsZero(), !s.Replaces.IsZero(), !s.Predecessor.IsZero(), len(s.Moves) > 0:
		return false
	case id.Equal(d.Resource) && (d.Window == 0 || !anyOutside(d.Data.Stores)): // Its first run has reported kept volumes.
		return false
	}
	return s.arrivedFor(d, created)
}

// arrivedFor reports whether a resource was created at a time, and in a release, that suggest a rename of a departed one. A release
// with another name counts only if it starts empty. One that was installed before the departure may as well be a neighbor, so it counts
// only where a report keeps the data from expiring.
func (s *State) arrivedFor(d Departure, created time.Time) bool {
	switch otherRelease := s.Release != "" && d.Data.Release != "" && s.Release != d.Data.Release; {
	case !created.After(d.Created), !created.After(d.Data.Since), created.After(d.End()):
		return false
	case otherRelease && s.Reused:
		return false
	case otherRelease && !d.KeepsData:
		return created.After(d.Time)
	}
	return d.Time.Sub(created) < overlapLimit
}

// EndSuccession ends the move from a departed resource that is in use again.
func (s *State) EndSuccession(from core.ID) {
	s.Moves = slices.DeleteFunc(s.Moves, func(m Move) bool { return m.Connection == "" && m.From.Equal(from) })
}
