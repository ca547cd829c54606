package plan_test

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// hookedDriver calls a function at the start of each run and each preview. Its previews replace an object.
type hookedDriver struct {
	stallingDriver
	onRun, onPreview func(context.Context)
}

func (d *hookedDriver) Execute(ctx context.Context, run recipe.Run) (recipe.Result, error) {
	if d.onRun != nil {
		d.onRun(ctx)
	}
	return d.stallingDriver.Execute(ctx, run)
}

func (d *hookedDriver) Preview(ctx context.Context, run recipe.Run) (recipe.Preview, error) {
	if d.onPreview != nil {
		d.onPreview(ctx)
	}
	preview, err := d.stallingDriver.Preview(ctx, run)
	if strings.HasSuffix(run.Definition.Path, ":replaces") {
		preview.Changes[0].Action = change.Replace
	}
	if strings.HasSuffix(run.Definition.Path, ":unbudgeted") {
		budget := core.KubernetesID("local", "prod", "policy", "PodDisruptionBudget", "db")
		preview.Changes = []change.Change{{ID: budget, Action: change.Delete}}
	}
	return preview, err
}

func startHooked(t *testing.T, driver *hookedDriver, environment string) *plane {
	t.Parallel()
	p := &plane{T: t}
	p.Plane = servertest.StartWith(t, func(o *server.Options) {
		o.Recipes = recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"bicep": driver}})
	})
	p.succeed("PUT", prod, environment)
	return p
}

func (p *plane) waitingPlans() []arm.Plan {
	var list struct{ Value []arm.Plan }
	if err := json.Unmarshal([]byte(p.succeed("GET", arm.PlansPath+"?state="+arm.PlanWaiting, "").raw), &list); err != nil {
		p.Fatal(err)
	}
	return list.Value
}

func TestRunningRecipeNeedsApprovalOnlyForAChangeOfItsInputs(t *testing.T) {
	started, finish := make(chan struct{}), make(chan struct{})
	signal := sync.OnceFunc(func() { close(started) })
	driver := &hookedDriver{onRun: func(ctx context.Context) {
		signal()
		select {
		case <-finish:
		case <-ctx.Done():
		}
	}}
	environment := strings.Replace(guarded, arm.ApprovalAll, arm.ApprovalDestructive, 1)
	p := startHooked(t, driver, environment)

	var write sync.WaitGroup
	defer write.Wait()
	defer close(finish)
	write.Go(func() { p.send("PUT", extenders+"db", withRecipe) })
	wait.Receive(t, "the run", started)

	p.succeed("PATCH", prod, `{"properties":{"allowedNamespaces":["search"]}}`)
	p.succeed("PUT", prod, strings.Replace(environment, "web:1", "web:2", 1))
	p.fail(core.CodeApprovalRequired, "may delete or replace objects", "PUT", prod, strings.Replace(environment, "db:1", "db:2", 1))
}

func TestRemovingTheDisruptionBudgetOfARecipeIsNotDestructive(t *testing.T) {
	environment := strings.Replace(guarded, arm.ApprovalAll, arm.ApprovalDestructive, 1)
	p := startHooked(t, &hookedDriver{}, environment)
	p.succeed("PUT", extenders+"db", withRecipe)

	p.wait("PUT", prod, strings.Replace(environment, "db:1", "db:replaces", 1))
	p.succeed("PUT", prod, strings.Replace(environment, "db:1", "db:unbudgeted", 1))
}

func TestNewNamespaceLeavesOpenThePlansThatDoNotWriteTheEnvironment(t *testing.T) {
	p := start(t, arm.ApprovalDestructive)
	const weakening = `{"properties":{"approval":"None"}}`
	deletion, write := p.wait("DELETE", extenders+"db", ""), p.wait("PATCH", prod, weakening)
	p.succeed("POST", at(write, "/approve"), "")

	p.succeed("PATCH", prod, `{"properties":{"allowedNamespaces":["search"]}}`)
	p.succeed("POST", at(deletion, "/approve"), "")
	p.succeed("POST", at(deletion, "/apply"), "")
	if again := p.wait("PATCH", prod, weakening); again.Name == write.Name {
		t.Error("the plan that writes the environment has outlasted a change of it")
	}
}

func TestDeletingARecipeThatHasProvisionedNothingIsNotDestructive(t *testing.T) {
	request := func(recipeName string) string {
		return `{"owner":{"cluster":"local","namespace":"shop","kind":"Recipe","name":"db","uid":"first"},
"properties":{"environment":"` + prod + `","recipe":{"name":"` + recipeName + `"}}}`
	}
	for name, c := range map[string]struct {
		recipes []string
		waits   bool
	}{
		"its recipe does not exist": {recipes: []string{"missing"}},
		"it has run":                {recipes: []string{"default"}, waits: true},
		"it has run before":         {recipes: []string{"default", "missing"}, waits: true},
	} {
		t.Run(name, func(t *testing.T) {
			open := strings.Replace(guarded, `"approval":"All"`, `"allowedNamespaces":["*"]`, 1)
			p := startHooked(t, &hookedDriver{}, open)
			for _, recipeName := range c.recipes {
				p.send("PUT", extenders+"db", request(recipeName))
			}
			p.succeed("GET", extenders+"db", "")
			p.succeed("PATCH", prod, `{"properties":{"approval":"Destructive"}}`)

			if r := p.send("PUT", extenders+"db", request("unknown")); (r.err.Code == string(core.CodeApprovalRequired)) != c.waits {
				t.Errorf("a write that cannot be previewed got %+v, want it to wait: %t", r.err, c.waits)
			}
			_, err := client.New(p.URL, client.Options{}).Delete(t.Context(), core.MustParseID(extenders+"db"), version, "first")
			if c.waits {
				if !core.IsCode(err, core.CodeApprovalRequired) {
					t.Errorf("got %v, want ApprovalRequired", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			wait.Until(t, "the resource is gone", func() bool { return p.send("GET", extenders+"db", "").status == http.StatusNotFound })
		})
	}
}

func TestRefreshThatWaitsForApprovalHoldsUpNoOtherChangeOfItsEnvironment(t *testing.T) {
	const shared = `{"properties":{"recipes":{"Applications.Core/extenders":{"kind":"bicep","source":"registry.invalid/db:1"}}}}`
	p := startHooked(t, &hookedDriver{}, `{"properties":{"compute":{"kind":"kubernetes","namespace":"prod"}}}`)
	p.succeed("PUT", pack, shared)
	p.succeed("PUT", staging, strings.Replace(environment(""), "prod", "staging", 1))
	p.succeed("PUT", prod, environment(arm.ApprovalDestructive))
	p.succeed("PUT", extenders+"db", withRecipe)

	// The rollout of a shared pack leaves the resource with a plan of its own.
	p.succeed("POST", pack+"/startRollout", `{"resourceType":"Applications.Core/extenders","templatePath":"registry.invalid/db:replaces"}`)
	wait.Until(t, "the end of the rollout", func() bool {
		return strings.Contains(p.succeed("POST", pack+"/getRollout", `{"resourceType":"Applications.Core/extenders"}`).raw, arm.RolloutSucceeded)
	})

	// The server makes that plan in the background, and makes it anew when the environment's settings have changed.
	awaitRefresh := func() {
		wait.For(t, "only the plan of the refresh", func() error {
			plans := p.waitingPlans()
			return wait.Unless(len(plans) == 1 && plans[0].Kind == arm.PlanOfRefresh, "got the plans %+v", plans)
		})
	}
	awaitRefresh()

	p.succeed("PATCH", prod, `{"properties":{"allowedNamespaces":["search"]}}`)
	p.succeed("PATCH", prod, `{"properties":{"recovery":{"window":"30d"}}}`)
	awaitRefresh()
}

func TestRepeatedRequestLeavesOnePlanAlthoughItsPreviewsOverlap(t *testing.T) {
	const requests = 3
	arrivals, allArrived := make(chan struct{}, 100), make(chan struct{})
	p := startHooked(t, &hookedDriver{onPreview: func(ctx context.Context) {
		arrivals <- struct{}{}
		select {
		case <-allArrived:
		case <-ctx.Done():
		}
	}}, guarded)

	var all sync.WaitGroup
	for range requests {
		all.Go(func() {
			if r := p.send("PUT", extenders+"db", withRecipe); r.err.Code != string(core.CodeApprovalRequired) {
				t.Errorf("got %+v, want a wait for approval", r.err)
			}
		})
	}
	for range requests {
		wait.Receive(t, "a preview", arrivals)
	}
	close(allArrived)
	all.Wait()

	plans := p.waitingPlans()
	if len(plans) != 1 {
		t.Fatalf("got the plans %+v, want one", plans)
	}
	p.succeed("POST", at(plans[0], "/approve"), "")
	p.succeed("PUT", extenders+"db", withRecipe)
}
