package deploy

import (
	"context"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// ResourceAPI reads and writes control plane resources. It is defined in package extension so that package
// recipe can pass it through.
type ResourceAPI = extension.ResourceAPI

// Request describes a deployment to run, validate or preview.
type Request struct {
	// ID and Name identify the deployment. ID is zero if no control plane stores it.
	ID   core.ID
	Name string
	// Template is the template source.
	Template []byte
	// URI is the location of a linked template, against which its relative links resolve.
	URI string
	// Parsed is used instead of Template if the caller has already parsed it.
	Parsed *template.Template
	// Items, if there are any, are applied instead of a template.
	Items []Item
	// Remove, if it has any resources, deletes or detaches them instead of deploying a template. Cause is why. Without one, they
	// are all left.
	Remove []Removal
	Cause  deletion.Cause
	// Parameters, ExtensionConfigs and ExternalInputs are as in [template.Options].
	Parameters       map[string]any
	ExtensionConfigs map[string]map[string]any
	ExternalInputs   map[string]any
	// Scope is the resource group in which control plane resources are created. At is the ID of a scope in
	// another plane.
	Scope    core.ID
	At       string
	Location string
	// Azure is the scope and the identity for the resources of Azure.
	Azure Azure
	// Base is the scope of imports that specify none: the cluster and namespace of the server or the
	// environment.
	Base extension.Scope
	// Owner is the ID of the stack or recipe resource with which created resources are marked. It is zero for a
	// plain deployment, which does not own its resources.
	Owner core.ID
	// Kind is the kind of recipe being deployed, and is stored in every [Handle]. It is empty if the template
	// is not a recipe.
	Kind string
	// Retention explains why the owner's objects must not be deleted. An update for which Kubernetes would delete one then fails.
	Retention string
	// Resources writes control plane resources on behalf of this run. It defaults to [EngineOptions].Resources.
	Resources ResourceAPI
	// Draft, if set, receives the writes and deletions of control plane resources that [Engine.Preview] predicts.
	Draft Draft
	// Estimate makes [Engine.Preview] take each dry run for the result of the real write, as the previews of recipes do. Expressions
	// then read all of it, and the outputs are evaluated. The changes have paths in place of values. With Applied, the dry runs
	// override the changes of other clients.
	Estimate bool
	// IdentifyOnly makes [Engine.Preview] find out which resources the template declares, and who has them now. It reads each
	// resource in place of a dry run, so it succeeds although they have other owners.
	IdentifyOnly bool
	// Conflicts says what happens to the fields of Kubernetes objects that other clients have changed.
	Conflicts extension.Conflicts
	// Batch is passed to the targets by [Engine.Preview]; see [extension.Resource].
	Batch *extension.RunCache
	// Preflight dry-runs every fully known resource before the first one is created, so that an invalid resource
	// does not leave a partial deployment. It costs one call per resource.
	Preflight bool
	// Run identifies the run and is the same for all attempts of one operation. Resources that the journal
	// records as created by this run are not applied again.
	Run string
	// Cache lets several deployments share credentials. If nil, the deployment uses its own cache.
	Cache *extension.RunCache
	// Started is the value of utcNow(). Seed is 32 secret random bytes from which newGuid() is derived. Both
	// must be the same for all attempts.
	Started time.Time
	Seed    []byte
	// Previous holds the journal entries from before this attempt.
	Previous []core.Output
	// Record stores journal entries: the planned ones in a single commit before the first resource is created,
	// and outcomes in batches. A run that succeeds omits the entries of resources that were up to date. If nil,
	// nothing is stored.
	Record Record
	// Secrets holds credentials supplied with the request instead of the template. Kubeconfigs, such as those
	// for deleting in UserOwned scopes, are keyed by the scope's fingerprint; the empty key matches any scope.
	// The secret configuration of other extensions is keyed by extension name.
	Secrets map[string]extension.Secrets
	// Begin, if set, is called with the ID of each nested deployment before it starts. An error fails that
	// deployment before it creates anything.
	Begin func(ctx context.Context, id core.ID) error
	// Applied, if set, receives every resource that has been deployed, in each attempt of a run. It is called concurrently.
	Applied func(Applied)
	// Progress, if set, receives every event. It is never called concurrently.
	Progress func(Event)
	// Park makes Deploy return with [Result].Waiting set instead of blocking when only control plane operations
	// are pending.
	Park bool
	// Parallel limits the number of resources in flight. It defaults to [EngineOptions].Parallel.
	Parallel int
}

// Event reports one step of a deployment, for progress output and for the deployment's list of operations. It
// contains no secrets.
type Event struct {
	Time time.Time `json:"time"`
	// Deployment is the slash-separated path of the nested deployment. It is empty for the root.
	Deployment string `json:"deployment,omitempty"`
	// Symbol and Type are the resource's symbolic name and type in the template.
	Symbol string `json:"symbol,omitempty"`
	Type   string `json:"type,omitempty"`
	ID     string `json:"id,omitempty"`
	// Operation is Create, Read (for an existing resource), Delete, Detach (for a deletedResources entry that
	// is retained) or EvaluateDeploymentOutput.
	Operation string `json:"operation"`
	// State is Running, Succeeded, Failed, Canceled or NotRun.
	State    string        `json:"state"`
	Duration time.Duration `json:"duration,omitempty"`
	// Reason says why a running step reports again.
	Reason step.Reason `json:"reason,omitempty"`
	// Text is a short description of the step.
	Text  string      `json:"text,omitempty"`
	Error *core.Error `json:"error,omitempty"`
}

// Affected, Scope and Identity describe the resources in the results of deployments and of previews.
type (
	Affected = change.Affected
	Scope    = change.Scope
	Identity = change.Identity
)

// Result is the outcome of a deployment, whether it succeeded or failed.
type Result struct {
	// Waiting reports that the deployment has not finished. See [Request].Park.
	Waiting bool
	// Outputs are the template's outputs in declaration order.
	Outputs []template.Output
	// States holds the state of each [Item] with Read, by its name. It may contain secrets.
	States map[string]extension.State `json:"-"`
	// Resources lists the deployed resources, including those of nested deployments, sorted by ID. After a
	// failure it lists those deployed so far. With an owner, it omits those that were only found or patched.
	Resources []Affected
	// Deleted and Left hold the outcome of each deletedResources entry or [Removal]. Failed ones are in Deleted, and have Error set.
	Deleted, Left []Affected
	// Kept says why entries of [Request].Previous that are not in Journal must not be deleted, by the key of their ID.
	Kept map[string]deletion.Keep
	// Journal holds this run's current inventory entries in template order. The owner must delete any other
	// entries of [Request].Previous with [Engine.Delete]. A deployment without an owner drops those entries
	// when it succeeds.
	Journal []core.Output
	// Changes is set by [Engine.Preview]. Inconclusive reports that the error of an estimate may be due to a value that only a real
	// write returns, such as the status of a new object.
	Changes      []change.Change
	Inconclusive bool
	// Deployments lists the nested deployments, sorted by path.
	Deployments []Nested
	Warnings    []string
	// Secrets holds the credentials of the UserOwned scopes that the run used, by fingerprint, for later steps
	// of the same request. They are never stored.
	Secrets map[string]extension.Secrets `json:"-"`
}

// Nested describes a finished nested deployment.
type Nested struct {
	ID      core.ID
	Path    string
	State   core.State
	Outputs []template.Output
	Error   *core.Error
	Started time.Time
	Ended   time.Time
}

// Validation is the result of [Engine.Validate]. It lists every resource whose ID is known in advance, under
// the ID that the deployment will report.
type Validation struct {
	Resources []Affected
	// Unknown lists the symbols whose IDs are only known during deployment.
	Unknown []string
	// Warnings describe problems that will fail the deployment unless they are fixed first, such as a missing
	// namespace.
	Warnings []string
	// Credentials names the parameters whose value is the kubeConfig of a UserOwned scope. These must not be
	// stored, even sealed.
	Credentials []string
}

// PropertyChange is a change to one property. Its Kind is Create, Delete, Modify, Array or NoEffect.
type PropertyChange = arm.PropertyChange
