package diagnose

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

// user returns an adopted Deployment with one use, whose pods are available.
func user(name, uses string) string {
	return fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s, annotations: {radapp.io/enabled: 'true',
		radapp.io/uses-it: %q}}, spec: {replicas: 1},
		status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, availableReplicas: 1}}`, name, uses)
}

func servedRecipe(name, spec string) string {
	return `{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: ` + name + `, annotations: {radapp.io/uses-sql: 'workload:sql'}},
		spec: {` + spec + `}, status: {conditions: [{type: Ready, status: 'True'}]}}`
}

func usedObjects(t *testing.T, uses string) workloadtest.Cluster {
	all := workloadtest.Objects(t, user("web", uses), user("api", "db"), user("peer", "workload:web"),
		servedRecipe("db", "values: {host: sql}"), servedRecipe("provisioned", ""),
		"{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: sql}, status: {observedGeneration: 1}}")
	for _, o := range all.OfKind("Deployment") {
		w := workload.Of(o)
		status, _ := json.Marshal(radapp.DeploymentStatus{
			ObservedHash: radapp.ObservedHash(w.Annotations, w.Template()),
			Conditions:   []metav1.Condition{{Type: radapp.ConditionReady, Status: metav1.ConditionTrue}},
		})
		w.Annotations[radapp.AnnotationStatus] = string(status)
		o.SetAnnotations(w.Annotations)
	}
	return all
}

func TestUsesLeadToTheWorkloadBehindADatabase(t *testing.T) {
	down := workloadtest.Root{Reason: "PodsUnavailable", Object: "StatefulSet shop/sql", Says: "something that it uses"}
	for uses, want := range map[string]workloadtest.Root{
		"workload:sql": down, "db": down, "shop/db": down, "workload:api": down,
		"workload:peer": {}, "workload:absent": {}, "absent": {}, "provisioned": {},
	} {
		t.Run(uses, func(t *testing.T) {
			if e := wantRoot(t, sourcesOf(usedObjects(t, uses), plane{}), objectID("apps", "Deployment", "web"), want); len(e.Skipped) > 0 {
				t.Errorf("skipped %q, want nothing", e.Skipped)
			}
		})
	}
}

// withCrashingWeb is usedObjects with a pod of web that keeps crashing.
func withCrashingWeb(t *testing.T, uses string) workloadtest.Cluster {
	objects := append(usedObjects(t, uses), workloadtest.Objects(t, `{apiVersion: v1, kind: Pod,
		metadata: {name: web-1, labels: {app: web, pod-template-hash: abc}, ownerReferences: [{kind: ReplicaSet, name: web-abc, controller: true,
		apiVersion: apps/v1}]}, status: {phase: Running, containerStatuses: [{name: main, state: {waiting: {reason: CrashLoopBackOff}}}]}}`)...)
	web := objects[0].Object
	web["spec"].(map[string]any)["selector"] = map[string]any{"matchLabels": map[string]any{"app": "web"}}
	delete(web["status"].(map[string]any), "availableReplicas")
	return objects
}

func TestOwnFailureComesBeforeAUseThatOnlyItsResourceLeadsTo(t *testing.T) {
	objects := withCrashingWeb(t, "data/db")
	annotations := objects[0].GetAnnotations()
	annotations[radapp.AnnotationStatus] = fmt.Sprintf(`{"container":%q,%s`, extender("web"), annotations[radapp.AnnotationStatus][1:])
	objects[0].SetAnnotations(annotations)
	resources := plane{"web": {state: core.StateSucceeded, uses: []string{"it"}}, "it": {state: core.StateFailed}}

	e := wantRoot(t, sourcesOf(objects, resources), objectID("apps", "Deployment", "web"),
		workloadtest.Root{Reason: "CrashLoopBackOff", Object: "Pod shop/web-1"})
	if len(e.PossibleCauses) != 1 || e.PossibleCauses[0].Name != "it" {
		t.Errorf("got the possible causes %+v, want the failed resource", e.PossibleCauses)
	}
}

func TestOwnFailureComesBeforeAFailingUse(t *testing.T) {
	objects := withCrashingWeb(t, "db")
	e := wantRoot(t, sourcesOf(objects, plane{}), objectID("apps", "Deployment", "web"),
		workloadtest.Root{Reason: "CrashLoopBackOff", Object: "Pod shop/web-1"})
	if want := "Possible causes:\n  - StatefulSet shop/sql: connection it leads to it"; !strings.Contains(Text(e), want) {
		t.Errorf("got:\n%s\nwant %q", Text(e), want)
	}
}

func TestUsesRevealNoHiddenWorkload(t *testing.T) {
	explain := func(uses string) string {
		s := sourcesOf(usedObjects(t, uses), plane{})
		s.MayRead = func(_ context.Context, id core.ID) (bool, error) { return id.Name() == "web", nil }
		return Text(wantRoot(t, s, objectID("apps", "Deployment", "web"), workloadtest.Root{}))
	}
	if hidden, absent := explain("workload:sql"), explain("workload:absent"); hidden != absent || !strings.Contains(hidden, "connection it") {
		t.Errorf("want the same note for a hidden and an absent workload, but got:\n%s\n%s", hidden, absent)
	}
}

// urlPlane gives the resource web a connection to a URL.
type urlPlane struct {
	plane
	url string
}

func (p urlPlane) Resource(ctx context.Context, id core.ID) (*arm.Resource, error) {
	r, err := p.plane.Resource(ctx, id)
	if err == nil && id.Name() == "web" {
		r.Properties["connections"] = map[string]any{"it": map[string]any{"source": p.url}}
	}
	return r, err
}

func TestURLLeadsToTheContainerThatItNames(t *testing.T) {
	p := plane{"web": {state: core.StateSucceeded}, "api": {state: core.StateFailed}}
	for url, want := range map[string]workloadtest.Root{
		"http://api:8080/v1": {Reason: "Failed", Object: "extenders api", Says: "Connection it"}, "http://absent": {}, "https://api.example": {},
	} {
		wantRoot(t, sourcesOf(workloadtest.Objects(t), urlPlane{p, url}), extender("web"), want)
	}
}
