package deploy

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
)

// scenario is a deployment to interrupt at each of its calls.
type scenario struct {
	name string
	text string
	// before is a template that an earlier run deploys.
	before   string
	params   map[string]any
	parallel int
}

// scenarios cover the ways in which newGuid(), utcNow() and live state reach resources and outputs.
var scenarios = []scenario{{
	name: "deploy",
	text: templateJSON(`"parameters":{"pw":{"type":"securestring","defaultValue":"[newGuid()]"},
		"at":{"type":"string","defaultValue":"[utcNow()]"}},"resources":{` +
		cm("a", `{"pw":"[parameters('pw')]","at":"[parameters('at')]"}`, "") + `,` +
		cm("b", `{"uid":"[reference('a').metadata.uid]"}`, "") + `,` +
		cm("c", `{"v":"1"}`, `"dependsOn":["b"]`) + `,` +
		`"late":{"import":"k","type":"core/ConfigMap@v1",
			"properties":{"metadata":{"name":"[format('late-{0}', reference('a').data.at)]"}}}},
		"outputs":{"pw":{"type":"securestring","value":"[parameters('pw')]"},"uid":{"type":"string","value":"[reference('b').data.uid]"}}`),
}, {
	name: "nested",
	text: templateJSON(`"resources":{` +
		module("m", `{}`, templateJSON(`"parameters":{"g":{"type":"string","defaultValue":"[newGuid()]"}},"resources":{`+
			cm("x", `{"g":"[parameters('g')]"}`, "")+`,`+cm("y", `{"g":"[reference('x').data.g]"}`, "")+`},
			"outputs":{"g":{"type":"string","value":"[reference('y').data.g]"},
			"s":{"type":"securestring","value":"[parameters('g')]"}}`), "") +
		`,` +
		module("n", `{}`, templateJSON(`"parameters":{"g":{"type":"string","defaultValue":"[newGuid()]"}},"resources":{`+
			cm("z", `{"g":"[parameters('g')]"}`, "")+`}`), "") + `,` +
		cm("top", `{"g":"[reference('m').outputs.g.value]","s":"[listOutputsWithSecureValues('m','2025-04-01').s]"}`, "") + `},
		"outputs":{"g":{"type":"string","value":"[reference('m').outputs.g.value]"}}`),
}, {
	name: "control plane resources",
	text: templateJSON(`"resources":{"o":{"type":"Test.X/things","apiVersion":"1","name":"o","properties":{"v":"1"}},
		"p":{"type":"Test.X/things","apiVersion":"1","name":"p","properties":{"ready":"[reference('o').ready]"}},
		"q":{"type":"Test.X/sync","apiVersion":"1","name":"q","properties":{"key":"[listSecrets('p','1').key]"}},` +
		cm("c", `{"r":"[string(reference('p').ready)]"}`, "") + `},"outputs":{"r":{"type":"bool","value":"[reference('p').ready]"}}`),
}, {
	name:   "shrink",
	before: templateJSON(`"resources":{` + cm("a", `{"v":"1"}`, "") + `,` + cm("b", `{"v":"1"}`, "") + `,` + cm("c", `{"v":"1"}`, "") + `}`),
	text: templateJSON(`"resources":{` + cm("b", `{"v":"2"}`, "") + `,` + cm("d", `{"v":"1"}`, "") + `},"deletedResources":[
		{"import":"k","id":"/planes/Kubernetes/import.namespace/ns/type/core%2FConfigMap/properties.metadata.name/a",
		"identity":{"configId":"main","uid":"uid-a-1"}},
		{"import":"k","id":"/planes/Kubernetes/import.namespace/ns/type/core%2FConfigMap/properties.metadata.name/c",
		"identity":{"configId":"main","uid":"uid-c-1"},
		 "dependsOn":["/planes/Kubernetes/import.namespace/ns/type/core%2FConfigMap/properties.metadata.name/a"]}]`),
}}

// deployUntilDone acts like a controller: it calls Deploy again whenever the pending operations have finished.
func (s *fixture) deployUntilDone(q Request) (*Result, error) {
	for {
		q.Previous = s.j.previous()
		res, err := s.e.Deploy(s.Context(), q)
		if err != nil || !res.Waiting {
			return res, err
		}
		if len(s.backend.pending) == 0 {
			return res, fmt.Errorf("the deployment is waiting but no operation is pending")
		}
		s.backend.finishOperations()
	}
}

// finalState formats the objects, the result and the journal for comparison.
func (s *fixture) finalState(res *Result) string {
	var parts []string
	for _, key := range slices.Sorted(maps.Keys(s.backend.objects)) {
		o := s.backend.objects[key]
		parts = append(parts, fmt.Sprintf("%s %s %s", key, o.uid, mustJSON(o.body)))
	}
	for _, key := range slices.Sorted(maps.Keys(s.backend.resources)) {
		parts = append(parts, fmt.Sprintf("%s %s", key, mustJSON(s.backend.resources[key])))
	}
	parts = append(parts, string(mustJSON(res.Outputs)), string(mustJSON(res.Resources)))
	for _, o := range s.j.previous() {
		parts = append(parts, o.ID.String()+" "+string(o.State))
	}
	slices.Sort(parts)
	return strings.Join(parts, "\n")
}

// This test simulates a crash before and after every journal commit, target call and control plane write, and
// then resumes from the journal. The final state must equal that of an uninterrupted run. No resource may be
// applied with different bodies, or again after it was recorded as done.
func TestDeployResumesAfterCrashAtAnyCall(t *testing.T) {
	for _, sc := range scenarios {
		for i := range 4 {
			park, parallel := i%2 == 1, 1+7*(i/2)
			name := fmt.Sprintf("%s, %d at a time", sc.name, parallel)
			if park {
				name += ", parking"
			}
			sc.parallel = parallel
			t.Run(name, func(t *testing.T) {
				undisturbed := newFixture(t)
				res, err := undisturbed.runScenario(sc, park, nil)
				if err != nil {
					t.Fatal(err)
				}
				want := undisturbed.finalState(res)
				kills := 0
				for _, late := range []bool{false, true} {
					for at := 1; ; at++ {
						s := newFixture(t)
						calls, killed := 0, false
						var mu sync.Mutex
						dead := func(string) error {
							mu.Lock()
							defer mu.Unlock()
							if killed {
								return errKilled
							}
							return nil
						}
						kill := func(string) error {
							mu.Lock()
							defer mu.Unlock()
							if killed {
								return errKilled // The process has already crashed.
							}
							if calls++; calls == at {
								killed = true
								return errKilled
							}
							return nil
						}
						_, err := s.runScenario(sc, park, func() {
							s.backend.before, s.backend.after = kill, nil
							if late {
								s.backend.before, s.backend.after = dead, kill
							}
						})
						if !killed {
							break // Every call has been covered.
						}
						if err == nil {
							t.Fatalf("killed at call %d, and the run succeeded", at)
						}
						kills++
						s.backend.before, s.backend.after = nil, nil
						done := map[string]bool{}
						for _, o := range s.j.previous() {
							if h, err := applier.ReadHandle(o); err == nil && h.Done && h.Run == "run-2" {
								done[o.ID.Name()] = true
							}
						}
						s.backend.drainLog()
						res, err := s.deployUntilDone(s.scenarioRequest(sc, park))
						if err != nil {
							t.Fatalf("killed at call %d (late %t): the next attempt: %v", at, late, err)
						}
						if diff := cmp.Diff(want, s.finalState(res)); diff != "" {
							t.Fatalf("killed at call %d (late %t): state (-want +got):\n%s", at, late, diff)
						}
						for _, call := range append(s.backend.calls("apply"), s.backend.calls("put")...) {
							if name := call[strings.LastIndexAny(call, "/ ")+1:]; done[name] {
								t.Errorf("killed at call %d (late %t): unexpected call %q for a resource recorded as done", at, late, call)
							}
						}
						for object, bodies := range s.backend.bodies {
							if len(sc.before) > 0 {
								bodies = bodies[min(1, len(bodies)-1):]
							}
							if slices.ContainsFunc(bodies, func(b string) bool { return b != bodies[0] }) {
								t.Errorf("killed at call %d (late %t): %s was applied with different bodies: %v", at, late, object, bodies)
							}
						}
					}
				}
				if kills < 8 {
					t.Errorf("got %d crash points, want at least 8", kills)
				}
			})
		}
	}
}

func (s *fixture) scenarioRequest(sc scenario, park bool) Request {
	q := s.request(sc.text)
	q.Run, q.Park, q.Parallel, q.Parameters = "run-2", park, sc.parallel, sc.params
	return q
}

func (s *fixture) runScenario(sc scenario, park bool, arm func()) (*Result, error) {
	if sc.before != "" {
		q := s.request(sc.before)
		q.Parallel = 1
		if _, err := s.e.Deploy(s.Context(), q); err != nil {
			s.Fatal(err)
		}
	}
	if arm != nil {
		arm()
	}
	return s.deployUntilDone(s.scenarioRequest(sc, park))
}

func TestAnotherRunAppliesAgain(t *testing.T) {
	s := newFixture(t)
	text := templateJSON(`"resources":{` + cm("a", `{"v":"1"}`, "") + `}`)
	s.mustDeploy(text)
	s.mustDeploy(text)
	if n := len(s.backend.calls("apply")); n != 1 {
		t.Errorf("got %d applies in one run, want 1", n)
	}
	s.base.Run = "run-2"
	s.mustDeploy(text)
	if n := len(s.backend.calls("apply")); n != 2 {
		t.Errorf("got %d applies in two runs, want 2", n)
	}
}

func TestResumedRunReportsRecordedFailureWithoutRetry(t *testing.T) {
	s := newFixture(t)
	s.backend.before = func(call string) error {
		if call == "apply main/ns/bad" {
			return core.Errorf(core.CodeConflict, "another manager owns it")
		}
		return nil
	}
	q := s.request(templateJSON(`"resources":{"o":{"type":"Test.X/things","apiVersion":"1","name":"o"},` + cm("bad", `{}`, "") + `,` +
		cm("next", `{}`, `"dependsOn":["o"]`) + `}`))
	q.Park = true
	res, err := s.e.Deploy(t.Context(), q)
	if err != nil || !res.Waiting {
		t.Fatalf("got %+v, %v; want it waiting for o", res, err)
	}
	s.backend.finishOperations()
	q.Previous = s.j.previous()
	res, err = s.e.Deploy(t.Context(), q)
	if err == nil || err.Error() != "resource bad (core/ConfigMap): another manager owns it" || !core.IsCode(err, applier.CodeFailed) {
		t.Errorf("got %v, want the recorded failure of bad", err)
	}
	if symbols(res.Resources) != "next o" || len(s.backend.calls("apply main/ns/bad")) != 1 {
		t.Errorf("got resources %q and calls %v, want next and o deployed and bad applied once", symbols(res.Resources), s.backend.log)
	}
}

func TestDurationOfAResumedWriteIncludesTheWait(t *testing.T) {
	s := newFixture(t)
	q := s.request(templateJSON(`"resources":{"o":{"type":"Test.X/things","apiVersion":"1","name":"o"}}`))
	q.Park = true
	if res, err := s.e.Deploy(t.Context(), q); err != nil || !res.Waiting {
		t.Fatalf("got %+v, %v; want it waiting for o", res, err)
	}
	s.backend.finishOperations()
	for _, op := range s.backend.ops {
		op.Created = s.e.opts.Now().Add(-time.Hour)
	}
	var took time.Duration
	q.Previous, q.Progress = s.j.previous(), func(e applier.Event) { took = max(took, e.Duration) }
	if _, err := s.e.Deploy(t.Context(), q); err != nil || took < time.Hour {
		t.Errorf("got the duration %s and the error %v, want the hour since the write was accepted", took, err)
	}
}

// Without a seed, each attempt generates different GUIDs, so objects are reapplied to match the outputs. Writes
// that the control plane has accepted are not repeated.
func TestRunWithoutSeedReappliesObjects(t *testing.T) {
	s := newFixture(t)
	s.base.Seed = nil
	q := s.request(templateJSON(`"parameters":{"g":{"type":"string","defaultValue":"[newGuid()]"}},
		"resources":{"o":{"type":"Test.X/things","apiVersion":"1","name":"o"},` +
		cm("c", `{"g":"[parameters('g')]"}`, "") + `},"outputs":{"g":{"type":"string","value":"[parameters('g')]"}}`))
	q.Park = true
	res, err := s.deployUntilDone(q)
	if err != nil {
		t.Fatal(err)
	}
	if got := s.backend.objects["main/ns/c"].body["data"].(map[string]any)["g"]; got != res.Outputs[0].Value {
		t.Errorf("the object has GUID %v, want the output %v", got, res.Outputs[0].Value)
	}
	if len(s.backend.calls("put")) != 1 {
		t.Errorf("got calls %v, want one put", s.backend.log)
	}
}
