package radapp

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Annotations of workloads. docs/reference/kinds/deployment.md describes them.
const (
	AnnotationPrefix = "radapp.io/"
	// AnnotationEnabled adopts the workload if it is "true", and opts it out if it is "false". Without it, a workload is
	// adopted if it has a connection.
	//
	//radial:annotation on workloads; by users
	AnnotationEnabled = "radapp.io/enabled"
	// AnnotationConnection connects the workload to a Recipe, which is written as name or namespace/name, or to an Azure
	// resource by its id. The rest of the key is the name of the connection.
	//
	//radial:annotation on workloads; by users
	AnnotationConnection = "radapp.io/connection-"
	// AnnotationIAM lists the cloud roles that the workload needs on a connected resource, separated by commas. "none"
	// declines the roles that the resource's recipe states. The rest of the key is the name of the connection.
	//
	//radial:annotation on workloads; by users
	AnnotationIAM = "radapp.io/iam-"
	// AnnotationIdentityOf holds the kind and the name of each workload to whose cloud identity the ServiceAccount is bound.
	//
	//radial:annotation on ServiceAccounts; by the controller
	AnnotationIdentityOf = "radapp.io/identity-of"
	// AnnotationUses adds a connection to the graph and injects nothing. Its value is a Recipe, workload:name or
	// workload:namespace/name, and the rest of the key is the name of the connection.
	//
	//radial:annotation on workloads and Recipes; by users
	AnnotationUses = "radapp.io/uses-"
	// AnnotationFindConnections, if it is "false", keeps Radial from finding connections in the workload's addresses. The workload then
	// has only those that it declares.
	//
	//radial:annotation on workloads; by users
	AnnotationFindConnections = "radapp.io/find-connections"
	// AnnotationApplication holds the name or id of the workload's application. The default is the one that the namespace
	// supplies, or else the namespace's name.
	//
	//radial:annotation on workloads; by users
	AnnotationApplication = "radapp.io/application"
	// AnnotationEnvironment holds the id of the workload's environment, or its name in the group "default". The default is
	// the namespace's fixed environment, or else "default".
	//
	//radial:annotation on workloads; by users
	AnnotationEnvironment = "radapp.io/environment"
	// AnnotationFixedEnvironment holds the name or id of the only environment that the namespace's Recipes and workloads may
	// join, and is their default. A Recipe that has its resource can then change neither its environment nor its application.
	//
	//radial:annotation on namespaces; by users
	AnnotationFixedEnvironment = "radapp.io/fixed-environment"
	// AnnotationDefaultApplication holds the name or id of the application of the namespace's new Recipes and workloads that name none.
	//
	//radial:annotation on namespaces; by users
	AnnotationDefaultApplication = "radapp.io/default-application"
	// AnnotationContainers lists the containers and init containers that receive connection data, separated by commas. The
	// default is all of them.
	//
	//radial:annotation on workloads; by users
	AnnotationContainers = "radapp.io/containers"
	// AnnotationResumeAfterUpgrade, if it is "true", lets a rollout start that a failed Recipe held when Radial was upgraded, once that
	// Recipe is Ready.
	//
	//radial:annotation on workloads; by users
	AnnotationResumeAfterUpgrade = "radapp.io/resume-after-upgrade"
	// AnnotationStatus holds the controller's report on the workload, a [DeploymentStatus] as JSON.
	//
	//radial:annotation on adopted workloads; by the controller
	AnnotationStatus = "radapp.io/status"
	// AnnotationHeld marks a workload whose rollout Radial, rather than a user, has stopped. On a StatefulSet it can hold the
	// partition to restore.
	//
	//radial:annotation on workloads; by the admission policy, the webhook or the controller
	AnnotationHeld = "radapp.io/held"
	// AnnotationHeldRevision marks a pod template that must not run yet. The API server refuses to create a revision of it.
	// The value is the generation at which the hold began, followed by "-Recreate" if the release restores that strategy.
	//
	//radial:annotation on pod templates; by the admission policy or the webhook
	AnnotationHeldRevision = "radapp.io/held-revision"
	// AnnotationOwner holds the id of the resource or stack that an object was created for. The label with this key holds
	// a hash of the id.
	//
	//radial:annotation on objects of recipes, containers and stacks; by the server
	//radial:label on objects of recipes, containers and stacks; by the server
	//radial:tag on resources of recipes and stacks; by the server
	AnnotationOwner = "radapp.io/resource-id"
	// AnnotationReadyTimeout limits how long the server waits for the object to become ready, for example "90s" or "30m",
	// and at most 6 hours. "0" skips the wait.
	//
	//radial:annotation on objects in templates; by users
	AnnotationReadyTimeout = "radapp.io/ready-timeout"
	// AnnotationReadyCondition names the condition that must be true before the object is ready. "any" accepts any status, and "none"
	// an object without one. The server sets it to "Ready" if the kind's definition declares that condition.
	//
	//radial:annotation on custom resources in templates; by users
	AnnotationReadyCondition = "radapp.io/ready-condition"
)

// LabelBypassHold lets a workload roll out with the variables that its pod template has, if it is "true". It is meant for
// an outage of the controller or its webhook. The controller removes it after the next change of the template, or after ten minutes.
//
//radial:label on workloads other than Jobs; by users
const LabelBypassHold = "radapp.io/bypass-hold"

// Reasons of the events with which the controller reports a use of [LabelBypassHold].
const (
	EventHoldBypassed = "HoldBypassed"
	// EventApprovalSkipped means that the pod template has rolled out although a plan for it was not approved.
	EventApprovalSkipped = "ApprovalSkipped"
)

// WorkloadFinalizer blocks the deletion of a workload until the control plane has accepted the deletion of its
// container resource.
//
//radial:finalizer on adopted workloads; by the controller
const WorkloadFinalizer = "radapp.io/deployment-finalizer"

// Only workloads have these reasons.
//
//radial:reason of Ready on workloads
const (
	// ReasonPausedByUser means that the workload is up to date, but a user has paused it.
	ReasonPausedByUser = "PausedByUser"
	// ReasonUpdating means that the control plane is recording a change of the workload.
	ReasonUpdating = "Updating"
	// ReasonRecipeNotReady means that a connected Recipe is not Ready, and that the connection data which was delivered last cannot be
	// used.
	ReasonRecipeNotReady = "RecipeNotReady"
	// ReasonInvalidAnnotation means that the annotation of an application, an environment or a connection has an invalid value.
	ReasonInvalidAnnotation = "InvalidAnnotation"
	// ReasonContainerFailed means that the control plane has refused the workload's resource, or that its operation has failed.
	ReasonContainerFailed = "ContainerFailed"
	// ReasonConnectionFailed means that the connection data cannot be read.
	ReasonConnectionFailed = "ConnectionFailed"
	// ReasonNoSuchContainer means that [AnnotationContainers] matches no container of the pod template.
	ReasonNoSuchContainer = "NoSuchContainer"
	// ReasonPodsNotConnected means that OnDelete or a partition leaves pods without their connection data. Delete the pods, or lower the
	// partition.
	ReasonPodsNotConnected = "PodsNotConnected"
	// ReasonHelmReleaseIncomplete means that Helm has written the workload, but not yet its change of a connected Recipe. If Helm has
	// ended, upgrade or roll back.
	ReasonHelmReleaseIncomplete = "HelmReleaseIncomplete"
	// ReasonHeldBeforeUpgrade means that a failed Recipe held the rollout when Radial was upgraded. It waits for a new release, or for
	// [AnnotationResumeAfterUpgrade].
	ReasonHeldBeforeUpgrade = "HeldBeforeUpgrade"
	// ReasonHookAbandoned means that Radial has failed a hook Job, because its release ended before the Job could start.
	ReasonHookAbandoned = "HookAbandoned"
	// ReasonHookCannotConnect means that Radial has failed a hook Job, because its data cannot come while its release waits for it.
	ReasonHookCannotConnect = "HookCannotConnect"
	// ReasonJobImmutable means that a Job was created without its connections. Delete it, and create it again.
	ReasonJobImmutable = "JobImmutable"
	// ReasonWriteFailed means that a quota, a policy or a webhook has refused or reverted a write of the controller, or somebody has
	// replaced the connection Secret with other data.
	ReasonWriteFailed = "WriteFailed"
	// ReasonGrantPending means that the workload's cloud identity or one of its roles does not exist yet.
	ReasonGrantPending = "GrantPending"
	// ReasonGrantRefused means that the environment does not allow a cloud role.
	ReasonGrantRefused = "GrantRefused"
	// ReasonGrantFailed means that the cloud has refused a role.
	ReasonGrantFailed = "GrantFailed"
	// ReasonServiceAccountUnusable means that the ServiceAccount cannot get a cloud identity, because it is the default one, is missing
	// or has another identity.
	ReasonServiceAccountUnusable = "ServiceAccountUnusable"
)

// These conditions of workloads are also their own reasons. They are present only while they are true, and do not prevent a workload from
// being Ready.
//
//radial:condition on workloads
const (
	// ConditionConnectionUnconfirmed means that the workload has the connection data that was delivered last, because the server is down
	// or a Recipe is not Ready.
	ConditionConnectionUnconfirmed = "ConnectionUnconfirmed"
	// ConditionVariablesOverridden means that the pod template sets a variable with the same name, which takes precedence.
	ConditionVariablesOverridden = "VariablesOverridden"
	// ConditionVariableCollision means that two properties map to the same variable, so it is not set.
	ConditionVariableCollision = "VariableCollision"
	// ConditionVariablesSkipped means that a value cannot be passed as a variable, and was omitted.
	ConditionVariablesSkipped = "VariablesSkipped"
	// ConditionVariablesNotExpanded means that a variable refers to an injected one that is listed after it. The next rollout corrects
	// the order.
	ConditionVariablesNotExpanded = "VariablesNotExpanded"
	// ConditionUnknownContainer means that [AnnotationContainers] names a container that does not exist.
	ConditionUnknownContainer = "UnknownContainer"
	// ConditionContainersNotConnected means that some containers of a Job get no connection data, for example because a webhook has added
	// them.
	ConditionContainersNotConnected = "ContainersNotConnected"
	// ConditionUnresolvedConnection means that the Recipe of a radapp.io/uses- annotation is missing or not Ready.
	ConditionUnresolvedConnection = "UnresolvedConnection"
	// ConditionSharedServiceAccount means that another workload with a cloud identity runs as the same ServiceAccount.
	ConditionSharedServiceAccount = "SharedServiceAccount"
)

// ConditionUnknownAnnotation means that an annotation with the prefix radapp.io/ is unknown or invalid, and may be misspelled.
//
//radial:condition on workloads
//radial:reason of Ready on workloads
const ConditionUnknownAnnotation = "UnknownAnnotation"

// ReasonRolledBack means that a rollback has gone ahead of a Recipe's change that lacks its approval.
//
//radial:reason of ConnectionUnconfirmed on workloads
const ReasonRolledBack = "RolledBack"

// Rendered reports whether the control plane created a Deployment for a container resource. Only the control
// plane writes such a Deployment, and the controller never adopts it.
func Rendered(annotations map[string]string) bool {
	return strings.Contains(strings.ToLower(annotations[AnnotationOwner]), "/providers/applications.core/containers/")
}

// DeploymentStatus is the status of an adopted Deployment, stored as one line of JSON in the annotation
// radapp.io/status. The annotation may be lost, copied or forged, so the controller takes nothing from it that
// would give the workload's writer more rights.
//
// +kubebuilder:object:generate=false
type DeploymentStatus struct {
	// ObservedHash is the [ObservedHash] of the Deployment that this status describes.
	ObservedHash string `json:"observedHash,omitempty"`
	// Scope, Environment and Application are the full ids of the resource group, the environment and the
	// application.
	Scope       string `json:"scope,omitempty"`
	Environment string `json:"environment,omitempty"`
	Application string `json:"application,omitempty"`
	// Defaults are what the namespace has supplied.
	Defaults NamespaceDefaults `json:"defaults,omitzero"`
	// Container is the id of the paired resource.
	Container string `json:"container,omitempty"`
	// ServiceAccount is the account that the controller has bound to the workload's cloud identity, if there is one.
	ServiceAccount string `json:"serviceAccount,omitempty"`
	// Operation is the operation in flight, once it has run for more than a second.
	Operation *DeploymentOperation `json:"operation,omitempty"`
	Phrase    Phrase               `json:"phrase,omitempty"`
	// Conditions always contains Ready. Other conditions are present only while they are true.
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// BlockedBy lists the connections whose Recipes keep the rollout held, by name. It is also missing from a status
	// that was truncated, or that a controller without this field has written.
	BlockedBy []BlockingRecipe `json:"blockedBy,omitempty"`
	// HoldVersion accompanies BlockedBy from 0.6.0 on. It tells a hold of this version from one of an earlier version.
	HoldVersion int32 `json:"holdVersion,omitempty"`
	// HeldBeforeUpgrade has the failed Recipes for which an earlier version has held this rollout, each as "<uid>/<generation>".
	HeldBeforeUpgrade []string `json:"heldBeforeUpgrade,omitempty"`
	// AvailableTemplates has hashes of the last pod templates that were available before another replaced them.
	AvailableTemplates []string `json:"availableTemplates,omitempty"`
	// Scheduled means that the workload is a CronJob that has had its connection data.
	Scheduled bool `json:"scheduled,omitempty"`
	// HelmRevision is where the search for the newest revision of the workload's Helm release starts.
	HelmRevision int32 `json:"helmRevision,omitempty"`
	// RollbackRevision is the Helm revision that returns a held Deployment to the pod template that was available last.
	RollbackRevision int32 `json:"rollbackRevision,omitempty"`
}

// BlockingRecipe is a Recipe that a workload waits for.
//
// +kubebuilder:object:generate=false
type BlockingRecipe struct {
	// Connection is the name of the connection, and Recipe is "<namespace>/<name>".
	Connection string `json:"connection"`
	Recipe     string `json:"recipe"`
	// Reason is ReasonRecipeNotReady, or ReasonRecipeNotFound for a Recipe that does not exist or does not allow the
	// workload's namespace.
	Reason string `json:"reason"`
}

// DeploymentOperation lets the controller resume an operation after a restart.
//
// +kubebuilder:object:generate=false
type DeploymentOperation struct {
	ResumeToken   string `json:"resumeToken"`
	OperationKind string `json:"operationKind"`
}

// Phrase summarizes a status in one word. The conditions give the details.
type Phrase string

// Values of Phrase.
const (
	// PhraseWaiting means that the Deployment waits for a Recipe, an environment or the server.
	PhraseWaiting  Phrase = "Waiting"
	PhraseUpdating Phrase = "Updating"
	PhraseReady    Phrase = "Ready"
	PhraseDeleting Phrase = "Deleting"
	// PhraseFailed means an error that waiting for a dependency does not resolve.
	PhraseFailed Phrase = "Failed"
)

// ObservedHash returns a hash of a Deployment's pod template and its user-set radapp.io annotations. It
// replaces the generation, which increases whenever the status annotation is written. template must be a
// corev1.PodTemplateSpec, so that every caller hashes the same JSON.
func ObservedHash(annotations map[string]string, template any) string {
	userSet := make(map[string]string)
	for k, v := range annotations {
		if strings.HasPrefix(k, AnnotationPrefix) && k != AnnotationStatus && k != AnnotationHeld {
			userSet[k] = v
		}
	}
	raw, err := json.Marshal([]any{template, userSet})
	if err != nil {
		panic("radapp: cannot encode the pod template as JSON: " + err.Error()) // Unreachable: it was decoded from JSON.
	}
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:16])
}

// ParseDeploymentStatus parses the status annotation. It returns the zero status if the annotation is missing
// or invalid, which is safe because ids are deterministic.
func ParseDeploymentStatus(annotations map[string]string) DeploymentStatus {
	var s DeploymentStatus
	if json.Unmarshal([]byte(annotations[AnnotationStatus]), &s) != nil {
		return DeploymentStatus{}
	}
	return s
}
