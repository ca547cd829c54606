package record

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/reclaim"
)

// LostBefore reports whether one of some volumes had lost its claim before a time.
func LostBefore(volumes []Volume, t time.Time) bool {
	return slices.ContainsFunc(Recoverable(volumes), func(v Volume) bool { return v.Marks.Lost.Before(t) })
}

func Recoverable(volumes []Volume) []Volume {
	return slices.DeleteFunc(slices.Clone(volumes), func(v Volume) bool { return !v.Recoverable() })
}

// Replaces reports whether the record has new claims in the place of those that an earlier one has lost.
func (r *Record) Replaces(earlier *Record, lost []Volume) bool {
	return slices.ContainsFunc(lost, func(v Volume) bool {
		if was := earlier.CustomResourceOf(v); was.UID != "" {
			return slices.ContainsFunc(r.CustomResources, func(o CustomResource) bool { return o.UID != was.UID && o.ID().Equal(was.ID()) })
		}
		s := r.SetOf(v.ClaimRef()) // Its claims may not exist yet.
		return (s != nil && !earlier.Covers(Claim{Set: s.UID})) ||
			slices.ContainsFunc(r.Claims, func(c Claim) bool { return c.Ref == v.ClaimRef() })
	})
}

func ClaimNames(volumes []Volume) string {
	var names []string
	for _, v := range volumes {
		names = append(names, v.Claim.String())
	}
	slices.Sort(names)
	return core.Truncate(strings.Join(slices.Compact(names), ", "), 500)
}

// Volume is a volume with its cluster.
type Volume struct {
	reclaim.Volume
	Cluster string
}

func (v Volume) ClaimRef() Ref {
	return Ref{NamespaceID{v.Cluster, v.Claim.Namespace}, v.Claim.Name}
}

func (v Volume) IsHeldBy(operation string) bool {
	return operation != "" && v.Marks.Hold == operation
}

// ObjectOf returns what a recipe declares for a volume of the record: a custom resource, a StatefulSet or the claim itself.
func (r *Record) ObjectOf(v Volume) core.ID {
	if o := r.CustomResourceOf(v); o.UID != "" {
		return o.ID()
	}
	if s := r.SetOf(v.ClaimRef()); s != nil {
		return SetID(s.Ref)
	}
	return ClaimID(v.ClaimRef())
}

// Members returns what identifies the data of a claim. An undeletion gives its volume another claim.
func (c Claim) Members() []string {
	if c.Volume == "" {
		return []string{c.UID}
	}
	return []string{c.UID, c.Volume}
}

// MembersOf returns what identifies the data of some volumes of a record.
func (r *Record) MembersOf(volumes []Volume) (all []string) {
	for _, v := range volumes {
		all = append(all, v.Name, v.ClaimUID)
		if o := r.CustomResourceOf(v); o.UID != "" {
			all = append(all, o.UID)
		}
	}
	return all
}

// Choose returns one volume for each claim: the one that the operation holds already, or else the last that was lost.
func Choose(volumes []Volume, operation string) (chosen []Volume) {
	volumes = slices.DeleteFunc(slices.Clone(volumes), func(v Volume) bool { return !v.Released && !v.IsHeldBy(operation) })
	rank := func(v Volume) int64 {
		switch {
		case v.IsHeldBy(operation):
			return 1 << 62
		case v.Marks.Lost.IsZero():
			return 1 << 61
		}
		return v.Marks.Lost.Unix()
	}
	slices.SortStableFunc(volumes, func(a, b Volume) int { return cmp.Compare(rank(b), rank(a)) })
	for _, v := range volumes {
		if !slices.ContainsFunc(chosen, func(other Volume) bool { return other.ClaimRef() == v.ClaimRef() }) {
			chosen = append(chosen, v)
		}
	}
	return chosen
}

// IsReplica reports whether a volume had a copy of another one: that of the primary, or of an earlier pod of its StatefulSet.
func (r *Record) IsReplica(v Volume) bool {
	if s := r.SetOf(v.ClaimRef()); s != nil {
		return r.hasEarlierClaim(*s, v.ClaimRef())
	}
	return r.IsSpare(v)
}

// hasEarlierClaim reports whether the record has a claim for an earlier pod of a StatefulSet than that of another claim.
func (r *Record) hasEarlierClaim(s StatefulSet, at Ref) bool {
	own, _ := s.Ordinal(at)
	return slices.ContainsFunc(r.Claims, func(c Claim) bool {
		other, uses := s.Ordinal(c.Ref)
		return uses && other < own
	})
}
