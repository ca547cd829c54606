package rows

import (
	"context"
	"database/sql"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

// Get implements [store.Reader].
func (s *Shared) Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	var live *core.Operation
	r, found, err := One(s.Reader(ctx), func(sc Scan) (core.Resource, error) {
		var row Operation
		r, err := ScanResource(sc.With(row.Columns()...))
		if err == nil && row.id.Valid {
			live = new(core.Operation)
			*live, err = row.Operation()
		}
		return r, err
	}, `SELECT `+ResourceColumns+`, `+OperationColumns+`
		FROM resources r LEFT JOIN operations o ON o.resource_key = r.key AND o.ended = 0 WHERE r.key = $1`, id.Key())
	if err == nil && !found {
		err = rules.NotFound(id)
	}
	return r, live, err
}

// Operation implements [store.Reader]. It uses the cache if this process has just finished the operation.
func (s *Shared) Operation(ctx context.Context, id string) (core.Operation, error) {
	if o, ok := s.Finished.get(id); ok {
		return o, nil
	}
	return readOperation(s.Reader(ctx), id)
}

func readOperation(from Querier, id string) (core.Operation, error) {
	o, found, err := One(from, ScanOperation, `SELECT `+OperationColumns+` FROM operations o WHERE o.id = $1`, id)
	if err == nil && !found {
		err = rules.OperationNotFound(id)
	}
	return o, err
}

// Claimant implements [store.Reader].
func (s *Shared) Claimant(ctx context.Context, output core.ID) (core.ID, error) {
	id, _, err := One(s.Reader(ctx), ScanID,
		`SELECT r.id FROM outputs u JOIN resources r ON r.key = u.resource_key WHERE u.key = $1 AND u.claimed = `+s.sql.True, output.Key())
	return id, err
}

// Dependents implements [store.Reader].
func (s *Shared) Dependents(ctx context.Context, u store.DependentsQuery) (store.Dependents, error) {
	return s.sql.Dependents(s.Reader(ctx), u)
}

// Dependents runs the query of [store.Reader.Dependents] with the given Querier.
func (d *Dialect) Dependents(from Querier, u store.DependentsQuery) (dependents store.Dependents, err error) {
	w := &Where{Dialect: d}
	q := SelectDependents(u, w)
	dependents.IDs, err = All(from, func(sc Scan) (core.ID, error) { return ScanID(sc.With(&dependents.Count)) }, q, w.Args...)
	return dependents, err
}

// SelectDependents builds the query for the first dependents. Each row has an id and the total count n.
func SelectDependents(u store.DependentsQuery, w *Where) string {
	switch {
	case u.Type != "":
		w.Add(`r.type = ?`, strings.ToLower(u.Type))
		if u.APIVersion != "" {
			w.Add(w.Dialect.NoIndex+`r.api_version = ?`, u.APIVersion)
		}
	case u.Of.IsScope():
		from, to := rules.KeyRange(u.Of.Key())
		w.Add(`r.key > ? AND r.key < ?`, from, to)
		if store.TypeOf(u.Of) != store.TypePlane {
			w.excludeScopes()
		}
	default:
		k := u.Of.Key()
		w.Add(`r.key <> ?`, k)
		w.Add(`r.key IN (SELECT key FROM resources WHERE application_key = ? UNION SELECT key FROM resources WHERE environment_key = ?
			UNION SELECT from_key FROM edges WHERE to_key = ?)`, k, k, k)
	}
	query := `SELECT r.id, count(*) OVER () AS n FROM resources r` + w.String() + ` ORDER BY r.key`
	if u.Limit > 0 {
		query += ` LIMIT ` + strconv.Itoa(u.Limit)
	}
	return query
}

// excludeScopes adds a condition that excludes groups and planes.
func (w *Where) excludeScopes() {
	w.Add(w.Dialect.NoIndex+`r.type NOT IN (?, ?)`, strings.ToLower(store.TypeGroup), strings.ToLower(store.TypePlane))
}

// List implements [store.Reader]. Each page is one index scan that starts at the last key of the previous page,
// so concurrent writes cannot cause rows to be repeated or skipped.
func (s *Shared) List(ctx context.Context, q store.Query) (page store.Page, err error) {
	w := &Where{Dialect: s.sql}
	addListConditions(q, w)
	from := ` FROM resources r` + w.String() + ` ORDER BY r.key` + w.Limit(q.Limit)
	if q.Limit > 0 && s.sql.LimitPageBytes != nil {
		from = s.sql.LimitPageBytes(from)
	}
	if err := s.db.Read(ctx, `SELECT `+ResourceColumns+from, w.Args, addResource(&page, q.Limit)); err != nil {
		return store.Page{}, err
	}
	return page, nil
}

// addListConditions adds the filters of q to w.
func addListConditions(q store.Query, w *Where) {
	rowType := strings.ToLower(q.Type)
	scopes := rowType == strings.ToLower(store.TypeGroup) || rowType == strings.ToLower(store.TypePlane)
	column := w.indexFirstColumn()
	if !q.Application.IsZero() {
		w.Add(column("r.application_key")+` = ?`, q.Application.Key())
	}
	if !q.Environment.IsZero() {
		w.Add(column("r.environment_key")+` = ?`, q.Environment.Key())
	}
	if q.Name != "" {
		suffix := "/" + strings.ToLower(q.Name)
		w.Add(`substr(r.key, length(r.key) + 1 - ?) = ?`, utf8.RuneCountInString(suffix), suffix)
	}
	if q.SealedBefore != 0 {
		w.Add(`r.keyset < ?`, q.SealedBefore)
	}
	if q.Type != "" {
		w.Add(column("r.type")+` = ?`, rowType)
	} else {
		w.excludeScopes()
	}
	// Use only one lower bound. SQLite starts its index scan at the first bound in the query, and would
	// otherwise rescan all previous pages.
	low := q.After
	if !q.Scope.IsZero() {
		from, to := rules.KeyRange(q.Scope.Key())
		w.Add(`r.key < ?`, to)
		switch {
		case low > from:
		case scopes && low == "": // Match the scope itself, but not siblings such as "name-2", which sort before "name/".
			w.Add(`r.key >= ? AND (r.key > ? OR r.key = ?)`, q.Scope.Key(), from, q.Scope.Key())
		default:
			low = from
		}
	}
	if low != "" {
		w.Add(`r.key > ?`, low)
	}
}

// PageBytes is the size at which a page with a limit ends, even with fewer rows.
const PageBytes = 2 << 20

// addResource returns a callback that adds rows of ResourceColumns to a page.
func addResource(page *store.Page, limit int) func(Scan) error {
	size := 0
	return func(sc Scan) error {
		if limit > 0 && (len(page.Resources) == limit || size >= PageBytes) {
			page.Next = page.Resources[len(page.Resources)-1].ID.Key()
			return ErrStop
		}
		var row Resource
		columns := row.Columns()
		if err := sc(columns...); err != nil {
			return err
		}
		for _, column := range columns {
			switch text := column.(type) {
			case *string:
				size += len(*text)
			case *sql.NullString:
				size += len(text.String)
			}
		}
		r, err := row.Resource()
		page.Resources = append(page.Resources, r)
		return err
	}
}
