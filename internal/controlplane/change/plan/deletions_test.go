package plan_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	shopUID  = "00000000-0000-4000-8000-000000000001"
	otherUID = "00000000-0000-4000-8000-000000000002"
	version  = servertest.APIVersion
)

// requestingRecipe keeps the server from repeating a pending deletion. A repetition that overlaps a test's own write could find the plan
// stale, before the server withdraws it.
const requestingRecipe = `{"apiVersion":"radapp.io/v1","kind":"Recipe","metadata":{"name":"db","generation":1},"spec":{}}`

var cache = core.MustParseID(providers + "Applications.Datastores/redisCaches/db")

// pendingPlane is a control plane with the resource of a Recipe, whose environment keeps data. Its cluster has one namespace.
type pendingPlane struct {
	*plane
	api *client.Client
	// recipes has the items of the namespace's list of Recipes, and listings counts the requests for it.
	recipes  atomic.Value
	listings atomic.Int64
	// losesDeletion makes the next deletion of the resource fail with an unknown outcome, as a kill does.
	losesDeletion atomic.Bool
}

type lossyStore struct {
	store.Store
	p *pendingPlane
}

func (s lossyStore) AcceptDelete(ctx context.Context, d store.Delete) (core.Resource, error) {
	if d.ID.Equal(cache) && s.p.losesDeletion.Swap(false) {
		return core.Resource{}, store.Unavailable(store.Outage{Summary: "the store cannot be reached"})
	}
	return s.Store.AcceptDelete(ctx, d)
}

func startPending(t *testing.T, approval string) *pendingPlane {
	t.Parallel()
	p := &pendingPlane{plane: &plane{T: t}}
	p.recipes.Store("")
	cluster := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case strings.HasSuffix(r.URL.Path, "/shop/recipes"):
			fmt.Fprintf(w, `{"apiVersion":"radapp.io/v1","kind":"RecipeList","items":[%s]}`, p.recipes.Load())
			p.listings.Add(1)
		case strings.HasPrefix(r.URL.Path, "/api/v1/namespaces/") && strings.Count(r.URL.Path, "/") == 4:
			fmt.Fprintf(w, `{"apiVersion":"v1","kind":"Namespace","metadata":{"uid":%q}}`, shopUID)
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(cluster.Close)

	p.Plane = servertest.StartWith(t, func(o *server.Options) {
		p.store, o.Now = o.Store, func() time.Time { return time.Now().Add(time.Duration(p.ahead.Load())) }
		o.Store, o.Deployments.Base = lossyStore{o.Store, p}, extension.Scope{Cluster: "local"}
		o.Deployments.Resolver = scope.NewResolver(map[string]scope.Connect{"local": func(context.Context) (*kubernetes.Cluster, error) {
			return kubernetes.New("local", &rest.Config{Host: cluster.URL}, kubernetes.Options{})
		}})
	})
	p.api = client.New(p.URL, client.Options{})
	p.succeed("PUT", prod, keepingEnvironment("None", true))
	p.must(p.request("first", "reports,audit", ""))
	p.succeed("PUT", prod, keepingEnvironment(approval, true))
	return p
}

func keepingEnvironment(approval string, keepsData bool) string {
	return fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":"prod"},"allowedNamespaces":["*"],"approval":%q,
"recovery":{"keepData":%t}}}`, approval, keepsData)
}

func (p *pendingPlane) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

// request writes the resource as the Recipe with a uid does.
func (p *pendingPlane) request(uid, allowed, namespaceUID string) error {
	body := arm.Put{Resource: arm.Resource{
		Properties: map[string]any{"environment": prod, "resourceProvisioning": "manual", "host": "db.shop", "port": 6379},
		Tags:       map[string]string{core.TagAllowedNamespaces: allowed},
		Owner:      &arm.Owner{Cluster: "local", Namespace: "shop", Kind: "Recipe", Name: "db", UID: uid},
	}}
	if uid != "first" {
		body.Replaces = "first"
	}
	if _, err := p.api.Put(p.Context(), cache, version, body, client.Precondition{NamespaceUID: namespaceUID}); err != nil {
		return err
	}
	wait.Until(p.T, "the write ends", func() bool { return p.stored().State.Terminal() })
	return nil
}

// release deletes the resource as the controller of its first Recipe does.
func (p *pendingPlane) release(o client.RemoveOptions) error {
	o.OwnerUID, o.NamespaceUID = "first", shopUID
	_, err := p.api.Remove(p.Context(), cache, version, o)
	return err
}

// stored returns the resource, or zero.
func (p *pendingPlane) stored() core.Resource {
	r, _, err := p.store.Get(p.Context(), cache)
	if !core.IsCode(err, core.CodeNotFound) {
		p.must(err)
	}
	return r
}

// awaitPending returns the plan of the only pending deletion when that has a state, and is none of some earlier ones.
func (p *pendingPlane) awaitPending(state string, earlier ...arm.Plan) (plan arm.Plan) {
	p.Helper()
	wait.For(p.T, "a pending deletion whose plan is "+state, func() error {
		all, err := p.api.Findings(p.Context(), arm.SourcePendingDeletions)
		p.must(err)
		found := len(all.Value) == 1 && strings.Contains(all.Value[0].Summary, all.Value[0].Plan)
		if found {
			plan = arm.Plan{}
			if name := all.Value[0].Plan; name != "" {
				plan, _ = p.api.Plan(p.Context(), name) // One that has just been deleted has no state.
			}
			found = plan.State == state
		}
		for _, other := range earlier {
			found = found && plan.Name != other.Name
		}
		return wait.Unless(found, "got %+v", all)
	})
	return plan
}

func (p *pendingPlane) leave() arm.Plan {
	p.Helper()
	p.must(p.release(client.RemoveOptions{}))
	return p.awaitPending(arm.PlanWaiting)
}

func (p *pendingPlane) awaitState(plan arm.Plan, state string) {
	p.Helper()
	wait.Until(p.T, "the plan is "+state, func() bool { return p.succeed("GET", at(plan, ""), "").plan().State == state })
}

func (p *pendingPlane) awaitDeleted() {
	p.Helper()
	wait.Until(p.T, "the resource is deleted", func() bool { return p.stored().ID.IsZero() })
}

func TestTheServerCarriesOutAPendingDeletionOnceItIsApproved(t *testing.T) {
	p := startPending(t, "Destructive")
	plan := p.leave()
	if tags := p.stored().Tags; tags[radapp.TagRetained] == "" || tags[core.TagAllowedNamespaces] != "reports,audit" {
		t.Errorf("got the tags %v, want a retained resource that other namespaces may still use", tags)
	}
	if again := p.leave(); again.Name != plan.Name {
		t.Errorf("a repeated deletion has replaced plan %s with %s", plan.Name, again.Name)
	}

	p.succeed("POST", at(plan, "/approve"), "{}")
	p.awaitDeleted()
	p.wantState(plan, arm.PlanApplied)
}

func TestADeletionWaitsAsBeforeWithoutTheRuleOrTheNamespace(t *testing.T) {
	p := startPending(t, "None")
	p.succeed("PUT", prod, keepingEnvironment("Destructive", false))
	if err := p.release(client.RemoveOptions{}); !core.IsCode(err, core.CodeApprovalRequired) {
		t.Errorf("without keepData, got %v, want ApprovalRequired", err)
	}

	p.succeed("PUT", prod, keepingEnvironment("Destructive", true))
	if _, err := p.api.Delete(t.Context(), cache, version, "first"); !core.IsCode(err, core.CodeApprovalRequired) {
		t.Errorf("without the namespace's uid, got %v, want ApprovalRequired", err)
	}

	// The Recipe that has waited since before the upgrade keeps its plan.
	waiting, err := p.api.Plans(t.Context(), arm.PlanWaiting)
	p.must(err)
	if plan := p.leave(); len(waiting) != 1 || plan.Name != waiting[0].Name {
		t.Errorf("got plan %s, want the only one of %v", plan.Name, waiting)
	}
}

func TestWhatEndsAPendingDeletionNeedsNoApprovalAndWithdrawsItsPlan(t *testing.T) {
	for name, c := range map[string]struct {
		end      func(*pendingPlane) error
		allowed  string
		retained bool
	}{
		"the same Recipe":   {func(p *pendingPlane) error { return p.request("second", "reports,audit", shopUID) }, "reports,audit", false},
		"fewer namespaces":  {func(p *pendingPlane) error { return p.request("second", "audit", shopUID) }, "audit", false},
		"the policy Retain": {func(p *pendingPlane) error { return p.release(client.RemoveOptions{Retain: true}) }, "", true},
	} {
		t.Run(name, func(t *testing.T) {
			p := startPending(t, "All")
			p.recipes.Store(requestingRecipe)
			plan := p.leave()
			p.must(c.end(p))
			p.awaitState(plan, arm.PlanSuperseded)

			tags := p.stored().Tags
			retained := tags[radapp.TagRetained] != ""
			if tags[radapp.TagPendingDeletion] != "" || retained != c.retained || tags[core.TagAllowedNamespaces] != c.allowed {
				t.Errorf("got the tags %v, want the namespaces %q and retained: %t", tags, c.allowed, c.retained)
			}
		})
	}
}

func TestATakeBackThatAllowsMoreStillWaits(t *testing.T) {
	p := startPending(t, "All")
	p.leave()
	if err := p.request("second", "*", shopUID); !core.IsCode(err, core.CodeApprovalRequired) {
		t.Errorf("got %v, want ApprovalRequired", err)
	}
}

func TestALaterNamespaceDoesNotGetWhatHasOutlivedTheEarlierOne(t *testing.T) {
	p := startPending(t, "None")
	r := p.stored()
	r.Status = json.RawMessage(`{"data":{"stores":[{"name":"cloud","members":["cloud"],"outside":true}]}}`)
	_, err := p.store.Accept(t.Context(), store.Write{Resource: r, Expect: "*", Now: time.Now()})
	p.must(err)
	p.succeed("PUT", prod, keepingEnvironment("Destructive", true))
	p.leave()

	for _, uid := range []string{otherUID, ""} {
		if err := p.request("second", "", uid); !core.IsCode(err, core.CodeUndeletionRefused) {
			t.Errorf("for the uid %q, got %v, want UndeletionRefused", uid, err)
		}
	}
	p.must(p.request("second", "", shopUID))
}

func TestAnApprovedDeletionWaitsWhileARecipeRequestsTheResource(t *testing.T) {
	p := startPending(t, "Destructive")
	// The Recipe comes first, because the server lists the Recipes as soon as the deletion is pending.
	p.recipes.Store(`{"apiVersion":"radapp.io/v1","kind":"Recipe","metadata":{"name":"orders","generation":1},"spec":{"continues":"db"}}`)
	plan := p.leave()
	p.succeed("POST", at(plan, "/approve"), "{}")
	seen := p.listings.Load()
	wait.Until(t, "the server has looked again", func() bool { return p.listings.Load() > seen+1 })
	p.awaitPending(arm.PlanApproved)

	p.recipes.Store("")
	p.awaitDeleted()
}

func TestARejectedOrExpiredDeletionStaysListedAndCanBeAskedAgain(t *testing.T) {
	p := startPending(t, "Destructive")
	first := p.leave()
	p.succeed("POST", at(first, "/reject"), "{}")
	p.awaitPending(arm.PlanRejected)
	p.must(p.release(client.RemoveOptions{}))

	p.succeed("DELETE", at(first, ""), "")
	second := p.awaitPending(arm.PlanWaiting, first)
	p.ahead.Store(int64(8 * 24 * time.Hour))
	p.awaitPending(arm.PlanExpired)

	p.succeed("DELETE", at(second, ""), "")
	p.succeed("POST", at(p.awaitPending(arm.PlanWaiting, first, second), "/approve"), "{}")
	p.awaitDeleted()
}

func TestAnApprovedDeletionResumesAfterAKill(t *testing.T) {
	p := startPending(t, "Destructive")
	plan := p.leave()
	p.losesDeletion.Store(true)
	p.succeed("POST", at(plan, "/approve"), "{}")
	wait.Until(t, "the deletion is lost", func() bool { return !p.losesDeletion.Load() })

	p.Stop()
	p.ahead.Store(int64(time.Minute))
	p.Start()
	p.awaitDeleted()
}

func TestAPolicyThatIsSetWhileADeletionWaitsRetainsTheResource(t *testing.T) {
	p := startPending(t, "None")
	r := p.stored()
	r.Status = json.RawMessage(`{"recipe":{"name":"default"}}`)
	_, err := p.store.Accept(t.Context(), store.Write{Resource: r, Expect: "*", Now: time.Now()})
	p.must(err)
	p.succeed("PUT", prod, keepingEnvironment("Destructive", true))
	p.recipes.Store(requestingRecipe)
	plan := p.leave()

	p.succeed("PATCH", prod, `{"properties":{"deletionPolicy":"Retain"}}`)
	p.recipes.Store("")
	p.awaitState(plan, arm.PlanSuperseded)
	wait.Until(t, "the resource is retained for good", func() bool {
		tags := p.stored().Tags
		return tags[radapp.TagRetained] != "" && tags[radapp.TagPendingDeletion] == ""
	})
}

func TestAPendingForgettingDeletesNothing(t *testing.T) {
	p := startPending(t, "Destructive")
	p.must(p.release(client.RemoveOptions{Forget: true}))
	plan := p.awaitPending(arm.PlanWaiting)
	p.succeed("POST", at(plan, "/approve"), "{}")
	p.awaitDeleted()
	if applied := p.succeed("GET", at(plan, ""), "").plan(); applied.State != arm.PlanApplied || applied.Operation != "" {
		t.Errorf("got %+v, want a plan that was applied without an operation", applied)
	}
}
