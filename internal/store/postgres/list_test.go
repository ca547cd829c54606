//go:build integration

package postgres

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/pgtest"
)

// genericPlan returns the plan that the store's connections use for a statement.
func genericPlan(t *testing.T, s *Store, q string) string {
	t.Helper()
	conn, err := s.pool.Acquire(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Release()
	explain := `EXPLAIN EXECUTE planned (NULL` + strings.Repeat(", NULL", strings.Count(q, "$")-1) + `)`
	results, err := conn.Conn().PgConn().Exec(t.Context(), `PREPARE planned AS `+q+`; `+explain+`; DEALLOCATE planned`).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%s", results[1].Rows)
}

// A connection keeps its plans while the table grows, so they must be right for every size and without statistics.
func TestOnlyNamesAreFoundInTheirIndex(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, pgtest.Database(t), Options{})
	const insert = `INSERT INTO resources (key, id, type, api_version, location, state, etag, application, environment,
		owner_cluster, owner_namespace, owner_kind, owner_name, owner_uid, implicit, system_data)
		SELECT '/planes/radius/local/resourcegroups/g/providers/a/b/' || n, '', 'a/' || n %% 3,
			'', '', '', '', '', '', '', '', '', '', '', false, ''
		FROM generate_series(%d, %d) n`
	q := store.Query{Scope: core.GroupID("g"), Type: "a/b", Limit: 5, MaxBytes: store.PageBytes, Fields: store.ShownFields}
	list, _ := dialect.SelectPage(q)
	q.Name = "n"
	find, _ := dialect.SelectPage(q)
	for _, step := range []string{"", "ANALYZE", fmt.Sprintf(insert, 1, 3), "ANALYZE", fmt.Sprintf(insert, 4, 5000), "ANALYZE"} {
		mustExec(t, s, step)
		if plan := genericPlan(t, s, find); !strings.Contains(plan, "Index Scan using resources_name") || strings.Contains(plan, "Sort  (") {
			t.Errorf("after %q, a name has the plan %s, want a scan of resources_name without a sort", step, plan)
		}
		for _, other := range []string{list, `SELECT id FROM resources WHERE key = $1`} {
			if plan := genericPlan(t, s, other); strings.Contains(plan, "resources_name") {
				t.Errorf("after %q, %s has the plan %s, want another index", step, other, plan)
			}
		}
	}
}
