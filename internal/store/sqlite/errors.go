package sqlite

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"

	"modernc.org/sqlite"
	lib "modernc.org/sqlite/lib"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// remedies maps the primary result codes that make the file unusable to advice for the operator. Each of these
// codes aborts the whole transaction.
var remedies = map[int]string{
	lib.SQLITE_FULL:     "the disk is full: free space on its file system",
	lib.SQLITE_IOERR:    "disk I/O failed: check the file system and the kernel log",
	lib.SQLITE_READONLY: "it is read-only: give the server write access to the file and its directory",
	lib.SQLITE_CANTOPEN: "the file or its directory is missing or unreadable: restore it, or correct its permissions",
	lib.SQLITE_CORRUPT:  "the file is damaged: stop the server and restore a backup",
	lib.SQLITE_NOTADB:   "the file is not a SQLite database: choose another file for the store",
	lib.SQLITE_BUSY:     "another program has locked the file: stop that program; only the server may write to the file",
	lib.SQLITE_LOCKED:   "another program has locked the file: stop that program; only the server may write to the file",
	lib.SQLITE_NOMEM:    "the process is out of memory",
	lib.SQLITE_PERM:     "permission denied: correct the permissions of the file and its directory",
	lib.SQLITE_PROTOCOL: "another program has locked the file: stop that program; only the server may write to the file",
}

// abortsTransaction reports whether err aborts the whole transaction rather than only one statement.
func abortsTransaction(err error) bool {
	var e *sqlite.Error
	if errors.As(err, &e) {
		return remedies[e.Code()&0xff] != "" || e.Code()&0xff == lib.SQLITE_INTERRUPT
	}
	return errors.Is(err, driver.ErrBadConn) || errors.Is(err, sql.ErrConnDone)
}

// translateError converts an error from SQLite, database/sql or a context to one that package store documents.
// Any other error is a bug and becomes Internal. The action is a participle, such as "read" or "written".
func (s *Store) translateError(action string, err error) error {
	var coreErr *core.Error
	var e *sqlite.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &coreErr):
		return err
	case errors.As(err, &e) && remedies[e.Code()&0xff] != "":
		return store.Unavailable(store.Outage{
			Summary: "the store cannot be " + action + ": " + remedies[e.Code()&0xff], Location: s.path,
			Transient: e.Code()&0xff == lib.SQLITE_FULL, Cause: err,
		})
	case errors.As(err, &e) && e.Code()&0xff == lib.SQLITE_CONSTRAINT && action == "written":
		// Writes are validated first, so a constraint violation is a bug.
		return core.Errorf(core.CodeInternal, "store %s rejected a write that violates a constraint: %w", s.path, err)
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return core.Errorf(core.CodeUnavailable, "the store was not %s: the caller stopped waiting (%w)", action, err)
	case abortsTransaction(err), s.writer != nil && s.writer.closed.Load():
		return s.closedError()
	}
	return core.Errorf(core.CodeInternal, "store %s: %w", s.path, err)
}

func (s *Store) closedError() error {
	return core.Errorf(core.CodeUnavailable, "store %s is closed: the server is stopping; try again after it restarts", s.path)
}
