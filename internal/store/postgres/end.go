package postgres

import (
	"cmp"
	"context"
	"database/sql"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
	"github.com/radial-project/radial/internal/store/rules"
)

// endCall is a call of End in a batch.
type endCall struct {
	call
	store.Ending
	// values has one value for each of endFields.
	values []any
}

// endFields lists the parameters for finishing an operation. A new_keyset of -1 means the oldest enabled
// version.
const endFields = `id, fence, state, error, ended, removed, new_etag, replaced, new_properties, new_status, new_secrets, new_keyset`

func (s *Store) endValues(e store.Ending) ([]any, error) {
	r := cmp.Or(e.Resource, &core.Resource{})
	keyset, remaining := r.Keyset, rules.WithoutInputs(r.Secrets)
	if keyset == 0 && rules.LooksSealed(*r) {
		keyset = -1
	}
	failure, err1 := rows.ToJSON(e.Error, e.Error == nil)
	secrets, err2 := rows.ToJSON(remaining, len(remaining) == 0)
	return []any{e.Operation, e.Fence, string(e.State), failure, s.Nanos(e.Now), e.Removed, s.NewETag(),
		e.Resource != nil, rows.EncodeRaw(r.Properties), rows.EncodeRaw(r.Status), secrets, keyset}, cmp.Or(err1, err2)
}

// End implements [store.Queue].
func (s *Store) End(ctx context.Context, e store.Ending) error {
	values, err := s.endValues(e)
	if err != nil {
		return core.Errorf(core.CodeInternal, "finish operation %s: %w", e.Operation, err)
	}
	err = s.ends.do(ctx, &endCall{call: call{key: e.Operation}, Ending: e, values: values}, e.State != core.StateCanceled)
	if isKeysetRace(err) {
		o, _ := s.Operation(ctx, e.Operation) // The result is needed only for the error message.
		err = rules.KeysetDisabled(o.ResourceID, e.Resource.Keyset)
	}
	return err
}

// isLive is [rows.IsLive] for the operation o.
const isLive = `o.` + rows.IsLive

// endOperations returns a WITH clause that finishes the operations o and updates or deletes their resources. It
// skips operations that are fenced or fail the condition. The deleted resources are in the table "gone". The second
// condition on the id limits every plan to the operations of the batch.
func endOperations(condition string) string {
	return `WITH n AS (SELECT * FROM ` + unnest(1, endFields) + `),
	o AS (UPDATE operations o SET state = n.state, error = n.error, ended = n.ended, lease_until = 0 FROM n
		WHERE o.id = n.id AND o.id = ANY ($1::text[]) AND o.fence = n.fence AND ` + isLive + ` AND NOT o.parked AND ` + condition + `
		RETURNING o.*, n.removed, n.new_etag, n.replaced, n.new_properties, n.new_status, n.new_secrets, n.new_keyset),
	gone AS (DELETE FROM resources r USING o WHERE o.removed AND r.key = o.resource_key RETURNING r.key, r.application_key),
	kept AS (UPDATE resources r SET state = o.state, etag = ` + statusETagPrefix + `new_etag,
		properties = CASE WHEN o.replaced THEN new_properties ELSE properties END,
		status = CASE WHEN o.replaced THEN new_status ELSE status END,
		secrets = CASE WHEN o.replaced THEN new_secrets ELSE ` + withoutInputs + ` END,
		keyset = CASE WHEN NOT o.replaced THEN keyset WHEN new_keyset < 0 THEN (SELECT min(version) FROM open_versions)
			ELSE nullif(new_keyset, 0) END
		FROM o WHERE NOT o.removed AND r.key = o.resource_key)`
}

// implicitParents joins the resource r to its implicitly created application and group p.
const implicitParents = ` r JOIN resources p ON p.implicit AND p.key IN (r.application_key, substring(r.key FROM '^(.*)/providers/'))`

var (
	// endIndependent finishes the operations that need no further locks, because they wake no parent operation
	// and cannot leave an implicit parent empty. It also writes the feed.
	endIndependent = endOperations(`o.parent IS NULL
		AND NOT (n.removed AND EXISTS (SELECT 1 FROM resources`+implicitParents+` WHERE r.key = o.resource_key))`) + `,
	published AS (INSERT INTO changes (payload)
		SELECT json_agg(json_build_object('i', resource_id, 'n', owner, 'o', id, 's', state, 'd', removed))::text
		FROM o HAVING count(*) > 0)
	SELECT ` + rows.OperationColumns + ` FROM o`
	// endSingle finishes one operation of any kind. If it deletes the resource, it also returns its application
	// and implicit parents.
	endSingle = endOperations(`true`) + ` SELECT ` + rows.OperationColumns + `,
		(SELECT application_key FROM gone), ARRAY(SELECT p.key FROM gone` + implicitParents + `) FROM o`
)

// endAll finishes a batch of operations, normally in the same round trip as the commit.
func (t *tx) endAll(all []*endCall) error {
	var ends table
	for _, e := range all {
		e.err = errNotBatchable // recordEnd clears this unless the statement skips the operation.
		ends.add(e.values...)
	}
	first, args := all[0], ends.appendTo(nil)
	switch {
	case t.batched:
		t.Exec(lockOperations, args[0])
	case first.State == core.StateCanceled:
		t.Exec(lockFamily, first.Operation)
	default:
		t.Exec(lockOperation, first.Operation)
	}
	if len(all) == 1 && (!t.batched || !first.Parentless || first.Removed) {
		return t.endWithDependents(first, args)
	}
	t.published = true
	t.queueQuery(endIndependent, args, func(sc scan) error {
		o, err := rows.ScanOperation(sc)
		for _, e := range all {
			if e.Operation == o.ID {
				t.recordEnd(e, o)
			}
		}
		return err
	})
	return nil
}

func (t *tx) recordEnd(e *endCall, o core.Operation) {
	e.err = nil
	t.Changed(store.Change{ID: o.ResourceID, Owner: o.Owner, Operation: o.ID, State: o.State, Deleted: e.Removed})
	t.finished = append(t.finished, o)
}

// endWithDependents finishes a batch of one, which may take further locks. It removes implicit parents that
// become empty, wakes the parent operation, and propagates a cancellation to the children.
func (t *tx) endWithDependents(e *endCall, args []any) error {
	var application sql.NullString
	var implicit []string
	decode := func(sc scan) (core.Operation, error) { return rows.ScanOperation(sc.With(&application, &implicit)) }
	o, found, err := rows.One(t, decode, endSingle, args...)
	if err != nil {
		return err
	}
	if !found {
		return rows.Fenced(t, e.Operation, e.Fence)
	}
	t.recordEnd(e, o)
	if len(implicit) > 0 {
		err = t.removeEmptyParents(o.ResourceID, application.String, implicit, o.Parent)
	} else {
		err = dialect.Wake(t, o.Parent)
	}
	if err != nil || e.State != core.StateCanceled {
		return err
	}
	return t.s.CancelChildren(t, store.Cancel{Operation: e.Operation, Error: e.Error, Now: e.Now})
}
