package plan_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// fixedResults is a driver whose template path selects its result. Its preview of "generated" knows only the names.
type fixedResults struct{ recipe.Unsupported }

func (fixedResults) Fetch(_ context.Context, run recipe.Run) (any, string, error) {
	return nil, "sha256:" + run.Definition.Path, nil
}

func (fixedResults) Execute(_ context.Context, run recipe.Run) (recipe.Result, error) {
	result := map[string]recipe.Result{
		"both":      {Values: map[string]any{"host": "a"}, Secrets: map[string]any{"key": canary}},
		"sealed":    {Secrets: map[string]any{"host": "b.example.test", "key": canary}},
		"null":      {Values: map[string]any{"host": nil}, Secrets: map[string]any{"key": canary}},
		"renamed":   {Values: map[string]any{"server": "a"}},
		"generated": {Values: map[string]any{"host": "a"}},
	}[run.Definition.Path]
	result.Definition = run.Definition
	return result, nil
}

func (d fixedResults) Preview(ctx context.Context, run recipe.Run) (recipe.Preview, error) {
	result, err := d.Execute(ctx, run)
	if run.Definition.Path == "generated" {
		return recipe.Preview{Names: new(result.Names())}, err
	}
	return recipe.Preview{Result: &result}, err
}

func (fixedResults) Delete(context.Context, recipe.Deletion) error { return nil }

func TestWithdrawingAValueFromWorkloadsIsDestructive(t *testing.T) {
	const db, manual = extenders + "db", `,"resourceProvisioning":"manual"`
	resource := func(properties string) string {
		return `{"properties":{"environment":"` + prod + `"` + properties + `}}`
	}
	registering := func(path string) string {
		return fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":"prod"},"approval":"Destructive",
			"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"bicep","templatePath":%q}}}}}`, path)
	}

	for name, c := range map[string]struct {
		before, target, body, want string
		unconnected                bool
	}{
		"results are renamed":           {target: prod, body: registering("renamed"), want: "host, key"},
		"one becomes null":              {target: prod, body: registering("null"), want: "host"},
		"only the names are known":      {target: prod, body: registering("generated"), want: "key"},
		"one becomes a secret":          {target: prod, body: registering("sealed")},
		"nothing is connected":          {target: prod, body: registering("renamed"), unconnected: true},
		"a setting is removed":          {before: `,"size":"S"`, target: db, body: resource("")},
		"the recipe is given up":        {target: db, body: resource(manual + `,"host":"b"`), want: "key"},
		"a manual value is removed":     {before: manual + `,"host":"b"`, target: db, body: resource(manual), want: "host"},
		"a recipe lacks a manual value": {before: manual + `,"host":"b","port":1`, target: db, body: resource(""), want: "port"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &plane{T: t, Plane: servertest.StartWith(t, func(o *server.Options) {
				o.Recipes = recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"bicep": fixedResults{}}})
			})}
			p.succeed("PUT", prod, registering("both"))
			p.succeed("PUT", db, resource(c.before))
			if !c.unconnected {
				p.succeed("PUT", extenders+"web", resource(manual+`,"connections":{"db":{"source":"`+db+`"}}`))
			}
			if c.want == "" {
				p.succeed("PUT", c.target, c.body)
				return
			}

			before := p.succeed("GET", db, "").raw
			plan := p.wait("PUT", c.target, c.body)
			shown := p.succeed("GET", at(plan, ""), "").raw
			if !plan.Destructive || !strings.Contains(plan.Reason, "withdraws "+c.want+" of") || !strings.Contains(shown, `"withdrawn":[`) {
				t.Errorf("got the plan %s, want a destructive one that withdraws %s", shown, c.want)
			}

			p.succeed("POST", at(plan, "/approve"), "")
			p.succeed("PUT", c.target, c.body)
			p.wantState(plan, arm.PlanApplied)
			wait.For(t, "the approval covers the run", func() error {
				now := p.succeed("GET", db, "").raw
				return wait.Unless(now != before && strings.Contains(now, `"Succeeded"`), "the resource is %s", now)
			})
		})
	}
}
