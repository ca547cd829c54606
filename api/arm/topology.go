package arm

// TopologyPath is the path of the topology stream, which sends newline-delimited [TopologyEvent] values. With
// ?application=ID or ?environment=ID, it has only the nodes of that application or environment and those that they use.
// With ?first=ID, it may begin with partial snapshots of that application, which do not wait for the rest of the installation.
const TopologyPath = "/watch/topology"

// TopologyEvent is one line of the topology stream. A stream begins with a snapshot, which may take several events,
// and continues with the changes. An event without fields is a heartbeat, which is sent every 15 seconds.
type TopologyEvent struct {
	// Reset marks the first event of a snapshot, and Synced its last. A snapshot replaces all earlier nodes.
	Reset  bool `json:"reset,omitempty"`
	Synced bool `json:"synced,omitempty"`
	// Partial accompanies Synced if the snapshot, with the changes after it, is a preliminary picture of the application in the
	// parameter first. It may lack what only other namespaces tell. A complete snapshot follows.
	Partial bool `json:"partial,omitempty"`
	// Nodes are new or replace the nodes with the same ids. Removed lists the ids of deleted nodes.
	Nodes   []TopologyNode `json:"nodes,omitempty"`
	Removed []string       `json:"removed,omitempty"`
	// Warnings, if present, replace the earlier ones. Each says what the topology lacks, such as the state of a cluster.
	Warnings []string `json:"warnings,omitzero"`
}

// TopologyNode is a resource, a recipe, a Kubernetes object, a cloud resource, or the cloud identity of a workload or one of its
// grants. It contains no properties, so it cannot expose a secret.
type TopologyNode struct {
	// ID is a resource id. Like every id, it is case-insensitive.
	ID    string `json:"id"`
	Name  string `json:"name"`
	Type  string `json:"type"`
	Layer string `json:"layer"`
	// Resource is the id of the resource that the node is or belongs to, and APIVersion is the version to read it with.
	// Both are empty for a workload or a Recipe that is not registered in the control plane yet.
	Resource   string `json:"resource,omitempty"`
	APIVersion string `json:"apiVersion,omitempty"`
	// Application and Environment are ids, and Group is the name of the resource group.
	Application string `json:"application,omitempty"`
	Environment string `json:"environment,omitempty"`
	Group       string `json:"group,omitempty"`
	// Cluster and Namespace locate an object, or the owner of a resource.
	Cluster   string `json:"cluster,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	// Owner is the Kubernetes object that a resource represents, as in "Deployment/web".
	Owner string `json:"owner,omitempty"`
	// Team is the name of the approved team that a resource, a workload or an application belongs to.
	Team string `json:"team,omitempty"`
	// Outline is true for a resource that the caller may not read, but sees through the role GraphReader or through a connection that
	// its owner has allowed. Such a node has only names, a team, edges and the overall health, which is also in Health. For a
	// GraphReader, it also has the times of its backups, and the reason of their problem.
	Outline bool `json:"outline,omitempty"`
	// OverallHealth is the health to show: HealthReady, HealthUnknown, HealthProgressing, HealthDegraded or HealthFailed.
	// It covers the nodes that this one uses or contains, as far as the caller may see them. OverallReason explains any
	// value other than HealthReady.
	OverallHealth string `json:"overallHealth,omitempty"`
	OverallReason string `json:"overallReason,omitempty"`
	// Health and Reason are the same for the node alone. They disregard all other nodes, so Health is never HealthDegraded.
	Health string `json:"health"`
	Reason string `json:"reason,omitempty"`
	// Detail is a short fact, such as "2/3 pods", a recipe's path or a credential's generation.
	Detail string `json:"detail,omitempty"`
	// Images are those of the containers of a workload, or of the workloads that Radial created for a resource.
	Images []ContainerImage `json:"images,omitempty"`
	// Technology names the database, cache or broker that an adopted workload's main image is known for, as in "Memcached".
	Technology string `json:"technology,omitempty"`
	// Held is true for a workload whose rollout waits for its connections.
	Held bool `json:"held,omitempty"`
	// Stopped is true for a resource, such as a database, whose servers are all scaled to zero. It does not affect the health.
	Stopped bool `json:"stopped,omitempty"`
	// EntryPoints lead traffic from outside the cluster to a workload or a resource. They are set only with [FoundParameter].
	EntryPoints []EntryPoint `json:"entryPoints,omitempty"`
	// Backups is set for a database with backups or a schedule for them. It does not affect the health.
	Backups *BackupStatus `json:"backups,omitempty"`
	// Edges lead to the nodes that this one uses or has created. A target may be absent from the topology.
	Edges []TopologyEdge `json:"edges,omitempty"`
	// Incomplete says why the node may lack edges of the kind [EdgeFound]. It is set only with [FoundParameter].
	Incomplete string `json:"incomplete,omitempty"`
	// Revision changes whenever the node's resource, object or events do, so that clients can read its details again.
	Revision string `json:"revision,omitempty"`
}

// ContainerImage says which image a container of a [TopologyNode] runs in its cluster.
type ContainerImage struct {
	Container string `json:"container"`
	// Image is the one in the pod template.
	Image string `json:"image"`
	// Default is true for the container that the annotation kubectl.kubernetes.io/default-container names.
	Default bool `json:"default,omitempty"`
	// Earlier lists the other images that pods still have, while a rollout is under way, held or stuck.
	Earlier []string `json:"earlier,omitempty"`
}

// HealthReady is the health of a [TopologyNode] that is provisioned and, if it has a state in a cluster, ready there.
const HealthReady = "Ready"

// These are the values of [TopologyNode.Layer]. Applications and environments contain other nodes and have no edges.
const (
	LayerApplication  = "application"
	LayerEnvironment  = "environment"
	LayerWorkload     = "workload"
	LayerResource     = "resource"
	LayerRecipe       = "recipe"
	LayerObject       = "object"
	LayerCloudRequest = "cloudRequest"
	LayerCredential   = "credential"
	LayerIdentity     = "identity"
	LayerGrant        = "grant"
	LayerCloud        = "cloud"
)

// TopologyEdge is an edge from a [TopologyNode] to the node with the id To.
type TopologyEdge struct {
	To string `json:"to"`
	// Kind is Connection, Dependency or Reference, as in a [GraphConnection], or EdgeFound, EdgeRecipe or EdgeOutput.
	Kind string `json:"kind"`
	// Name is the name of a connection.
	Name string `json:"name,omitempty"`
	// FoundIn says where the address of an edge of the kind [EdgeFound] is.
	FoundIn string `json:"foundIn,omitempty"`
	// Shared is set for an edge of the kind [EdgeFound] that is not the workload's own.
	Shared SharedSettings `json:"shared,omitzero"`
}

// EdgeRecipe leads from a resource to the recipe that provisioned it, and EdgeOutput to an object that it consists of.
const (
	EdgeRecipe = "Recipe"
	EdgeOutput = "Output"
)
