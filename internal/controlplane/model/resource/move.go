package resource

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// A move is a write that changes the environment or the application of a stored resource, or the namespace or Azure scope of
// its recipe's outputs. The recipe then runs elsewhere and its earlier outputs are deleted, so a request must ask for it.

// position is where a resource is.
type position struct {
	environment, application core.ID
	// location is as in [Inputs]. It is set only in a move that changes nothing else.
	location string
	// home is as in [Status].
	home core.Namespace
}

func positionOf(r core.Resource) position {
	return position{environment: r.Environment, application: r.Application, home: recipe.HomeOf(r)}
}

// move is a change of position. The zero value changes nothing.
type move struct{ from, to position }

func (m move) changesMembership() bool {
	return !m.from.environment.Equal(m.to.environment) || !m.from.application.Equal(m.to.application)
}

// onlyJoins reports whether a move takes a resource out of neither an environment nor an application.
func (m move) onlyJoins() bool {
	return (m.from.environment.IsZero() || m.from.environment.Equal(m.to.environment)) &&
		(m.from.application.IsZero() || m.from.application.Equal(m.to.application))
}

func (m move) changesLocation() bool { return m.from.location != m.to.location }

// follows reports whether every change of a move leads to the position of leader.
func (m move) follows(leader position) bool {
	return (m.to.environment.Equal(m.from.environment) || m.to.environment.Equal(leader.environment)) &&
		(m.to.application.Equal(m.from.application) || m.to.application.Equal(leader.application))
}

// parentReader reads an environment or an application. It returns nil if that is missing or not known.
type parentReader func(ctx context.Context, id core.ID) (*core.Resource, error)

// storedParent is the [parentReader] of the store.
func (p *Provider) storedParent(ctx context.Context, id core.ID) (*core.Resource, error) {
	r, _, err := p.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return nil, nil
	}
	return &r, err
}

// findMove returns the move of a stored resource that a write to a position makes. runs reports whether the written
// resource has a recipe.
func (p *Provider) findMove(ctx context.Context, stored core.Resource, to position, runs bool, read parentReader) (move, error) {
	m := move{positionOf(stored), to}
	if m.changesMembership() && m.onlyJoins() { // Without objects, there is nothing to lose.
		outputs, err := p.Store.Outputs(ctx, stored.ID)
		if err != nil || !slices.ContainsFunc(outputs, IsManaged) {
			return move{to, to}, err
		}
	}
	if m.changesMembership() || !runs || !stored.Owner.IsZero() { // The outputs of an owned resource are in its owner's namespace.
		return m, nil
	}
	status, err := ReadStatus(stored)
	if err != nil || status.Inputs == nil || status.Inputs.Location == "" {
		return m, err
	}
	location, err := p.locate(ctx, to, read)
	if err != nil || location == "" || location == status.Inputs.Location {
		return m, err
	}
	outputs, err := p.Store.Outputs(ctx, stored.ID)
	if slices.ContainsFunc(outputs, func(o core.Output) bool { return o.Managed && o.State == core.OutputCreated }) {
		m.from.location, m.to.location = status.Inputs.Location, location
	}
	return m, err
}

// locate returns the location of the outputs of a resource without an owner. It is empty if it is not known, and if no
// recipe would run.
func (p *Provider) locate(ctx context.Context, at position, read parentReader) (string, error) {
	environment, err := read(ctx, at.environment)
	if environment == nil || err != nil {
		return "", err
	}
	var application *core.Resource
	if !at.application.IsZero() {
		if application, err = read(ctx, at.application); application == nil || err != nil {
			return "", err
		}
	}
	if env, err := recipe.ReadEnvironment(ctx, *environment, recipe.NoPacks); err == nil && !env.Simulated {
		if scope, err := env.Scope(core.Owner{}, at.home, application, "", p.Cluster); err == nil {
			return recipe.Location(scope), nil
		}
	}
	return "", nil // The run reports what is wrong with the environment.
}

// checkMove rejects a write that would move a resource without asking for it. Otherwise it records in next whether the
// resources inside its recipe may move too.
func (p *Provider) checkMove(ctx context.Context, req Request, stored core.Resource, next *core.Resource, runs bool) error {
	if stored.ID.IsZero() {
		return nil
	}
	if req.Move || req.relocates || (move{positionOf(stored), positionOf(*next)}).changesMembership() {
		if err := releaseAzureScope(next); err != nil {
			return err
		}
	}
	if !next.Owner.IsZero() {
		return nil // Editing the owner asks for a move.
	}
	m, err := p.findMove(ctx, stored, positionOf(*next), runs, p.storedParent)
	if err != nil {
		return err
	}
	if !req.allows(m) {
		return req.refuseMove(stored.ID, m)
	}
	status, err := ReadStatus(*next)
	if moving := runs && (req.Move || m.changesLocation() || req.Retry && status.Moving); err == nil && moving != status.Moving {
		status.Moving = moving
		next.Status, err = status.Encode()
	}
	return err
}

// releaseAzureScope lets the next run of a resource use whichever scope in Azure its environment has.
func releaseAzureScope(r *core.Resource) error {
	status, err := ReadStatus(*r)
	if err != nil || status.Inputs == nil || status.Inputs.Azure == "" {
		return err
	}
	status.Inputs.Azure = ""
	r.Status, err = status.Encode()
	return err
}

// allows reports whether a request may make a move.
func (req Request) allows(m move) bool {
	switch {
	case req.Move:
		return true
	case m.changesMembership():
		return req.leader != nil && m.follows(*req.leader)
	}
	return !m.changesLocation() || req.relocates
}

// refuseMove returns the error for a move that the request has not asked for.
func (req Request) refuseMove(id core.ID, m move) error {
	const flag = "--move (in the API, ?move=true)"
	advice := "To keep both, use another name or a resource group of its own (-g). To move it, use " + flag
	switch {
	case m.changesLocation():
		advice = "To keep them, restore the namespace of its environment or application. To move them, use " + flag +
			", or run `radial resource reconcile " + id.Name() + " -g " + id.Group() + " --move`"
	case req.leader != nil:
		advice = "Correct the recipe that contains it, or write the recipe's resource with " + flag
	case m.from.environment.Equal(m.to.environment):
		advice += ". Two applications whose containers have equal names also need a namespace each (the extension kubernetesNamespace)"
	}
	return core.Errorf(core.CodeMoveRefused, "%s already exists, and this request would move it %s, which can delete its objects and "+
		"their data. %s", id, m.describe(req.Visible), advice).WithTarget(id.String())
}

// describe returns "from … to …". It names only the applications and environments that are visible.
func (m move) describe(visible func(core.ID) bool) string {
	shows := func(id core.ID) bool { return id.IsZero() || visible != nil && visible(id) }
	if !m.changesLocation() {
		return "from " + m.from.describe(m.to, shows) + " to " + m.to.describe(m.from, shows)
	}
	if shows(m.to.environment) && shows(m.to.application) {
		return fmt.Sprintf("from namespace %s to namespace %s", m.from.location, m.to.location)
	}
	return "to another namespace"
}

// describe names the application and the environment of a position, in a way that tells them from those of other.
func (at position) describe(other position, shows func(core.ID) bool) string {
	name := func(noun string, id, other core.ID) string {
		switch {
		case id.IsZero():
			return "no " + noun
		case !shows(id):
			return "an " + noun + " that you may not read"
		case !id.Equal(other) && strings.EqualFold(id.Name(), other.Name()):
			return noun + " " + id.String()
		}
		return fmt.Sprintf("%s %q", noun, id.Name())
	}
	environment := name("environment", at.environment, other.environment)
	if at.application.IsZero() && other.application.IsZero() {
		return environment
	}
	return name("application", at.application, other.application) + " in " + environment
}
