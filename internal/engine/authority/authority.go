// Package authority defines what one run may use: the settings, logins, state backend and cloud identities of one environment, and
// its rights in clusters. Only an [Issuer] creates the [Authority] of a recipe, and drivers have no other way to any of these.
// docs/development/decisions/0036-authority.md gives the reasons.
package authority

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// Authority is what one run may use. The zero value has no settings and is refused every object of a cluster. An
// Authority caches what it reads, so it must not outlive its run. It is safe for concurrent use.
type Authority struct {
	policy      Policy
	environment core.Resource
	record      Record
	guard       extension.Guard
	// clouds is nil if the authority is not that of a run.
	clouds *clouds
	// config is nil without an environment.
	config *recipeconfig.Config
	// disowned is true for stored code that its environment no longer vouches for. Such code gets no current secrets.
	disowned bool
	// admit, if set, gives each scope its guard and its identities, in place of guard and clouds.
	admit Admit
}

// Guard returns the guard for the objects of clusters.
func (a Authority) Guard() extension.Guard { return a.guard }

// Settings returns the settings and logins that the code may be given, or nil if there are none.
func (a Authority) Settings() *recipeconfig.Config {
	if a.disowned {
		return nil
	}
	return a.config
}

// Backend returns the backend in which the environment now stores Terraform state. The code never gets its credentials.
func (a Authority) Backend(ctx context.Context) (recipeconfig.BackendAccess, error) {
	return a.config.Backend(ctx)
}

// Record returns what must be stored with the code of the run. It covers the settings that have been read so far.
func (a Authority) Record() Record {
	r := a.record
	r.Links, r.Clouds = slices.Concat(r.Links, a.config.OpenedLinks()), a.clouds.recorded()
	return r
}

// Policy decides what the authors of a run have a right to. Package confine implements it for a server with authentication.
type Policy interface {
	recipeconfig.Policy
	// ForRecipe returns the rights of a run in clusters.
	ForRecipe(ctx context.Context, s Subject) (Rights, error)
	// Trusts reports whether no caller other than root is known to have written a resource.
	Trusts(r core.Resource) bool
}

// Rights are the rights of a run in clusters.
type Rights struct {
	Guard extension.Guard
	// Namespaces lists the only namespaces that Guard may allow, unless that is [extension.Unrestricted].
	Namespaces []core.Namespace
}

// Unconfined is the policy under which every caller is root. It is for developer mode, and for programs that run
// recipes with the credentials of their own user.
var Unconfined Policy = unconfined{}

type unconfined struct{}

func (unconfined) ForRecipe(context.Context, Subject) (Rights, error) {
	return Rights{Guard: extension.Unrestricted}, nil
}

func (unconfined) ForSecret(context.Context, core.Resource, core.Resource) (extension.Guard, error) {
	return extension.Unrestricted, nil
}

func (unconfined) CheckLink(context.Context, core.Resource, core.ID) error { return nil }

func (unconfined) Trusts(core.Resource) bool { return true }
