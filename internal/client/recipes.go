package client

import (
	"context"
	"net/http"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// previewPageTimeout allows for slow Terraform plans.
const previewPageTimeout = 12 * time.Minute

// PreviewRecipe predicts the effect of a change on every resource that uses a recipe of the environment or recipe pack id.
func (c *Client) PreviewRecipe(
	ctx context.Context, id core.ID, apiVersion string, request arm.RecipeWhatIf,
) ([]arm.ResourceForecast, error) {
	var all []arm.ResourceForecast
	for {
		var page arm.RecipeForecast
		limited, cancel := context.WithTimeoutCause(ctx, previewPageTimeout, errTimeout)
		err := c.Action(limited, id, "whatIfRecipe", apiVersion, request, &page)
		cancel()
		if err != nil {
			return nil, err
		}
		if all = append(all, page.Resources...); page.NextOffset <= request.Offset {
			return all, nil
		}
		request.Offset = page.NextOffset
	}
}

// NextRollout returns a rollout when it differs from last, or after some seconds.
func (c *Client) NextRollout(ctx context.Context, id core.ID, apiVersion string, last arm.Rollout) (next arm.Rollout, err error) {
	a, err := c.call(ctx, http.MethodPost, id.String()+"/getRollout", versionQuery(apiVersion), http.Header{"Prefer": {"wait=20"}},
		arm.RolloutRequest{RecipeRef: last.RecipeRef, Revision: last.Revision})
	if err != nil {
		return last, err
	}
	err = a.decode("the rollout in "+id.String(), &next)
	return next, err
}
