package core

import (
	"slices"
	"strings"
)

// Namespace is a namespace of a cluster. Objects of equal namespaces may use each
// other's resources.
type Namespace struct {
	// Cluster is the cluster's name; "" is [LocalCluster].
	Cluster string
	// Name is the namespace's name; "" means any namespace of the cluster.
	Name string
}

// ParseNamespace reads "<namespace>", which is one of the local cluster, or
// "<cluster>/<namespace>".
func ParseNamespace(text string) (Namespace, error) {
	cluster, name, ok := strings.Cut(text, "/")
	if !ok {
		cluster, name = LocalCluster, text
	}
	if cluster == "" || name == "" || strings.ContainsAny(name, "/: \t") || strings.ContainsAny(cluster, ": \t") {
		return Namespace{}, Errorf(CodeInvalidContent, "%q is not the name of a namespace: write <namespace> or <cluster>/<namespace>", text)
	}
	return Namespace{cluster, name}, nil
}

// String writes the namespace as [ParseNamespace] reads it.
func (n Namespace) String() string {
	if n.IsLocal() {
		return n.Name
	}
	return n.Cluster + "/" + n.Name
}

// IsLocal reports whether the namespace is in the local cluster.
func (n Namespace) IsLocal() bool { return SameCluster(n.Cluster, LocalCluster) }

// IsZero reports whether no namespace is named.
func (n Namespace) IsZero() bool { return n == Namespace{} }

// Contains reports whether other is the same namespace, or one of the cluster
// where n names none.
func (n Namespace) Contains(other Namespace) bool {
	return SameCluster(n.Cluster, other.Cluster) && (n.Name == "" || n.Name == other.Name)
}

// SameCluster compares two names of clusters; "" is [LocalCluster].
func SameCluster(a, b string) bool {
	if a == "" {
		a = LocalCluster
	}
	if b == "" {
		b = LocalCluster
	}
	return strings.EqualFold(a, b)
}

// In is the namespace of the object.
func (o Owner) In() Namespace { return Namespace{o.Cluster, o.Namespace} }

// TagAllowedNamespaces is the tag in which a resource that is owned by an object of
// a cluster lists the other namespaces of that cluster whose workloads may
// connect to it, separated by commas; "*" is every namespace.
const TagAllowedNamespaces = "radapp.io/allowed-namespaces"

// Admits reports whether objects of a namespace may use a resource: its owner is
// an object of the same namespace, or it allows this one. A
// resource that was made through the API admits nobody by itself.
func (r Resource) Admits(n Namespace) bool {
	if r.Owner.IsZero() {
		return false
	}
	if n.Contains(r.Owner.In()) {
		return true
	}
	if !SameCluster(n.Cluster, r.Owner.Cluster) {
		return false
	}
	allowed := strings.Split(r.Tags[TagAllowedNamespaces], ",")
	return slices.ContainsFunc(allowed, func(e string) bool { return e == "*" || e != "" && e == n.Name })
}
