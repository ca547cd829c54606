package store

import (
	"context"
	"encoding/json"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// Keysets stores the versions of the wrapped data keyset and tracks which replicas have loaded them. A rotation
// has the following steps. Each is one transaction and can be repeated after a crash.
//
//   - [Keysets.AddKeyset] stores the new version.
//   - Every live replica loads it and reports that in its heartbeat.
//   - [Keysets.PromoteKeyset] makes it the primary.
//   - [Keysets.Reseal] rewrites each row that uses an older version ([Query.SealedBefore]).
//   - [Keysets.DisableKeyset] disables the old version.
//
// Each row records the version of its oldest sealed value ([core.Resource.Keyset]). A version cannot be
// disabled while a row references it, and no row can reference a disabled version. The database enforces this,
// so a concurrent write cannot lose a secret.
type Keysets interface {
	// Versions returns all versions, including disabled ones, oldest first.
	Versions(ctx context.Context) ([]Keyset, error)
	// AddKeyset stores a new version, which is not yet used for sealing. It returns Conflict if another version
	// is in the Added state.
	AddKeyset(ctx context.Context, wrapped []byte, now time.Time) (Keyset, error)
	// PromoteKeyset makes an Added version the Primary and retires the previous one. If replicas seen since
	// liveSince have not acknowledged the version, it returns a Conflict that lists them. Promoting the Primary
	// does nothing.
	PromoteKeyset(ctx context.Context, version int64, liveSince, now time.Time) error
	// DisableKeyset disables an Added or Retired version. Replicas unload it, but its wrapped bytes are
	// retained for restored backups. It returns Conflict for the Primary and for a version that rows still
	// reference.
	DisableKeyset(ctx context.Context, version int64, now time.Time) error
	// Rewrap replaces the wrapped bytes of a version after the wrapping key has changed. It does not notify
	// listeners, because loaded keysets remain valid.
	Rewrap(ctx context.Context, version int64, wrapped []byte) error
	// Reseal replaces the sealed values of a row. Readers see no change: the entity tag stays the same and
	// listeners are not notified. It fails with [CodeChanged] if the row does not match r.Expect or is already
	// sealed with r.Keyset or a newer version.
	Reseal(ctx context.Context, r ResealRequest) error

	// Heartbeat records that a replica is alive and which versions it has loaded.
	Heartbeat(ctx context.Context, r Replica) error
	// Replicas returns the replicas seen since the given time, sorted by name. The zero time selects all.
	Replicas(ctx context.Context, since time.Time) ([]Replica, error)
	// RemoveReplica removes a replica that has shut down cleanly. An unknown name is not an error.
	RemoveReplica(ctx context.Context, name string) error
}

// Purger is a store that can erase overwritten data from its files.
type Purger interface {
	// Purge erases deleted and overwritten data from the files, as far as the database allows. It may fail
	// while reads are in progress.
	Purge(ctx context.Context) error
}

// KeysetState is the lifecycle state of a version of the data keyset.
type KeysetState string

// The transitions of a version are Added → Primary → Retired → Disabled, or Added → Disabled.
const (
	// KeysetAdded is a version that replicas load but do not seal with yet.
	KeysetAdded KeysetState = "Added"
	// KeysetPrimary is the version that seals new values. An initialized store has exactly one.
	KeysetPrimary KeysetState = "Primary"
	// KeysetRetired is a version that only opens values that have not been resealed yet.
	KeysetRetired KeysetState = "Retired"
	// KeysetDisabled is a version that is no longer used.
	KeysetDisabled KeysetState = "Disabled"
)

// Keyset is one version of the data keyset.
type Keyset struct {
	Version int64       `json:"version"`
	State   KeysetState `json:"state"`
	// Wrapped is the keyset, encrypted with a key that the store does not have.
	Wrapped []byte    `json:"wrapped"`
	Created time.Time `json:"created"`
	Changed time.Time `json:"changed"`
}

// Replica is one running server process.
type Replica struct {
	// Name is unique to the process, so a restarted server is a new replica.
	Name    string
	Started time.Time
	Seen    time.Time
	// Keyset is the version up to which the replica has loaded all enabled versions.
	Keyset int64
}

// ResealRequest holds the values that [Keysets.Reseal] writes.
type ResealRequest struct {
	ID core.ID
	// Expect is the entity tag of the row that was read. "*" skips the check.
	Expect     string
	Properties json.RawMessage
	Secrets    map[string]json.RawMessage
	// Keyset is the version that all values are now sealed with, or 0 if the row has no sealed values.
	Keyset int64
	// Unreadable is true if the row has sealed values that no key opens. It is
	// counted in metrics and not stored.
	Unreadable bool
}
