package arm

import "time"

// ClustersPath is the path of the registered member clusters.
const ClustersPath = "/planes/radius/local/providers/System.Resources/clusters"

// Cluster is a registered member cluster.
type Cluster struct {
	Name string `json:"name"`
	// State is Pending or Expired until the cluster joins, and then Connected or Disconnected.
	State string `json:"state"`
	// Fingerprint is the UID of the cluster's namespace kube-system.
	Fingerprint string `json:"fingerprint,omitempty"`
	// Version is the version of the cluster's controller.
	Version  string     `json:"version,omitempty"`
	LastSeen *time.Time `json:"lastSeen,omitempty"`
	// CredentialIssued is when the join token or the current credential was created.
	CredentialIssued time.Time `json:"credentialIssued"`
	// JoinToken and CABundle are set only in the response to a registration. CABundle is PEM, and is empty unless
	// the server issues its own certificates.
	JoinToken string `json:"joinToken,omitempty"`
	CABundle  string `json:"caBundle,omitempty"`
	// Chart is set only in that response, and only if the server was installed from a release. It is the published chart with
	// its version as the tag.
	Chart string `json:"chart,omitempty"`
}

// ClusterHeartbeat is the periodic request of a member cluster's controller.
type ClusterHeartbeat struct {
	Version string `json:"version"`
	// Session identifies the controller process. Continued is true if one of its heartbeats has succeeded.
	Session   string `json:"session"`
	Continued bool   `json:"continued,omitempty"`
	// NextHash, if set, is the hexadecimal SHA-256 of the secret that replaces the one in the request's token.
	NextHash string `json:"nextHash,omitempty"`
}

// ClusterHeartbeatResult is the response to a [ClusterHeartbeat].
type ClusterHeartbeatResult struct {
	// Renew asks the controller to replace its credential.
	Renew    bool   `json:"renew,omitempty"`
	CABundle string `json:"caBundle,omitempty"`
}

// ClusterNamespaces lists the namespaces of a member cluster that the control plane needs access to.
type ClusterNamespaces struct {
	// Named are the namespaces that environments name. Wildcard is true if an environment allows all of them.
	Named    []string `json:"named"`
	Wildcard bool     `json:"wildcard,omitempty"`
	// InUse are the namespaces with objects of resources or stacks. They are listed only with ?inUse=true.
	InUse []string `json:"inUse,omitempty"`
}

// ClusterTokenPrefix begins the bearer token of a member cluster. NAME.FINGERPRINT.SECRET follows it.
const ClusterTokenPrefix = "radial-cluster."
