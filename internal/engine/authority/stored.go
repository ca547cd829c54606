package authority

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// Record is the stored form of an [Authority]. It contains no secrets and grants nothing by itself: [Issuer.ForStored]
// checks it again.
type Record struct {
	// Environment supplied the code. Created and Creator tell it from a later one of the same name.
	Environment core.ID   `json:"environment,omitzero"`
	Created     time.Time `json:"created,omitzero"`
	Creator     string    `json:"creator,omitempty"`
	// Recipe and Source are the name and the template path of the registration.
	Recipe string `json:"recipe,omitempty"`
	Source string `json:"source,omitempty"`
	// Trusted means that only root had written the environment and the pack that registered the code.
	Trusted bool `json:"trusted,omitempty"`
	// Root means that the run was not confined. Otherwise it was limited to Namespaces.
	Root       bool             `json:"root,omitempty"`
	Namespaces []core.Namespace `json:"namespaces,omitempty"`
	// Links lists the resources whose sealed values the run got through its environment.
	Links []core.ID `json:"links,omitempty"`
	// Clouds lists the credentials that the code got, without their keys.
	Clouds []cloudauth.Credential `json:"clouds,omitempty"`
	// Assumed marks code that an earlier release stored without a record. Only Environment, Recipe and Source are known.
	Assumed bool `json:"-"`
}

// isOf reports whether an environment with the record's ID has existed ever since the record was made.
func (r Record) isOf(environment core.Resource) bool {
	return r.Created.Equal(environment.SystemData.CreatedAt)
}

// assume completes the record of an earlier release with what the present proves. An environment that is older than the
// resource, or that registers the code, is taken to have supplied it. The authorship of an environment never improves, so it
// also describes the past, except for that of recipe packs that have been removed.
func (r Record) assume(p Policy, s Subject, registered bool) Record {
	if created := s.Environment.SystemData.CreatedAt; registered || !created.After(s.Resource.SystemData.CreatedAt) {
		r.Created = created
	}
	r.Root = registered || strings.EqualFold(s.Environment.ID.Provider, "Applications.Core")
	r.Trusted = r.Root && p.Trusts(s.Environment) && p.Trusts(s.Code.Pack)
	return r
}

// continues reports whether the run's environment may take the place of the one in a record. It may if it is the same environment, has the
// same creator, or is trusted by the policy.
func (a Authority) continues(r Record) bool {
	return r.isOf(a.environment) || r.Creator != "" && r.Creator == a.environment.SystemData.CreatedBy || a.policy.Trusts(a.environment)
}

// checkLinks checks that the present authors of the environment may have the sealed values that a run got.
func (a Authority) checkLinks(ctx context.Context, r Record) error {
	for _, id := range r.Links {
		if err := a.policy.CheckLink(ctx, a.environment, id); err != nil {
			return err
		}
	}
	return nil
}

// Inherit returns an error unless the run may have the state that the run of a record has left, with the secrets in it.
func (a Authority) Inherit(ctx context.Context, r Record) error {
	switch {
	case r.Environment.IsZero():
		return nil
	case a.policy == nil:
		return errNoPolicy
	case !a.environment.ID.Equal(r.Environment) || !a.continues(r):
		return core.Errorf(core.CodeForbidden, "the state of this recipe belongs to an earlier environment %s of another creator: "+
			"select another recipe name to start without it, or have root create the environment", r.Environment)
	}
	if err := a.checkLinks(ctx, r); err != nil {
		return core.Errorf(core.CodeOf(err), "the state of this recipe may hold secrets of an earlier run: %w", err)
	}
	a.clouds.inherit(r.Clouds)
	return nil
}

// RenewBackend returns the means to use a backend that an earlier run has stored. It has the current credentials if the
// environment still names the backend, and always a current guard.
func (a Authority) RenewBackend(ctx context.Context, stored recipeconfig.BackendAccess) (recipeconfig.BackendAccess, error) {
	if stored.Type == "" {
		return stored, nil
	}
	current, err := a.Backend(ctx)
	switch {
	case withheld(err):
		return stored, err
	case err == nil && current.Backend == stored.Backend:
		return current, nil
	case stored.Type != "kubernetes" && len(stored.Credentials) == 0:
		stored.Identity, err = a.config.BackendIdentity(ctx, stored.Type)
		return stored, err
	case a.config == nil:
		stored.Guard = a.guard
		return stored, nil
	}
	stored.Guard, err = a.config.BackendGuard(ctx)
	return stored, err
}

// RenewSettings returns the settings for stored code, given those that it was stored with and their version. They have the
// current secrets if the environment's settings are unchanged and it vouches for the code. The advice, if any, says
// how to get newer secrets that were held back.
func (a Authority) RenewSettings(
	ctx context.Context, stored recipeconfig.Terraform, version string,
) (_ recipeconfig.Terraform, advice string, _ error) {
	if a.config == nil || version != a.config.TerraformVersion(ctx) {
		return stored, "", nil
	}
	current, err := a.config.Terraform(ctx)
	switch {
	case withheld(err):
		return stored, "", err
	case err != nil: // A deletion must not depend on a secret that was removed.
		return stored, "the module gets the secrets of its last apply, because the current ones cannot be read: " + err.Error(), nil
	case !a.disowned:
		return current, "", nil
	case !reflect.DeepEqual(loginsOf(stored), loginsOf(current)):
		advice = "the environment no longer registers this module, so it gets the secrets of its last apply: " +
			"register it again if it needs the current ones"
	}
	return stored, advice, nil
}

func loginsOf(t recipeconfig.Terraform) []any {
	var all []any
	for _, part := range []any{t.Env, t.Tokens, t.Git, t.Providers} {
		if reflect.ValueOf(part).Len() > 0 {
			all = append(all, part)
		}
	}
	return all
}

// withheld reports whether settings were refused, or their authorization could not be checked. Stored secrets must not take
// their place then.
func withheld(err error) bool {
	for ; err != nil; err = errors.Unwrap(err) {
		if core.IsCode(err, core.CodeForbidden) || core.IsCode(err, core.CodeUnavailable) {
			return true
		}
	}
	return false
}

// narrowed limits a guard to the namespaces that stored code had.
type narrowed struct {
	namespaces []core.Namespace
	guard      extension.Guard
}

// Check implements [extension.Guard].
func (g *narrowed) Check(ctx context.Context, a extension.Access) error {
	if err := extension.Check(ctx, g.guard, a); err != nil {
		return err
	}
	namespace := core.Namespace{Cluster: strings.ToLower(a.Cluster), Name: a.Namespace}
	if a.Namespace == "" && a.Kind == "Namespace" {
		namespace.Name = a.Name
	}
	if !slices.Contains(g.namespaces, namespace) {
		return core.Errorf(core.CodeForbidden, "namespace %s was not allowed when the recipe last ran: "+
			"deploy the resource again, and repeat the request", namespace.Name)
	}
	return nil
}
