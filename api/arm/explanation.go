package arm

import "time"

// ExplanationPath is the path of the [Explanation] of the [TopologyNode] in the query parameter id.
const ExplanationPath = "/planes/radius/local/providers/System.Resources/explanation"

// Explanation says why a workload, a resource or an object is not ready. It never contains a secret.
type Explanation struct {
	Ready bool `json:"ready"`
	// Chain begins with the subject of the question and ends with the root cause. If the subject is ready, it is the
	// only entry.
	Chain []Cause `json:"chain"`
	// PossibleCauses are the failed targets of a workload that has failed by itself: those of its radapp.io/uses-, and then those of
	// its informing edges, such as the kind [EdgeFound].
	PossibleCauses []Cause `json:"possibleCauses,omitempty"`
	// NextStep is the one thing to do about the root cause.
	NextStep string `json:"nextStep,omitempty"`
	// Commands are those of the next step that can be run as they are, and Plans names the waiting plans of which it tells.
	Commands []string `json:"commands,omitempty"`
	Plans    []string `json:"plans,omitempty"`
	// Operation is the latest operation that matters to the chain, if there is one.
	Operation *Operation `json:"operation,omitempty"`
	// Rollout is the unfinished rollout that has changed the last resource with a recipe in the chain, if that is not ready.
	Rollout *RolloutRef `json:"rollout,omitempty"`
	// Events are the latest Kubernetes events of the objects in the chain, newest first.
	Events []Event `json:"events,omitempty"`
	// Cloud lists the subject's cloud identity, its grants and its resources in clouds as Radial has recorded them. No cloud is asked.
	Cloud []Cause `json:"cloud,omitempty"`
	// Findings are those of the subject, of its members and of what it uses.
	Findings []Finding `json:"findings,omitempty"`
	// Warnings has what only the examination of the objects has shown, although it keeps nothing from being ready, such as a full disk.
	Warnings []Cause `json:"warnings,omitempty"`
	// Backups has the databases among the subject, its members and what it uses. Their problems are among the findings.
	Backups []ResourceBackups `json:"backups,omitempty"`
	// Skipped says what could not be examined, and why.
	Skipped []string `json:"skipped,omitempty"`
}

// Cause is one link in the chain of an [Explanation].
type Cause struct {
	// ID is the resource id of the object, if it has one.
	ID        string `json:"id,omitempty"`
	Kind      string `json:"kind"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name,omitempty"`
	// Owner is set for the resource that Radial keeps for a workload or a Recipe.
	Owner Owner `json:"owner,omitzero"`
	// Reason identifies the kind of problem for scripts, and Message describes it.
	Reason  string `json:"reason"`
	Message string `json:"message"`
	// Summary is the beginning of a Message whose rest only says what the next link says.
	Summary string `json:"summary,omitempty"`
	// ResourceExplains means that Message only points to the next link, which is that of the object's resource, apart from its Summary
	// and its Advice. Both may be empty.
	ResourceExplains bool   `json:"resourceExplains,omitempty"`
	Advice           string `json:"advice,omitempty"`
}

// Event is a Kubernetes event.
type Event struct {
	Time time.Time `json:"time"`
	// Type is Normal or Warning.
	Type   string `json:"type"`
	Reason string `json:"reason"`
	// Object is the subject of the event, as in "Pod/web-0".
	Object  string `json:"object"`
	Message string `json:"message,omitempty"`
	Count   int    `json:"count,omitempty"`
}
