package arm

// ClientsPath is the path of the [ClientList] of the resource in the query parameter id, or of the resources with the query parameter name.
// A resource that the caller may not see is left out, like one that does not exist.
const ClientsPath = "/planes/radius/local/providers/System.Resources/clients"

// ClientList says what depends on some resources.
type ClientList struct {
	Value []ResourceClients `json:"value"`
	// Partial is true if the caller may not see the whole graph, so that other teams may have further clients.
	Partial bool `json:"partial,omitempty"`
	// Skipped says what the lists lack, and why.
	Skipped []string `json:"skipped,omitempty"`
}

// ResourceClients is a resource or a workload with its clients, the nearest first, and then with those that only may be clients.
type ResourceClients struct {
	ResourceOutline
	// Outline is as in a [TopologyNode].
	Outline bool `json:"outline,omitempty"`
	// Backups is set for an outline, as in a [TopologyNode].
	Backups *BackupStatus `json:"backups,omitempty"`
	Clients []Client      `json:"clients,omitempty"`
}

// ResourceOutline has the names, the team and the health of a resource or a workload. The fields are as in a [TopologyNode].
type ResourceOutline struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	Type        string `json:"type"`
	Team        string `json:"team,omitempty"`
	Application string `json:"application,omitempty"`
	Environment string `json:"environment,omitempty"`
	Cluster     string `json:"cluster,omitempty"`
	Namespace   string `json:"namespace,omitempty"`
	Owner       string `json:"owner,omitempty"`
	// Health is the overall health.
	Health string `json:"health"`
}

// Client is a workload or a resource that uses another, directly or not.
type Client struct {
	ResourceOutline
	// Through is the id of the next client on the shortest path. It is empty for a direct client.
	Through string `json:"through,omitempty"`
	// Kind is that of the client's edge on that path, as in a [TopologyEdge].
	Kind string `json:"kind"`
	// Shared is set for a workload that only may be a client, because it has the address from shared settings. No path leads through it.
	Shared SharedSettings `json:"shared,omitzero"`
}
