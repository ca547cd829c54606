package deploy

import (
	"context"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// ResourceAPI reads and writes control plane resources. It is defined in package extension so that package
// recipe can pass it through.
type ResourceAPI = extension.ResourceAPI

// Request describes the deployment of a template.
type Request struct {
	applier.Settings
	// ID and Name identify the deployment. ID is zero if no control plane stores it.
	ID   core.ID
	Name string
	// Template is the template source.
	Template []byte
	// URI is the location of a linked template, against which its relative links resolve.
	URI string
	// Fetched has the linked files that are not fetched again.
	Fetched Fetched
	// Parsed is used instead of Template if the caller has already parsed it.
	Parsed *template.Template
	// Parameters, ExtensionConfigs and ExternalInputs are as in [template.Options].
	Parameters       map[string]any
	ExtensionConfigs map[string]map[string]any
	ExternalInputs   map[string]any
	// Scope is the resource group in which control plane resources are created. At is the ID of a scope in
	// another plane.
	Scope    core.ID
	At       string
	Location string
	// Azure is the scope of the resources of Azure.
	Azure Azure
	// Started is the value of utcNow(). It must be the same for all attempts.
	Started time.Time
	// Generated, if set, receives each result of newGuid(). It is called concurrently.
	Generated func(guid string)
	// SawSecret, if set, receives each Kubernetes Secret that the template writes or reads. It is called concurrently.
	SawSecret func(Secret)
	// Begin, if set, is called with the ID of each nested deployment before it starts. An error fails that
	// deployment before it creates anything.
	Begin func(ctx context.Context, id core.ID) error
}

// Affected, Scope and Identity describe the resources in the results of deployments and of previews.
type (
	Affected = change.Affected
	Scope    = change.Scope
	Identity = change.Identity
)

// Secret is a live Kubernetes Secret.
type Secret struct {
	Scope  extension.Scope
	Object map[string]any
	// Existing means that the template only reads it.
	Existing bool
}

// Result is the outcome of a deployment, whether it succeeded or failed.
type Result struct {
	applier.Result
	// Outputs are the template's outputs in declaration order.
	Outputs []template.Output
	// Deployments lists the nested deployments, sorted by path.
	Deployments []Nested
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
