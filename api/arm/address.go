package arm

// EdgeFound is the kind of an edge that Radial has found by itself, from an address in the settings of an adopted workload. Such an
// edge only informs: it changes no health, and holds, grants and blocks nothing.
const EdgeFound = "Found"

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
	// Incomplete says where the server could not look, so that both lists may lack entries.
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
	FoundIn string `json:"foundIn"`
}

// ExternalHost is an address outside the cluster.
type ExternalHost struct {
	// From is the id of the resource whose workload has the address.
	From string `json:"from"`
	Host string `json:"host"`
	// Port is 0 if the address has none.
	Port    int    `json:"port,omitempty"`
	FoundIn string `json:"foundIn"`
}
