package extension

import "github.com/radial-project/radial/internal/core"

// Conflicts says what a write does about the fields that another client has changed. With the zero value, the write of a
// Kubernetes object fails on them, and that of a resource of Azure takes them.
type Conflicts struct {
	// Force takes the fields, and Repair takes them in the objects that Radial has created.
	Force, Repair bool
	// Ignored, if set, selects the fields that stay with their manager, by their JSON pointers. Force does not take them.
	Ignored func(object core.ID, pointer string) bool
	// Scaled holds the keys of the objects that an autoscaler was last seen to scale. Kubernetes records no manager for a zero.
	Scaled []string
	// KeepScale leaves a recipe's StatefulSet as somebody has scaled it, unless it runs and its declared replicas change.
	KeepScale bool
	// KeepAdded keeps the fields that others have added from a program that would remove them, and the tags that they have added in Azure.
	KeepAdded bool
	// LastApplied, if set, returns the [Ref].Applied that an earlier run has recorded for an object. The deployment engine sets it.
	LastApplied func(object core.ID) string
	// Values, if set, is asked before each write of a Kubernetes object, and before its preview.
	Values ValueGuard
}
