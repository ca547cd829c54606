package arm

import "encoding/json"

// Deployment is a resource of type Microsoft.Resources/deployments. It is also the response of its validate action.
type Deployment struct {
	ID         string               `json:"id"`
	Name       string               `json:"name"`
	Type       string               `json:"type"`
	Location   string               `json:"location,omitempty"`
	Tags       map[string]string    `json:"tags,omitempty"`
	SystemData json.RawMessage      `json:"systemData,omitempty"`
	Properties DeploymentProperties `json:"properties"`
}

// DeploymentProperties describe the latest request for a deployment and its result.
type DeploymentProperties struct {
	ProvisioningState string `json:"provisioningState"`
	CorrelationID     string `json:"correlationId,omitempty"`
	// Timestamp is in RFC 3339 format. Duration is in ISO 8601 format, such as PT1M2.5S.
	Timestamp      string                `json:"timestamp,omitempty"`
	Duration       string                `json:"duration,omitempty"`
	Mode           string                `json:"mode"`
	TemplateHash   string                `json:"templateHash,omitempty"`
	TemplateLink   *ContentLink          `json:"templateLink,omitempty"`
	Parameters     map[string]TypedValue `json:"parameters,omitempty"`
	ParametersLink *ContentLink          `json:"parametersLink,omitempty"`
	// ExpressionOptions and ProviderConfig are returned as they were sent.
	ExpressionOptions  json.RawMessage       `json:"expressionEvaluationOptions,omitempty"`
	ProviderConfig     json.RawMessage       `json:"providerConfig,omitempty"`
	Providers          []DeploymentProvider  `json:"providers"`
	Dependencies       []Dependency          `json:"dependencies"`
	Extensions         []TemplateExtension   `json:"extensions,omitempty"`
	Outputs            map[string]TypedValue `json:"outputs,omitempty"`
	OutputResources    []DeploymentResource  `json:"outputResources,omitempty"`
	DeletedResources   []DeploymentResource  `json:"deletedResources,omitempty"`
	ValidatedResources []DeploymentResource  `json:"validatedResources,omitempty"`
	Error              *Error                `json:"error,omitempty"`
	Diagnostics        []Diagnostic          `json:"diagnostics,omitempty"`
	// Operation is the name of the [Operation] that runs the deployment.
	Operation string `json:"operation,omitempty"`
}

// ContentLink locates a template or a parameter file. Responses omit its credentials and query string.
type ContentLink struct {
	URI            string `json:"uri,omitempty"`
	ID             string `json:"id,omitempty"`
	RelativePath   string `json:"relativePath,omitempty"`
	QueryString    string `json:"queryString,omitempty"`
	ContentVersion string `json:"contentVersion,omitempty"`
}

// TypedValue is a parameter or an output of a template. A secure one has no Value.
type TypedValue struct {
	Type  string `json:"type"`
	Value any    `json:"value,omitempty"`
	// IsNull is set for an output that has no Value because it is null, and not because it is secure.
	IsNull bool `json:"isNull,omitempty"`
}

// DeploymentProvider lists the resource types of one namespace that a template deploys.
type DeploymentProvider struct {
	Namespace     string         `json:"namespace"`
	ResourceTypes []DeployedType `json:"resourceTypes"`
}

// DeployedType is a resource type that a template deploys. Locations always has a single null entry.
type DeployedType struct {
	ResourceType string    `json:"resourceType"`
	Locations    []*string `json:"locations"`
}

// Dependency is a resource of a template with the resources that are deployed before it.
type Dependency struct {
	DependsOn []ResourceReference `json:"dependsOn"`
	ResourceReference
}

// ResourceReference names a resource of a template. ID is empty if it is not known before the deployment runs.
type ResourceReference struct {
	ID           string `json:"id,omitempty"`
	ResourceType string `json:"resourceType"`
	ResourceName string `json:"resourceName"`
}

// TemplateExtension is an extension that a template imports.
type TemplateExtension struct {
	Alias   string `json:"alias"`
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
}

// Diagnostic is a warning or a note about a deployment.
type Diagnostic struct {
	Level   string `json:"level"`
	Code    string `json:"code"`
	Message string `json:"message"`
}

// DeploymentResource is a resource that a deployment created, deleted or validated.
// Only resources of extensions have a scope, an extension, a type and identifiers.
type DeploymentResource struct {
	Scope *Scope `json:"scope,omitempty"`
	ID    string `json:"id"`
	// ExtensionID is set for Radius clients, whose ID is the resource's id in the application graph.
	ExtensionID  string             `json:"extensionId,omitempty"`
	Extension    *ResourceExtension `json:"extension,omitempty"`
	ResourceType string             `json:"resourceType,omitempty"`
	APIVersion   string             `json:"apiVersion,omitempty"`
	Identifiers  json.RawMessage    `json:"identifiers,omitempty"`
	// Unverified reports that the resource was matched by name only, because its identity was not recorded.
	Unverified bool   `json:"unverified,omitempty"`
	Note       string `json:"note,omitempty"`
	Error      *Error `json:"error,omitempty"`
}

// Scope is where a resource of an extension lives.
type Scope struct {
	// Type is AzureResourceManager, Radial, UserOwned or Cluster.
	Type string `json:"type"`
	ID   string `json:"id,omitempty"`
	// Fingerprint identifies a UserOwned scope.
	Fingerprint string `json:"fingerprint,omitempty"`
}

// ResourceExtension is the extension that manages a resource.
type ResourceExtension struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
	// ConfigID identifies the extension's target, such as a cluster.
	ConfigID string `json:"configId,omitempty"`
	// Config is the extension's configuration without secrets. Only stacks report it.
	Config map[string]any `json:"config,omitempty"`
}

// DeploymentOperation is one step of a deployment, as listed at {deployment}/operations.
type DeploymentOperation struct {
	ID          string                        `json:"id"`
	OperationID string                        `json:"operationId"`
	Properties  DeploymentOperationProperties `json:"properties"`
}

// DeploymentOperationProperties describe what a step does and its latest state.
type DeploymentOperationProperties struct {
	ProvisioningOperation string          `json:"provisioningOperation"`
	ProvisioningState     string          `json:"provisioningState"`
	Timestamp             string          `json:"timestamp"`
	Duration              string          `json:"duration"`
	ServiceRequestID      string          `json:"serviceRequestId,omitempty"`
	StatusCode            string          `json:"statusCode,omitempty"`
	StatusMessage         *StatusMessage  `json:"statusMessage,omitempty"`
	TargetResource        *TargetResource `json:"targetResource,omitempty"`
}

// StatusMessage says why a step of a deployment failed.
type StatusMessage struct {
	Status string `json:"status,omitempty"`
	Error  *Error `json:"error,omitempty"`
}

// TargetResource is the resource that a step of a deployment works on.
type TargetResource struct {
	ID           string `json:"id,omitempty"`
	ResourceType string `json:"resourceType,omitempty"`
	ResourceName string `json:"resourceName,omitempty"`
	SymbolicName string `json:"symbolicName,omitempty"`
}

// ExportedTemplate is the response of the exportTemplate action of deployments and stacks.
type ExportedTemplate struct {
	Template     json.RawMessage `json:"template"`
	TemplateLink *ContentLink    `json:"templateLink,omitempty"`
}
