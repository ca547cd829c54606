package authority

import (
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// Issuer creates the authority of every run. Without a Policy it allows nothing.
type Issuer struct {
	Policy Policy
	// Settings reads the settings of environments. If it is nil, they have none.
	Settings *recipeconfig.Reader
	// Clouds gives runs the cloud identities of their environments. If it is nil, they have none.
	Clouds cloudauth.Broker
}

// Subject describes the run for which an authority is requested.
type Subject struct {
	// Resource is the resource on whose behalf the run acts.
	Resource core.Resource
	// Environment supplies the settings, and Location is its own cluster and namespace.
	Environment core.Resource
	Location    extension.Scope
	// Code is the recipe that the environment registers for the resource.
	Code Code
	// Confined denies root's rights even if only root has written the stored inputs of the run.
	Confined bool
	// Load reads a resource as the run sees it. If it is nil, the policy reads the store.
	Load func(context.Context, core.ID) (core.Resource, error)
}

// Code is the registration of a recipe.
type Code struct {
	Name, Source string
	// Pack is the recipe pack that has the registration, or zero if the environment has it.
	Pack core.Resource
	// Sealed means that the pack gives the recipe a sealed parameter.
	Sealed bool
}

var errNoPolicy = core.Errorf(core.CodeForbidden, "no recipe can run, because this program has no policy that authorizes it")

// ForReading returns the authority to fetch templates with the logins of an environment. It has no rights in clusters.
func (i Issuer) ForReading(environment core.Resource, location extension.Scope) Authority {
	config := i.Settings.For(i.Policy, environment, location)
	config.SetClouds(i.Clouds)
	return Authority{policy: i.Policy, environment: environment, config: config}
}

// ForRun returns the authority to apply or preview the recipe that an environment registers now.
func (i Issuer) ForRun(ctx context.Context, s Subject) (Authority, error) {
	if i.Policy == nil {
		return Authority{}, errNoPolicy
	}
	rights, err := i.Policy.ForRecipe(ctx, s)
	if err != nil {
		return Authority{}, err
	}
	a, created := i.ForReading(s.Environment, s.Location), s.Environment.SystemData
	a.guard, a.record = rights.Guard, Record{
		Environment: s.Environment.ID, Created: created.CreatedAt, Creator: created.CreatedBy, Recipe: s.Code.Name, Source: s.Code.Source,
		Trusted: i.Policy.Trusts(s.Environment) && i.Policy.Trusts(s.Code.Pack),
		Root:    rights.Guard == extension.Unrestricted, Namespaces: rights.Namespaces,
	}
	a.clouds = &clouds{broker: i.Clouds, policy: i.Policy, environment: s.Environment, pack: s.Code.Pack}
	if a.config.SetPack(s.Code.Pack); s.Code.Sealed {
		a.record.Links = []core.ID{s.Code.Pack.ID}
	}
	if err := a.checkLinks(ctx, a.record); err != nil {
		return Authority{}, err
	}
	return a, nil
}

// ForStored returns the authority to run code that was stored with a record. The environment of the subject must be the
// one that the record names, or zero if that no longer exists. The result allows only what the code was allowed then and
// is still allowed now.
func (i Issuer) ForStored(ctx context.Context, s Subject, r Record) (Authority, error) {
	if i.Policy == nil {
		return Authority{}, errNoPolicy
	}
	a := i.ForReading(s.Environment, s.Location)
	registered := s.Code.Source != "" && s.Code.Source == r.Source
	if registered {
		a.config.SetPack(s.Code.Pack)
	}
	if r.Assumed {
		r = r.assume(i.Policy, s, registered)
	}
	same := r.isOf(s.Environment) || registered && a.continues(r) || i.Policy == Unconfined
	if s.Environment.ID.IsZero() || !s.Environment.ID.Equal(r.Environment) || !same {
		return i.withoutEnvironment(r), nil
	}
	if err := a.checkLinks(ctx, r); err != nil {
		return Authority{}, err
	}
	s.Confined = s.Confined || !r.Root
	rights, err := i.Policy.ForRecipe(ctx, s)
	if err != nil {
		return Authority{}, err
	}
	a.record, a.guard, a.disowned = r, rights.Guard, !r.Trusted && !registered && i.Policy != Unconfined
	a.clouds = &clouds{broker: i.Clouds, policy: i.Policy, environment: s.Environment, stored: true, earlier: r.Clouds}
	if registered {
		a.clouds.pack = s.Code.Pack
	}
	if r.Namespaces != nil && i.Policy != Unconfined {
		a.guard = &narrowed{r.Namespaces, a.guard}
	}
	return a, nil
}

// withoutEnvironment returns the authority of stored code whose environment is gone.
func (i Issuer) withoutEnvironment(r Record) Authority {
	none := &clouds{stored: true, earlier: r.Clouds}
	if i.Policy == Unconfined {
		return Authority{policy: i.Policy, record: r, clouds: none, guard: extension.Unrestricted}
	}
	return Authority{policy: i.Policy, record: r, clouds: none, guard: extension.Refuse(core.Errorf(core.CodeForbidden,
		"the environment %s that supplied this recipe was deleted or replaced: have its creator or root create it with the recipe %q (%s), "+
			"and repeat the request", r.Environment, r.Recipe, r.Source))}
}
