package recipe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
)

// This file finds the resource that a Recipe continues, and decides whether the Recipe may ask for it.

// resourceID returns the id of the resource that a Recipe has or waits for. It is zero if the spec is invalid.
func resourceID(recipe *radapp.Recipe, cluster string) core.ID {
	name := recipe.Name
	switch continues := recipe.Spec.Continues; {
	case continues != "" && continues != recipe.Status.Continues:
		name = continues
	case recipe.Status.ContinuedResource != "":
		name = recipe.Status.ContinuedResource
	}

	if !strings.HasPrefix(name, "/") {
		return reference(recipe, cluster).ResourceID(recipe.Spec.Type, name)
	}
	if id, err := core.ParseID(name); err == nil && id.IsResource() {
		return id
	}
	return core.ID{}
}

func (p *pass) resourceID() core.ID { return resourceID(p.recipe, p.r.Cluster) }

// findPredecessor records which resource the Recipe continues. It does so once for each value of spec.continues, because the names
// of Recipes may be used again.
func (p *pass) findPredecessor(ctx context.Context) error {
	continues, status := p.recipe.Spec.Continues, &p.recipe.Status
	hasResource := p.record.Resource != "" || status.ContinuedResource != ""
	if continues == status.Continues && hasResource {
		return nil
	}

	id, err := p.lookUpPredecessor(ctx)
	if err != nil {
		return err
	}
	if id.IsZero() && continues != "" {
		return p.predecessorNotFound(continues)
	}

	status.Continues, status.ContinuedResource = continues, id.String()
	own := reference(p.recipe, p.r.Cluster).ResourceID(p.recipe.Spec.Type, p.recipe.Name)
	if id.IsZero() || (continues == "" && id.Scope().Equal(own.Scope()) && strings.EqualFold(id.Name(), own.Name())) {
		status.ContinuedResource = ""
	}
	return nil
}

// lookUpPredecessor returns the resource that the Recipe continues, or zero.
func (p *pass) lookUpPredecessor(ctx context.Context) (none core.ID, _ error) {
	continues := p.recipe.Spec.Continues
	if strings.Contains(continues, "/") {
		if id := p.resourceID(); !id.IsZero() && strings.HasPrefix(continues, "/") {
			return id, nil
		}
		return none, &stalledError{radapp.ReasonInvalidSpec, fmt.Sprintf(
			"spec.continues is %.300q; use the name of a Recipe of this namespace, or the name or the id of a resource", continues)}
	}

	present := cmp.Or(p.record.Requested, p.record.Resource, continuationOf(p.recipe).Resource)
	if fieldRemoved := continues == "" && present != ""; fieldRemoved {
		if p.takeoverWasRefused() {
			return none, nil
		}
		return core.ParseID(present)
	}

	peers, err := p.peers(ctx)
	if err != nil {
		return none, err
	}
	if peer := predecessorAmong(peers, p.recipe); peer != nil {
		return resourceID(peer, p.r.Cluster), nil
	}

	id := p.resourceID()
	if id.IsZero() || continues == "" {
		return none, nil
	}
	t, err := p.resourceType(ctx)
	if err != nil {
		return none, err
	}
	all, err := p.r.Server.List(ctx, id.Scope().String()+"/providers/"+p.recipe.Spec.Type, t.APIVersion)
	if err != nil && !core.IsCode(err, core.CodeNotFound) && !core.IsCode(err, core.CodeForbidden) {
		return none, err
	}
	if found := resourceAmong(all, p.recipe, p.r.Cluster); found != nil {
		return id.Scope().Resource(p.recipe.Spec.Type, found.Name), nil
	}
	if returns, err := p.dataReturnsTo(ctx, id); !returns {
		return none, err
	}
	return id, nil
}

// dataReturnsTo reports whether a deleted resource of this namespace gets its data back when it is written again.
func (p *pass) dataReturnsTo(ctx context.Context, id core.ID) (bool, error) {
	earlier, err := p.r.Server.Placements(ctx, id.Type(), id.Name())
	return slices.ContainsFunc(earlier, func(e arm.Placement) bool { return strings.EqualFold(e.ReturnsTo, id.Scope().String()) }), err
}

// takeoverWasRefused reports whether the server has never let the Recipe have the resource in its record.
func (p *pass) takeoverWasRefused() bool {
	refusals := []core.Code{core.CodeForbidden, core.CodeNameConflict, core.CodeMoveRefused}
	return p.record.AppliedHash == "" && p.record.Failure != nil && slices.Contains(refusals, p.record.Failure.Code)
}

// predecessorAmong returns the Recipe whose resource another one continues, or nil. After a rollback, that is its former successor.
func predecessorAmong(peers []*radapp.Recipe, recipe *radapp.Recipe) (found *radapp.Recipe) {
	for _, peer := range peers {
		rollsBack := peer.Spec.Continues == recipe.Name && peer.Status.ContinuedResource != "" && recipe.Status.Resource == "" &&
			peer.Spec.Type == recipe.Spec.Type && peer.Spec.Environment == recipe.Spec.Environment &&
			peer.Spec.Application == recipe.Spec.Application

		if peer.Name == recipe.Spec.Continues {
			return peer
		} else if rollsBack {
			found = peer
		}
	}
	return found
}

// resourceAmong returns the resource of a group that a Recipe continues, or nil. Its predecessor no longer exists.
func resourceAmong(all []arm.Resource, recipe *radapp.Recipe, cluster string) *arm.Resource {
	continuedBy := func(r arm.Resource, name string) bool {
		return isPeer(r.Owner, recipe, cluster) && r.Owner.Name == name && !strings.EqualFold(r.Name, name)
	}
	continues, unpaired := recipe.Spec.Continues, recipe.Status.Resource == ""

	for _, matches := range []func(arm.Resource) bool{
		// The predecessor was a successor itself.
		func(r arm.Resource) bool { return continues != recipe.Name && continuedBy(r, continues) },
		func(r arm.Resource) bool { return strings.EqualFold(r.Name, continues) },
		// The Recipe was deleted under Retain, and is installed again.
		func(r arm.Resource) bool { return unpaired && continuedBy(r, recipe.Name) },
	} {
		if i := slices.IndexFunc(all, matches); i >= 0 {
			return &all[i]
		}
	}
	return nil
}

// isPeer reports whether an owner, which may be nil, is a Recipe in the namespace of another.
func isPeer(o *arm.Owner, recipe *radapp.Recipe, cluster string) bool {
	return o != nil && o.Kind == Kind && o.Namespace == recipe.Namespace && core.SameCluster(o.Cluster, cluster)
}

func (p *pass) predecessorNotFound(name string) error {
	p.requeueAfter = p.r.MaxRetry // The resource may return under an id that the Recipe does not know.

	// Without the group, the command would prefer a namesake in the user's current environment, and replace its data.
	entry := name
	if group := p.resourceID().Group(); group != "" {
		entry += " -g " + group
	}
	return &stalledError{radapp.ReasonPredecessorNotFound, fmt.Sprintf(
		"this Recipe continues %.300q, which does not exist or is not visible to this namespace, so nothing was provisioned. "+
			"If it was deleted, run `radial recovery undelete %.400s` (see `radial recovery list`), and this Recipe takes it over. "+
			"A resource of another group needs its id in spec.continues. For a new, empty resource, remove that field", name, entry)}
}

// hasType reports whether a resource has a type or an alias of it. Only the server knows the aliases.
func (p *pass) hasType(ctx context.Context, id core.ID, t client.Type) (bool, error) {
	if strings.EqualFold(id.Type(), t.Name) {
		return true, nil
	}

	var canonical []string
	for _, spelling := range []core.ID{id.Scope().Resource(t.Name, id.Name()), id} {
		live, _, err := p.r.Server.Get(ctx, spelling, t.APIVersion)
		if core.IsCode(err, core.CodeNotFound) {
			return false, nil
		} else if err != nil {
			return false, err
		}
		canonical = append(canonical, live.ID)
	}
	return canonical[0] == canonical[1], nil
}

// continuedParents returns the parents of the continued resource, unless the spec asks for others or the resource is not free.
func (p *pass) continuedParents(ctx context.Context, asked pairing.Parents) (pairing.Parents, error) {
	id, spec := p.resourceID(), p.recipe.Spec
	differs := func(field, value string) error {
		return &stalledError{radapp.ReasonInvalidSpec, fmt.Sprintf(
			"this Recipe continues %s, whose %s is %q and cannot change; correct spec.%[2]s", id, field, value)}
	}

	t, err := p.resourceType(ctx)
	if err != nil {
		return asked, err
	}
	if same, err := p.hasType(ctx, id, t); !same {
		return asked, cmp.Or(err, differs("type", id.Type()))
	}

	environment, application := p.recipe.Status.Environment, p.recipe.Status.Application
	live, _, err := p.r.Server.Get(ctx, id, t.APIVersion)
	switch {
	case err == nil:
		environment, application = core.StringAt(live.Properties, "environment"), core.StringAt(live.Properties, "application")
	case core.IsCode(err, core.CodeForbidden):
		return asked, &waitingError{reason: radapp.ReasonEnvironmentRefused, message: err.Error(), after: p.r.MaxRetry, failed: true}
	case !core.IsCode(err, core.CodeNotFound):
		return asked, err
	case p.isTakingOver():
		if p.predecessorReturns, err = p.dataReturnsTo(ctx, id); !p.predecessorReturns || !id.Scope().Equal(asked.Group) {
			return asked, cmp.Or(err, p.predecessorNotFound(id.Name()))
		}
		application = asked.Application.String()
	}

	kept := asked
	kept.Group = id.Scope()
	kept.Application, _ = core.ParseID(application) // It is zero for a resource without one.
	switch {
	case environment != "" && !strings.EqualFold(environment, asked.Environment.String()): // The server checks an inherited one.
		return asked, differs("environment", environment)
	case spec.Application != "" && !strings.EqualFold(spec.Application, application) &&
		!strings.EqualFold(spec.Application, kept.Application.Name()):
		return asked, differs("application", application)
	case live == nil || live.Owner == nil || live.Owner.UID == string(p.recipe.UID):
		return kept, nil
	case !isPeer(live.Owner, p.recipe, p.r.Cluster):
		return asked, &stalledError{radapp.ReasonNameConflict, fmt.Sprintf(
			"%s does not belong to a Recipe of this namespace, so this Recipe cannot continue it; correct spec.continues", id)}
	}

	gone, err := p.r.runner.OwnerGone(ctx, *live.Owner)
	if err == nil && !gone {
		err = p.waitForHandover(live.Owner.Name)
	}
	return kept, err
}
