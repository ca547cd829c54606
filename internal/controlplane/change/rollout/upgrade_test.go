package rollout_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/recipes"
)

const (
	version   = "2023-10-01-preview"
	providers = "/planes/radius/local/resourceGroups/default/providers/"
	extenders = "Applications.Core/extenders"
	prod      = providers + "Applications.Core/environments/prod"
	pack      = providers + "Radius.Core/recipePacks/base"
	ref       = `"resourceType":"` + extenders + `"`

	following = "builtin:redis"
	earlier   = following + "@sha256:0000000000000000000000000000000000000000000000000000000000000000"
)

var current = recipes.Pinned(following)

// versionDriver has one StatefulSet for each resource. The current template does to it what faults has for the resource's name.
type versionDriver struct {
	recipe.Unsupported
	faults, ran sync.Map
}

func setOf(run recipe.Run) core.ID {
	return core.KubernetesID("local", "prod", "apps", "StatefulSet", run.Owner.Name())
}

func (d *versionDriver) has(run recipe.Run, fault string) bool {
	set, _ := d.faults.Load(run.Owner.Name())
	return set == fault && run.Definition.Path == current
}

func (*versionDriver) Fetch(_ context.Context, run recipe.Run) (any, string, error) {
	return nil, run.Definition.Path, nil
}

func (d *versionDriver) Execute(ctx context.Context, run recipe.Run) (recipe.Result, error) {
	d.ran.Store(run.Owner.Name(), run.Definition.Path)
	if d.has(run, "fails") {
		return recipe.Result{}, errors.New("it has failed")
	}
	outputs := []core.Output{{ID: setOf(run), State: core.OutputCreated}}
	return recipe.Result{Outputs: outputs}, run.Record(ctx, outputs, nil)
}

func (d *versionDriver) Preview(_ context.Context, run recipe.Run) (recipe.Preview, error) {
	c := change.Change{ID: setOf(run), Action: change.Update, Paths: []string{"metadata.labels.a"}}
	if d.has(run, "restarts") {
		c.Paths = []string{"spec.template.spec.containers.0.env"}
	}
	return recipe.Preview{Changes: []change.Change{c}, Result: &recipe.Result{}}, nil
}

func (*versionDriver) Delete(context.Context, recipe.Deletion) error { return nil }

type installation struct {
	*testing.T
	*servertest.Plane
	versionDriver
	recipeSet string
	writes    int
}

// install returns an installation whose resources a, b and c have run a pinned template.
func install(t *testing.T, recipeSet string) *installation {
	t.Parallel()
	i := &installation{T: t, recipeSet: recipeSet}
	i.Plane = servertest.StartWith(t, func(o *server.Options) {
		o.Recipes = recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"template": &i.versionDriver}})
	})
	i.register(earlier)
	if recipeSet == pack {
		i.Put(prod, version, `{"properties":{"compute":{"kind":"kubernetes","namespace":"prod"},"recipePacks":["base"]}}`)
	}
	for _, name := range []string{"a", "b", "c"} {
		i.write(name)
	}
	return i
}

func (i *installation) register(path string) {
	if i.recipeSet == pack {
		i.Put(pack, "2025-08-01-preview", fmt.Sprintf(`{"properties":{"recipes":{%q:{"kind":"template","source":%q}}}}`, extenders, path))
		return
	}
	i.Put(prod, version, fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":"prod"},
		"recipes":{%q:{"default":{"templateKind":"template","templatePath":%q}}}}}`, extenders, path))
}

// write changes a resource, and waits for its run.
func (i *installation) write(name string) {
	i.writes++
	id := providers + extenders + "/" + name
	i.Put(id, version, fmt.Sprintf(`{"properties":{"environment":%q,"write":%d}}`, prod, i.writes))
	wait.Until(i, "the run has ended", func() bool {
		_, live, _ := i.Store().Get(i.Context(), core.MustParseID(id))
		return live == nil
	})
}

// upgrade starts the server on its store as if 0.8.0 had written that.
func (i *installation) upgrade() {
	if err := i.Store().Rewrite(i.Context(), store.DataVersion, store.FirstDataVersion, nil); err != nil {
		i.Fatal(err)
	}
	i.restart()
}

func (i *installation) restart() {
	i.Stop()
	i.Start()
}

func (i *installation) send(method, path, body string, into any) {
	i.Helper()
	apiVersion := version
	if strings.HasPrefix(path, pack) {
		apiVersion = "2025-08-01-preview"
	}
	r, _ := http.NewRequestWithContext(i.Context(), method, i.URL+path+"?api-version="+apiVersion, strings.NewReader(body))
	answer, err := i.Client().Do(r)
	if err != nil {
		i.Fatal(err)
	}
	defer answer.Body.Close()

	raw, _ := io.ReadAll(answer.Body)
	if into == nil && answer.StatusCode >= 300 {
		i.Fatalf("%s %s: %s", method, path, raw)
	}
	_ = json.Unmarshal(raw, into) // The caller checks its fields.
}

func (i *installation) await(state string, revisionAfter int) (r arm.Rollout) {
	i.Helper()
	wait.Until(i, "the rollout is "+state, func() bool {
		r = arm.Rollout{}
		i.send("POST", i.recipeSet+"/getRollout", "{"+ref+"}", &r)
		return r.State == state && r.Revision > revisionAfter
	})
	return r
}

// want checks the template that each resource has last run. An upper-case name means the current one.
func (i *installation) want(names string) {
	i.Helper()
	for _, letter := range strings.Split(names, "") {
		name, want := strings.ToLower(letter), earlier
		if name != letter {
			want = current
		}
		if got, _ := i.ran.Load(name); got != want {
			i.Errorf("%s has run %v, want %s", name, got, want)
		}
	}
}

func (i *installation) row() (core.Resource, resource.Status) {
	r, _, err := i.Store().Get(i.Context(), core.MustParseID(i.recipeSet))
	status, unread := resource.ReadStatus(r)
	if err := errors.Join(err, unread); err != nil {
		i.Fatal(err)
	}
	return r, status
}

func TestAnUpgradeReachesAllButWhatItWouldRestart(t *testing.T) {
	for _, recipeSet := range []string{prod, pack} {
		t.Run(core.MustParseID(recipeSet).Name(), func(t *testing.T) {
			i := install(t, recipeSet)
			i.faults.Store("b", "restarts")
			before, statusBefore := i.row()

			i.upgrade()
			r := i.await(arm.RolloutSucceeded, 0)
			if r.From != earlier || r.To != current || r.Updated != 2 || r.Total != 3 || len(r.Skips) != 1 ||
				!strings.HasSuffix(r.Skips[0].ID, "/b") || !strings.Contains(r.Skips[0].Message, "would restart") {
				t.Errorf("got %+v, want all but b updated, and b named", r)
			}
			after, statusAfter := i.row()
			if strings.Contains(string(after.Properties), "sha256") || after.SystemData.LastModifiedBy != before.SystemData.LastModifiedBy ||
				fmt.Sprint(statusAfter.Authorship) != fmt.Sprint(statusBefore.Authorship) {
				t.Errorf("got %s by %+v, want no digest and the same author", after.Properties, after.SystemData)
			}

			i.register(following)
			i.write("b")
			i.write("d")
			i.want("AbCD")

			i.send("POST", recipeSet+"/startRollout", `{`+ref+`,"templatePath":"`+following+`"}`, nil)
			i.await(arm.RolloutSucceeded, r.Revision)
			i.write("b")
			i.want("ABCD")
		})
	}
}

func TestAKeptResourceFollowsOnceThatIsHarmless(t *testing.T) {
	i := install(t, prod)
	i.faults.Store("a", "restarts")
	i.register(following)
	first := i.await(arm.RolloutSucceeded, 0)
	i.want("aBC")

	i.faults.Clear()
	i.restart()
	i.await(arm.RolloutSucceeded, first.Revision)
	i.want("ABC")
}

func TestAnUpgradeStopsAtAFailureAndStaysUndone(t *testing.T) {
	i := install(t, prod)
	i.faults.Store("a", "fails")
	i.upgrade()
	i.await(arm.RolloutStopped, 0)
	i.write("d")
	i.want("Abcd")

	i.send("POST", prod+"/undoRollout", "{"+ref+"}", nil)
	undone := i.await(arm.RolloutUndone, 0)
	i.restart()
	i.write("e")
	i.want("abcde")
	if r := i.await(arm.RolloutUndone, 0); r.Revision != undone.Revision {
		t.Errorf("the server has started the upgrade again: %+v", r)
	}
}

func TestAnUpgradeWaitsForTheApprovalOfItsEnvironment(t *testing.T) {
	i := install(t, prod)
	i.faults.Store("c", "restarts")
	i.send("PATCH", prod, `{"properties":{"approval":"All"}}`, nil)
	i.upgrade()

	var plans struct{ Value []arm.Plan }
	wait.Until(t, "the plan", func() bool {
		i.send("GET", arm.PlansPath, "", &plans)
		return len(plans.Value) > 0
	})
	plan := plans.Value[0]
	if len(plans.Value) != 1 || plan.State != arm.PlanWaiting || plan.Kind != arm.PlanOfRollout || plan.Author != arm.PlanAuthorServer {
		t.Fatalf("got %+v, want one waiting plan of the server", plans.Value)
	}
	i.want("abc")

	i.send("POST", arm.PlansPath+"/"+plan.Name+"/approve", "", nil)
	i.await(arm.RolloutSucceeded, 0)
	i.want("ABc")
}

func TestTheDigestsOfTemplatesAndOfPeopleStay(t *testing.T) {
	i := install(t, prod)
	i.restart()
	i.write("d")
	i.want("abcd")

	stored, _ := i.row()
	deployment := providers + "Microsoft.Resources/deployments/environment"
	i.Put(deployment, version, `{"properties":{"template":{"contentVersion":"1.0.0.0","languageVersion":"2.0",
		"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#","resources":{"prod":{
		"type":"Applications.Core/environments","apiVersion":"`+version+`","name":"prod","properties":`+string(stored.Properties)+`}}}}}`)
	wait.Until(t, "the deployment", func() bool {
		r, _, _ := i.Store().Get(t.Context(), core.MustParseID(deployment))
		return r.State == core.StateSucceeded
	})

	i.upgrade()
	i.write("e")
	i.want("abcde")
	if after, _ := i.row(); !strings.Contains(string(after.Properties), earlier) {
		t.Errorf("the migration has changed the template's environment to %s", after.Properties)
	}
}
