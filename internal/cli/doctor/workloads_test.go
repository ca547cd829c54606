package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/diagnose"
	"github.com/radial-project/radial/internal/platform/apitime"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

// examine returns the report about a workload and some Recipes.
func examine(t *testing.T, w *workload.Workload, recipes workloadtest.Cluster, cluster diagnose.Cluster, stuckAfter time.Duration) Report {
	e := &examination{Options: Options{StuckAfter: stuckAfter}, clock: apitime.New(nil)}
	e.survey = diagnose.NewSurvey(surveyedCluster{cluster, e}, requestTimeout)
	e.checkWorkload(t.Context(), w)
	for _, o := range recipes {
		var r radapp.Recipe
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &r); err != nil {
			t.Fatal(err)
		}
		e.checkRecipe(&r)
	}
	e.report.Findings = fold(e.report.Findings)
	return e.report
}

func TestDoctorPassesTheTableOfWorkloads(t *testing.T) {
	workloadtest.Run(t, func(t *testing.T, c workloadtest.Case, w *workload.Workload, cluster workloadtest.Cluster) {
		report := examine(t, w, cluster.OfKind("Recipe"), cluster, time.Minute)
		var got []string
		for _, f := range report.Findings {
			got = append(got, fmt.Sprint(f.Severity, " ", outline([]*Finding{f})[0]))
			if f.Cause == "" || f.NextStep == "" {
				t.Errorf("want a cause and a next step in %+v", f)
			}
		}
		slices.Sort(got)
		text := report.Text()
		if strings.Join(got, ", ") != c.Findings || len(report.Skipped) > 0 || strings.Contains(text, workloadtest.Canary) {
			t.Errorf("got %q, want %q with nothing skipped and no secret:\n%s", got, c.Findings, text)
		}
		if c.Findings != "" && !strings.Contains(text, c.Root.Next) && w.Intent.Connections == nil && c.Root.Reason != "ControllerInactive" {
			t.Errorf("want the next step of radial why, %q, in:\n%s", c.Root.Next, text)
		}
		if held := c.Stage == workload.InAdoption && w.Held(); held != strings.Contains(text, "its rollout is held") {
			t.Errorf("want the report to mention a hold: %t, but got:\n%s", held, text)
		}
	})
}

func TestWorkInProgressIsNoProblemUntilItIsStuck(t *testing.T) {
	workloadtest.Run(t, func(t *testing.T, c workloadtest.Case, w *workload.Workload, cluster workloadtest.Cluster) {
		waits := c.Reason == workload.ReasonPodsUnavailable || c.Reason == workload.ReasonRollingOut || c.Reason == workload.ReasonNotReconciled
		const century = 100 * 365 * 24 * time.Hour
		report := examine(t, w, nil, cluster, century)
		if waits && len(report.Findings) > 0 || c.Stage == workload.InPod && len(report.Findings) == 0 {
			t.Errorf("want findings for a failing container but none for recent work, and got:\n%s", report.Text())
		}
	})
}

func TestFailedJobInTheHistoryOfAScaledJobIsAWarning(t *testing.T) {
	objects := workloadtest.Objects(t, `{apiVersion: batch/v1, kind: Job, metadata: {name: mail-1, annotations: {radapp.io/resource-id: /a},
		ownerReferences: [{apiVersion: keda.sh/v1alpha1, kind: ScaledJob, name: mail, controller: true}]},
		spec: {template: {metadata: {annotations: {radapp.io/connection-db: db}}}},
		status: {conditions: [{type: Failed, status: 'True', reason: BackoffLimitExceeded}]}}`)
	report := examine(t, workload.Of(objects[0]), nil, objects, time.Minute)
	if len(report.Findings) != 2 || slices.ContainsFunc(report.Findings, func(f *Finding) bool { return f.Severity != Warning }) ||
		!strings.Contains(report.Text(), "the ScaledJob's own metadata") {
		t.Errorf("want warnings about the failure and about the annotation that belongs on the ScaledJob, and got:\n%s", report.Text())
	}
}

// unlistable is a cluster in which the user may list nothing.
type unlistable struct{ workloadtest.Cluster }

func (unlistable) InspectAll(_ context.Context, gk schema.GroupKind, _ string, _ metav1.ListOptions) ([]unstructured.Unstructured, error) {
	return nil, apierrors.NewForbidden(schema.GroupResource{Resource: gk.Kind}, "", nil)
}

func TestPodsThatCannotBeListedAreSkipped(t *testing.T) {
	cluster := workloadtest.Objects(t, "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, annotations: "+
		"{radapp.io/resource-id: db}}, spec: {selector: {matchLabels: {app: web}}}}")
	report := examine(t, workload.Of(cluster[0]), nil, unlistable{cluster}, time.Minute)
	got := fmt.Sprint(outline(report.Findings))
	if got != "[PodsUnavailable:web]" || !slices.Contains(report.Skipped, Skipped{"pods", forbidden}) {
		t.Errorf("want a warning and the skipped check of pods, but got:\n%s", report.Text())
	}
}
