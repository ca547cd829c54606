package record

import (
	"context"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// This file tells which record has the data that an id last had, also after records have been purged or undeleted.

// Used returns a time that orders the records of an id by when their data was in use.
func (r *Record) Used() time.Time {
	if r.Returned.After(r.Written) {
		return r.Returned
	}
	return r.Written
}

// LastUsed returns the record that was in use last among those from the namespace of an owner, or nil.
func LastUsed(known []*Record, owner core.Owner) (last *Record) {
	for _, r := range known {
		if NamespaceOf(r.Owner) == NamespaceOf(owner) && (last == nil || r.Used().After(last.Used())) {
			last = r
		}
	}
	return last
}

// Supersede marks the records that were in use before one that is about to be deleted, so that none of them takes its place.
func (s *Store) Supersede(ctx context.Context, known []*Record, by *Record) error {
	for _, r := range known {
		if r.Superseded || NamespaceOf(r.Owner) != NamespaceOf(by.Owner) || !r.Used().Before(by.Used()) {
			continue
		}
		next := r.Summary
		next.Superseded = true
		if err := s.Amend(ctx, r, next); err != nil {
			return err
		}
	}
	return nil
}

// IsContinuedBy reports whether a newer record has all the data of this one, as after scaling.
func (r *Record) IsContinuedBy(newer *Record) bool {
	return len(r.Claims) > 0 && !slices.ContainsFunc(r.Claims, func(c Claim) bool { return !newer.Covers(c) })
}
