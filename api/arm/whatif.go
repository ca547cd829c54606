package arm

// WhatIfResult is the response of a deployment's whatIf action.
type WhatIfResult struct {
	Properties WhatIfProperties `json:"properties"`
	Status     string           `json:"status"`
}

// WhatIfProperties list the changes that a deployment would make.
type WhatIfProperties struct {
	Changes       []WhatIfChange `json:"changes"`
	CorrelationID string         `json:"correlationId"`
	// Plan is the plan that the request has saved, without its changes.
	Plan *Plan `json:"plan,omitempty"`
}

// WhatIfChange is what a deployment would do to one resource.
type WhatIfChange struct {
	ResourceID string `json:"resourceId"`
	// ChangeType is Create, Modify, Delete, Deploy, NoChange, Ignore or Unsupported.
	ChangeType string `json:"changeType"`
	DeploymentResource
	ResourceDiff
	Identity *ResourceIdentity `json:"identity,omitempty"`
}

// ResourceDiff compares a resource with its declaration in a template.
type ResourceDiff struct {
	SymbolicName string           `json:"symbolicName,omitempty"`
	Before       map[string]any   `json:"before,omitempty"`
	After        map[string]any   `json:"after,omitempty"`
	Delta        []PropertyChange `json:"delta,omitempty"`
	// Reason says why the change cannot be predicted.
	Reason string `json:"unsupportedReason,omitempty"`
	// Undo is set if data is deleted with the resource.
	Undo *Undo `json:"undo,omitempty"`
	// Effects lists what follows from the change: what the resource's recipe does, and then what happens to the
	// resources that the recipe writes and to those whose recipes run again. Resources that stay as they are have no entry.
	Effects []ResourceForecast `json:"effects,omitempty"`
}

// PropertyChange is the predicted change of one property.
type PropertyChange struct {
	Path string `json:"path"`
	// Kind is Create, Delete, Modify, Array or NoEffect.
	Kind     string           `json:"propertyChangeType"`
	Before   any              `json:"before,omitempty"`
	After    any              `json:"after,omitempty"`
	Children []PropertyChange `json:"children,omitempty"`
}

// ResourceIdentity distinguishes a resource from others of the same name: ConfigID identifies its cluster, UID the object.
type ResourceIdentity struct {
	ConfigID string `json:"configId,omitempty"`
	UID      string `json:"uid,omitempty"`
}

// StackWhatIfResult is the response of a stack's whatIf action.
type StackWhatIfResult struct {
	Properties StackWhatIfProperties `json:"properties"`
	Status     string                `json:"status"`
}

// StackWhatIfProperties describe the update that was compared with a stack.
type StackWhatIfProperties struct {
	Unmanage          ActionOnUnmanage `json:"actionOnUnmanage"`
	Changes           StackChanges     `json:"changes"`
	CorrelationID     string           `json:"correlationId"`
	StackID           string           `json:"deploymentStackResourceId"`
	ProvisioningState string           `json:"provisioningState"`
	// Plan is the plan that the request has saved, without its changes.
	Plan *Plan `json:"plan,omitempty"`
}

// StackChanges list the changes that an update of a stack would make.
type StackChanges struct {
	ResourceChanges []StackChange `json:"resourceChanges"`
}

// StackChange is what an update of a stack would do to one resource.
type StackChange struct {
	StackResource
	ChangeType string `json:"changeType"`
	Certainty  string `json:"changeCertainty"`
	// Management and Deny are set if the resource's Status or DenyStatus would change.
	Management string `json:"managementStatusChange,omitempty"`
	Deny       string `json:"denyStatusChange,omitempty"`
	ResourceDiff
}
