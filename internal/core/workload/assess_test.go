package workload_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

func TestAssessPassesTheTable(t *testing.T) {
	workloadtest.Run(t, func(t *testing.T, c workloadtest.Case, w *workload.Workload, cluster workloadtest.Cluster) {
		a := w.Assess(cluster.OfKind("Pod")...)
		if a.State != c.State || a.Reason != c.Reason || a.Stage != c.Stage || a.Message == "" {
			t.Errorf("got %s (%s) in stage %d with %q, want %s (%s) in stage %d", a.State, a.Reason, a.Stage, a.Message, c.State, c.Reason, c.Stage)
		}
		if strings.Contains(a.Message, workloadtest.Canary) || strings.Contains(a.Message, workloadtest.RecipeMessage) {
			t.Errorf("the message quotes a container or a Recipe: %s", a.Message)
		}
		if r := w.Rollout; c.State == workload.Ready && (r.AllUpdated == c.OldPods || !r.AllAvailable()) {
			t.Errorf("got %+v, want all pods to be available, and old pods: %t", r, c.OldPods)
		}
	})
}

func TestTableHasReadyAndUnreadyCasesOfEveryKind(t *testing.T) {
	for _, k := range workload.Kinds {
		seen := map[bool]bool{}
		for _, c := range workloadtest.Cases() {
			if c.Kind == k {
				seen[c.State == workload.Ready] = true
			}
		}
		if len(seen) != 2 {
			t.Errorf("add cases for %s to internal/testenv/workloadtest", k.Name)
		}
	}
}

func TestProblemOfNamesTheCause(t *testing.T) {
	const failing = "containerStatuses: [{name: c, state: {waiting: {reason: CrashLoopBackOff}}}]"
	for members, want := range map[string]string{
		"status: {containerStatuses: [{name: c, state: {waiting: {reason: ContainerCreating}}}]}": "",
		"status: {" + failing + "}": "container c cannot start (CrashLoopBackOff)",
		"status: {initContainerStatuses: [{name: i, state: {waiting: {reason: ErrImagePull}}}]}": "container i cannot pull its image " +
			"(ErrImagePull)",
		"status: {containerStatuses: [{name: c, state: {terminated: {exitCode: 3}}}]}": "container c exited with code 3",
		"status: {containerStatuses: [{name: c, state: {terminated: {exitCode: 0}}}]}": "",
		"status: {conditions: [{type: PodScheduled, status: 'False'}]}":                "it is not scheduled",
		"status: {containerStatuses: 7, conditions: [7]}":                              "",
	} {
		got := ""
		if p := workload.ProblemOf(workloadtest.Objects(t, "{apiVersion: v1, kind: Pod, "+members+"}")[0]); p != nil {
			got = p.String()
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", members, got, want)
		}
	}
}

func TestParseKindAcceptsTheNamesOfKubectl(t *testing.T) {
	for word, want := range map[string]*workload.Kind{
		"deployment": workload.Deployment, "Deployments.apps": workload.Deployment, "sts": workload.StatefulSet, "job.batch": workload.Job,
		"cj": workload.CronJob, "job.apps": nil, "": nil, ".batch": nil, "pod": nil,
	} {
		if got := workload.ParseKind(word); got != want {
			t.Errorf("ParseKind(%q) = %v, want %v", word, got, want)
		}
	}
}
