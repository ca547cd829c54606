package plan_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// previewTime is the time limit of previews. Only one that hangs reaches it.
const previewTime = 3 * time.Second

// stallingDriver creates one object. While it is stalled, each preview with a time limit reaches that.
type stallingDriver struct {
	recipe.Unsupported
	stalled atomic.Bool
	runs    atomic.Int64
}

func (d *stallingDriver) Execute(_ context.Context, run recipe.Run) (recipe.Result, error) {
	d.runs.Add(1)
	return recipe.Result{Definition: run.Definition, Values: map[string]any{"path": run.Definition.Path}}, nil
}

func (d *stallingDriver) Preview(ctx context.Context, run recipe.Run) (recipe.Preview, error) {
	if deadline, ok := ctx.Deadline(); d.stalled.Load() && ok && time.Until(deadline) <= previewTime {
		<-ctx.Done()
		return recipe.Preview{}, ctx.Err()
	}
	result := &recipe.Result{Values: map[string]any{"path": run.Definition.Path}}
	return recipe.Preview{Changes: []change.Change{{Address: "bucket", Action: change.Create}}, Result: result}, nil
}

func (*stallingDriver) Fetch(_ context.Context, run recipe.Run) (any, string, error) {
	return nil, run.Definition.Path, nil
}

func (*stallingDriver) Delete(context.Context, recipe.Deletion) error { return nil }

const (
	guarded = `{"properties":{"compute":{"kind":"kubernetes","namespace":"prod"},"approval":"All",
"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"bicep","templatePath":"registry.invalid/db:1"},
"web":{"templateKind":"bicep","templatePath":"registry.invalid/web:1"}}}}}`
	withRecipe = `{"properties":{"environment":"` + prod + `"}}`
)

func startStalling(t *testing.T) (*plane, *stallingDriver) {
	t.Parallel()
	p, driver := &plane{T: t}, &stallingDriver{}
	p.Plane = servertest.StartWith(t, func(o *server.Options) {
		o.Recipes = recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"bicep": driver}})
		o.Deployments.WhatIf = preview.Limits{Resources: 10, Time: previewTime}
	})
	p.succeed("PUT", prod, guarded)
	return p, driver
}

func TestPreviewThatRunsOutOfTimeKeepsThePlan(t *testing.T) {
	p, driver := startStalling(t)
	plan := p.wait("PUT", extenders+"db", withRecipe)
	p.succeed("POST", at(plan, "/approve"), "")
	driver.stalled.Store(true)
	p.fail(core.CodeUnavailable, "the plan is kept", "POST", at(plan, "/apply"), "")
	p.wantState(plan, arm.PlanApproved)
	driver.stalled.Store(false)
	if p.succeed("POST", at(plan, "/apply"), ""); driver.runs.Load() != 1 {
		t.Errorf("the recipe ran %d times, want once", driver.runs.Load())
	}
}

func TestChangedInputEndsAPlanAlthoughItsPreviewRunsOutOfTime(t *testing.T) {
	p, driver := startStalling(t)
	plan := p.wait("PUT", extenders+"db", withRecipe)
	p.succeed("POST", at(plan, "/approve"), "")
	edited := strings.Replace(guarded, "db:1", "db:2", 1)
	p.succeed("POST", at(p.wait("PUT", prod, edited), "/approve"), "")
	p.succeed("PUT", prod, edited)
	driver.stalled.Store(true)
	p.fail(core.CodePlanStale, "has changed in properties.recipes", "POST", at(plan, "/apply"), "")
}

func TestNoPlanIsSavedOfAPreviewThatRunsOutOfTime(t *testing.T) {
	p, driver := startStalling(t)
	driver.stalled.Store(true)
	body := strings.Replace(template(prod, "small", "db"), `"resourceProvisioning":"manual",`, "", 1)
	p.fail(core.CodeUnavailable, "no plan was saved", "POST", stacks+"s/whatIf?savePlan=true", body)
}

func TestRecipeWhosePreviewIsAlwaysTooSlowCanBeApproved(t *testing.T) {
	p, driver := startStalling(t)
	driver.stalled.Store(true)
	p.succeed("POST", at(p.wait("PUT", extenders+"db", withRecipe), "/approve"), "")
	if p.succeed("PUT", extenders+"db", withRecipe); driver.runs.Load() != 1 {
		t.Errorf("the recipe ran %d times, want once", driver.runs.Load())
	}
}

func TestRolloutKeepsItsPlanIfADependentIsNotPreviewedInTime(t *testing.T) {
	p, driver := startStalling(t)
	const web = `{"properties":{"environment":"` + prod + `","recipe":{"name":"web"},"connections":{"db":{"source":"` + extenders + `db"}}}}`
	for _, r := range [][2]string{{"db", withRecipe}, {"web", web}} {
		p.succeed("POST", at(p.wait("PUT", extenders+r[0], r[1]), "/approve"), "")
		p.succeed("PUT", extenders+r[0], r[1])
	}
	plan := p.wait("POST", prod+"/startRollout", `{"resourceType":"Applications.Core/extenders","templatePath":"registry.invalid/db:2"}`)
	p.succeed("POST", at(plan, "/approve"), "")
	driver.stalled.Store(true)
	p.fail(core.CodeUnavailable, "the plan is kept", "POST", at(plan, "/apply"), "")
	p.wantState(plan, arm.PlanApproved)
}
