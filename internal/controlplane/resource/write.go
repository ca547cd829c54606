package resource

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/controlplane/tenant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/budget"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/store"
)

// Put creates or replaces a resource.
func (p *Provider) Put(ctx context.Context, req Request, body arm.Put) (Response, error) {
	return p.write(ctx, req, core.VerbPut, func(core.Resource, bool, *manifest.TypeVersion) (arm.Put, error) {
		body := body
		body.Properties = clone(body.Properties)
		return body, nil
	})
}

// Patch changes a resource by a JSON merge patch (RFC 7396) of its tags and
// properties. A sensitive property that the patch leaves out keeps its value.
// An empty patch runs the recipe again.
func (p *Provider) Patch(ctx context.Context, req Request, patch map[string]any) (Response, error) {
	req.Rerun, req.relocates, req.tagsOnly = len(patch) == 0, len(patch) == 0 && !req.Retry, changesOnlyTags(patch)
	return p.write(ctx, req, core.VerbPatch, func(stored core.Resource, exists bool, tv *manifest.TypeVersion) (arm.Put, error) {
		var body arm.Put
		if !exists {
			return body, core.Errorf(core.CodeNotFound, "cannot patch %s because it does not exist: create it with PUT", req.ID).
				WithTarget(req.ID.String())
		}
		copies := 1
		if _, grows := patch["properties"]; grows { // Many patches must not add up to more than one body may hold.
			copies = armhttp.ResourceCopies
		}
		if err := budget.From(ctx).Need(copies * DecodedBytes(stored)); err != nil {
			return body, err
		}
		props, err := openProperties(stored, tv, p.openOrMark)
		if err != nil {
			return body, err
		}
		opened, err := openParameters(ctx, stored.ID, props, p.openOrMark)
		if err != nil {
			return body, err
		}
		if change, ok := patch["properties"]; ok {
			merged, ok := mergePatch(props, clone(change)).(map[string]any)
			if !ok {
				return body, core.Errorf(core.CodeInvalidContent, "properties must be a JSON object").WithTarget("properties")
			}
			props = merged
		}
		if err := checkReplaced(stored.ID, props); err == nil {
			clearUnchangedParameters(stored.ID, props, opened)
		} else if !req.tagsOnly {
			return body, err
		}
		body.Properties, body.Location, body.Tags = props, stored.Location, maps.Clone(stored.Tags)
		if len(patch) == 0 || onlyResetsState(patch) { // Neither changes what the owner has requested.
			body.Owner = (*arm.Owner)(&stored.Owner)
		}
		if change, ok := patch["tags"]; ok {
			if body.Tags, err = patchTags(body.Tags, change); err != nil {
				return body, err
			}
		}
		return body, nil
	})
}

func patchTags(tags map[string]string, change any) (map[string]string, error) {
	errInvalid := core.Errorf(core.CodeInvalidContent, "tags must be a JSON object of strings").WithTarget("tags")
	if change == nil {
		return nil, nil
	}
	object, ok := change.(map[string]any)
	if !ok {
		return nil, errInvalid
	}
	if tags == nil {
		tags = map[string]string{}
	}
	for name, v := range object {
		switch v := v.(type) {
		case nil:
			delete(tags, name)
		case string:
			tags[name] = v
		default:
			return nil, errInvalid
		}
	}
	return tags, nil
}

// bodyFunc builds the body of a write from the stored resource.
type bodyFunc func(stored core.Resource, exists bool, tv *manifest.TypeVersion) (arm.Put, error)

// write computes the new resource from the stored one and commits it. It retries if the stored resource changed
// concurrently, so no update is lost and none fails because of a race that the client cannot see. Concurrent
// creates are the exception: the second is rejected, because it must not overwrite a resource that it has not
// seen.
func (p *Provider) write(ctx context.Context, req Request, verb core.Verb, buildBody bodyFunc) (Response, error) {
	id, tv, err := p.resolve(req.ID, req.APIVersion)
	if err != nil {
		return Response{}, err
	}
	var resp Response
	err = store.Retry(ctx, "", id, func() error {
		resp, err = p.writeOnce(ctx, id, tv, req, verb, buildBody)
		return err
	})
	return resp, err
}

// writeOnce is one attempt of [Provider.write].
func (p *Provider) writeOnce(
	ctx context.Context, id core.ID, tv *manifest.TypeVersion, req Request, verb core.Verb, buildBody bodyFunc,
) (Response, error) {
	stored, live, err := p.opts.Store.Get(ctx, id)
	exists := err == nil
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return Response{}, err
	}
	if err := req.Preconditions.Check(id, stored.ETag); err != nil {
		return Response{}, err
	}
	body, err := buildBody(stored, exists, tv)
	if err != nil {
		return Response{}, err
	}
	if err := checkOwnerPresent(stored, body.Owner); err != nil {
		return Response{}, err
	}
	var a Response
	req.warnings = &a.Warnings
	w, err := p.planWrite(ctx, id, tv, req, verb, stored, body)
	if err != nil {
		return Response{}, err
	}
	r, err := p.commit(ctx, Pending{Kind: core.KindWrite, Stored: stored, Live: live, Write: &w, Nested: req.Parent != ""})
	if core.IsCode(err, store.CodeChanged) && !exists && w.Operation != nil {
		if err := req.Preconditions.Check(id, "created concurrently"); err != nil {
			return Response{}, err
		}
		return Response{}, core.Errorf(core.CodeConflict, "The target resource is in progress state: %s. "+
			"Another request created %s at the same time; retry if this request is still needed.", core.StateAccepted, id).WithTarget(id.String())
	}
	if err != nil {
		return Response{}, err
	}
	if a.ETag = r.ETag; w.Operation != nil {
		a.Operation = w.Operation.ID
	}
	if exists {
		a.Resource, err = p.toWire(ctx, r, w.Operation, tv)
	} else {
		a.Resource, err = p.toWireWithOutputs(r, w.Operation, tv, nil, p.warningsIn(ctx)) // A new resource has no outputs.
	}
	return a, err
}

// planWrite returns the row to commit, with an operation if the change needs one.
func (p *Provider) planWrite(
	ctx context.Context, id core.ID, tv *manifest.TypeVersion, req Request, verb core.Verb, stored core.Resource, body arm.Put,
) (store.Write, error) {
	if req.tagsOnly && checkReplaced(id, body.Properties) != nil {
		return p.retag(ctx, tv, req, stored, body)
	}
	w, err := p.prepare(ctx, id, tv, req, stored, body)
	if err != nil {
		return w, err
	}
	if err := p.checkRetention(ctx, stored, w.Resource); err != nil {
		return w, err
	}
	if err := p.checkMove(ctx, req, stored, &w.Resource, runsRecipe(tv, body.Properties)); err != nil {
		return w, err
	}
	if err := p.Catalogs().checkWrite(ctx, stored, w.Resource); err != nil {
		return w, err
	}
	if err := p.storeExisting(&w.Resource, tv, verb, body); err != nil {
		return w, err
	}
	if err := confirmUnused(&w.Resource, body.Prune); err != nil {
		return w, err
	}
	if body.Existing == nil && body.Prune == nil && !req.Rerun && p.onlyPolicyChanges(ctx, stored, w.Resource, tv) {
		w.Resource.Secrets = stored.Secrets // No recipe runs, so drop the random seed that was prepared for it.
		p.opts.Sealer.Stamp(&w.Resource)
	} else if !tv.Synchronous() {
		w.Operation = p.newOperation(id, verb, core.KindWrite, req, tenant.Of(ctx, w.Resource.Owner.ClusterNamespace()), w.Now)
		w.Resource.State = core.StateAccepted
	}
	return w, nil
}

// checkOwnerPresent rejects a write without an owner to a resource that has one. The values would reach the
// owner's namespace, secrets included, and the owner's controller would undo the change.
func checkOwnerPresent(stored core.Resource, owner *arm.Owner) error {
	if stored.Owner.IsZero() || owner != nil && !core.Owner(*owner).IsZero() {
		return nil // If both have an owner, the store compares them.
	}
	o := stored.Owner
	err := core.Errorf(core.CodeNameConflict, "%s belongs to %s %s/%s of cluster %s, which manages it: change that object, or delete it first",
		stored.ID, o.Kind, o.Namespace, o.Name, o.Cluster).WithTarget(stored.ID.String())
	err.Info = []core.ErrorInfo{{Type: "owner", Info: o}}
	return err
}

func (p *Provider) newOperation(
	id core.ID, verb core.Verb, kind core.OperationKind, req Request, tenantName string, now time.Time,
) *core.Operation {
	return &core.Operation{
		ID: p.opts.NewID(), ResourceID: id, Verb: verb, Kind: kind, APIVersion: req.APIVersion, State: core.StateAccepted,
		Group: id.Scope().Key(), Parent: req.Parent, Tenant: tenantName, Created: now, Deadline: now.Add(p.opts.Deadline),
	}
}

// prepare applies defaults to a body, then validates, admits and seals it. It stores nothing.
func (p *Provider) prepare(
	ctx context.Context, id core.ID, tv *manifest.TypeVersion, req Request, stored core.Resource, body arm.Put,
) (store.Write, error) {
	now := p.opts.Now()
	props := orEmpty(body.Properties)
	if err := checkEnvelope(id, stored, body); err != nil {
		return store.Write{}, err
	}
	if err := p.validate(tv, props, stored); err != nil {
		return store.Write{}, err
	}
	if err := checkProvisioning(props); err != nil {
		return store.Write{}, err
	}
	edges, err := p.edges(id, tv, props)
	if err != nil {
		return store.Write{}, err
	}
	subject := Subject{ID: id, Type: tv, Properties: props, ImplicitParents: body.ImplicitParents, SystemData: req.SystemData}
	if err := p.admit(ctx, &subject, body.Owner); err != nil {
		return store.Write{}, err
	}
	if err := p.checkAuthor(ctx, req, stored, subject); err != nil {
		return store.Write{}, err
	}
	sealed, err := p.seal(ctx, subject, stored)
	if err != nil {
		return store.Write{}, err
	}
	r := core.Resource{
		ID: id, APIVersion: tv.APIVersion, Location: cmp.Or(body.Location, "global"), Tags: body.Tags, Properties: sealed,
		Status: stored.Status, Secrets: stored.Secrets, State: core.StateSucceeded,
		Application: subject.Placement.Application, Environment: subject.Placement.Environment, Owner: subject.Owner,
		Implicit: stored.Implicit, SystemData: mergeSystemData(req.SystemData, stored.SystemData),
	}
	if r.SystemData.LastModifiedAt = now.UTC(); r.SystemData.CreatedAt.IsZero() {
		r.SystemData.CreatedAt = now.UTC()
	}
	judged := admission{tv: tv, stored: stored, next: r, environment: subject.Placement.StoredEnvironment}
	if err := p.checkRules(ctx, judged, req.warnings); err != nil {
		return store.Write{}, err
	}
	if runsRecipe(tv, props) {
		if err := p.prepareRun(&r, req.Rerun || stored.State != core.StateSucceeded); err != nil {
			return store.Write{}, err
		}
	}
	if err := p.recordAuthorship(ctx, req, stored, &r, runsRecipe(tv, props)); err != nil {
		return store.Write{}, err
	}
	p.opts.Sealer.Stamp(&r)
	return store.Write{
		Resource: r, Edges: edges, Parents: subject.Placement.Parents, Expect: stored.ETag, Replaces: body.Replaces, Now: now,
	}, nil
}

// admit sets the owner, application and environment of a subject, and runs the checks of its type.
func (p *Provider) admit(ctx context.Context, s *Subject, owner *arm.Owner) (err error) {
	if owner != nil {
		if s.Owner, err = ParseOwner(*owner); err != nil {
			return err
		}
	}
	if s.Placement, err = p.opts.Members.Place(ctx, *s); err != nil {
		return err
	}
	if runsRecipe(s.Type, s.Properties) && !hasOptionalRecipe(s.Type.Type, s.Properties) && s.Placement.Environment.IsZero() {
		return core.Errorf(core.CodeInvalidContent, "%s has no environment, so no recipe can be found for it: "+
			"set properties.environment or properties.application, or properties.resourceProvisioning to %q", s.ID, provisioningManual).
			WithTarget("properties.environment")
	}
	if check := p.kind(s.Type).Check; check != nil {
		return check(ctx, *s)
	}
	return nil
}

// checkEnvelope validates the name of a new resource, and the location if it changed.
func checkEnvelope(id core.ID, stored core.Resource, body arm.Put) error {
	if stored.ID.IsZero() {
		if err := armhttp.CheckNewName(id.Name()); err != nil {
			return err
		}
	}
	if body.Location == stored.Location {
		return nil
	}
	return armhttp.CheckPrintable("location", body.Location)
}

func mergeSystemData(specified, stored core.SystemData) core.SystemData {
	out := stored
	if stored.CreatedAt.IsZero() {
		out = core.SystemData{CreatedBy: specified.CreatedBy, CreatedByType: specified.CreatedByType, CreatedAt: specified.CreatedAt}
	}
	out.LastModifiedBy, out.LastModifiedByType = specified.LastModifiedBy, specified.LastModifiedByType
	return out
}

// ParseOwner validates an owner that a controller sent. All fields are required, because incomplete owners
// cannot be compared.
func ParseOwner(o arm.Owner) (core.Owner, error) {
	owner := core.Owner(o)
	if owner.IsZero() {
		return owner, nil
	}
	for name, v := range map[string]string{"cluster": o.Cluster, "namespace": o.Namespace, "kind": o.Kind, "name": o.Name, "uid": o.UID} {
		if err := armhttp.CheckPrintable("owner."+name, v); err != nil {
			return owner, err
		}
		if v == "" {
			return owner, core.Errorf(core.CodeInvalidContent, "owner.%s is missing: cluster, namespace, kind, name and uid are required", name).
				WithTarget("owner." + name)
		}
	}
	return owner, nil
}

func (p *Provider) kind(tv *manifest.TypeVersion) Kind { return p.opts.Kinds[lower(tv.Type)] }

// Delete deletes a resource as far as its deletion policy allows. If ownerUID is not empty, it must match the UID of
// the resource's owner.
func (p *Provider) Delete(ctx context.Context, req Request, ownerUID string) (resp Response, err error) {
	err = store.Retry(ctx, "", req.ID, func() error {
		resp, err = p.deleteOnce(ctx, req, ownerUID)
		return err
	})
	return resp, err
}

// deleteOnce is one attempt of [Provider.Delete]. It fails if the resource changes after its policy was read.
func (p *Provider) deleteOnce(ctx context.Context, req Request, ownerUID string) (Response, error) {
	id, tv, err := p.resolve(req.ID, req.APIVersion)
	if err != nil {
		return Response{}, err
	}
	r, live, err := p.opts.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return Response{Missing: true}, nil
	}
	if err != nil {
		return Response{}, err
	}
	if err := req.Preconditions.Check(id, r.ETag); err != nil {
		return Response{}, err
	}
	verdict, err := p.admitDeletion(ctx, r, req, ownerUID)
	if err != nil {
		return Response{}, err
	}
	retain := verdict.Action != deletion.Delete
	d := store.Delete{
		ID: id, State: core.StateDeleting, Expect: r.ETag, RequireUnused: p.kind(tv).RefusesDeleteInUse, OwnerUID: ownerUID, Now: p.opts.Now(),
	}
	if !tv.Synchronous() && !retain {
		d.Operation = p.newOperation(id, core.VerbDelete, core.KindDelete, req, tenant.Of(ctx, r.Owner.ClusterNamespace()), d.Now)
	}
	if c := (Pending{Kind: core.KindDelete, Stored: r, Live: live, Delete: &d, Nested: req.Parent != ""}); retain {
		r, err = p.markRetained(ctx, c, p.storedVersion(r, tv))
	} else {
		r, err = p.commit(ctx, c)
	}
	switch {
	case core.IsCode(err, core.CodeNotFound):
		return Response{Missing: true}, nil
	case err != nil:
		return Response{}, err
	}
	a := Response{ETag: r.ETag, Verdict: verdict}
	if d.Operation != nil {
		a.Operation = d.Operation.ID
	}
	return a, nil
}

// clone returns a deep copy of a JSON value.
func clone[T any](v T) T {
	if out, ok := mapScalars(v, func(scalar any) any { return scalar }).(T); ok {
		return out
	}
	return v
}

// mapScalars returns a deep copy of a JSON value with convert applied to every scalar.
func mapScalars(v any, convert func(any) any) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, e := range v {
			out[k] = mapScalars(e, convert)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = mapScalars(e, convert)
		}
		return out
	}
	return convert(v)
}

// mergePatch applies an RFC 7396 patch to target, which it may change.
func mergePatch(target, patch any) any {
	change, ok := patch.(map[string]any)
	if !ok {
		return patch
	}
	object, ok := target.(map[string]any)
	if !ok {
		object = map[string]any{}
	}
	for name, v := range change {
		if v == nil {
			delete(object, name)
			continue
		}
		object[name] = mergePatch(object[name], v)
	}
	return object
}
