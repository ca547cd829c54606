package sqlite

import (
	"database/sql"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
	"github.com/radial-project/radial/internal/testenv/storetest"
)

func openStore(t *testing.T, o Options) *Store {
	t.Helper()
	s, err := Open(t.Context(), filepath.Join(t.TempDir(), "radial.db"), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return s
}

// traceStatements records the writer's statements. The returned function returns those recorded since its last
// call.
func traceStatements(t *testing.T, s *Store) (take func() []string) {
	t.Helper()
	var statements []string
	if err := s.writer.do(t.Context(), func(x *tx) error {
		x.w.trace = func(q string) { statements = append(statements, q) }
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	// No lock is needed between store calls, because each returns only after the writer is done.
	return func() []string {
		out := statements
		statements = nil
		return out
	}
}

func write(id core.ID) store.Write {
	return store.Write{Resource: core.Resource{ID: id, State: core.StateSucceeded}, Expect: "*"}
}

var planeID = core.ID{Plane: core.Segment{Type: "radius", Name: "local"}}

// TestWriterBatchesQueuedWrites blocks the writer in its listener while ten writes are queued. They must share
// one commit, and the rejected write must not affect the others.
func TestWriterBatchesQueuedWrites(t *testing.T) {
	t.Parallel()
	notified := make(chan struct{})
	gate := make(chan struct{})
	s := openStore(t, Options{Listener: func(cs []store.Change) {
		if cs[0].ID.Equal(planeID) {
			close(notified)
			<-gate
		}
	}})
	take := traceStatements(t, s)
	first := make(chan error, 1)
	go func() {
		_, err := s.Accept(t.Context(), write(planeID))
		first <- err
	}()
	<-notified
	var queued []*request
	for i := range 10 {
		id := core.GroupID(fmt.Sprintf("g%d", i))
		if i == 4 {
			id.Plane.Name = "missing"
		}
		w := write(id)
		r := &request{fn: func(x *tx) error { _, err := s.accept(x, w); return err }, done: make(chan struct{})}
		queued = append(queued, r)
		s.writer.requests <- r
	}
	take()
	close(gate)
	if err := <-first; err != nil {
		t.Fatal(err)
	}
	for i, r := range queued {
		<-r.done
		if want := map[bool]core.Code{true: core.CodeNotFound}[i == 4]; core.CodeOf(r.err) != want {
			t.Errorf("write %d returned %v, want code %q", i, r.err, want)
		}
	}
	count := map[string]int{}
	for _, q := range take() {
		count[q]++
	}
	if count["BEGIN IMMEDIATE"] != 1 || count["COMMIT"] != 1 || count["SAVEPOINT one"] != 0 {
		t.Errorf("got statements %v, want one transaction without savepoints", count)
	}
	page, err := s.List(t.Context(), store.Query{Type: store.TypeGroup})
	if err != nil || len(page.Resources) != 9 {
		t.Errorf("got %d groups (%v), want the 9 that were accepted", len(page.Resources), err)
	}
}

// TestWriteThatFailsHalfwayIsRolledBack runs such a write alone and in the middle of a batch.
func TestWriteThatFailsHalfwayIsRolledBack(t *testing.T) {
	t.Parallel()
	for _, names := range [][]string{{"bad"}, {"before", "bad", "after"}} {
		var published []string
		s := openStore(t, Options{Listener: func(cs []store.Change) {
			for _, c := range cs {
				published = append(published, c.Operation)
			}
		}})
		var batch []*request
		for _, name := range names {
			batch = append(batch, &request{done: make(chan struct{}), fn: func(x *tx) error {
				x.Changed(store.Change{Operation: name})
				_, _, err := rows.One(x, rows.ScanValue[int], `INSERT INTO manifests VALUES (?, '{}') RETURNING 1`, name)
				if name == "bad" {
					return core.Errorf(core.CodeConflict, "rejected")
				}
				return err
			}})
		}
		s.writer.commit(batch) // The writer's own goroutine is idle.
		stored, err := s.Manifests(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for i, name := range names {
			good := name != "bad"
			if (batch[i].err == nil) != good || (stored[name] != nil) != good || slices.Contains(published, name) != good {
				t.Errorf("%s of %v returned %v; stored %v and published %v", name, names, batch[i].err, stored, published)
			}
		}
	}
}

// TestWriterRetriesAbortedBatchIndividually lets one of three batched writes abort the transaction. The other
// two must still be committed.
func TestWriterRetriesAbortedBatchIndividually(t *testing.T) {
	t.Parallel()
	s := openStore(t, Options{})
	var runs [3]int
	batch := make([]*request, 3)
	for i := range batch {
		batch[i] = &request{done: make(chan struct{}), fn: func(x *tx) error {
			runs[i]++
			if i == 1 {
				// Simulate an error after which SQLite has rolled back the transaction.
				if err := x.w.exec("ROLLBACK"); err != nil {
					return err
				}
				return errAborted
			}
			x.Exec(`INSERT INTO manifests (namespace, manifest) VALUES (?, '{}')`, fmt.Sprintf("n%d", i))
			err := x.Flush()
			return err
		}}
	}
	// Block the writer in another write until all three are queued.
	entered, hold, held := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	go func() {
		held <- s.writer.do(t.Context(), func(*tx) error {
			close(entered)
			<-hold
			return nil
		})
	}()
	<-entered
	for _, r := range batch {
		s.writer.requests <- r
	}
	close(hold)
	if err := <-held; err != nil {
		t.Fatal(err)
	}
	for i, r := range batch {
		<-r.done
		if (r.err != nil) != (i == 1) {
			t.Errorf("write %d returned %v, want only write 1 to fail", i, r.err)
		}
	}
	if runs != [3]int{2, 2, 1} {
		t.Errorf("the writes ran %v times, want [2 2 1]: the first two in a batch, then each separately", runs)
	}
	if !core.IsCode(batch[1].err, core.CodeUnavailable) {
		t.Errorf("the failed write returned %v, want ServiceUnavailable", batch[1].err)
	}
	ms, err := s.Manifests(t.Context())
	if err != nil || len(ms) != 2 {
		t.Errorf("stored %v (%v), want the manifests of the two successful writes", ms, err)
	}
}

// TestCallsUseFewIndexedStatements counts the statements of each call and checks that their query plans use
// indexes, so that no call slows down as the tables grow.
func TestCallsUseFewIndexedStatements(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	s := openStore(t, Options{})
	take := traceStatements(t, s)
	for _, step := range append(storetest.CrashSteps(), storetest.HeavySteps()...) {
		take()
		if err := step.Do(ctx, s); err != nil {
			t.Fatalf("%s: %v", step.Name, err)
		}
		var coreErr []string
		for _, q := range take() {
			switch q {
			case "BEGIN IMMEDIATE", "COMMIT", "SAVEPOINT one", "RELEASE one":
			default:
				coreErr = append(coreErr, q)
			}
		}
		if len(coreErr) > 6 {
			t.Errorf("%s ran %d statements, want at most 6:\n%s", step.Name, len(coreErr), strings.Join(coreErr, "\n"))
		}
	}
	app := core.GroupID("g").Resource("Applications.Core/applications", "a")
	for _, q := range []store.Query{
		{Scope: core.GroupID("g")}, {Scope: core.GroupID("g"), Type: "a/b", Limit: 5, After: core.GroupID("g").Key() + "/x"},
		{Application: app}, {Environment: app},
		{Application: app, Environment: app, Type: "a/b", Scope: planeID}, {Type: store.TypeGroup, Scope: planeID}, {Type: store.TypePlane},
	} {
		if _, err := s.List(ctx, q); err != nil {
			t.Fatal(err)
		}
	}
	for _, root := range []core.ID{app, core.GroupID("g")} {
		if _, err := s.Graph(ctx, root); err != nil {
			t.Fatal(err)
		}
	}
	if _, _, err := s.Pending(ctx); err != nil {
		t.Fatal(err)
	}
	for _, q := range []store.OperationQuery{
		{Resource: app, Limit: 5}, {Group: "g", Limit: 5, After: "9"}, {Parent: "p", Limit: 5}, {Live: true, Limit: 5},
		{Live: true, Group: "g", Limit: 5}, {Live: true, Resource: app, Group: "g", Parent: "p", Limit: 5},
	} {
		if _, err := s.Operations(ctx, q); err != nil {
			t.Fatal(err)
		}
	}
	for _, u := range []store.DependentsQuery{
		{Of: app}, {Of: core.GroupID("g")}, {Of: planeID}, {Type: "a/b"}, {Type: "a/b", APIVersion: "1"},
	} {
		if _, err := s.Dependents(ctx, u); err != nil {
			t.Fatal(err)
		}
	}
	for _, q := range []store.AuditQuery{
		{Limit: 5}, {Principal: "a", Limit: 5, After: "1.1"}, {From: time.Unix(1, 0), To: time.Unix(2, 0), Limit: 5},
	} {
		if _, err := s.AuditRecords(ctx, q); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := s.Counts(ctx, time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Expire(ctx, store.Expiry{Limit: 5}); err != nil {
		t.Fatal(err)
	}
	if _, err := storetest.Dump(ctx, s); err != nil {
		t.Fatal(err)
	}
	seen := 0
	check := func(q string) {
		seen++
		if strings.Count(q, "r.key > ") > 1 {
			t.Errorf("%s\nhas several lower bounds, want one, because the scan starts at the first", q)
		}
		for _, line := range queryPlan(t, s, q) {
			for _, table := range []string{"resources", "operations", "outputs", "edges", " r", " o", " u", " e", " m", " c"} {
				// Two scans are allowed. Counting live operations scans a partial index that contains only
				// those. Listing all operations scans from the newest and stops at the end of the page.
				page := strings.Contains(q, "ORDER BY o.row DESC LIMIT $")
				if !page && strings.HasSuffix(strings.TrimSpace(line), "SCAN "+strings.TrimSpace(table)) {
					t.Errorf("%s\nscans a whole table: %s", q, line)
				}
			}
			counts := strings.Contains(q, "count(*) OVER ()") // A count has to visit every matching row.
			if !counts && strings.Contains(line, "TEMP B-TREE") && strings.Contains(q, "LIMIT") {
				t.Errorf("%s\nsorts before applying its limit: %s", q, line)
			}
		}
	}
	if err := s.writer.do(ctx, func(x *tx) error {
		for q := range x.w.stmts {
			if !strings.Contains(q, " one") && q != "BEGIN IMMEDIATE" && q != "COMMIT" {
				defer check(q)
			}
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	s.stmts.Range(func(q, _ any) bool {
		// Skip the unfiltered list, which only storetest.Dump uses.
		if q := q.(string); q != `SELECT `+rows.ResourceColumns+` FROM resources r WHERE +r.type NOT IN ($1, $2) ORDER BY r.key` {
			check(q)
		}
		return true
	})
	if seen < 30 {
		t.Errorf("checked %d statements, want at least 30", seen)
	}
}

// queryPlan returns SQLite's plan for a statement.
func queryPlan(t *testing.T, s *Store, q string) []string {
	t.Helper()
	args := make([]any, strings.Count(q, "?")+strings.Count(q, "$")+1) // The driver ignores surplus values.
	rows, err := s.reads.QueryContext(t.Context(), "EXPLAIN QUERY PLAN "+q, args...)
	if err != nil {
		t.Fatalf("explain %s: %v", q, err)
	}
	defer rows.Close()
	var out []string
	for rows.Next() {
		var id, parent, unused int
		var detail string
		if err := rows.Scan(&id, &parent, &unused, &detail); err != nil {
			t.Fatal(err)
		}
		out = append(out, detail)
	}
	if err := rows.Err(); err != nil {
		t.Fatal(err)
	}
	return out
}

// TestSchemaRejectsSecondLiveOperation bypasses the checks of Accept to reach the unique index.
func TestSchemaRejectsSecondLiveOperation(t *testing.T) {
	t.Parallel()
	s := openStore(t, Options{})
	for _, w := range []store.Write{write(planeID), write(core.GroupID("g"))} {
		if _, err := s.Accept(t.Context(), w); err != nil {
			t.Fatal(err)
		}
	}
	second := core.Operation{ID: "second", ResourceID: core.GroupID("g"), Created: time.Unix(1, 0)}
	w := write(core.GroupID("g"))
	w.Operation = &core.Operation{ID: "first", ResourceID: core.GroupID("g"), Created: time.Unix(1, 0)}
	if _, err := s.Accept(t.Context(), w); err != nil {
		t.Fatal(err)
	}
	err := s.writer.do(t.Context(), func(x *tx) error {
		return s.putOperation(x, core.Resource{ID: core.GroupID("G")}, &second, nil, false)
	})
	if !core.IsCode(err, core.CodeInternal) || !strings.Contains(err.Error(), "violates a constraint") {
		t.Errorf("inserting a second live operation returned %v, want a constraint violation", err)
	}
	if n, _, err := s.Pending(t.Context()); err != nil || n != 1 {
		t.Errorf("got %d live operations (%v), want 1", n, err)
	}
}

func TestOpenClearsLeasesAndRecountsChildren(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "radial.db")
	s, err := Open(t.Context(), path, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range storetest.CrashSteps()[:11] { // These steps park the parent and lease its child.
		if err := step.Do(t.Context(), s); err != nil {
			t.Fatalf("%s: %v", step.Name, err)
		}
	}
	if err := s.writer.do(t.Context(), func(x *tx) error {
		x.Exec(`UPDATE operations SET children = 7 WHERE id = 'put-a'`)
		err := x.Flush()
		return err
	}); err != nil {
		t.Fatal(err)
	}
	reopen := func() {
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if s, err = Open(t.Context(), path, Options{}); err != nil {
			t.Fatal(err)
		}
	}
	reopen()
	parent, err := s.Operation(t.Context(), "put-a")
	if err != nil || !parent.Parked || parent.Children != 1 {
		t.Errorf("got parent %+v (%v), want it parked with one child", parent, err)
	}
	child, err := s.Operation(t.Context(), "put-b")
	if err != nil || child.Worker != "" || !child.LeaseUntil.IsZero() {
		t.Errorf("got child %+v (%v), want it without a lease", child, err)
	}
	if err := s.writer.do(t.Context(), func(x *tx) error {
		x.Exec(`UPDATE operations SET ended = 1 WHERE id = 'put-b'`)
		err := x.Flush()
		return err
	}); err != nil {
		t.Fatal(err)
	}
	reopen()
	ls, err := s.Lease(t.Context(), store.Lease{Worker: "w", Max: 5, Now: time.Unix(1, 0), Until: time.Unix(2, 0)})
	if err != nil || len(ls) != 1 || ls[0].Operation.ID != "put-a" {
		t.Errorf("leased %+v (%v), want the parent, which has no live children", ls, err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// errAborted is an error that aborts the whole transaction.
var errAborted = sql.ErrConnDone
