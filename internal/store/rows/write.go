package rows

import (
	"cmp"
	"database/sql"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

const (
	// ResourceFields and OperationFields are the columns that an accepted write inserts.
	ResourceFields = `key, id, type, api_version, location, tags, properties, status, secrets, state, etag,
		application, application_key, environment, environment_key,
		owner_cluster, owner_namespace, owner_kind, owner_name, owner_uid, implicit, system_data, keyset`
	OperationFields = `id, resource_key, resource_id, verb, api_version, state, grp, parent, created, deadline, trace, tenant,
		worker, fence, lease_until, attempts, started, owner, kind, plan, causes, request`
	// ReplaceResource is the conflict clause that replaces all columns of an existing resource except its key,
	// id and type.
	ReplaceResource = ` ON CONFLICT (key) DO UPDATE SET api_version = excluded.api_version, location = excluded.location,
		tags = excluded.tags, properties = excluded.properties, status = excluded.status, secrets = excluded.secrets,
		state = excluded.state, etag = excluded.etag, application = excluded.application, application_key = excluded.application_key,
		environment = excluded.environment, environment_key = excluded.environment_key,
		owner_cluster = excluded.owner_cluster, owner_namespace = excluded.owner_namespace, owner_kind = excluded.owner_kind,
		owner_name = excluded.owner_name, owner_uid = excluded.owner_uid, implicit = excluded.implicit,
		system_data = excluded.system_data, keyset = excluded.keyset`
	// ReplaceEdge is the conflict clause that replaces an existing edge.
	ReplaceEdge = ` ON CONFLICT (from_key, to_key, kind, name) DO UPDATE SET to_id = excluded.to_id`
)

// ResourceValues returns the values for [ResourceFields].
func ResourceValues(r core.Resource) ([]any, error) {
	tags, err1 := ToJSON(r.Tags, len(r.Tags) == 0)
	secrets, err2 := ToJSON(r.Secrets, len(r.Secrets) == 0)
	sys, err3 := json.Marshal(systemColumn{r.SystemData, r.Tenant, r.SystemData.RequestID})
	if err := cmp.Or(err1, err2, err3); err != nil {
		return nil, core.Errorf(core.CodeInternal, "write %s: %w", r.ID, err)
	}
	return []any{
		r.ID.Key(), r.ID.String(), strings.ToLower(store.TypeOf(r.ID)),
		r.APIVersion, r.Location, tags, EncodeRaw(r.Properties), EncodeRaw(r.Status), secrets, string(r.State), r.ETag,
		r.Application.String(), nullIfEmpty(r.Application.Key()), r.Environment.String(), nullIfEmpty(r.Environment.Key()),
		r.Owner.Cluster, r.Owner.Namespace, r.Owner.Kind, r.Owner.Name, r.Owner.UID, r.Implicit, string(sys), EncodeVersion(r.Keyset),
	}, nil
}

// NewOperation returns the row of an operation that is accepted for a resource. The lease may be nil.
func (s *Shared) NewOperation(r core.Resource, o *core.Operation, lease *store.FirstLease) core.Operation {
	row := core.Operation{
		ID: o.ID, ResourceID: r.ID, Verb: o.Verb, APIVersion: o.APIVersion, State: o.State, Group: o.Group, Parent: o.Parent,
		Created: DecodeTime(s.Nanos(o.Created)), Deadline: o.Deadline.UTC(), Trace: o.Trace, Tenant: o.Tenant,
		Owner: r.Owner.ClusterNamespace(), Kind: o.Kind, Plan: o.Plan, Causes: o.Causes, Request: o.Request,
	}
	if lease != nil {
		row.Worker, row.Fence, row.Attempts = lease.Worker, 1, 1
		row.Started, row.LeaseUntil = DecodeTime(s.Nanos(lease.Now)), lease.Until.UTC()
	}
	return row
}

// OperationValues returns the values for [OperationFields].
func OperationValues(o core.Operation) []any {
	causes, _ := ToJSON(o.Causes, len(o.Causes) == 0) // Ids always encode.
	request, _ := ToJSON(o.Request, false)            // Its values were encoded as JSON.
	return []any{o.ID, o.ResourceID.Key(), o.ResourceID.String(), string(o.Verb), o.APIVersion, string(o.State), o.Group,
		nullIfEmpty(o.Parent), EncodeTime(o.Created), EncodeTime(o.Deadline), o.Trace, o.Tenant,
		o.Worker, o.Fence, EncodeTime(o.LeaseUntil), int64(o.Attempts), EncodeTime(o.Started), EncodeOwner(o.Owner),
		string(o.Kind), o.Plan, causes, request}
}

// AsRead returns a resource that was just written as a read would return it. The copy shares no memory with r
// that could be modified.
func AsRead(r core.Resource) core.Resource {
	r.Properties, r.Status = slices.Clone(r.Properties), slices.Clone(r.Status)
	r.Tags, r.Secrets = cloneUnlessEmpty(r.Tags), cloneUnlessEmpty(r.Secrets)
	return r
}

func cloneUnlessEmpty[V any](m map[string]V) map[string]V {
	if len(m) == 0 {
		return nil
	}
	return maps.Clone(m)
}

// StateColumns returns the columns of a [rules.RowState] for a version of the data keyset and the resource r,
// which may come from an outer join. The offsets keep PostgreSQL from hashing all live operations and all outputs instead of
// looking up those of r.
func StateColumns(version string) string {
	return `r.id, r.etag, r.state, r.owner_cluster, r.owner_namespace, r.owner_kind, r.owner_name, r.owner_uid,
		r.application_key, r.system_data, EXISTS (SELECT 1 FROM operations o WHERE o.resource_key = r.key AND o.ended = 0 LIMIT 1 OFFSET 0),
		EXISTS (SELECT 1 FROM outputs u WHERE u.resource_key = r.key LIMIT 1 OFFSET 0),
		(SELECT min(version) FROM open_versions), EXISTS (SELECT 1 FROM open_versions WHERE version = ` + version + `)`
}

// ScanState decodes a row of [StateColumns]. The caller must set ExistingKeys.
func ScanState(sc Scan) (c rules.RowState, err error) {
	var id, etag, state, cluster, namespace, kind, name, uid, application, system sql.NullString
	var oldest sql.NullInt64
	if err := sc(&id, &etag, &state, &cluster, &namespace, &kind, &name, &uid, &application, &system, &c.Live, &c.HasOutputs,
		&oldest, &c.KeysetEnabled); err != nil {
		return c, err
	}
	c.Exists, c.ETag, c.State = id.Valid, etag.String, core.State(state.String)
	c.Application, c.OldestKeyset = application.String, oldest.Int64
	c.Owner = core.Owner{Cluster: cluster.String, Namespace: namespace.String, Kind: kind.String, Name: name.String, UID: uid.String}
	column, err := parseSystemColumn(system.String)
	c.System = column.SystemData
	return c, cmp.Or(ParseID(id.String, &c.ID), err)
}

// outputRow is the encoding of an output for [Dialect.PutOutputs]. Depends and Handle are nil or strings that
// contain JSON.
type outputRow struct {
	Key     string `json:"k"`
	ID      string `json:"i"`
	LocalID string `json:"l"`
	State   string `json:"s"`
	Managed bool   `json:"m"`
	Depends any    `json:"d"`
	Handle  any    `json:"h"`
	Claimed bool   `json:"c"`
}

// OutputRows encodes outputs for [Dialect.PutOutputs].
func OutputRows(put []core.Output) (string, error) {
	list := make([]outputRow, len(put))
	for i, o := range put {
		depends, err := ToJSON(o.DependsOn, len(o.DependsOn) == 0)
		if err != nil {
			return "", core.Errorf(core.CodeInternal, "save output %s: %w", o.ID, err)
		}
		list[i] = outputRow{o.ID.Key(), o.ID.String(), o.LocalID, string(o.State), o.Managed, depends, EncodeRaw(o.Handle), o.Claimed}
	}
	b, err := json.Marshal(list)
	if err != nil {
		return "", core.Errorf(core.CodeInternal, "save outputs: %w", err)
	}
	return string(b), nil
}
