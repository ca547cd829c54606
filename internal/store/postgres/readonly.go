package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

const selectColumns = `SELECT table_name || '.' || column_name FROM information_schema.columns
	WHERE table_schema = ANY (current_schemas(false))`

// OpenReadOnly opens the store of this or an earlier release as it is. It needs only the right to read, and works on a standby.
func OpenReadOnly(ctx context.Context, dsn string) (_ rows.ReadOnly, err error) {
	defer func() { err = store.Explain(err) }()
	config, err := poolConfig(dsn)
	if err != nil {
		return nil, err
	}

	s := &Store{location: locationOf(config)}
	s.Shared = rows.NewShared(database{s}, dialect, time.Now)
	if s.pool, err = pgxpool.NewWithConfig(ctx, config); err != nil {
		return nil, s.translateError("opened", err)
	}

	if err := s.ReadSchema(ctx, s.location, selectColumns, migrations); err != nil {
		s.pool.Close()
		return nil, err
	}
	return s, nil
}
