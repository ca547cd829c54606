package abandonment

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
)

// This file says on which evidence the new resource of a Recipe takes the place of another.

// Peer is a resource of a Recipe, which may have been deleted.
type Peer struct {
	Resource, Environment core.ID
	Namespace             core.Namespace
	Created               time.Time
	Data                  State
	// Recipe names its last Recipe, and Left is when that has gone, or zero.
	Recipe string
	Left   time.Time
	// Stored is zero if the resource has been deleted.
	Stored core.Resource
}

// PeerOf describes a stored resource, which has a state.
func PeerOf(r core.Resource, data State) Peer {
	return Peer{
		Resource: r.ID, Environment: r.Environment, Namespace: r.Owner.ClusterNamespace(), Created: r.SystemData.CreatedAt, Data: data,
		Recipe: r.Owner.Name, Left: RetainedAt(r), Stored: r,
	}
}

// Peer describes a resource that has been deleted.
func (d Departure) Peer() Peer {
	return Peer{
		Resource: d.Resource, Environment: d.Environment, Namespace: d.Namespace, Created: d.Created, Data: d.Data,
		Recipe: d.Resource.Name(), Left: d.Time,
	}
}

// RetainedAt returns when a resource has lost its owner, or zero if it has not.
func RetainedAt(r core.Resource) time.Time {
	at, _ := time.Parse(time.RFC3339, r.Tags[radapp.TagRetained])
	return at
}

// isInUse reports whether the peer has its Recipe, or outlives that for its users.
func (p Peer) isInUse() bool { return p.Left.IsZero() || p.Stored.Tags[radapp.TagUsedBy] != "" }

// deployedBy identifies the release that declares the resource's Recipe. It is empty if there is none, or if it is not known.
func (s State) deployedBy() string { return cmp.Or(s.release, s.gitOpsRelease) }

// Vacated returns the used data whose place the new resource of a Recipe takes, the likeliest first. predecessor is the resource that the
// same Recipe or the same keys of a Secret have had, or zero. The other peers have the type of the new one.
func Vacated(arriving Peer, arrival arm.Arrival, predecessor core.ID, peers []Peer, now time.Time) (vacated []Peer) {
	next := arriving.Stored
	peers = slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool {
		return p.Namespace != next.Owner.ClusterNamespace() || p.Resource.Equal(next.ID)
	})

	for _, p := range peers {
		hasSuccessor := slices.ContainsFunc(peers, func(other Peer) bool {
			// Of two Recipes that are held together, the consent to one must not release the other.
			precedesArrival := arrival.Created.IsZero() || other.Created.Before(arrival.Created)
			stays := other.Left.IsZero() && !slices.Contains(arrival.Dropped, other.Recipe)
			return other.succeeds(p) && precedesArrival && stays
		})
		isUsed := !p.Data.IsUnused(cmp.Or(p.Left, now))
		if isUsed && !hasSuccessor && arriving.replaces(p, arrival, p.Resource.Equal(predecessor)) {
			vacated = append(vacated, p)
		}
	}

	likeness := func(p Peer) int {
		if p.Resource.Equal(predecessor) {
			return len(arriving.Recipe) + 1
		}
		return similarity(p.Recipe, arriving.Recipe)
	}
	slices.SortStableFunc(vacated, func(a, b Peer) int {
		return cmp.Or(cmp.Compare(likeness(b), likeness(a)), cmp.Or(b.Left, now).Compare(cmp.Or(a.Left, now)), a.Created.Compare(b.Created))
	})
	return vacated
}

// replaces reports whether there is evidence that an arriving resource takes the place of an earlier one.
func (p Peer) replaces(earlier Peer, arrival arm.Arrival, isPredecessor bool) bool {
	sameRecipeOrSecret := isPredecessor || earlier.Recipe == p.Recipe
	release, earlierRelease := p.Data.deployedBy(), earlier.Data.deployedBy()
	isOtherRelease := release != "" && earlierRelease != "" && release != earlierRelease

	switch {
	case sameRecipeOrSecret && earlier.isInUse():
		return true
	case slices.Contains(arrival.Declared, earlier.Recipe), isOtherRelease:
		return false
	case sameRecipeOrSecret:
		return true
	case arrival.Installs:
		return false
	case earlier.Left.IsZero():
		return slices.Contains(arrival.Dropped, earlier.Recipe)
	case release == "" && !earlier.isInUse(): // Nothing ties two commands of kubectl together.
		return false
	}
	return arrival.Created.Sub(earlier.Left) < dataloss.OneUpgrade
}

// succeeds reports whether a resource has taken the place of an earlier one, which has not been requested again since.
func (p Peer) succeeds(earlier Peer) bool {
	namesIt := p.Data.predecessor.Equal(earlier.Resource) || p.Data.replaces.Equal(earlier.Resource)
	return namesIt && cmp.Or(earlier.Stored.SystemData.LastModifiedAt, earlier.Created).Before(p.Created)
}

// similarity counts the words that two names share. A renamed chart changes only a part of each name.
func similarity(a, b string) (shared int) {
	words := strings.Split(b, "-")
	for word := range strings.SplitSeq(a, "-") {
		if slices.Contains(words, word) {
			shared++
		}
	}
	return shared
}
