// Package deletedclaim finds the deleted PVCs on which pods still run, and says what to do about each. Kubernetes keeps such a PVC
// until its pods are gone and cannot cancel its deletion, so the database looks healthy until its next pod starts on an empty volume.
//
// The functions are pure, so that the server and radial doctor give the same advice.
package deletedclaim

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
)

// Case says what a deleted PVC means for its data. The cases are in the order of their urgency.
type Case int

const (
	// Database means that the PVC may have the only current copy of the data. Only this case raises an alert and is mended by a restart.
	Database Case = iota + 1
	// Operator means that an operator manages the pod, and replaces its instances itself.
	Operator
	// Replica means that the first pod of the same StatefulSet keeps its PVC.
	Replica
	// Namespace means that the namespace is being deleted, so that no PVC can be created in it.
	Namespace
)

// Claim is a deleted PVC with a pod that uses it.
type Claim struct {
	Namespace, Name, Pod string
	// Controller is that of the pod.
	Controller metav1.OwnerReference
	Case       Case
}

// Objects is the content of a namespace.
type Objects struct {
	// Terminating means that the namespace itself is being deleted.
	Terminating  bool
	Claims, Pods []unstructured.Unstructured
}

// Find returns the deleted PVCs that the pods of workloads and known operators use, the most urgent first.
func Find(in Objects) (found []Claim) {
	for _, u := range in.Claims {
		if u.GetDeletionTimestamp() == nil || dataloss.IsOfRemovedReplica(string(u.GetUID()), u.GetAnnotations()) {
			continue
		}
		i := slices.IndexFunc(in.Pods, func(pod unstructured.Unstructured) bool { return Mounts(pod, u.GetName()) && in.serves(&pod) })
		if i < 0 {
			continue
		}

		c := Claim{Namespace: u.GetNamespace(), Name: u.GetName(), Pod: in.Pods[i].GetName(), Controller: *metav1.GetControllerOf(&in.Pods[i])}
		c.Case = in.caseOf(c)
		found = append(found, c)
	}

	// A restart stops all pods of a StatefulSet, so it must also bring back the deleted PVCs of its replicas.
	for i, c := range found {
		if slices.ContainsFunc(found, func(other Claim) bool { return other.Case == Database && other.Controller.UID == c.Controller.UID }) {
			found[i].Case = Database
		}
	}
	slices.SortFunc(found, func(a, b Claim) int { return cmp.Or(cmp.Compare(a.Case, b.Case), cmp.Compare(a.Name, b.Name)) })
	return found
}

// Mounts reports whether a pod uses the PVC with a name.
func Mounts(pod unstructured.Unstructured, claim string) bool {
	volumes, _, _ := unstructured.NestedSlice(pod.Object, "spec", "volumes")
	return slices.ContainsFunc(volumes, func(v any) bool { return core.StringAt(v, "persistentVolumeClaim", "claimName") == claim })
}

// serves reports whether a pod is a server that would be replaced. For a pod that is stopping, advice comes too late, unless it is about
// the namespace.
func (in Objects) serves(pod *unstructured.Unstructured) bool {
	controller, phase := metav1.GetControllerOf(pod), core.StringAt(pod.Object, "status", "phase")
	stopping := pod.GetDeletionTimestamp() != nil && !in.Terminating
	if controller == nil || stopping || phase == "Succeeded" || phase == "Failed" {
		return false
	}
	return controller.Kind == "StatefulSet" || controller.Kind == "ReplicaSet" || isOfOperator(*controller)
}

func isOfOperator(controller metav1.OwnerReference) bool {
	return dataloss.KindFor(schema.FromAPIVersionAndKind(controller.APIVersion, controller.Kind).GroupKind()).Operator != nil
}

func (in Objects) caseOf(c Claim) Case {
	switch {
	case in.Terminating:
		return Namespace
	case isOfOperator(c.Controller):
		return Operator
	case c.Controller.Kind == "StatefulSet" && strings.HasSuffix(c.Name, "-"+c.Pod) && in.firstPodKeepsItsClaim(c.Name):
		return Replica
	}
	return Database
}

// firstPodKeepsItsClaim reports whether the PVC with the lowest ordinal, among those of the same claim template, is not deleted.
func (in Objects) firstPodKeepsItsClaim(name string) (keeps bool) {
	template, lowest := splitOrdinal(name)
	for _, u := range in.Claims {
		if other, ordinal := splitOrdinal(u.GetName()); other == template && ordinal < lowest {
			lowest, keeps = ordinal, u.GetDeletionTimestamp() == nil
		}
	}
	return keeps
}

// splitOrdinal splits a name such as data-db-2. The prefix is empty if the name has no ordinal.
func splitOrdinal(name string) (prefix string, ordinal uint64) {
	end := strings.LastIndexByte(name, '-') + 1
	ordinal, err := strconv.ParseUint(name[end:], 10, 31)
	if err != nil {
		return "", 0
	}
	return name[:end], ordinal
}

// Cause says what has happened. It is worded to follow the name of the PVC.
func (c Claim) Cause() string {
	if c.Case == Namespace {
		return "is being deleted with its namespace"
	}
	return "has been deleted, so pod " + c.Pod + " loses its volume when it is replaced"
}

// NextStep says what to do. owner is the resource or the stack that has the PVC.
func (c Claim) NextStep(owner core.ID) string {
	switch c.Case {
	case Operator:
		return "check that another instance is ready and is the primary, and then delete pod " + c.Pod + ", which its operator replaces. " +
			"If it is the only instance, add one first"
	case Replica:
		return "it is a replica: check that the other pods are ready, and then run `" + c.Command(owner) +
			"`, whose replacement copies their data"
	case Namespace:
		return "that cannot be canceled: when the namespace is gone, create it again, and undelete its data from `radial recovery list`"
	}
	return "do not delete the pod, but run `" + c.Command(owner) + "`, which restarts the database with its data"
}

// Command returns the command of [Claim.NextStep], or "" if it has none.
func (c Claim) Command(owner core.ID) string {
	switch c.Case {
	case Database:
		return "radial recovery undelete " + owner.Name() + " -g " + owner.Group()
	case Replica:
		return "kubectl -n " + c.Namespace + " delete pod " + c.Pod
	}
	return ""
}

// Summarize says what has happened to some PVCs, of which there is at least one.
func Summarize(claims []Claim) string {
	first, others := claims[0], ""
	if len(claims) > 1 {
		others = fmt.Sprintf(" (and %d more)", len(claims)-1)
	}
	return fmt.Sprintf("PVC %s/%s%s %s", first.Namespace, first.Name, others, first.Cause())
}

// Describe returns one message for some PVCs of an owner, with the next step for the first. It is empty if there are none.
func Describe(owner core.ID, claims []Claim) string {
	if len(claims) == 0 {
		return ""
	}
	step := claims[0].NextStep(owner)
	return Summarize(claims) + ". " + strings.ToUpper(step[:1]) + step[1:]
}
