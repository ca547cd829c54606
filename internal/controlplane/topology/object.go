package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

// annotationUses is the prefix of the connections that appear only in the graph.
const annotationUses = radapp.AnnotationPrefix + "uses-"

// object is the part of a Kubernetes object that nodes need. It is immutable.
type object struct {
	uid, version string
	health       health
	// createdFor is the key of the resource that the object's annotation names.
	createdFor string
	// workload is the key of a pod's workload, and failure says why the pod does not run.
	workload, failure string
	// registration is set for a Recipe and for an annotated workload.
	registration *registration
}

// registration describes the resource that an object asks the controller to register.
type registration struct {
	id core.ID
	// resourceType is set for a Recipe.
	resourceType                    string
	application, environment, group string
	connections                     []connection
}

// connection leads from a workload to a Recipe.
type connection struct {
	name   string
	recipe core.ID
}

// summarize returns the compact state of an object of a scope.
func summarize(s scope, u *unstructured.Unstructured) *object {
	annotations := u.GetAnnotations()
	o := &object{
		uid: string(u.GetUID()), version: u.GetResourceVersion(), health: readiness(s, u),
		createdFor: strings.ToLower(annotations[radapp.AnnotationOwner]),
	}
	id := core.KubernetesID(s.cluster, u.GetNamespace(), s.group, u.GetKind(), u.GetName())
	switch {
	case s.isPods():
		o.summarizePod(s, u)
	case s.isRecipes():
		o.summarizeRecipe(id, u)
	case s.isOwners() && isAdopted(annotations):
		o.summarizeWorkload(id, annotations)
	}
	if o.health.detail = detailOf(s, u); u.GetDeletionTimestamp() != nil {
		o.registration = nil // The controller does not register an object that is being deleted.
	}
	o.health.reason = v1alpha1.Clean(o.health.reason)
	return o
}

func readiness(s scope, u *unstructured.Unstructured) health {
	switch result, err := kubernetes.ObjectStatus(u); {
	case u.GetDeletionTimestamp() != nil:
		return deleting
	case err != nil:
		return unknown("Its status cannot be interpreted.")
	case result.Status == status.CurrentStatus:
		return ready
	case result.Status == status.FailedStatus:
		return failed("It has failed: " + result.Message)
	case s.hasPods() && s.group == "apps": // The detail has the numbers.
		return progressing("Its pods are not all ready and up to date yet.")
	default:
		return progressing("It is not ready: " + result.Message)
	}
}

func detailOf(s scope, u *unstructured.Unstructured) string {
	number := func(path ...string) int64 {
		n, _, _ := unstructured.NestedInt64(u.Object, path...)
		return n
	}
	switch s.group + "/" + s.kind {
	case "apps/deployment", "apps/statefulset":
		return fmt.Sprintf("%d/%d pods", number("status", "readyReplicas"), number("spec", "replicas"))
	case "apps/daemonset":
		return fmt.Sprintf("%d/%d pods", number("status", "numberReady"), number("status", "desiredNumberScheduled"))
	case v1alpha1.Group + "/cloudresource":
		kind := v1alpha1.Clean(text(u, "spec", "kind"))
		if generation := number("status", "credentialGeneration"); generation > 0 {
			return fmt.Sprintf("%s, generation %d", kind, generation)
		}
		return kind
	case "/persistentvolumeclaim":
		if text(u, "status", "phase") == "Pending" && u.GetDeletionTimestamp() == nil {
			return detailUnbound
		}
	}
	return ""
}

// detailUnbound marks a claim without a volume. Some storage classes provide one only when a pod needs it.
const detailUnbound = "not bound"

func text(u *unstructured.Unstructured, path ...string) string {
	value, _, _ := unstructured.NestedString(u.Object, path...)
	return value
}

func (o *object) summarizePod(s scope, u *unstructured.Unstructured) {
	// A finished pod says nothing about its workload: an evicted one remains after it was replaced.
	if phase := text(u, "status", "phase"); phase != "Failed" && phase != "Succeeded" && u.GetDeletionTimestamp() == nil {
		if failure := kubernetes.PodFailure(u); failure != "" {
			o.failure = v1alpha1.Clean(fmt.Sprintf("In pod %s, %s.", u.GetName(), failure))
			o.health = failed(o.failure)
		}
	}
	if controller := metav1.GetControllerOfNoCopy(u); controller != nil {
		o.workload = workloadKey(s, controller.APIVersion, controller.Kind, controller.Name)
	}
}

// workloadKey returns the key of an object in the namespace of a scope, or that of its Deployment for a ReplicaSet.
func workloadKey(s scope, apiVersion, kind, name string) string {
	group, _, found := strings.Cut(apiVersion, "/")
	if !found {
		group = ""
	}
	if i := strings.LastIndexByte(name, '-'); kind == "ReplicaSet" && i > 0 {
		kind, name = "Deployment", name[:i]
	}
	return core.KubernetesID(s.cluster, s.namespace, group, kind, name).Key()
}

func (o *object) summarizeRecipe(id core.ID, u *unstructured.Unstructured) {
	var s radapp.RecipeStatus
	fields, _ := u.Object["status"].(map[string]any)
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &s) // The cluster has validated the status.
	o.registration = newRegistration(id, s.Application, s.Environment, s.Scope)
	o.registration.resourceType = v1alpha1.Clean(text(u, "spec", "type"))
	switch c := meta.FindStatusCondition(s.Conditions, radapp.ConditionReady); {
	case c == nil || s.ObservedGeneration != u.GetGeneration() && u.GetDeletionTimestamp() == nil:
		o.health = progressing("The controller has not processed the Recipe yet.")
	case c.Status == metav1.ConditionTrue:
		o.health = ready
	case c.Reason == radapp.ReasonProvisioning:
		o.health = provisioning
	case c.Reason == radapp.ReasonDeleting, c.Reason == radapp.ReasonServerUnavailable:
		o.health = progressing(cmp.Or(c.Message, c.Reason))
	default:
		o.health = failed(cmp.Or(c.Message, c.Reason))
	}
}

// isAdopted reports whether annotations ask the controller to register a workload.
func isAdopted(annotations map[string]string) bool {
	enabled := strings.ToLower(annotations[radapp.AnnotationEnabled])
	if enabled == "false" || radapp.Rendered(annotations) {
		return false
	}
	for name := range annotations {
		if strings.HasPrefix(name, radapp.AnnotationConnection) {
			return true
		}
	}
	return enabled == "true"
}

func (o *object) summarizeWorkload(id core.ID, annotations map[string]string) {
	s := radapp.ParseDeploymentStatus(annotations)
	o.registration = newRegistration(id, s.Application, s.Environment, s.Scope)
	o.registration.connections = connectionsOf(id, annotations)
	var message string
	if c := meta.FindStatusCondition(s.Conditions, radapp.ConditionReady); c != nil && c.Status != metav1.ConditionTrue {
		message = c.Message
	}
	_, held := annotations[radapp.AnnotationHeld]
	switch {
	case s.Phrase == radapp.PhraseFailed:
		o.health = failed(cmp.Or(message, "The controller cannot adopt it."))
	case held:
		o.health = progressing("Its rollout is held: " + cmp.Or(message, "its connections are not ready yet"))
	case s.Phrase == radapp.PhraseWaiting:
		o.health = worse(o.health, progressing(cmp.Or(message, "The controller is waiting for a dependency.")))
	}
}

// newRegistration accepts only valid ids, because the author of a workload can write its status.
func newRegistration(id core.ID, application, environment, group string) *registration {
	parse := func(text string) core.ID {
		if id, err := core.ParseID(text); err == nil && len(text) <= core.MaxIDBytes {
			return id
		}
		return core.ID{}
	}
	return &registration{
		id: id, application: parse(application).String(), environment: parse(environment).String(), group: parse(group).Group(),
	}
}

// connectionsOf returns the connections to Recipes in a workload's annotations, ordered by name. It skips invalid
// values, which may be URLs with passwords.
func connectionsOf(from core.ID, annotations map[string]string) (connections []connection) {
	for annotation, value := range annotations {
		name, ok := strings.CutPrefix(annotation, radapp.AnnotationConnection)
		if !ok {
			name, ok = strings.CutPrefix(annotation, annotationUses)
		}
		namespace, recipe, qualified := strings.Cut(strings.TrimSpace(value), "/")
		if !qualified {
			namespace, recipe = from.Scope().Name(), namespace
		}
		if ok && len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(recipe)) == 0 {
			id := workload.OwnerID(core.Owner{Cluster: from.Plane.Name, Namespace: namespace, Kind: "Recipe", Name: recipe})
			connections = append(connections, connection{name, id})
		}
	}
	slices.SortFunc(connections, func(a, b connection) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.recipe.Name(), b.recipe.Name()))
	})
	return connections[:min(len(connections), maxEdges)]
}
