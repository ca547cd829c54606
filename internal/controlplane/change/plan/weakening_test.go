package plan_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

func TestRemovingAProtectionNeedsApproval(t *testing.T) {
	const db, retain = extenders + "db", `,"deletionPolicy":"Retain"`
	packWith := func(policy string) string {
		return `{"properties":{"recipes":{"Applications.Datastores/redisCaches":{"kind":"bicep","source":"both"` + policy + `}}}}`
	}
	environment := func(policy, packs string) string {
		const template = `"templateKind":"bicep","templatePath":"both"`
		return `{"properties":{"compute":{"kind":"kubernetes","namespace":"prod"},"approval":"Destructive","recipePacks":[` + packs + `],
			"recipes":{"Applications.Core/extenders":{"default":{` + template + policy + `},"plain":{` + template + `}}}}}`
	}
	resource := func(tags, recipeName string) string {
		return `{"tags":{` + tags + `},"properties":{"environment":"` + prod + `","recipe":{"name":"` + recipeName + `"}}}`
	}
	const retained, protected = `"radapp.io/deletion-policy":"Retain"`, `"radapp.io/protect":"true"`
	const both = retained + "," + protected

	for name, c := range map[string]struct{ target, body, want string }{
		"a resource's policy":     {db, resource(protected, "default"), "deletion policy of Applications.Core/extenders db"},
		"a resource's protection": {db, resource(retained, "default"), "protection (radapp.io/protect)"},
		"another recipe":          {db, resource(both, "plain"), "deletion policy of Applications.Core/extenders db"},
		"a registration's policy": {prod, environment("", `"`+pack+`"`), `deletion policy of recipe "default" for Applications.Core/extenders`},
		"a pack's policy":         {pack, packWith(""), "deletion policy of the recipe for"},
		"the whole pack":          {prod, environment(retain, ""), `deletion policy of recipe "default" for Applications.Datastores`},
		"another tag":             {db, resource(both+`,"team":"a"`, "default"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &plane{T: t, Plane: servertest.StartWith(t, func(o *server.Options) {
				o.Recipes = recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"bicep": fixedResults{}}})
			})}
			p.succeed("PUT", pack, packWith(retain))
			p.succeed("PUT", prod, environment(retain, `"`+pack+`"`))
			p.succeed("PUT", db, resource(both, "default"))

			if c.want != "" {
				plan := p.wait("PUT", c.target, c.body)
				if !strings.Contains(plan.Reason, "weakens the "+c.want) {
					t.Errorf("got the reason %q, want it to name the %s", plan.Reason, c.want)
				}
				p.succeed("POST", at(plan, "/approve"), "")
			}
			p.succeed("PUT", c.target, c.body)
		})
	}
}

func TestWeakeningTheRuleForDataNeedsApproval(t *testing.T) {
	environment := func(recovery string) string {
		return `{"properties":{"compute":{"kind":"kubernetes"},"approval":"Destructive","recovery":{` + recovery + `}}}`
	}

	for recovery, want := range map[string]string{
		``:                             "",
		`"kindsWithoutData":["b"]`:     "",
		`"kindsWithoutData":["b","c"]`: "(kindsWithoutData)",
		`"keepData":false`:             "(keepData)",
	} {
		t.Run(recovery, func(t *testing.T) {
			t.Parallel()
			p := &plane{T: t, Plane: servertest.Start(t)}
			p.succeed("PUT", prod, environment(`"keepData":true,"kindsWithoutData":["a","b"]`))

			if want != "" {
				plan := p.wait("PUT", prod, environment(recovery))
				if !strings.Contains(plan.Reason, want) {
					t.Errorf("got the reason %q, want it to name %s", plan.Reason, want)
				}
				p.succeed("POST", at(plan, "/approve"), "")
			}
			p.succeed("PUT", prod, environment(recovery))
		})
	}
}
