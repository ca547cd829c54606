package doctor

import (
	"context"
	"fmt"

	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// checkDisks warns of the full disks of the Recipes' databases.
func (e *examination) checkDisks(ctx context.Context) {
	var resources []string
	recipeOf := map[string]Object{}
	for _, r := range e.recipes {
		resources = append(resources, r.Status.Resource)
		recipeOf[r.Status.Resource] = Object{Kind: "Recipe", Namespace: r.Namespace, Name: r.Name}
	}

	disks, err := pods.FindFullDisks(ctx, e.api, func() (*kube.Clients, error) { return e.clients, nil }, resources)
	for _, d := range disks.Full {
		e.warn(pods.ReasonDiskFull, recipeOf[d.Resource.String()], d.Cause(), d.NextStep())
	}

	if core.IsCode(err, core.CodeForbidden) {
		e.skip("disks of databases", forbidden)
	} else if err != nil { // A pod that is starting, or an image without df, is no fault.
		var unmeasured []string
		for _, id := range disks.Unmeasured {
			unmeasured = append(unmeasured, recipeOf[id].String())
		}
		e.skip("disks of databases", describeUnmeasured(unmeasured)+": "+err.Error())
	}
}

// describeUnmeasured counts some Recipes, and names the first.
func describeUnmeasured(recipes []string) string {
	if len(recipes) == 1 {
		return "cannot measure " + recipes[0]
	}
	return fmt.Sprintf("cannot measure %s and %s", recipes[0], ui.Pluralize(len(recipes)-1, "other database"))
}
