package await

import (
	"encoding/json"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

// The command reads no pods, so a failing container does not end its wait. It refuses a workload that is not adopted.
func TestWaitPassesTheTableOfWorkloads(t *testing.T) {
	says := map[string]string{
		"a workload that the controller has not seen":   unseen,
		"a workload that is about to be released":       "about to be released",
		"a workload that has opted out":                 "it is not adopted: annotate it with radapp.io/enabled",
		"an annotation with a misspelled name":          "UnknownAnnotation: unknown annotation",
		"a Recipe that has failed":                      "connection db: Recipe db is not Ready: " + workloadtest.RecipeMessage,
		"a list of containers that matches none":        "NoSuchContainer: none exists",
		"a Deployment whose deletion waits":             "being deleted",
		"a Deployment past its deadline":                "it took too long",
		"a paused Deployment with a change to roll out": "PausedByUser: a user paused it",
		"a pod that is starting":                        "1 of 1 updated, 0 available",
		"a Job that has failed":                         "kubectl -n shop logs job/web",
	}
	workloadtest.Run(t, func(t *testing.T, c workloadtest.Case, w *workload.Workload, _ workloadtest.Cluster) {
		waits := w.Intent.Adopted && (c.State == workload.Progressing || c.Stage == workload.InPod)
		wantDone := w.Intent.Adopted && c.State == workload.Ready
		done, reason, err := workloadProgress(w.Unstructured)
		if done != wantDone || (err == nil) != (waits || wantDone) {
			t.Errorf("got %t, %q and %v for a workload that is %s", done, reason, err, c.State)
		}
		if err != nil {
			reason = err.Error()
		}
		if reason == "" || !strings.Contains(reason, says[c.Name]) || strings.Contains(reason, workloadtest.Canary) {
			t.Errorf("got %q, want a reason with %q and without a secret", reason, says[c.Name])
		}
		delete(says, c.Name)
	})
	if len(says) > 0 {
		t.Errorf("the table lacks the cases %q", says)
	}
}

func TestRefusalOfTheEnvironmentMayBeOutdated(t *testing.T) {
	for reason, want := range map[string]bool{
		radapp.ReasonGrantRefused: true, radapp.ReasonEnvironmentRefused: true, radapp.ReasonInvalidAnnotation: false,
	} {
		u := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "apps/v1", "kind": "Deployment"}}
		annotations := map[string]string{radapp.AnnotationEnabled: "true"}
		status, _ := json.Marshal(radapp.DeploymentStatus{
			ObservedHash: radapp.ObservedHash(annotations, workload.Of(u).Template()), Phrase: radapp.PhraseFailed,
			Conditions: []metav1.Condition{{Type: radapp.ConditionReady, Status: metav1.ConditionFalse, Reason: reason}},
		})
		annotations[radapp.AnnotationStatus] = string(status)
		u.SetAnnotations(annotations)
		if _, _, err := workloadProgress(u); err == nil || isRefusal(err) != want {
			t.Errorf("%s: got %v, want a failure that must last: %t", reason, err, want)
		}
	}
}
