package postgres

import (
	"context"
	"errors"
	"strconv"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

const statusETagPrefix = `split_part(etag, '.', 1) || '.' || `

// withoutInputs removes [store.InputsSecret] from a row's secrets. It edits the JSON as a string to preserve
// the formatting, which the search for sealed values relies on. Sealed values contain no braces or commas.
const withoutInputs = `nullif(replace(regexp_replace(secrets, '"\` + store.InputsSecret + `":\{[^}]*\},?', ''), ',}', '}'), '{}')`

var dialect = &rows.Dialect{
	Seq:              "seq",
	ManifestKey:      "namespace_key",
	True:             "true",
	InList:           ` = ANY ($1)`,
	List:             func(slice any) any { return slice },
	LimitPageBytes:   limitPageBytes,
	Name:             `reverse(split_part(reverse(r.key), '/', 1))`,
	StatusETagPrefix: statusETagPrefix,
	WithoutInputs:    withoutInputs,
	HasSession:       hasSession,
	ExpireBatch:      1, // No operation waits for the locks of another.
	IsKeysetRace:     isKeysetRace,
	PutOutputs:       putOutputs,
	OutputsOf:        outputsOf,

	EdgesOf: `(SELECT coalesce(json_agg(json_build_array(e.to_id, e.kind, e.name) ORDER BY e.to_key, e.kind, e.name), '[]')::text
		FROM edges e WHERE e.from_key = r.key)`,
	InsertManifest: `INSERT INTO manifests (namespace_key, namespace, manifest) VALUES ($1, $2, $3)`,
	InsertAudit: `INSERT INTO audit (time, principal, action, target, target_key, allowed, reason, source, request)
		SELECT t, p, a, i, k, l, r, s, q
		FROM ROWS FROM (json_to_recordset($1::json) AS (t bigint, p text, a text, i text, k text, l boolean, r text, s text, q text))
		WITH ORDINALITY AS j (t, p, a, i, k, l, r, s, q, n) ORDER BY n`,
	InsertMessages: `INSERT INTO messages (operation, seq, time, text)
		SELECT $1, (SELECT coalesce(max(seq), 0) FROM messages WHERE operation = $1) + j.n, j.t, j.x
		FROM ROWS FROM (json_to_recordset($2::json) AS (t bigint, x text)) WITH ORDINALITY AS j (t, x, n)`,

	Locks: rows.Locks{
		Rows:         ` FOR UPDATE`,
		UnlockedRows: ` FOR UPDATE SKIP LOCKED`,
		Keysets:      `LOCK TABLE versions IN SHARE ROW EXCLUSIVE MODE`,
		Everything:   `LOCK TABLE versions, resources, operations, manifests, audit IN SHARE ROW EXCLUSIVE MODE`,
		Resource:     lockOne(resourceLock),
		Operation:    lockOperation,
		Children:     lockOne(childrenLock),
		Parking:      lockParking,
		Family:       lockFamily,
	},
}

// limitPageBytes cuts a list off one row after a full page, because the driver receives every selected row. It
// never counts more bytes than the code that reads the page.
func limitPageBytes(from string, maxBytes int) string {
	return ` FROM (SELECT r.*, sum(coalesce(octet_length(r.properties), 0) + coalesce(octet_length(r.status), 0) +
		coalesce(octet_length(r.secrets), 0) + coalesce(octet_length(r.tags), 0))
		OVER (ORDER BY r.key ROWS BETWEEN UNBOUNDED PRECEDING AND 2 PRECEDING) AS earlier` + from + `) r
		WHERE coalesce(earlier, 0) < ` + strconv.Itoa(maxBytes) + ` ORDER BY r.key`
}

// isKeysetRace reports whether err violates a foreign key to the enabled keyset versions. That
// happens if a version is disabled concurrently with a write that uses it.
func isKeysetRace(err error) bool {
	var e *pgconn.PgError
	return errors.As(err, &e) && (e.ConstraintName == "resources_keyset_fkey" || e.ConstraintName == "attachments_keyset_fkey")
}

// database implements [rows.DB].
type database struct{ *Store }

func (s database) Read(ctx context.Context, q string, args []any, each func(scan) error) error {
	return s.read(ctx, q, args, each)
}

func (s database) Snapshot(ctx context.Context, fn func(rows.Querier) error) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.calls.Done()
	tx, err := s.pool.BeginTx(ctx, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly})
	if err != nil {
		return s.translateError("read", err)
	}
	defer func() { _ = tx.Rollback(context.WithoutCancel(ctx)) }() // The transaction is read-only.
	if _, err := tx.Exec(ctx, waitForClient); err != nil {
		return s.translateError("read", err)
	}
	return s.translateError("read", fn(rows.QuerierFunc(func(q string, args []any, each func(scan) error) error {
		result, err := tx.Query(ctx, q, args...)
		if err != nil {
			return err
		}
		return eachRow(result, each)
	})))
}

func (s database) Write(ctx context.Context, fn func(rows.Tx) error) error {
	return s.write(ctx, func(t *tx) error { return fn(t) })
}
