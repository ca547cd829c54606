package diagnose

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

const (
	holdCondition = "{type: WaitingForRestore, status: 'True', message: run radial backup restore --all}"
	lacksSecret   = `waiting: {reason: CreateContainerConfigError, message: 'secret "db-client" not found'}`
	crashes       = "waiting: {reason: CrashLoopBackOff}"
)

// clientOfDatabase returns an unannotated Deployment with a pod in a state, or with an available one, and the Recipe db with a condition.
func clientOfDatabase(t *testing.T, container, state, condition string) workloadtest.Cluster {
	manifests := []string{
		fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 1, selector: {matchLabels: {app: web}},
			template: {spec: {containers: [{name: web, %s}]}}},
			status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, availableReplicas: %d}}`, container, 1-min(len(state), 1)),
		`{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, status: {conditions: [` + condition + `]},
			spec: {secretName: db-client, parameters: {serviceName: wiki-db}, parametersFrom: [{secretName: login}]}}`,
		"{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {DATABASE_URL: 'postgres://wiki-db.shop.svc:5432/wiki'}}",
		`{apiVersion: v1, kind: Pod, metadata: {name: web-1, labels: {app: web, pod-template-hash: abc},
			ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-abc, controller: true}]},
			status: {phase: Pending, containerStatuses: [{name: web, state: {` + state + `}}]}}`,
	}
	return workloadtest.Objects(t, manifests...)
}

func TestClientWithoutAConnectionIsToldOfTheHold(t *testing.T) {
	const (
		bySecret = "envFrom: [{secretRef: {name: db-client}}]"
		byHost   = "env: [{name: DB_HOST, value: wiki-db}]"
	)
	hold := workloadtest.Root{Reason: radapp.ReasonWaitingForRestore, Object: "Recipe shop/db", Says: "restore --all", Next: "restore"}
	crash := workloadtest.Root{Reason: "CrashLoopBackOff", Object: "Pod shop/web-1", Next: "log"}
	for name, c := range map[string]struct {
		container, state, condition string
		want                        workloadtest.Root
		namesHold                   bool
	}{
		"the withheld Secret":       {bySecret, lacksSecret, holdCondition, hold, true},
		"the named Service":         {byHost, crashes, holdCondition, hold, true},
		"a host in a ConfigMap":     {"envFrom: [{configMapRef: {name: settings}}]", crashes, holdCondition, hold, true},
		"a host in its own Secret":  {"envFrom: [{secretRef: {name: login}}]", crashes, holdCondition, hold, true},
		"pods that are still ready": {byHost, "", holdCondition, workloadtest.Root{}, true},
		"another database":          {"env: [{name: DB_HOST, value: other-db}]", crashes, holdCondition, crash, false},
		"no hold":                   {byHost, crashes, "", crash, false},
		"a Secret before the hold": {bySecret, lacksSecret, "",
			workloadtest.Root{Reason: radapp.ReasonRecipeNotReady, Object: "Recipe shop/db", Says: "writes Secret", Next: "wait"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := clientOfDatabase(t, c.container, c.state, c.condition)
			text := Text(wantRoot(t, sourcesOf(cluster, plane{}), idOf(workload.Of(cluster[0])), c.want))
			if strings.Contains(text, "restore --all") != c.namesHold || strings.Contains(text, "provide") {
				t.Errorf("want the hold: %t, and no advice to create the Secret, but got:\n%s", c.namesHold, text)
			}
		})
	}
}

func TestHoldOfAHiddenRecipeIsNotQuoted(t *testing.T) {
	cluster := clientOfDatabase(t, "envFrom: [{secretRef: {name: db-client}}]", lacksSecret, holdCondition)
	web := idOf(workload.Of(cluster[0]))
	s := sourcesOf(cluster, plane{})
	s.MayRead = func(_ context.Context, id core.ID) (bool, error) { return id.Equal(web), nil }

	e, err := Explain(t.Context(), s, web)
	if err != nil {
		t.Fatal(err)
	}
	if text := Text(e); strings.Contains(text, "restore") {
		t.Errorf("the explanation quotes the Recipe:\n%s", text)
	}
}
