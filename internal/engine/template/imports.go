package template

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// importDecl is one entry of imports or extensions.
type importDecl struct {
	alias    string
	provider string
	version  string
	config   *node
	n        *node
	// declared is true if config declares each entry as {"type", "defaultValue"}, as extensions do. Imports
	// have plain values.
	declared bool
}

// native reports whether the import is one that compilers emit for ARM's own types. The control plane handles
// these resources itself.
func (d *importDecl) native() bool {
	return strings.EqualFold(d.provider, "AzureResourceManager") || strings.EqualFold(d.provider, "LocalNested")
}

func (t *Template) readImports(root *node) error {
	for _, section := range []string{"imports", "extensions"} {
		list := root.get(section)
		if list == nil {
			continue
		}
		if err := list.expectKind(section, kindObject); err != nil {
			return err
		}
		if !t.symbolic {
			return list.errorf(`%s need "languageVersion": "2.0" or later`, section)
		}
		for _, m := range list.fields {
			if err := m.expectKind("an import", kindObject); err != nil {
				return err
			}
			provider := cmp.Or(m.get("provider"), m.get("name"), m.get("type"))
			if provider == nil || provider.kind != kindString || provider.text == "" {
				return m.errorf("the import %q has no provider", m.key)
			}
			d := &importDecl{alias: m.key, provider: provider.text, config: m.get("config"), n: m}
			if v := m.get("version"); v != nil {
				if err := v.expectKind("version", kindString); err != nil {
					return err
				}
				d.version = v.text
			}
			if d.config != nil && d.config.kind == kindObject {
				d.declared = section == "extensions"
				for _, c := range d.config.fields {
					d.declared = d.declared && c.kind == kindObject
				}
			}
			key := strings.ToLower(m.key)
			if t.importIndex[key] != nil {
				return m.errorf("the alias %q appears twice", m.key)
			}
			t.importIndex[key] = d
			t.imports = append(t.imports, d)
		}
	}
	return nil
}

func (t *Template) importAliases() []string {
	return append(t.root.get("imports").keys(), t.root.get("extensions").keys()...)
}

// checkAlias rejects an alias that the template does not import.
func (t *Template) checkAlias(n *node) error {
	if err := n.expectKind("import", kindString); err != nil {
		return err
	}
	if t.importIndex[strings.ToLower(n.text)] != nil {
		return nil
	}
	names := t.importAliases()
	sort.Strings(names)
	return n.errorf("no import has the alias %q (%s)", n.text, listOr(names, "the template has none"))
}

// Extension is an import of the template with its configuration.
type Extension struct {
	// Alias, Provider (such as Kubernetes) and Version are as written in the template.
	Alias    string
	Provider string
	Version  string
	// Config is the part of the configuration that is known before the deployment. [Expansion.Configuration] returns
	// all of it.
	Config map[string]any
	// Unknown lists the JSON pointers of the values in Config that are not known yet.
	Unknown []string
	// Missing lists the declared entries that have no value.
	Missing []string
	// Secure lists the entries of Config that come from secure parameters.
	Secure []string

	d    *importDecl
	deps []*Resource
}

// Errorf returns an error located at the import, if a template declares it.
func (x *Extension) Errorf(format string, args ...any) *core.Error {
	if x.d == nil {
		return core.Errorf(core.CodeInvalidTemplate, format, args...)
	}
	return x.d.n.errorAt(x.d.n.col, format, args...)
}

// These are the values of [Scope.Type].
const (
	ScopeAzure     = extension.ScopeCloud
	ScopeUserOwned = extension.ScopeUserOwned
	ScopeRadial    = extension.ScopeRadial
)

// Scope is the evaluated scope of an import.
type Scope = extension.DeclaredScope

// Scope returns the scope in a configuration, or nil if there is none. config is the result of
// [Expansion.Configuration] or, before the deployment, x.Config. The scope's ID is empty if it is not known yet.
//
// The newer syntax {clusterType: "Managed", managedClusterId} is equivalent to {type: "AzureResourceManager",
// id}, and a non-empty kubeConfig (or kubeconfig) to {type: "UserOwned", kubeConfig}.
func (x *Extension) Scope(config map[string]any) (*Scope, error) {
	s := &Scope{}
	var err error
	read := func(m map[string]any, name, where string) string {
		for k, v := range m {
			if !strings.EqualFold(k, name) || v == nil {
				continue
			}
			text, ok := v.(string)
			if !ok && err == nil {
				err = x.configErrorf(name, "%s of the import %q must be a string, got %s", where, x.Alias, typeName(v))
			}
			return text
		}
		return ""
	}
	s.CredentialType = read(config, "credentialType", "credentialType")
	switch {
	case s.CredentialType == "", strings.EqualFold(s.CredentialType, "Admin"), strings.EqualFold(s.CredentialType, "User"):
	default:
		return nil, x.configErrorf("credentialType", "credentialType of the import %q must be Admin or User", x.Alias)
	}
	if given := jsonvalue.Lookup(config, "scope"); given != nil {
		m, ok := given.(map[string]any)
		if !ok {
			return nil, x.configErrorf("scope", "the scope of the import %q must be an object with type, got %s", x.Alias, typeName(given))
		}
		scopeErr := x.readScope(s, m, read)
		if err := cmp.Or(err, scopeErr); err != nil {
			return nil, err
		}
		return s, nil
	}
	switch kind := read(config, "clusterType", "clusterType"); {
	case strings.EqualFold(kind, "Managed"):
		s.Type, s.ID = ScopeAzure, read(config, "managedClusterId", "managedClusterId")
		if err == nil && s.ID == "" && !x.isUnknown("/managedClusterId") {
			err = x.configErrorf("clusterType", "the import %q has clusterType Managed and no managedClusterId", x.Alias)
		}
		return s, err
	case kind != "" && !strings.EqualFold(kind, "Custom"):
		return nil, x.configErrorf("clusterType", "clusterType of the import %q must be Managed or Custom", x.Alias)
	}
	if s.KubeConfig = read(config, "kubeConfig", "kubeConfig"); s.KubeConfig != "" {
		s.Type, s.Secure = ScopeUserOwned, x.isSecure("kubeconfig")
		return s, err
	}
	return nil, err
}

func (x *Extension) readScope(s *Scope, m map[string]any, read func(map[string]any, string, string) string) error {
	kind := read(m, "type", "type of the scope")
	requiredField := map[string]string{ScopeAzure: "id", ScopeRadial: "id", ScopeUserOwned: "kubeConfig"}
	for name := range requiredField {
		if strings.EqualFold(name, kind) {
			s.Type = name
		}
	}
	if s.Type == "" {
		if kind == "" && x.isUnknown("/scope/type") {
			return x.configErrorf("scope", "the scope type of the import %q must be known before the deployment starts", x.Alias)
		}
		return x.configErrorf("scope", "the scope of the import %q has the invalid type %q: use %s, %s or %s", x.Alias,
			kind, ScopeAzure, ScopeUserOwned, ScopeRadial)
	}
	want := requiredField[s.Type]
	for _, k := range slices.Sorted(maps.Keys(m)) {
		if !strings.EqualFold(k, "type") && !strings.EqualFold(k, want) && (s.Type != ScopeUserOwned || !strings.EqualFold(k, "fingerprint")) {
			return x.configErrorf("scope", "the scope of the import %q has an unknown property %q: a scope of type %s accepts type and %s",
				x.Alias, k, s.Type, want)
		}
	}
	value := read(m, want, want+" of the scope")
	if s.Type == ScopeUserOwned {
		s.Fingerprint = read(m, "fingerprint", "fingerprint of the scope")
	}
	if value == "" && s.Fingerprint == "" && !x.isUnknown("/scope/"+want) {
		return x.configErrorf("scope", "the scope of the import %q has no %s (a string)", x.Alias, want)
	}
	if s.Type == ScopeUserOwned {
		s.KubeConfig, s.Secure = value, x.isSecure("scope")
		return nil
	}
	s.ID = value
	if s.Type == ScopeAzure && value != "" && !strings.HasPrefix(value, "/") {
		return x.configErrorf("scope", "the scope id of the import %q is not a resource ID: it must start with /", x.Alias)
	}
	return nil
}

func (x *Extension) isUnknown(pointer string) bool {
	for _, u := range x.Unknown {
		if strings.EqualFold(u, pointer) || u == "" || strings.HasPrefix(strings.ToLower(pointer), strings.ToLower(u)+"/") {
			return true
		}
	}
	return false
}

func (x *Extension) isSecure(name string) bool { return containsFold(x.Secure, name) }

// configErrorf returns an error located at an entry of the configuration.
func (x *Extension) configErrorf(name, format string, args ...any) *core.Error {
	at := cmp.Or(x.d.config.get(name), x.d.n)
	return at.errorAt(at.col, format, args...)
}

// readExtensions adds the imports to the expansion and evaluates the known parts of their configurations.
func (p *Expansion) readExtensions() error {
	for alias := range p.options.ExtensionConfigs {
		if p.t.importIndex[strings.ToLower(alias)] == nil {
			names := p.t.importAliases()
			return core.Errorf(core.CodeInvalidTemplate,
				"extensionConfigs refers to %q, which is not an extension of the template%s (available: %s)",
				alias, didYouMean(alias, names), listOr(names, "none")).WithTarget("extensionConfigs." + alias)
		}
	}
	for _, d := range p.t.imports {
		x := &Extension{Alias: d.alias, Provider: d.provider, Version: d.version, d: d}
		p.Extensions = append(p.Extensions, x)
		p.extensions[strings.ToLower(d.alias)] = x
		_ = p.readConfig(x) // This fails if the configuration refers to resources. build retries after expanding them.
	}
	return nil
}

// readConfig evaluates the parts of a configuration that are known before the deployment.
func (p *Expansion) readConfig(x *Extension) (err error) {
	x.Unknown = []string{}
	if x.Config, err = p.configure(&evaluator{p: p, unknown: &x.Unknown}, x); err != nil {
		return err
	}
	_, err = x.Scope(x.Config)
	return err
}

// Configuration evaluates an import's configuration. The resources that it refers to must have been deployed.
func (p *Expansion) Configuration(x *Extension, rt Runtime) (map[string]any, error) {
	if len(x.Unknown) == 0 {
		config, err := importValue(x.Config)
		return asMap(Export(config)), err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	resolved := *x
	resolved.Unknown = nil
	config, err := p.configure(&evaluator{p: p, rt: rt}, &resolved)
	if err == nil {
		_, err = resolved.Scope(config)
	}
	return config, p.publicError(err)
}

// configure evaluates a configuration. Values from the deployment override those in the template.
func (p *Expansion) configure(e *evaluator, x *Extension) (map[string]any, error) {
	d := x.d
	config := map[string]any{}
	x.Missing, x.Secure = nil, nil
	switch {
	case d.config == nil:
	case d.config.kind == kindObject:
		for _, c := range d.config.fields {
			value := c
			if d.declared {
				value = cmp.Or(c.get("value"), c.get("defaultValue"))
			}
			if value == nil {
				x.Missing = append(x.Missing, c.key)
			} else if err := p.configureEntry(e, x, config, c.key, value); err != nil {
				return nil, err
			}
		}
	default:
		v, err := e.result(d.config, "")
		if err != nil {
			return nil, err
		}
		if _, isUnresolved := v.(unresolved); !isUnresolved {
			o, ok := v.(*orderedMap)
			if !ok {
				return nil, d.config.errorf("the configuration of an import must be an object, got %s", typeName(v))
			}
			config = Export(o).(map[string]any)
		}
		if p.tainted(d.config) {
			for name := range config {
				x.Secure = append(x.Secure, name)
			}
		}
	}
	return config, p.override(x, config)
}

// configureEntry evaluates one entry into config, and records whether it is secret.
func (p *Expansion) configureEntry(e *evaluator, x *Extension, config map[string]any, name string, n *node) error {
	reads := p.secretReads
	v, err := e.result(n, e.join("", name))
	if err != nil {
		return err
	}
	if p.secretReads > reads || p.tainted(n) {
		x.Secure = append(x.Secure, name)
		if err := e.registerComputedSecret(v); err != nil {
			return err
		}
	}
	if _, isUnresolved := v.(unresolved); !isUnresolved {
		config[name] = Export(v)
	}
	return nil
}

// override applies Options.ExtensionConfigs to config.
func (p *Expansion) override(x *Extension, config map[string]any) error {
	var overrides map[string]any
	for alias, c := range p.options.ExtensionConfigs {
		if strings.EqualFold(alias, x.Alias) {
			overrides = c
		}
	}
	for _, name := range slices.Sorted(maps.Keys(overrides)) {
		key := name
		for k := range config {
			if strings.EqualFold(k, name) {
				key = k
			}
		}
		for i, m := range x.Missing {
			if strings.EqualFold(m, name) {
				key = m
				x.Missing = append(x.Missing[:i:i], x.Missing[i+1:]...)
				break
			}
		}
		v, secure, err := configValue(overrides[name], "extensionConfigs."+x.Alias+"."+name)
		if err != nil {
			return err
		}
		if secure {
			x.Secure = append(x.Secure, key)
			p.registerSecret(v)
		}
		config[key] = v
	}
	return nil
}

// configValue returns the value of an entry of [Options].ExtensionConfigs.
func configValue(entry any, target string) (v any, secure bool, err error) {
	m, ok := entry.(map[string]any)
	if !ok {
		return nil, false, core.Errorf(core.CodeInvalidTemplate, "%s must be an object with value or keyVaultReference", target).
			WithTarget(target)
	}
	if v, ok := m["value"]; ok {
		return v, m["secure"] == true, nil
	}
	if referenceIn(m) != nil {
		return nil, false, unresolvedSecretError(target)
	}
	return nil, false, core.Errorf(core.CodeInvalidTemplate, "%s has neither value nor keyVaultReference", target).WithTarget(target)
}
