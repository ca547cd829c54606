package resource

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/driftpolicy"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// Access is the kind of access that an operation needs to a resource.
type Access string

// The values of [Access].
const (
	AccessRead    Access = "read"
	AccessSecrets Access = "listSecrets"
	AccessWrite   Access = "write"
	AccessDelete  Access = "delete"
)

// APIOptions identifies the operation and the caller on whose behalf an [API] reads and writes.
type APIOptions struct {
	// Authorship is passed on in the [Request] of each write.
	Authorship AuthorshipFunc
	// Operation is the ID of the running operation. Asynchronous writes become its children.
	Operation string
	// SystemData identifies the caller that requested the operation.
	SystemData core.SystemData
	// Owner, if not zero, is the resource on whose behalf writes are made. Written resources carry its ID in
	// [OwnerTag], and existing resources without that tag value are neither taken over nor deleted.
	Owner core.ID
	// Move and Drift are passed on in the [Request] of each write.
	Move  bool
	Drift driftpolicy.Write
	// Allow authorizes every access. For a write, it also receives the properties.
	Allow func(ctx context.Context, a Access, id core.ID, properties map[string]any) error
	// WatchOperation returns a channel that signals when an operation finishes.
	WatchOperation func(operation string) (ended <-chan struct{}, stop func())
	// Intercept handles types that another package implements, and returns done == false for all other types. The
	// action is empty for a read.
	Intercept func(ctx context.Context, id core.ID, apiVersion, action string, args map[string]any) (resp any, done bool, err error)
	// Leader is Owner as it is stored. The written resources may follow it into another environment or application.
	Leader *core.Resource
	// Requester is set if the writes are for a namespace.
	Requester Requester
}

// OwnerTag is the tag that holds the ID of the resource for which the tagged resource was created.
const OwnerTag = radapp.AnnotationOwner

// API gives a running operation access to control plane resources. Its writes follow the same steps as HTTP
// writes: defaulting, validation, sealing and a single transaction.
type API struct {
	provider *Provider
	opts     APIOptions
}

var _ extension.ResourceAPI = (*API)(nil)

// API returns the resource API for one operation.
func (p *Provider) API(o APIOptions) *API { return &API{p, o} }

// request returns the request for a write of a resource.
func (a *API) request(ctx context.Context, id core.ID, apiVersion string) Request {
	var leader *position
	if a.opts.Leader != nil {
		leader = new(positionOf(*a.opts.Leader))
	}
	return Request{
		ID: id, APIVersion: apiVersion, SystemData: a.opts.SystemData, Parent: a.opts.Operation, Authorship: a.opts.Authorship,
		Move: a.opts.Move, Drift: a.opts.Drift, leader: leader, requester: a.opts.Requester,
		Visible: func(id core.ID) bool { return a.opts.Allow(ctx, AccessRead, id, nil) == nil },
	}
}

// versionOrDefault returns v, or the type's default API version if v is empty.
func (a *API) versionOrDefault(id core.ID, v string) (string, error) {
	if v != "" {
		return v, nil
	}
	tv, err := a.provider.Types.Default(id.Type())
	if err != nil {
		return "", err
	}
	return tv.APIVersion, nil
}

// Get implements [extension.ResourceAPI].
func (a *API) Get(ctx context.Context, id core.ID, apiVersion string) (map[string]any, error) {
	id = a.provider.CanonicalID(id)
	if err := a.opts.Allow(ctx, AccessRead, id, nil); err != nil {
		return nil, err
	}
	if id.IsScope() {
		r, _, err := a.provider.Store.Get(ctx, id)
		if err != nil {
			return nil, err
		}
		return map[string]any{
			"id": r.ID.String(), "name": r.ID.Name(), "location": r.Location, "tags": r.Tags, "properties": map[string]any{},
		}, nil
	}
	if a.opts.Intercept != nil {
		if resp, done, err := a.opts.Intercept(ctx, id, apiVersion, "", nil); done || err != nil {
			object, _ := resp.(map[string]any)
			return object, err
		}
	}
	apiVersion, err := a.versionOrDefault(id, apiVersion)
	if err != nil {
		return nil, err
	}
	resp, err := a.provider.Get(ctx, Request{ID: id, APIVersion: apiVersion})
	if err != nil {
		return nil, err
	}
	return resourceToObject(resp.Resource)
}

// resourceToObject converts a wire resource to a generic JSON object.
func resourceToObject(r arm.Resource) (map[string]any, error) {
	object, err := document.ToObject(r)
	return jsonvalue.Normalize(object).(map[string]any), err
}

// decodePut decodes body as an HTTP PUT does. It drops the fields reserved for controllers, because an
// operation never acts on behalf of a Kubernetes object.
func decodePut(id core.ID, body map[string]any) (arm.Put, error) {
	body = maps.Clone(body)
	if tags, ok := body["tags"].(map[string]any); ok {
		tags = maps.Clone(tags)
		maps.DeleteFunc(tags, func(_ string, value any) bool { return value == nil }) // The decoder would read a null as "".
		body["tags"] = tags
	}
	for _, name := range []string{"owner", "implicitParents", "replaces", "existing", "prune", "id", "name", "type", "systemData"} {
		delete(body, name)
	}
	raw, err := json.Marshal(body)
	if err != nil {
		return arm.Put{}, core.Errorf(core.CodeInvalidContent, "cannot encode the body of %s as JSON: %w", id, err)
	}
	var put arm.Put
	if err := armhttp.Decode(raw, &put); err != nil {
		return put, err
	}
	// The decoder matches field names case-insensitively, so the deletions above are not enough.
	put.Owner = nil
	put = arm.Put{Resource: put.Resource}
	if put.Properties == nil {
		put.Properties = map[string]any{}
	}
	return put, nil
}

// withoutNulls removes the nulls with which a template leaves out properties. Among the parameters that an environment or a
// pack holds for recipes, a null remains, because it stands for the sealed value that a GET does not show.
func withoutNulls(tv *manifest.TypeVersion, props map[string]any) map[string]any {
	if tv.Schema == nil {
		return props
	}
	out := tv.Schema.WithoutNulls(props)
	for _, set := range recipe.ParameterSets(tv.Type, props) {
		if strings.EqualFold(set.Path[0], "recipe") {
			continue
		}
		values := out
		for _, name := range set.Path {
			values = values[name].(map[string]any) // Only nulls were removed.
		}
		for name, v := range set.Values {
			if v == nil {
				values[name] = nil
			}
			restoreNulls(values[name])
		}
	}
	return out
}

// restoreNulls replaces each field within a parameter that is [recipe.Null] with null. A template has no other way to write the null
// that removes a default of a chart.
func restoreNulls(v any) {
	switch v := v.(type) {
	case map[string]any:
		for name, field := range v {
			if restoreNulls(field); field == recipe.Null {
				v[name] = nil
			}
		}
	case []any:
		for _, item := range v {
			restoreNulls(item)
		}
	}
}

// Preview implements [extension.ResourceAPI]. The resource's application and environment need not exist yet,
// because the same template may create them.
func (a *API) Preview(ctx context.Context, id core.ID, apiVersion string, body map[string]any) (map[string]any, error) {
	apiVersion, err := a.versionOrDefault(id, apiVersion)
	if err != nil {
		return nil, err
	}
	id, tv, err := a.provider.resolve(id, apiVersion)
	if err != nil {
		return nil, err
	}
	put, err := decodePut(id, body)
	if err != nil {
		return nil, err
	}
	put.Properties = withoutNulls(tv, put.Properties)
	if err := a.opts.Allow(ctx, AccessWrite, id, put.Properties); err != nil {
		return nil, err
	}
	stored, _, err := a.provider.Store.Get(ctx, id)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return nil, err
	}
	req := Request{ID: id, APIVersion: apiVersion, Secrets: computedStrings(ctx, put.Properties), requester: a.opts.Requester}
	w, err := a.provider.Prepare(ctx, id, tv, req, stored, put)
	if core.IsCode(err, core.CodeNotFound) {
		w.Resource, err = a.previewWithoutParents(ctx, id, tv, stored, put)
	} else if err == nil {
		err = a.checkPreview(ctx, stored, w.Resource, RunsRecipe(tv, put.Properties))
	}
	if err != nil {
		return nil, err
	}
	r, err := a.provider.toWireWithOutputs(w.Resource, nil, tv, nil, storedWarning)
	if err != nil {
		return nil, err
	}
	return resourceToObject(r)
}

// checkPreview applies the checks of a write that compare it with the stored resource. The moves of a deployment
// depend on its other writes, and are left to [API.CheckMoves].
func (a *API) checkPreview(ctx context.Context, stored, next core.Resource, runs bool) error {
	if a.opts.Owner.IsZero() {
		return a.provider.CheckRegistrations(ctx, a.provider, stored, next)
	}
	if lower(stored.Tags[OwnerTag]) != a.opts.Owner.Key() {
		return nil
	}
	return a.provider.checkMove(ctx, a.request(ctx, next.ID, next.APIVersion), stored, &next, runs)
}

// previewWithoutParents previews a resource whose application or environment does not exist yet. It checks only
// the schema and the rules.
func (a *API) previewWithoutParents(
	ctx context.Context, id core.ID, tv *manifest.TypeVersion, stored core.Resource, put arm.Put,
) (core.Resource, error) {
	props := jsonvalue.Clone(put.Properties)
	subject := Subject{ID: id, Type: tv, Properties: props, Secrets: computedStrings(ctx, props)}
	if _, err := a.provider.validate(id, tv, props, stored); err != nil {
		return core.Resource{}, err
	}
	judged := Judged{Type: tv, Stored: stored, EnvironmentUnknown: true}
	if named, err := core.ParseID(core.StringAt(props, "environment")); err == nil {
		environment, _, err := a.provider.Store.Get(ctx, a.provider.CanonicalID(named))
		if err == nil {
			subject.Placement.Environment, judged.Environment, judged.EnvironmentUnknown = environment.ID, environment, false
		} else if !core.IsCode(err, core.CodeNotFound) {
			return core.Resource{}, err
		}
	}
	raw, err := a.provider.seal(ctx, subject, stored)
	if err != nil {
		return core.Resource{}, err
	}
	judged.Next = core.Resource{ID: id, APIVersion: tv.APIVersion, Location: cmp.Or(put.Location, "global"), Tags: put.Tags, Properties: raw}
	_, err = a.provider.rules.Check(ctx, judged)
	return judged.Next, err
}

// Put implements [extension.ResourceAPI].
func (a *API) Put(ctx context.Context, id core.ID, apiVersion string, body map[string]any, patch bool) (map[string]any, string, error) {
	apiVersion, err := a.versionOrDefault(id, apiVersion)
	if err != nil {
		return nil, "", err
	}
	put, err := decodePut(id, body)
	if err != nil {
		return nil, "", err
	}
	// In a patch, a null removes a property. An unknown type is reported below, to a caller who may write it.
	if _, tv, err := a.provider.resolve(id, apiVersion); err == nil && !patch {
		put.Properties = withoutNulls(tv, put.Properties)
	}
	if err := a.opts.Allow(ctx, AccessWrite, a.provider.CanonicalID(id), put.Properties); err != nil {
		return nil, "", err
	}
	if !a.opts.Owner.IsZero() {
		if owned, err := a.owns(ctx, id, true); err != nil || !owned {
			return nil, "", err
		}
		put.Tags = maps.Clone(put.Tags)
		if put.Tags == nil {
			put.Tags = map[string]string{}
		}
		put.Tags[OwnerTag] = a.opts.Owner.String()
	}
	req := a.request(ctx, id, apiVersion)
	req.Secrets = computedStrings(ctx, put.Properties)
	var resp Response
	if patch {
		resp, err = a.provider.Patch(ctx, req, patchOf(put, body))
	} else {
		resp, err = a.provider.Put(ctx, req, put)
	}
	if core.IsCode(err, core.CodeConflict) {
		if operation, found := a.findChildOperation(ctx, id, core.KindWrite); found {
			return nil, operation, nil
		}
	}
	if err != nil {
		return nil, "", err
	}
	object, err := resourceToObject(resp.Resource)
	if err == nil && a.provider.Kinds[lower(id.Type())].Review != nil {
		addWarnings(object, resp.Warnings)
	}
	return object, resp.Operation, err
}

// addWarnings puts the warnings of a write into the status of its result, where a deployment looks for them.
func addWarnings(object map[string]any, warnings []string) {
	properties, _ := object["properties"].(map[string]any)
	if len(warnings) == 0 || properties == nil {
		return
	}

	status, _ := properties["status"].(map[string]any)
	status = jsonvalue.OrEmpty(status)
	if earlier := core.StringAt(status, "warning"); earlier != "" {
		warnings = append(warnings, earlier)
	}
	status["warning"] = strings.Join(warnings, "; ")
	properties["status"] = status
}

// patchOf returns the merge patch for a body and its decoded form. A tag that is null in the body is removed.
func patchOf(put arm.Put, body map[string]any) map[string]any {
	change := map[string]any{"properties": put.Properties}
	if put.Tags == nil {
		return change
	}
	tags := map[string]any{}
	written, _ := body["tags"].(map[string]any)
	for name, value := range written {
		if value == nil && name != OwnerTag {
			tags[name] = nil
		}
	}
	for name, value := range put.Tags {
		tags[name] = value
	}
	change["tags"] = tags
	return change
}

// findChildOperation finds an operation on the resource that an earlier attempt of this operation started but
// did not record.
func (a *API) findChildOperation(ctx context.Context, id core.ID, kind core.OperationKind) (operation string, ok bool) {
	_, live, err := a.provider.Store.Get(ctx, a.provider.CanonicalID(id))
	if err != nil || live == nil || a.opts.Operation == "" || live.Parent != a.opts.Operation {
		return "", false
	}
	return live.ID, live.Kind == kind
}

// owns reports whether the API's owner may write or delete a resource, which is always true if the resource
// does not exist. If required is set, it returns an error for a resource that belongs to someone else.
func (a *API) owns(ctx context.Context, id core.ID, required bool) (bool, error) {
	r, _, err := a.provider.Store.Get(ctx, a.provider.CanonicalID(id))
	if core.IsCode(err, core.CodeNotFound) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	owner := r.Tags[OwnerTag]
	if lower(owner) == a.opts.Owner.Key() {
		return true, nil
	}
	if !required {
		return false, nil
	}
	if owner != "" {
		return false, core.Errorf(core.CodeConflict, "%s belongs to %s: use another name", r.ID, owner).WithTarget(r.ID.String()).
			WithInfo(extension.InfoOwner, owner)
	}
	return false, core.Errorf(core.CodeConflict, "%s already exists and was not created for %s, so it is not taken over: "+
		"use another name", r.ID, a.opts.Owner).WithTarget(r.ID.String())
}

// Delete implements [extension.ResourceAPI].
func (a *API) Delete(ctx context.Context, id core.ID, apiVersion string) (string, error) {
	apiVersion, err := a.versionOrDefault(id, apiVersion)
	if err != nil {
		return "", err
	}
	if err := a.opts.Allow(ctx, AccessDelete, a.provider.CanonicalID(id), nil); err != nil {
		return "", err
	}
	if !a.opts.Owner.IsZero() {
		if owned, err := a.owns(ctx, id, false); err != nil || !owned {
			return "", err // The name now belongs to another resource, so the owned one is already deleted.
		}
	}
	resp, err := a.provider.Delete(ctx, Request{
		ID: id, APIVersion: apiVersion, SystemData: a.opts.SystemData, Parent: a.opts.Operation, byRecipe: !a.opts.Owner.IsZero(),
	}, "")
	if core.IsCode(err, core.CodeConflict) {
		if operation, found := a.findChildOperation(ctx, id, core.KindDelete); found {
			return operation, nil
		}
	}
	return resp.Operation, err
}

// Operation implements [extension.ResourceAPI].
func (a *API) Operation(ctx context.Context, operation string) (core.Operation, error) {
	return a.provider.Store.Operation(ctx, operation)
}

// Await implements [extension.ResourceAPI].
func (a *API) Await(ctx context.Context, operation string) (core.Operation, error) {
	for {
		// Subscribe before reading so that a completion in between is not missed.
		ended, stop := a.opts.WatchOperation(operation)
		op, err := a.provider.Store.Operation(ctx, operation)
		if err != nil || op.State.Terminal() {
			stop()
			return op, err
		}
		err = core.Wait(ctx, func(ctx context.Context) error {
			defer stop()
			select {
			case <-ended:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		})
		if err != nil {
			return op, err
		}
	}
}

// Invoke implements [extension.ResourceAPI].
func (a *API) Invoke(ctx context.Context, id core.ID, apiVersion, action string, args map[string]any) (any, error) {
	id = a.provider.CanonicalID(id)
	if err := a.opts.Allow(ctx, AccessSecrets, id, nil); err != nil {
		return nil, err
	}
	if a.opts.Intercept != nil {
		if resp, done, err := a.opts.Intercept(ctx, id, apiVersion, action, args); done || err != nil {
			redact.Add(ctx, resp)
			return resp, err
		}
	}
	if lower(action) != "listsecrets" {
		return nil, core.Errorf(core.CodeNotFound, "%s has no action %q: control plane resources support only listSecrets", id, action).
			WithTarget(id.String())
	}
	apiVersion, err := a.versionOrDefault(id, apiVersion)
	if err != nil {
		return nil, err
	}
	secrets, err := a.provider.Secrets(ctx, Request{ID: id, APIVersion: apiVersion})
	if err != nil {
		return nil, err
	}
	secrets, _ = jsonvalue.Normalize(secrets).(map[string]any)
	redact.Add(ctx, secrets)
	return secrets, nil
}

// Serves reports whether a resource type is built in or registered.
func (p *Provider) Serves(resourceType string) bool {
	_, ok := p.Types.Canonical(resourceType)
	return ok
}

// MaxRecipeDepth limits the nesting of recipes that create resources with recipes. Deeper nesting is treated as
// infinite recursion.
const MaxRecipeDepth = 8
