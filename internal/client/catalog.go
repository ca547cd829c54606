package client

import (
	"context"
	"net/http"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// Catalog returns the types that can be requested. Each argument may be empty; see [arm.CatalogPath].
func (c *Client) Catalog(ctx context.Context, environmentID, resourceType, recipe string) (catalog arm.Catalog, err error) {
	query := versionQuery(apiVersionUCP)
	for name, value := range map[string]string{"environment": environmentID, "type": resourceType, "recipe": recipe} {
		if value != "" {
			query.Set(name, value)
		}
	}
	a, err := c.call(ctx, http.MethodGet, arm.CatalogPath, query, nil, nil)
	if err == nil {
		err = a.decode("the catalog", &catalog)
	}
	return catalog, err
}

// EffectiveRecipes returns the recipes that are in effect in an environment. An older server fails with the status 400, 404 or 405.
func (c *Client) EffectiveRecipes(ctx context.Context, environmentID string) (arm.EnvironmentRecipes, error) {
	query := versionQuery(apiVersionUCP)
	query.Set("environment", environmentID)
	a, err := c.call(ctx, http.MethodGet, arm.EffectiveRecipesPath, query, nil, nil)
	if err != nil {
		return arm.EnvironmentRecipes{}, err
	}

	var page arm.Page[arm.EnvironmentRecipes]
	if err := a.decode("the effective recipes", &page); err != nil {
		return arm.EnvironmentRecipes{}, err
	}
	if len(page.Value) == 0 {
		return arm.EnvironmentRecipes{}, core.Errorf(core.CodeNotFound, "the server does not report the recipes of %s", environmentID)
	}
	return page.Value[0], nil
}
