package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

const selectColumns = `SELECT t.name || '.' || c.name FROM sqlite_schema t, pragma_table_info(t.name) c WHERE t.type = 'table'`

// readOnly is a store without a writer.
type readOnly struct{ *Store }

// OpenReadOnly opens the store of this or an earlier release as it is, also on a read-only volume. It fails while a server has the file,
// and keeps servers out until it is closed.
func OpenReadOnly(ctx context.Context, path string) (_ rows.ReadOnly, err error) {
	defer func() { err = store.Explain(err) }()
	target, err := filepath.EvalSymlinks(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, core.Errorf(core.CodeNotFound, "there is no store at %s", path)
	}
	if err == nil {
		target, err = filepath.Abs(target)
	}
	if err != nil {
		return nil, core.Errorf(core.CodeUnavailable, "open store: %w", err)
	}

	s := readOnly{&Store{path: target, lock: &lock{}}}
	s.Shared = rows.NewShared(database(s), dialect, time.Now)
	if err := s.lock.share(target); err != nil {
		return nil, errors.Join(err, s.lock.release())
	}

	source := dsn(target) + "&mode=ro"
	if _, err := os.Stat(target + "-wal"); errors.Is(err, fs.ErrNotExist) {
		source += "&immutable=1" // SQLite would otherwise create a log and its index.
	}
	if s.reads, err = sql.Open("sqlite", source); err != nil {
		return nil, errors.Join(s.translateError("opened", err), s.lock.release())
	}

	if err := s.ReadSchema(ctx, target, selectColumns, migrations); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Close implements [rows.ReadOnly].
func (s readOnly) Close() error { return errors.Join(s.reads.Close(), s.lock.release()) }
