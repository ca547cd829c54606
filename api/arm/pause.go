package arm

import "time"

// PausePath is the path of the [Pause]. Its children are "differences" and "resume".
const PausePath = "/planes/radius/local/providers/System.Resources/pause"

// PauseNextStep says what to do about a [Pause], and PauseCommand is its first command.
const (
	PauseNextStep = "an administrator must review " + PauseCommand + ", and then run radial store resume"
	PauseCommand  = "radial store diff"
)

// Pause says whether Radial has stopped acting, because its store is not the one with which the cluster was last changed.
type Pause struct {
	Paused bool `json:"paused"`
	// Reason, Message and Since are set while Radial is paused.
	Reason  string    `json:"reason,omitempty"`
	Message string    `json:"message,omitempty"`
	Since   time.Time `json:"since,omitzero"`
	// MarkError says why the server cannot read or write its mark in the cluster. A restored store may then go unnoticed.
	MarkError string `json:"markError,omitempty"`
}

// These are the reasons of a [Pause].
const (
	PauseOlderStore  = "OlderStore"
	PauseOtherStore  = "OtherStore"
	PauseMarkMissing = "MarkMissing"
)

// StoreDiff lists where the store and the clusters disagree.
type StoreDiff struct {
	Pause
	Differences []StoreDifference `json:"differences"`
	// Unchecked says what could not be compared, and why.
	Unchecked []string `json:"unchecked,omitempty"`
}

// StoreDifference is one entry of a [StoreDiff].
type StoreDifference struct {
	// Reason is NotInStore, NotInCluster, Changed, Unfinished or Expired.
	Reason  string `json:"reason"`
	Cluster string `json:"cluster,omitempty"`
	// Object has a kind and a name, such as "Recipe shop/orders". ResourceID is the resource or the stack that it belongs to.
	Object     string `json:"object"`
	ResourceID string `json:"resourceId"`
	// Message says what differs, and what follows from it when Radial resumes.
	Message string `json:"message"`
	// DataAtRisk means that Radial resumes only by force.
	DataAtRisk bool `json:"dataAtRisk,omitempty"`
}

// Resume is the request that ends a [Pause].
type Resume struct {
	// Force accepts the differences that put data at risk, and that something could not be compared.
	Force bool `json:"force,omitempty"`
}
