package template

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// ExtensionID is the ID of an extension resource:
//
//	/planes/Kubernetes/import.namespace/default/type/apps%2FDeployment/properties.metadata.name/web
//
// Keys are dotted paths into the request to the extension, and values are
// percent-encoded. The ID depends only on the import's configuration and the resource's
// body, so it is known before the extension is called. It excludes the API version, so
// it does not change when an object moves from apps/v1beta1 to apps/v1.
type ExtensionID struct {
	Provider string
	Parts    []IDPart
}

// IDPart is one key of an ID with its value.
type IDPart struct{ Key, Value string }

// These are the well-known keys of an [ExtensionID].
const (
	KeyNamespace = "import.namespace"
	KeyType      = "type"
	KeyName      = "properties.metadata.name"
)

// ParseExtensionID parses the output of [ExtensionID.String].
func ParseExtensionID(text string) (ExtensionID, error) {
	invalid := func(reason string) (ExtensionID, error) {
		return ExtensionID{}, core.Errorf(core.CodeInvalidTemplate,
			"invalid extension resource ID %q: %s (expected /planes/<Provider>/<key>/<value>/…)", text, reason)
	}
	rest, ok := cutFold(text, "/planes/")
	if !ok {
		return invalid("it must start with /planes/")
	}
	segments := strings.Split(rest, "/")
	if len(segments) < 3 || len(segments)%2 == 0 {
		return invalid("the provider must be followed by key/value pairs")
	}
	for i, s := range segments {
		plain, ok := unescapeURI(s)
		if !ok || plain == "" {
			return invalid("it has a segment that is empty or not percent-encoded")
		}
		segments[i] = plain
	}
	id := ExtensionID{Provider: segments[0]}
	seen := map[string]bool{}
	for i := 1; i < len(segments); i += 2 {
		key := strings.ToLower(segments[i])
		if seen[key] {
			return invalid("the key " + segments[i] + " appears twice")
		}
		seen[key] = true
		id.Parts = append(id.Parts, IDPart{segments[i], segments[i+1]})
	}
	if id.Get(KeyType) == "" {
		return invalid("it has no type")
	}
	return id, nil
}

// parseID parses the ID of one of the import's resources. Errors point at n.
func (x *Extension) parseID(n *node, text string) (ExtensionID, error) {
	id, err := ParseExtensionID(text)
	if err != nil {
		return id, n.errorf("%v", err)
	}
	if !strings.EqualFold(id.Provider, x.Provider) {
		return id, n.errorf("the ID belongs to provider %s, but import %q uses provider %s", id.Provider, x.Alias, x.Provider)
	}
	return id, nil
}

func cutFold(text, prefix string) (string, bool) {
	if len(text) < len(prefix) || !strings.EqualFold(text[:len(prefix)], prefix) {
		return "", false
	}
	return text[len(prefix):], true
}

// String returns the ID in its original case.
func (id ExtensionID) String() string {
	var b strings.Builder
	b.WriteString("/planes/" + escapeURI(id.Provider))
	for _, p := range id.Parts {
		b.WriteString("/" + escapeURI(p.Key) + "/" + escapeURI(p.Value))
	}
	return b.String()
}

// Get returns the value of a key, or "" if the ID has no such key.
func (id ExtensionID) Get(key string) string {
	for _, p := range id.Parts {
		if strings.EqualFold(p.Key, key) {
			return p.Value
		}
	}
	return ""
}

// Key returns the normalized form for comparing and indexing IDs. The provider, keys and type are
// case-insensitive, names are case-sensitive, and the order of keys is ignored.
func (id ExtensionID) Key() string {
	c := ExtensionID{Provider: strings.ToLower(id.Provider)}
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

// ExtensionKey returns the [ExtensionID.Key] of an ID string; ok is false if the ID is invalid. A stack
// compares thousands of IDs many times, so IDs in the canonical form of String (nearly all) take a fast path
// that avoids parsing and re-encoding.
func ExtensionKey(text string) (key string, ok bool) {
	if key, ok = canonicalKey(text); ok {
		return key, true
	}
	id, err := ParseExtensionID(text)
	if err != nil {
		return "", false
	}
	return id.Key(), true
}

// canonicalKey returns the key of an ID that is in the canonical form of String and has ASCII keys. ok is false
// for any other string, even a valid ID.
func canonicalKey(text string) (key string, ok bool) {
	rest, ok := cutFold(text, "/planes/")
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

// isCanonicalSegment reports whether s is not empty and is encoded as escapeURI would encode it. Escapes of
// non-ASCII bytes are accepted only with allowNonASCII.
func isCanonicalSegment(s string, allowNonASCII bool) bool {
	for i := 0; i < len(s); i++ {
		c := s[i]
		if isUnreserved(c) {
			continue
		}
		if c != '%' || i+2 >= len(s) {
			return false
		}
		high, low := strings.IndexByte(upperHex, s[i+1]), strings.IndexByte(upperHex, s[i+2])
		if high < 0 || low < 0 || isUnreserved(byte(high<<4|low)) || high > 7 && !allowNonASCII {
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
func (id ExtensionID) Equal(other ExtensionID) bool { return id.Key() == other.Key() }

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

// kubernetesType qualifies a bare kind with the core group, as in core/Service.
func kubernetesType(typ string) string {
	if !strings.Contains(typ, "/") {
		return "core/" + typ
	}
	return typ
}

// NewExtensionID builds the ID of a resource from its import's configuration and its body. namespace is the
// default if neither sets one. It returns an error if a Kubernetes object lacks a name or a required namespace.
func NewExtensionID(provider, typ string, config, body map[string]any, namespace string) (ExtensionID, error) {
	if !strings.EqualFold(provider, "Kubernetes") {
		return genericID(provider, typ, config, body), nil
	}
	typ = kubernetesType(typ)
	meta, _ := lookup(body, "metadata").(map[string]any)
	name, _ := lookup(meta, "name").(string)
	if name == "" {
		return ExtensionID{}, core.Errorf(core.CodeInvalidTemplate, "a Kubernetes object must have a name: set metadata.name in its properties")
	}
	id := ExtensionID{Provider: provider}
	if !clusterScoped[strings.ToLower(typ)] {
		ns, _ := lookup(meta, "namespace").(string)
		if ns == "" {
			ns, _ = lookup(config, "namespace").(string)
		}
		ns = cmp.Or(ns, namespace)
		if ns == "" && builtinGroup(typ) {
			return ExtensionID{}, core.Errorf(core.CodeInvalidTemplate,
				"%s %q has no namespace: set metadata.namespace in its properties, or config.namespace in the import", typ, name)
		}
		if ns != "" {
			id.Parts = append(id.Parts, IDPart{KeyNamespace, ns})
		}
	}
	id.Parts = append(id.Parts, IDPart{KeyType, typ}, IDPart{KeyName, name})
	return id, nil
}

// genericID builds the ID of a non-Kubernetes resource from its type and the common identifying fields in its
// body.
func genericID(provider, typ string, config, body map[string]any) ExtensionID {
	id := ExtensionID{Provider: provider}
	if ns, ok := lookup(config, "namespace").(string); ok && ns != "" {
		id.Parts = append(id.Parts, IDPart{KeyNamespace, ns})
	}
	id.Parts = append(id.Parts, IDPart{KeyType, typ})
	meta, _ := lookup(body, "metadata").(map[string]any)
	for _, c := range []struct {
		key string
		v   any
	}{
		{"properties.metadata.namespace", lookup(meta, "namespace")}, {KeyName, lookup(meta, "name")},
		{"properties.namespace", lookup(body, "namespace")},
		{"properties.name", lookup(body, "name")}, {"properties.uniqueName", lookup(body, "uniqueName")}, {"properties.id", lookup(body, "id")},
	} {
		if text, ok := c.v.(string); ok && text != "" {
			id.Parts = append(id.Parts, IDPart{c.key, text})
		}
	}
	return id
}

// lookup returns the value of a key, ignoring case.
func lookup(m map[string]any, name string) any {
	if v, ok := m[name]; ok {
		return v
	}
	for k, v := range m {
		if strings.EqualFold(k, name) {
			return v
		}
	}
	return nil
}

// ExtensionID returns the ID of an extension resource. If rt is nil, it uses only the values known before the
// deployment, and known is false if those are not enough. An explicit ID in the template must match the one
// derived from the body.
func (p *Expansion) ExtensionID(r *Resource, rt Runtime) (id ExtensionID, known bool, err error) {
	return p.ExtensionIDIn(r, rt, p.options.Namespace)
}

// ExtensionIDIn is like [Expansion.ExtensionID] with a default namespace, that of the scope's target, for when
// neither the body nor the import sets one.
func (p *Expansion) ExtensionIDIn(r *Resource, rt Runtime, namespace string) (id ExtensionID, known bool, err error) {
	if rt == nil {
		id, known, _, _, err = p.KnownExtension(r, namespace)
		return id, known, err
	}
	if r.Extension == nil {
		return id, false, r.Errorf("%s does not belong to an import", r.Symbol)
	}
	config, err := p.Configuration(r.Extension, rt)
	if err != nil {
		return id, false, err
	}
	props, err := p.Properties(r, rt)
	if err != nil {
		return id, false, err
	}
	id, err = p.computeExtensionID(r, config, props, namespace)
	return id, err == nil, p.secrets.Error(err)
}

// KnownExtension returns the ID and the properties of an extension resource before the deployment, evaluating
// the properties only once. id is valid only if known is true; props and unknown are as for [Expansion.Known].
func (p *Expansion) KnownExtension(
	r *Resource, namespace string,
) (id ExtensionID, known bool, props map[string]any, unknown []string, err error) {
	if r.Extension == nil {
		return id, false, nil, nil, r.Errorf("%s does not belong to an import", r.Symbol)
	}
	if props, unknown, err = p.Known(r); err != nil {
		return id, false, nil, nil, err
	}
	for _, u := range unknown {
		switch u {
		case "", "/metadata", "/metadata/name", "/metadata/namespace", "/name", "/namespace", "/id":
			return id, false, props, unknown, nil
		}
	}
	config, complete := p.assumedConfig(r.Extension)
	if !complete && r.Extension.isUnknown("/namespace") && lookup(asMap(lookup(props, "metadata")), "namespace") == nil {
		return id, false, props, unknown, nil
	}
	id, err = p.computeExtensionID(r, config, props, namespace)
	return id, err == nil, props, unknown, p.secrets.Error(err)
}

func asMap(v any) map[string]any {
	m, _ := v.(map[string]any)
	return m
}

func (p *Expansion) computeExtensionID(r *Resource, config, props map[string]any, namespace string) (ExtensionID, error) {
	var explicit ExtensionID
	if n := r.n.get("id"); n != nil {
		p.mu.Lock()
		text, err := (&evaluator{p: p, loops: r.loops}).staticString(n, "the id")
		p.mu.Unlock()
		if err != nil {
			return explicit, err
		}
		if explicit, err = ParseExtensionID(text); err != nil {
			return explicit, n.errorf("%v", err)
		}
		// The explicit ID may be the only source of the namespace.
		if ns := explicit.Get(KeyNamespace); ns != "" && namespace == "" {
			namespace = ns
		}
	}
	id, err := NewExtensionID(r.Extension.Provider, r.Type, config, props, namespace)
	if err != nil {
		return id, r.Errorf("%s: %v", r.Symbol, err)
	}
	if !strings.EqualFold(id.Provider, "Kubernetes") && id.Parts[len(id.Parts)-1].Key == KeyType {
		// Nothing in the body distinguishes the resource from others of its type.
		id.Parts = append(id.Parts, IDPart{"symbol", r.Symbol})
	}
	if explicit.Provider != "" && !explicit.Equal(id) {
		return id, r.n.get("id").errorf("the ID does not match the resource's import and properties: expected %s", id)
	}
	for _, d := range p.Deleted {
		if d.Extension != nil && d.ID.Equal(id) && sameScope(d.Extension, r.Extension, config) {
			return id, r.Errorf("%s is also in deletedResources: a resource can be deployed or deleted, not both", id)
		}
	}
	return id, nil
}

// sameScope reports whether two imports are configured with the same target.
func sameScope(a, b *Extension, bConfig map[string]any) bool {
	if a == b {
		return true
	}
	sa, errA := a.Scope(a.Config)
	sb, errB := b.Scope(bConfig)
	switch {
	case errA != nil || errB != nil:
		return false
	case sa == nil || sb == nil:
		return sa == nil && sb == nil
	}
	return sa.Type == sb.Type && strings.EqualFold(sa.ID, sb.ID) && sa.KubeConfig == sb.KubeConfig && sa.Fingerprint == sb.Fingerprint &&
		strings.EqualFold(sa.CredentialType, sb.CredentialType)
}
