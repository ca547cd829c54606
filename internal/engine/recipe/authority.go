package recipe

import (
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// location returns an environment's own cluster and namespace.
func (e *Engine) location(env Environment) extension.Scope {
	return extension.Scope{Extension: "Kubernetes", Cluster: core.ClusterFor("", env.Cluster, e.o.Cluster), Namespace: env.Namespace}
}

// forReading returns the settings with which templates are fetched for an environment.
func (e *Engine) forReading(environment core.Resource) *recipeconfig.Config {
	// Only the location is needed. Without it, a Secret that lacks a namespace is reported when it is read.
	env, _ := ReadEnvironment(context.Background(), environment, NoPacks)
	return e.issuer.ForReading(environment, e.location(env)).Settings()
}

// subject describes the run of a definition that an environment registers.
func (e *Engine) subject(r Request, env Environment, def Definition) authority.Subject {
	s := authority.Subject{
		Resource: r.Resource, Environment: env.resource, Location: e.location(env), Confined: r.Confined, Load: r.Load,
		Code: authority.Code{Name: def.Name, Source: def.Path, Sealed: def.sealed},
	}
	if def.pack != nil {
		s.Code.Pack = *def.pack
	}
	return s
}

// reissue returns the authority of stored code, from the environment that supplied it. The resource may be in another by now.
func (e *Engine) reissue(ctx context.Context, r Request, stored authority.Record) (authority.Authority, error) {
	load := r.Load
	if load == nil {
		load = e.o.Load
	}
	if load == nil {
		load = NoPacks
	}
	environment := r.Environment
	if stored.Environment.IsZero() {
		environment = core.Resource{}
	} else if !environment.ID.Equal(stored.Environment) {
		var err error
		if environment, err = load(ctx, stored.Environment); core.IsCode(err, core.CodeNotFound) {
			environment = core.Resource{}
		} else if err != nil {
			return authority.Authority{}, err
		}
	}
	// An environment whose packs or recipe cannot be read does not count as registering the code.
	env, _ := ReadEnvironment(ctx, environment, load)
	def, _ := env.Lookup(r.Resource.ID.Type(), stored.Recipe, e.o.Canonical)
	r.Resource.Environment = environment.ID
	return e.issuer.ForStored(ctx, e.subject(r, env, def.runBy(r.Resource.ID)), stored)
}
