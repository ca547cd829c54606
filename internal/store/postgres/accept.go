package postgres

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
	"github.com/radial-project/radial/internal/store/rules"
)

// acceptCall is a PUT or a DELETE in a batch.
type acceptCall struct {
	call
	put *store.Write
	del *store.Delete
	// lease is the first lease of the write's operation, or nil.
	lease *store.FirstLease
	// current and dependents are read before the write; stored is its result.
	current    rules.RowState
	dependents store.Dependents
	stored     core.Resource
}

// checksDependents reports whether the write deletes a resource that must be unused. Such a write is a batch of
// one.
func (a *acceptCall) checksDependents() bool {
	return a.del != nil && (a.del.RequireUnused || a.del.ID.IsScope())
}

// Accept implements [store.Writer].
func (s *Store) Accept(ctx context.Context, w store.Write) (core.Resource, error) {
	a := &acceptCall{call: call{key: w.Resource.ID.Key()}, put: &w, lease: w.Lease}
	err := s.accepts.do(ctx, a, true)
	if isKeysetRace(err) {
		err = rules.KeysetDisabled(w.Resource.ID, w.Resource.Keyset)
	}
	return a.result(), err
}

// AcceptDelete implements [store.Writer].
func (s *Store) AcceptDelete(ctx context.Context, d store.Delete) (core.Resource, error) {
	a := &acceptCall{call: call{key: d.ID.Key()}, del: &d, lease: d.Lease}
	err := s.accepts.do(ctx, a, d.Operation != nil && !a.checksDependents())
	return a.result(), err
}

// result returns the stored resource, and adds it to the lease.
func (a *acceptCall) result() core.Resource {
	if a.lease != nil {
		a.lease.Leased.Resource = rows.AsRead(a.stored)
	}
	return a.stored
}

// acceptAll takes the locks and reads the rows of a batch in one round trip. It queues the writes that pass
// their checks, to be sent with the commit. A rejected write gets the error in its err field; a returned error
// fails the transaction.
func (t *tx) acceptAll(all []*acceptCall) error {
	var l lockSet
	for _, a := range all {
		l.addForAccept(a)
	}
	t.lock(l)
	if err := t.readCurrent(all); err != nil {
		return err
	}
	b := acceptBatch{t: t, all: all, edges: make(table, 5), inventories: map[string]*store.FirstLease{}}
	for _, a := range all {
		add := b.put
		if a.del != nil {
			add = b.delete
		}
		if err := add(a); err != nil {
			return err
		}
	}
	b.queueResources()
	b.queueDeletions()
	b.queueInventories()
	return b.queueOperations()
}

// addForAccept adds the locks that a write needs.
func (l *lockSet) addForAccept(a *acceptCall) {
	l.add(resourceLock, a.key, true)
	if a.checksDependents() {
		l.add(membersLock, a.key, true)
	}
	if a.put == nil {
		return
	}
	for _, key := range rules.KeysToCheck(*a.put) {
		l.add(membersLock, key, false)
	}
	l.add(membersLock, a.put.Resource.Application.Key(), false)
	l.add(membersLock, a.put.Resource.Environment.Key(), false)
	for _, e := range a.put.Edges {
		l.add(membersLock, e.To.Key(), false)
	}
}

// currentColumns and currentFrom select one row for each of the keys $1 and keyset versions $2. The first row also
// says which of the keys $3 exist.
var currentColumns = `SELECT ` + rows.StateColumns("q.v") +
	`, CASE n WHEN 1 THEN ARRAY(SELECT key FROM resources WHERE key = ANY ($3::text[])) END`

const currentFrom = ` FROM unnest($1::text[], $2::bigint[]) WITH ORDINALITY q (k, v, n) LEFT JOIN resources r ON r.key = q.k ORDER BY q.n`

// readCurrent reads the state that each write is checked against.
func (t *tx) readCurrent(all []*acceptCall) error {
	keys, versions := make([]string, len(all)), make([]int64, len(all))
	var keysToCheck, known []string
	for i, a := range all {
		keys[i] = a.key
		if a.put != nil {
			versions[i] = a.put.Resource.Keyset
			keysToCheck = append(keysToCheck, rules.KeysToCheck(*a.put)...)
		}
	}
	w := &rows.Where{Dialect: dialect, Args: []any{keys, versions, keysToCheck}}
	columns, more := currentColumns, []any{&known}
	if a := all[0]; a.checksDependents() {
		dependents := rows.SelectDependents(store.DependentsQuery{Of: a.del.ID, Limit: rules.MaxListedDependents}, w)
		columns += `, (SELECT json_build_object('count', coalesce(max(u.n), 0), 'ids', json_agg(u.id)) FROM (` + dependents + `) u)`
		more = append(more, &a.dependents)
	}
	next := 0
	return t.Query(columns+currentFrom, w.Args, func(sc scan) error {
		c, err := rows.ScanState(sc.With(more...))
		c.ExistingKeys, more[0] = known, nil // The driver skips that column in later rows.
		all[next].current = c
		next++
		return err
	})
}

// acceptBatch collects the rows that the writes of one transaction add or change.
type acceptBatch struct {
	t   *tx
	all []*acceptCall
	// edgeSources are the keys of the resources whose edges are replaced.
	edgeSources []string
	// inventories are the leases whose resources have outputs, by the key of the resource.
	inventories map[string]*store.FirstLease

	resources, parents, edges, deletions, operations table
}

// put checks a PUT and adds its rows.
func (b *acceptBatch) put(a *acceptCall) error {
	c := a.current
	r, parents, err := c.PrepareWrite(*a.put)
	if err == nil && len(b.all) > 1 && (len(parents) > 0 || c.LeavesApplication(r)) {
		err = errNotBatchable // It needs more locks, which a batch could not take in the right order.
	}
	if a.err = err; err != nil {
		return nil
	}
	for _, p := range parents {
		p.ETag, p.Implicit = b.t.s.NewETag(), true
		if err := b.parents.addResource(p); err != nil {
			return err
		}
		b.t.Changed(store.Change{ID: p.ID, State: p.State})
	}
	r.ETag = a.put.NextETag(c.ETag, b.t.s.NewETag())
	a.stored = r
	if c.Exists || len(a.put.Edges) > 0 {
		b.edgeSources = append(b.edgeSources, a.key)
	}
	for _, e := range a.put.Edges {
		b.edges.add(a.key, e.To.Key(), string(e.Kind), e.Name, e.To.String())
	}
	b.addChange(a, r, a.put.Operation)
	if err := b.resources.addResource(r); err != nil || !c.LeavesApplication(r) {
		return err
	}
	checkGroupOf := c.Application
	if len(parents) > 0 && strings.HasPrefix(c.Application, groupKey(r.Application)+"/") {
		checkGroupOf = "" // The group would look empty, because the new application is not inserted yet.
	}
	return b.t.removeEmptyParents(r.ID, checkGroupOf, parentKeys(r.ID, c.Application), "")
}

func (t *table) addResource(r core.Resource) error {
	values, err := rows.ResourceValues(r)
	if err == nil {
		t.add(values...)
	}
	return err
}

// addChange records the new state of a write's resource and adds its operation, if it has one.
func (b *acceptBatch) addChange(a *acceptCall, r core.Resource, o *core.Operation) {
	if o == nil {
		b.t.Changed(store.Change{ID: r.ID, Owner: r.Owner.ClusterNamespace(), State: r.State})
		return
	}
	row := b.t.s.NewOperation(r, o, a.lease)
	b.operations.add(rows.OperationValues(row)...)
	b.t.Changed(store.Change{ID: r.ID, Owner: row.Owner, State: r.State, Operation: o.ID, Work: a.lease == nil})
	if a.lease == nil {
		return
	}
	a.lease.Leased = store.Leased{Operation: row}
	if a.current.HasOutputs {
		b.inventories[a.key] = a.lease
	}
}

// deleteResource also returns which of the resource's application and its group $2 were created implicitly.
const deleteResource = `DELETE FROM resources r WHERE key = $1 RETURNING ` + rows.ResourceColumns + `,
	ARRAY(SELECT p.key FROM resources p WHERE p.implicit AND p.key IN (r.application_key, $2))`

// delete checks a DELETE and adds its rows. A DELETE without an operation is a batch of one and takes effect
// immediately.
func (b *acceptBatch) delete(a *acceptCall) (err error) {
	t, c := b.t, a.current
	if a.err = c.CheckDelete(*a.del); a.err == nil && a.dependents.Count > 0 {
		a.err = rules.InUse(c.ID, a.dependents)
	}
	if a.err != nil {
		return nil
	}
	if a.del.Operation != nil {
		b.deletions.add(a.key, string(a.del.State), t.s.NewETag())
		b.addChange(a, core.Resource{ID: c.ID, Owner: c.Owner, State: a.del.State}, a.del.Operation)
		return nil
	}
	t.Changed(store.Change{ID: c.ID, Owner: c.Owner.ClusterNamespace(), Deleted: true})
	var implicit []string
	decode := func(sc scan) (core.Resource, error) { return rows.ScanResource(sc.With(&implicit)) }
	if a.stored, _, err = rows.One(t, decode, deleteResource, a.key, groupKey(c.ID)); err != nil || len(implicit) == 0 {
		return err
	}
	return t.removeEmptyParents(c.ID, c.Application, implicit, "")
}

func insertResources(first int) string {
	return `INSERT INTO resources (` + rows.ResourceFields + `) SELECT * FROM ` + unnest(first, rows.ResourceFields)
}

const edgeKey = `from_key, to_key, kind, name`

// Each of these statements extends the previous one. A batch uses the shortest that suffices, because every
// part costs time even without rows.
var (
	putResources = insertResources(1) + rows.ReplaceResource
	// putWithEdges replaces the edges of the resources $24. No edge is both deleted and inserted, so the order in which
	// PostgreSQL runs the parts does not matter.
	putWithEdges = `WITH written AS (` + putResources + `),
		gone AS (DELETE FROM edges WHERE from_key = ANY ($24::text[]) AND (` + edgeKey + `) NOT IN (SELECT * FROM ` + unnest(25, edgeKey) + `))
		INSERT INTO edges (` + edgeKey + `, to_id) SELECT DISTINCT ON (` + edgeKey + `) *
		FROM ` + unnest(25, edgeKey+`, to_id`) + rows.ReplaceEdge
	// putWithParents also creates implicit parents, unless a concurrent write has created them.
	putWithParents = `WITH parents AS (` + insertResources(30) + ` ON CONFLICT (key) DO NOTHING),` + strings.TrimPrefix(putWithEdges, `WITH`)
)

func (b *acceptBatch) queueResources() {
	if b.resources == nil {
		return
	}
	q, args := putResources, b.resources.appendTo(nil)
	if b.edgeSources != nil || b.parents != nil {
		q, args = putWithEdges, b.edges.appendTo(append(args, b.edgeSources))
	}
	if b.parents != nil {
		q, args = putWithParents, b.parents.appendTo(args)
	}
	b.t.Exec(q, args...)
}

var markDeleting = `UPDATE resources r SET state = n.state, etag = n.etag FROM ` + unnest(1, `key, state, etag`) +
	` WHERE r.key = n.key RETURNING ` + rows.ResourceColumns + `, r.key`

func (b *acceptBatch) queueDeletions() {
	if b.deletions == nil {
		return
	}
	b.t.queueQuery(markDeleting, b.deletions.appendTo(nil), func(sc scan) error {
		var key string
		r, err := rows.ScanResource(sc.With(&key))
		for _, a := range b.all {
			if a.key == key {
				a.stored = r
			}
		}
		return err
	})
}

// queueInventories reads the outputs for the leases. It follows the writes of the resources, because their row
// locks prevent other transactions from freeing claims; see freeClaims.
func (b *acceptBatch) queueInventories() {
	if len(b.inventories) == 0 {
		return
	}
	b.t.queueQuery(selectInventories, []any{slices.Collect(maps.Keys(b.inventories))}, eachInventory(func(key string, outputs []core.Output) {
		b.inventories[key].Leased.Outputs = outputs
	}))
}

// insertOperations also adds the transaction's changes to the feed, which saves a statement.
var insertOperations = `WITH accepted AS (INSERT INTO operations (` + rows.OperationFields + `)
	SELECT * FROM ` + unnest(2, rows.OperationFields) + `) ` + insertChanges

func (b *acceptBatch) queueOperations() error {
	if b.operations == nil {
		return nil
	}
	payload, err := b.t.payload()
	if err != nil {
		return err
	}
	b.t.published = true
	b.t.Exec(insertOperations, b.operations.appendTo([]any{payload})...)
	return nil
}
