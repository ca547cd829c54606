package rows

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

// Cancel implements [store.Queue].
func (s *Shared) Cancel(ctx context.Context, c store.Cancel) (o core.Operation, err error) {
	err = s.db.Write(ctx, func(t Tx) (err error) {
		lock(t, s.sql.Locks.Family, c.Operation)
		var canceled bool
		if o, canceled, err = s.cancel(t, c); err != nil {
			return err
		}
		if !canceled {
			return rules.NotCancelable(o)
		}
		return s.CancelChildren(t, c)
	})
	return o, err
}

// cancel requests cancellation of a leased operation, and finishes an unleased one immediately. It returns the
// updated operation, and false if the operation had already finished.
func (s *Shared) cancel(t Tx, c store.Cancel) (o core.Operation, canceled bool, err error) {
	const request = `UPDATE operations SET cancel_requested = CASE cancel_requested WHEN 0 THEN $2 ELSE cancel_requested END
		WHERE id = $1 AND ` + IsLive + ` AND worker <> '' AND (lease_until > $2 OR worker` + ProgramWorker + `)`
	for {
		if o, canceled, err = One(t, ScanOperation, request+ReturningOperation, c.Operation, s.Nanos(c.Now)); err != nil || canceled {
			t.Changed(store.Change{Kind: store.ChangeCancel, ID: o.ResourceID, Operation: o.ID, State: o.State})
			return o, canceled, err
		}
		if o, canceled, err = s.endUnleased(t, c); err != nil || canceled {
			return o, canceled, err
		}
		if o, err = readOperation(t, c.Operation); err != nil || !o.Ended.IsZero() || o.Worker == "" {
			return o, false, err
		}
		// Another process leased the operation between the two statements.
	}
}

// endUnleased finishes an operation as Canceled unless it is leased or already finished. It increments the
// fence, which stops a worker whose lease has expired.
func (s *Shared) endUnleased(t Tx, c store.Cancel) (o core.Operation, ended bool, err error) {
	const end = `UPDATE operations SET state = $2, error = $3, ended = $4, worker = '', lease_until = 0, fence = fence + 1,
		parked = false, children = 0 WHERE id = $1 AND ` + IsLive + ` AND lease_until <= $4 AND worker NOT` + ProgramWorker
	failure, err := ToJSON(c.Error, c.Error == nil)
	if err != nil {
		return o, false, core.Errorf(core.CodeInternal, "cancel operation %s: %w", c.Operation, err)
	}
	o, ended, err = One(t, ScanOperation, end+ReturningOperation, c.Operation, string(core.StateCanceled), failure, s.Nanos(c.Now))
	if err != nil || !ended {
		return o, false, err
	}
	t.Exec(`UPDATE resources SET state = $2, etag = `+s.sql.StatusETagPrefix+`$3, secrets = `+s.sql.WithoutInputs+` WHERE key = $1`,
		o.ResourceID.Key(), string(o.State), s.NewETag())
	t.Changed(store.Change{ID: o.ResourceID, Owner: o.Owner, Operation: o.ID, State: o.State})
	return o, true, s.sql.Wake(t, o.Parent)
}

// CancelChildren cancels the live descendants of an operation, breadth first. The caller must hold
// [Locks.Family].
func (s *Shared) CancelChildren(t Tx, c store.Cancel) error {
	for at, family := 0, []string{c.Operation}; at < len(family); at++ {
		live, err := All(t, ScanValue[string], `SELECT id FROM operations WHERE parent = $1 AND ended = 0 ORDER BY `+s.sql.Seq, family[at])
		if err != nil {
			return err
		}
		for _, id := range live {
			if slices.Contains(family, id) {
				continue
			}
			family, c.Operation = append(family, id), id
			if _, _, err := s.cancel(t, c); err != nil && !core.IsCode(err, core.CodeNotFound) {
				return err
			}
		}
	}
	return nil
}

// Expire implements [store.Queue].
func (s *Shared) Expire(ctx context.Context, e store.Expiry) (all []core.Operation, err error) {
	due, err := All(s.Reader(ctx), ScanValue[string], `SELECT id FROM operations
		WHERE ended = 0 AND deadline > 0 AND deadline <= $1 AND lease_until <= $1 AND worker NOT`+ProgramWorker+`
		ORDER BY deadline LIMIT $2`, s.Nanos(e.Now), e.Limit)
	if err != nil {
		return nil, err
	}
	for ids := range slices.Chunk(due, s.sql.ExpireBatch) {
		var expired []core.Operation
		err := s.db.Write(ctx, func(t Tx) (err error) {
			expired, err = s.expire(t, ids, e)
			return err
		})
		if err != nil {
			return all, err
		}
		all = append(all, expired...)
	}
	return all, nil
}

// expire cancels operations and their descendants. It skips operations that were leased or finished in the
// meantime.
func (s *Shared) expire(t Tx, ids []string, e store.Expiry) (expired []core.Operation, err error) {
	for _, id := range ids {
		lock(t, s.sql.Locks.Family, id)
		c := store.Cancel{Operation: id, Error: e.Error, Now: e.Now}
		o, ended, err := s.endUnleased(t, c)
		if err == nil && ended {
			expired = append(expired, o)
			err = s.CancelChildren(t, c)
		}
		if err != nil {
			return nil, err
		}
	}
	return expired, nil
}
