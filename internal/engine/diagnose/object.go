package diagnose

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/readiness"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/platform/radius"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// ReasonNotFound is the reason of a resource or an object that does not exist.
const ReasonNotFound = "NotFound"

func missing(l link) *link {
	return l.fails(ReasonNotFound, "it does not exist", "create it, or remove the reference to it")
}

func isKind(id core.ID, group, kind string) bool {
	return isObject(id) && groupKind(id).Group == group && strings.EqualFold(groupKind(id).Kind, kind)
}

func (q *inquiry) examineObject(ctx context.Context, p path, l link, id core.ID) *link {
	if isKind(id, "", "Secret") {
		return l.isReady("a Secret has no state, and Radial does not read it")
	}
	o, err := q.get(ctx, id)
	switch {
	case isNotFound(err):
		return missing(l)
	case !q.inKubeconfig(id) && isOutOfReach(err):
		return outOfReach(l, id.Plane.Name, err)
	case err != nil:
		return q.delegate(ctx, l, id, err)
	}
	l.Kind, l.object = o.GetKind(), o
	kind := o.GroupVersionKind().GroupKind().String()
	if kind == "Recipe."+radapp.GroupVersion.Group {
		return q.examineRecipe(ctx, p, l)
	}
	if w := workload.Of(o.Unstructured); w != nil {
		return q.examineWorkload(ctx, p, l, w)
	}
	switch {
	case o.GetDeletionTimestamp() != nil:
		return deleting(l, o)
	case kind == "Pod":
		return q.examinePod(ctx, o)
	case kind == "PersistentVolumeClaim":
		return q.examineClaim(ctx, l)
	case kind == "Service":
		return examineService(l)
	case kind == v1alpha1.CloudResourceKind+"."+v1alpha1.Group:
		return q.examineCloudRequest(l)
	case kind == v1alpha1.AnkkaServiceKind+"."+v1alpha1.Group, kind == v1alpha1.AnkkaProjectKind+"."+v1alpha1.Group:
		return q.examineOperated(ctx, p, l)
	}
	return examineConditions(l)
}

// RecipeProblem returns why a Recipe is not ready, or "" if it is. The reason is [ReasonFinalizerStuck] or
// [ReasonNotReconciled] if the Recipe waits for a controller, and otherwise that of the Ready condition, which is
// then returned too.
func RecipeProblem(r *radapp.Recipe) (reason string, ready *metav1.Condition) {
	ready = meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionReady)
	current := ready != nil && r.Status.ObservedGeneration == r.Generation
	failing := current && ready.Status != metav1.ConditionTrue
	switch {
	case radius.Provisioned(r): // No controller may be there to say so.
		return radapp.ReasonProvisionedByRadius, &metav1.Condition{
			Type: radapp.ConditionReady, Status: metav1.ConditionFalse, Reason: radapp.ReasonProvisionedByRadius, Message: radius.RecipeCause,
		}
	case r.DeletionTimestamp != nil && !(failing && HasOwnFinalizer(r.Finalizers)):
		return ReasonFinalizerStuck, nil
	case !current:
		return ReasonNotReconciled, nil
	case failing:
		return ready.Reason, ready
	}
	return "", ready
}

func (q *inquiry) examineRecipe(ctx context.Context, p path, l link) *link {
	r, err := decode[radapp.Recipe](l.object)
	if err != nil {
		return q.unknown(l, err)
	}
	reason, ready := RecipeProblem(r)
	failing := reason != ""
	note := helm3Note(r, reason)
	if note != "" {
		ready.Message = sentence("", ready.Message, note)
	}
	switch {
	case reason == ReasonFinalizerStuck:
		return deleting(l, r)
	case reason == ReasonNotReconciled:
		return notReconciled(l, r)
	case failing && !provisioningReasons[reason]:
		return conditionProblem(l, *ready, cmp.Or(r.Spec.Environment, r.Status.Defaults.Environment))
	}
	var resource *link
	if !failing || !q.isPairedHidden(ctx, r.Status.Resource) {
		resource = q.followPaired(ctx, p, &l, r.Status.Resource)
	}
	switch {
	case failing && resource.failing() && resource.Reason != ReasonNotFound:
		return l.leavesToResource(ready.Reason, "", note, resource)
	case reason == radapp.ReasonProvisioningFailed && refusedAsInvalid(r):
		return l.failsWith(reason, ready.Message,
			suggest("correct the Recipe; ", "radial catalog "+typeOf(r)).followedBy(" lists its valid parameters"))
	case failing:
		return conditionProblem(l, *ready, cmp.Or(r.Spec.Environment, r.Status.Defaults.Environment))
	case resource.failing():
		l.ResourceExplains = true
		return l.because(reasonResourceNotReady, "it was provisioned, but "+resourceNotReady+" now", resource)
	}

	servers := q.examineServers(ctx, p, l.object, r)
	if server := firstFailing(servers...); server != nil {
		return l.because(reasonDependencyNotReady, "the workload that serves it is not ready", server)
	}
	if allStopped(resource) || allStopped(servers...) {
		return l.isStopped()
	}
	return l.isReady(ready.Message)
}

// helm3Note returns a remark on a failed change that Helm has written client-side, or "". Such a Helm compares a chart only with
// its own record, and never with the Recipe.
func helm3Note(r *radapp.Recipe, reason string) string {
	failed := reason == radapp.ReasonProvisioningFailed || reason == radapp.ReasonInvalidSpec || reason == radapp.ReasonRecipeNotFound
	clientSide := slices.ContainsFunc(r.ManagedFields, func(m metav1.ManagedFieldsEntry) bool {
		return m.Manager == "helm" && m.Operation == metav1.ManagedFieldsOperationUpdate
	})
	if !failed || !clientSide || r.Generation == 1 {
		return ""
	}
	return "Helm 3 can leave the fields of a failed upgrade in a Recipe; if the chart is already correct, use kubectl edit"
}

// refusedAsInvalid reports whether the server has rejected the content of a Recipe's request, which starts no operation.
func refusedAsInvalid(r *radapp.Recipe) bool {
	p := r.Status.Pairing
	return p != nil && p.Failure != nil && core.Code(p.Failure.Code) == core.CodeInvalidContent
}

// typeOf returns the type of a Recipe's resource. It does not quote the spec, whose text need not be safe in a command.
func typeOf(r *radapp.Recipe) string {
	if id, err := core.ParseID(r.Status.Resource); err == nil && plainType().MatchString(id.Type()) {
		return id.Type()
	}
	return "TYPE"
}

var plainType = lazyregexp.New(`^[\w./]+$`)

// provisioningReasons are the reasons of a Ready condition that the state of the paired resource explains.
var provisioningReasons = map[string]bool{
	radapp.ReasonProvisioning: true, radapp.ReasonProvisioningFailed: true, radapp.ReasonDeleting: true, radapp.ReasonDeletionFailed: true,
	radapp.ReasonUpdating: true, radapp.ReasonContainerFailed: true, radapp.ReasonGrantFailed: true,
}

// isPairedHidden reports whether the caller may not see the resource that the status of a Recipe or a workload names. A team gets its
// rights from stored resources, so it may have none at one that the server has refused. The object's own condition then has the cause.
func (q *inquiry) isPairedHidden(ctx context.Context, resource string) bool {
	id, err := core.ParseID(resource)
	if err != nil {
		return false
	}
	allowed, err := q.mayRead(ctx, id)
	if err != nil {
		return false // The attempt to follow it reports the error.
	}
	return !allowed
}

// followPaired examines the resource that the status of a Recipe or a workload names, or returns nil if it names none.
// It gives l the id and the operation of the resource, which represents the object in the topology.
func (q *inquiry) followPaired(ctx context.Context, p path, l *link, resource string) *link {
	id, err := core.ParseID(resource)
	if err != nil || !id.IsResource() {
		return nil
	}
	paired := q.follow(ctx, p, id)
	if paired.err == nil && paired.Reason != ReasonNotFound {
		l.ID, l.operation, l.resource = paired.ID, paired.operation, paired.resource
	}
	return paired
}

func (q *inquiry) examineClaim(ctx context.Context, l link) *link {
	switch phase := corev1.PersistentVolumeClaimPhase(core.StringAt(l.object.Object, "status", "phase")); phase {
	case corev1.ClaimBound:
		return l.isReady("it is bound to a volume")
	case corev1.ClaimLost:
		return l.fails("ClaimLost", "its volume no longer exists", "restore the volume, or delete the PVC and create it again")
	}
	message := "it is not bound to a volume"
	if e := q.latestEvent(ctx, l.object, "ProvisioningFailed", "FailedBinding", "ExternalProvisioning", "WaitForFirstConsumer"); e != nil {
		if e.Reason == "WaitForFirstConsumer" {
			return l.isReady("it is bound once a pod uses it")
		}
		message += ": " + cmp.Or(e.Message, e.Reason)
	}
	if core.StringAt(l.object.Object, "spec", "volumeName") != "" {
		return l.fails("ClaimPending", message,
			"check the volume that it names; if radial recovery list has that, run radial recovery undelete ENTRY")
	}
	if _, named, _ := unstructured.NestedString(l.object.Object, "spec", "storageClassName"); !named {
		return l.fails("ClaimPending", message, "it is "+product.WaitsForClass+": "+product.AdviceWithoutClass(l.object.GetName()))
	}
	return l.fails("ClaimPending", message, "request a class that kubectl get storageclasses lists, and check that its provisioner runs")
}

func examineService(l link) *link {
	addresses, _, _ := unstructured.NestedSlice(l.object.Object, "status", "loadBalancer", "ingress")
	if core.StringAt(l.object.Object, "spec", "type") == string(corev1.ServiceTypeLoadBalancer) && len(addresses) == 0 {
		return l.fails("LoadBalancerPending", "the cluster has not given the load balancer an address",
			"check the cluster's load balancer controller, or use another type of Service")
	}
	return l.isReady("it exists")
}

// examineConditions judges an object of any kind by its conditions. It quotes their reasons but not their messages,
// because other controllers may put anything there.
func examineConditions(l link) *link {
	message, step := "its controller has not reported it as ready", suggest("read its status: ", objectOf(l.Cause).Kubectl("describe"))
	switch result, err := readiness.Of(l.object.Unstructured); {
	case err != nil:
		message = "its status cannot be interpreted"
	case result.Status == status.CurrentStatus:
		return l.isReady("it exists and reports no problem")
	case result.Message == readiness.Unanswered:
		message, step = "it is "+result.Message, step.after("check that the operator of "+l.Kind+" runs, and ")
	case len(result.Conditions) > 0 && result.Conditions[0].Reason != "":
		message = fmt.Sprintf("it is %s with the reason %s", strings.ToLower(string(result.Conditions[0].Type)), result.Conditions[0].Reason)
	}
	return l.failsWith("ObjectNotReady", message, step)
}
