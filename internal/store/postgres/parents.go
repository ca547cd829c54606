package postgres

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

// groupKey returns the key of a resource's group, or "" if it has none.
func groupKey(id core.ID) string {
	if id.IsScope() || len(id.Scopes) == 0 {
		return ""
	}
	return id.Scope().Key()
}

// parentKeys returns the keys of a resource's group and application.
func parentKeys(id core.ID, application string) []string {
	var keys []string
	for _, k := range []string{groupKey(id), application} {
		if k != "" {
			keys = append(keys, k)
		}
	}
	return keys
}

// removeEmpty deletes the empty implicit parents among the keys $4: first applications with no live operation
// and no member other than $2, then groups (of type $3) that contain only those applications. It also wakes the
// parent operation $1, which may be "". Only the result row for that operation has a state.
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

// removeEmptyParents deletes the implicit application and groups that become empty when id is deleted or leaves
// its application. The candidates are the keys of the parents to check. It also wakes parentOperation, if that
// is set and has no live children.
func (t *tx) removeEmptyParents(id core.ID, application string, candidates []string, parentOperation string) error {
	keys := slices.Clone(candidates)
	if application != "" {
		// The application may be the last resource in a different group.
		a, err := core.ParseID(application)
		if err != nil {
			return err
		}
		if g := groupKey(a); g != "" && g != groupKey(id) {
			keys = append(keys, g)
		}
	}
	var l lockSet // One statement takes all locks, in the order that avoids deadlocks.
	l.add(childrenLock, parentOperation, true)
	for _, k := range keys {
		l.add(membersLock, k, true)
	}
	t.lock(l)
	changes, err := rows.All(t, rows.ScanChange, removeEmpty, parentOperation, id.Key(), strings.ToLower(store.TypeGroup), keys)
	for _, c := range changes {
		if c.Deleted = c.Operation == ""; c.Deleted || c.Work {
			t.Changed(c)
		}
	}
	return err
}
