package sqlite

import (
	"context"
	"database/sql"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Import implements [store.Portable].
func (s *Store) Import(ctx context.Context, next func() (store.Record, error)) error {
	begun := false
	return s.writer.do(ctx, func(t *tx) error {
		if begun { // a failed disk under other writes: what was read is gone
			return core.Errorf(core.CodeUnavailable, "restoring into store %s was interrupted and has changed nothing: restore again", s.path)
		}
		begun = true
		return dialect.Import(t, "store "+s.path, next)
	})
}

// Integrity implements [store.Portable].
func (s *Store) Integrity(ctx context.Context) ([]string, error) {
	var out []string
	err := s.Reader(ctx).Query(`PRAGMA integrity_check(100)`, nil, func(sc scan) error {
		var line string
		err := sc(&line)
		if line != "ok" {
			out = append(out, line)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	err = s.Reader(ctx).Query(`PRAGMA foreign_key_check`, nil, func(sc scan) error {
		var table, parent string
		var row sql.NullInt64
		var key int64
		err := sc(&table, &row, &parent, &key)
		out = append(out, "a row of "+table+" names a row of "+parent+" that is not there")
		return err
	})
	return out, err
}

// Purge implements [store.Purger]: it folds the log into the file and empties
// it. What rows held before is overwritten in the file when they change
// (secure_delete).
func (s *Store) Purge(ctx context.Context) error {
	var busy, pages, moved int
	if err := s.reads.QueryRowContext(ctx, `PRAGMA wal_checkpoint(TRUNCATE)`).Scan(&busy, &pages, &moved); err != nil {
		return s.fault("purged", err)
	}
	if busy != 0 {
		return core.Errorf(core.CodeUnavailable, "purge the store: a reader holds the log; it is tried again")
	}
	return nil
}
