// Package rows contains the code that the SQL stores share: the encoding of rows and, in [Shared], every store
// method that needs no database-specific tuning. A store supplies a [DB] and a [Dialect].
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

// ResourceColumns and OperationColumns list the columns of the tables resources and operations, aliased as r
// and o.
const (
	ResourceColumns = `r.id, r.api_version, r.location, r.tags, r.properties, r.status, r.secrets, r.state, r.etag,
		r.application, r.environment, r.owner_cluster, r.owner_namespace, r.owner_kind, r.owner_name, r.owner_uid,
		r.implicit, r.system_data, r.keyset`
	OperationColumns = `o.id, o.resource_id, o.verb, o.api_version, o.state, o.error, o.grp, o.parent, o.parked, o.children,
		o.worker, o.fence, o.lease_until, o.attempts, o.created, o.started, o.ended, o.deadline, o.cancel_requested, o.trace,
		o.tenant, o.crashes, o.blame, o.owner, o.kind, o.plan, o.causes, o.request`
)

// ReturningOperation lists [OperationColumns] as a RETURNING clause, in which SQLite allows no alias.
var ReturningOperation = ` RETURNING ` + strings.ReplaceAll(OperationColumns, "o.", "")

// systemColumn is the JSON in the system_data column. The tenant is stored here because no query filters
// resources by tenant.
type systemColumn struct {
	core.SystemData
	Tenant string `json:"tenant,omitempty"`
	// Request holds the RequestID, which the JSON of system data omits.
	Request string `json:"request,omitempty"`
}

// parseSystemColumn decodes the system_data column.
func parseSystemColumn(text string) (c systemColumn, _ error) {
	if text == "" {
		return c, nil
	}
	err := json.Unmarshal([]byte(text), &c)
	return c, err
}

// Resource is the scan destination for [ResourceColumns].
type Resource struct {
	r                         core.Resource
	id, application, env, sys string
	tags, props, stat, secret sql.NullString
	keyset                    sql.NullInt64
}

// Columns returns the pointers to pass to a [Scan].
func (w *Resource) Columns() []any {
	o := &w.r.Owner
	return []any{&w.id, &w.r.APIVersion, &w.r.Location, &w.tags, &w.props, &w.stat, &w.secret, &w.r.State, &w.r.ETag,
		&w.application, &w.env, &o.Cluster, &o.Namespace, &o.Kind, &o.Name, &o.UID, &w.r.Implicit, &w.sys, &w.keyset}
}

// Resource decodes the scanned row.
func (w *Resource) Resource() (core.Resource, error) {
	w.r.Properties, w.r.Status, w.r.Keyset = DecodeRaw(w.props), DecodeRaw(w.stat), w.keyset.Int64
	system, err := parseSystemColumn(w.sys)
	err = cmp.Or(
		err, ParseID(w.id, &w.r.ID), ParseID(w.application, &w.r.Application), ParseID(w.env, &w.r.Environment),
		FromJSON(w.tags, &w.r.Tags), FromJSON(w.secret, &w.r.Secrets),
	)
	if err != nil {
		return core.Resource{}, fmt.Errorf("decode resource %s: %w", w.id, err)
	}
	w.r.SystemData, w.r.Tenant = system.SystemData, system.Tenant
	w.r.SystemData.RequestID = system.Request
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

// With returns a Scan that also reads additional trailing columns into more.
func (sc Scan) With(more ...any) Scan {
	return func(into ...any) error { return sc(append(into, more...)...) }
}

// Operation is the scan destination for [OperationColumns]. All columns are nullable, to support outer joins.
type Operation struct {
	id, resource, verb, version, state, failure, group, parent, worker  sql.NullString
	parked                                                              sql.NullBool
	children, fence, until, attempts, created, started, ended, deadline sql.NullInt64
	cancel, crashes, blame                                              sql.NullInt64
	trace, tenant, owner, kind, plan, causes, request                   sql.NullString
}

// Columns returns the pointers to pass to a [Scan].
func (w *Operation) Columns() []any {
	return []any{&w.id, &w.resource, &w.verb, &w.version, &w.state, &w.failure, &w.group, &w.parent, &w.parked, &w.children,
		&w.worker, &w.fence, &w.until, &w.attempts, &w.created, &w.started, &w.ended, &w.deadline, &w.cancel, &w.trace,
		&w.tenant, &w.crashes, &w.blame, &w.owner, &w.kind, &w.plan, &w.causes, &w.request}
}

// Operation decodes the scanned row.
func (w *Operation) Operation() (core.Operation, error) {
	o := core.Operation{
		ID: w.id.String, Verb: core.Verb(w.verb.String), APIVersion: w.version.String, State: core.State(w.state.String),
		Group: w.group.String, Parent: w.parent.String, Parked: w.parked.Bool, Children: int(w.children.Int64),
		Worker: w.worker.String, Fence: w.fence.Int64, LeaseUntil: DecodeTime(w.until.Int64), Attempts: int(w.attempts.Int64),
		Created: DecodeTime(w.created.Int64), Started: DecodeTime(w.started.Int64), Ended: DecodeTime(w.ended.Int64),
		Deadline:        DecodeTime(w.deadline.Int64),
		CancelRequested: DecodeTime(w.cancel.Int64), Trace: w.trace.String,
		Tenant: w.tenant.String, Crashes: int(w.crashes.Int64), Blame: int(w.blame.Int64), Owner: DecodeOwner(w.owner.String),
		Kind: core.OperationKind(w.kind.String), Plan: w.plan.String,
	}
	err := cmp.Or(
		ParseID(w.resource.String, &o.ResourceID), FromJSON(w.failure, &o.Error), FromJSON(w.causes, &o.Causes), FromJSON(w.request, &o.Request),
	)
	if err != nil {
		return core.Operation{}, fmt.Errorf("decode operation %s: %w", o.ID, err)
	}
	return o, nil
}

// EncodeOwner encodes the namespace that owns a resource, with the empty string for none.
func EncodeOwner(n core.Namespace) string {
	if n.IsZero() {
		return ""
	}
	return n.Cluster + "/" + n.Name
}

// DecodeOwner reverses [EncodeOwner].
func DecodeOwner(text string) core.Namespace {
	cluster, name, _ := strings.Cut(text, "/")
	return core.Namespace{Cluster: cluster, Name: name}
}

// Keys returns the key of each id.
func Keys(ids []core.ID) []string {
	keys := make([]string, len(ids))
	for i, id := range ids {
		keys[i] = id.Key()
	}
	return keys
}

// nullIfEmpty encodes the empty string as NULL.
func nullIfEmpty(s string) any {
	if s == "" {
		return nil
	}
	return s
}

// EncodeVersion encodes a version of the data keyset as a column value, with NULL for 0.
func EncodeVersion(v int64) any {
	if v == 0 {
		return nil
	}
	return v
}

// EncodeRaw encodes raw JSON as a column value, with NULL for nil.
func EncodeRaw(raw json.RawMessage) any {
	if raw == nil {
		return nil
	}
	return string(raw)
}

// DecodeRaw returns a column value as raw JSON, or nil for NULL.
func DecodeRaw(s sql.NullString) json.RawMessage {
	if !s.Valid {
		return nil
	}
	return json.RawMessage(s.String)
}

// ToJSON encodes v as a JSON column value. It returns NULL if null is true.
func ToJSON(v any, null bool) (any, error) {
	if null {
		return nil, nil
	}
	b, err := json.Marshal(v)
	return string(b), err
}

// FromJSON decodes a column value that [ToJSON] encoded.
func FromJSON(s sql.NullString, into any) error {
	if !s.Valid || s.String == "" {
		return nil
	}
	return json.Unmarshal([]byte(s.String), into)
}

// ParseID parses an id column. An empty string leaves the destination unchanged.
func ParseID(s string, into *core.ID) (err error) {
	if s != "" {
		*into, err = core.ParseID(s)
	}
	return err
}

// DecodeTime converts Unix nanoseconds to a time, with the zero time for 0.
func DecodeTime(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}

// EncodeTime converts a time to Unix nanoseconds, with 0 for the zero time.
func EncodeTime(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}
