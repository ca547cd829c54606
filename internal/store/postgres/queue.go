package postgres

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
	"github.com/radial-project/radial/internal/store/rules"
)

const (
	// held is the condition under which a worker may still change an
	// operation: it lives, and no newer lease was given.
	held = ` WHERE id = $1 AND fence = $2 AND ended = 0 AND NOT parked`
	// keepWrite, followed by an unused tag, is a resource's entity tag after a change
	// of its status; see [store.SameWrite].
	keepWrite = `split_part(etag, '.', 1) || '.' || `
	// liveChildren answers (children, parked) of an operation as it must be now.
	liveChildren = `(children, parked) = (SELECT count(*), count(*) > 0 FROM operations c WHERE c.parent = operations.id AND c.ended = 0)`
)

// single runs one statement that is a transaction of its own and tells nobody.
// start is called before each attempt, to forget what one that failed answered.
func (s *Store) single(ctx context.Context, q string, args []any, start func(), each func(scan) error) error {
	if err := s.begin(); err != nil {
		return err
	}
	defer s.calls.Done()
	if s.trace != nil {
		s.trace(q)
	}
	for conflicts, dead := 0, 0; ; {
		start()
		conn, err := s.pool.Acquire(ctx)
		if err == nil {
			// Not interrupted half way: what it has done is to be known.
			work, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
			var rows pgx.Rows
			if rows, err = conn.Query(work, q, args...); err == nil {
				err = eachRow(rows, each)
			}
			cancel()
			conn.Release()
		}
		switch {
		case again(err) && conflicts < maxConflicts:
			conflicts++
		case err != nil && lost(err) && dead < maxLost && ctx.Err() == nil:
			// Should it have taken effect all the same, nobody holds what it
			// leased, and that is waited out as after a killed worker.
			dead++
		default:
			return store.ReportOutage(ctx, s.fault("written", err))
		}
	}
}

// Renew implements [store.Queue].
func (s *Store) Renew(ctx context.Context, op string, fence int64, until time.Time) error {
	return s.setLeased(ctx, op, fence, "lease_until", rows.Column(until))
}

// SetBlame implements [store.Queue].
func (s *Store) SetBlame(ctx context.Context, op string, fence int64, blame int) error {
	return s.setLeased(ctx, op, fence, "blame", int64(blame))
}

// setLeased sets one column of a leased operation.
func (s *Store) setLeased(ctx context.Context, op string, fence int64, column string, value int64) error {
	found := false
	err := s.single(ctx, `UPDATE operations SET `+column+` = $3`+held+` AND worker <> '' RETURNING 1`, []any{op, fence, value}, func() { found = false }, func(sc scan) error {
		found = true
		var one int
		return sc(&one)
	})
	if err == nil && !found {
		err = s.fenced(ctx, op, fence)
	}
	return err
}

// Release implements [store.Queue].
func (s *Store) Release(ctx context.Context, op string, fence int64) error {
	return s.write(ctx, func(t *tx) error {
		_, id, state, err := t.hold(op, fence)
		if err != nil {
			return err
		}
		t.exec(nil, `UPDATE operations SET worker = '', lease_until = 0 WHERE id = $1`, op)
		return t.changedOperation(id, op, core.State(state), true)
	})
}

// selectFence answers how an operation stands, for who lost it.
const selectFence = `SELECT ended > 0, fence FROM operations WHERE id = $1`

func (s *Store) fenced(ctx context.Context, op string, fence int64) error {
	var ended bool
	var newest int64
	found, err := s.readRow(ctx, selectFence, []any{op}, &ended, &newest)
	if err != nil {
		return err
	}
	if !found {
		return rules.OperationNotFound(op)
	}
	return rules.Fenced(op, fence, newest, ended)
}

func (t *tx) fenced(op string, fence int64) error {
	var found, ended bool
	var newest int64
	t.row(selectFence, []any{op}, &found, &ended, &newest)
	if err := t.flush(); err != nil {
		return err
	}
	if !found {
		return rules.OperationNotFound(op)
	}
	return rules.Fenced(op, fence, newest, ended)
}

func (t *tx) changedOperation(id, op string, state core.State, work bool) error {
	c := store.Change{Operation: op, State: state, Work: work}
	err := rows.ParseID(id, &c.ID)
	t.changed(c)
	return err
}

// Progress implements [store.Queue].
func (s *Store) Progress(ctx context.Context, op string, fence int64, state core.State) error {
	return s.write(ctx, func(t *tx) error {
		var found bool
		var id string
		t.do(lockOperation, op)
		t.row(`WITH o AS (UPDATE operations SET state = $3`+held+` RETURNING resource_key, resource_id),
			r AS (UPDATE resources SET state = $3, etag = `+keepWrite+`$4 FROM o WHERE key = o.resource_key) SELECT resource_id FROM o`,
			[]any{op, fence, string(state), s.etag()}, &found, &id)
		if err := t.flush(); err != nil {
			return err
		}
		if !found {
			return t.fenced(op, fence)
		}
		return t.changedOperation(id, op, state, false)
	})
}

// Park implements [store.Queue]. The fence grows, so that the worker that
// parked cannot go on as if it still held the operation.
func (s *Store) Park(ctx context.Context, op string, fence int64) error {
	return s.write(ctx, func(t *tx) error {
		var found, parked bool
		var id, state string
		t.do(lockParking, op)
		t.row(`UPDATE operations SET `+liveChildren+`, worker = '', lease_until = 0, fence = fence + 1, attempts = attempts - 1,
			crashes = 0, blame = 0`+held+` RETURNING resource_id, state, parked`,
			[]any{op, fence}, &found, &id, &state, &parked)
		if err := t.flush(); err != nil {
			return err
		}
		if !found {
			return t.fenced(op, fence)
		}
		return t.changedOperation(id, op, core.State(state), !parked)
	})
}

// outputRow is an output as it goes to putOutputs; dep and handle are JSON
// within JSON.
type outputRow struct {
	Key     string `json:"k"`
	ID      string `json:"i"`
	LocalID string `json:"l"`
	State   string `json:"s"`
	Managed bool   `json:"m"`
	Depends any    `json:"d"`
	Handle  any    `json:"h"`
	Claimed bool   `json:"c"`
}

// putOutputs keeps the place of what is there and appends what is new. What is
// another's claim is not claimed.
const putOutputs = `INSERT INTO outputs (resource_key, key, ordinal, id, local_id, state, managed, depends_on, handle, claimed)
	SELECT $1, j.k, (SELECT coalesce(max(ordinal), 0) FROM outputs WHERE resource_key = $1) + j.n, j.i, j.l, j.s, j.m, j.d, j.h,
		j.c AND NOT EXISTS (SELECT 1 FROM outputs x WHERE x.key = j.k AND x.claimed AND x.resource_key <> $1)
	FROM ROWS FROM (json_to_recordset($2::json) AS (k text, i text, l text, s text, m boolean, d text, h text, c boolean)) WITH ORDINALITY AS j (k, i, l, s, m, d, h, c, n)
	ON CONFLICT (resource_key, key) DO UPDATE SET id = excluded.id, local_id = excluded.local_id, state = excluded.state,
		managed = excluded.managed, depends_on = excluded.depends_on, handle = excluded.handle, claimed = excluded.claimed`

// lockClaimants keeps operations from beginning on the resources whose claims
// freeClaims ends: those to what they planned and do not work on.
const (
	lockClaimants = `SELECT 1 FROM resources WHERE key IN (SELECT resource_key FROM outputs WHERE key = ANY ($1::text[]) AND claimed AND resource_key <> $2
		AND state = '` + string(core.OutputPlanned) + `') ORDER BY key FOR UPDATE`
	freeClaims = `UPDATE outputs SET claimed = false WHERE key = ANY ($1::text[]) AND claimed AND resource_key <> $2
		AND state = '` + string(core.OutputPlanned) + `'
		AND NOT EXISTS (SELECT 1 FROM operations o WHERE o.resource_key = outputs.resource_key AND o.ended = 0)`
)

func outputRows(put []core.Output) (string, error) {
	list := make([]outputRow, len(put))
	for i, o := range put {
		depends, err := rows.ToJSON(o.DependsOn, len(o.DependsOn) == 0)
		if err != nil {
			return "", core.Errorf(core.CodeInternal, "save output %s: %w", o.ID, err)
		}
		list[i] = outputRow{o.ID.Key(), o.ID.String(), o.LocalID, string(o.State), o.Managed, depends, rows.Text(o.Handle), o.Claimed}
	}
	b, err := json.Marshal(list)
	if err != nil {
		return "", core.Errorf(core.CodeInternal, "save outputs: %w", err)
	}
	return string(b), nil
}

// hold locks an operation that a worker must hold, and answers its resource.
func (t *tx) hold(op string, fence int64) (key, id, state string, err error) {
	var found bool
	t.do(lockOperation, op)
	t.row(`SELECT resource_key, resource_id, state FROM operations`+held+` FOR UPDATE`, []any{op, fence}, &found, &key, &id, &state)
	if err = t.flush(); err == nil && !found {
		err = t.fenced(op, fence)
	}
	return key, id, state, err
}

// SaveOutputs implements [store.Queue]: all of it in one commit, in eight
// statements however many outputs there are.
func (s *Store) SaveOutputs(ctx context.Context, op string, fence int64, put []core.Output, drop []core.ID) error {
	rows, err := outputRows(put)
	if err != nil {
		return err
	}
	keys := make([]string, len(drop))
	for i, id := range drop {
		keys[i] = id.Key()
	}
	var claims []string
	for _, o := range put {
		if o.Claimed {
			claims = append(claims, o.ID.Key())
		}
	}
	return s.write(ctx, func(t *tx) error {
		key, id, state, err := t.hold(op, fence)
		if err != nil {
			return err
		}
		if len(keys) > 0 {
			t.exec(nil, `DELETE FROM outputs WHERE resource_key = $1 AND key = ANY ($2::text[])`, key, keys)
		}
		if len(claims) > 0 {
			t.exec(nil, lockClaims, claims)
			t.exec(nil, lockClaimants, claims, key)
			t.exec(nil, freeClaims, claims, key)
		}
		if len(put) > 0 {
			t.exec(nil, putOutputs, key, rows)
		}
		return t.changedOperation(id, op, core.State(state), false)
	})
}

// endOperation is the first part of an end: its parameters are those of held,
// state, error and time.
const endOperation = `WITH o AS (UPDATE operations SET state = $3, error = $4, ended = $5, lease_until = 0` + held + ` RETURNING resource_key, resource_id, parent)`

var (
	endRemoved = endOperation + `, r AS (DELETE FROM resources USING o WHERE resources.key = o.resource_key RETURNING resources.application_key,
		ARRAY(SELECT p.key FROM resources p WHERE p.implicit AND p.key IN (resources.application_key, substring(o.resource_key FROM '^(.*)/providers/'))) AS parents)
		SELECT o.resource_id, o.parent, r.application_key, r.parents FROM o LEFT JOIN r ON true`
	endKept = endOperation + `, r AS (UPDATE resources SET state = $3, etag = ` + keepWrite + `$6, secrets = ` + withoutInputs + ` FROM o WHERE key = o.resource_key)
		SELECT resource_id, parent, NULL::text, NULL::text[] FROM o`
	endReplaced = endOperation + `, r AS (UPDATE resources SET state = $3, etag = ` + keepWrite + `$6, properties = $7, status = $8, secrets = $9,
		keyset = CASE WHEN $10::bigint < 0 THEN (SELECT min(version) FROM open_versions) ELSE nullif($10::bigint, 0) END FROM o WHERE key = o.resource_key)
		SELECT resource_id, parent, NULL::text, NULL::text[] FROM o`
)

// withoutInputs takes [store.InputsSecret] out of a row's secrets. The text keeps
// its form, which the search for sealed values goes by; no sealed value holds a
// brace or a comma.
const withoutInputs = `nullif(replace(regexp_replace(secrets, '"\` + store.InputsSecret + `":\{[^}]*\},?', ''), ',}', '}'), '{}')`

// End implements [store.Queue].
func (s *Store) End(ctx context.Context, e store.Ending) error {
	one, err := s.ending(e)
	if err != nil {
		return core.Errorf(core.CodeInternal, "end operation %s: %w", e.Operation, err)
	}
	err = errAlone
	if e.State != core.StateCanceled { // with its children
		err = s.ends.do(ctx, one)
	}
	if errors.Is(err, errAlone) {
		err = s.write(ctx, func(t *tx) error { return t.endAlone(one) })
	}
	if keysetGone(err) {
		var id core.ID
		if o, readErr := s.Operation(ctx, e.Operation); readErr == nil {
			id = o.ResourceID
		}
		err = rules.KeysetGone(id, e.Resource.Keyset)
	}
	return err
}

// endAlone locks for one end, and makes it.
func (t *tx) endAlone(e *ending) error {
	if e.end.State != core.StateCanceled {
		t.do(lockOperation, e.end.Operation)
		return t.endOne(e)
	}
	t.do(lockFamily, e.end.Operation)
	if err := t.endOne(e); err != nil {
		return err
	}
	return t.cancelChildren(store.Cancel{Operation: e.end.Operation, Error: e.end.Error, Now: e.end.Now})
}

// endOne makes one end under its locks.
func (t *tx) endOne(e *ending) error {
	q, args := endKept, []any{e.end.Operation, e.end.Fence, string(e.end.State), e.fail, t.s.nanos(e.end.Now)}
	switch {
	case e.end.Removed:
		q = endRemoved
	case e.end.Resource != nil:
		q, args = endReplaced, append(args, e.etag, e.properties, e.status, e.secrets, e.keyset)
	default:
		args = append(args, e.etag)
	}
	found, err := t.endWith(e.end, q, args)
	if err == nil && !found {
		err = t.fenced(e.end.Operation, e.end.Fence)
	}
	return err
}

// endWith runs one of the statements that end an operation and its resource,
// and brings what hangs on them to its end: implicit parents, and the operation
// that waits for it.
func (t *tx) endWith(e store.Ending, q string, args []any) (found bool, err error) {
	var id string
	var parent, application sql.NullString
	var parents []string
	t.row(q, args, &found, &id, &parent, &application, &parents)
	if err := t.flush(); err != nil || !found {
		return found, err
	}
	change := store.Change{Operation: e.Operation, State: e.State, Deleted: e.Removed}
	if err := rows.ParseID(id, &change.ID); err != nil {
		return true, err
	}
	t.changed(change)
	// The locks of both in one statement: in its order nobody waits in a circle.
	var l locks
	l.add(childrenName, parent.String, true)
	if len(parents) > 0 {
		return true, t.removeEmptyParents(change.ID, application.String, parents, l, parent.String)
	}
	if parent.String == "" {
		return true, nil
	}
	t.lock(l)
	t.rows(wake+` WHERE id = $1`+waits, []any{parent.String}, func(sc scan) error {
		var state string
		var parked bool
		if err := sc(&id, &state, &parked); err != nil {
			return err
		}
		return t.woken(parent.String, id, state, parked)
	})
	return true, t.flush()
}

const (
	// wake looks again at an operation that waits for its children, see waits.
	wake  = `UPDATE operations SET ` + liveChildren
	waits = ` AND ended = 0 AND parked RETURNING resource_id, state, parked`
)

// woken tells of an operation that waited for its children, if it no longer does.
func (t *tx) woken(op, id, state string, parked bool) error {
	if parked {
		return nil
	}
	return t.changedOperation(id, op, core.State(state), true)
}

// Pending implements [store.Queue].
func (s *Store) Pending(ctx context.Context) (int, time.Time, error) {
	var n int
	var next sql.NullInt64
	_, err := s.readRow(ctx, `SELECT count(*), min(lease_until) FILTER (WHERE lease_until > 0) FROM operations WHERE ended = 0`, nil, &n, &next)
	return n, rows.Moment(next.Int64), err
}
