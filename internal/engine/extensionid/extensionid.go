// Package extensionid has the IDs under which deployments and stacks report the resources of extensions.
package extensionid

import (
	"cmp"
	"net/url"
	"slices"
	"sort"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// ID is the ID of an extension resource:
//
//	/planes/Kubernetes/import.namespace/default/type/apps%2FDeployment/properties.metadata.name/web
//
// Keys are dotted paths into the request to the extension, and values are
// percent-encoded. The ID depends only on the import's configuration and the resource's
// body, so it is known before the extension is called. It excludes the API version, so
// it does not change when an object moves from apps/v1beta1 to apps/v1.
type ID struct {
	Provider string
	Parts    []Part
}

// Part is one key of an ID with its value.
type Part struct{ Key, Value string }

// These are the well-known keys of an [ID].
const (
	KeyNamespace = "import.namespace"
	KeyType      = "type"
	KeyName      = "properties.metadata.name"
)

// Parse parses the output of [ID.String].
func Parse(text string) (ID, error) {
	invalid := func(reason string) (ID, error) {
		return ID{}, core.Errorf(core.CodeInvalidTemplate,
			"invalid extension resource ID %q: %s (expected /planes/<Provider>/<key>/<value>/…)", text, reason)
	}
	rest, ok := cutPlanes(text)
	if !ok {
		return invalid("it must start with /planes/")
	}
	segments := strings.Split(rest, "/")
	if len(segments) < 3 || len(segments)%2 == 0 {
		return invalid("the provider must be followed by key/value pairs")
	}
	for i, s := range segments {
		plain, ok := Unescape(s)
		if !ok || plain == "" {
			return invalid("it has a segment that is empty or not percent-encoded")
		}
		segments[i] = plain
	}
	id := ID{Provider: segments[0]}
	seen := map[string]bool{}
	for i := 1; i < len(segments); i += 2 {
		key := strings.ToLower(segments[i])
		if seen[key] {
			return invalid("the key " + segments[i] + " appears twice")
		}
		seen[key] = true
		id.Parts = append(id.Parts, Part{segments[i], segments[i+1]})
	}
	if id.Get(KeyType) == "" {
		return invalid("it has no type")
	}
	return id, nil
}

// String returns the ID in its original case.
func (id ID) String() string {
	var b strings.Builder
	b.WriteString("/planes/" + Escape(id.Provider))
	for _, p := range id.Parts {
		b.WriteString("/" + Escape(p.Key) + "/" + Escape(p.Value))
	}
	return b.String()
}

// Get returns the value of a key, or "" if the ID has no such key.
func (id ID) Get(key string) string {
	for _, p := range id.Parts {
		if strings.EqualFold(p.Key, key) {
			return p.Value
		}
	}
	return ""
}

// Key returns the normalized form for comparing and indexing IDs. The provider, keys and type are
// case-insensitive, names are case-sensitive, and the order of keys is ignored.
func (id ID) Key() string {
	c := ID{Provider: strings.ToLower(id.Provider)}
	for _, p := range id.Parts {
		p.Key = strings.ToLower(p.Key)
		if p.Key == KeyType {
			p.Value = strings.ToLower(p.Value)
		}
		c.Parts = append(c.Parts, p)
	}
	sort.Slice(c.Parts, func(i, j int) bool { return c.Parts[i].Key < c.Parts[j].Key })
	return c.String()
}

// Key returns the [ID.Key] of an ID string; ok is false if the ID is invalid. A stack
// compares thousands of IDs many times, so IDs in the canonical form of String (nearly all) take a fast path
// that avoids parsing and re-encoding.
func Key(text string) (key string, ok bool) {
	if key, ok = canonicalKey(text); ok {
		return key, true
	}
	id, err := Parse(text)
	if err != nil {
		return "", false
	}
	return id.Key(), true
}

// canonicalKey returns the key of an ID that is in the canonical form of String and has ASCII keys. ok is false
// for any other string, even a valid ID.
func canonicalKey(text string) (key string, ok bool) {
	rest, ok := cutPlanes(text)
	if !ok {
		return "", false
	}
	provider, rest, ok := strings.Cut(rest, "/")
	if !ok || !isCanonicalSegment(provider, false) {
		return "", false
	}
	type pair struct{ key, value string }
	var buf [8]pair
	pairs := buf[:0]
	typed := false
	for rest != "" {
		var p pair
		if p.key, rest, ok = strings.Cut(rest, "/"); !ok || !isCanonicalSegment(p.key, false) || strings.IndexByte(p.key, '%') >= 0 {
			return "", false
		}
		var more bool
		if p.value, rest, more = strings.Cut(rest, "/"); more && rest == "" {
			return "", false // The ID has a trailing slash.
		}
		p.key = strings.ToLower(p.key)
		if !isCanonicalSegment(p.value, p.key != KeyType) {
			return "", false
		}
		if p.key == KeyType {
			p.value, typed = lowerSegment(p.value), true
		}
		at := len(pairs)
		for at > 0 && pairs[at-1].key >= p.key {
			at--
		}
		if at < len(pairs) && pairs[at].key == p.key {
			return "", false
		}
		pairs = slices.Insert(pairs, at, p)
	}
	if !typed {
		return "", false
	}
	var b strings.Builder
	b.Grow(len(text))
	b.WriteString("/planes/")
	b.WriteString(lowerSegment(provider))
	for _, p := range pairs {
		b.WriteByte('/')
		b.WriteString(p.key)
		b.WriteByte('/')
		b.WriteString(p.value)
	}
	return b.String(), true
}

// isCanonicalSegment reports whether s is not empty and is encoded as Escape would encode it. Escapes of
// non-ASCII bytes are accepted only with allowNonASCII.
func isCanonicalSegment(s string, allowNonASCII bool) bool {
	for i := 0; i < len(s); i++ {
		c := s[i]
		if IsUnreserved(c) {
			continue
		}
		if c != '%' || i+2 >= len(s) {
			return false
		}
		high, low := strings.IndexByte(upperHex, s[i+1]), strings.IndexByte(upperHex, s[i+2])
		if high < 0 || low < 0 || IsUnreserved(byte(high<<4|low)) || (high > 7 && !allowNonASCII) {
			return false
		}
		i += 2
	}
	return s != ""
}

// lowerSegment converts a canonical ASCII segment to lower case. Its escapes never encode letters and are left
// unchanged.
func lowerSegment(s string) string {
	if strings.IndexByte(s, '%') < 0 {
		return strings.ToLower(s)
	}
	b := []byte(s)
	for i := 0; i < len(b); i++ {
		switch c := b[i]; {
		case c == '%':
			i += 2
		case c >= 'A' && c <= 'Z':
			b[i] = c + 'a' - 'A'
		}
	}
	return string(b)
}

// Equal reports whether two IDs name the same resource of one target.
func (id ID) Equal(other ID) bool { return id.Key() == other.Key() }

// clusterScoped holds the built-in Kubernetes kinds that have no namespace. The ID of a cluster-scoped custom
// kind includes the namespace of its import. That is harmless: the ID is stable, and the target ignores the
// namespace.
var clusterScoped = map[string]bool{}

func init() {
	for _, kind := range strings.Fields(`core/Namespace core/Node core/PersistentVolume core/ComponentStatus
		rbac.authorization.k8s.io/ClusterRole rbac.authorization.k8s.io/ClusterRoleBinding
		apiextensions.k8s.io/CustomResourceDefinition apiregistration.k8s.io/APIService
		storage.k8s.io/StorageClass storage.k8s.io/CSIDriver storage.k8s.io/CSINode
		storage.k8s.io/VolumeAttachment storage.k8s.io/VolumeAttributesClass
		scheduling.k8s.io/PriorityClass node.k8s.io/RuntimeClass networking.k8s.io/IngressClass
		networking.k8s.io/IPAddress networking.k8s.io/ServiceCIDR
		admissionregistration.k8s.io/ValidatingWebhookConfiguration admissionregistration.k8s.io/MutatingWebhookConfiguration
		admissionregistration.k8s.io/ValidatingAdmissionPolicy admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding
		admissionregistration.k8s.io/MutatingAdmissionPolicy admissionregistration.k8s.io/MutatingAdmissionPolicyBinding
		flowcontrol.apiserver.k8s.io/FlowSchema flowcontrol.apiserver.k8s.io/PriorityLevelConfiguration
		certificates.k8s.io/CertificateSigningRequest certificates.k8s.io/ClusterTrustBundle
		authentication.k8s.io/TokenReview authentication.k8s.io/SelfSubjectReview authorization.k8s.io/SubjectAccessReview
		authorization.k8s.io/SelfSubjectAccessReview authorization.k8s.io/SelfSubjectRulesReview
		resource.k8s.io/DeviceClass resource.k8s.io/ResourceSlice internal.apiserver.k8s.io/StorageVersion
		storagemigration.k8s.io/StorageVersionMigration`) {
		clusterScoped[strings.ToLower(kind)] = true
	}
}

// builtinGroup reports whether a type belongs to a built-in Kubernetes API group, for which clusterScoped is
// complete.
func builtinGroup(typ string) bool {
	group, _, ok := strings.Cut(strings.ToLower(typ), "/")
	if !ok {
		return true // Core kinds are written as core/Kind or Kind.
	}
	switch group {
	case "core", "apps", "batch", "autoscaling", "policy", "extensions":
		return true
	}
	return strings.HasSuffix(group, ".k8s.io") && !strings.Contains(group, "x-k8s") && clusterScopedGroup(group)
}

func clusterScopedGroup(group string) bool {
	for kind := range clusterScoped {
		if strings.HasPrefix(kind, group+"/") {
			return true
		}
	}
	switch group {
	case "coordination.k8s.io", "discovery.k8s.io", "events.k8s.io":
		return true
	}
	return false
}

// KubernetesType qualifies a bare kind with the core group, as in core/Service.
func KubernetesType(typ string) string {
	if !strings.Contains(typ, "/") {
		return "core/" + typ
	}
	return typ
}

// New builds the ID of a resource from its import's configuration and its body. namespace is the
// default if neither sets one. It returns an error if a Kubernetes object lacks a name or a required namespace.
func New(provider, typ string, config, body map[string]any, namespace string) (ID, error) {
	if !strings.EqualFold(provider, "Kubernetes") {
		return genericID(provider, typ, config, body), nil
	}
	typ = KubernetesType(typ)
	meta, _ := jsonvalue.Lookup(body, "metadata").(map[string]any)
	name, _ := jsonvalue.Lookup(meta, "name").(string)
	if name == "" {
		return ID{}, core.Errorf(core.CodeInvalidTemplate, "a Kubernetes object must have a name: set metadata.name in its properties")
	}
	id := ID{Provider: provider}
	if !clusterScoped[strings.ToLower(typ)] {
		ns, _ := jsonvalue.Lookup(meta, "namespace").(string)
		if ns == "" {
			ns, _ = jsonvalue.Lookup(config, "namespace").(string)
		}
		ns = cmp.Or(ns, namespace)
		if ns == "" && builtinGroup(typ) {
			return ID{}, core.Errorf(core.CodeInvalidTemplate,
				"%s %q has no namespace: set metadata.namespace in its properties, or config.namespace in the import", typ, name)
		}
		if ns != "" {
			id.Parts = append(id.Parts, Part{KeyNamespace, ns})
		}
	}
	id.Parts = append(id.Parts, Part{KeyType, typ}, Part{KeyName, name})
	return id, nil
}

// genericID builds the ID of a non-Kubernetes resource from its type and the common identifying fields in its
// body.
func genericID(provider, typ string, config, body map[string]any) ID {
	id := ID{Provider: provider}
	if ns, ok := jsonvalue.Lookup(config, "namespace").(string); ok && ns != "" {
		id.Parts = append(id.Parts, Part{KeyNamespace, ns})
	}
	id.Parts = append(id.Parts, Part{KeyType, typ})
	meta, _ := jsonvalue.Lookup(body, "metadata").(map[string]any)
	for _, c := range []struct {
		key string
		v   any
	}{
		{"properties.metadata.namespace", jsonvalue.Lookup(meta, "namespace")}, {KeyName, jsonvalue.Lookup(meta, "name")},
		{"properties.namespace", jsonvalue.Lookup(body, "namespace")},
		{"properties.name", jsonvalue.Lookup(body, "name")}, {"properties.uniqueName", jsonvalue.Lookup(body, "uniqueName")},
		{"properties.id", jsonvalue.Lookup(body, "id")},
	} {
		if text, ok := c.v.(string); ok && text != "" {
			id.Parts = append(id.Parts, Part{c.key, text})
		}
	}
	return id
}

// cutPlanes returns an ID without its first segment, and whether that is "planes" in any case.
func cutPlanes(text string) (string, bool) {
	const prefix = "/planes/"
	if len(text) < len(prefix) || !strings.EqualFold(text[:len(prefix)], prefix) {
		return "", false
	}
	return text[len(prefix):], true
}

// Escape escapes everything but letters, digits and - . _ ~.
func Escape(s string) string {
	var b strings.Builder
	b.Grow(len(s))
	for i := range len(s) {
		if c := s[i]; IsUnreserved(c) {
			b.WriteByte(c)
		} else {
			b.Write([]byte{'%', upperHex[c>>4], upperHex[c&15]})
		}
	}
	return b.String()
}

const upperHex = "0123456789ABCDEF"

// IsUnreserved reports whether a byte needs no escaping in a URI.
func IsUnreserved(c byte) bool {
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_' || c == '~'
}

// Unescape undoes Escape.
func Unescape(s string) (string, bool) {
	v, err := url.PathUnescape(s)
	return v, err == nil
}
