package core

import (
	"cmp"
	"slices"
	"strings"
)

// Namespace identifies a namespace in a cluster. Objects in the same namespace may use each other's resources.
type Namespace struct {
	// Cluster is the cluster's name; "" is [LocalCluster].
	Cluster string
	// Name is the namespace's name; "" means any namespace of the cluster.
	Name string
}

// ParseNamespace parses "<cluster>/<namespace>", or "<namespace>" for the local cluster.
func ParseNamespace(text string) (Namespace, error) {
	cluster, name, ok := strings.Cut(text, "/")
	if !ok {
		cluster, name = LocalCluster, text
	}
	if cluster == "" || name == "" || strings.ContainsAny(name, "/: \t") || strings.ContainsAny(cluster, ": \t") {
		return Namespace{}, Errorf(CodeInvalidContent, "%q is not a valid namespace: use <namespace> or <cluster>/<namespace>", text)
	}
	return Namespace{cluster, name}, nil
}

// String formats the namespace in the syntax of [ParseNamespace].
func (n Namespace) String() string {
	if n.IsLocal() {
		return n.Name
	}
	return n.Cluster + "/" + n.Name
}

// IsLocal reports whether the namespace is in the local cluster.
func (n Namespace) IsLocal() bool { return SameCluster(n.Cluster, LocalCluster) }

// IsZero reports whether n is the zero value.
func (n Namespace) IsZero() bool { return n == Namespace{} }

// Contains reports whether other is the same namespace. If n has no name, it contains every namespace of its
// cluster.
func (n Namespace) Contains(other Namespace) bool {
	return SameCluster(n.Cluster, other.Cluster) && (n.Name == "" || n.Name == other.Name)
}

// AllowedBy reports whether one of the entries of an environment's allowedNamespaces matches n. "*" matches the namespaces of all
// clusters. Any other entry is for one cluster, and is a prefix if it ends with "*".
func (n Namespace) AllowedBy(entries []string) bool {
	return slices.ContainsFunc(entries, func(entry string) bool {
		listed, err := ParseNamespace(entry)
		if err != nil || !SameCluster(listed.Cluster, n.Cluster) {
			return entry == "*"
		}
		if prefix, ok := strings.CutSuffix(listed.Name, "*"); ok {
			return strings.HasPrefix(n.Name, prefix)
		}
		return listed.Name == n.Name
	})
}

// SameCluster reports whether two names refer to the same cluster. An empty name means [LocalCluster].
func SameCluster(a, b string) bool {
	if a == "" {
		a = LocalCluster
	}
	if b == "" {
		b = LocalCluster
	}
	return strings.EqualFold(a, b)
}

// ClusterFor decides the cluster in which something is made for a Recipe, a template or a team. The requester's own cluster comes first,
// because its workloads must reach the result. Then come that of the environment and that of the server. Each may be empty.
func ClusterFor(requester, environment, server string) string {
	return cmp.Or(requester, environment, server, LocalCluster)
}

// ClusterNamespace returns the cluster and namespace of the owner.
func (o Owner) ClusterNamespace() Namespace { return Namespace{o.Cluster, o.Namespace} }

// TagAllowedNamespaces lists the other namespaces in the owner's cluster whose workloads may connect to the resource,
// separated by commas, or is "*" for all of them.
//
//radial:tag on resources of Recipes; by the controller
const TagAllowedNamespaces = "radapp.io/allowed-namespaces"

// AllowsNamespace reports whether objects in n may use the resource, because its owner is in n or
// [TagAllowedNamespaces] lists n. It returns false for resources created through the API, which have no owner.
func (r Resource) AllowsNamespace(n Namespace) bool {
	if r.Owner.IsZero() {
		return false
	}
	if n.Contains(r.Owner.ClusterNamespace()) {
		return true
	}
	if !SameCluster(n.Cluster, r.Owner.Cluster) {
		return false
	}
	allowed := strings.Split(r.Tags[TagAllowedNamespaces], ",")
	return slices.ContainsFunc(allowed, func(e string) bool { return e == "*" || e != "" && e == n.Name })
}
