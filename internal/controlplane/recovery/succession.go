package recovery

import (
	"context"
	"time"

	"github.com/radial-project/radial/internal/controlplane/admission"
	"github.com/radial-project/radial/internal/core"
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
		if placeOf(r.Owner) == placeOf(owner) && (last == nil || r.used().After(last.used())) {
			last = r
		}
	}
	return last
}

// supersede marks the records that were in use before one that is about to be deleted, so that none of them takes its place.
func (s *Service) supersede(ctx context.Context, known []*record, by *record) error {
	for _, r := range known {
		if r.Superseded || placeOf(r.Owner) != placeOf(by.Owner) || !r.used().Before(by.used()) {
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
	row, err := s.table.Put(admission.WithoutQuota(ctx), r.row, next, recordIndex.Key(r.Resource.ID))
	if err == nil {
		r.row, r.summary = row, next
	}
	return err
}
