package rows

import (
	"context"
	"database/sql"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

const (
	selectKeysets  = `SELECT version, state, wrapped, created, changed FROM versions`
	setKeysetState = `UPDATE versions SET state = $2, changed = $3 WHERE version = $1`
)

func scanKeyset(sc Scan) (k store.Keyset, err error) {
	var created, changed int64
	err = sc(&k.Version, &k.State, &k.Wrapped, &created, &changed)
	k.Created, k.Changed = DecodeTime(created), DecodeTime(changed)
	return k, err
}

func insertKeyset(t Tx, k store.Keyset) {
	if k.Wrapped == nil { // SQLite returns the empty bytes of a destroyed version as nil.
		k.Wrapped = []byte{}
	}
	t.Exec(`INSERT INTO versions (version, state, wrapped, created, changed) VALUES ($1, $2, $3, $4, $5)`,
		k.Version, string(k.State), k.Wrapped, EncodeTime(k.Created), EncodeTime(k.Changed))
	if k.State != store.KeysetDisabled {
		t.Exec(`INSERT INTO open_versions (version) VALUES ($1)`, k.Version)
	}
}

// lockKeyset locks all keysets and reads one version, which must exist.
func (s *Shared) lockKeyset(t Tx, version int64) (store.Keyset, error) {
	lock(t, s.sql.Locks.Keysets)
	k, found, err := One(t, scanKeyset, selectKeysets+` WHERE version = $1`, version)
	if err == nil && !found {
		err = rules.KeysetStateError(version, nil, "")
	}
	return k, err
}

// Keyset implements [store.Registry].
func (s *Shared) Keyset(ctx context.Context, initial []byte) (wrapped []byte, err error) {
	err = s.db.Write(ctx, func(t Tx) error {
		lock(t, s.sql.Locks.Keysets)
		if found, err := Row(t, `SELECT wrapped FROM versions WHERE state = 'Primary'`, nil, &wrapped); err != nil || found {
			return err
		}
		wrapped = initial
		now := s.clock()
		insertKeyset(t, store.Keyset{Version: 1, State: store.KeysetPrimary, Wrapped: initial, Created: now, Changed: now})
		t.Changed(store.Change{Kind: store.ChangeKeysets})
		return nil
	})
	if err != nil {
		return nil, err
	}
	return wrapped, nil
}

// Versions implements [store.Keysets].
func (s *Shared) Versions(ctx context.Context) ([]store.Keyset, error) {
	return All(s.Reader(ctx), scanKeyset, selectKeysets+` ORDER BY version`)
}

// AddKeyset implements [store.Keysets].
func (s *Shared) AddKeyset(ctx context.Context, wrapped []byte, now time.Time) (k store.Keyset, err error) {
	err = s.db.Write(ctx, func(t Tx) error {
		var last, added sql.NullInt64
		lock(t, s.sql.Locks.Keysets)
		if _, err := Row(t, `SELECT max(version), max(version) FILTER (WHERE state = 'Added') FROM versions`, nil, &last, &added); err != nil {
			return err
		}
		if added.Valid {
			return rules.KeysetPending(added.Int64)
		}
		at := DecodeTime(s.Nanos(now))
		k = store.Keyset{Version: last.Int64 + 1, State: store.KeysetAdded, Wrapped: wrapped, Created: at, Changed: at}
		insertKeyset(t, k)
		t.Changed(store.Change{Kind: store.ChangeKeysets})
		return nil
	})
	return k, err
}

// PromoteKeyset implements [store.Keysets].
func (s *Shared) PromoteKeyset(ctx context.Context, version int64, liveSince, now time.Time) error {
	return s.db.Write(ctx, func(t Tx) error {
		k, err := s.lockKeyset(t, version)
		if err != nil || k.State == store.KeysetPrimary {
			return err
		}
		if k.State != store.KeysetAdded {
			return rules.KeysetStateError(version, &k, store.KeysetAdded)
		}
		behind, err := All(t, ScanValue[string],
			`SELECT name FROM replicas WHERE seen >= $1 AND keyset < $2 ORDER BY name`, EncodeTime(liveSince), version)
		if err != nil {
			return err
		}
		if len(behind) > 0 {
			return rules.KeysetUnacknowledged(version, behind)
		}
		at := s.Nanos(now)
		t.Exec(`UPDATE versions SET state = 'Retired', changed = $1 WHERE state = 'Primary'`, at)
		t.Exec(setKeysetState, version, string(store.KeysetPrimary), at)
		t.Changed(store.Change{Kind: store.ChangeKeysets})
		return nil
	})
}

// DisableKeyset implements [store.Keysets]. If a concurrent write is sealed with the version, the foreign key from
// resources to open_versions fails one of the two.
func (s *Shared) DisableKeyset(ctx context.Context, version int64, now time.Time) error {
	err := s.db.Write(ctx, func(t Tx) error {
		k, err := s.lockKeyset(t, version)
		if err != nil || k.State == store.KeysetDisabled {
			return err
		}
		if k.State == store.KeysetPrimary {
			return rules.KeysetStateError(version, &k, store.KeysetRetired)
		}
		sealed, _, err := One(t, ScanValue[int64],
			`SELECT (SELECT count(*) FROM resources WHERE keyset = $1) + (SELECT count(*) FROM attachments WHERE keyset = $1)`, version)
		if err != nil {
			return err
		}
		if sealed > 0 {
			return rules.KeysetInUse(version, sealed)
		}
		t.Exec(`DELETE FROM open_versions WHERE version = $1`, version)
		t.Exec(setKeysetState, version, string(store.KeysetDisabled), s.Nanos(now))
		t.Changed(store.Change{Kind: store.ChangeKeysets})
		return nil
	})
	if s.sql.IsKeysetRace(err) {
		return rules.KeysetInUse(version, 1)
	}
	return err
}

// Rewrap implements [store.Keysets].
func (s *Shared) Rewrap(ctx context.Context, version int64, wrapped []byte) error {
	return s.db.Write(ctx, func(t Tx) error {
		if n, err := execCount(t, `UPDATE versions SET wrapped = $1 WHERE version = $2`, wrapped, version); err != nil || n > 0 {
			return err
		}
		return rules.KeysetStateError(version, nil, "")
	})
}

// Reseal implements [store.Keysets].
func (s *Shared) Reseal(ctx context.Context, r store.ResealRequest) error {
	secrets, err := ToJSON(r.Secrets, len(r.Secrets) == 0)
	if err != nil {
		return core.Errorf(core.CodeInternal, "re-encrypt %s: %w", r.ID, err)
	}
	const keysetOpen = `(EXISTS (SELECT 1 FROM open_versions WHERE version = $2) OR $2 IS NULL)`
	key, version := r.ID.Key(), EncodeVersion(r.Keyset)
	err = s.db.Write(ctx, func(t Tx) error {
		lock(t, s.sql.Locks.Resource, key)
		n, err := execCount(t, `UPDATE resources SET keyset = $2, properties = $3, secrets = $4
			WHERE key = $1 AND (etag = $5 OR $5 = '*') AND keyset IS NOT NULL AND (keyset < $2 OR $2 IS NULL) AND `+keysetOpen,
			key, version, EncodeRaw(r.Properties), secrets, r.Expect)
		if err != nil || n > 0 {
			return err
		}
		switch open, exists, err := One(t, ScanValue[bool], `SELECT `+keysetOpen+` FROM resources WHERE key = $1`, key, version); {
		case err != nil:
			return err
		case !exists:
			return rules.NotFound(r.ID)
		case !open:
			return rules.KeysetDisabled(r.ID, r.Keyset)
		}
		return rules.ChangedError(r.ID)
	})
	if s.sql.IsKeysetRace(err) {
		return rules.KeysetDisabled(r.ID, r.Keyset)
	}
	return err
}

// Heartbeat implements [store.Keysets].
func (s *Shared) Heartbeat(ctx context.Context, r store.Replica) error {
	return s.exec(ctx, `INSERT INTO replicas (name, started, seen, keyset) VALUES ($1, $2, $3, $4)
		ON CONFLICT (name) DO UPDATE SET seen = excluded.seen, keyset = excluded.keyset`,
		r.Name, s.Nanos(r.Started), s.Nanos(r.Seen), r.Keyset)
}

// Replicas implements [store.Keysets].
func (s *Shared) Replicas(ctx context.Context, since time.Time) ([]store.Replica, error) {
	return All(s.Reader(ctx), func(sc Scan) (r store.Replica, err error) {
		var started, seen int64
		err = sc(&r.Name, &started, &seen, &r.Keyset)
		r.Started, r.Seen = DecodeTime(started), DecodeTime(seen)
		return r, err
	}, `SELECT name, started, seen, keyset FROM replicas WHERE seen >= $1 ORDER BY name`, EncodeTime(since))
}

// RemoveReplica implements [store.Keysets].
func (s *Shared) RemoveReplica(ctx context.Context, name string) error {
	return s.exec(ctx, `DELETE FROM replicas WHERE name = $1`, name)
}
