package plan_test

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// declaringDriver has recipes with parameters.
type declaringDriver struct{ stallingDriver }

func (*declaringDriver) Parameters(context.Context, recipe.Definition) (map[string]json.RawMessage, error) {
	return map[string]json.RawMessage{
		"size":     json.RawMessage(`{"type":"string","defaultValue":"XS"}`),
		"zone":     json.RawMessage(`{"type":"string","defaultValue":"[resourceGroup().location]"}`),
		"tier":     json.RawMessage(`{"type":"string","defaultValue":""}`),
		"budget":   json.RawMessage(`{"type":"bool","defaultValue":true}`),
		"password": json.RawMessage(`{"type":"string","secure":true,"defaultValue":""}`),
	}, nil
}

func (d *declaringDriver) Classify(ctx context.Context, def recipe.Definition) (secrecy.Tree, error) {
	return recipe.ClassifyByDeclarations(ctx, d, def)
}

func (p *plane) wantDelta(plan arm.Plan, want ...string) {
	p.Helper()
	var got []string
	for _, c := range p.succeed("GET", at(plan, ""), "").plan().Changes[0].Delta {
		got = append(got, fmt.Sprint(c.Kind, " ", strings.TrimPrefix(path.Ext(c.Path), "."), ": ", c.Before, " -> ", c.After))
	}
	if !slices.Equal(got, want) {
		p.Errorf("got the changes %q, want %q", got, want)
	}
}

func TestPlansOfARolloutAndOfItsUndoingShowTheOldValues(t *testing.T) {
	t.Parallel()
	p := &plane{T: t}
	p.Plane = servertest.StartWith(t, func(o *server.Options) {
		o.Recipes = recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"bicep": &declaringDriver{}}})
	})
	p.succeed("PUT", prod, `{"properties":{"compute":{"kind":"kubernetes","namespace":"prod"},"recipes":{"Applications.Core/extenders":
{"default":{"templateKind":"bicep","templatePath":"registry.invalid/db:1",
"parameters":{"size":"S","tier":"gold","password":"`+canary+`"}}}}}}`)
	p.succeed("PUT", extenders+"a", withRecipe)
	p.succeed("PUT", extenders+"b", withRecipe)
	p.succeed("PATCH", prod, `{"properties":{"approval":"All"}}`)

	const ref = `"resourceType":"Applications.Core/extenders"`
	const hidden = "Modify password: " + redact.Mark + " -> " + redact.Mark
	plan := p.wait("POST", prod+"/startRollout", `{`+ref+`,"stages":[1],"pause":true,
"parameters":{"size":"M","tier":null,"zone":"b","budget":false,"password":"`+canary+`2"}}`)
	p.wantDelta(plan, "Modify budget: true -> false", hidden, "Modify size: S -> M", "Delete tier: gold -> <nil>", "Create zone: <nil> -> b")

	p.succeed("POST", at(plan, "/approve"), "")
	p.succeed("POST", at(plan, "/apply"), "")
	wait.Until(t, "the pause", func() bool {
		return strings.Contains(p.succeed("POST", prod+"/getRollout", `{`+ref+`}`).raw, arm.RolloutPaused)
	})
	undoing := p.wait("POST", prod+"/undoRollout", `{`+ref+`}`)
	p.wantDelta(undoing, "Modify budget: false -> true", hidden, "Modify size: M -> S",
		"Create tier: <nil> -> gold", "Delete zone: b -> <nil>")
}
