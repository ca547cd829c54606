package resource

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// PlannedWrite is a write of a deployment, as far as it is known before the deployment starts.
type PlannedWrite struct {
	ID   core.ID
	Body map[string]any
	// Unknown lists the JSON pointers of the values that Body lacks.
	Unknown []string
	Patch   bool
}

// knows reports whether the properties with the given names are known entirely.
func (w PlannedWrite) knows(names ...string) bool {
	return !slices.ContainsFunc(w.Unknown, func(unknown string) bool {
		unknown = lower(unknown) + "/"
		return slices.ContainsFunc(names, func(name string) bool {
			property := "/properties/" + lower(name) + "/"
			return strings.HasPrefix(property, unknown) || strings.HasPrefix(unknown, property)
		})
	})
}

// plannedResource is a resource before and after a planned write.
type plannedResource struct {
	PlannedWrite
	// stored is zero for a new resource.
	stored     core.Resource
	tags       map[string]string
	properties map[string]any
}

// movePlan holds the resources that a deployment writes, by key.
type movePlan struct {
	provider  *Provider
	resources map[string]*plannedResource
}

// CheckMoves finds the moves that a set of writes would make, and returns a sentence about each by the key of its
// resource. It fails if one would be refused, or if a write collides with another resource. A value that is not known counts as
// unchanged: the write itself is checked again.
func (a *API) CheckMoves(ctx context.Context, writes []PlannedWrite) (map[string]string, error) {
	plan, ordered := movePlan{a.provider, map[string]*plannedResource{}}, []*plannedResource{}
	for _, w := range writes {
		r, err := plan.add(ctx, w)
		if err != nil {
			return nil, err
		}
		if r != nil {
			ordered = append(ordered, r)
		}
	}
	moves := map[string]string{}
	var refusals []core.Error
	for _, r := range ordered {
		switch text, err := a.checkPlannedMove(ctx, plan, r); {
		case core.IsCode(err, core.CodeMoveRefused):
			refusals = append(refusals, *core.AsError(err))
		case err != nil:
			return nil, err
		case text != "":
			moves[r.ID.Key()] = text
		}
	}
	switch len(refusals) {
	case 0:
		return moves, nil
	case 1:
		return nil, &refusals[0]
	}
	return nil, core.Errorf(core.CodeMoveRefused, "%d resources would move; the first: %s", len(refusals), refusals[0].Message).
		WithTarget(refusals[0].Target).WithDetails(refusals...)
}

// checkPlannedMove describes the move of one resource, or returns "" if it stays.
func (a *API) checkPlannedMove(ctx context.Context, plan movePlan, r *plannedResource) (string, error) {
	if err := a.checkCollision(ctx, plan, r); err != nil || r.stored.ID.IsZero() {
		return "", err
	}
	to, err := plan.positionAfter(ctx, r)
	if err != nil {
		return "", err
	}
	_, builtin := recipe.ForManual(r.stored.ID.Type(), r.properties)
	runs := builtin || r.knows(propProvisioning) && r.properties[propProvisioning] != provisioningManual
	m, err := a.provider.findMove(ctx, r.stored, to, runs, plan.parent)
	if err != nil || !m.changesMembership() && !m.changesLocation() {
		return "", err
	}
	// A caller who may not write the resource must learn nothing about it.
	if err := a.opts.Allow(ctx, AccessWrite, r.ID, nil); core.IsCode(err, core.CodeForbidden) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	if err := checkOwnerPresent(r.stored, nil); err != nil {
		return "", err
	}
	req := a.request(ctx, r.ID, "")
	if !req.allows(m) {
		return "", req.refuseMove(r.stored.ID, m)
	}
	if plan.resources[to.environment.Key()] == nil && !r.Patch && !slices.ContainsFunc(r.Unknown, isTagPointer) {
		next := r.stored
		next.Environment, next.Tags = to.environment, r.tags
		err = a.provider.checkRetention(ctx, r.stored, next)
	}
	return "it moves " + m.describe(req.Visible), err
}

func isTagPointer(pointer string) bool { return strings.HasPrefix(lower(pointer), "/tags") }

// add adds a write to the plan. It returns nil for an invalid write, which the deployment reports itself.
func (plan movePlan) add(ctx context.Context, w PlannedWrite) (*plannedResource, error) {
	w.ID = plan.provider.CanonicalID(w.ID)
	stored, _, err := plan.provider.Store.Get(ctx, w.ID)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return nil, err
	}
	put, invalid := decodePut(w.ID, w.Body)
	if invalid != nil {
		return nil, nil
	}
	r := &plannedResource{PlannedWrite: w, stored: stored, tags: put.Tags, properties: put.Properties}
	if w.Patch {
		before, err := jsonvalue.Decode(stored.Properties)
		if err != nil {
			return nil, err
		}
		r.properties, _ = jsonvalue.MergePatch(before, put.Properties).(map[string]any)
	}
	plan.resources[w.ID.Key()] = r
	return r, nil
}

// reference returns the ID in a property of r, which is zero if the property is not set.
func (plan movePlan) reference(r *plannedResource, name string) (id core.ID, known bool) {
	v := r.properties[name]
	if v == nil || v == "" {
		return id, r.knows(name)
	}
	text, _ := v.(string)
	id, err := core.ParseID(text)
	return plan.provider.CanonicalID(id), err == nil
}

// positionAfter predicts what [Membership] will decide once the application of r has been written.
func (plan movePlan) positionAfter(ctx context.Context, r *plannedResource) (position, error) {
	to := positionOf(r.stored)
	application, hasApplication := plan.reference(r, "application")
	if hasApplication {
		to.application = application
	}
	environment, known := plan.reference(r, "environment")
	if known && environment.IsZero() {
		switch planned := plan.resources[application.Key()]; {
		case !hasApplication:
			known = false
		case application.IsZero():
		case planned != nil:
			environment, known = plan.reference(planned, "environment")
		default:
			stored, err := plan.provider.storedParent(ctx, application)
			if stored == nil || err != nil {
				return to, err
			}
			environment = stored.Environment
		}
	}
	if known {
		to.environment = environment
	}
	return to, nil
}

// parent is the [parentReader] that sees the planned writes.
func (plan movePlan) parent(ctx context.Context, id core.ID) (*core.Resource, error) {
	r := plan.resources[id.Key()]
	if r == nil {
		return plan.provider.storedParent(ctx, id)
	}
	if core.IsEnvironment(id.Type()) && !r.knows("compute", "providers", "simulated") || !r.knows("extensions") {
		return nil, nil
	}
	raw, err := jsonvalue.Encode(r.properties)
	return &core.Resource{ID: r.ID, Properties: raw}, err
}
