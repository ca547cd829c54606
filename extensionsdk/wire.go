// Package extensionsdk is the SDK for Radial extensions: programs that manage resources declared in templates.
// An extension implements [Extension]. [Main] serves it over either transport, HTTP (version 2 of Bicep's
// extensibility contract) or gRPC (Bicep's local deploy). Use [HTTP] or [GRPC] to embed it in a larger program.
//
// See docs/reference/extension-protocol.md for the semantics of each call, and examples/extension for a complete example.
package extensionsdk

import (
	"context"
	"encoding/json"
	"fmt"
)

// The host observes these limits of the contract.
const (
	// MaxRequest and MaxResponse are the maximum body sizes in bytes.
	MaxRequest  = 4 << 20
	MaxResponse = 20 << 20
)

// These are the terminal statuses of a resource or an operation. An empty status means Succeeded, and any other
// value means that work is in progress.
const (
	Succeeded = "Succeeded"
	Failed    = "Failed"
	Canceled  = "Canceled"
)

// Specification is the desired state of a resource, as declared in a template.
type Specification struct {
	Type       string         `json:"type"`
	APIVersion string         `json:"apiVersion,omitempty"`
	Properties map[string]any `json:"properties"`
	// Config is the import's configuration, secrets included.
	Config map[string]any `json:"config,omitempty"`
	// ConfigID identifies the target that the caller expects, or is empty if unspecified. The extension must
	// reject the request if Config selects a different target.
	ConfigID string `json:"configId,omitempty"`
	// Metadata is set only for previews.
	Metadata *SpecificationMetadata `json:"metadata,omitempty"`
}

// SpecificationMetadata lists, as JSON pointers, the values of a specification that are placeholders for
// unevaluated expressions.
type SpecificationMetadata struct {
	Unevaluated []string `json:"unevaluated"`
}

// Reference identifies an existing resource.
type Reference struct {
	Type        string         `json:"type"`
	APIVersion  string         `json:"apiVersion,omitempty"`
	Identifiers map[string]any `json:"identifiers"`
	Config      map[string]any `json:"config,omitempty"`
	ConfigID    string         `json:"configId,omitempty"`
}

// Resource is the state of a resource as reported by the extension.
type Resource struct {
	Type       string `json:"type"`
	APIVersion string `json:"apiVersion,omitempty"`
	// Identifiers, together with the type and configuration, uniquely identify the resource. The extension
	// defines their structure.
	Identifiers map[string]any `json:"identifiers"`
	Properties  map[string]any `json:"properties"`
	// Config echoes the configuration without its secrets. The host treats omitted fields as secret.
	Config map[string]any `json:"config,omitempty"`
	// ConfigID identifies the target that the configuration selects. It must stay the same when the target's
	// address or credentials change.
	ConfigID string `json:"configId,omitempty"`
	Status   string `json:"status,omitempty"`
	// Error explains a Failed or Canceled status.
	Error *Error `json:"error,omitempty"`
	// Metadata is set only for previews.
	Metadata *ResourceMetadata `json:"metadata,omitempty"`
	// RetryAfterSeconds is the delay before the caller should poll a resource that is in progress. If it is
	// nil, the caller chooses. It is sent in the Retry-After header.
	RetryAfterSeconds *int `json:"-"`
}

// ResourceMetadata classifies the values of a preview by JSON pointer (/properties/…).
type ResourceMetadata struct {
	// ReadOnly values are set by the extension. Immutable values cannot change after creation.
	ReadOnly  []string `json:"readOnly,omitempty"`
	Immutable []string `json:"immutable,omitempty"`
	// Unknown values are available only after creation. Calculated values differ on each deployment.
	// Unevaluated values were unevaluated in the request.
	Unknown     []string `json:"unknown,omitempty"`
	Calculated  []string `json:"calculated,omitempty"`
	Unevaluated []string `json:"unevaluated,omitempty"`
}

// Operation is a long-running operation that is polled through a handle. Use it when the resource itself cannot
// report progress.
type Operation struct {
	Status string `json:"status"`
	// RetryAfterSeconds is the delay before the next poll. It defaults to 60.
	RetryAfterSeconds *int `json:"retryAfterSeconds,omitempty"`
	// Handle is opaque to the caller. It is required until the operation finishes.
	Handle map[string]any `json:"operationHandle,omitempty"`
	// Identifiers identify the resource that is being created. This field is Radial's addition: the contract
	// does not define how a caller finds the new resource. Radial needs either this field or a preview that
	// returns the identifiers.
	Identifiers map[string]any `json:"identifiers,omitempty"`
	Error       *Error         `json:"error,omitempty"`
}

// Answer is the result of CreateOrUpdate or Delete: the resource's current state, or an operation to poll. An
// empty Answer from Delete means that the deletion is complete.
type Answer struct {
	Resource  *Resource
	Operation *Operation
}

// Error is the contract's error format. It must not contain secrets.
type Error struct {
	// Code is a machine-readable error code. The host gives special meaning to [CodeNotFound] and
	// [CodePreviewNotSupported].
	Code    string `json:"code"`
	Message string `json:"message"`
	// Target is a JSON pointer into the request.
	Target  string         `json:"target,omitempty"`
	Details []ErrorDetail  `json:"details,omitempty"`
	Inner   map[string]any `json:"innererror,omitempty"`
	// HTTPStatus is the HTTP response status. If it is 0, the status is derived from Code.
	HTTPStatus int `json:"-"`
}

// ErrorDetail describes one of several problems within an [Error].
type ErrorDetail struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	Target  string `json:"target,omitempty"`
}

// The host recognizes these error codes.
const (
	// CodeNotFound means that the resource does not exist.
	CodeNotFound = "ResourceNotFound"
	// CodePreviewNotSupported means that the resource cannot be previewed. It does not fail a deployment.
	CodePreviewNotSupported = "PreviewNotSupported"
	// CodeConfigMismatch means that the configuration selects a target other than the one that ConfigID
	// identifies.
	CodeConfigMismatch = "ConfigIdMismatch"
	// CodeInvalid means that the request is invalid.
	CodeInvalid = "InvalidRequest"
)

func (e *Error) Error() string { return e.Message }

// Errorf returns an Error with the given code and a formatted message.
func Errorf(code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// At returns a copy of e whose Target is the given JSON pointer into the request.
func (e *Error) At(pointer string) *Error {
	c := *e
	c.Target = pointer
	return &c
}

// Extension is the interface that an extension implements. Its methods must be safe for concurrent use. An
// error that is not an [*Error] is sent to the caller as an internal error, including its message.
type Extension interface {
	// Preview returns the resource that CreateOrUpdate would produce, without changing anything.
	Preview(ctx context.Context, s Specification) (Resource, error)
	// CreateOrUpdate makes the resource match the specification. It must be idempotent. If the returned
	// resource is in progress, the caller polls Get.
	CreateOrUpdate(ctx context.Context, s Specification) (Answer, error)
	// Get returns the resource, or an error with [CodeNotFound].
	Get(ctx context.Context, r Reference) (Resource, error)
	// Delete deletes the resource. A missing resource is not an error. If the returned resource is in progress,
	// the caller polls Get until it is not found.
	Delete(ctx context.Context, r Reference) (Answer, error)
}

// Follower is implemented by extensions that return an [Operation]; Follow returns the operation's current
// state. The gRPC protocol has no operations, so there the SDK polls them before it responds.
type Follower interface {
	Follow(ctx context.Context, handle map[string]any) (Operation, error)
}

// Typed is implemented by extensions that describe their types in Bicep's type file format. TypeFiles returns
// the path of the index and the files by path.
type Typed interface {
	TypeFiles(ctx context.Context) (index string, files map[string]string, err error)
}

// Wait returns a pointer to seconds, for use as [Operation].RetryAfterSeconds.
func Wait(seconds int) *int { return &seconds }

func orEmpty(v map[string]any) map[string]any {
	if v == nil {
		return map[string]any{}
	}
	return v
}

func encodeObject(v map[string]any) string {
	raw, err := json.Marshal(orEmpty(v))
	if err != nil {
		return "{}" // This cannot happen for a map of JSON values.
	}
	return string(raw)
}
