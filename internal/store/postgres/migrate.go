package postgres

import (
	"context"
	"embed"
	"errors"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/pressly/goose/v3"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store/rows"
)

//go:embed migrations/*.sql additions/*.sql
var migrations embed.FS

// migrationLock is the advisory lock that serializes migrations. It spells "radial".
const migrationLock = 0x72616469616c

const (
	// migrationLockTimeout limits how long a migration waits for a lock. Running replicas queue behind it for
	// that long.
	migrationLockTimeout = "200ms"
	maxMigrationDelay    = 2 * time.Second
)

// migrate repeats tryMigrate until it gets its locks. Between attempts it holds
// none, so a long read such as a dump delays only the upgrade.
func (s *Store) migrate(ctx context.Context, config *pgx.ConnConfig, log *slog.Logger) error {
	config = config.Copy()
	config.RuntimeParams["lock_timeout"] = migrationLockTimeout
	backoff := core.Backoff{Initial: maxMigrationDelay / 8, Max: maxMigrationDelay}
	err := backoff.Retry(ctx, func() error { return s.tryMigrate(ctx, config) }, func(err error) bool {
		if log != nil && isRetryable(err) {
			log.Warn("the store migration is waiting for another replica or for a long transaction, such as a backup")
		}
		return isRetryable(err)
	})
	if isRetryable(err) {
		return s.translateError("migrated", ctx.Err())
	}
	return err
}

// tryMigrate upgrades the schema to this release's version. If several replicas start concurrently, one
// migrates and the others wait. It does not modify a database that belongs to another program or that a newer
// release has migrated.
func (s *Store) tryMigrate(ctx context.Context, config *pgx.ConnConfig) (err error) {
	lock, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return s.translateError("opened", err)
	}
	defer lock.Close(context.WithoutCancel(ctx)) // Closing the connection releases the lock.
	if _, err := lock.Exec(ctx, `SELECT pg_advisory_lock($1)`, int64(migrationLock)); err != nil {
		return s.translateError("opened", err)
	}
	// Ignore relations that belong to PostgreSQL extensions, which managed databases often install.
	var initialized, tables bool
	if err := lock.QueryRow(ctx, `SELECT to_regclass('goose_db_version') IS NOT NULL,
		EXISTS (SELECT 1 FROM pg_class c WHERE relnamespace = current_schema()::regnamespace AND relkind IN ('r', 'p', 'v', 'm', 'f')
			AND NOT EXISTS (SELECT 1 FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e'))`).
		Scan(&initialized, &tables); err != nil {
		return s.translateError("read", err)
	}
	if !initialized && tables {
		return core.Errorf(core.CodeUnavailable,
			"%s contains tables of another program: nothing was changed; choose another database for the store", s.location)
	}
	db := stdlib.OpenDB(*config)
	defer func() { err = errors.Join(err, db.Close()) }()
	schema, err := rows.NewSchema(goose.DialectPostgres, db, migrations)
	if err != nil {
		return err
	}
	if initialized {
		current, latest, err := schema.Versions(ctx)
		if err != nil {
			return s.translateError("read", err)
		}
		if err := rows.CheckSchemaVersion("the store in "+s.location, current, latest); err != nil {
			return err
		}
	}
	if err := schema.Upgrade(ctx); err != nil {
		return s.translateError("migrated", err)
	}
	return nil
}
