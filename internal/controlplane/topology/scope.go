package topology

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// scope identifies the objects of one watch. Its fields are in lower case. The group of the core kinds is empty, and
// so is the namespace of a kind that has none.
type scope struct {
	cluster, group, kind, namespace string
	// across is true for a watch of all namespaces, whose own namespace is empty.
	across bool
}

// ownerKinds are the kinds that can own a resource.
var ownerKinds = func() (all []scope) {
	for _, k := range workload.Kinds {
		all = append(all, scope{group: k.Group, kind: k.Singular()})
	}
	return append(all, scope{group: "radapp.io", kind: "recipe"})
}()

// ownerScopes returns the scopes of the owners in a namespace, or across the cluster if that is empty.
func ownerScopes(cluster, namespace string) []scope {
	scopes := slices.Clone(ownerKinds)
	for i := range scopes {
		scopes[i].cluster, scopes[i].namespace, scopes[i].across = cluster, namespace, namespace == ""
	}
	return scopes
}

// scopeOf returns the scope of an object. It returns false if id cannot be that of a Kubernetes object.
func scopeOf(id core.ID) (s scope, ok bool) {
	if !strings.EqualFold(id.Plane.Type, "kubernetes") || !id.IsResource() || len(id.Types) != 1 || len(id.Scopes) > 1 {
		return s, false
	}
	s = scope{cluster: strings.ToLower(id.Plane.Name), group: id.APIGroup(), kind: strings.ToLower(id.Types[0].Type)}
	ok = (s.group == "" || isName(s.group)) && isName(s.kind)
	if len(id.Scopes) == 0 {
		return s, ok
	}
	s.namespace = strings.ToLower(id.Scopes[0].Name)
	return s, ok && strings.EqualFold(id.Scopes[0].Type, "namespaces") && isName(s.namespace)
}

// isName reports whether text is safe as a segment of a request's path. Unlike the complete check of a DNS name, it
// is cheap enough for every node.
func isName(text string) bool {
	invalid := func(c rune) bool { return (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' && c != '.' }
	return text != "" && text[0] != '.' && len(text) <= validation.DNS1123SubdomainMaxLength && !strings.ContainsFunc(text, invalid)
}

func (s scope) isOwners() bool {
	return slices.Contains(ownerKinds, scope{group: s.group, kind: s.kind})
}
func (s scope) isRecipes() bool { return s.group == "radapp.io" && s.kind == "recipe" }
func (s scope) isSecrets() bool { return s.group == "" && s.kind == "secret" }
func (s scope) isPods() bool    { return s.group == "" && s.kind == "pod" }
func (s scope) isEvents() bool  { return s.group == "" && s.kind == "event" }

// hasPods reports whether the objects control pods.
func (s scope) hasPods() bool {
	k := workload.KindOf(s.group, s.kind)
	return k != nil && k.HasPods()
}

func (s scope) pods() scope { return scope{cluster: s.cluster, kind: "pod", namespace: s.namespace} }
func (s scope) events() scope {
	return scope{cluster: s.cluster, kind: "event", namespace: s.namespace}
}

func (s scope) acrossCluster() scope {
	s.namespace, s.across = "", true
	return s
}

func (s scope) in(namespace string) scope {
	s.namespace, s.across = namespace, false
	return s
}

// keyOf returns the key of one of the scope's objects.
func (s scope) keyOf(namespace, name string) string {
	return core.KubernetesID(s.cluster, cmp.Or(s.namespace, namespace), s.group, s.kind, name).Key()
}
