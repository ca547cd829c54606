package postgres

import (
	"context"
	"database/sql"
	"time"

	"github.com/radial-project/radial/internal/core"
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
	found := false
	q := `UPDATE operations SET ` + assignments + rows.WhereLeased + ` AND worker <> '' RETURNING true`
	err := s.autocommit(ctx, q, []any{op, fence, value}, func() { found = false }, func(sc scan) error { return sc(&found) })
	if err == nil && !found {
		err = rows.Fenced(s.Reader(ctx), op, fence)
	}
	return err
}

// Progress implements [store.Queue].
func (s *Store) Progress(ctx context.Context, op string, fence int64, state core.State) error {
	const q = `WITH o AS (UPDATE operations SET state = $3` + rows.WhereLeased + ` RETURNING resource_key, resource_id, id, state),
		r AS (UPDATE resources SET state = $3, etag = ` + statusETagPrefix + `$4 FROM o WHERE key = o.resource_key)
		SELECT resource_id, id, state, false FROM o`
	return s.write(ctx, func(t *tx) error {
		t.Exec(lockOperation, op)
		_, err := rows.ChangeLeased(t, q, op, fence, string(state), s.NewETag())
		return err
	})
}

// putOutputs updates existing outputs in their position and appends new ones. It does not claim an output that
// another resource has claimed. Only a new output makes it read the whole inventory, for the last position.
const putOutputs = `INSERT INTO outputs (resource_key, key, ordinal, id, local_id, state, managed, depends_on, handle, claimed)
	SELECT $1, j.k, coalesce((SELECT ordinal FROM outputs x WHERE x.resource_key = $1 AND x.key = j.k),
			(SELECT coalesce(max(ordinal), 0) FROM outputs WHERE resource_key = $1) + j.n),
		j.i, j.l, j.s, j.m, j.d, j.h, j.c AND NOT EXISTS (SELECT 1 FROM outputs x WHERE x.key = j.k AND x.claimed AND x.resource_key <> $1)
	FROM ROWS FROM (json_to_recordset($2::json) AS (k text, i text, l text, s text, m boolean, d text, h text, c boolean))
		WITH ORDINALITY AS j (k, i, l, s, m, d, h, c, n)
	ON CONFLICT (resource_key, key) DO UPDATE SET id = excluded.id, local_id = excluded.local_id, state = excluded.state,
		managed = excluded.managed, depends_on = excluded.depends_on, handle = excluded.handle, claimed = excluded.claimed`

// freeClaims removes other resources' claims on outputs that are only planned, unless the resource has a live
// operation. lockClaimants prevents operations from starting on those resources in the meantime.
const (
	lockClaimants = `SELECT 1 FROM resources WHERE key IN (SELECT resource_key FROM outputs WHERE key = ANY ($1::text[])
		AND claimed AND resource_key <> $2 AND state = '` + string(core.OutputPlanned) + `') ORDER BY key FOR UPDATE`
	freeClaims = `UPDATE outputs SET claimed = false WHERE key = ANY ($1::text[])
		AND claimed AND resource_key <> $2 AND state = '` + string(core.OutputPlanned) + `'
		AND NOT EXISTS (SELECT 1 FROM operations o WHERE o.resource_key = outputs.resource_key AND o.ended = 0)`
)

// SaveOutputs implements [store.Queue]. It uses one commit and at most eight statements for any number of
// outputs.
func (s *Store) SaveOutputs(ctx context.Context, op string, fence int64, put []core.Output, drop []core.ID) error {
	list, err := rows.OutputRows(put)
	if err != nil {
		return err
	}
	var claims []string
	for _, o := range put {
		if o.Claimed {
			claims = append(claims, o.ID.Key())
		}
	}
	return s.write(ctx, func(t *tx) error {
		change, err := dialect.LockLeased(t, op, fence)
		if err != nil {
			return err
		}
		key := change.ID.Key()
		if len(drop) > 0 {
			t.Exec(`DELETE FROM outputs WHERE resource_key = $1 AND key = ANY ($2::text[])`, key, rows.Keys(drop))
		}
		if len(claims) > 0 {
			t.Exec(lockClaims, claims)
			t.Exec(lockClaimants, claims, key)
			t.Exec(freeClaims, claims, key)
		}
		if len(put) > 0 {
			t.Exec(putOutputs, key, list)
		}
		t.Changed(change)
		return nil
	})
}

// Pending implements [store.Queue].
func (s *Store) Pending(ctx context.Context) (int, time.Time, error) {
	var n int
	var next sql.NullInt64
	_, err := rows.Row(s.Reader(ctx), `SELECT count(*), min(lease_until) FILTER (WHERE lease_until > 0 AND worker NOT`+rows.ProgramWorker+`)
		FROM operations WHERE ended = 0`, nil, &n, &next)
	return n, rows.DecodeTime(next.Int64), err
}
