package postgres

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// remedies say what to do about PostgreSQL's error codes, or classes of them,
// that mean the database cannot be used now.
// The first entry whose code is a prefix and whose mention occurs in the error's
// message or hint applies.
var remedies = []struct {
	code, mention, remedy string
	// permanent is true if waiting does not help.
	permanent bool
}{
	{code: diskFull, remedy: "its disk is full: free space there"},
	{code: "53200", mention: "max_locks_per_transaction", remedy: "its lock table is full: raise max_locks_per_transaction there"},
	{code: "53200", remedy: "it is out of memory"},
	{code: "53300", remedy: "it takes no more connections: raise max_connections there, or lower pool_max_conns in the store's address"},
	{code: "53", remedy: "it is short of resources: look at its log"},
	{code: "57P", remedy: "it is starting, stopping or recovering: try again when it is back"},
	{code: "57014", remedy: "it canceled a statement: look at its log and at statement_timeout"},
	{code: "25006", remedy: "it is read-only: the address must be that of the primary"},
	{code: "28", permanent: true, remedy: "it refuses the login: correct user, password or certificate in the store's address"},
	{code: "3D000", permanent: true, remedy: "the database does not exist: create it first"},
	{code: "42501", permanent: true, remedy: "the server's user lacks a privilege: make it the owner of the database"},
	{mention: "unsupported startup parameter", permanent: true,
		remedy: "the address leads to a connection pooler such as PgBouncer, which Radial cannot use: give the direct address of PostgreSQL"},
	{code: "08", remedy: "the connection failed: look at the network and at its log"},
	{code: "58", remedy: "its disk failed: look at its log"},
	{code: "XX001", permanent: true, remedy: "it is damaged: restore a backup"},
	{code: "XX002", permanent: true, remedy: "it is damaged: restore a backup"},
}

// Error codes of PostgreSQL that the store reacts to.
const (
	diskFull         = "53100"
	lockNotAvailable = "55P03"
)

func code(err error) string {
	var e *pgconn.PgError
	if errors.As(err, &e) {
		return e.Code
	}
	return ""
}

// again reports whether a transaction that failed changed nothing and may pass
// when it is run once more.
func again(err error) bool {
	switch code(err) {
	case "40001", "40P01", lockNotAvailable: // The first two are a serialisation failure and a deadlock.
		return true
	}
	return false
}

// lost reports whether err is that of a connection which is no more.
func lost(err error) bool {
	var n net.Error
	var connect *pgconn.ConnectError
	c := code(err)
	return errors.As(err, &n) || errors.As(err, &connect) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		strings.HasPrefix(c, "08") || strings.HasPrefix(c, "57P") || strings.Contains(err.Error(), "conn closed")
}

// fault makes the error of the contract out of one of PostgreSQL's, the
// network's or a context's. One that is neither is a defect, and Internal.
func (s *Store) fault(what string, err error) error {
	var own *core.Error
	c := code(err)
	switch {
	case err == nil:
		return nil
	case errors.As(err, &own):
		return err
	case s.closed.Load():
		return s.closedError()
	case c == diskFull:
		s.full.Store(true)
	case c == "22021", c == "22P05":
		return core.Errorf(core.CodeBadRequest, "a name or a value holds a character that cannot be stored (%w)", err)
	case strings.HasPrefix(c, "23"):
		// The checks come first, so only a defect gets here; the rule held.
		return core.Errorf(core.CodeInternal, "the store refused a write that breaks its rules: %w", err)
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		for _, r := range remedies {
			if strings.HasPrefix(c, r.code) && strings.Contains(e.Message+" "+e.Hint, r.mention) {
				return store.Unavailable(store.Outage{
					Summary: "the store cannot be " + what + ": " + r.remedy, Location: s.where, Transient: !r.permanent, Cause: err,
				})
			}
		}
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return s.outage("the store was not "+what+" in time: it does not answer, or the caller stopped waiting", err)
	case errors.Is(err, context.Canceled):
		return core.Errorf(core.CodeUnavailable, "the store was not %s: the caller stopped waiting (%w)", what, context.Canceled)
	case lost(err):
		return s.outage("the store cannot be reached: is PostgreSQL running? Try again when it is back", err)
	}
	return core.Errorf(core.CodeInternal, "the store could not be %s: %w", what, err)
}

// outage returns the error for a transient outage.
func (s *Store) outage(summary string, cause error) error {
	return store.Unavailable(store.Outage{Summary: summary, Location: s.where, Transient: true, Cause: cause})
}

func (s *Store) closedError() error {
	return core.Errorf(core.CodeUnavailable, "the store is closed: the server is stopping; try again when it is back")
}
