package rows

import (
	"cmp"
	"context"

	"github.com/radial-project/radial/internal/store"
)

const (
	// ProgramWorker follows the column worker and selects program leases.
	ProgramWorker = ` LIKE '` + store.ProgramPrefix + `%'`
	// ExtendLease assigns the expiry $3. It never shortens a lease, because an ordinary renewal may arrive after the lease
	// has become a program lease.
	ExtendLease = `lease_until = CASE WHEN lease_until > $3 THEN lease_until ELSE $3 END`
	// ExtendProgramLease assigns the columns of a program lease that lasts at least until $3. The expiry changes even if
	// the clock was set back, because other workers take a change as a sign of life.
	ExtendProgramLease = `lease_until = CASE WHEN lease_until >= $3 THEN lease_until + 1 ELSE $3 END,
		worker = CASE WHEN worker` + ProgramWorker + ` THEN worker ELSE '` + store.ProgramPrefix + `' || worker END`
)

// ListProgramLeases implements [store.ProgramLeases].
func (s *Shared) ListProgramLeases(ctx context.Context) ([]store.ProgramLease, error) {
	return All(s.Reader(ctx), func(sc Scan) (l store.ProgramLease, err error) {
		var until int64
		err = sc(&l.Operation, &l.Fence, &until, &l.HasSession)
		l.Until = DecodeTime(until)
		return l, err
	}, `SELECT id, fence, lease_until, `+cmp.Or(s.sql.HasSession, `false`)+`
		FROM operations WHERE ended = 0 AND lease_until > 0 AND worker`+ProgramWorker)
}

// RevokeProgramLease implements [store.ProgramLeases]. It leaves the fence unchanged, so the worker can still store its
// state until another one leases the operation.
func (s *Shared) RevokeProgramLease(ctx context.Context, l store.ProgramLease, m store.Message) (revoked bool, err error) {
	const q = `UPDATE operations SET worker = '', lease_until = 0, crashes = crashes + 1` + WhereLeased +
		` AND lease_until = $3 RETURNING resource_id, id, state, true`
	messages, err := s.encodeMessages(l.Operation, []store.Message{m})
	if err != nil {
		return false, err
	}
	err = s.db.Write(ctx, func(t Tx) (err error) {
		lock(t, s.sql.Locks.Operation, l.Operation)
		var c store.Change
		if c, revoked, err = One(t, ScanChange, q, l.Operation, l.Fence, EncodeTime(l.Until)); err != nil || !revoked {
			return err
		}
		t.Exec(s.sql.InsertMessages, l.Operation, messages)
		t.Changed(store.Change{Kind: store.ChangeMessages, ID: c.ID, Operation: l.Operation})
		t.Changed(c)
		return nil
	})
	return revoked && err == nil, err
}
