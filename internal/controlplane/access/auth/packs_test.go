package auth_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// versionDriver remembers the source and the password with which each resource has run last. It cannot preview, so every refresh
// counts as destructive.
type versionDriver struct {
	hostDriver
	ran sync.Map
}

func (d *versionDriver) Execute(_ context.Context, run recipe.Run) (recipe.Result, error) {
	d.ran.Store(run.Owner.Name(), fmt.Sprint(run.Definition.Path, " ", run.Parameters["password"]))
	return recipe.Result{Definition: run.Definition}, nil
}

func (*versionDriver) Parameters(context.Context, recipe.Definition) (map[string]json.RawMessage, error) {
	return map[string]json.RawMessage{"password": json.RawMessage(`{"secure":true}`)}, nil
}

const sharedPack = bank + "/providers/Radius.Core/recipePacks/base"

// sharing has pat's pack, which the resource "free" uses without approval, and the resource "held" in an environment that bob approves.
type sharing struct {
	refreshing
	versions  *versionDriver
	root, pat *caller
}

func startSharing(t *testing.T, approval string) sharing {
	t.Parallel()
	var f *testServer
	s := sharing{refreshing: refreshing{T: t}, versions: &versionDriver{}}
	f, as := startWithIssuerAndRecipes(t, recipe.NewEngine(authority.Unconfined, recipe.Options{
		Drivers: map[string]recipe.Driver{"bicep": s.versions},
		Load: func(ctx context.Context, id core.ID) (core.Resource, error) {
			stored, _, err := f.store.Get(ctx, id)
			return stored, err
		},
	}))
	s.root, s.pat, s.bob = as("root"), as("pat"), as("bob")
	s.root.want(200, "PUT", shop, `{}`)
	s.root.want(200, "PUT", bank, `{}`)
	s.root.assignRole(bank, "pat", "user:u-pat", "Owner")
	s.root.assignRole(shop, "bob", "user:u-bob", "Approver")
	s.publish(1)
	for group, name := range map[string]string{bank: "free", shop: "held"} {
		s.root.want(200, "PUT", group+env+"e", strings.Replace(envBody, `"compute"`, `"recipePacks":["`+sharedPack+`"],"compute"`, 1))
		s.create(group, name)
	}
	s.root.want(200, "PUT", shop+env+"e",
		strings.Replace(envBody, `"compute"`, `"approval":"`+approval+`","recipePacks":["`+sharedPack+`"],"compute"`, 1))
	return s
}

func (s sharing) create(group, name string) {
	s.root.finish("PUT", group+extenders+name, `{"properties":{"environment":"`+group+env+`e"}}`)
}

func (s sharing) publish(version int) {
	s.pat.want(200, "PUT", sharedPack+"?api-version=2025-08-01-preview", fmt.Sprintf(`{"properties":{"recipes":{"Applications.Core/extenders":
{"kind":"bicep","source":"registry.invalid/db:%d","parameters":{"password":"hunter2-canary-%[1]d"}}}}}`, version))
}

func (s sharing) awaitVersion(name string, version int) {
	s.Helper()
	wait.For(s, name+" runs its version", func() error {
		got, _ := s.versions.ran.Load(name)
		return wait.Unless(got == fmt.Sprintf("registry.invalid/db:%d hunter2-canary-%[1]d", version), "it ran %v", got)
	})
}

// awaitRelease returns the only plan that waits, once it shows a version.
func (s sharing) awaitRelease(version int) (plan arm.Plan) {
	s.Helper()
	wait.For(s, "the release waits", func() error {
		plans := s.waiting()
		if len(plans) != 1 {
			return fmt.Errorf("the plans %+v wait", plans)
		}
		plan = plans[0]
		shown := s.root.want(200, "GET", plan.ID, "").raw
		if strings.Contains(shown, "canary") {
			s.Fatalf("the plan has a secret: %s", shown)
		}
		return wait.Unless(strings.Contains(shown, fmt.Sprint(`"after":"registry.invalid/db:`, version)), "the plan is %s", shown)
	})
	return plan
}

func TestApprovalHoldsBackASharedPackOnlyForItsEnvironment(t *testing.T) {
	for _, approval := range []string{arm.ApprovalAll, arm.ApprovalDestructive} {
		t.Run(approval, func(t *testing.T) {
			s := startSharing(t, approval)
			s.publish(2)
			s.awaitVersion("free", 2)
			s.bob.want(200, "POST", s.awaitRelease(2).ID+"/reject", "")
			if shown := s.bob.want(200, "GET", shop+env+"e", "").raw; strings.Contains(shown, "canary") || !strings.Contains(shown, "heldPacks") {
				t.Errorf("want the environment to name the pack that it holds, without its secret: %s", shown)
			}

			// The environment goes on with the version that it had, also for a new resource.
			if approval == arm.ApprovalAll {
				creation := s.root.waitingPlan("PUT", shop+extenders+"new", `{"properties":{"environment":"`+shop+env+`e"}}`)
				s.bob.want(200, "POST", creation+"/approve", "")
			}
			s.create(shop, "new")
			s.awaitVersion("new", 1)
			s.awaitVersion("held", 1)

			s.publish(3)
			s.awaitVersion("free", 3)
			plan := s.awaitRelease(3)
			s.pat.want(404, "POST", plan.ID+"/approve", "")
			s.bob.want(200, "POST", plan.ID+"/approve", "")
			s.awaitVersion("held", 3)
			s.awaitVersion("new", 3)
		})
	}
}

func TestPackThatIsChangedBackIsNoLongerHeld(t *testing.T) {
	s := startSharing(t, arm.ApprovalAll)
	s.publish(2)
	s.awaitRelease(2)
	s.publish(1)
	wait.For(t, "the plan is withdrawn", func() error {
		shown := s.bob.want(200, "GET", shop+env+"e", "").raw
		return wait.Unless(len(s.waiting()) == 0 && !strings.Contains(shown, "heldPacks"), "the environment is %s", shown)
	})
	s.awaitVersion("held", 1)
}

func TestApprovalDoesNotHoldUpTheRolloutOfASharedPack(t *testing.T) {
	for _, approval := range []string{arm.ApprovalAll, arm.ApprovalDestructive} {
		t.Run(approval, func(t *testing.T) {
			s := startSharing(t, approval)
			const version = "?api-version=2025-08-01-preview"
			s.pat.want(200, "POST", sharedPack+"/startRollout"+version, `{"resourceType":"Applications.Core/extenders",
"templatePath":"registry.invalid/db:2","parameters":{"password":"hunter2-canary-2"}}`)
			wait.For(t, "the rollout registers its change", func() error {
				shown := s.pat.want(200, "GET", sharedPack+version, "").raw
				return wait.Unless(strings.Contains(shown, "db:2"), "the pack is %s", shown)
			})
			s.awaitVersion("free", 2)
			s.awaitVersion("held", 1)
			wait.For(t, "the approved change reaches the environment", func() error {
				for _, plan := range s.waiting() {
					s.bob.send("POST", plan.ID+"/approve", "") // It may have been superseded since.
				}
				got, _ := s.versions.ran.Load("held")
				return wait.Unless(got == "registry.invalid/db:2 hunter2-canary-2", "it ran %v", got)
			})
		})
	}
}

func TestConnectionGivesNoSayInTheChangesOfItsSource(t *testing.T) {
	r := startRefreshing(t)
	r.ann.want(200, "PUT", bank+env+"e", strings.Replace(envBody, `"compute"`, `"approval":"All","compute"`, 1))
	r.ann.assignRole(bank, "carl", "user:u-carl", "Approver")
	body := `{"properties":{"environment":"` + bank + env + `e","host":"b",` + manual + `}}`
	r.ann.f.as("carl").want(200, "POST", r.ann.waitingPlan("PUT", bank+extenders+"source", body)+"/approve", "")
	r.setSource("b")
	r.bob.want(200, "POST", r.awaitPlan()+"/approve", "")
	wait.For(t, "the refresh runs", func() error { return wait.Unless(r.driver.host.Load() == "b", "it has the old host") })
}
