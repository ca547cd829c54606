package arm

// EdgeFound is the kind of an edge that Radial has found by itself, from an address in the settings of an adopted workload. Such an
// edge only informs: it changes no health, and holds, grants and blocks nothing.
const EdgeFound = "Found"

// SharedSettings marks an address that a workload has only from a file or a ConfigMap whose addresses many workloads have too. Radial
// then knows only that some of those workloads use some of those targets. It is zero for an address of the workload's own.
//
// A view draws the edges with one ID once: from each of their workloads to one node for the settings, and from that to each of their
// targets. A workload has one edge to a target, and that is its own if it can be, so it may lack some edges of its shared settings.
type SharedSettings struct {
	// ID is opaque. It is equal for all edges of the same shared settings, and differs for any others in the installation.
	ID string `json:"id"`
	// Name is "file config.json" or "ConfigMap settings". It can differ between the workloads, and is empty for an outline.
	Name string `json:"name,omitempty"`
}

// IsZero reports whether an address is the workload's own.
func (s SharedSettings) IsZero() bool { return s == SharedSettings{} }

// FoundParameter is the query parameter that asks for the edges of the kind [EdgeFound], with the value true. It applies to
// [TopologyPath], to [GraphStreamPath], and to the graphs with health.
const FoundParameter = "found"

// AddressesPath is the path of the [AddressList] of the application or the resource in the query parameter id.
const AddressesPath = "/planes/radius/local/providers/System.Resources/addresses"

// AddressList says where the addresses in the settings of some adopted workloads lead, and at which addresses some resources are reached.
type AddressList struct {
	// Edges lead only to resources that the caller may read.
	Edges []FoundEdge `json:"edges"`
	// ExternalHosts has those of the workloads that the caller may inspect.
	ExternalHosts []ExternalHost `json:"externalHosts"`
	// Unresolved has the addresses within the cluster that lead to no resource that the caller may read, whether the target is hidden
	// or missing. Like ExternalHosts, it has those of the workloads that the caller may inspect, so no graph and no stream has them.
	Unresolved []UnresolvedAddress `json:"unresolved,omitempty"`
	// FindingOff has the ids of the workloads whose annotation radapp.io/find-connections turns the search for addresses off.
	FindingOff []string `json:"findingOff,omitempty"`
	// Incomplete says where the server could not look, so that the lists may lack entries.
	Incomplete []string `json:"incomplete,omitempty"`
	// EntryPoints has those of each resource that has any, by its id. UnreadEntryPoints says where the server could not look for them.
	EntryPoints       map[string][]EntryPoint `json:"entryPoints,omitempty"`
	UnreadEntryPoints []string                `json:"unreadEntryPoints,omitempty"`
	// WithoutGatewayAPI is true if a cluster of the resources has no routes, because the Gateway API is not installed in it.
	WithoutGatewayAPI bool `json:"withoutGatewayApi,omitempty"`
}

// EntryPoint is an object through which traffic from outside the cluster reaches a resource of the same namespace.
type EntryPoint struct {
	// Kind is Ingress, HTTPRoute, GRPCRoute, or Service for one of the type LoadBalancer.
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	// Addresses are those of the object that lead to this resource: URLs without paths, or else hosts with an optional port.
	Addresses []string `json:"addresses,omitempty"`
}

// FoundEdge is an edge of the kind [EdgeFound] between the resources with the ids From and To.
type FoundEdge struct {
	From string `json:"from"`
	To   string `json:"to"`
	// FoundIn says where the address is, as in "variable DB_HOST from ConfigMap settings".
	FoundIn string         `json:"foundIn"`
	Shared  SharedSettings `json:"shared,omitzero"`
}

// ExternalHost is an address outside the cluster.
type ExternalHost struct {
	// From is the id of the resource whose workload has the address.
	From string `json:"from"`
	Host string `json:"host"`
	// Port is 0 if the address has none.
	Port    int            `json:"port,omitempty"`
	FoundIn string         `json:"foundIn"`
	Shared  SharedSettings `json:"shared,omitzero"`
}

// UnresolvedAddress is an address without a target that the caller may read. It only repeats what the workload's settings say.
type UnresolvedAddress struct {
	// From is the id of the resource whose workload has the address.
	From string `json:"from"`
	// Host is as in "pg.data.svc.cluster.local". For an annotation radapp.io/uses-, it is the value, as in "workload:data/pg".
	Host string `json:"host"`
	// Port is 0 if the address has none.
	Port    int            `json:"port,omitempty"`
	FoundIn string         `json:"foundIn"`
	Shared  SharedSettings `json:"shared,omitzero"`
}
