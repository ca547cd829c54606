package sqlite

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
	"github.com/radial-project/radial/internal/store/rules"
)

const (
	resourceValues  = `(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`
	deleteResource  = `DELETE FROM resources WHERE key = ?`
	insertOperation = `INSERT INTO operations (` + rows.OperationFields + `, parked, children, ended)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0, 0, 0)`
)

// selectCurrent starts a query that always returns one row; see readState.
var selectCurrent = `SELECT ` + rows.StateColumns("?")

// readState reads the state of the row for id, which of the keys exist, and whether the keyset version is
// enabled.
func (t *tx) readState(id core.ID, keys []string, keyset int64) (rules.RowState, error) {
	exists, args, more := make([]bool, len(keys)), []any{keyset}, make([]any, len(keys))
	for i, key := range keys {
		args, more[i] = append(args, key), &exists[i]
	}
	q := selectCurrent + strings.Repeat(`, EXISTS (SELECT 1 FROM resources WHERE key = ?)`, len(keys)) +
		` FROM (SELECT 1) LEFT JOIN resources r ON r.key = ?`
	c, _, err := rows.One(t, func(sc scan) (rules.RowState, error) { return rows.ScanState(sc.With(more...)) }, q, append(args, id.Key())...)
	for i, key := range keys {
		if exists[i] {
			c.ExistingKeys = append(c.ExistingKeys, key)
		}
	}
	return c, err
}

// Accept implements [store.Writer].
func (s *Store) Accept(ctx context.Context, w store.Write) (core.Resource, error) {
	var stored core.Resource
	err := s.writer.do(ctx, func(t *tx) (err error) {
		stored, err = s.accept(t, w)
		return err
	})
	return stored, err
}

func (s *Store) accept(t *tx, w store.Write) (core.Resource, error) {
	c, err := t.readState(w.Resource.ID, rules.KeysToCheck(w), w.Resource.Keyset)
	if err != nil {
		return core.Resource{}, err
	}
	r, missing, err := c.PrepareWrite(w)
	if err != nil {
		return r, err
	}
	for i := range missing {
		p := &missing[i]
		p.ETag, p.Implicit = s.NewETag(), true
		t.Changed(store.Change{ID: p.ID, State: p.State})
	}
	r.ETag = w.NextETag(c.ETag, s.NewETag())
	if err := t.putResources(append(missing, r)); err != nil {
		return r, err
	}
	t.putEdges(r.ID, w.Edges, c.Exists)
	if err := s.putOperation(t, r, w.Operation, w.Lease, c.HasOutputs); err != nil || !c.LeavesApplication(r) {
		return r, err
	}
	return r, t.removeEmptyParents(r.ID, c.Application, true)
}

// putResources inserts or replaces resources in one statement.
func (t *tx) putResources(rs []core.Resource) error {
	var all []any
	for _, r := range rs {
		values, err := rows.ResourceValues(r)
		if err != nil {
			return err
		}
		all = append(all, values...)
	}
	list := resourceValues + strings.Repeat(", "+resourceValues, len(rs)-1)
	t.Exec(`INSERT INTO resources (`+rows.ResourceFields+`) VALUES `+list+rows.ReplaceResource, all...)
	return nil
}

// edgeRow is the encoding of an edge for insertEdges.
type edgeRow struct {
	Key  string `json:"k"`
	ID   string `json:"i"`
	Kind string `json:"d"`
	Name string `json:"n"`
}

const insertEdges = `INSERT OR REPLACE INTO edges (from_key, to_key, kind, name, to_id)
	SELECT ?, value ->> 'k', value ->> 'd', value ->> 'n', value ->> 'i' FROM json_each(?)`

// putEdges replaces the outgoing edges of a resource.
func (t *tx) putEdges(from core.ID, edges []core.Edge, exists bool) {
	if exists {
		t.Exec(`DELETE FROM edges WHERE from_key = ?`, from.Key())
	}
	if len(edges) == 0 {
		return
	}
	list := make([]edgeRow, len(edges))
	for i, e := range edges {
		list[i] = edgeRow{e.To.Key(), e.To.String(), string(e.Kind), e.Name}
	}
	t.Exec(insertEdges, from.Key(), jsonList(list))
}

// putOperation adds the operation of a write, if it has one, and records the change.
func (s *Store) putOperation(t *tx, r core.Resource, o *core.Operation, lease *store.FirstLease, hasOutputs bool) (err error) {
	if o == nil {
		t.Changed(store.Change{ID: r.ID, Owner: r.Owner.ClusterNamespace(), State: r.State})
		return nil
	}
	row := s.NewOperation(r, o, lease)
	t.Exec(insertOperation, rows.OperationValues(row)...)
	t.Changed(store.Change{ID: r.ID, Owner: row.Owner, State: r.State, Operation: o.ID, Work: lease == nil})
	if lease == nil {
		return nil
	}
	lease.Leased = store.Leased{Operation: row, Resource: rows.AsRead(r)}
	if hasOutputs {
		lease.Leased.Outputs, err = rows.All(t, scanOutput, selectOutputs, r.ID.Key())
	}
	return err
}

// AcceptDelete implements [store.Writer].
func (s *Store) AcceptDelete(ctx context.Context, d store.Delete) (core.Resource, error) {
	var stored core.Resource
	err := s.writer.do(ctx, func(t *tx) (err error) {
		stored, err = s.acceptDelete(t, d)
		return err
	})
	return stored, err
}

func (s *Store) acceptDelete(t *tx, d store.Delete) (core.Resource, error) {
	c, err := t.readState(d.ID, nil, 0)
	if err != nil {
		return core.Resource{}, err
	}
	if err := c.CheckDelete(d); err != nil {
		return core.Resource{}, err
	}
	if c.ID.IsScope() || d.RequireUnused {
		// Checking inside the transaction ensures that no dependent is added concurrently.
		used, err := dialect.Dependents(t, store.DependentsQuery{Of: c.ID, Limit: rules.MaxListedDependents})
		if err != nil {
			return core.Resource{}, err
		}
		if used.Count > 0 {
			return core.Resource{}, rules.InUse(c.ID, used)
		}
	}
	r, _, err := rows.One(t, rows.ScanResource, selectResource, d.ID.Key())
	if err != nil {
		return r, err
	}
	if d.Operation == nil {
		t.Exec(deleteResource, d.ID.Key())
		t.Changed(store.Change{ID: c.ID, Owner: c.Owner.ClusterNamespace(), Deleted: true})
		return r, t.removeEmptyParents(c.ID, c.Application, false)
	}
	r.State, r.ETag = d.State, s.NewETag()
	t.Exec(`UPDATE resources SET state = ?, etag = ? WHERE key = ?`, string(r.State), r.ETag, d.ID.Key())
	return r, s.putOperation(t, r, d.Operation, d.Lease, c.HasOutputs)
}

const (
	// removeEmptyApplication deletes an implicit application that has no members and no live operation.
	removeEmptyApplication = `DELETE FROM resources WHERE key = ?1 AND implicit = 1
		AND NOT EXISTS (SELECT 1 FROM resources m WHERE m.application_key = ?1 AND m.key <> ?1)
		AND NOT EXISTS (SELECT 1 FROM operations o WHERE o.resource_key = ?1 AND o.ended = 0) RETURNING id`
	removeEmptyGroup = `DELETE FROM resources WHERE key = ?1 AND implicit = 1
		AND NOT EXISTS (SELECT 1 FROM resources m WHERE m.key > ?2 AND m.key < ?3) RETURNING id`
)

// removeEmptyParents deletes the implicit application and groups that became empty when id was deleted or left
// its application. If keepGroup is true, the group of id is known to be in use or explicit.
func (t *tx) removeEmptyParents(id core.ID, applicationKey string, keepGroup bool) error {
	var scopes []core.ID
	if !keepGroup {
		scopes = append(scopes, id.Scope())
	}
	if applicationKey != "" && applicationKey != id.Key() {
		deleted, err := t.removeImplicit(removeEmptyApplication, applicationKey)
		if err != nil {
			return err
		}
		if scope := deleted.Scope(); !deleted.IsZero() && !scope.Equal(id.Scope()) {
			scopes = append(scopes, scope)
		}
	}
	for _, scope := range scopes {
		if len(scope.Scopes) == 0 {
			continue // Planes are never implicit.
		}
		from, to := rules.KeyRange(scope.Key())
		if _, err := t.removeImplicit(removeEmptyGroup, scope.Key(), from, to); err != nil {
			return err
		}
	}
	return nil
}

// removeImplicit runs removeEmptyApplication or removeEmptyGroup and returns the deleted id, if any.
func (t *tx) removeImplicit(q string, args ...any) (core.ID, error) {
	id, found, err := rows.One(t, rows.ScanID, q, args...)
	if found {
		t.Changed(store.Change{ID: id, Deleted: true})
	}
	return id, err
}
