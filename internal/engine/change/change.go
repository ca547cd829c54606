// Package change is the vocabulary of previews. Templates, stacks, recipes and plans all describe what a run would do to an object
// as a [Change]. Decisions read its action, reason and certainty, and never its text.
package change

import (
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/deletion"
)

// Action is what a run does to an object. The forecasts of recipes show and store these values.
type Action string

// The actions of a [Change].
const (
	None   Action = "NoChange"
	Create Action = "Create"
	Update Action = "Update"
	// Move is an update that takes a resource to another environment, application, cluster or namespace.
	Move Action = "Move"
	// Replace deletes the object and creates it again.
	Replace Action = "Replace"
	Delete  Action = "Delete"
	// Retain means that the object stays, although its owner no longer declares it.
	Retain Action = "Retain"
	// Ignore means that the object is not the run's to change: it is only read, or left as it is.
	Ignore Action = "Ignore"
	// Fail means that the run would fail at the object.
	Fail Action = "Fail"
	// Unknown means that the run may do anything to the object.
	Unknown Action = "Unknown"
)

// Destroys reports whether the action deletes or replaces an object.
func (a Action) Destroys() bool { return a == Delete || a == Replace }

// Certainty says whether a run is sure to take an action.
type Certainty int

const (
	// Definite means that the run takes the action unless something else changes first.
	Definite Certainty = iota
	// Potential means that the action depends on values that only the run has.
	Potential
)

// Reason says why a change has its action. The zero value means that the action follows from the object's declaration.
type Reason int

// The reasons of a [Change].
const (
	// Existing marks an object that is declared as existing, and AlreadyExists one that is only written if it is missing.
	Existing Reason = iota + 1
	AlreadyExists
	// Imported marks an existing object that its owner takes over.
	Imported
	// Leftover marks an object of an earlier deployment, which no deployment deletes.
	Leftover
	// Kept marks an object that the rule for deletions leaves, and Released one that its module has given up.
	Kept
	Released
	// InUse marks an object that cannot be deleted yet.
	InUse
	// Gone marks an object that no longer exists, and Superseded one whose name another object has taken.
	Gone
	Superseded
	// Interrupted marks an object that an interrupted run has left behind.
	Interrupted
	// Consequence marks an object that Kubernetes or Helm deletes because of another change.
	Consequence
	// Hook marks an object that runs as a hook of a chart.
	Hook
	// HiddenValue marks a resource of which a value changes that previews do not show.
	HiddenValue
	// Effects marks a resource that stays the same while its recipe or its dependents change.
	Effects
	// Refused marks a write or a deletion that is not accepted at present.
	Refused
	// UnknownValue marks a change that depends on a value that only the run has.
	UnknownValue
	// NoPreview marks an object whose target or driver cannot predict its change.
	NoPreview
)

// Management says how a change affects whether a stack manages a resource. The zero value means that it does not.
type Management int

// The values of [Management].
const (
	Managed Management = iota + 1
	Unmanaged
)

// Change is the predicted effect of a run on one object.
type Change struct {
	// ID is the object's ID in the graph. It is zero if the object has none, or if its name is not known yet.
	ID core.ID
	// Address is the object's name in its template or module: a symbolic name or a Terraform address.
	Address string
	// Affected is the object as a deployment or a stack reports it. Its ID is empty if that is not known yet.
	Affected Affected

	Action    Action
	Certainty Certainty
	Reason    Reason
	// Detail explains the change to users.
	Detail string

	// Paths names the properties that change, or those that force a replacement.
	Paths []string
	// Before, After and Delta hold the redacted values of the object. The changes of recipes have none.
	Before, After map[string]any
	Delta         []arm.PropertyChange
	// Unknown lists the JSON pointers of the values that are known only during the run.
	Unknown []string

	// Owner is the ID in the owner's mark of the live object. Only a preview that identifies resources reads it.
	Owner string
	// Spent reports that deleting the object loses nothing, as for a Job that has finished.
	Spent bool
	// Eviction is set for the StatefulSet of a Redis that evicts keys after the run.
	Eviction dataloss.EvictionChange
	// Undo says whether the deletion of the object's data can be undone. A control plane sets it.
	Undo *arm.Undo
	// Removal reports that the template names the object in deletedResources.
	Removal bool
	// Found reports that the resource is used without becoming its owner's, such as a setting of a resource in Azure.
	Found bool
	// Unidentified reports that the object's ID or scope is known only during the run.
	Unidentified bool

	// Management and Deny are set if the object's status in its stack changes. Deny is the new deny status.
	Management Management
	Deny       string
}

// PodsRestart is the [Change].Detail of an update that replaces the pods of a workload, and puts nothing else at risk.
const PodsRestart = "its pods restart"

// Unpredictable returns a change about which nothing is known.
func Unpredictable(reason Reason, detail string) Change {
	return Change{Action: Unknown, Certainty: Potential, Reason: reason, Detail: detail}
}

// Set replaces the change's action and its explanation.
func (c *Change) Set(action Action, reason Reason, detail string) {
	c.Action, c.Certainty, c.Reason, c.Detail = action, Definite, reason, detail
	if action == Unknown {
		c.Certainty = Potential
	}
}

// OfVerdict returns the change that carries out a verdict of the rule for deletions.
func OfVerdict(v deletion.Verdict) Change {
	c := Change{Action: Retain, Reason: Kept, Detail: v.Reason}
	switch {
	case v.Action == deletion.Delete:
		if c = (Change{Action: Delete, Detail: v.Effect, Spent: v.Spent}); v.Cause == deletion.Interrupted {
			c.Reason = Interrupted
		}
	case v.Action == deletion.Postpone:
		c.Reason = InUse
	case v.Gone == deletion.Superseded:
		c.Action, c.Reason = None, Superseded
	case v.Action == deletion.Forget:
		c.Action, c.Reason = None, Gone
	case v.Keep == deletion.Released:
		c.Reason = Released
	}
	return c
}

// LosesData reports whether the change deletes or replaces an object that may hold something.
func (c Change) LosesData() bool { return c.Action.Destroys() && !c.Spent && !IsDisruptionBudget(c.ID) }

// IsDisruptionBudget reports whether an ID is that of a PodDisruptionBudget. It holds nothing, and no pod stops without it, so a recipe
// removes its own like any other setting.
func IsDisruptionBudget(id core.ID) bool {
	return strings.EqualFold(id.Plane.Type, "kubernetes") && strings.EqualFold(id.Type(), "policy/PodDisruptionBudget")
}

// Resource returns the ID of the control plane resource that the change writes or deletes. It is zero for any other object.
func (c Change) Resource() core.ID {
	if !strings.EqualFold(c.ID.Plane.Type, "radius") {
		return core.ID{}
	}
	return c.ID
}

// MayBe reports whether the change is to a resource or a nested deployment that may turn out to be or to contain a.
func (c Change) MayBe(a Affected) bool {
	kind := c.Affected.Type
	return c.Unidentified && (strings.EqualFold(kind, a.Type) || strings.EqualFold(kind, "Microsoft.Resources/deployments"))
}
