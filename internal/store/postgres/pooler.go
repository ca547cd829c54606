package postgres

import (
	"context"
	"errors"
	"strconv"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/radial-project/radial/internal/store"
)

const poolerRemedy = "the address points to a connection pooler such as PgBouncer, which Radial cannot use: " +
	"use the direct address of PostgreSQL"

// refusePooler fails if the address leads to a pooler that does not give each connection a backend process of its own.
func (s *Store) refusePooler(ctx context.Context, config *pgx.ConnConfig) error {
	shared, err := sharesBackends(ctx, &config.Config)
	if err != nil || !shared {
		return s.translateError("opened", err)
	}
	return store.Unavailable(store.Outage{
		Summary: "the store cannot be opened: " + poolerRemedy, Location: s.location,
		Cause: errors.New("a connection does not keep its backend process between transactions"),
	})
}

// sharesBackends asks for the backend process of a connection before and while a second connection occupies a backend. A pooler that reuses
// its newest free backend gives that of the first connection to the second. A pooler that uses its backends in turn already gives the first
// connection another one for its next query.
func sharesBackends(ctx context.Context, config *pgconn.Config) (bool, error) {
	const backend = `SELECT pg_backend_pid()`
	first, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return false, err
	}
	defer first.Close(context.WithoutCancel(ctx))
	own, err := queryText(ctx, first, backend)
	if err != nil || own == strconv.FormatUint(uint64(first.PID()), 10) { // Poolers announce an id of their own.
		return false, err
	}
	if again, err := queryText(ctx, first, backend); err != nil || again != own {
		return true, err
	}
	second, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return false, err
	}
	defer second.Close(context.WithoutCancel(ctx))
	if other, err := queryText(ctx, second, `BEGIN; `+backend); err != nil || other == own {
		return true, err
	}
	again, err := queryText(ctx, first, backend)
	return again != own, err
}
