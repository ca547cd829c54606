package recovery

import (
	"context"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/records"
)

// This file tells which record has the data that an id last had, also after records have been purged or undeleted.

// used returns a time that orders the records of an id by when their data was in use.
func (r *record) used() time.Time {
	if r.Returned.After(r.Written) {
		return r.Returned
	}
	return r.Written
}

// lastUsed returns the record that was in use last among those from the namespace of an owner, or nil.
func lastUsed(known []*record, owner core.Owner) (last *record) {
	for _, r := range known {
		if namespaceOf(r.Owner) == namespaceOf(owner) && (last == nil || r.used().After(last.used())) {
			last = r
		}
	}
	return last
}

// supersede marks the records that were in use before one that is about to be deleted, so that none of them takes its place.
func (s *Service) supersede(ctx context.Context, known []*record, by *record) error {
	for _, r := range known {
		if r.Superseded || namespaceOf(r.Owner) != namespaceOf(by.Owner) || !r.used().Before(by.used()) {
			continue
		}
		next := r.summary
		next.Superseded = true
		if err := s.amend(ctx, r, next); err != nil {
			return err
		}
	}
	return nil
}

// markReturned makes an undeleted record the one that was in use last. That matters if the run fails, and so writes no record.
func (p *protection) markReturned(ctx context.Context, name string) error {
	r, err := p.read(ctx, name)
	if r == nil {
		return err
	}
	last := lastUsed(p.known, r.Owner)
	if last == nil || (last.name == name && !r.Superseded) {
		return nil
	}

	next := r.summary
	next.Superseded = false
	next.Returned = last.used().Add(time.Nanosecond) // The clocks of replicas may differ.
	return p.amend(ctx, r, next)
}

// amend stores another summary for a record.
func (s *Service) amend(ctx context.Context, r *record, next summary) error {
	row, err := s.table.Put(admission.WithoutQuota(ctx), r.row, next, next.keys()...)
	if err == nil {
		r.row, r.summary = row, next
	}
	return err
}

// keys returns the entries of a record in the index. Data outside the cluster is also found by its environment, which it needs.
func (s summary) keys() []records.Key {
	if s.Deferred != nil {
		return []records.Key{recordIndex.Key(s.Resource.ID), recordIndex.Key(s.Environment.ID)}
	}
	return []records.Key{recordIndex.Key(s.Resource.ID)}
}

// isContinuedBy reports whether a newer record has all the data of this one, as after scaling.
func (r *record) isContinuedBy(newer *record) bool {
	return len(r.Claims) > 0 && !slices.ContainsFunc(r.Claims, func(c claim) bool { return !newer.covers(c) })
}

// setAside marks the records of the claims that make way for those of another. Claims of that same record get one of their own, so that
// repeating the undeletion does not bring them back.
func (r *run) setAside(ctx context.Context, from *record, displaced []liveClaim) error {
	for _, other := range slices.Clone(r.known) {
		own := slices.DeleteFunc(slices.Clone(displaced), func(c liveClaim) bool { return c.volume.Marks.Record != other.name })
		if len(own) == 0 {
			continue
		}

		err := store.Retry(ctx, "recovery record of", r.resource.ID, func() error {
			now, err := r.read(ctx, other.name)
			if now == nil {
				return err
			}
			next := now.summary
			next.Displaced = true
			if now.name != from.name {
				return r.amend(ctx, now, next)
			}
			return r.split(ctx, now, next, own)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// split moves some claims of a record into a new one with a summary.
func (r *run) split(ctx context.Context, from *record, next summary, claims []liveClaim) error {
	saved, err := r.open(from)
	if err != nil {
		return err
	}
	next.Claims = nil
	for _, c := range claims {
		next.Claims = append(next.Claims, c.claim)
	}

	aside, err := r.store(ctx, &record{name: shortHash(from.name + claims[0].UID), summary: next}, saved)
	for i := 0; err == nil && i < len(claims); i++ {
		err = r.mark(ctx, &claims[i], aside)
	}
	return err
}
