// Package quota limits each tenant's use of shared capacity: the bytes that it stores ([Store]), and the
// requests that a caller has in progress ([Requests]). Package tenant defines tenants.
package quota

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/tenant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// DefaultStorage is the default quota of a tenant, in bytes.
const DefaultStorage = 512 << 20

// smallGrowth is how many bytes the inputs and the result of an operation may
// add to a resource of a tenant that is over its quota.
const smallGrowth = 4 << 10

// Store is a store that refuses to let a tenant grow beyond its quota. A write
// within the quota costs no further statement. The server's own writes, which
// have no tenant, are never refused.
type Store struct {
	store.Store
	limit int64
	meter *meter
}

// NewStore gives every tenant of s a quota of limit bytes. With a limit of 0 it
// only records the tenant of each resource. Call Stop before closing s.
func NewStore(ctx context.Context, s store.Store, limit int64, log *slog.Logger, now func() time.Time) *Store {
	return &Store{Store: s, limit: limit, meter: startMeter(ctx, s, limit, log, now)}
}

// Stop stops the background measurements.
func (s *Store) Stop() { s.meter.stop() }

// Accept implements [store.Writer]. The resource is then charged to the tenant of the write.
func (s *Store) Accept(ctx context.Context, w store.Write) (core.Resource, error) {
	name := tenant.Of(ctx, w.Resource.Owner.ClusterNamespace())
	if name == tenant.Anonymous {
		return s.Store.Accept(ctx, w)
	}
	size := writeBytes(w)
	payer, err := s.admit(ctx, name, w, size)
	if err != nil {
		return core.Resource{}, err
	}
	w.Resource.Tenant, w.Parents = payer, slices.Clone(w.Parents)
	for i := range w.Parents {
		w.Parents[i].Tenant = name
	}
	defer s.meter.commit(name, size)
	return s.Store.Accept(ctx, w)
}

// admit reserves size bytes for a write, or rejects it. It returns the tenant that the resource is charged to
// afterwards.
func (s *Store) admit(ctx context.Context, name string, w store.Write, size int64) (string, error) {
	if s.meter.reserve(name, size, s.limit) {
		return name, nil
	}
	stored, _, err := s.Get(ctx, w.Resource.ID)
	exists := err == nil
	if !exists && !core.IsCode(err, core.CodeNotFound) {
		return "", err
	}
	if w.ForDeletion || exists && contentBytes(w.Resource) <= contentBytes(stored) {
		s.meter.reserve(name, size, unlimited)
		if exists { // A tenant over its quota must not take on more bytes from others.
			return stored.Tenant, nil
		}
		return name, nil
	}
	var replaced int64
	if stored.Tenant == name {
		replaced = resourceBytes(stored)
	}
	s.meter.refresh(ctx)
	if !s.meter.reserve(name, size, s.limit+replaced) {
		return "", s.exceededError(name, w.Resource.ID.String(), size-replaced).WithTarget(w.Resource.ID.String())
	}
	return name, nil
}

func (s *Store) exceededError(name, what string, needed int64) *core.Error {
	const mebibyte = 1 << 20
	account, used, quota := s.meter.fullest(name)
	return core.Errorf(core.CodeQuotaExceeded,
		"cannot store %s: it needs %d more bytes, and %s uses %.1f MiB of its storage quota of %.1f MiB. "+
			"Delete resources or deployments that are no longer needed, or ask an administrator to raise --tenant-storage-quota",
		what, needed, account, float64(used)/mebibyte, float64(quota)/mebibyte)
}

// End implements [store.Queue]. Small requests can have large results, so a large
// result of a tenant that is more than a quarter over its quota is not stored,
// and the operation fails. Its outputs stay recorded, as after a cancellation.
func (s *Store) End(ctx context.Context, e store.Ending) error {
	name := tenant.Of(ctx, core.Namespace{})
	defer s.meter.add(name, errorBytes(e.Error))
	if e.Resource == nil || e.Removed || name == tenant.Anonymous {
		return s.Store.End(ctx, e)
	}
	if e.Resource.Tenant != "" {
		name = e.Resource.Tenant
	}
	size := contentBytes(*e.Resource)
	switch err := s.admitResult(ctx, name, *e.Resource, size); {
	case err == nil:
		defer s.meter.commit(name, size)
	case !core.IsCode(err, core.CodeQuotaExceeded):
		return err
	case e.State == core.StateSucceeded:
		e.Resource, e.State, e.Error = nil, core.StateFailed, core.AsError(err)
	default:
		e.Resource = nil
	}
	return s.Store.End(ctx, e)
}

// admitResult reserves size bytes for the result of an operation, or refuses it.
func (s *Store) admitResult(ctx context.Context, name string, result core.Resource, size int64) error {
	limit := s.limit + s.limit/4
	if s.meter.reserve(name, size, limit) {
		return nil
	}
	stored, _, err := s.Get(ctx, result.ID)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return err
	}
	replaced := contentBytes(stored)
	if size <= replaced+smallGrowth {
		s.meter.reserve(name, size, unlimited)
		return nil
	}
	s.meter.refresh(ctx)
	if !s.meter.reserve(name, size, limit+replaced) {
		return s.exceededError(name, "the result of the operation on "+result.ID.String(), size-replaced)
	}
	return nil
}

// AcceptDelete implements [store.Writer]. It counts the operation but never rejects it.
func (s *Store) AcceptDelete(ctx context.Context, d store.Delete) (core.Resource, error) {
	if d.Operation != nil {
		defer s.meter.add(d.Operation.Tenant, rowBytes(d.ID))
	}
	return s.Store.AcceptDelete(ctx, d)
}

// SaveOutputs implements [store.Queue]. It counts the outputs but never rejects them, because an output that is
// not recorded could never be deleted.
func (s *Store) SaveOutputs(ctx context.Context, op string, fence int64, put []core.Output, drop []core.ID) error {
	var size int64
	for _, o := range put {
		size += int64(store.DetailOverhead + (3+len(o.DependsOn))*len(o.ID.String()) + len(o.LocalID) + len(o.Handle))
	}
	defer s.meter.add(tenant.Of(ctx, core.Namespace{}), size)
	return s.Store.SaveOutputs(ctx, op, fence, put, drop)
}

// SaveAttachments implements [store.Attachments]. Like outputs, they are counted but never rejected.
func (s *Store) SaveAttachments(ctx context.Context, op string, fence int64, put []store.Attachment, drop []string) error {
	var size int64
	for _, a := range put {
		size += int64(store.DetailOverhead + len(a.Sealed))
	}
	defer s.meter.add(tenant.Of(ctx, core.Namespace{}), size)
	return s.Store.SaveAttachments(ctx, op, fence, put, drop)
}

// Append implements [store.Queue]. Messages that are written outside their operation's context are charged to
// its tenant by the next measurement.
func (s *Store) Append(ctx context.Context, op string, fence int64, messages []store.Message) error {
	var size int64
	for _, m := range messages {
		size += int64(store.DetailOverhead + len(m.Text))
	}
	defer s.meter.add(tenant.Of(ctx, core.Namespace{}), size)
	return s.Store.Append(ctx, op, fence, messages)
}

// Purge implements [store.Purger] if the underlying store does.
func (s *Store) Purge(ctx context.Context) error {
	if p, ok := s.Store.(store.Purger); ok {
		return p.Purge(ctx)
	}
	return nil
}
