package doctor

import (
	"context"
	"fmt"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
)

const (
	sourcesCheck = "sources of recipes"
	// parallelFetches is below the number of such requests that the server takes from one caller at a time.
	parallelFetches = 6
	// sourcesTimeout limits the whole check. The server gives up on one registry well before.
	sourcesTimeout = 9 * requestTimeout
)

// attempt is the result of fetching one recipe.
type attempt struct {
	recipe arm.EffectiveRecipe
	err    error
}

// checkSources has the server fetch every recipe, with the logins and keys of its environment.
func (e *examination) checkSources(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, sourcesTimeout)
	defer cancel()

	var fetches errgroup.Group
	fetches.SetLimit(parallelFetches)
	attempts := map[string][]*attempt{}
	for _, environment := range e.environments {
		id, _ := core.ParseID(environment.ID) // The server has returned it.
		for _, r := range e.recipesOf(ctx, id) {
			e.checkSharedServer(environment, r)
			if text := describeEarlierVersion(environment.Name, r); text != "" {
				e.note(text)
			}
			a := &attempt{recipe: r}
			attempts[environment.ID] = append(attempts[environment.ID], a)
			fetches.Go(func() error {
				a.err = e.fetch(ctx, id, r)
				return nil
			})
		}
	}
	_ = fetches.Wait() // Each attempt has its own error.

	for environment, all := range attempts {
		e.reportUnreadable(environment, all)
	}
	if ctx.Err() != nil {
		e.add(Finding{Severity: Warning, Reason: "CheckFailed", Object: Object{Kind: "Check", Name: sourcesCheck},
			Cause:    fmt.Sprintf("not every recipe was fetched within %s", sourcesTimeout),
			NextStep: "try single recipes with radial recipe show --digest"})
	}
}

// recipesOf returns the recipes that run in an environment, including those of its packs.
func (e *examination) recipesOf(ctx context.Context, environment core.ID) []arm.EffectiveRecipe {
	report, err := e.api.EffectiveRecipes(ctx, environment.String())
	if core.IsCode(err, core.CodeNotFound) { // It has just been deleted.
		e.skip(sourcesCheck, err.Error())
	} else if ctx.Err() == nil { // The caller reports its timeout once.
		e.recordError(sourcesCheck, err)
	}

	for _, pack := range report.Packs {
		if core.Code(pack.Code) == core.CodeForbidden {
			e.skip(sourcesCheck, forbidden)
		} else if pack.Code != "" {
			e.skip(sourcesCheck, pack.Message)
		}
	}
	return report.Recipes
}

// fetch returns the reason why the server cannot read a recipe. It records an error that says nothing about the recipe instead.
func (e *examination) fetch(ctx context.Context, environment core.ID, r arm.EffectiveRecipe) error {
	request := map[string]any{"resourceType": r.ResourceType, "name": r.Name}
	err := e.api.Action(ctx, environment, "getMetadata", setup.EnvironmentVersion(environment), request, &struct{}{})
	switch {
	case ctx.Err() != nil:
	case core.CodeOf(err) == core.CodeForbidden:
		e.skip(sourcesCheck, forbidden)
	case core.CodeOf(err) == core.CodeNotFound:
		e.skip(sourcesCheck, err.Error())
	default:
		return err
	}
	return nil
}

// reportUnreadable adds one finding for each host with failures, because one missing login fails all its recipes.
func (e *examination) reportUnreadable(environment string, all []*attempt) {
	byHost := map[string][]*attempt{}
	for _, a := range all {
		if a.err != nil {
			host := hostOf(a.recipe.TemplatePath)
			byHost[host] = append(byHost[host], a)
		}
	}

	severity := Error
	if e.Namespace != "" && !strings.EqualFold(environment, setup.DefaultEnvironment.String()) {
		severity = Warning // The namespace may not use this environment.
	}
	for _, failed := range byHost {
		what := fmt.Sprintf("its recipe %s for %s", failed[0].recipe.Name, failed[0].recipe.ResourceType)
		if len(failed) > 1 {
			what += fmt.Sprintf(", and %d more from that host", len(failed)-1)
		}
		e.add(Finding{Severity: severity, Reason: "RecipeUnreadable", Object: Object{Kind: "Environment", Name: environment},
			Cause:    fmt.Sprintf("the server cannot read %s: %v", what, failed[0].err),
			NextStep: "add missing credentials with radial env update --registry-secret, or correct the path with radial recipe rollout"})
	}
}

// hostOf returns the host of a template path, or the path itself if it has none.
func hostOf(path string) string {
	if _, rest, found := strings.Cut(path, "://"); found {
		path = rest
	}
	if host, _, _ := strings.Cut(path, "/"); host != "" {
		return host
	}
	return path
}
