// Package offer computes the catalog: which types can be requested in which environments, and how. It is the one source
// of radial catalog and of the dashboard's page of types. It also serves the recipes that are in effect in each environment.
package offer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
)

// Describer reads the template of a registered recipe. [recipe.Engine] implements it.
type Describer interface {
	Describe(ctx context.Context, environment core.Resource, resourceType, name string) (recipe.Description, error)
	Validate(ctx context.Context, r recipe.Request, unknown []string) ([]core.Error, error)
}

// Source is what a catalog is computed from.
type Source struct {
	Store store.Reader
	Types *manifest.Registry
	// Recipes may be nil. An example then lacks what only the template shows.
	Recipes Describer
	// MayRead reports whether the caller may read an environment or a recipe pack, and MayGovern whether it may change one.
	MayRead, MayGovern func(core.ID) bool
}

// Query selects a part of the catalog. Zero fields select everything.
type Query struct {
	Environment core.ID
	// Type also asks for an example, which uses Recipe.
	Type, Recipe string
}

// successorOf returns the type that replaces one of the family Applications.*, or "".
func successorOf(resourceType string) string {
	switch resourceType {
	case "Applications.Datastores/redisCaches":
		return "Radius.Data/redisCaches"
	case "Applications.Datastores/mongoDatabases":
		return "Radius.Data/mongoDatabases"
	case "Applications.Datastores/sqlDatabases":
		return "Radius.Data/sqlServerDatabases"
	case "Applications.Messaging/rabbitMQQueues":
		return "Radius.Messaging/rabbitMQ"
	case "Applications.Core/gateways":
		return "Radius.Compute/routes"
	}
	return ""
}

// isOffered reports whether users can request the recipes of a type.
func (s Source) isOffered(resourceType string) bool {
	return s.Types.Provisioned(resourceType) && !identity.IsType(resourceType)
}

// offerBytes estimates the memory of one offer, in the catalog and in its JSON.
const offerBytes = 512

// Catalog answers a query. An environment that the caller may not read is treated like one that does not exist.
func (s Source) Catalog(ctx context.Context, q Query) (arm.Catalog, error) {
	catalog, offers := arm.Catalog{Types: []arm.CatalogType{}}, map[string][]arm.CatalogOffer{}
	var stored []string
	for _, name := range s.Types.Types() {
		if !s.Types.Builtin(name) && !s.Types.Provisioned(name) {
			stored = append(stored, name)
		}
	}
	err := s.visitEnvironments(ctx, q.Environment, func(environment core.Resource) error {
		recipes, warning, err := s.recipesOf(ctx, environment)
		if err != nil {
			return err
		}
		if warning != "" {
			catalog.Warnings = append(catalog.Warnings, warning)
		}
		for _, name := range stored {
			recipes[name] = []string{}
		}
		for name, names := range recipes {
			offers[name] = append(offers[name], arm.CatalogOffer{Environment: environment.ID.String(), Recipes: names})
		}
		return budget.From(ctx).Charge(len(recipes) * offerBytes)
	})
	if err != nil {
		return catalog, err
	}
	if q.Type != "" {
		return s.withExample(ctx, catalog, q, offers)
	}
	for _, name := range slices.Sorted(maps.Keys(offers)) {
		catalog.Types = append(catalog.Types, s.entry(name, offers))
	}
	slices.SortStableFunc(catalog.Types, func(a, b arm.CatalogType) int { return rank(a) - rank(b) })
	return catalog, nil
}

// rank puts the earlier family of types after the others, and those with a successor last.
func rank(t arm.CatalogType) int {
	switch {
	case t.Successor != "":
		return 2
	case strings.HasPrefix(t.Name, "Applications."):
		return 1
	}
	return 0
}

// visitEnvironments visits the environments that the caller may read, or the only one that is wanted.
func (s Source) visitEnvironments(ctx context.Context, only core.ID, visit func(core.Resource) error) error {
	found := false
	for _, environmentType := range []string{application.TypeEnvironment, application.TypeEnvironmentNext} {
		q := store.Query{Type: environmentType, Limit: 200}
		if !only.IsZero() {
			q.Name = only.Name()
		}

		err := store.VisitAll(ctx, s.Store, q, func(r core.Resource, _ []core.Output) error {
			wanted := only.IsZero() || only.Equal(r.ID)
			if !wanted || !s.MayRead(r.ID) {
				return nil
			}
			found = true
			if err := budget.From(ctx).Need(resource.DecodedBytes(r)); err != nil {
				return err
			}
			return visit(r)
		})
		if err != nil {
			return err
		}
	}

	if !found && !only.IsZero() {
		return core.Errorf(core.CodeNotFound, "environment %s does not exist, or you may not read it", only).WithTarget("environment")
	}
	return nil
}

// recipesOf returns the sorted names of an environment's recipes by type. The warning says why some may be missing.
func (s Source) recipesOf(ctx context.Context, environment core.Resource) (_ map[string][]string, warning string, failure error) {
	name, recipes := environment.ID.Name(), map[string][]string{}
	env, err := recipe.ReadEnvironment(ctx, environment, func(ctx context.Context, id core.ID) (core.Resource, error) {
		if !s.MayRead(id) {
			warning = fmt.Sprintf("Environment %q may offer more through a recipe pack that you may not read.", name)
			return recipe.NoPacks(ctx, id)
		}
		pack, _, err := s.Store.Get(ctx, id)
		if err == nil {
			err = budget.From(ctx).Need(resource.DecodedBytes(pack))
		}
		if !core.IsCode(err, core.CodeNotFound) {
			failure = cmp.Or(failure, err)
		}
		return pack, err
	})
	if err != nil {
		return recipes, fmt.Sprintf("No recipe can run in environment %q: %v.", name, err), failure
	}
	for registered, byName := range env.Recipes {
		if t, known := s.Types.Canonical(registered); known && len(byName) > 0 && s.isOffered(t) {
			recipes[t] = slices.AppendSeq(recipes[t], maps.Keys(byName)) // An alias adds to the recipes of its type.
			slices.Sort(recipes[t])
			recipes[t] = slices.Compact(recipes[t])
		}
	}
	return recipes, warning, nil
}

func (s Source) entry(name string, offers map[string][]arm.CatalogOffer) arm.CatalogType {
	t := arm.CatalogType{Name: name, Successor: successorOf(name), Offers: append([]arm.CatalogOffer{}, offers[name]...)}
	namespace, short, _ := strings.Cut(name, "/")
	if m, ok := s.Types.Manifest(namespace); ok && m.Types[short] != nil {
		t.Description = m.Types[short].Description
	}
	hasSuccessor := map[string]bool{}
	for _, o := range offers[t.Successor] {
		hasSuccessor[o.Environment] = true
	}
	if len(hasSuccessor) == 0 || slices.ContainsFunc(t.Offers, func(o arm.CatalogOffer) bool { return !hasSuccessor[o.Environment] }) {
		t.Successor = ""
	}
	return t
}
