// Package authoritytest creates authorities for tests that call a driver without the recipe engine.
package authoritytest

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// For returns the authority of a run that has the settings of an environment, and one guard for all objects and Secrets.
func For(
	tb testing.TB, settings *recipeconfig.Reader, environment core.Resource, location extension.Scope, guard extension.Guard,
) authority.Authority {
	tb.Helper()
	return WithClouds(tb, nil, settings, environment, location, guard)
}

// WithClouds is [For] with the cloud identities that a broker gives the environment.
func WithClouds(
	tb testing.TB, clouds cloudauth.Broker, settings *recipeconfig.Reader, environment core.Resource, location extension.Scope,
	guard extension.Guard,
) authority.Authority {
	tb.Helper()
	issuer := authority.Issuer{Policy: guarded{authority.Unconfined, guard}, Settings: settings, Clouds: clouds}
	a, err := issuer.ForRun(tb.Context(), authority.Subject{Environment: environment, Location: location})
	if err != nil {
		tb.Fatal(err)
	}
	return a
}

// Reissue returns the function with which a deletion gives all stored code the authority a.
func Reissue(a authority.Authority) func(context.Context, authority.Record) (authority.Authority, error) {
	return func(context.Context, authority.Record) (authority.Authority, error) { return a, nil }
}

type guarded struct {
	authority.Policy
	guard extension.Guard
}

func (p guarded) ForRecipe(context.Context, authority.Subject) (authority.Rights, error) {
	return authority.Rights{Guard: p.guard}, nil
}

func (p guarded) ForSecret(context.Context, core.Resource, core.Resource) (extension.Guard, error) {
	return p.guard, nil
}

// InClouds returns a run with its user's own credentials in clusters, and the cloud identities of a source.
func InClouds(source cloudauth.Source) execution.Context {
	x := execution.Local
	x.Authority = authority.ForCaller(func(_ context.Context, s extension.Scope) (extension.Scope, error) {
		return cloudauth.Attach(s, source), nil
	})
	return x
}

// Bound returns a run with its user's own credentials, within a plan.
func Bound(tb testing.TB, b plancheck.Checker) execution.Context {
	ctx, _ := redact.With(tb.Context())
	return execution.New(ctx, authority.Own, b)
}
