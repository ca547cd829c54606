package diagnose

import (
	"context"
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

func sourcesOf(c Cluster, p Plane) Sources {
	return Sources{Plane: p, Cluster: func(context.Context, string) (Cluster, error) { return c, nil }}
}

func idOf(w *workload.Workload) core.ID {
	return core.KubernetesID(core.LocalCluster, w.GetNamespace(), w.Kind.Group, w.Kind.Name, w.GetName())
}

// wantRoot checks the root cause of an explanation. The zero value stands for a subject that is ready.
func wantRoot(t *testing.T, s Sources, id core.ID, want workloadtest.Root) arm.Explanation {
	t.Helper()
	e, err := Explain(t.Context(), s, id)
	if err != nil {
		t.Fatal(err)
	}
	root, text := e.Chain[len(e.Chain)-1], Text(e)
	switch {
	case e.Ready != (want.Reason == "") || e.Ready != (e.NextStep == ""):
		t.Errorf("want the root cause %q, and a next step unless it is ready, but got:\n%s", want.Reason, text)
	case e.Ready:
	case root.Reason != want.Reason || Describe(root) != want.Object,
		!strings.Contains(text, want.Says), !strings.Contains(e.NextStep, want.Next):
		t.Errorf("want %+v, but got:\n%s", want, text)
	}
	if all := fmt.Sprintf("%+v", e); strings.Contains(all, workloadtest.Canary) {
		t.Errorf("the explanation contains a secret: %s", all)
	}
	return e
}

func TestExplainPassesTheTableOfWorkloads(t *testing.T) {
	workloadtest.Run(t, func(t *testing.T, c workloadtest.Case, w *workload.Workload, cluster workloadtest.Cluster) {
		if e := wantRoot(t, sourcesOf(cluster, plane{}), idOf(w), c.Root); e.Ready && c.State != workload.Ready || len(e.Skipped) > 0 {
			t.Errorf("the workload is %s, and nothing may be skipped, but got:\n%s", c.State, Text(e))
		}
	})
}

func TestHiddenRecipeIsNeverQuoted(t *testing.T) {
	workloadtest.Run(t, func(t *testing.T, c workloadtest.Case, w *workload.Workload, cluster workloadtest.Cluster) {
		s := sourcesOf(cluster, plane{})
		s.MayRead = func(_ context.Context, id core.ID) (bool, error) { return id.Equal(idOf(w)), nil }
		e, err := Explain(t.Context(), s, idOf(w))
		if all := fmt.Sprintf("%+v", e); err != nil || strings.Contains(all, workloadtest.RecipeMessage) {
			t.Fatalf("got %s and %v, want an explanation without the Recipe's message", all, err)
		}
		if root := e.Chain[len(e.Chain)-1]; c.Reason == "RecipeNotReady" && (root.Reason != "Forbidden" || root.Kind != "Recipe") {
			t.Errorf("want the chain to end at the hidden Recipe, but got:\n%s", Text(e))
		}
	})
}

func TestMisplacedAnnotationsAreFound(t *testing.T) {
	for members, want := range map[string]string{
		"metadata: {labels: {radapp.io/enabled: 'true'}}":                                           "the label radapp.io/enabled",
		"spec: {template: {metadata: {annotations: {radapp.io/enabled: 'true'}}}}":                  "the pod annotation radapp.io/enabled",
		"metadata: {annotations: {radius.io/uses-db: db}}":                                          "the annotation radius.io/uses-db",
		"metadata: {annotations: {dapr.io/enabled: 'true'}}":                                        "",
		"metadata: {annotations: {radapp.io/enabled: 'true'}, labels: {radapp.io/enabled: 'true'}}": "",
	} {
		got := IgnoredAnnotations(workload.Of(workloadtest.Objects(t, "{apiVersion: apps/v1, kind: Deployment, "+members+"}")[0]))
		if want == "" && got != nil || want != "" && (len(got) != 1 || !strings.HasPrefix(got[0].Message, want)) {
			t.Errorf("%s: got %+v, want %q", members, got, want)
		}
	}
}

func TestHoldDoesNotHideAnOutage(t *testing.T) {
	for available, wantOutage := range []bool{true, false} {
		d := &appsv1.Deployment{Spec: appsv1.DeploymentSpec{Paused: true}}
		d.Annotations = map[string]string{radapp.AnnotationHeld: "true"}
		d.Status = appsv1.DeploymentStatus{Replicas: 1, AvailableReplicas: int32(available)}
		if got := HeldPrefix(workload.Deployment.FromTyped(d)); strings.Contains(got, "none of its pods") != wantOutage {
			t.Errorf("got %q with %d available pods", got, available)
		}
	}
}
