package recipe

import (
	"context"
	"errors"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// KindHelm is the kind of Helm charts.
const KindHelm = "helm"

// Definition is a recipe as an operator registered it.
type Definition struct {
	// Name is "default" unless the developer chose another.
	Name string `json:"name"`
	// Kind selects the driver: "bicep" and "template" are ARM templates, "terraform" is a Terraform module, and "helm" a chart.
	Kind string `json:"templateKind"`
	// Path locates the template. It is an OCI reference with a tag or digest or, in developer mode, a file://
	// URL. For a module, it is the module's address.
	Path       string         `json:"templatePath"`
	Version    string         `json:"templateVersion,omitempty"`
	Parameters map[string]any `json:"parameters,omitempty"`
	PlainHTTP  bool           `json:"plainHttp,omitempty"`
	// Outputs maps resource properties to template outputs, for templates without a result output. The object
	// under the key "secrets" maps secrets in the same way, and that under "grants" roles to their scopes. Only recipe packs can set it,
	// except for a chart.
	Outputs map[string]any `json:"outputs,omitempty"`
	// DeletionPolicy is Delete, Retain or empty.
	DeletionPolicy string `json:"deletionPolicy,omitempty"`
	// Constraints apply when a resource is written, apart from the locks of the template. A run does not record them.
	Constraints Constraints `json:"-"`
	// ConnectionSecrets means that the recipe gets the secret values of connections among their properties.
	ConnectionSecrets bool `json:"-"`
	// ResolvedVersion is the version of the chart or of the registry's module that has run, which Version may give as a range.
	ResolvedVersion string `json:"resolvedVersion,omitempty"`
	// Marks say which parameters are secrets. They are no input of a run, so it does not record them.
	Marks secrecy.Marks `json:"-"`
	// Digest is the digest of the content that a run has fetched.
	Digest string `json:"digest,omitempty"`
	// Product is what the content that a run has fetched declares itself to be.
	Product string `json:"product,omitempty"`
	// Volume says whether the server of a successful run has one.
	Volume Volume `json:"volume,omitzero"`
	// Settings holds the logins and settings with which the recipe is fetched. The engine sets it from an authority. It may be nil.
	Settings *recipeconfig.Config `json:"-"`

	// pack is the recipe pack that registers the recipe, if one does, and sealed is true if that gives it a sealed parameter.
	pack   *core.Resource
	sealed bool
	// version is set if the registration follows the server.
	version Version
}

// Context is the value of a recipe's "context" parameter.
type Context struct {
	Resource    ContextResource `json:"resource"`
	Application ContextRef      `json:"application"`
	Environment ContextRef      `json:"environment"`
	Runtime     ContextRuntime  `json:"runtime"`
	Azure       *ContextAzure   `json:"azure,omitempty"`
	AWS         *ContextAWS     `json:"aws,omitempty"`

	CloudProvider *ContextCloudProvider `json:"cloudProvider,omitempty"`
}

// ContextRef names an application or an environment.
type ContextRef struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// ContextResource is the resource that the recipe provisions. Properties contains sensitive values in plain
// text, so a Context must never be logged.
type ContextResource struct {
	ID          string                       `json:"id"`
	Name        string                       `json:"name"`
	Type        string                       `json:"type"`
	Properties  map[string]any               `json:"properties,omitempty"`
	Connections map[string]ContextConnection `json:"connections,omitempty"`
	// SecretProperties names, by connection, the properties that are secret. It is not part of the connections, because
	// recipes turn every field of those into a variable.
	SecretProperties map[string][]string `json:"secretProperties,omitempty"`
}

// ContextConnection is a resource that the recipe's resource connects to.
type ContextConnection struct {
	ID         string         `json:"id"`
	Name       string         `json:"name"`
	Type       string         `json:"type"`
	Properties map[string]any `json:"properties,omitempty"`
	// Secrets refers to the keys of the Secret that the resource's properties.secrets.name names.
	Secrets map[string]SecretReference `json:"secrets,omitempty"`

	// named holds the secret properties that only placeholders get.
	named map[string]any
}

// ContextRuntime describes where the application's containers run.
type ContextRuntime struct {
	Kubernetes *ContextKubernetes `json:"kubernetes,omitempty"`
}

// ContextKubernetes describes the resource's Kubernetes namespaces and owner.
type ContextKubernetes struct {
	Namespace            string `json:"namespace"`
	EnvironmentNamespace string `json:"environmentNamespace"`
	// Owner is an owner reference to the Kubernetes object that the resource represents, if any. Objects
	// created with this reference are garbage collected with that object, and cloud requests are fulfilled on
	// its behalf.
	Owner *ContextOwner `json:"owner,omitempty"`
}

// ContextOwner is a Kubernetes owner reference.
type ContextOwner struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Name       string `json:"name"`
	UID        string `json:"uid"`
	Controller bool   `json:"controller"`
}

// Run is one execution of a recipe.
type Run struct {
	// Execution is what the run may do. A driver passes it to the deployment engine.
	Execution  execution.Context
	Definition Definition
	// Content is what [Driver.Fetch] has returned.
	Content any
	Context Context
	// Parameters has each parameter from the last of the definition, the environment and the resource that sets it.
	Parameters map[string]any
	// Inherited holds the registered values of a chart into which Parameters is merged, the lowest layer first.
	Inherited []map[string]any
	// Supplied names the parameters that the developer set. They are used literally: only registered parameters
	// may refer to the context.
	Supplied []string
	// Owner is the resource's ID, and Scope is where its outputs are created.
	Owner core.ID
	Scope extension.Scope
	// Registered, if not nil, reports whether the control plane has a type.
	Registered func(resourceType string) bool
	// Previous is the inventory before the run.
	Previous []core.Output
	// Record updates the inventory. Drivers call it with all planned outputs before creating the first one, and
	// then with outcomes in batches.
	Record func(ctx context.Context, put []core.Output, drop []core.ID) error
	// State holds what the driver stored in earlier runs for this resource.
	State StateStore
	// Progress adds a line to the operation's log.
	Progress func(step.Line)
	// Resources gives the recipe access to control plane resources; if nil, they are rejected. RunID
	// identifies the run and is the same for all its attempts. Seed is the run's secret from which generated
	// values are derived.
	Resources extension.ResourceAPI
	RunID     string
	Seed      []byte
	// Started is the start time of the run, the same for all attempts. It defaults to the current time.
	Started time.Time
	// Restored is when the control plane last resumed with a restored store, or zero. An earlier run that seems to have been
	// interrupted may have finished.
	Restored time.Time
	// Request is the original request, for drivers that render a type themselves. It contains secrets.
	Request *Request

	// volume becomes that of the definition if the run succeeds.
	volume Volume
}

// ErrWaiting is returned while control plane operations started through [Run].Resources are pending. The call
// must be repeated when they have finished.
var ErrWaiting = errors.New("the recipe is waiting for control plane operations")

// Deletion is a request to delete recipe outputs.
type Deletion struct {
	// Outputs are deleted dependents first, and Record drops them from the inventory.
	Outputs []core.Output
	Record  func(ctx context.Context, put []core.Output, drop []core.ID) error
	// Cause is why the outputs are to be deleted, and Keep is as in [Result].
	Cause deletion.Cause
	Keep  map[string]deletion.Keep
	// Reissue returns the authority for code that a driver has stored with a record. Drivers call it through [Deletion.AuthorityOf].
	Reissue func(context.Context, authority.Record) (authority.Authority, error)
	// NextRun returns the run that the resource would have now, for a driver whose deletions follow the present registration.
	NextRun func(context.Context) (Run, error)
	// The remaining fields are as in [Run]. Execution has no authority, and the environment in Request need not be the one that created
	// the outputs.
	Execution execution.Context
	Owner     core.ID
	Progress  func(step.Line)
	State     StateStore
	Request   *Request
	Resources extension.ResourceAPI
	RunID     string
}

// Result is the outcome of a run.
type Result struct {
	Values  map[string]any
	Secrets map[string]any
	// Sealed names the secrets that the recipe has returned as values.
	Sealed []string
	// sources holds for each mapped value the name that it has in the template.
	sources map[string]string
	// Outputs is the new inventory. After a successful run, the engine deletes the previous outputs that are
	// not in it.
	Outputs []core.Output
	// Keep says why previous outputs that are not in Outputs must not be deleted, by the key of their ID.
	Keep map[string]deletion.Keep
	// Resources holds the additional IDs that the recipe lists in result.resources.
	Resources []string
	// Grants are the roles that connected workloads need. AzureResources lists what the run has created in Azure, if that is
	// not among the outputs.
	Grants         []arm.Grant
	AzureResources []string
	// Scopes lists what the run has created in other clouds, as grants name it.
	Scopes []string
	// Identity is the cloud identity of a workload. It is also set if the run fails after the identity has its roles.
	Identity *arm.WorkloadIdentity
	// Ungranted, if not empty, warns that the workload lacks a role which a connection needs.
	Ungranted string
	// Version is the value for [Definition].ResolvedVersion.
	Version string
	// Definition is the definition that ran. A driver sets it only if it has added to it.
	Definition Definition
	// Authority is that of the run, and Fingerprint identifies its inputs. The engine sets both.
	Authority   authority.Authority
	Fingerprint string
	// Sources are the objects from which the run has read results that others write. The recipe runs again when one changes.
	Sources []Source
	// ManagedSecret names the Secret that has the secrets. Unoffered says why there is none although one is due. The engine sets both.
	ManagedSecret, Unoffered string
	// Warnings are shown to the user.
	Warnings []string
	// RecipeWarning stays in the resource's status until its next successful run.
	RecipeWarning string
	// StateLoss, if not empty, warns that an earlier run may have created resources that no state lists, or that existing data has
	// a new password. The driver has logged it, and the resource's status shows it.
	StateLoss string
	// Emptied names the objects outside the cluster that the run has made anew without their data, and without anybody's consent. It is
	// also set if the run fails.
	Emptied []string
	// TookOver reports that the run has taken over data outside the cluster that existed before.
	TookOver bool
	// HeldService is the Service that may select nothing because of [Request].HoldsClients. The engine sets it.
	HeldService string
}
