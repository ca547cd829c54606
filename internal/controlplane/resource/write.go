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
	"github.com/radial-project/radial/internal/store"
)

// Put creates or replaces a resource.
func (p *Provider) Put(ctx context.Context, req Request, body arm.Put) (Answer, error) {
	return p.write(ctx, req, core.VerbPut, func(core.Resource, bool, *manifest.TypeVersion) (arm.Put, error) {
		body := body
		body.Properties = clone(body.Properties)
		return body, nil
	})
}

// Patch changes a resource by a JSON merge patch (RFC 7396) of its tags and
// properties. A sensitive property that the patch leaves out keeps its value.
// An empty patch runs the recipe again.
func (p *Provider) Patch(ctx context.Context, req Request, patch map[string]any) (Answer, error) {
	req.rerun, req.tagsOnly = len(patch) == 0, changesOnlyTags(patch)
	return p.write(ctx, req, core.VerbPatch, func(stored core.Resource, exists bool, tv *manifest.TypeVersion) (arm.Put, error) {
		var body arm.Put
		if !exists {
			return body, core.Errorf(core.CodeNotFound, "%s does not exist, so there is nothing to change: create it by PUT", req.ID).WithTarget(req.ID.String())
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
			keepSealed(stored.ID, props, opened)
		} else if !req.tagsOnly {
			return body, err
		}
		body.Properties, body.Location, body.Tags = props, stored.Location, maps.Clone(stored.Tags)
		if len(patch) == 0 { // A retry changes nothing, so it may act for the owner.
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
	bad := core.Errorf(core.CodeInvalidContent, "tags must be a JSON object of strings").WithTarget("tags")
	if change == nil {
		return nil, nil
	}
	object, ok := change.(map[string]any)
	if !ok {
		return nil, bad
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
			return nil, bad
		}
	}
	return tags, nil
}

// compose makes the body of a write from the stored row.
type compose func(stored core.Resource, exists bool, tv *manifest.TypeVersion) (arm.Put, error)

// write computes a row from the stored one and commits it, again when the
// stored one changed meanwhile: no update is lost and none is refused for a
// race that the client cannot see. Two first writes are the exception: the
// second must not run on what it has not seen, and is refused.
func (p *Provider) write(ctx context.Context, req Request, verb core.Verb, compose compose) (Answer, error) {
	id, tv, err := p.resolve(req.ID, req.APIVersion)
	if err != nil {
		return Answer{}, err
	}
	var answer Answer
	err = store.Retry(ctx, "", id, func() error {
		answer, err = p.writeOnce(ctx, id, tv, req, verb, compose)
		return err
	})
	return answer, err
}

// writeOnce is one attempt of [Provider.write].
func (p *Provider) writeOnce(
	ctx context.Context, id core.ID, tv *manifest.TypeVersion, req Request, verb core.Verb, compose compose,
) (Answer, error) {
	stored, _, err := p.o.Store.Get(ctx, id)
	exists := err == nil
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return Answer{}, err
	}
	if err := req.Preconditions.Check(id, stored.ETag); err != nil {
		return Answer{}, err
	}
	body, err := compose(stored, exists, tv)
	if err != nil {
		return Answer{}, err
	}
	if err := ownedByAnother(stored, body.Owner); err != nil {
		return Answer{}, err
	}
	w, err := p.planWrite(ctx, id, tv, req, verb, stored, body)
	if err != nil {
		return Answer{}, err
	}
	r, err := p.o.Store.Accept(ctx, w)
	if core.IsCode(err, store.Changed) && p.o.Sealer.Renew(ctx, &w.Resource) {
		r, err = p.o.Store.Accept(ctx, w)
	}
	if core.IsCode(err, store.Changed) && !exists && w.Operation != nil {
		if err := req.Preconditions.Check(id, "created meanwhile"); err != nil {
			return Answer{}, err
		}
		return Answer{}, core.Errorf(core.CodeConflict, "The target resource is in progress state: %s. Another request created %s at the same moment; repeat this one if it is still wanted.", core.StateAccepted, id).WithTarget(id.String())
	}
	if err != nil {
		return Answer{}, err
	}
	a := Answer{ETag: r.ETag}
	if w.Operation != nil {
		a.Operation = w.Operation.ID
	}
	if exists {
		a.Resource, err = p.show(ctx, r, tv)
	} else {
		a.Resource, err = p.showWith(r, tv, nil) // a new one has no outputs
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
	if p.onlySharingChanges(ctx, stored, w.Resource, tv) {
		w.Resource.Secrets = stored.Secrets // No operation will use or remove a seed.
		p.o.Sealer.Stamp(&w.Resource)
	} else if !tv.Synchronous() {
		w.Operation = p.operation(id, verb, req, tenant.Of(ctx, w.Resource.Owner.In()), w.Now)
		w.Resource.State = core.StateAccepted
	}
	return w, nil
}

// ownedByAnother refuses a write without an owner to a resource that has one. The
// values would reach the owner's namespace, secrets included, and the owner's
// controller would undo the change.
func ownedByAnother(stored core.Resource, owner *arm.Owner) error {
	if stored.Owner.IsZero() || owner != nil && !core.Owner(*owner).IsZero() {
		return nil // the store compares two owners
	}
	o := stored.Owner
	err := core.Errorf(core.CodeNameConflict, "%s belongs to %s %s/%s of cluster %s, which decides what is in it: change that object, or delete it first",
		stored.ID, o.Kind, o.Namespace, o.Name, o.Cluster).WithTarget(stored.ID.String())
	err.Info = []core.ErrorInfo{{Type: "owner", Info: o}}
	return err
}

func (p *Provider) operation(id core.ID, verb core.Verb, req Request, tenantName string, now time.Time) *core.Operation {
	return &core.Operation{
		ID: p.o.NewID(), ResourceID: id, Verb: verb, APIVersion: req.APIVersion, State: core.StateAccepted,
		Group: id.Scope().Key(), Parent: req.Parent, Tenant: tenantName, Created: now, Deadline: now.Add(p.o.Deadline),
	}
}

// prepare runs a body through defaults, validation, checks and sealing.
// Nothing is stored before all have passed.
func (p *Provider) prepare(
	ctx context.Context, id core.ID, tv *manifest.TypeVersion, req Request, stored core.Resource, body arm.Put,
) (store.Write, error) {
	now := p.o.Now()
	props := body.Properties
	if props == nil {
		props = map[string]any{}
	}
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
	sealed, err := p.seal(ctx, subject, stored)
	if err != nil {
		return store.Write{}, err
	}
	r := core.Resource{
		ID: id, APIVersion: tv.APIVersion, Location: cmp.Or(body.Location, "global"), Tags: body.Tags, Properties: sealed,
		Status: stored.Status, Secrets: stored.Secrets, State: core.StateSucceeded,
		Application: subject.Place.Application, Environment: subject.Place.Environment, Owner: subject.Owner,
		Implicit: stored.Implicit, SystemData: systemData(req.SystemData, stored.SystemData),
	}
	r.SystemData.LastModifiedAt = now.UTC()
	if r.SystemData.CreatedAt.IsZero() {
		r.SystemData.CreatedAt = now.UTC()
	}
	if runsRecipe(tv, props) {
		if err := p.prepareRun(&r, req.rerun || stored.State != core.StateSucceeded); err != nil {
			return store.Write{}, err
		}
	}
	if err := p.recordAuthorship(ctx, req, stored, &r, runsRecipe(tv, props)); err != nil {
		return store.Write{}, err
	}
	p.o.Sealer.Stamp(&r)
	return store.Write{Resource: r, Edges: edges, Parents: subject.Place.Parents, Expect: stored.ETag, Replaces: body.Replaces, Now: now}, nil
}

// admit sets the owner, application and environment of a subject, and runs the checks of its type.
func (p *Provider) admit(ctx context.Context, s *Subject, owner *arm.Owner) (err error) {
	if owner != nil {
		if s.Owner, err = ownerOf(*owner); err != nil {
			return err
		}
	}
	if s.Place, err = p.o.Members.Place(ctx, *s); err != nil {
		return err
	}
	if runsRecipe(s.Type, s.Properties) && s.Place.Environment.IsZero() {
		return core.Errorf(core.CodeInvalidContent, "%s has no environment, so no recipe can be found for it: "+
			"set properties.environment or properties.application, or properties.resourceProvisioning to %q", s.ID, provisioningManual).
			WithTarget("properties.environment")
	}
	if check := p.kind(s.Type).Check; check != nil {
		return check(ctx, *s)
	}
	return nil
}

// checkEnvelope checks the name and the location of a write, where they are new.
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

func systemData(given, stored core.SystemData) core.SystemData {
	out := stored
	if stored.CreatedAt.IsZero() {
		out = core.SystemData{CreatedBy: given.CreatedBy, CreatedByType: given.CreatedByType, CreatedAt: given.CreatedAt}
	}
	out.LastModifiedBy, out.LastModifiedByType = given.LastModifiedBy, given.LastModifiedByType
	return out
}

// ownerOf checks an owner that a controller sent: half an owner could never be
// compared.
func ownerOf(o arm.Owner) (core.Owner, error) {
	owner := core.Owner(o)
	if owner.IsZero() {
		return owner, nil
	}
	for name, v := range map[string]string{"cluster": o.Cluster, "namespace": o.Namespace, "kind": o.Kind, "name": o.Name, "uid": o.UID} {
		if err := armhttp.CheckPrintable("owner."+name, v); err != nil {
			return owner, err
		}
		if v == "" {
			return owner, core.Errorf(core.CodeInvalidContent, "owner.%s is missing: an owner names cluster, namespace, kind, name and uid", name).WithTarget("owner." + name)
		}
	}
	return owner, nil
}

func (p *Provider) kind(tv *manifest.TypeVersion) Kind { return p.o.Kinds[lower(tv.Type)] }

// Delete deletes a resource. ownerUID, when not "", must be its owner's.
func (p *Provider) Delete(ctx context.Context, req Request, ownerUID string) (Answer, error) {
	id, tv, err := p.resolve(req.ID, req.APIVersion)
	if err != nil {
		return Answer{}, err
	}
	r, _, err := p.o.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return Answer{Missing: true}, nil
	}
	if err != nil {
		return Answer{}, err
	}
	if err := req.Preconditions.Check(id, r.ETag); err != nil {
		return Answer{}, err
	}
	d := store.Delete{
		ID: id, State: core.StateDeleting, Expect: "*", Unused: p.kind(tv).RefusesDeleteInUse, OwnerUID: ownerUID, Now: p.o.Now(),
	}
	if req.Preconditions.IfMatch != "" && req.Preconditions.IfMatch != "*" {
		d.Expect = r.ETag
	}
	if !tv.Synchronous() {
		d.Operation = p.operation(id, core.VerbDelete, req, tenant.Of(ctx, r.Owner.In()), d.Now)
	}
	r, err = p.o.Store.AcceptDelete(ctx, d)
	switch {
	case core.IsCode(err, core.CodeNotFound):
		return Answer{Missing: true}, nil
	case core.IsCode(err, store.Changed):
		return p.Delete(ctx, req, ownerUID) // If only the status changed, If-Match still holds.
	case err != nil:
		return Answer{}, err
	}
	a := Answer{ETag: r.ETag}
	if d.Operation != nil {
		a.Operation = d.Operation.ID
	}
	return a, nil
}

// clone copies a JSON value deeply.
func clone[T any](v T) T {
	if out, ok := mapScalars(v, func(scalar any) any { return scalar }).(T); ok {
		return out
	}
	return v
}

// mapScalars copies a JSON value deeply, and passes everything but objects and arrays through convert.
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
