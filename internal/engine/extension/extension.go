// Package extension defines [Target], the interface through which the deployment engine manages resources in clusters, in Azure,
// in the control plane and in extensions. A scope resolves to a Target, which may hold short-lived credentials that are never stored.
package extension

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// Resource is the desired state of a resource.
type Resource struct {
	// ID is set for a resource that is declared by its ID, as those of Azure and of the control plane are. Any other has its
	// name among its properties.
	ID core.ID
	// Type and APIVersion use the extension's spelling, such as "apps/Deployment" or "core/Secret", and "v1".
	Type       string
	APIVersion string
	// Properties is the resource's body. For Kubernetes, it is the whole object without apiVersion and kind.
	Properties map[string]any
	// Patch merges Properties into the live resource. The control plane supports it, and Azure for tags alone.
	Patch bool
	// Unevaluated lists the JSON pointers of properties that are not known yet and are absent from Properties.
	// It is set for Identify, and for the Preview of a resource that is declared by its ID.
	Unevaluated []string
	// Owner is the control plane resource that this resource is created for. Targets record it on the resource
	// where they can.
	Owner core.ID
	// Existing marks a resource that is only read, never created. It is identified, and never previewed.
	Existing bool
	// Mode says what the caller of Identify or Preview does with the result.
	Mode Mode
	// UID is the UID that an earlier run recorded, if any. It saves the target a request to check ownership.
	UID string
	// Recorded is the whole reference that an earlier run recorded, for targets that keep evidence in it.
	Recorded Ref
	// ProbablyNew reports that the owner has recorded nothing yet. It saves Preview a read unless the resource exists after all.
	ProbablyNew bool
	// HashKey is the owner's secret key for [Ref].Applied. Without it, a value that reading does not return counts as changed.
	HashKey []byte
	// Record, if set, stores a reference durably. A target that cannot mark every resource calls it before it writes.
	Record func(Ref) error
	// NoWait makes the Apply of a Kubernetes object return before the object is ready. The caller then waits for it by its own
	// rule, so neither Apply nor Preview requires the condition that the object's kind declares.
	NoWait bool
	// Tolerant makes the Preview of a Kubernetes object only identify a pod whose ServiceAccount does not exist yet, or a binding
	// whose role does not. The cluster refuses their dry runs, so their writes decide.
	Tolerant bool
	// Hooks are called while Apply waits.
	Hooks WaitHooks
	// Batch, if set, is shared by the previews of many owners, so that a target can combine their requests.
	Batch *RunCache
	// Conflicts applies to the write of a Kubernetes object, and to its preview.
	Conflicts Conflicts
	// Inherited reports that the resource is the owner's if it exists, because the owner has declared it inline in its parent, or has
	// just taken its parent over.
	Inherited bool
	// Elsewhere, if set, tells how else the run declares a child that this resource no longer declares inline. Without it, a write
	// deletes no child.
	Elsewhere func(child core.ID) (Declaration, error)
}

// Mode is the purpose of a preview.
type Mode int

const (
	// DryRun asks for the state that Apply would return.
	DryRun Mode = iota
	// Preflight only asks whether Apply would be refused. A target that validates nothing sends no request.
	Preflight
	// WhatIf asks for the states before and after, for a run that applies nothing. Such a run first identifies all its resources, so
	// that a target can read them together. The target may omit the dry run of a resource that Apply would not write.
	WhatIf
	// Reconstruct asks for what an earlier run has applied to a Kubernetes object, whatever others have changed since.
	Reconstruct
)

// Declaration says how a run declares a child.
type Declaration int

const (
	// DeclaredInline means that the body of a resource has the child, or that this is not known yet.
	DeclaredInline Declaration = iota
	// DeclaredApart means that the child is a resource of the template, which may be an existing one.
	DeclaredApart
	// Undeclared means that the child has left the template.
	Undeclared
)

// Ref identifies a resource for Get and Delete. It is stored as the handle of an output and contains no
// credentials.
type Ref struct {
	// ID is the resource ID. For Kubernetes, it includes the cluster name.
	ID         core.ID `json:"id"`
	Type       string  `json:"type"`
	APIVersion string  `json:"apiVersion"`
	// Identifiers are defined by the extension, for example {"metadata":{"name","namespace"}}.
	Identifiers json.RawMessage `json:"identifiers"`
	// UID identifies this instance of the resource, and is empty until it is created. Delete uses it as a
	// precondition.
	UID string `json:"uid,omitempty"`
	// Created is when a control plane resource was created. Such a resource has no UID of its own, so this tells it from a
	// later one of the same name. It is zero if unknown.
	Created time.Time `json:"created,omitzero"`
	// Requested is when a creation began whose outcome has not been recorded. It is zero otherwise.
	Requested time.Time `json:"requested,omitzero"`
	// Applied holds keyed hashes of the last write. By them a target recognizes values that it does not return, or that others have set back.
	Applied string `json:"applied,omitempty"`
	// Fields holds a keyed hash of each declared field, with the value that the target made of it at the last write.
	Fields string `json:"fields,omitempty"`
	// Inline lists the children that the owner has declared in the resource's body, by the rest of their ID's key.
	Inline []string `json:"inline,omitempty"`
	// Claims is set for a StatefulSet whose PVCs Radial deletes, and identifies them after the StatefulSet has gone.
	Claims *Claims `json:"claims,omitempty"`
	// Version makes Delete fail with [ErrChanged] unless the resource is still as a [Finding] saw it. It is never stored.
	Version string `json:"-"`
	// Hooks let Delete report what blocks it. They are never stored.
	Hooks WaitHooks `json:"-"`
	// Batch lets Get use what the previews of a batch have read, as in [Resource]. It is never stored.
	Batch *RunCache `json:"-"`
	// ConfigID is the result of [Target.ConfigID] when the resource was created, or empty if unknown.
	ConfigID string `json:"configId,omitempty"`
	// Unverified makes Delete match by name alone, for callers that know neither the UID nor the owner.
	Unverified bool `json:"unverified,omitempty"`
	// Owner is the control plane resource that this resource was created for. An interrupted run can leave a
	// reference without a UID. Such a resource is deleted only if it is marked with this owner.
	Owner core.ID `json:"owner,omitzero"`
}

// Equal reports whether two references have the same fields.
func (r Ref) Equal(other Ref) bool {
	return r.ID.Equal(other.ID) && r.Type == other.Type && r.APIVersion == other.APIVersion && bytes.Equal(r.Identifiers, other.Identifiers) &&
		r.UID == other.UID && r.ConfigID == other.ConfigID && r.Unverified == other.Unverified && r.Owner.Equal(other.Owner) &&
		r.Created.Equal(other.Created) && r.Requested.Equal(other.Requested) && r.Applied == other.Applied && r.Fields == other.Fields &&
		slices.Equal(r.Inline, other.Inline) && reflect.DeepEqual(r.Claims, other.Claims)
}

// HasInline reports whether the owner has declared a child in the resource's body.
func (r Ref) HasInline(child core.ID) bool {
	rest, ok := strings.CutPrefix(child.Key(), r.ID.Key()+"/")
	return ok && slices.Contains(r.Inline, rest)
}

// MayBeMade reports whether a run has created the resource or has begun to, for a target that calls [Resource].Record.
func (r Ref) MayBeMade() bool { return r.UID != "" || !r.Requested.IsZero() }

// State is the state of a resource as reported by its target.
type State struct {
	Ref Ref
	// Properties is the live object.
	Properties map[string]any
	// Before is the current object, if a preview has read it.
	Before map[string]any
	// Owner is the ID in the owner's mark of the Kubernetes object that Get has read, if it has one.
	Owner string
	// Unchanged reports that Apply found the resource up to date and wrote nothing.
	Unchanged bool
	// Mark, which only Apply sets, changes when another client changes a field that Apply wrote. It may be empty.
	Mark string
	// Sent holds the properties that a Kubernetes target has applied, if it has completed them.
	Sent map[string]any
	// Adopted reports that the owner has taken over a resource by its mark, without having a record of it.
	Adopted bool
	// Found reports that the resource is not the owner's to delete, because it existed before the owner first wrote it.
	Found bool
	// Note tells the user what the properties do not show: a warning, or why Preview predicts a write.
	Note string
	// Accepted is when the operation began that [Target.AwaitOperation] has looked at.
	Accepted time.Time
	// Metadata classifies the properties of a preview. It may be nil.
	Metadata *PreviewMetadata
	// Secret lists the JSON pointers of entries in [Scope].Config that the target treats as secret although the
	// template does not. They must not be stored.
	Secret []string
}

// PreviewMetadata classifies the properties of a preview by JSON pointer.
type PreviewMetadata struct {
	// ReadOnly values are set by the target. Immutable values cannot change after creation.
	ReadOnly  []string
	Immutable []string
	// Unknown values are available only after creation. Calculated values differ each time. Unevaluated values
	// were not known to the caller.
	Unknown     []string
	Calculated  []string
	Unevaluated []string
}

// Target manages resources in one location, such as a cluster or a cloud account. Implementations are safe for
// concurrent use, and every call returns when its context is done.
type Target interface {
	// Identify returns the reference of a resource, without changing anything. The reference is deterministic; its ID is zero if
	// the target cannot know the name yet. A target that cannot tell returns CodePreviewNotSupported. Of the state, callers use
	// only Ref and Secret.
	Identify(ctx context.Context, r Resource) (State, error)
	// Preview validates a resource and returns the state that Apply would produce, with the reference of Identify. It changes
	// nothing. A target that cannot preview returns CodePreviewNotSupported, which does not fail a deployment.
	Preview(ctx context.Context, r Resource) (State, error)
	// Apply creates or updates a resource and waits until it is ready. It is idempotent. If it may not take
	// a field of another manager, the error names both. Apply does not take over a resource that has
	// another owner or none, and returns core.CodeConflict with the owner's name instead. The error may be [Pending]. Even with an
	// error, a reference with an ID says whether the resource exists or may exist, and must be recorded.
	Apply(ctx context.Context, r Resource) (State, error)
	// Get returns the live resource, or a NotFound error.
	Get(ctx context.Context, ref Ref) (State, error)
	// Delete deletes a resource and waits until it and its dependents are gone. A resource that is missing or
	// has a different UID counts as deleted. If the reference's ConfigID differs from the target's, Delete
	// returns CodeWrongTarget and deletes nothing. Only the deployment engine calls it, after Examine and the rule for
	// deletions have allowed it.
	Delete(ctx context.Context, ref Ref) error
	// ConfigID identifies the target independently of its address and credentials. For Kubernetes, it is the
	// UID of the kube-system namespace. It is empty if reading it is forbidden, in which case Delete cannot
	// verify the target.
	ConfigID(ctx context.Context) (string, error)
	// IsRegisteredAs reports whether the target is the registered cluster of a name. Only an administrator gives that name to another
	// cluster, so it has replaced all earlier ones. A kubeconfig, in contrast, may lead to another cluster by mistake.
	IsRegisteredAs(name string) bool
	// Relations says how a resource relates to the others of the target. It sends no request, and returns the zero value for a
	// resource of another kind of target.
	Relations(ref Ref) Relations
	// Inline returns the children that a resource declares in its body. It sends no request.
	Inline(r Resource) []core.ID
	// Reread returns the reference of a resource that has been applied, after writes of its children may have changed it. Their effects
	// then count as a part of its last write.
	Reread(ctx context.Context, r Resource) (Ref, error)
	// Compare returns the fields of an applied resource that have changed since, or a NotFound error. A target that returns
	// [errors.ErrUnsupported] is compared by its preview.
	Compare(ctx context.Context, r Resource) ([]Difference, error)
	// Examine gathers the facts that decide whether a resource may be deleted, and changes nothing. A target that cannot read
	// them returns [Unexamined].
	Examine(ctx context.Context, ref Ref, q Inquiry) (Finding, error)
	// Detach removes the owner from a resource without deleting it, so that another owner may take it over. It does nothing if
	// the resource is missing, has a different UID or has another owner.
	Detach(ctx context.Context, ref Ref) error
	// Invoke returns the result of an action, such as listKeys, and registers it as a secret. The arguments may be nil.
	Invoke(ctx context.Context, ref Ref, action string, args map[string]any) (any, error)
	// AwaitOperation returns the outcome of an operation, which an earlier process may have started. Unless block is set, it
	// returns p if the operation has not finished. The state has only Note and Accepted.
	AwaitOperation(ctx context.Context, ref Ref, p Pending, block bool) (State, error)
	// DefaultNamespace returns the namespace of objects that have none, or "". A Radial scope uses its environment's namespace
	// unless the import sets one.
	DefaultNamespace() string
}

// Unsupported has the answers of a [Target] without relations, owners' marks, actions, operations or namespaces. A target embeds
// it and overrides those that it has. There is no such answer for Examine, because that allows deletions.
type Unsupported struct{}

// IsRegisteredAs implements [Target].
func (Unsupported) IsRegisteredAs(string) bool { return false }

// Relations implements [Target].
func (Unsupported) Relations(Ref) Relations { return Relations{} }

// Inline implements [Target].
func (Unsupported) Inline(Resource) []core.ID { return nil }

// Reread implements [Target].
func (Unsupported) Reread(_ context.Context, r Resource) (Ref, error) { return r.Recorded, nil }

// Compare implements [Target].
func (Unsupported) Compare(context.Context, Resource) ([]Difference, error) {
	return nil, errors.ErrUnsupported
}

// Detach implements [Target].
func (Unsupported) Detach(context.Context, Ref) error { return nil }

// Invoke implements [Target].
func (Unsupported) Invoke(_ context.Context, ref Ref, action string, _ map[string]any) (any, error) {
	return nil, core.Errorf(core.CodeInvalidTemplate, "resources of type %s do not support %s()", ref.Type, action)
}

// AwaitOperation implements [Target].
func (Unsupported) AwaitOperation(_ context.Context, ref Ref, p Pending, _ bool) (State, error) {
	return State{}, core.Errorf(core.CodeInternal, "the target of %s has no operations, but %v", ref.ID, p)
}

// DefaultNamespace implements [Target].
func (Unsupported) DefaultNamespace() string { return "" }

// Relations is what a target knows about the place of a resource among the others.
type Relations struct {
	// Containers lists the resources whose deletion deletes this one too, innermost first. Name is what the [Finding] of a
	// container calls this resource.
	Containers []core.ID
	Name       string
	// Lock reports that the resource prevents the deletion of its innermost container, and of everything in that.
	Lock bool
	// Key is the resource's entry in [Inquiry].With, if that is not its UID.
	Key string
	// Repeatable reports that several nested deployments of one run may declare the resource. The last declaration counts, or all
	// of them if Additive is set.
	Repeatable, Additive bool
	// Predicted reports that the target has no dry run. Its Preview reads the resource and accepts unknown values, and
	// [State].Unchanged says whether Apply would write, because the target does not show every value.
	Predicted bool
	// MayBeFound reports that Apply also writes a resource that is not the owner's; see [State].Found.
	MayBeFound bool
	// GrantsRole reports that the resource only assigns a role, so that deleting it withdraws the role.
	GrantsRole bool
	// ContentWarning says what else is deleted if a template names the resource for deletion.
	ContentWarning string
}

// Pending is the error of a write or a deletion that has started an operation. See [Target.AwaitOperation].
type Pending struct {
	Operation string
	Deletion  bool
}

func (p Pending) Error() string { return "operation " + p.Operation + " has not finished" }

// These error codes describe targets and scopes, in addition to core.CodeTarget.
const (
	// CodeWrongTarget means that a reference now resolves to a different target.
	CodeWrongTarget = core.CodeWrongTarget
	// CodeScopeGone means that the resource a scope refers to was deleted, along with its contents.
	CodeScopeGone = core.CodeScopeGone
	// CodeCredentialsNeeded means that a scope's credentials are not stored and were not supplied with the
	// request.
	CodeCredentialsNeeded = core.CodeCredentialsNeeded
	// CodePreviewNotSupported means that the target cannot preview the resource. A deployment continues, and a
	// preview of the deployment reports Unsupported.
	CodePreviewNotSupported core.Code = "PreviewNotSupported"
	// CodeRefused means that an extension rejected the request. The message includes the extension's own code.
	CodeRefused core.Code = "ExtensionRefused"
)

// ErrCredentials is wrapped by a target's error when its credentials have expired or were rotated. A resolver
// that can fetch new credentials does so and retries once.
var ErrCredentials = errors.New("the credentials were refused")

// ErrNotServed is wrapped by the error of Identify or Preview when the target does not know the type. Another resource in the
// same run, such as a CustomResourceDefinition, may define it, so callers retry after previewing all other
// resources.
var ErrNotServed = errors.New("the type is not served")

// CodeNotReady means that a resource was applied but did not become ready. The message includes the status that
// the target reports.
const CodeNotReady core.Code = "ResourceNotReady"

// InfoImmutable is the type of the additional information by which an error says that an immutable field cannot be changed.
const InfoImmutable = "immutableField"

// InfoFieldConflict is the type of the additional information by which an error says that another client has changed a field.
const InfoFieldConflict = "fieldConflict"

// InfoOwner is the type of the additional information by which a conflict names the id of the owner that an object already has.
const InfoOwner = "owner"

// Secrets holds the secret entries of a configuration by name, such as the kubeConfig of a UserOwned scope.
// They arrive with a request and are never stored, logged or returned.
type Secrets map[string]any

// AdviceForOwned says what to do about a resource that is declared although it has another owner. No step of it loses data.
func AdviceForOwned(owner string) string {
	const advice = "use another name, or mark it `existing` in the template if you only want to read it"
	switch id, err := core.ParseID(owner); {
	case err != nil:
		return advice
	case strings.EqualFold(id.Type(), "Microsoft.Resources/deploymentStacks"):
		return advice + ". To take it over, first remove it from the other stack's template, and apply that with " +
			"--action-on-unmanage detach (for a DeploymentTemplate, deletionPolicy: Retain) so that it is not deleted"
	case strings.HasSuffix(strings.ToLower(id.Type()), "/containers"):
		return advice + "; an application gets a namespace of its own with the extension kubernetesNamespace"
	}
	return advice
}

// Resolver turns a reference to a scope into a Target.
type Resolver interface {
	// Resolve returns the target of a scope. If the scope is unknown, unreachable or forbidden, the error has
	// core.CodeTarget or one of the codes above, and names the scope and the failed action. The secrets may be
	// nil. Calls with the same scope and cache share one request for credentials, so the target must not
	// outlive that run.
	Resolve(ctx context.Context, cache *RunCache, s Scope, secrets Secrets) (Target, error)
}

// Scope describes where resources are deployed. It is stored, so it contains no credentials. Scopes are
// comparable, and equal scopes refer to the same target.
type Scope struct {
	// Extension is "Kubernetes" or another registered name. Version is the version that the template imports,
	// if any.
	Extension string `json:"extension"`
	Version   string `json:"version,omitempty"`
	// Type is the scope type in an import's configuration: AzureResourceManager, Radial or UserOwned. Empty
	// means Cluster.
	Type string `json:"type,omitempty"`
	// ID is the resource that an AzureResourceManager or Radial scope refers to, in its original spelling.
	ID string `json:"id,omitempty"`
	// Fingerprint of a UserOwned scope is the ConfigID of its cluster.
	Fingerprint string `json:"fingerprint,omitempty"`
	// CredentialType is Admin (the default) or User.
	CredentialType string `json:"credentialType,omitempty"`
	// Cluster is the name of a member cluster, or "local" for the server's own cluster.
	Cluster string `json:"cluster,omitempty"`
	// Namespace is the default namespace, for extensions that have namespaces.
	Namespace string `json:"namespace,omitempty"`
	// Config is the remaining configuration without secrets, as a JSON object with sorted keys. It may be
	// empty.
	Config string `json:"config,omitempty"`
	// Guard restricts the target's access. It is set by [Scope.WithGuard] and never stored.
	Guard Guard `json:"-"`
	// HeldService names a Service that must select no pod if it is new. It is set by [WithHeldService] and never stored.
	HeldService string `json:"-"`
	// Environment is the ID of the environment whose cloud identity the target uses, if it needs one. With it, a later
	// deletion needs no stored credential, and is authorized again.
	Environment string `json:"environment,omitempty"`
	// Clouds has the cloud identities that the run may use. Only package cloudauth sets and reads it, and it is never stored.
	Clouds any `json:"-"`
}

// These are the types of scopes: a cluster that a cloud manages, one whose kubeconfig the user supplies, and that of an environment.
const (
	ScopeCloud     = "AzureResourceManager"
	ScopeUserOwned = "UserOwned"
	ScopeRadial    = "Radial"
)

// DeclaredScope is the evaluated scope of an import, which determines where its resources are deployed. Only its ID may
// be stored.
type DeclaredScope struct {
	Type string
	// ID is the resource ID of the owning cluster or environment.
	ID string
	// KubeConfig is the kubeconfig of a UserOwned scope. It is a secret.
	KubeConfig string
	// Secure is true if KubeConfig comes from a secure parameter rather than a literal in the template.
	Secure bool
	// Fingerprint identifies the cluster of a UserOwned scope. A template may set it instead of or in addition
	// to kubeConfig. Stacks record the scope in this form.
	Fingerprint string
	// CredentialType is Admin, User, or empty if unspecified.
	CredentialType string
}
