package sqlite

import (
	"context"
	"encoding/json"
	"math"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

const (
	statusETagPrefix = `substr(etag || '.', 1, instr(etag || '.', '.')) || `
	withoutInputs    = `nullif(json_remove(secrets, '$."` + store.InputsSecret + `"'), '{}')`
)

// dialect needs no locks and has no races, because one goroutine performs all writes.
var dialect = &rows.Dialect{
	Seq:              "row",
	ManifestKey:      "namespace",
	True:             "1",
	NoIndex:          "+", // The planner has no table statistics, so it needs this hint.
	InList:           ` IN (SELECT value FROM json_each($1))`,
	List:             jsonList,
	Name:             `substr(r.key, length(rtrim(r.key, replace(r.key, '/', ''))) + 1)`,
	UseNameIndex:     ` INDEXED BY resources_name`,
	StatusETagPrefix: statusETagPrefix,
	WithoutInputs:    withoutInputs,
	ExpireBatch:      math.MaxInt32,
	IsKeysetRace:     func(error) bool { return false },
	PutOutputs:       putOutputs,

	EdgesOf: `(SELECT json_group_array(json_array(e.to_id, e.kind, e.name)) FROM edges e WHERE e.from_key = r.key)`,
	OutputsOf: `(SELECT json_group_array(json_array(u.id, u.local_id, u.state, u.managed, u.depends_on, u.handle, u.claimed)
		ORDER BY u.ordinal) FROM outputs u WHERE u.resource_key = r.key)`,
	InsertManifest: `INSERT INTO manifests (namespace, manifest) VALUES ($2, $3)`,
	InsertAudit: `INSERT INTO audit (time, principal, action, target, target_key, allowed, reason, source, request)
		SELECT value ->> 't', value ->> 'p', value ->> 'a', value ->> 'i', value ->> 'k',
			value ->> 'l', value ->> 'r', value ->> 's', value ->> 'q'
		FROM json_each(?)`,
	InsertMessages: `INSERT INTO messages (operation, seq, time, text)
		SELECT ?1, (SELECT coalesce(max(seq), 0) FROM messages WHERE operation = ?1) + 1 + j.key, value ->> 't', value ->> 'x'
		FROM json_each(?2) j`,
}

// jsonList encodes a slice for json_each. Its elements consist of strings and integers, so encoding cannot fail.
func jsonList(slice any) any {
	b, _ := json.Marshal(slice)
	return string(b)
}

// database implements [rows.DB].
type database struct{ *Store }

func (s database) Read(ctx context.Context, q string, args []any, each func(scan) error) error {
	st, err := s.prepare(ctx, q)
	if err != nil {
		return err
	}
	return store.ReportOutage(ctx, s.translateError("read", eachRow(ctx, st, args, each)))
}

func (s database) Snapshot(ctx context.Context, fn func(rows.Querier) error) error {
	snapshot, err := s.reads.BeginTx(ctx, nil)
	if err != nil {
		return s.translateError("read", err)
	}
	defer func() { _ = snapshot.Rollback() }() // This also closes its statements.
	return s.translateError("read", fn(rows.QuerierFunc(func(q string, args []any, each func(scan) error) error {
		st, err := snapshot.PrepareContext(ctx, q)
		if err != nil {
			return err
		}
		return eachRow(ctx, st, args, each)
	})))
}

func (s database) Write(ctx context.Context, fn func(rows.Tx) error) error {
	return s.writer.do(ctx, func(t *tx) error { return fn(t) })
}
