package postgres

import (
	"errors"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/radial-project/radial/internal/store"
)

func TestErrorsGiveTheRemedyAndHideTheDatabase(t *testing.T) {
	s := &Store{location: "PostgreSQL at private"}
	for remedy, c := range map[string]struct {
		err       pgconn.PgError
		transient bool
	}{
		"connection pooler":               {pgconn.PgError{Code: "08P01", Message: "unsupported startup parameter: jit"}, false},
		"raise max_locks_per_transaction": {pgconn.PgError{Code: "53200", Hint: "increase max_locks_per_transaction"}, true},
		"out of memory":                   {pgconn.PgError{Code: "53200"}, true},
		"raise max_connections":           {pgconn.PgError{Code: "53300", Message: "role private"}, true},
		"authentication failed":           {pgconn.PgError{Code: "28P01", Message: "user private"}, false},
	} {
		err := s.translateError("read", &c.err)
		o, ok := errors.AsType[*store.Outage](err)
		if !ok || o.Transient != c.transient || !strings.Contains(err.Error(), remedy) || strings.Contains(err.Error(), "private") {
			t.Errorf("got %q, want %q without private names, transient: %t", err, remedy, c.transient)
		}
	}
}
