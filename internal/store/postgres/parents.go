package postgres

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

// groupKey is the key of the group that a resource is in, "" for none.
func groupKey(id core.ID) string {
	if id.IsScope() || len(id.Scopes) == 0 {
		return ""
	}
	return id.Scope().Key()
}

// parentKeys are the keys of the group and the application of a resource.
func parentKeys(id core.ID, application string) []string {
	var keys []string
	for _, k := range []string{groupKey(id), application} {
		if k != "" {
			keys = append(keys, k)
		}
	}
	return keys
}

// removeEmpty removes those of the parents in $4 that were made implicitly and
// have no member left but $2: applications (an operation that runs on one keeps
// it), and then groups that hold nothing beside these. It also looks again at
// the operation $1 ("" for none), which waits for its children: the row with a
// state is its.
const removeEmpty = `WITH apps AS (
		DELETE FROM resources a WHERE a.key = ANY ($4::text[]) AND a.implicit AND a.type <> $3
		AND NOT EXISTS (SELECT 1 FROM resources m WHERE m.application_key = a.key AND m.key <> a.key AND m.key <> $2)
		AND NOT EXISTS (SELECT 1 FROM operations o WHERE o.resource_key = a.key AND o.ended = 0) RETURNING a.key, a.id),
	groups AS (
		DELETE FROM resources g WHERE g.key = ANY ($4::text[]) AND g.implicit AND g.type = $3
		AND NOT EXISTS (SELECT 1 FROM resources m WHERE m.key > g.key || '/' AND m.key < g.key || '0'
			AND m.key NOT IN (SELECT key FROM apps)) RETURNING g.id),
	woken AS (` + rows.WakeParent + `)
	SELECT id, '', '', false FROM apps UNION ALL SELECT id, '', '', false FROM groups UNION ALL SELECT * FROM woken`

// removeEmptyParents removes what was made implicitly with the first member of
// the application and of the group and has none left, now that id goes.
// candidates are the keys of those that may be so;
// waiting is the operation that waits for the end of this one.
func (t *tx) removeEmptyParents(id core.ID, application string, candidates []string, waiting string) error {
	keys := slices.Clone(candidates)
	if application != "" {
		// An application elsewhere may be the last of its group.
		a, err := core.ParseID(application)
		if err != nil {
			return err
		}
		if g := groupKey(a); g != "" && g != groupKey(id) {
			keys = append(keys, g)
		}
	}
	var l locks // One statement takes all locks, in the order that avoids deadlocks.
	l.add(childrenName, waiting, true)
	for _, k := range keys {
		l.add(membersName, k, true)
	}
	t.lock(l)
	changes, err := rows.All(t, rows.ScanChange, removeEmpty, waiting, id.Key(), strings.ToLower(store.TypeGroup), keys)
	for _, c := range changes {
		if c.Deleted = c.Operation == ""; c.Deleted || c.Work {
			t.Changed(c)
		}
	}
	return err
}
