package workload

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/radapp"
)

// ReasonNotReconciled means that the controller has not processed the latest change of a workload.
const ReasonNotReconciled Reason = "NotReconciled"

// Stage names the part of an assessment that decided its state.
type Stage int

// Values of Stage.
const (
	// InRollout means that the state is that of [Workload.Rollout].
	InRollout Stage = iota
	// InAdoption means that the controller has not connected and released the workload.
	InAdoption
	// InPod means that a container fails.
	InPod
)

// Assessment is how a workload is doing.
type Assessment struct {
	State  State
	Reason Reason
	Stage  Stage
	// Message describes the state. It never quotes a Recipe, so anyone who may see the workload may see it.
	Message string
	// Status is the controller's status, which may describe an earlier version of the workload.
	Status radapp.DeploymentStatus
	// Condition is the Ready condition of Status, or nil unless it describes this version. Its message can quote
	// the connected Recipes, so it is only for those who may see them all or who can read the annotation anyway.
	Condition *metav1.Condition
	// Blockers are the connections whose Recipes the controller waits for. A status that an earlier release has
	// written does not name them, so they are then known only if the workload has a single connection.
	Blockers []Blocker
}

// Blocker is a connection whose Recipe keeps a rollout held.
type Blocker struct {
	Connection
	// Reason is [radapp.ReasonRecipeNotFound] or [radapp.ReasonRecipeNotReady].
	Reason Reason
}

// Assess says how the workload is doing. The first of these that has a problem decides: its deletion, its adoption
// and its rollout. If pods are given, a failing container of one that the workload owns turns any state that is
// neither ready nor final into [Failed].
func (w *Workload) Assess(pods ...*unstructured.Unstructured) Assessment {
	a := w.assessAdoption()
	if a.State == "" {
		a.State, a.Reason, a.Message = w.Rollout.State, w.Rollout.Reason, w.Rollout.Message
	}
	if a.State != Progressing && a.State != Paused {
		return a
	}
	for _, pod := range pods {
		if p := ProblemOf(pod); p != nil && p.Failing && Owns(w.Unstructured, pod) {
			a.State, a.Reason, a.Stage, a.Message = Failed, p.Reason, InPod, fmt.Sprintf("in pod %s, %s", pod.GetName(), p)
			break
		}
	}
	return a
}

// assessAdoption leaves the state empty if the adoption is no obstacle.
func (w *Workload) assessAdoption() (a Assessment) {
	if radapp.Rendered(w.Annotations) {
		return a
	}
	if _, reported := w.Annotations[radapp.AnnotationStatus]; reported {
		if a.Status = radapp.ParseDeploymentStatus(w.Annotations); a.Status.ObservedHash == radapp.ObservedHash(w.Annotations, w.Template()) {
			a.Condition = meta.FindStatusCondition(a.Status.Conditions, radapp.ConditionReady)
		}
	}
	switch c := a.Condition; {
	case w.Rollout.State == Deleting:
	case c == nil && (w.Intent.Adopted || w.Held()), c != nil && c.Status == metav1.ConditionTrue && w.Held():
		a.State, a.Reason, a.Stage = Progressing, ReasonNotReconciled, InAdoption
		a.Message = "the controller has not processed its latest change"
	case c == nil, c.Status == metav1.ConditionTrue:
	case w.Rollout.Reason == ReasonCompleted && c.Reason != radapp.ReasonJobImmutable:
		// The Job ran with its connection data, so what happens to its Recipes afterwards does not affect it.
	default:
		a.State, a.Reason, a.Stage = Progressing, Reason(c.Reason), InAdoption
		if a.Status.Phrase == radapp.PhraseFailed {
			a.State = Failed
		}
		a.Blockers = w.blockers(a)
		a.Message = w.unquoted(a)
	}
	return a
}

func waitsForRecipes(reason Reason) bool {
	return reason == radapp.ReasonRecipeNotFound || reason == radapp.ReasonRecipeNotReady
}

// blockers takes the Recipes from the annotations, because anyone who may write the workload can forge its status.
func (w *Workload) blockers(a Assessment) (all []Blocker) {
	for _, c := range w.Intent.Connections {
		reason := a.Reason
		if i := slices.IndexFunc(a.Status.BlockedBy, func(b radapp.BlockingRecipe) bool { return b.Connection == c.Name }); i >= 0 {
			reason = Reason(a.Status.BlockedBy[i].Reason)
		} else if len(w.Intent.Connections) > 1 {
			continue
		}
		if waitsForRecipes(reason) && c.Valid() {
			all = append(all, Blocker{c, reason})
		}
	}
	return all
}

// unquoted returns the message of the controller's condition, or replaces it if it is about connections. Such a
// message quotes their Recipes, and invalid values, which may be URLs with passwords.
func (w *Workload) unquoted(a Assessment) string {
	var causes []string
	for _, c := range w.Intent.Connections {
		if !c.Valid() {
			causes = append(causes, radapp.AnnotationConnection+c.Name+" is neither the name of a Recipe nor <namespace>/<recipe>")
		}
	}
	if !waitsForRecipes(a.Reason) && (a.Reason != radapp.ReasonInvalidAnnotation || len(causes) == 0) {
		return a.Condition.Message
	}
	for _, b := range a.Blockers {
		problem := "is not ready"
		if b.Reason == radapp.ReasonRecipeNotFound {
			problem = "does not exist"
			if b.Key(w.GetNamespace()).Namespace != w.GetNamespace() {
				problem += " or does not allow this namespace"
			}
		}
		causes = append(causes, fmt.Sprintf("connection %s: Recipe %s %s", b.Name, b.Recipe, problem))
	}
	if len(causes) == 0 {
		return "the Recipe of a connection is missing or not ready"
	}
	return strings.Join(causes, "; ")
}
