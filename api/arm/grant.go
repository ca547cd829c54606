package arm

// The kinds of a [Grant] and of a [WorkloadIdentity].
const (
	// GrantAzure is a role assignment for a user-assigned managed identity.
	GrantAzure = "azure"
	// GrantProvider is a request to the installation's cloud provider. Its role is the kind of the request.
	GrantProvider = "provider"
)

// Grant is a role that the workloads which connect to a resource need. A recipe states it, and the resource lists it in
// properties.status.grants.
type Grant struct {
	Kind string `json:"kind"`
	// Role is the name or the ID of a role.
	Role string `json:"role"`
	// Scope is the ID or the ARN of the cloud resource on which the role applies. It is empty for [GrantProvider].
	Scope string `json:"scope,omitempty"`
}

// WorkloadIdentity is the cloud identity of a container or an adopted workload, in properties.status.identity. The identity,
// its federated credential and its role assignments are also among the container's output resources.
type WorkloadIdentity struct {
	Kind string `json:"kind"`
	// ID is the ID of the managed identity (/subscriptions/…), or the name that the provider gave the identity.
	ID string `json:"id"`
	// Output is the entry of the identity, or of the request for it, among the container's output resources.
	Output string `json:"output,omitempty"`
	// Cluster, Namespace and ServiceAccount name the account whose pods can sign in as the identity.
	Cluster        string `json:"cluster"`
	Namespace      string `json:"namespace"`
	ServiceAccount string `json:"serviceAccount"`
	// ClientID and PrincipalID identify a managed identity in Microsoft Entra. Neither is a secret.
	ClientID    string `json:"clientId,omitempty"`
	PrincipalID string `json:"principalId,omitempty"`
	// Annotations bind the ServiceAccount to the identity.
	Annotations map[string]string `json:"annotations,omitempty"`
	// Grants lists the roles that the identity has, sorted by connection.
	Grants []ConnectionGrant `json:"grants,omitempty"`
}

// ConnectionGrant is a role that a workload has because of one of its connections.
type ConnectionGrant struct {
	// Connection is the name of the connection, and Source the ID of the resource to which it leads.
	Connection string `json:"connection"`
	Source     string `json:"source"`
	// Role and Scope are as in [Grant].
	Role  string `json:"role"`
	Scope string `json:"scope,omitempty"`
	// Output is the entry of the role assignment, or of the request, among the container's output resources.
	Output string `json:"output"`
}

// AllowedRole is an entry of an environment's properties.allowedRoles: a role that connections may ask for.
type AllowedRole struct {
	// Role is the name or the ID of a role, as connections and recipes must spell it, in any case.
	Role string `json:"role"`
	// Scope is a subscription, a resource group or a resource in Azure, and allows the role on every resource in it. In another
	// cloud, it is one resource. Without it, the role is allowed only on what the recipe of the connected resource has created.
	Scope string `json:"scope,omitempty"`
}

// The codes with which the operation of a container fails because of a grant.
const (
	// CodeGrantRefused means that the environment does not allow a role, or lacks a setting that grants need.
	CodeGrantRefused = "GrantRefused"
	// CodeGrantFailed means that the cloud or the provider did not create the identity or a role.
	CodeGrantFailed = "GrantFailed"
)
