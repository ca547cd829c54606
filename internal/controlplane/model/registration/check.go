package registration

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// checkTimeout limits how long [Registrations.Check] waits for all its templates. A write waits for [resource.TemplateTimeout].
const checkTimeout = 10 * time.Second

// recipeChecker is implemented by [recipe.Engine].
type recipeChecker interface {
	Check(ctx context.Context, environment core.Resource, resourceType string, d recipe.Definition) (recipe.Finding, error)
}

// proposedRecipe is a recipe that a recipe set would register.
type proposedRecipe struct {
	arm.RecipeCheck
	definition recipe.Definition
	// losesSecrets means that resources with connections use the recipe, and that its new source does not get their secret values.
	losesSecrets bool
	// changed means that the recipe is new, or runs otherwise than the registered one.
	changed bool
}

// Check says what registering recipes in a recipe set would do, and fails for a parameter that a template refuses. The
// recipe set need not exist. It stores nothing.
func (c Registrations) Check(ctx context.Context, recipeSet core.ID, recipes map[string]any) ([]arm.RecipeCheck, error) {
	stored, _, err := c.provider.Store.Get(ctx, recipeSet)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return nil, err
	}
	next := core.Resource{ID: recipeSet}
	if next.Properties, err = jsonvalue.Encode(map[string]any{"recipes": recipes}); err != nil {
		return nil, err
	}
	if err := resource.RecordRegistrations(stored, &next); err != nil {
		return nil, err
	}
	ctx, secrets := redact.With(ctx)
	proposed, err := c.compare(ctx, stored, next)
	if err != nil {
		return nil, secrets.Error(err)
	}
	checks, err := c.checkAll(ctx, stored, proposed)
	return checks, secrets.Error(err)
}

// CheckProposal is [Registrations.Check] for a registered recipe with a proposal applied.
func (c Registrations) CheckProposal(ctx context.Context, proposal Proposal) (_ []arm.RecipeCheck, err error) {
	ctx, secrets := redact.With(ctx)
	defer func() { err = secrets.Error(err) }()

	stored, _, err := c.provider.Store.Get(ctx, proposal.RecipeSet)
	if err != nil {
		return nil, err
	}
	next, err := c.provider.WithOpenParameters(ctx, stored)
	if err != nil {
		return nil, err
	}
	if next, err = c.WithProposal(ctx, next, proposal); err != nil {
		return nil, err
	}

	proposed, err := c.compare(ctx, stored, next)
	if err != nil {
		return nil, err
	}
	proposed = slices.DeleteFunc(proposed, func(r proposedRecipe) bool { return r.RecipeRef != proposal.Change.RecipeRef })
	return c.checkAll(ctx, stored, proposed)
}

// checkAll compares recipes with their templates, and redacts the warnings with the secrets of ctx.
func (c Registrations) checkAll(ctx context.Context, stored core.Resource, proposed []proposedRecipe) ([]arm.RecipeCheck, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	checks := []arm.RecipeCheck{}
	for _, r := range proposed {
		warning, err := c.checkRecipe(ctx, stored, r)
		if err != nil {
			return nil, err
		}
		r.Warning = redact.Text(ctx, warning)
		checks = append(checks, r.RecipeCheck)
	}
	return checks, nil
}

// CheckWrite rejects the write of an environment or a recipe pack that would run a recipe again with a parameter that
// its template refuses. It does nothing for other resources.
func CheckWrite(ctx context.Context, p *resource.Provider, stored, next core.Resource) error {
	if t := stored.ID.Type(); !recipe.IsPack(t) && !core.IsEnvironment(t) {
		return nil
	}
	c := New(p)
	ctx, secrets := redact.With(ctx)
	next, err := c.provider.WithOpenParameters(ctx, next)
	if err != nil {
		return err
	}
	proposed, err := c.compare(ctx, stored, next)
	if err != nil {
		return secrets.Error(err)
	}
	ctx, cancel := context.WithTimeout(ctx, resource.TemplateTimeout)
	defer cancel()
	for _, r := range proposed {
		if r.AffectedResources == 0 || len(r.definition.Parameters) == 0 {
			continue
		}
		if _, err := c.checkRecipe(ctx, stored, r); err != nil {
			return secrets.Error(err)
		}
	}
	return nil
}

// compare lists the recipes of next, whose parameters are open, and counts the resources that each would affect.
func (c Registrations) compare(ctx context.Context, stored, next core.Resource) (all []proposedRecipe, err error) {
	var before recipe.Environment
	if opened, err := c.provider.WithOpenParameters(ctx, stored); err == nil { // Unreadable recipes count as changed.
		before.Recipes = c.recipesOf(ctx, opened)
	}
	after := c.recipesOf(ctx, next)
	for _, resourceType := range slices.Sorted(maps.Keys(after)) {
		for _, name := range slices.Sorted(maps.Keys(after[resourceType])) {
			r := proposedRecipe{definition: after[resourceType][name]}
			r.RecipeRef = c.canonicalRecipe(arm.RecipeRef{ResourceType: resourceType, Name: name})
			old, _ := before.Lookup(resourceType, name, c.provider.Types.Canonical)
			r.changed = !runsAlike(old, r.definition)
			if !stored.ID.IsZero() && r.changed {
				err = c.visitUsers(ctx, stored.ID, r.RecipeRef, func(user core.Resource) {
					if !resource.IsRetained(user) {
						r.AffectedResources++
					}
					r.losesSecrets = r.losesSecrets || old.ConnectionSecrets && !r.definition.ConnectionSecrets && old.Path != r.definition.Path &&
						bytes.Contains(user.Properties, []byte(`"connections":`))
				})
			}
			if err != nil {
				return nil, err
			}
			all = append(all, r)
		}
	}
	return all, nil
}

// recipesOf returns the recipes of an opened environment or recipe pack. It omits malformed ones, which the schema
// and the run report.
func (c Registrations) recipesOf(ctx context.Context, recipeSet core.Resource) map[string]map[string]recipe.Definition {
	return recipe.Registered(ctx, recipeSet, c.provider.Types.Canonical, func(ctx context.Context, id core.ID) (core.Resource, error) {
		pack, _, err := c.provider.Store.Get(ctx, id)
		if err != nil {
			return pack, err
		}
		return c.provider.WithOpenParameters(ctx, pack)
	})
}

// runsAlike reports whether two definitions differ in nothing that a run uses.
func runsAlike(a, b recipe.Definition) bool {
	a.DeletionPolicy, b.DeletionPolicy = "", ""
	one, _ := jsonvalue.Encode(a)
	other, _ := jsonvalue.Encode(b)
	return bytes.Equal(one, other) && a.ConnectionSecrets == b.ConnectionSecrets
}

// checkRecipe compares a recipe with its template, and returns a warning or "". The template of a pack is fetched
// without logins, which belong to environments.
func (c Registrations) checkRecipe(ctx context.Context, stored core.Resource, r proposedRecipe) (string, error) {
	checker, ok := c.provider.Templates.(recipeChecker)
	if !ok {
		return "this server does not run recipes, so the template was not checked", nil
	}
	environment, unread := stored, "its template cannot be read, so resources that use the recipe fail until it can"
	if stored.ID.IsZero() || recipe.IsPack(stored.ID.Type()) {
		environment, unread = core.Resource{}, "its template cannot be read without credentials, so resources that use the recipe may fail"
	}
	finding, err := checker.Check(ctx, environment, r.ResourceType, r.definition)
	switch {
	case err != nil:
		return "", core.Errorf(core.CodeInvalidContent, "cannot register recipe %.80q for %.200s: %w", r.Name, r.ResourceType, err).
			WithTarget("properties.recipes")
	case finding.Unread != nil:
		return unread + ": " + finding.Unread.Error(), nil
	case len(finding.Missing) > 0 && r.AffectedResources > 0:
		return "its template requires " + strings.Join(finding.Missing, ", ") + ", so resources that get no value for that fail", nil
	case r.losesSecrets:
		return "its new source does not get the secret values of connections: if it needs them, add --connection-secrets", nil
	case finding.Superuser && r.changed:
		return "applications become permanent superusers of its new databases: set the parameter unprivilegedOwner to true, or to false if " +
			"they need that", nil
	case len(finding.IdleMarks) > 0:
		return "its template has no parameter " + strings.Join(finding.IdleMarks, ", ") + ", so marking that as a secret has no effect", nil
	case len(finding.IdleLocks) > 0:
		return "its template has no parameter " + strings.Join(finding.IdleLocks, ", ") + ", so locking that has no effect", nil
	case len(finding.RoleKinds) > 0:
		return "its chart has RBAC objects (" + core.Truncate(strings.Join(finding.RoleKinds, ", "), 100) + "), which Radial may not create " +
			"by default: turn them off, often with -p rbac.create=false, unless you have granted that", nil
	}
	return "", nil
}
