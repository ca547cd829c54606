package rows

import (
	"context"
	"encoding/json"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

const (
	// IsLive is the condition that an operation which is selected by its id has not ended. The sum keeps a planner from reading an
	// index of all live operations instead, which its statistics usually show as empty.
	IsLive = `ended + 0 = 0`
	// WhereLeased selects the operation $1 while the worker with the fence $2 may still change it.
	WhereLeased = ` WHERE id = $1 AND fence = $2 AND ` + IsLive + ` AND NOT parked`
	// RecountChildren starts an UPDATE that parks operations with live children and unparks the others.
	RecountChildren = `UPDATE operations SET (children, parked) =
		(SELECT count(*), count(*) > 0 FROM operations c WHERE c.parent = operations.id AND c.ended = 0)`
	// WakeParent unparks the operation $1 if its last child has finished. [ScanChange] decodes its result.
	WakeParent = RecountChildren + ` WHERE id = $1 AND ` + IsLive + ` AND parked RETURNING resource_id, id, state, NOT parked`
)

// ScanChange decodes a row of a resource's id, an operation's id and state, and whether the operation can be leased.
func ScanChange(sc Scan) (c store.Change, err error) {
	c.ID, err = ScanID(sc.With(&c.Operation, &c.State, &c.Work))
	return c, err
}

// Fenced returns the error for a worker that has lost its operation.
func Fenced(from Querier, op string, fence int64) error {
	o, err := readOperation(from, op)
	if err != nil {
		return err
	}
	return rules.Fenced(op, fence, o.Fence, !o.Ended.IsZero())
}

// ChangeLeased runs a statement that uses [WhereLeased], decodes its result with [ScanChange] and records that
// change. It returns the key of the operation's resource, or the error of [Fenced].
func ChangeLeased(t Tx, q, op string, fence int64, more ...any) (key string, err error) {
	c, err := queryLeased(t, q, op, fence, more...)
	t.Changed(c)
	return c.ID.Key(), err
}

func queryLeased(t Tx, q, op string, fence int64, more ...any) (store.Change, error) {
	c, found, err := One(t, ScanChange, q, append([]any{op, fence}, more...)...)
	if err == nil && !found {
		err = Fenced(t, op, fence)
	}
	return c, err
}

// LockLeased locks an operation, checks its fence, and returns a change that describes it.
func (d *Dialect) LockLeased(t Tx, op string, fence int64) (store.Change, error) {
	lock(t, d.Locks.Operation, op)
	return queryLeased(t, `SELECT resource_id, id, state, false FROM operations`+WhereLeased+d.Locks.Rows, op, fence)
}

// Wake unparks an operation if its last child has finished. It does nothing for an empty id.
func (d *Dialect) Wake(t Tx, parent string) error {
	if parent == "" {
		return nil
	}
	lock(t, d.Locks.Children, parent)
	c, _, err := One(t, ScanChange, WakeParent, parent)
	if c.Work {
		t.Changed(c)
	}
	return err
}

// Release implements [store.Queue].
func (s *Shared) Release(ctx context.Context, op string, fence int64) error {
	const q = `UPDATE operations SET worker = '', lease_until = 0` + WhereLeased + ` RETURNING resource_id, id, state, true`
	return s.db.Write(ctx, func(t Tx) error {
		lock(t, s.sql.Locks.Operation, op)
		_, err := ChangeLeased(t, q, op, fence)
		return err
	})
}

// Park implements [store.Queue]. It increments the fence, so that the worker cannot continue to use its lease.
func (s *Shared) Park(ctx context.Context, op string, fence int64) error {
	const q = RecountChildren + `, worker = '', lease_until = 0, fence = fence + 1, attempts = attempts - 1, crashes = 0, blame = 0` +
		WhereLeased + ` RETURNING resource_id, id, state, NOT parked`
	return s.db.Write(ctx, func(t Tx) error {
		lock(t, s.sql.Locks.Parking, op)
		_, err := ChangeLeased(t, q, op, fence)
		return err
	})
}

// messageRow is the encoding of a message for [Dialect.InsertMessages].
type messageRow struct {
	Time int64  `json:"t"`
	Text string `json:"x"`
}

func (s *Shared) encodeMessages(op string, messages []store.Message) (string, error) {
	list := make([]messageRow, len(messages))
	for i, m := range messages {
		list[i] = messageRow{s.Nanos(m.Time), m.Text}
	}
	b, err := json.Marshal(list)
	if err != nil {
		return "", core.Errorf(core.CodeInternal, "encode the messages of operation %s: %w", op, err)
	}
	return string(b), nil
}

// Append implements [store.Queue].
func (s *Shared) Append(ctx context.Context, op string, fence int64, messages []store.Message) error {
	if len(messages) == 0 {
		return nil
	}
	encoded, err := s.encodeMessages(op, messages)
	if err != nil {
		return err
	}
	return s.db.Write(ctx, func(t Tx) error {
		c, err := s.sql.LockLeased(t, op, fence)
		if err != nil {
			return err
		}
		t.Exec(s.sql.InsertMessages, op, encoded)
		t.Changed(store.Change{Kind: store.ChangeMessages, ID: c.ID, Operation: op})
		return nil
	})
}
