package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/platform/radius"
)

const (
	readOperationLog  = "find its operation with radial operation list, and read radial operation logs OPERATION"
	correctAnnotation = "correct the annotation in the workload's manifest (docs/reference/kinds/deployment.md)"
	allowGrant        = "ask the environment's Owner to make the change that the message names, or remove the role from the connection"
)

var askDoctor = suggest("run ", "radial doctor")

// Reasons of an object that waits for a controller.
const (
	ReasonNotReconciled  = string(workload.ReasonNotReconciled)
	ReasonFinalizerStuck = "FinalizerStuck"
)

// nextSteps maps the reasons of conditions, which docs/reference/kinds describes, to what the user should do.
var nextSteps = map[string]string{
	radapp.ReasonProvisioning:            readOperationLog,
	radapp.ReasonProvisioningFailed:      "remove the cause, and Radial retries; for details, " + readOperationLog,
	radapp.ReasonDeletionFailed:          "remove the cause, and Radial retries; for details, " + readOperationLog,
	radapp.ReasonDeletionProtected:       "have an administrator lift the protection, and then run the command in the message",
	radapp.ReasonDeleting:                readOperationLog,
	radapp.ReasonInvalidSpec:             "correct the Recipe's spec (docs/reference/kinds/recipe.md)",
	radapp.ReasonTypeNotFound:            "set spec.type to one of radial resource-type list, or register it with radial resource-type create",
	radapp.ReasonEnvironmentNotFound:     "create the environment with radial env create --from, or use one of radial env list",
	radapp.ReasonEnvironmentAmbiguous:    "name the environment by its full id",
	radapp.ReasonEnvironmentRefused:      "correct the environment, or ask an administrator to grant the access that the message names",
	radapp.ReasonRecipeNotFound:          "register the recipe with radial recipe register, or set spec.recipe to one of radial recipe list",
	radapp.ReasonWaitingForHandover:      "delete the Recipe that still has the resource, which hands it over",
	radapp.ReasonPredecessorNotFound:     "undelete the predecessor (see `radial recovery list`), or correct spec.continues",
	radapp.ReasonNameConflict:            "rename this object, not the owner, or move it to another application",
	radapp.ReasonSecretConflict:          "give the Recipe a spec.secretName or spec.secretKeys that nothing else writes",
	radapp.ReasonSecretFailed:            "remove what prevents the write, or choose another spec.secretName",
	radapp.ReasonWaitingForApproval:      "have somebody else approve the plan that the message names",
	radapp.ReasonDataLossRefused:         "revert the change, or consent as the message says",
	radapp.ConditionDataAbandoned:        "bring the data back as the message says, or accept the switch",
	radapp.ReasonWaitingForRestore:       "restore the database as the message says, or accept its empty start",
	radapp.ReasonUndeletionRefused:       "remove the cause, or undelete or purge the deleted data: see radial recovery list",
	radapp.ReasonPlanRejected:            "change the request, or delete the plan to ask again",
	radapp.ReasonValuesUnavailable:       "create or correct the Secret that spec.valuesFrom or spec.parametersFrom names",
	radapp.ReasonProvisionedByRadius:     radius.RecipeNextStep,
	radapp.ReasonWaitingForRollout:       "let the named object finish rolling out or running (docs/guides/change-a-recipe.md)",
	radapp.ReasonUpdating:                readOperationLog,
	radapp.ReasonContainerFailed:         readOperationLog,
	radapp.ReasonRecipeNotReady:          "run radial doctor in the Recipe's namespace",
	radapp.ReasonWriteFailed:             "remove the obstacle that the message names, such as a quota, a policy or a webhook",
	radapp.ReasonPodsNotConnected:        "replace the pods that the message names, by deleting them or by lowering the partition",
	radapp.ReasonHelmReleaseIncomplete:   "wait for Helm; if it has ended, upgrade or roll back the release",
	radapp.ReasonHeldBeforeUpgrade:       "start the rollout with the command in the message, or roll the release back",
	radapp.ReasonJobImmutable:            "delete the Job and create it again",
	radapp.ReasonDeletionPending:         "roll back or apply the Recipe again, or remove the connection",
	radapp.ConditionUnresolvedConnection: "create or repair the Recipe, or " + correctAnnotation,
	radapp.ReasonInvalidAnnotation:       correctAnnotation,
	radapp.ConditionUnknownAnnotation:    correctAnnotation,
	radapp.ReasonNoSuchContainer:         correctAnnotation,
	radapp.ConditionUnknownContainer:     correctAnnotation,
	radapp.ConditionVariablesOverridden:  "remove the variables from the pod template, unless you mean to override them",
	radapp.ConditionVariableCollision:    "rename one of the connections (docs/reference/connections.md)",
	radapp.ConditionVariablesSkipped:     "mount the value from the Secret in the Recipe's spec.secretName instead",
	radapp.ConditionVariablesNotExpanded: "start a new rollout, which corrects the order of the variables",

	radapp.ReasonGrantRefused:            allowGrant,
	radapp.ReasonGrantPending:            readOperationLog,
	radapp.ReasonGrantFailed:             "remove the cause, and Radial retries; for details, " + readOperationLog,
	radapp.ReasonServiceAccountUnusable:  "give the workload a ServiceAccount that has no other cloud identity (docs/guides/grants.md)",
	radapp.ConditionSharedServiceAccount: "give each workload its own ServiceAccount, unless they may use each other's roles",
	identity.ConditionRolesIgnored:       "keep the annotation if another environment needs it, and otherwise remove it",

	radapp.ReasonHookAbandoned:     "release again, which creates a new hook, or delete the Job",
	radapp.ReasonHookCannotConnect: "make the change that the message names, and release again (docs/guides/migrations.md)",

	radapp.ConditionConnectionUnconfirmed:  "correct the Recipe, have its plan approved, or start or resume the server, to get newer data",
	radapp.ReasonRolledBack:                "have the Recipe's plan approved, or release the Recipe as it was before the rollback",
	radapp.ConditionContainersNotConnected: "list the containers that need the data in " + radapp.AnnotationContainers + " of the next Job",
}

// nextCommands has the commands of some of the [nextSteps].
var nextCommands = map[string][]string{
	radapp.ReasonTypeNotFound:        {"radial resource-type list"},
	radapp.ReasonEnvironmentNotFound: {"radial env list"},
	radapp.ReasonRecipeNotFound:      {"radial recipe list"},
	radapp.ReasonPredecessorNotFound: {"radial recovery list"},
	radapp.ReasonUndeletionRefused:   {"radial recovery list"},
}

// NextStep returns what to do about a condition of a Recipe or a workload.
func NextStep(reason string, o Object) string { return adviceFor(reason, o).text }

func adviceFor(reason string, o Object) advice {
	if nextSteps[reason] == "" {
		return o.readEvents()
	}
	return advice{nextSteps[reason], nextCommands[reason]}
}

// conditionProblem turns a false Ready condition into a chain. environment is the one that the object requests.
func conditionProblem(l link, c metav1.Condition, environment string) *link {
	next := adviceFor(c.Reason, objectOf(l.Cause))
	switch c.Reason {
	case radapp.ReasonEnvironmentNotFound:
		missing := link{Cause: arm.Cause{Kind: "Environment", Name: cmp.Or(strings.TrimSpace(environment), "default")}}
		return l.because(c.Reason, c.Message, missing.failsWith(c.Reason, "it does not exist", next))
	case radapp.ReasonServerUnavailable:
		server := link{Cause: arm.Cause{Kind: "Server", Name: "radial-server"}}
		return l.because(c.Reason, "the controller cannot use the server", server.failsWith(c.Reason, c.Message, askDoctor))
	}
	return l.failsWith(c.Reason, c.Message, next)
}

// notReconciled describes an object that waits for the controller.
func notReconciled(l link, m metav1.Object) *link {
	return l.because(ReasonNotReconciled, "the controller has not processed its latest change", inactiveController(LastChange(m)))
}

func inactiveController(since time.Time) *link {
	controller := link{Cause: arm.Cause{Kind: "Controller", Name: "radial-controller"}}
	return controller.failsWith("ControllerInactive", fmt.Sprintf("the change has waited %s for it", age(since)),
		askDoctor.after("if this lasts longer than a few seconds, the controller is stopped or overloaded: "))
}

// deleting describes an object whose deletion has begun.
func deleting(l link, m metav1.Object) *link {
	since, finalizers := m.GetDeletionTimestamp().Time, strings.Join(m.GetFinalizers(), ", ")
	if finalizers == "" {
		return l.fails(radapp.ReasonDeleting, "it is being deleted", "wait until it is gone, and create it again if you need it")
	}
	message := fmt.Sprintf("its deletion has waited %s for %s", age(since), finalizers)
	if HasOwnFinalizer(m.GetFinalizers()) {
		return l.because(ReasonFinalizerStuck, message, inactiveController(since))
	}
	return l.fails(ReasonFinalizerStuck, message, CheckFinalizers)
}

// CheckFinalizers is the next step for a deletion that waits for the finalizers of other controllers.
const CheckFinalizers = "check the controllers that own these finalizers; none of them is Radial's"

// HasOwnFinalizer reports whether one of the finalizers is Radial's.
func HasOwnFinalizer(finalizers []string) bool {
	return slices.ContainsFunc(finalizers, func(name string) bool { return strings.HasPrefix(name, radapp.AnnotationPrefix) })
}

// LastChange returns when anything but the status of an object was last written.
func LastChange(m metav1.Object) time.Time {
	last := m.GetCreationTimestamp().Time
	for _, entry := range m.GetManagedFields() {
		if entry.Subresource != "status" && entry.Time != nil && entry.Time.After(last) {
			last = entry.Time.Time
		}
	}
	return last
}

func age(t time.Time) time.Duration { return max(0, time.Since(t)).Truncate(time.Second) }
