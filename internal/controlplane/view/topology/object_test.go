package topology

import (
	"cmp"
	"encoding/json"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

func TestHealthPassesTheTableOfWorkloads(t *testing.T) {
	healthOf := map[workload.State]string{workload.Ready: arm.HealthReady, workload.Failed: arm.HealthFailed}
	workloadtest.Run(t, func(t *testing.T, c workloadtest.Case, w *workload.Workload, cluster workloadtest.Cluster) {
		s := watchKey{cluster: "local", group: w.Kind.Group, kind: w.Kind.Singular(), namespace: w.GetNamespace()}
		o := summarize(s, w.Unstructured)
		got := o.health
		for _, u := range cluster.OfKind("Pod") {
			if pod := summarize(s.pods(), u); s.hasPods() && pod.failure != "" && pod.workload == s.keyOf("", w.GetName()) {
				got = withFailingPod(got, pod)
			}
		}
		if want := cmp.Or(healthOf[c.State], arm.HealthProgressing); got.value != want || (got.reason == "") != (want == arm.HealthReady) {
			t.Errorf("got %+v, want %s, with a reason unless it is ready", got, want)
		}
		dangling := c.State == workload.Progressing && strings.Contains(got.reason, "does not exist")
		if overall := overallHealth(&subject{own: got}, surroundings{}); (overall.Value == arm.HealthDegraded) != dangling {
			t.Errorf("got %+v, want Degraded exactly if the Recipe of a connection does not exist", overall)
		}
		if strings.Contains(got.reason, workloadtest.Canary) || strings.Contains(got.reason, workloadtest.RecipeMessage) {
			t.Errorf("the reason quotes a container, or a Recipe that the viewer may not see: %s", got.reason)
		}
		if want := w.Intent.Adopted && c.State != workload.Deleting; (o.registration != nil) != want {
			t.Errorf("got the registration %+v, want one: %t", o.registration, want)
		}
	})
}

func TestOneRunOfASchedulerDoesNotDecideTheHealthOfItsApplication(t *testing.T) {
	const scaledJob, failure = "apiVersion: keda.sh/v1alpha1, kind: ScaledJob", "conditions: [{type: Failed, status: 'True', reason: Lost}]"
	for name, c := range map[string]struct {
		owner, status, reason string
		counts                bool
	}{
		"a failed run":                     {scaledJob, failure, "Ready", false},
		"a run that has not ended":         {scaledJob, "active: 1", "Ready", false},
		"a run that is being connected":    {scaledJob, "", radapp.ReasonUpdating, false},
		"a failed run of a CronJob":        {"apiVersion: batch/v1, kind: CronJob", failure, "Ready", false},
		"a run that lacks its Recipe":      {scaledJob, "", radapp.ReasonRecipeNotFound, true},
		"a run that waits for its Recipe":  {scaledJob, "", radapp.ReasonRecipeNotReady, true},
		"the failed Job of any other kind": {"apiVersion: example.test/v1, kind: ScaledJob", failure, "Ready", true},
	} {
		job := workloadtest.Objects(t, "{apiVersion: batch/v1, kind: Job, status: {"+c.status+"}, metadata: {name: mail-1, "+
			"annotations: {radapp.io/connection-db: db}, ownerReferences: [{"+c.owner+", name: mail, controller: true}]}}")[0]
		w, state := workload.Of(job), metav1.ConditionFalse
		if c.reason == "Ready" {
			state = metav1.ConditionTrue
		}
		report, _ := json.Marshal(radapp.DeploymentStatus{
			ObservedHash: radapp.ObservedHash(w.Annotations, w.Template()),
			Conditions:   []metav1.Condition{{Type: radapp.ConditionReady, Status: state, Reason: c.reason}},
		})
		w.Annotations[radapp.AnnotationStatus] = string(report)
		job.SetAnnotations(w.Annotations)
		o := summarize(watchKey{cluster: "local", group: "batch", kind: "job", namespace: "shop"}, job)
		s := &subject{own: resourceHealth(&record{status: provisioning}, o.health)}
		if h := overallHealth(s, surroundings{}); h.Value == arm.HealthReady || affectsSummary(s, h) != c.counts {
			t.Errorf("%s: got %+v, want a health other than Ready that counts for the application: %t", name, h, c.counts)
		}
	}
}
