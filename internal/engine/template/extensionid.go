package template

import (
	"strings"

	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// parseID parses the ID of one of the import's resources. Errors point at n.
func (x *Extension) parseID(n *node, text string) (extensionid.ID, error) {
	id, err := extensionid.Parse(text)
	if err != nil {
		return id, n.errorf("%v", err)
	}
	if !strings.EqualFold(id.Provider, x.Provider) {
		return id, n.errorf("the ID belongs to provider %s, but import %q uses provider %s", id.Provider, x.Alias, x.Provider)
	}
	return id, nil
}

// ExtensionID returns the ID of an extension resource. If rt is nil, it uses only the values known before the
// deployment, and known is false if those are not enough. An explicit ID in the template must match the one
// derived from the body.
func (p *Expansion) ExtensionID(r *Resource, rt Runtime) (id extensionid.ID, known bool, err error) {
	return p.ExtensionIDIn(r, rt, p.options.Namespace)
}

// ExtensionIDIn is like [Expansion.ExtensionID] with a default namespace, that of the scope's target, for when
// neither the body nor the import sets one.
func (p *Expansion) ExtensionIDIn(r *Resource, rt Runtime, namespace string) (id extensionid.ID, known bool, err error) {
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
) (id extensionid.ID, known bool, props map[string]any, unknown []string, err error) {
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
	if !complete && r.Extension.isUnknown("/namespace") && jsonvalue.Lookup(asMap(jsonvalue.Lookup(props, "metadata")), "namespace") == nil {
		return id, false, props, unknown, nil
	}
	id, err = p.computeExtensionID(r, config, props, namespace)
	return id, err == nil, props, unknown, p.secrets.Error(err)
}

func asMap(v any) map[string]any {
	m, _ := v.(map[string]any)
	return m
}

func (p *Expansion) computeExtensionID(r *Resource, config, props map[string]any, namespace string) (extensionid.ID, error) {
	var explicit extensionid.ID
	if n := r.n.get("id"); n != nil {
		p.mu.Lock()
		text, err := (&evaluator{p: p, loops: r.loops}).staticString(n, "the id")
		p.mu.Unlock()
		if err != nil {
			return explicit, err
		}
		if explicit, err = extensionid.Parse(text); err != nil {
			return explicit, n.errorf("%v", err)
		}
		// The explicit ID may be the only source of the namespace.
		if ns := explicit.Get(extensionid.KeyNamespace); ns != "" && namespace == "" {
			namespace = ns
		}
	}
	id, err := extensionid.New(r.Extension.Provider, r.Type, config, props, namespace)
	if err != nil {
		return id, r.Errorf("%s: %v", r.Symbol, err)
	}
	if !strings.EqualFold(id.Provider, "Kubernetes") && id.Parts[len(id.Parts)-1].Key == extensionid.KeyType {
		// Nothing in the body distinguishes the resource from others of its type.
		id.Parts = append(id.Parts, extensionid.Part{Key: "symbol", Value: r.Symbol})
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

func cutFold(text, prefix string) (string, bool) {
	if len(text) < len(prefix) || !strings.EqualFold(text[:len(prefix)], prefix) {
		return "", false
	}
	return text[len(prefix):], true
}
