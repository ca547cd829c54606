package arm

import "time"

// PendingDeletionsPath returns a [PendingResourceDeletionList]. It takes api-version=2023-10-01-preview.
const PendingDeletionsPath = "/planes/radius/local/providers/System.Resources/pendingDeletions"

// QueryNamespaceUID is the query parameter in which a controller names the uid of its Recipe's namespace. With it, a deletion in an
// environment with recovery.keepData never waits for approval: it succeeds, and leaves a [PendingResourceDeletion], which a
// write takes back.
const QueryNamespaceUID = "namespaceUid"

// PendingResourceDeletion is a resource whose Recipe has gone. It keeps running until its deletion is approved, or a Recipe
// takes it back.
type PendingResourceDeletion struct {
	ResourceID  string `json:"resourceId"`
	Application string `json:"application,omitempty"`
	Environment string `json:"environment,omitempty"`
	// Owner is the Recipe, and Since is when it was deleted.
	Owner Owner     `json:"owner"`
	Since time.Time `json:"since"`
	// Plan and PlanState are the name and the state of its newest [Plan]. They are empty once that has been deleted.
	Plan      string `json:"plan,omitempty"`
	PlanState string `json:"planState,omitempty"`
	// Message says why the resource still runs, and NextStep how to keep it or delete it.
	Message  string `json:"message"`
	NextStep string `json:"nextStep"`
}

// PendingResourceDeletionList has the pending deletions of the resources that the caller may read.
type PendingResourceDeletionList struct {
	Value []PendingResourceDeletion `json:"value"`
}
