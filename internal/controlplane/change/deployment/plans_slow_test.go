//go:build integration && slow

package deployment_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"strings"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// pausingEngine lets a test act while the recipe of the resource "first" runs.
type pausingEngine struct {
	*recipe.Engine
	pause chan func(context.Context)
}

func (e pausingEngine) Execute(ctx context.Context, r recipe.Request) (recipe.Result, error) {
	if r.Resource.ID.Name() == "first" {
		select {
		case act := <-e.pause:
			act(ctx)
		default:
		}
	}
	return e.Engine.Execute(ctx, r)
}

// planned is a world with a stack, and an update of it that has every kind of change.
type planned struct {
	*world
	pause         chan func(context.Context)
	before, after string
}

func newPlanned(t *testing.T) *planned {
	t.Parallel()
	w := &planned{pause: make(chan func(context.Context), 1)}
	w.world = newWorld(t, func(p *plane) {
		p.wrap = func(e *recipe.Engine) provision.Recipes { return pausingEngine{e, w.pause} }
	}).withRecipes()
	configMap := func(name, value string) string {
		return fmt.Sprintf("resource %s 'core/ConfigMap@v1' = { metadata: { name: '%[1]s' }, data: { v: '%s' }, dependsOn: [first] }\n",
			name, value)
	}
	declare := func(name, parameters string) string {
		text := extender(name, ", recipe: { parameters: { "+parameters+" } }")
		return strings.Replace(text, "properties:", "dependsOn: [first], properties:", 1)
	}
	head := func(note string) string {
		return "extension kubernetes with { namespace: 'NS0' }\n" + extender("first", ", recipe: { parameters: { note: '"+note+"' } }") +
			configMap("same", "1")
	}
	w.before = w.stackOf(head("1") + configMap("edited", "1") + configMap("removed", "1") + declare("db", "note: '1'") + declare("old", ""))
	w.after = w.stackOf(head("2") + configMap("edited", "2") + configMap("added", "2") + declare("db", "note: '2', suffix: 'b'") +
		declare("fresh", ""))
	w.mustRun(w.before)
	return w
}

// savePlan saves the plan of a stack, and returns its path.
func (w *world) savePlan(request string) string {
	w.Helper()
	saved := w.must(200, "POST", stacks+"/shop/whatIf"+version+"&savePlan=true", request)
	return wire.PlansPath + "/" + asString(at(saved.body, "properties", "plan", "name"))
}

// applyPlan returns the error of a plan's request or operation, or "".
func (w *world) applyPlan(plan string) string {
	w.Helper()
	a := w.send("POST", plan+"/apply"+ucp, "")
	if operation := asString(a.body["operation"]); operation != "" {
		a = w.await("/planes/radius/local/providers/System.Resources/locations/global/operationStatuses/" + operation + ucp)
	}
	if a.body["error"] == nil {
		return ""
	}
	return encodeJSON(a.body["error"])
}

// disturbance changes one thing in the world. The refusal must name it.
type disturbance struct {
	named string
	do    func(*planned)
	// during is set if the run notices the change too.
	during bool
}

func editMap(name, key string) func(*planned) {
	return func(w *planned) {
		api := w.client.CoreV1().ConfigMaps(w.namespace)
		m, err := api.Get(w.Context(), name, metav1.GetOptions{})
		w.check(err)
		m.Data = map[string]string{key: "by hand"}
		_, err = api.Update(w.Context(), m, metav1.UpdateOptions{})
		w.check(err)
	}
}

func deleteMap(name string) func(*planned) {
	return func(w *planned) {
		w.check(w.client.CoreV1().ConfigMaps(w.namespace).Delete(w.Context(), name, metav1.DeleteOptions{}))
	}
}

func createMap(name string) func(*planned) {
	return func(w *planned) {
		m := configMapOf(w.namespace, name, map[string]string{"v": "by hand"})
		_, err := w.client.CoreV1().ConfigMaps(w.namespace).Create(w.Context(), m, metav1.CreateOptions{})
		w.check(err)
	}
}

func writeResource(method, name, body string) func(*planned) {
	return func(w *planned) {
		a := w.send(method, group+"/providers/"+typeExtender+"/"+name+ucp, body)
		if a.status >= 300 {
			w.Errorf("%s %s: %s", method, name, a.raw)
			return
		}
		w.await(a.header.Get("Azure-AsyncOperation"))
	}
}

// disturbances returns what is done to each object of the plan, by its [objectKey] without the namespace.
func disturbances() map[string][]disturbance {
	const patch = `{"tags":{"by":"hand"}}`
	manual := `{"properties":{"environment":"` + environments + `default","resourceProvisioning":"manual"}}`
	return map[string][]disturbance{
		"configmap same":    {{"data.v", editMap("same", "v"), true}, {"same has been deleted", deleteMap("same"), true}},
		"configmap edited":  {{"data.v", editMap("edited", "v"), true}, {"edited has been deleted", deleteMap("edited"), true}},
		"configmap added":   {{"/added in cluster", createMap("added"), true}},
		"configmap removed": {{"removed now has the change NoChange", deleteMap("removed"), false}},
		"extenders first":   {{"first has changed in tags.by", writeResource("PATCH", "first", patch), false}},
		"extenders db": {
			{"db has changed in tags.by", writeResource("PATCH", "db", patch), true},
			{"db has been deleted", writeResource("DELETE", "db", ""), true},
		},
		"extenders old":         {{"old has changed in tags.by", writeResource("PATCH", "old", patch), true}},
		"extenders fresh":       {{"fresh has been created", writeResource("PUT", "fresh", manual), true}},
		"configmap first-fixed": {{"first-fixed of", deleteMap("first-fixed"), false}},
		"configmap db-fixed":    {{"db-fixed of", deleteMap("db-fixed"), true}},
		"configmap db-a":        {{"db-a of", deleteMap("db-a"), false}},
		"configmap db-b":        {{"db", createMap("db-b"), true}},
		"configmap old-fixed":   {{"old-fixed of", deleteMap("old-fixed"), false}},
		"configmap old-a":       {{"old-a of", deleteMap("old-a"), false}},
		"configmap fresh-fixed": {{"fresh", createMap("fresh-fixed"), true}},
		"configmap fresh-a":     {{"fresh", createMap("fresh-a"), true}},
		"environment": {{"environments default has changed in properties.drift", func(w *planned) {
			w.must(200, "PATCH", environments+"default"+ucp, `{"properties":{"drift":{"mode":"off"}}}`)
			w.settle()
		}, false}},
	}
}

// The world changes at every object of a plan, once before the plan is applied and once while its first recipe runs. Without
// RADIAL_FAULT=all, only a sample is changed during the run.
func TestPlanRefusesWhenTheWorldChangesAtAnyObject(t *testing.T) {
	all := disturbances()
	t.Run("nothing changes", func(t *testing.T) {
		w := newPlanned(t)
		before := w.snapshot()
		predicted, _ := w.whatIf(stacks, w.after)
		for key := range predicted {
			if key = strings.NewReplacer(w.namespace+"/", "", " /", " ").Replace(key); all[key] == nil {
				t.Errorf("nothing disturbs %s", key)
			}
		}
		if failure := w.applyPlan(w.savePlan(w.after)); failure != "" {
			t.Fatal(failure)
		}
		if wrong := predicted.mismatches(outcome(before, w.snapshot())); len(wrong) > 0 {
			t.Error(strings.Join(wrong, "\n"))
		}
	})
	sample := map[string]bool{"configmap edited": true, "extenders old": true, "configmap db-fixed": true}
	for key, list := range all {
		for i, d := range list {
			t.Run(fmt.Sprint(key, " ", i, " before"), func(t *testing.T) { newPlanned(t).disturbBefore(d) })
			if d.during && (sample[key] && i == 0 || os.Getenv("RADIAL_FAULT") == "all") {
				t.Run(fmt.Sprint(key, " ", i, " during"), func(t *testing.T) { newPlanned(t).disturbDuring(key, d) })
			}
		}
	}
}

func (w *planned) disturbBefore(d disturbance) {
	plan := w.savePlan(w.after)
	d.do(w)
	before := w.snapshot()
	if failure := w.applyPlan(plan); !strings.Contains(failure, "PlanStale") || !strings.Contains(failure, d.named) {
		w.Errorf("got %q, want a stale plan with %q", failure, d.named)
	}
	if changed := outcome(before, w.snapshot()); len(changed) > 0 {
		w.Errorf("the refused plan has changed %v", changed)
	}
}

func (w *planned) disturbDuring(key string, d disturbance) {
	var before map[string]instance
	plan := w.savePlan(w.after)
	w.pause <- func(context.Context) { d.do(w); before = w.snapshot() }
	if failure := w.applyPlan(plan); !strings.Contains(failure, "is stale") || !strings.Contains(failure, d.named) {
		w.Errorf("got %q, want a stale plan with %q", failure, d.named)
	}
	for changed := range outcome(before, w.snapshot()) {
		if strings.NewReplacer(w.namespace+"/", "", " /", " ").Replace(changed) == key {
			w.Errorf("the run has changed %s all the same", changed)
		}
	}
}

// The object is kept when the plan is made, so the plan detaches it. The annotation is removed when the run has begun.
func TestRunDeletesNothingThatItsPlanDoesNotList(t *testing.T) {
	w := newPlanned(t)
	annotate := func(annotations map[string]string) {
		api := w.client.CoreV1().ConfigMaps(w.namespace)
		m, err := api.Get(t.Context(), "removed", metav1.GetOptions{})
		w.check(err)
		delete(m.Annotations, "helm.sh/resource-policy")
		maps.Copy(m.Annotations, annotations)
		_, err = api.Update(t.Context(), m, metav1.UpdateOptions{})
		w.check(err)
	}
	annotate(map[string]string{"helm.sh/resource-policy": "keep"})
	plan := w.savePlan(w.after)
	w.pause <- func(context.Context) { annotate(nil) }
	if failure := w.applyPlan(plan); !strings.Contains(failure, "does not list the deletion of") {
		t.Errorf("got %q, want the deletion to be refused", failure)
	}
	if _, exists := w.snapshot()["configmap "+w.namespace+"/removed"]; !exists {
		t.Error("the object was deleted")
	}
}

func TestPlanResumesAfterARestartInTheMiddle(t *testing.T) {
	w := newPlanned(t)
	before := w.snapshot()
	predicted, _ := w.whatIf(stacks, w.after)
	plan, running := w.savePlan(w.after), make(chan struct{})
	w.pause <- func(ctx context.Context) { close(running); <-ctx.Done() }
	operation := asString(w.must(200, "POST", plan+"/apply"+ucp, "").body["operation"])
	<-running
	w.stop()
	w.start()
	end := w.await("/planes/radius/local/providers/System.Resources/locations/global/operationStatuses/" + operation + ucp)
	if wrong := predicted.mismatches(outcome(before, w.snapshot())); end.body["status"] != "Succeeded" || len(wrong) > 0 {
		t.Errorf("%s\n%s", end.raw, strings.Join(wrong, "\n"))
	}
	w.must(409, "POST", plan+"/apply"+ucp, "")
}

// retagged serves recipes with digests that a test can move.
type retagged struct {
	compiledRecipes
	moved *sync.Map
}

func (r retagged) Fetch(ctx context.Context, ref oci.Reference) (oci.Content, error) {
	c, err := r.compiledRecipes.Fetch(ctx, ref)
	if _, moved := r.moved.Load(c.Digest); moved {
		c.Digest += "-moved"
	}
	return c, err
}

func TestPlanNamesARecipeOrALinkedTemplateThatHasMoved(t *testing.T) {
	w := newPlanned(t)
	plan := w.savePlan(w.after)
	w.moved.Store("sha256:map", true)
	if failure := w.applyPlan(plan); !strings.Contains(failure, "now has the digest sha256:map-moved, not sha256:map") {
		t.Errorf("got %q, want the digests", failure)
	}

	file := w.file("linked.json", `{`+head+`,"resources":{}}`)
	plan = w.savePlan(stackBody(`{`+head+`,"resources":{"m":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"m",
"properties":{"mode":"Incremental","templateLink":{"uri":"file://`+file+`"}}}}}`, ""))
	w.check(os.WriteFile(file, []byte(`{`+head+`,"resources":{},"variables":{}}`), 0o600))
	if failure := w.applyPlan(plan); !strings.Contains(failure, "linked.json has changed") {
		t.Errorf("got %q, want the linked template", failure)
	}
}

func TestPlanListsWhatOnlyTheRunKnowsAndBindsGeneratedValues(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	plan := w.savePlan(w.stackOf(`extension kubernetes with { namespace: 'NS0' }
param id string = newGuid()
resource a 'core/ConfigMap@v1' = { metadata: { name: 'a' }, data: { id: id } }
resource b 'core/ConfigMap@v1' = { metadata: { name: 'b' }, data: { uid: a.metadata.uid } }`))
	shown := w.must(200, "GET", plan+ucp, "")
	if unknown := encodeJSON(shown.body["unknown"]); !strings.Contains(unknown, "/data/uid") {
		t.Errorf("the plan does not list the unknown value: %s", shown.raw)
	}
	if failure := w.applyPlan(plan); failure != "" {
		t.Fatal(failure)
	}
	m, err := w.client.CoreV1().ConfigMaps(w.namespace).Get(t.Context(), "a", metav1.GetOptions{})
	if w.check(err); !strings.Contains(shown.raw, m.Data["id"]) {
		t.Errorf("the run generated %s, which the plan does not have: %s", m.Data["id"], shown.raw)
	}
}

func TestRolloutStopsAtAResourceThatExceedsItsPlan(t *testing.T) {
	w := newPlanned(t)
	rollout := func(action string) response {
		return w.must(200, "POST", environments+"default/"+action+ucp, `{"resourceType":"`+typeExtender+`"}`)
	}
	awaitState := func(state string) (last response) {
		wait.For(t, "the rollout is "+state, func() error {
			last = rollout("getRollout")
			return wait.Unless(last.body["state"] == state, "%s", last.raw)
		})
		return last
	}
	saved := w.must(200, "POST", environments+"default/planRollout"+ucp,
		`{"resourceType":"`+typeExtender+`","parameters":{"suffix":"x"},"stages":[1],"pause":true}`)
	if failure := w.applyPlan(wire.PlansPath + "/" + asString(saved.body["name"])); failure != "" {
		t.Fatal(failure)
	}
	awaitState(wire.RolloutPaused)
	deleteMap("first-fixed")(w)
	rollout("resumeRollout")
	if stopped := awaitState(wire.RolloutStopped); !strings.Contains(stopped.raw, "first-fixed of") {
		t.Errorf("the rollout does not name the object: %s", stopped.raw)
	}
	objects := w.snapshot()
	for name, want := range map[string]bool{"db-x": true, "db-a": false, "first-x": false, "first-a": true} {
		if _, exists := objects["configmap "+w.namespace+"/"+name]; exists != want {
			t.Errorf("%s exists: %t, want %t", name, exists, want)
		}
	}
}

func TestApprovedRolloutCoversNestedResources(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ recipe, change, created, deleted string }{
		"one is created":           {"default", `"templatePath":"` + recipePath("nested") + `"`, "db-childa-a", ""},
		"one is replaced":          {"nested", `"parameters":{"suffix":"b"}`, "outer-childb-a", "outer-childa-a"},
		"one is deleted":           {"nested", `"templatePath":"` + recipePath("map") + `"`, "", "outer-childa-a"},
		"a dependent replaces one": {"default", `"parameters":{"suffix":"b"}`, "user-of-db-b-a", "user-of-db-a-a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t).withRecipes()
			w.mustRun(w.stackOf(extender("db", "") + extender("outer", ", recipe: { name: 'nested' }") +
				extender("user", ", recipe: { name: 'relayed' }, connections: { c: { source: db.id } }")))
			w.must(200, "PATCH", environments+"default"+ucp, `{"properties":{"approval":"All"}}`)
			w.settle()
			ref := `{"resourceType":"` + typeExtender + `","name":"` + c.recipe + `"`
			body := ref + "," + c.change + "}"
			w.send("POST", environments+"default/startRollout"+ucp, body)
			w.approveAll()
			if started := w.send("POST", environments+"default/startRollout"+ucp, body); started.body["error"] != nil {
				t.Fatalf("the approved rollout does not start: %s", started.raw)
			}
			var last response
			wait.For(t, "the rollout has ended", func() error {
				last = w.must(200, "POST", environments+"default/getRollout"+ucp, ref+"}")
				return wait.Unless(last.body["state"] != wire.RolloutRunning, "%s", last.raw)
			})
			if last.body["state"] != wire.RolloutSucceeded {
				t.Fatalf("want the rollout to succeed: %s", last.raw)
			}
			wait.For(t, "the nested resources have followed", func() error {
				if waiting := w.waitingPlans(); len(waiting) > 0 {
					t.Fatalf("want no further approval, but %s waits because %s", waiting[0].Target, waiting[0].Reason)
				}
				objects := w.snapshot()
				_, created := objects["secret "+w.namespace+"/"+c.created]
				_, remains := objects["secret "+w.namespace+"/"+c.deleted]
				return wait.Unless((created || c.created == "") && !remains, "created: %t, remains: %t", created, remains)
			})
		})
	}
}

func TestPlanDeletesNoLaterObjectOfARecipeThatHasTheSameName(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withRecipes()
	with := func(suffix string) string {
		return w.stackOf(extender("db", ", recipe: { parameters: { suffix: '"+suffix+"' } }"))
	}
	w.mustRun(with("a"))
	plan := w.savePlan(with("b"))
	w.mustRun(with("b"))
	w.mustRun(with("a"))
	if got := w.applyPlan(plan); !strings.Contains(got, "db-a of Applications.Core/extenders db has been replaced by another object") {
		t.Errorf("got %q, want the plan to be stale", got)
	}
}

// A resource of another environment changes what this one's recipe makes, and no plan has listed that.
func TestRefreshThatWouldDeleteWaitsForApproval(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withRecipes()
	w.must(200, "PUT", environments+"other"+ucp, `{"properties":`+w.environment(1, false, registration{"map", map[string]any{}})+`}`)
	source := func(host string) {
		body := `{"properties":{"environment":"` + environments + `other","resourceProvisioning":"manual","host":"` + host + `"}}`
		w.await(w.must(201, "PUT", group+"/providers/"+typeExtender+"/source"+ucp, body).header.Get("Azure-AsyncOperation"))
	}
	source("a")
	connections := ", connections: { c: { source: '" + group + "/providers/" + typeExtender + "/source' } }"
	w.mustRun(w.stackOf(extender("db", ", recipe: { name: 'linked' }"+connections)))
	w.must(200, "PATCH", environments+"default"+ucp, `{"properties":{"approval":"Destructive"}}`)
	w.settle()
	source("b")
	wait.For(t, "the refresh waits", func() error { return wait.Unless(len(w.waitingPlans()) == 1, "no plan waits") })
	if _, exists := w.snapshot()["configmap "+w.namespace+"/db-to-a"]; !exists {
		t.Fatal("the refresh has not waited")
	}
	// The server starts the refresh after it has answered the approval, and looks idle in between.
	w.approveAll()
	wait.For(t, "the approved refresh has run", func() error {
		_, exists := w.snapshot()["configmap "+w.namespace+"/db-to-b"]
		return wait.Unless(exists, "its ConfigMap is missing")
	})
}

func (p *plane) waitingPlans() []wire.Plan {
	var list wire.PlanList
	_ = json.Unmarshal([]byte(p.must(200, "GET", wire.PlansPath+ucp+"&state="+wire.PlanWaiting, "").raw), &list)
	return list.Value
}

func (p *plane) approveAll() {
	for _, plan := range p.waitingPlans() {
		if p.send("POST", plan.ID+"/approve"+ucp, ""); plan.Kind == wire.PlanOfRefresh {
			p.Logf("a refresh has needed an approval of its own: %s, because %s", plan.Target, plan.Reason)
		}
	}
}
