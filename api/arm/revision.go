package arm

import "time"

// RevisionsPath is the path of the [RevisionList] of the application or the resource in the query parameter id.
const RevisionsPath = "/planes/radius/local/providers/System.Resources/revisions"

// RevisionList has the latest revisions of some adopted Deployments, StatefulSets and DaemonSets. The server reads them from the
// cluster, and stores nothing.
type RevisionList struct {
	// Revisions has those of each workload in descending order. It lacks the oldest one, which cannot be compared with another.
	Revisions []Revision `json:"revisions"`
	// Skipped says what the list lacks, and why.
	Skipped []string `json:"skipped,omitempty"`
}

// Revision says how a pod template of a workload differs from the one before it. It does not say whether its rollout has succeeded.
type Revision struct {
	// Resource is the id of the workload's resource, and Owner names the workload as in [Operation.Owner].
	Resource string `json:"resource"`
	Owner    string `json:"owner"`
	// Number is the one that kubectl rollout history shows. Previous is that of the nearest earlier revision that the cluster still has.
	Number   int `json:"number"`
	Previous int `json:"previous"`
	// Created is zero for a rollback, whose time Kubernetes does not record. For that of a Deployment, Restores is the latest earlier
	// revision with the same template.
	Restores int       `json:"restores,omitempty"`
	Created  time.Time `json:"created,omitzero"`

	Images []ImageChange `json:"images,omitempty"`
	// Variables are the first ones that differ, if the caller may inspect the workload. OmittedVariables counts the others.
	Variables        []VariableChange `json:"variables,omitempty"`
	OmittedVariables int              `json:"omittedVariables,omitempty"`
	// Fields names the other fields of the pod or of its containers that differ, such as "args" or "annotations".
	Fields []string `json:"fields,omitempty"`
}

// ImageChange is the image of a container before and after a [Revision]. One of them is empty if the container is added or removed.
type ImageChange struct {
	Container string `json:"container"`
	Before    string `json:"before,omitempty"`
	After     string `json:"after,omitempty"`
}

// VariableChange names an environment variable that a [Revision] changes. It never has a value.
type VariableChange struct {
	// Name is that of the variable. For an entry of envFrom, it names the source, as in "those of ConfigMap settings".
	Name string `json:"name"`
	// Change is VariableAdded, VariableChanged or VariableRemoved.
	Change string `json:"change"`
}

// These are the values of [VariableChange.Change].
const (
	VariableAdded   = "added"
	VariableChanged = "changed"
	VariableRemoved = "removed"
)
