package recipe

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/recipes"
)

// Registered returns the readable recipes of an environment or a recipe pack, as in [Environment].Recipes. They include
// the parameters that an environment sets for the recipes of its packs, which load reads.
func Registered(
	ctx context.Context, recipeSet core.Resource, canonical func(string) (string, bool),
	load func(context.Context, core.ID) (core.Resource, error),
) map[string]map[string]Definition {
	if IsPack(recipeSet.ID.Type()) {
		env := Environment{Recipes: map[string]map[string]Definition{}}
		_ = env.readPacks(ctx, []string{recipeSet.ID.String()}, func(context.Context, core.ID) (core.Resource, error) { return recipeSet, nil })
		return env.Recipes
	}
	env, _ := ReadEnvironment(ctx, recipeSet, load)
	env.applyPrecedence(canonical)
	return env.Recipes
}

// Finding is what [Engine.Check] has to say about a definition that it does not refuse.
type Finding struct {
	// Unread is the reason why the template could not be read.
	Unread error
	// Missing names the required parameters that the definition leaves to each resource.
	Missing []string
	// IdleLocks names the locked parameters that the template does not have.
	IdleLocks []string
	// IdleMarks names the secret paths that start with no parameter of the template.
	IdleMarks []string
	// RoleKinds names the kinds of RBAC that the recipe is known to create.
	RoleKinds []string
	// Superuser means that the definition leaves the template's parameter unprivilegedOwner off by default.
	Superuser bool
}

// Check fetches a recipe with the logins and keys of an environment, which may be zero, and compares its parameters
// with the template. It returns an error for a parameter with which every run would fail.
func (e *Engine) Check(ctx context.Context, environment core.Resource, resourceType string, d Definition) (Finding, error) {
	driver, unsupported := e.driver(d.Kind, "")
	if unsupported != nil {
		return Finding{Unread: unsupported}, nil
	}
	d.Settings = e.forReading(environment)
	declared, err := reading(ctx, d, driver.Parameters)
	if err != nil {
		return Finding{Unread: err}, nil
	}
	names, given := slices.Sorted(maps.Keys(declared)), slices.Sorted(maps.Keys(d.Parameters))
	for _, name := range given {
		if !containsFold(names, name) && !IsRegistryParameter(resourceType, name) {
			return Finding{}, undeclaredError(name, names)
		}
	}
	_, err = reading(ctx, d, func(ctx context.Context, d Definition) (any, error) { return nil, driver.CheckValues(ctx, d) })
	if core.IsCode(err, core.CodeRecipeInvalid) {
		return Finding{}, err
	} else if err != nil {
		return Finding{Unread: err}, nil
	}
	idle := slices.DeleteFunc(slices.Clone(d.Constraints.LockedParameters), func(lock string) bool {
		return lock == "*" || IsRegistryParameter(resourceType, lock) ||
			slices.ContainsFunc(names, func(name string) bool { return rule.Locks(lock, name) })
	})
	var idleMarks []string
	for _, path := range d.Marks.Secret {
		if !slices.ContainsFunc(names, func(name string) bool { return secrecy.Leads(path, name) }) {
			idleMarks = append(idleMarks, path)
		}
	}
	missing := slices.DeleteFunc(names, func(name string) bool { return containsFold(given, name) || !isRequired(declared[name]) })
	found := Finding{Missing: missing, IdleLocks: append([]string(nil), idle...), IdleMarks: idleMarks}
	found.Superuser = isOffByDefault(declared[recipes.ParameterUnprivilegedOwner]) && !containsFold(given, recipes.ParameterUnprivilegedOwner)
	found.RoleKinds, _ = reading(ctx, d, driver.RoleKinds) // The recipe may need the values of a resource.
	return found, nil
}

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(other, name) })
}

func undeclaredError(name string, declared []string) error {
	advice := "it has none"
	switch near := core.Nearest(name, declared); {
	case strings.EqualFold(name, "context"):
		advice = "Radial sets the context itself"
	case len(near) > 0:
		advice = fmt.Sprintf("did you mean %q?", near[0])
	case len(declared) > 0:
		advice = "it has " + strings.Join(declared, ", ")
	}
	return core.Errorf(core.CodeRecipeInvalid, "the template has no parameter %.80q: %s", name, advice).WithTarget("parameters." + name)
}

// suggestProperty replaces the refusal of a parameter that the recipe lacks if the type has a property of a similar name. A Recipe
// object has both in one list, and passes on as a parameter whatever is no property.
func (r Run) suggestProperty(ctx context.Context, driver Driver, err error) error {
	if !core.IsCode(err, core.CodeRecipeInvalid) || len(r.Supplied) == 0 || r.Request.Schema == nil {
		return err
	}
	declared, unread := driver.Parameters(ctx, r.Definition)
	if unread != nil {
		return err
	}
	parameters, properties := slices.Collect(maps.Keys(declared)), slices.DeleteFunc(r.Request.Schema.Properties(), r.Request.Schema.ReadOnly)
	for _, name := range slices.Sorted(slices.Values(r.Supplied)) {
		if near := core.Nearest(name, properties); len(near) > 0 && !containsFold(parameters, name) && len(core.Nearest(name, parameters)) == 0 {
			return core.Errorf(core.CodeRecipeInvalid, "the recipe has no parameter %.80q: did you mean the property %q of %s?",
				name, near[0], r.Owner.Type()).WithTarget("parameters." + name)
		}
	}
	return err
}

// isRequired reports whether a declaration is known to need a value. A named type may be nullable.
func isRequired(declaration json.RawMessage) bool {
	var fields struct {
		Default  json.RawMessage `json:"defaultValue"`
		Nullable bool            `json:"nullable"`
		Ref      string          `json:"$ref"`
	}
	return json.Unmarshal(declaration, &fields) == nil && fields.Default == nil && !fields.Nullable && fields.Ref == ""
}

func isOffByDefault(declaration json.RawMessage) bool {
	var fields struct{ DefaultValue any }
	return json.Unmarshal(declaration, &fields) == nil && fields.DefaultValue == false
}
