package sqlite

import (
	"context"
	"database/sql"
	"embed"
	"fmt"
	"io/fs"

	"github.com/pressly/goose/v3"

	"github.com/radial-project/radial/internal/core"
)

//go:embed migrations/*.sql
var migrations embed.FS

// migrate upgrades the schema to this release's version. It does not modify a file that belongs to another
// program or that a newer release has migrated.
func (s *Store) migrate(ctx context.Context, db *sql.DB) error {
	var id, tables int64
	if err := db.QueryRowContext(ctx, `SELECT (SELECT application_id FROM pragma_application_id), (SELECT count(*) FROM sqlite_schema)`).
		Scan(&id, &tables); err != nil {
		return s.translateError("read", err)
	}
	if id != applicationID && (id != 0 || tables > 0) {
		return core.Errorf(core.CodeUnavailable,
			"%s is a SQLite file of another program: nothing was changed; choose another file for the store", s.path)
	}
	dir, err := fs.Sub(migrations, "migrations")
	if err != nil {
		return fmt.Errorf("embedded migrations: %w", err)
	}
	provider, err := goose.NewProvider(goose.DialectSQLite3, db, dir, goose.WithDisableGlobalRegistry(true))
	if err != nil {
		return fmt.Errorf("embedded migrations: %w", err)
	}
	if id == applicationID {
		current, latest, err := provider.GetVersions(ctx)
		if err != nil {
			return s.translateError("read", err)
		}
		if current > latest {
			return core.Errorf(core.CodeUnavailable,
				"store %s has schema version %d, but this release (%s) supports versions up to %d: a newer release has used it; "+
					"start that release, or restore the backup from before the upgrade. Nothing was changed",
				s.path, current, core.Version, latest)
		}
		if current == latest {
			return nil
		}
	}
	// Set the application id first, so that after a crash the next start recognizes the file and resumes the
	// migration.
	if _, err := db.ExecContext(ctx, fmt.Sprintf("PRAGMA application_id = %d", applicationID)); err != nil {
		return s.translateError("migrated", err)
	}
	if _, err := provider.Up(ctx); err != nil {
		return s.translateError("migrated", err)
	}
	return nil
}
