package doctor

import (
	"context"

	"github.com/radial-project/radial/internal/cli/pods"
)

// checkDisks warns of the full disks of the Recipes' databases.
func (e *examination) checkDisks(ctx context.Context) {
	var resources []string
	recipeOf := map[string]Object{}
	for _, r := range e.recipes {
		resources = append(resources, r.Status.Resource)
		recipeOf[r.Status.Resource] = Object{Kind: "Recipe", Namespace: r.Namespace, Name: r.Name}
	}

	for _, d := range pods.FindFullDisks(ctx, e.api, e.clients, resources) {
		e.warn(pods.ReasonDiskFull, recipeOf[d.Resource.String()], d.Cause(), d.NextStep())
	}
}
