package template

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// ParameterFile is a parsed deployment parameters file.
type ParameterFile struct {
	// Definitions are the external inputs that the file needs, by name.
	Definitions map[string]InputDefinition

	n      *node
	limits Limits
}

// InputDefinition describes an external input by its kind, such as sys.envVar, and the configuration for that
// kind.
type InputDefinition struct {
	Kind   string
	Config any
}

// ParameterSources has what a parameters file needs from elsewhere.
type ParameterSources struct {
	// Input resolves an external input. If it is nil, one without a value is rejected.
	Input func(name string, d InputDefinition) (any, error)
	// Overridden, if set, selects the parameters that get their values elsewhere. They are not evaluated, and the
	// external inputs that only they use need no value.
	Overridden func(parameter string) bool
}

func (s ParameterSources) overrides(parameter string) bool {
	return s.Overridden != nil && s.Overridden(parameter)
}

var parameterFileFields = []string{
	"$schema", "contentVersion", "metadata", "parameters", "extensionConfigs", "externalInputs", "externalInputDefinitions", "usingConfig",
}

// ParseParameters reads a parameters file: {"parameters": {name: {"value"} or
// {"reference"} or {"expression"}}}, or the bare object of parameters.
func ParseParameters(text []byte) (*ParameterFile, error) {
	limits := DefaultLimits()
	root, err := parseFile(text, limits)
	if err != nil {
		return nil, core.Errorf(core.CodeRecipeInvalid, "the parameters file: %w", err)
	}
	if err := root.expectKind("a parameters file", kindObject); err != nil {
		return nil, err
	}
	f := &ParameterFile{n: root, limits: limits, Definitions: map[string]InputDefinition{}}
	if root.get("parameters") == nil && root.get("$schema") == nil && root.get("contentVersion") == nil {
		outer := &node{kind: kindObject, line: 1, col: 1, index: map[string]*node{}} // Wrap the bare object of parameters.
		root.key = "parameters"
		outer.appendChild(root)
		f.n = outer
	}
	if err := f.checkSections(); err != nil {
		return nil, err
	}
	for _, m := range f.n.get("externalInputDefinitions").children() {
		kind := m.get("kind")
		if kind == nil || kind.kind != kindString {
			return nil, m.errorf("an external input must have a kind (a string)")
		}
		def := InputDefinition{Kind: kind.text}
		if c := m.get("config"); c != nil {
			def.Config = Export(c.raw())
		}
		f.Definitions[m.key] = def
	}
	return f, nil
}

func (f *ParameterFile) checkSections() error {
	for _, m := range f.n.fields {
		if !containsFold(parameterFileFields, m.key) {
			return m.errorf("a parameters file has no field %q%s", m.key, didYouMean(m.key, parameterFileFields))
		}
	}
	if u := f.n.get("usingConfig"); u != nil && u.kind != kindNull {
		return u.errorf("usingConfig is not supported: specify the template and the deployment scope on the command line")
	}
	for _, name := range []string{"parameters", "extensionConfigs", "externalInputs", "externalInputDefinitions"} {
		if err := f.n.get(name).expectKind(name, kindObject); err != nil {
			return err
		}
	}
	if ps := f.n.get("parameters"); ps != nil {
		if len(ps.fields) > f.limits.Parameters {
			return ps.errorf("%d parameters; the limit is %d", len(ps.fields), f.limits.Parameters)
		}
		if err := ps.checkDistinctFields(); err != nil {
			return err
		}
		for _, m := range ps.fields {
			if err := checkParameterEntry(m); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkParameterEntry(m *node) error {
	if err := m.expectKind("a parameter", kindObject); err != nil {
		return err
	}
	n := 0
	for _, x := range m.fields {
		switch strings.ToLower(x.key) {
		case "value", "reference", "keyvaultreference", "expression":
			n++
		case "metadata":
		default:
			return x.errorf("a parameter has no field %q: use value, reference or expression", x.key)
		}
	}
	if n != 1 {
		return m.errorf("%q must have exactly one of value, reference and expression", m.key)
	}
	return nil
}

// Names returns the names of the file's parameters.
func (f *ParameterFile) Names() (names []string) {
	for _, m := range f.n.get("parameters").children() {
		names = append(names, m.key)
	}
	return names
}

// Values returns the parameter values, and the extension configurations for [Options.ExtensionConfigs]. String
// values are never evaluated, even if they look like expressions. A key vault reference stays one; see
// [Template.ResolveSecrets]. Errors never include values.
func (f *ParameterFile) Values(s ParameterSources) (params map[string]any, extensions map[string]map[string]any, err error) {
	return f.values(s, newShared(f.limits))
}

func (f *ParameterFile) values(s ParameterSources, run *shared) (params map[string]any, extensions map[string]map[string]any, err error) {
	t := &Template{limits: f.limits, root: f.n}
	p, err := t.expand(Options{}, run, nil)
	if err != nil {
		return nil, nil, err
	}
	if p.options.ExternalInputs, err = f.inputs(s); err != nil {
		return nil, nil, err
	}
	e := &evaluator{p: p}
	params = map[string]any{}
	for _, m := range f.n.get("parameters").children() {
		if s.overrides(m.key) {
			continue
		}
		if params[m.key], err = f.value(e, m); err != nil {
			return nil, nil, p.publicError(err)
		}
	}
	extensions = map[string]map[string]any{}
	for _, x := range f.n.get("extensionConfigs").children() {
		if err := x.expectKind("the configuration of an extension", kindObject); err != nil {
			return nil, nil, err
		}
		config := map[string]any{}
		for _, m := range x.fields {
			if err := checkParameterEntry(m); err != nil {
				return nil, nil, err
			}
			v, err := f.value(e, m)
			if err != nil {
				return nil, nil, p.publicError(err)
			}
			config[m.key] = map[string]any{"value": v, "secure": false}
			if ref, ok := v.(SecretReference); ok {
				config[m.key] = map[string]any{"keyVaultReference": ref}
			}
		}
		extensions[x.key] = config
	}
	return params, extensions, nil
}

func (f *ParameterFile) inputs(s ParameterSources) (map[string]any, error) {
	out := map[string]any{}
	for _, m := range f.n.get("externalInputs").children() {
		if v := m.get("value"); v != nil {
			out[m.key] = Export(v.raw())
		}
	}
	for name, d := range f.Definitions {
		if _, ok := out[name]; ok || f.onlyOverriddenUse(name, s) {
			continue
		}
		if s.Input == nil {
			return nil, f.n.get("externalInputDefinitions").errorf("the external input %q (%s) has no value: provide one", name, d.Kind)
		}
		v, err := s.Input(name, d)
		if err != nil {
			return nil, err
		}
		out[name] = v
	}
	return out, nil
}

// onlyOverriddenUse reports whether the expressions that name an external input all belong to overridden parameters.
func (f *ParameterFile) onlyOverriddenUse(input string, s ParameterSources) (overridden bool) {
	uses := func(entry *node) bool {
		x := entry.get("expression")
		return x != nil && strings.Contains(strings.ToLower(x.text), "'"+strings.ToLower(input)+"'")
	}
	for _, m := range f.n.get("parameters").children() {
		if uses(m) {
			if overridden = s.overrides(m.key); !overridden {
				return false
			}
		}
	}
	return overridden && !slices.ContainsFunc(f.n.get("extensionConfigs").children(), func(x *node) bool {
		return slices.ContainsFunc(x.children(), uses)
	})
}

func (f *ParameterFile) value(e *evaluator, m *node) (any, error) {
	if v := m.get("value"); v != nil {
		return Export(v.raw()), nil
	}
	if r := cmp.Or(m.get("reference"), m.get("keyVaultReference")); r != nil {
		return ReadSecretReference(Export(r.raw()), m.path())
	}
	x := m.get("expression")
	if err := x.expectKind("an expression", kindString); err != nil {
		return nil, err
	}
	c := &node{kind: kindString, line: x.line, col: x.col, key: x.key, parent: x.parent, text: x.text}
	if err := e.p.t.bind(c); err != nil {
		return nil, err
	}
	v, err := e.result(c, "")
	if errors.Is(err, errRuntime) {
		return nil, x.errorf("the expression of a parameter may not read resources")
	}
	if err != nil {
		return nil, err
	}
	return Export(v), nil
}
