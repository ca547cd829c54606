package resource

import (
	"cmp"
	"context"
	"maps"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// Put creates or replaces a resource.
func (p *Provider) Put(ctx context.Context, req Request, body arm.Put) (Response, error) {
	return p.write(ctx, req, core.VerbPut, func(core.Resource, *manifest.TypeVersion) (arm.Put, error) {
		body := body
		body.Properties = jsonvalue.Clone(body.Properties)
		return body, nil
	})
}

// Patch changes a resource by a JSON merge patch (RFC 7396) of its tags and
// properties. A sensitive property that the patch leaves out keeps its value.
// An empty patch runs the recipe again.
func (p *Provider) Patch(ctx context.Context, req Request, patch map[string]any) (Response, error) {
	req.Rerun, req.tagsOnly = len(patch) == 0, changesOnlyTags(patch)
	req.relocates = req.Rerun && !req.Retry && !req.Stay
	return p.write(ctx, req, core.VerbPatch, func(stored core.Resource, tv *manifest.TypeVersion) (arm.Put, error) {
		var body arm.Put
		if stored.ID.IsZero() {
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
		opened, _ := p.OpenParameters(ctx, stored.ID, props) // The patch may replace a value that cannot be opened.
		if change, ok := patch["properties"]; ok {
			merged, ok := jsonvalue.MergePatch(props, jsonvalue.Clone(change)).(map[string]any)
			if !ok {
				return body, core.Errorf(core.CodeInvalidContent, "properties must be a JSON object").WithTarget("properties")
			}
			props = merged
		}
		if err := checkReplaced(stored.ID, props); err == nil {
			ClearUnchangedParameters(stored.ID, props, opened)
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

// bodyFunc builds the body of a write from the stored resource, which is zero if there is none.
type bodyFunc func(stored core.Resource, tv *manifest.TypeVersion) (arm.Put, error)

// write computes the new resource from the stored one and commits it. It retries if the stored resource changed
// concurrently, so no update is lost and none fails because of a race that the client cannot see. Concurrent
// creates are the exception: the second is rejected, because it must not overwrite a resource that it has not
// seen.
func (p *Provider) write(ctx context.Context, req Request, verb core.Verb, buildBody bodyFunc) (resp Response, _ error) {
	id, tv, err := p.resolve(req.ID, req.APIVersion)
	if err != nil {
		return resp, err
	}
	var w *write
	err = store.Retry(ctx, "", id, func() error {
		w = p.newWrite(id, tv, req, verb)
		w.buildBody = buildBody
		err := p.steps.Run(ctx, p.Admitter, w, admission.Read, admission.Commit)
		if !core.IsCode(err, store.CodeChanged) || !w.Stored.ID.IsZero() || w.Write.Operation == nil {
			return err
		}
		if err := req.Preconditions.Check(id, "created concurrently"); err != nil {
			return err
		}
		return core.Errorf(core.CodeConflict, "The target resource is in progress state: %s. "+
			"Another request created %s at the same time; retry if this request is still needed.", core.StateAccepted, id).WithTarget(id.String())
	})
	if err != nil {
		return resp, err
	}
	op := w.Write.Operation
	if resp.ETag, resp.Warnings = w.Result.ETag, w.warnings; op != nil {
		resp.Operation = op.ID
	}
	if w.Stored.ID.IsZero() { // A new resource has no outputs.
		resp.Resource, err = p.toWireWithOutputs(w.Result, op, tv, nil, p.warningsIn(ctx))
	} else {
		resp.Resource, err = p.toWire(ctx, w.Result, op, tv)
	}
	return resp, err
}

// Prepare returns the row that a PUT would store in place of stored, which may be zero. It runs the steps that derive the row from the
// body, and leaves out the later checks. It stores nothing.
func (p *Provider) Prepare(
	ctx context.Context, id core.ID, tv *manifest.TypeVersion, req Request, stored core.Resource, body arm.Put,
) (store.Write, error) {
	w := p.newWrite(id, tv, req, core.VerbPut)
	w.Stored, w.body = stored, body
	err := p.steps.Run(ctx, p.Admitter, w, admission.SystemData, admission.Authorship)
	return w.Write, err
}

// CheckNew applies the schema, the rules and the locks to a new resource in an environment. It reads no stored resource other than
// recipe packs, so its caller needs no right to write.
func (p *Provider) CheckNew(ctx context.Context, id core.ID, tv *manifest.TypeVersion, environment core.Resource, body arm.Put) error {
	w := p.newWrite(id, tv, Request{}, core.VerbPut)
	w.body = body
	w.body.Properties = jsonvalue.Clone(body.Properties)
	if err := cmp.Or(w.checkName(ctx), w.validate(ctx)); err != nil {
		return err
	}

	w.subject = Subject{
		ID: id, Type: tv, Properties: w.body.Properties, SecretParameters: body.SecretParameters, Owner: core.Owner(*body.Owner),
		Placement: Placement{Environment: environment.ID, StoredEnvironment: environment},
	}
	if err := w.seal(ctx); err != nil {
		return err
	}
	return cmp.Or(w.checkRules(ctx), w.storeExisting(ctx))
}

// checkOwnerPresent rejects a write without an owner to a resource that has one. The values would reach the
// owner's namespace, secrets included, and the owner's controller would undo the change.
func checkOwnerPresent(stored core.Resource, owner *arm.Owner) error {
	if stored.Owner.IsZero() || owner != nil && !core.Owner(*owner).IsZero() {
		return nil // If both have an owner, the store compares them.
	}
	o := stored.Owner
	err := core.Errorf(core.CodeNameConflict, "%s belongs to %s %s/%s of cluster %s, which manages it: "+
		"change that object, or use another name", stored.ID, o.Kind, o.Namespace, o.Name, o.Cluster).WithTarget(stored.ID.String())
	err.Info = []core.ErrorInfo{{Type: "owner", Info: o}}
	return err
}

// CheckPlace repeats for a stored resource the checks of its application, its environment and its type.
func (p *Provider) CheckPlace(ctx context.Context, r core.Resource, tv *manifest.TypeVersion, properties map[string]any) error {
	s := Subject{ID: r.ID, Type: tv, Properties: properties, Owner: r.Owner, Home: recipe.HomeOf(r)}
	if err := p.resolveParents(ctx, &s, nil); err != nil {
		return err
	}
	return p.checkPlacement(ctx, s)
}

// resolveParents sets the owner, the application and the environment of a subject.
func (p *Provider) resolveParents(ctx context.Context, s *Subject, owner *arm.Owner) (err error) {
	if owner != nil {
		if s.Owner, err = ParseOwner(*owner); err != nil {
			return err
		}
	}
	s.Cluster = p.Cluster
	s.Placement, err = p.Members.Place(ctx, *s)
	return err
}

func (p *Provider) checkPlacement(ctx context.Context, s Subject) error {
	if RunsRecipe(s.Type, s.Properties) && !HasOptionalRecipe(s.Type.Type, s.Properties) && s.Placement.Environment.IsZero() {
		return core.Errorf(core.CodeInvalidContent, "%s has no environment, so no recipe can be found for it: "+
			"set properties.environment or properties.application, or properties.resourceProvisioning to %q", s.ID, provisioningManual).
			WithTarget("properties.environment")
	}
	if check := p.KindOf(s.Type).Check; check != nil {
		return check(ctx, s)
	}
	return nil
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

// KindOf returns the behavior of a type.
func (p *Provider) KindOf(tv *manifest.TypeVersion) Kind { return p.Kinds[lower(tv.Type)] }

// DriverOf returns what the driver of a resource has declared.
func (p *Provider) DriverOf(id core.ID) Driver { return p.Kinds[lower(id.Type())].Driver }

// onlyResetsState reports whether a patch does nothing but set [recipe.TagResetState].
func onlyResetsState(patch map[string]any) bool {
	tags, _ := patch["tags"].(map[string]any)
	return len(patch) == 1 && len(tags) == 1 && tags[recipe.TagResetState] != nil
}
