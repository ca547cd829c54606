package rows

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

// shownColumns are the columns for [store.ShownFields]. The last one holds the outputs for [parseShownOutputs].
const shownColumns = `r.id, r.api_version, r.location, r.tags, r.properties, r.status, r.secrets, r.state,
	r.owner_cluster, r.owner_namespace, r.owner_kind, r.owner_name, r.owner_uid, r.system_data,` +
	" (SELECT string_agg(u.ordinal || '\t' || CAST(u.managed AS integer) || '\t' || u.id || '\t' || " +
	"replace(replace(u.local_id, '%', '%25'), '\n', '%0A'), '\n') FROM outputs u WHERE u.resource_key = r.key)"

// List implements [store.Reader]. Each page is one index scan that starts at the last key of the previous page,
// so concurrent writes cannot cause rows to be repeated or skipped.
func (s *Shared) List(ctx context.Context, q store.Query) (store.Page, error) {
	q.MaxBytes = cmp.Or(q.MaxBytes, store.PageBytes)
	r := &pageReader{q: q}
	statement, args := s.sql.SelectPage(q)
	if err := s.db.Read(ctx, statement, args, r.add); err != nil {
		return store.Page{}, err
	}
	return r.page, nil
}

// SelectPage builds the query of [store.Reader.List].
func (d *Dialect) SelectPage(q store.Query) (statement string, args []any) {
	w := &Where{Dialect: d}
	addListConditions(q, w)
	from := ` FROM resources r`
	if q.Name != "" {
		from += d.UseNameIndex
	}
	from += w.String() + ` ORDER BY r.key` + w.Limit(q.Limit)
	if q.Fields == store.OnlyID {
		return `SELECT r.id` + from, w.Args
	}
	if q.Limit > 0 && d.LimitPageBytes != nil {
		from = d.LimitPageBytes(from, q.MaxBytes)
	}
	if q.Fields == store.ShownFields {
		return `SELECT ` + shownColumns + from, w.Args
	}
	return `SELECT ` + ResourceColumns + from, w.Args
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
		w.Add(w.Dialect.Name+` = ?`, strings.ToLower(q.Name))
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

// pageReader collects the rows of [Dialect.SelectPage]. All rows are scanned into the same destination.
type pageReader struct {
	q       store.Query
	page    store.Page
	row     Resource
	outputs sql.NullString
	columns []any
}

// destinations returns the pointers to pass to a [Scan].
func (p *pageReader) destinations() []any {
	w, o := &p.row, &p.row.r.Owner
	switch p.q.Fields {
	case store.OnlyID:
		return []any{&w.id}
	case store.ShownFields:
		return []any{&w.id, &w.r.APIVersion, &w.r.Location, &w.tags, &w.props, &w.stat, &w.secret, (*string)(&w.r.State),
			&o.Cluster, &o.Namespace, &o.Kind, &o.Name, &o.UID, &w.sys, &p.outputs}
	default:
		return w.Columns()
	}
}

// add adds a row to the page, or ends the page if it is full.
func (p *pageReader) add(sc Scan) error {
	page := &p.page
	if p.q.Limit > 0 && (len(page.Resources) == p.q.Limit || page.Bytes >= p.q.MaxBytes) {
		page.Next = page.Resources[len(page.Resources)-1].ID.Key()
		return ErrStop
	}
	if p.columns == nil {
		p.columns = p.destinations()
		if p.q.After != "" { // A page that follows another is likely to be full.
			page.Resources = make([]core.Resource, 0, p.q.Limit)
		}
	}
	p.row = Resource{}
	if err := sc(p.columns...); err != nil {
		return err
	}
	for _, column := range p.columns {
		switch text := column.(type) {
		case *string:
			page.Bytes += len(*text)
		case *sql.NullString:
			page.Bytes += len(text.String)
		}
	}
	r, err := p.row.Resource()
	if err != nil {
		return err
	}
	page.Resources = append(page.Resources, r)
	if p.q.Fields == store.ShownFields {
		outputs, err := parseShownOutputs(p.outputs.String)
		if err != nil {
			return fmt.Errorf("decode the outputs of %s: %w", r.ID, err)
		}
		page.Outputs = append(page.Outputs, outputs)
	}
	return nil
}

// parseShownOutputs decodes the last of [shownColumns], which has a line for each output. Its ordinal, whether it is
// managed, its id and its percent-encoded local id are separated by tabs, which no id contains. Both databases produce
// this faster than JSON, and SQLite would need a temporary table for each resource to sort the lines.
func parseShownOutputs(text string) ([]core.Output, error) {
	type planned struct {
		ordinal int
		core.Output
	}
	all := make([]planned, 0, 4)
	for line := range strings.Lines(text) {
		ordinal, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		managed, rest, _ := strings.Cut(rest, "\t")
		id, escaped, _ := strings.Cut(rest, "\t")
		n, err1 := strconv.Atoi(ordinal)
		localID, err2 := url.PathUnescape(escaped)
		o := core.Output{LocalID: localID, Managed: managed == "1"}
		if err := cmp.Or(err1, err2, ParseID(id, &o.ID)); err != nil {
			return nil, err
		}
		all = append(all, planned{n, o})
	}
	slices.SortStableFunc(all, func(a, b planned) int { return cmp.Compare(a.ordinal, b.ordinal) })
	outputs := slices.Grow([]core.Output(nil), len(all))
	for _, p := range all {
		outputs = append(outputs, p.Output)
	}
	return outputs, nil
}
