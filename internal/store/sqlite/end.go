package sqlite

import (
	"context"
	"database/sql"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
	"github.com/radial-project/radial/internal/store/rules"
)

// selectEnding selects a leased operation, its row, the application of its resource, and whether the group of that
// resource is known to be explicit. Reading first is cheaper than RETURNING, for which SQLite opens a temporary table.
const selectEnding = `SELECT ` + rows.OperationColumns + `, row, (SELECT application_key FROM resources WHERE key = o.resource_key),
	EXISTS (SELECT 1 FROM resources WHERE key = substr(o.resource_key, 1, instr(o.resource_key, '/providers/') - 1) AND implicit = 0)
	FROM operations o` + rows.WhereLeased

// End implements [store.Queue].
func (s *Store) End(ctx context.Context, e store.Ending) error {
	return s.writer.do(ctx, func(t *tx) error { return s.end(t, e) })
}

func (s *Store) end(t *tx, e store.Ending) error {
	failure, err := rows.ToJSON(e.Error, e.Error == nil)
	if err != nil {
		return core.Errorf(core.CodeInternal, "finish operation %s: %w", e.Operation, err)
	}
	var row int64
	var application sql.NullString
	var explicitGroup bool
	decode := func(sc scan) (core.Operation, error) {
		return rows.ScanOperation(sc.With(&row, &application, &explicitGroup))
	}
	o, found, err := rows.One(t, decode, selectEnding, e.Operation, e.Fence)
	if err != nil {
		return err
	}
	if !found {
		return rows.Fenced(t, e.Operation, e.Fence)
	}
	ended := s.Nanos(e.Now)
	t.Exec(`UPDATE operations SET state = ?, error = ?, ended = ?, lease_until = 0 WHERE row = ?`, string(e.State), failure, ended, row)
	t.Changed(store.Change{ID: o.ResourceID, Owner: o.Owner, Operation: e.Operation, State: e.State, Deleted: e.Removed})
	if e.Error == nil { // An error is read from the file, because storing it drops its cause.
		o.State, o.Ended, o.LeaseUntil = e.State, rows.DecodeTime(ended), time.Time{}
		t.finished = append(t.finished, o)
	}
	if e.Removed {
		t.Exec(deleteResource, o.ResourceID.Key())
		err = t.removeEmptyParents(o.ResourceID, application.String, explicitGroup)
	} else {
		err = s.updateResource(t, o.ResourceID.Key(), e)
	}
	if err != nil {
		return err
	}
	if err := dialect.Wake(t, o.Parent); err != nil || e.State != core.StateCanceled {
		return err
	}
	return s.CancelChildren(t, store.Cancel{Operation: e.Operation, Error: e.Error, Now: e.Now})
}

// updateResource stores the result of a finished operation in its resource.
func (s *Store) updateResource(t *tx, key string, e store.Ending) error {
	if e.Resource == nil {
		t.Exec(setState+`, secrets = `+withoutInputs+` WHERE key = ?`, string(e.State), s.NewETag(), key)
		return nil
	}
	remaining := rules.WithoutInputs(e.Resource.Secrets)
	secrets, err := rows.ToJSON(remaining, len(remaining) == 0)
	if err != nil {
		return core.Errorf(core.CodeInternal, "finish operation %s: %w", e.Operation, err)
	}
	keyset, err := t.keysetVersion(*e.Resource)
	if err != nil {
		return err
	}
	t.Exec(setState+`, properties = ?, status = ?, secrets = ?, keyset = ? WHERE key = ?`,
		string(e.State), s.NewETag(), rows.EncodeRaw(e.Resource.Properties), rows.EncodeRaw(e.Resource.Status), secrets,
		rows.EncodeVersion(keyset), key)
	return nil
}

// keysetVersion returns the version of the data keyset to record for r.
func (t *tx) keysetVersion(r core.Resource) (int64, error) {
	var oldest sql.NullInt64
	var open bool
	if r.Keyset == 0 && !rules.LooksSealed(r) {
		return 0, nil
	}
	if _, err := rows.Row(t, `SELECT (SELECT min(version) FROM open_versions), EXISTS (SELECT 1 FROM open_versions WHERE version = ?)`,
		[]any{r.Keyset}, &oldest, &open); err != nil {
		return 0, err
	}
	return rules.KeysetVersion(r, oldest.Int64, open)
}
