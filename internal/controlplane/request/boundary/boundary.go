// Package boundary keeps the effects of a request inside the environment that its user has chosen. It guards against mistakes and
// grants nothing: a request without a boundary may change whatever its caller's roles allow.
package boundary

import (
	"bytes"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/store"
)

// Boundary says in which environments a request may change something. The zero value allows all.
type Boundary struct {
	// Chosen is the environment that the request names.
	Chosen core.ID `json:"chosen"`
	// Also lists those that its template declares, or that it asks to move out of.
	Also []core.ID `json:"also,omitempty"`
	// Journal is a deployment or a stack. The environments that it has written are inside too, since only a run may know their names.
	Journal core.ID `json:"-"`
}

// Parse returns the boundary in the header of a request.
func Parse(header http.Header) (Boundary, error) {
	values := header.Values(arm.HeaderEnvironment)
	if len(values) == 0 {
		return Boundary{}, nil
	}

	id, err := core.ParseID(values[0])
	if err != nil || len(values) > 1 || core.CheckIDLength(values[0]) != nil || !id.IsResource() || !core.IsEnvironment(id.Type()) {
		return Boundary{}, core.Errorf(core.CodeBadRequest, "the header %s must have the id of one environment", arm.HeaderEnvironment)
	}
	return Boundary{Chosen: id}, nil
}

type contextKey struct{}

// With returns a context whose changes must stay inside b.
func With(ctx context.Context, b Boundary) context.Context {
	return context.WithValue(ctx, contextKey{}, b)
}

// From returns the boundary of a context.
func From(ctx context.Context) Boundary {
	b, _ := ctx.Value(contextKey{}).(Boundary)
	return b
}

// IsZero reports whether b allows every environment.
func (b Boundary) IsZero() bool { return b.Chosen.IsZero() }

// Store is the part of [store.Store] that the checks read.
type Store interface {
	Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error)
	Outputs(ctx context.Context, id core.ID) ([]core.Output, error)
	Dependents(ctx context.Context, q store.DependentsQuery) (store.Dependents, error)
}

const advice = "--all-environments (in the API, omit the header " + arm.HeaderEnvironment + ")"

// Check refuses a change of resources if one is outside. It reads only their ids and their environments. A recipe pack or a settings
// resource is in every environment that uses it.
func (b Boundary) Check(ctx context.Context, s Store, resources ...core.Resource) error {
	if b.IsZero() {
		return nil
	}

	for _, r := range resources {
		var err error
		switch {
		case isShared(r.ID):
			err = b.checkUsers(ctx, s, r.ID)
		case core.IsEnvironment(r.ID.Type()):
			err = b.checkMember(ctx, s, r.ID, r.ID)
		case !r.Environment.IsZero():
			err = b.checkMember(ctx, s, r.ID, r.Environment)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CheckStored is [Boundary.Check] for those of some resources that exist.
func (b Boundary) CheckStored(ctx context.Context, s Store, ids ...core.ID) error {
	if b.IsZero() {
		return nil
	}

	for _, id := range ids {
		r, _, err := s.Get(ctx, id)
		if err == nil {
			err = b.Check(ctx, s, r)
		}
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
	}
	return nil
}

// CheckPending is [Boundary.Check] for a write or a deletion. A write that takes a resource out of another environment has asked
// for that move, or an earlier step has refused it.
func (b Boundary) CheckPending(ctx context.Context, s Store, c admission.Pending) error {
	r := c.Resource()
	if c.Write != nil && isShared(r.ID) && bytes.Equal(r.Properties, c.Stored.Properties) {
		return nil
	}
	return b.Check(ctx, s, r)
}

func isShared(id core.ID) bool { return recipe.IsPack(id.Type()) || recipeconfig.IsSettings(id.Type()) }

func (b Boundary) checkMember(ctx context.Context, s Store, id, environment core.ID) error {
	if inside, err := b.contains(ctx, s, environment); inside || err != nil {
		return err
	}

	other := environment.Name()
	if strings.EqualFold(other, b.Chosen.Name()) {
		other = environment.String()
	}
	return core.Errorf(core.CodeOutsideEnvironment, "the request is for environment %s, but would change %s (%s) in environment %s. "+
		"If you mean that, use "+advice, b.Chosen.Name(), id.Name(), id.Type(), other).WithTarget(id.String())
}

// checkUsers names none of the other environments, because they may be those of other tenants.
func (b Boundary) checkUsers(ctx context.Context, s Store, shared core.ID) error {
	users, err := s.Dependents(ctx, store.DependentsQuery{Of: shared})
	if err != nil {
		return err
	}

	for _, user := range users.IDs {
		if !core.IsEnvironment(user.Type()) {
			continue
		}
		inside, err := b.contains(ctx, s, user)
		if err != nil {
			return err
		}
		if !inside {
			return core.Errorf(core.CodeOutsideEnvironment, "the request is for environment %s, but would change %s (%s), which other "+
				"environments use too. To change it for all of them, use "+advice, b.Chosen.Name(), shared.Name(), shared.Type()).
				WithTarget(shared.String())
		}
	}
	return nil
}

func (b Boundary) contains(ctx context.Context, s Store, environment core.ID) (bool, error) {
	if b.Chosen.Equal(environment) || slices.ContainsFunc(b.Also, environment.Equal) {
		return true, nil
	}
	if b.Journal.IsZero() {
		return false, nil
	}

	journal, err := s.Outputs(ctx, b.Journal)
	return slices.ContainsFunc(journal, func(o core.Output) bool { return o.ID.Equal(environment) }), err
}
