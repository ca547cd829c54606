// Package rows holds what the SQL stores have in common: the encoding of rows, and in [Shared] every method of the
// store that needs no tuning for one database. A store supplies a [DB] and a [Dialect].
package rows

import (
	"cmp"
	"database/sql"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// The columns of the two, with the alias of their table.
const (
	ResourceColumns = `r.id, r.api_version, r.location, r.tags, r.properties, r.status, r.secrets, r.state, r.etag,
		r.application, r.environment, r.owner_cluster, r.owner_namespace, r.owner_kind, r.owner_name, r.owner_uid,
		r.implicit, r.system_data, r.keyset`
	OperationColumns = `o.id, o.resource_id, o.verb, o.api_version, o.state, o.error, o.grp, o.parent, o.parked, o.children,
		o.worker, o.fence, o.lease_until, o.attempts, o.created, o.started, o.ended, o.deadline, o.cancel_requested, o.trace,
		o.tenant, o.crashes, o.blame`
)

// The same columns as RETURNING clauses, in which SQLite allows no alias.
var (
	ReturningResource  = ` RETURNING ` + strings.ReplaceAll(ResourceColumns, "r.", "")
	ReturningOperation = ` RETURNING ` + strings.ReplaceAll(OperationColumns, "o.", "")
)

// systemColumn is the JSON in the column system_data. The tenant is a member of
// it because no statement selects by tenant, and older releases ignore it there.
type systemColumn struct {
	core.SystemData
	Tenant string `json:"tenant,omitempty"`
}

// Resource takes the columns of ResourceColumns.
type Resource struct {
	r                         core.Resource
	id, application, env, sys string
	tags, props, stat, secret sql.NullString
	keyset                    sql.NullInt64
}

// Columns are the places to scan a row into.
func (w *Resource) Columns() []any {
	o := &w.r.Owner
	return []any{&w.id, &w.r.APIVersion, &w.r.Location, &w.tags, &w.props, &w.stat, &w.secret, &w.r.State, &w.r.ETag,
		&w.application, &w.env, &o.Cluster, &o.Namespace, &o.Kind, &o.Name, &o.UID, &w.r.Implicit, &w.sys, &w.keyset}
}

// Resource is the row that was scanned.
func (w *Resource) Resource() (core.Resource, error) {
	w.r.Properties, w.r.Status, w.r.Keyset = RawJSON(w.props), RawJSON(w.stat), w.keyset.Int64
	var system systemColumn
	err := cmp.Or(
		ParseID(w.id, &w.r.ID), ParseID(w.application, &w.r.Application), ParseID(w.env, &w.r.Environment),
		FromJSON(w.tags, &w.r.Tags), FromJSON(w.secret, &w.r.Secrets),
		FromJSON(sql.NullString{String: w.sys, Valid: true}, &system),
	)
	if err != nil {
		return core.Resource{}, fmt.Errorf("row of %s: %w", w.id, err)
	}
	w.r.SystemData, w.r.Tenant = system.SystemData, system.Tenant
	return w.r, nil
}

// ScanResource decodes a row of ResourceColumns.
func ScanResource(sc Scan) (core.Resource, error) {
	var row Resource
	if err := sc(row.Columns()...); err != nil {
		return core.Resource{}, err
	}
	return row.Resource()
}

// ScanOperation decodes a row of OperationColumns.
func ScanOperation(sc Scan) (core.Operation, error) {
	var row Operation
	if err := sc(row.Columns()...); err != nil {
		return core.Operation{}, err
	}
	return row.Operation()
}

// With returns a Scan for rows that have further columns at their end, which go to more.
func (sc Scan) With(more ...any) Scan {
	return func(into ...any) error { return sc(append(into, more...)...) }
}

// Operation takes the columns of OperationColumns. All may be NULL, for an
// outer join.
type Operation struct {
	id, resource, verb, version, state, fail, group, parent, worker sql.NullString
	parked                                                          sql.NullBool
	children, fence, until, attempts, created, started, ended, dead sql.NullInt64
	cancel, crashes, blame                                          sql.NullInt64
	trace, tenant                                                   sql.NullString
}

// Columns are the places to scan a row into.
func (w *Operation) Columns() []any {
	return []any{&w.id, &w.resource, &w.verb, &w.version, &w.state, &w.fail, &w.group, &w.parent, &w.parked, &w.children,
		&w.worker, &w.fence, &w.until, &w.attempts, &w.created, &w.started, &w.ended, &w.dead, &w.cancel, &w.trace,
		&w.tenant, &w.crashes, &w.blame}
}

// Operation is the row that was scanned.
func (w *Operation) Operation() (core.Operation, error) {
	o := core.Operation{
		ID: w.id.String, Verb: core.Verb(w.verb.String), APIVersion: w.version.String, State: core.State(w.state.String),
		Group: w.group.String, Parent: w.parent.String, Parked: w.parked.Bool, Children: int(w.children.Int64),
		Worker: w.worker.String, Fence: w.fence.Int64, LeaseUntil: Moment(w.until.Int64), Attempts: int(w.attempts.Int64),
		Created: Moment(w.created.Int64), Started: Moment(w.started.Int64), Ended: Moment(w.ended.Int64), Deadline: Moment(w.dead.Int64),
		CancelRequested: Moment(w.cancel.Int64), Trace: w.trace.String,
		Tenant: w.tenant.String, Crashes: int(w.crashes.Int64), Blame: int(w.blame.Int64),
	}
	if err := cmp.Or(ParseID(w.resource.String, &o.ResourceID), FromJSON(w.fail, &o.Error)); err != nil {
		return core.Operation{}, fmt.Errorf("row of operation %s: %w", o.ID, err)
	}
	return o, nil
}

// Keys are the keys of ids, as a parameter that is a list.
func Keys(ids []core.ID) []string {
	keys := make([]string, len(ids))
	for i, id := range ids {
		keys[i] = id.Key()
	}
	return keys
}

// Nullable is NULL for the empty string.
func Nullable(s string) any {
	if s == "" {
		return nil
	}
	return s
}

// Version is a version of the data keyset as a row names it: NULL for none.
func Version(v int64) any {
	if v == 0 {
		return nil
	}
	return v
}

// Text is a JSON value as a column keeps it.
func Text(raw json.RawMessage) any {
	if raw == nil {
		return nil
	}
	return string(raw)
}

// RawJSON is a column as a JSON value, nil for NULL.
func RawJSON(s sql.NullString) json.RawMessage {
	if !s.Valid {
		return nil
	}
	return json.RawMessage(s.String)
}

// ToJSON is a value as a column keeps it: NULL for none.
func ToJSON(v any, none bool) (any, error) {
	if none {
		return nil, nil
	}
	b, err := json.Marshal(v)
	return string(b), err
}

// FromJSON reads what ToJSON wrote.
func FromJSON(s sql.NullString, into any) error {
	if !s.Valid || s.String == "" {
		return nil
	}
	return json.Unmarshal([]byte(s.String), into)
}

// ParseID reads an id; empty text is the zero ID.
func ParseID(s string, into *core.ID) (err error) {
	if s != "" {
		*into, err = core.ParseID(s)
	}
	return err
}

// Moment is a column's time; 0 is the zero time.
func Moment(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}

// Column is a time as a column keeps it.
func Column(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}
