package plan_test

import (
	"context"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// startSharing returns a plane in which a second environment uses the pack of prod.
func startSharing(t *testing.T, approval string) *plane {
	p := start(t, approval)
	p.succeed("PUT", providers+"Applications.Core/environments/second", environment(""))
	return p
}

func (p *plane) holdsPack() bool { return len(recipe.HeldPacks(p.row(prod))) > 0 }

func TestPackOfTwoEnvironmentsIsHeldOnlyWhereItsChangeNeedsApproval(t *testing.T) {
	for approval, held := range map[string]bool{arm.ApprovalAll: true, arm.ApprovalDestructive: false} {
		t.Run(approval, func(t *testing.T) {
			p := startSharing(t, approval)
			if p.succeed("PUT", pack, packBody("two")); p.holdsPack() != held {
				t.Errorf("prod holds the pack: %t, want %t", !held, held)
			}
		})
	}
}

func TestTemplateThatChangesASharedPackAndItsEnvironmentNeedsOnePlan(t *testing.T) {
	p := startSharing(t, arm.ApprovalAll)
	body := strings.Replace(template(prod, "small", "c"), `"resources":{`, `"resources":{"pack":{"type":"Radius.Core/recipePacks",
"apiVersion":"2025-08-01-preview","name":"base",`+packBody("two")[1:]+`,`, 1)
	p.succeed("POST", at(p.wait("PUT", deploys+"d", body), "/approve"), "")
	if p.succeed("PUT", deploys+"d", body); p.holdsPack() {
		t.Error("prod holds a version that it has approved to leave")
	}
}

func TestHeldRecipeKeepsItsSettingForConnectionSecrets(t *testing.T) {
	for name, inherited := range map[string]bool{"it has never asked": false, "it has inherited the setting": true} {
		t.Run(name, func(t *testing.T) {
			p := startSharing(t, "")
			if inherited {
				p.succeed("PUT", pack, strings.Replace(packBody("one"), `"kind"`, `"connectionSecrets":true,"kind"`, 1))
				p.succeed("PUT", pack, packBody("one"))
			}
			p.succeed("PUT", prod, environment(arm.ApprovalAll))
			p.succeed("PUT", pack, packBody("two"))

			load := func(context.Context, core.ID) (core.Resource, error) { return p.row(pack), nil }
			got := recipe.Registered(t.Context(), p.row(prod), nil, load)["Radius.Data/redisCaches"][recipe.DefaultName]
			if !strings.HasSuffix(got.Path, ":one") || got.ConnectionSecrets != inherited {
				t.Errorf("prod runs %s with secrets: %t, want the held version with secrets: %t", got.Path, got.ConnectionSecrets, inherited)
			}
		})
	}
}
