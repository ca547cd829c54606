package rows

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// invalidPageToken returns the error for a malformed page token.
func invalidPageToken(after string) *core.Error {
	return core.Errorf(core.CodeBadRequest, "invalid page token %q: start again from the first page", after)
}

// Operations implements [store.History]. Each page is one index scan that starts where the previous page ended.
func (s *Shared) Operations(ctx context.Context, q store.OperationQuery) (page store.OperationPage, err error) {
	w, number := &Where{Dialect: s.sql}, "o."+s.sql.Seq
	column := w.indexFirstColumn()
	for _, filter := range []struct{ column, value string }{
		{"o.resource_key", q.Resource.Key()}, {"o.parent", q.Parent}, {"o.grp", q.Group},
	} {
		if filter.value != "" {
			w.Add(column(filter.column)+` = ?`, filter.value)
		}
	}
	if q.Live {
		w.Add(column("o.ended") + ` = 0`)
	}
	if q.After != "" {
		after, err := strconv.ParseInt(q.After, 10, 64)
		if err != nil {
			return page, invalidPageToken(q.After)
		}
		w.Add(number+` < ?`, after)
	}
	query := `SELECT ` + number + `, ` + OperationColumns + ` FROM operations o` + w.String() +
		` ORDER BY ` + number + ` DESC` + w.Limit(q.Limit)
	if err := s.db.Read(ctx, query, w.Args, addOperation(&page, q.Limit)); err != nil {
		return store.OperationPage{}, err
	}
	return page, nil
}

// addOperation returns a callback that adds rows to a page. Each row has a sequence number followed by
// OperationColumns.
func addOperation(page *store.OperationPage, limit int) func(Scan) error {
	var last int64
	size := 0
	return func(sc Scan) error {
		if limit > 0 && (len(page.Operations) == limit || size >= store.PageBytes) {
			page.Next = strconv.FormatInt(last, 10)
			return nil
		}
		var row Operation
		if err := sc(append([]any{&last}, row.Columns()...)...); err != nil {
			return err
		}
		size += len(row.failure.String) + len(row.request.String)
		o, err := row.Operation()
		page.Operations = append(page.Operations, o)
		return err
	}
}

// Messages implements [store.History].
func (s *Shared) Messages(ctx context.Context, op string, after int64, limit int) ([]store.Message, error) {
	if limit <= 0 {
		limit = math.MaxInt
	}
	messages, err := All(s.Reader(ctx), scanMessage,
		`SELECT seq, time, text FROM messages WHERE operation = $1 AND seq > $2 ORDER BY seq LIMIT $3`, op, after, limit)
	if err == nil && len(messages) == 0 {
		_, err = s.Operation(ctx, op)
	}
	return messages, err
}

func scanMessage(sc Scan) (m store.Message, err error) {
	var at int64
	err = sc(&m.Seq, &at, &m.Text)
	m.Time = DecodeTime(at)
	return m, err
}

// Counts implements [store.History].
func (s *Shared) Counts(ctx context.Context, now time.Time) (store.Counts, error) {
	const q = `SELECT state, count(*), count(*) FILTER (WHERE parked), count(*) FILTER (WHERE lease_until > $1),
		coalesce(min(created) FILTER (WHERE NOT parked AND lease_until <= $1), 0) FROM operations WHERE ended = 0 GROUP BY state`
	c := store.Counts{States: map[core.State]int{}}
	err := s.db.Read(ctx, q, []any{s.Nanos(now)}, func(sc Scan) error {
		var state core.State
		var all, parked, leased int
		var oldest int64
		if err := sc(&state, &all, &parked, &leased, &oldest); err != nil {
			return err
		}
		c.States[state] = all
		c.Parked, c.Leased, c.Waiting = c.Parked+parked, c.Leased+leased, c.Waiting+all-parked-leased
		if at := DecodeTime(oldest); !at.IsZero() && (c.Oldest.IsZero() || at.Before(c.Oldest)) {
			c.Oldest = at
		}
		return nil
	})
	return c, err
}

// Sweep implements [store.History].
func (s *Shared) Sweep(ctx context.Context, w store.Sweep) (int, error) {
	defer s.Finished.Clear()
	var operations, audit int
	err := s.db.Write(ctx, func(t Tx) (err error) {
		if !w.Operations.IsZero() {
			q := s.deleteUnlocked("operations", s.sql.Seq, `ended > 0 AND ended < $1 ORDER BY ended LIMIT $2`)
			operations, err = execCount(t, q, EncodeTime(w.Operations), w.Limit)
		}
		if err == nil && !w.Audit.IsZero() {
			audit, err = execCount(t, s.deleteUnlocked("audit", "seq", `time < $1 ORDER BY time, seq LIMIT $2`), EncodeTime(w.Audit), w.Limit)
		}
		return err
	})
	return operations + audit, err
}

// deleteUnlocked returns a statement that deletes the selected rows, except those that another transaction has locked.
func (s *Shared) deleteUnlocked(table, key, selection string) string {
	return fmt.Sprintf(`DELETE FROM %[1]s WHERE %[2]s IN (SELECT %[2]s FROM %[1]s WHERE %[3]s)`, table, key,
		selection+s.sql.Locks.UnlockedRows)
}
