package arm

import "encoding/json"

// Stack is a resource of type Microsoft.Resources/deploymentStacks: resources that are updated and deleted as a unit.
type Stack struct {
	ID         string            `json:"id"`
	Name       string            `json:"name"`
	Type       string            `json:"type"`
	Location   string            `json:"location,omitempty"`
	Tags       map[string]string `json:"tags,omitempty"`
	SystemData json.RawMessage   `json:"systemData,omitempty"`
	Properties StackProperties   `json:"properties"`
	// Owner is the DeploymentTemplate that the stack belongs to. The stack then acts with the rights of its namespace.
	Owner *Owner `json:"owner,omitempty"`
}

// StackProperties describe a stack's settings, its resources and its latest update.
type StackProperties struct {
	ProvisioningState string                `json:"provisioningState"`
	Description       string                `json:"description,omitempty"`
	CorrelationID     string                `json:"correlationId,omitempty"`
	DeploymentID      string                `json:"deploymentId,omitempty"`
	DeploymentScope   string                `json:"deploymentScope,omitempty"`
	Duration          string                `json:"duration,omitempty"`
	Unmanage          ActionOnUnmanage      `json:"actionOnUnmanage"`
	Deny              DenySettings          `json:"denySettings"`
	TemplateLink      *ContentLink          `json:"templateLink,omitempty"`
	Parameters        map[string]TypedValue `json:"parameters,omitempty"`
	ParametersLink    *ContentLink          `json:"parametersLink,omitempty"`
	Outputs           map[string]TypedValue `json:"outputs,omitempty"`
	Resources         []StackResource       `json:"resources"`
	// Detached, Deleted and Failed refer to the latest update only.
	Detached   []StackResource     `json:"detachedResources"`
	Deleted    []StackResource     `json:"deletedResources"`
	Failed     []StackResource     `json:"failedResources"`
	Validated  []StackResource     `json:"validatedResources,omitempty"`
	Extensions []ResourceExtension `json:"deploymentExtensions,omitempty"`
	Error      *Error              `json:"error,omitempty"`
	// Environments lists the ids of the environments that the stack belongs to. One that it names is the first.
	Environments []string `json:"environments,omitempty"`
	// Operation is the name of the [Operation] that updates or deletes the stack.
	Operation string `json:"operation,omitempty"`
}

// ActionDeclare is the action that takes the body of a stack's PUT, deploys nothing, and returns a [StackDeclaration]. The stack
// then waits for the resources that the template declares and that other stacks manage.
const ActionDeclare = "declare"

// StackDeclaration says how a template relates to what stacks manage.
type StackDeclaration struct {
	// Awaited lists the declared resources that other stacks manage.
	Awaited []AwaitedResource `json:"awaitedResources"`
	// Removes reports that the stack manages resources that the template may no longer declare.
	Removes bool `json:"removesResources"`
}

// AwaitedResource is a resource that its stack hands over to a successor instead of deleting it.
type AwaitedResource struct {
	ID string `json:"id"`
	// Stack is the id of the stack that manages it.
	Stack string `json:"stack"`
}

// InfoAwaited is the type of the additional information by which the error of a stack lists each [AwaitedResource].
const InfoAwaited = "awaitedResources"

// UnmanageAction is "delete" or "detach".
type UnmanageAction string

// ActionOnUnmanage says what happens to the resources and groups that leave a stack. Only groups in Azure are ever deleted.
type ActionOnUnmanage struct {
	Resources        UnmanageAction `json:"resources"`
	ResourceGroups   UnmanageAction `json:"resourceGroups"`
	ManagementGroups UnmanageAction `json:"managementGroups"`
}

// DenyMode is "none", "denyDelete" or "denyWriteAndDelete".
type DenyMode string

// DenySettings protect a stack's resources from changes outside the stack.
type DenySettings struct {
	Mode DenyMode `json:"mode"`
	// Principals are the exempt users and groups, as the cluster's API server names them.
	Principals []string `json:"excludedPrincipals,omitempty"`
	// Actions are allowed to everybody. Each is "<group>/<Kind>/<write or delete>", and each part may be *.
	Actions []string `json:"excludedActions,omitempty"`
	// ChildScopes is accepted for compatibility: each object in a namespace is protected by its own label.
	ChildScopes bool `json:"applyToChildScopes,omitempty"`
}

// StackResource is a resource of a stack. Only resources of extensions have a scope, an extension and identifiers.
type StackResource struct {
	ID          string             `json:"id"`
	Scope       *Scope             `json:"scope,omitempty"`
	Extension   *ResourceExtension `json:"extension,omitempty"`
	Type        string             `json:"type,omitempty"`
	APIVersion  string             `json:"apiVersion,omitempty"`
	Identifiers json.RawMessage    `json:"identifiers,omitempty"`
	Status      string             `json:"status,omitempty"`
	DenyStatus  string             `json:"denyStatus,omitempty"`
	// Unverified reports that the resource was matched by name only, because its identity was not recorded.
	Unverified bool   `json:"unverified,omitempty"`
	Note       string `json:"note,omitempty"`
	Error      *Error `json:"error,omitempty"`
}
