package sqlite

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store/rows"
)

const (
	outputColumns   = `u.id, u.local_id, u.state, u.managed, u.depends_on, u.handle, u.claimed`
	selectResource  = `SELECT ` + rows.ResourceColumns + ` FROM resources r WHERE r.key = ?`
	selectOutputsOf = `SELECT ` + outputColumns + `, u.resource_key FROM outputs u
		WHERE u.resource_key IN (SELECT value FROM json_each(?)) ORDER BY u.resource_key, u.ordinal`
	selectOutputs = `SELECT ` + outputColumns + ` FROM outputs u WHERE u.resource_key = ? ORDER BY u.ordinal`
)

// prepare returns the cached read statement for q, which is prepared once per connection.
func (s *Store) prepare(ctx context.Context, q string) (*sql.Stmt, error) {
	if st, ok := s.stmts.Load(q); ok {
		return st.(*sql.Stmt), nil
	}
	st, err := s.reads.PrepareContext(ctx, q)
	if err != nil {
		return nil, s.translateError("read", err)
	}
	if cached, ok := s.stmts.LoadOrStore(q, st); ok {
		_ = st.Close()
		return cached.(*sql.Stmt), nil
	}
	return st, nil
}

type scan = rows.Scan

// eachRow runs a query and calls each for every row, until each returns an error or [rows.ErrStop].
func eachRow(ctx context.Context, st *sql.Stmt, args []any, each func(scan) error) error {
	result, err := st.QueryContext(ctx, args...)
	if err != nil {
		return err
	}
	defer result.Close()
	for result.Next() {
		if err := each(result.Scan); errors.Is(err, rows.ErrStop) {
			return result.Close()
		} else if err != nil {
			return err
		}
	}
	return result.Err()
}

// scanOutput decodes a row of outputColumns.
func scanOutput(s scan) (o core.Output, err error) {
	var id string
	var depends, handle sql.NullString
	if err := s(&id, &o.LocalID, &o.State, &o.Managed, &depends, &handle, &o.Claimed); err != nil {
		return o, err
	}
	o.Handle = rows.DecodeRaw(handle)
	if err := cmp.Or(rows.ParseID(id, &o.ID), rows.FromJSON(depends, &o.DependsOn)); err != nil {
		return o, fmt.Errorf("output %s: %w", id, err)
	}
	return o, nil
}

// Outputs implements [store.Reader].
func (s *Store) Outputs(ctx context.Context, id core.ID) ([]core.Output, error) {
	return rows.All(s.Reader(ctx), scanOutput, selectOutputs, id.Key())
}

// OutputsOf implements [store.Reader].
func (s *Store) OutputsOf(ctx context.Context, ids []core.ID) (map[string][]core.Output, error) {
	out := map[string][]core.Output{}
	err := s.Reader(ctx).Query(selectOutputsOf, []any{jsonList(rows.Keys(ids))}, func(sc scan) error {
		var key string
		o, err := scanOutput(sc.With(&key))
		out[key] = append(out[key], o)
		return err
	})
	return out, err
}
