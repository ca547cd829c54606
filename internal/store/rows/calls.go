package rows

import (
	"context"
	"time"

	"github.com/radial-project/radial/internal/store"
)

// callColumns are the columns that scanCall reads before the request.
const callColumns = `id, cluster, object, writes, expires, lease, answer, size`

func scanCall(sc Scan) (c store.Call, err error) {
	var expires int64
	err = sc(&c.ID, &c.Cluster, &c.Object, &c.Writes, &expires, &c.Lease, &c.Answer, &c.Size, &c.Request)
	c.Expires = time.Unix(0, expires).UTC()
	return c, err
}

// PostCall implements [store.Calls].
func (s *Shared) PostCall(ctx context.Context, c store.Call) error {
	return s.db.Write(ctx, func(t Tx) error {
		t.Exec(`INSERT INTO calls (id, cluster, object, writes, expires, size, request) VALUES ($1, $2, $3, $4, $5, $6, $7)`,
			c.ID, c.Cluster, c.Object, c.Writes, c.Expires.UnixNano(), len(c.Request), c.Request)
		t.Changed(store.Change{Kind: store.ChangeCalls, Operation: c.Cluster})
		return nil
	})
}

// OpenCalls implements [store.Calls].
func (s *Shared) OpenCalls(ctx context.Context, cluster string, now time.Time) ([]store.Call, error) {
	return All(s.Reader(ctx), scanCall,
		`SELECT `+callColumns+`, '' FROM calls WHERE cluster = $1 AND expires > $2 AND answer = '' ORDER BY seq`, cluster, s.Nanos(now))
}

// LeaseCalls implements [store.Calls].
func (s *Shared) LeaseCalls(ctx context.Context, ids []string, lease string) (leased []store.Call, err error) {
	q := `UPDATE calls SET lease = $2 WHERE id IN (SELECT id FROM calls WHERE id` + s.sql.InList + ` AND lease IN ('', $2) AND answer = ''` +
		s.sql.Locks.UnlockedRows + `) RETURNING ` + callColumns + `, request`
	err = s.db.Write(ctx, func(t Tx) (err error) {
		leased, err = All(t, scanCall, q, s.sql.List(ids), lease)
		return err
	})
	return leased, err
}

// AnswerCall implements [store.Calls].
func (s *Shared) AnswerCall(ctx context.Context, cluster, id, answer string) error {
	const q = `UPDATE calls SET answer = $3, request = '' WHERE cluster = $1 AND id = $2 AND lease <> '' AND answer = '' RETURNING writes`
	return s.db.Write(ctx, func(t Tx) error {
		writes, found, err := One(t, ScanValue[bool], q, cluster, id, answer)
		if found {
			t.Changed(store.Change{Kind: store.ChangeAnswer, Operation: id})
		}
		if writes { // Later calls may have waited for this one.
			t.Changed(store.Change{Kind: store.ChangeCalls, Operation: cluster})
		}
		return err
	})
}

// Call implements [store.Calls].
func (s *Shared) Call(ctx context.Context, id string) (store.Call, error) {
	c, _, err := One(s.Reader(ctx), scanCall, `SELECT `+callColumns+`, '' FROM calls WHERE id = $1`, id)
	return c, err
}

// WithdrawCall implements [store.Calls].
func (s *Shared) WithdrawCall(ctx context.Context, id string) error {
	const q = `DELETE FROM calls WHERE id = $1 AND (NOT writes OR lease = '' OR answer <> '') RETURNING cluster, writes AND lease = ''`
	return s.db.Write(ctx, func(t Tx) error {
		var cluster string
		var wasBlocking bool
		_, err := Row(t, q, []any{id}, &cluster, &wasBlocking)
		if wasBlocking {
			t.Changed(store.Change{Kind: store.ChangeCalls, Operation: cluster})
		}
		return err
	})
}

// SweepCalls implements [store.Calls]. It reads first, so that an idle server writes nothing.
func (s *Shared) SweepCalls(ctx context.Context, now time.Time) error {
	const expired = `SELECT id FROM calls WHERE expires <= $1`
	if _, found, err := One(s.Reader(ctx), ScanValue[string], expired+` LIMIT 1`, s.Nanos(now)); !found || err != nil {
		return err
	}
	return s.exec(ctx, `DELETE FROM calls WHERE id IN (`+expired+s.sql.Locks.UnlockedRows+`)`, s.Nanos(now))
}
