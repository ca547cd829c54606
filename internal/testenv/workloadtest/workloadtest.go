// Package workloadtest has the one table of workloads against which every reader of a workload's state is tested: the
// assessment, the deployment engine, the topology, radial wait, radial why and radial doctor. It needs no cluster.
package workloadtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

const (
	// Namespace contains the objects of every case. The workload is named web.
	Namespace = "shop"
	// Canary is in every text that a container or a user's secret could have supplied.
	Canary = "canary-hunter2"
	// RecipeMessage is the message of a Recipe that is not ready. The controller quotes it in a workload's status.
	RecipeMessage = "the vault of payments is sealed"

	// longAgo is the time of everything that has happened.
	longAgo = "2020-01-01T00:00:00Z"
)

// Case is a workload with the objects around it, and what must be said about it.
type Case struct {
	Name string
	// Kind defaults to a Deployment.
	Kind *workload.Kind

	// State, Reason and Stage are the assessment of the workload with its pods.
	State  workload.State
	Reason workload.Reason
	Stage  workload.Stage
	// OldPods means that a ready workload still has pods with an earlier template or earlier connection data.
	OldPods bool
	// Root is the root cause that radial why names. A ready workload has one only if something beside it has a problem.
	Root Root
	// Findings outlines the report of radial doctor, as in "error RecipeNotFound:db[RecipeNotFound:web]".
	Findings string

	// These fields are parts of YAML flow mappings. Without annotations, the workload is adopted.
	metadata, annotations, spec, status string
	// report is the controller's status. It defaults to Ready.
	report report
	others []string
}

// Root describes a root cause. Object is its description, as in "Pod shop/web-1". Says is a part of the explanation,
// and Next a part of the next step.
type Root struct{ Reason, Object, Says, Next string }

// report describes a status that the controller has written.
type report struct {
	// absent means that there is no status, and stale that it describes an earlier version of the workload.
	absent, stale   bool
	phrase          radapp.Phrase
	reason, message string
	blockedBy       []radapp.BlockingRecipe
}

// Cases returns the table.
func Cases() []Case {
	all := slices.Concat(rolloutCases, jobCases, podCases, kubeletCases, refusalCases, adoptionCases, recipeCases, everyKindCases())
	for i := range all {
		all[i].Kind = cmp.Or(all[i].Kind, workload.Deployment)
	}
	return all
}

// Run runs a subtest for each case, with its workload and a cluster that contains the workload and the other objects.
func Run(t *testing.T, test func(t *testing.T, c Case, w *workload.Workload, cluster Cluster)) {
	for _, c := range Cases() {
		t.Run(c.Name, func(t *testing.T) {
			o := c.object(t)
			test(t, c, workload.Of(o), append(Objects(t, c.others...), o))
		})
	}
}

func (c Case) object(t *testing.T) *unstructured.Unstructured {
	spec := c.spec
	if c.Kind.HasPods() {
		spec = "selector: {matchLabels: {app: web}}, " + spec
	}
	o := Objects(t, fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {name: web, generation: 2, annotations: {%s}, %s}, "+
		"spec: {%s}, status: {%s}}", c.Kind.GroupVersionKind().GroupVersion(), c.Kind.Name, cmp.Or(c.annotations, enabled), c.metadata,
		spec, c.status))[0]
	container := map[string]any{"name": "main", "image": "app:1", "env": []any{map[string]any{"name": "PASSWORD", "value": Canary}}}
	template := map[string]any{"spec": map[string]any{"containers": []any{container}}}
	if err := unstructured.SetNestedMap(o.Object, template, c.Kind.Template...); err != nil {
		t.Fatal(err)
	}
	if !c.report.absent {
		w := workload.Of(o)
		w.Annotations[radapp.AnnotationStatus] = c.report.encode(w)
		o.SetAnnotations(w.Annotations)
	}
	return o
}

func (r report) encode(w *workload.Workload) string {
	status := radapp.DeploymentStatus{Phrase: cmp.Or(r.phrase, radapp.PhraseReady), BlockedBy: r.blockedBy, ObservedHash: "earlier"}
	if !r.stale {
		status.ObservedHash = radapp.ObservedHash(w.Annotations, w.Template())
	}
	ready := metav1.Condition{Type: radapp.ConditionReady, Status: metav1.ConditionTrue, LastTransitionTime: w.GetCreationTimestamp(),
		Reason: cmp.Or(r.reason, radapp.ReasonReady), Message: cmp.Or(r.message, "it is up to date")}
	if status.Phrase != radapp.PhraseReady {
		ready.Status = metav1.ConditionFalse
	}
	status.Conditions = []metav1.Condition{ready}
	raw, _ := json.Marshal(status) // Strings and times always encode.
	return string(raw)
}

// Objects parses YAML manifests. An object's uid is "KIND/NAME", and it is in [Namespace] unless it names another.
func Objects(t *testing.T, manifests ...string) (all Cluster) {
	t.Helper()
	for _, manifest := range manifests {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(manifest), o); err != nil {
			t.Fatalf("cannot parse %s: %v", manifest, err)
		}
		o.SetNamespace(cmp.Or(o.GetNamespace(), Namespace))
		metadata := o.Object["metadata"].(map[string]any)
		metadata["uid"], metadata["creationTimestamp"] = o.GetKind()+"/"+o.GetName(), cmp.Or[any](metadata["creationTimestamp"], longAgo)
		all = append(all, o)
	}
	return all
}
