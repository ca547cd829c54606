package sqlite

import (
	"context"
	"database/sql"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

// Renew implements [store.Queue].
func (s *Store) Renew(ctx context.Context, op string, fence int64, until time.Time) error {
	return s.setLeased(ctx, op, fence, rows.ExtendLease, rows.EncodeTime(until))
}

// RenewProgramLease implements [store.ProgramLeases].
func (s *Store) RenewProgramLease(ctx context.Context, op string, fence int64, until time.Time) error {
	return s.setLeased(ctx, op, fence, rows.ExtendProgramLease, rows.EncodeTime(until))
}

// SetBlame implements [store.Queue].
func (s *Store) SetBlame(ctx context.Context, op string, fence int64, blame int) error {
	return s.setLeased(ctx, op, fence, `blame = $3`, int64(blame))
}

// setLeased changes a leased operation with assignments that take the value as $3.
func (s *Store) setLeased(ctx context.Context, op string, fence int64, assignments string, value int64) error {
	return s.writer.do(ctx, func(t *tx) error {
		q := `UPDATE operations SET ` + assignments + rows.WhereLeased + ` AND worker <> '' RETURNING 1`
		if _, found, err := rows.One(t, rows.ScanValue[int], q, op, fence, value); err != nil || found {
			return err
		}
		return rows.Fenced(t, op, fence)
	})
}

// Progress implements [store.Queue].
func (s *Store) Progress(ctx context.Context, op string, fence int64, state core.State) error {
	const q = `UPDATE operations SET state = $3` + rows.WhereLeased + ` RETURNING resource_id, id, state, false`
	return s.writer.do(ctx, func(t *tx) error {
		key, err := rows.ChangeLeased(t, q, op, fence, string(state))
		if err == nil {
			t.Exec(setState+` WHERE key = ?`, string(state), s.NewETag(), key)
		}
		return err
	})
}

// setState starts a change of a resource's status. It takes the state and an unused entity tag.
const setState = `UPDATE resources SET state = ?, etag = ` + statusETagPrefix + `?`

// putOutputs updates existing outputs in their position and appends new ones. It does not claim an output that
// another resource has claimed. Only a new output makes it read the whole inventory, for the last position.
const putOutputs = `INSERT INTO outputs (resource_key, key, ordinal, id, local_id, state, managed, depends_on, handle, claimed)
	SELECT ?1, value ->> 'k', coalesce((SELECT ordinal FROM outputs x WHERE x.resource_key = ?1 AND x.key = value ->> 'k'),
			(SELECT coalesce(max(ordinal), 0) FROM outputs WHERE resource_key = ?1) + 1 + j.key),
		value ->> 'i', value ->> 'l', value ->> 's', value ->> 'm', value ->> 'd', value ->> 'h',
		value ->> 'c' AND NOT EXISTS (SELECT 1 FROM outputs x WHERE x.key = value ->> 'k' AND x.claimed = 1 AND x.resource_key <> ?1)
	FROM json_each(?2) j WHERE true
	ON CONFLICT (resource_key, key) DO UPDATE SET id = excluded.id, local_id = excluded.local_id, state = excluded.state,
		managed = excluded.managed, depends_on = excluded.depends_on, handle = excluded.handle, claimed = excluded.claimed`

// freeClaims removes other resources' claims on outputs that are only planned, unless the resource has a live
// operation.
const freeClaims = `UPDATE outputs SET claimed = 0 WHERE key IN (SELECT value ->> 'k' FROM json_each(?2) WHERE value ->> 'c')
	AND claimed = 1 AND resource_key <> ?1 AND state = '` + string(core.OutputPlanned) + `'
	AND NOT EXISTS (SELECT 1 FROM operations o WHERE o.resource_key = outputs.resource_key AND o.ended = 0)`

// SaveOutputs implements [store.Queue]. It uses one commit and at most four statements for any number of
// outputs.
func (s *Store) SaveOutputs(ctx context.Context, op string, fence int64, put []core.Output, drop []core.ID) error {
	putJSON, err := rows.OutputRows(put)
	if err != nil {
		return err
	}
	return s.writer.do(ctx, func(t *tx) error {
		change, err := dialect.LockLeased(t, op, fence)
		if err != nil {
			return err
		}
		key := change.ID.Key()
		if len(drop) > 0 {
			t.Exec(`DELETE FROM outputs WHERE resource_key = ? AND key IN (SELECT value FROM json_each(?))`, key, jsonList(rows.Keys(drop)))
		}
		if slices.ContainsFunc(put, func(o core.Output) bool { return o.Claimed }) {
			t.Exec(freeClaims, key, putJSON)
		}
		if len(put) > 0 {
			t.Exec(putOutputs, key, putJSON)
		}
		t.Changed(change)
		return nil
	})
}

// HoldSession implements [store.Queue]. It has nothing to do, because no other process can use the file.
func (s *Store) HoldSession(ctx context.Context, session store.Session) error {
	session.Opened()
	<-ctx.Done()
	return s.translateError("read", ctx.Err())
}

// Pending implements [store.Queue].
func (s *Store) Pending(ctx context.Context) (int, time.Time, error) {
	var n int
	var next sql.NullInt64
	_, err := rows.Row(s.Reader(ctx), `SELECT count(*), min(lease_until) FILTER (WHERE lease_until > 0 AND worker NOT`+rows.ProgramWorker+`)
		FROM operations WHERE ended = 0`, nil, &n, &next)
	return n, rows.DecodeTime(next.Int64), err
}
