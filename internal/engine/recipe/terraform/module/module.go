// Package module fetches Terraform modules and reads their declarations. OpenTofu could fetch them itself, but the
// root configuration depends on the declarations, so that would take a third process for every run.
package module

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	hcljson "github.com/hashicorp/hcl/v2/json"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"
)

// Module is a fetched module. It is shared and must not be changed.
type Module struct {
	// Dir is the module's directory in its package, whose other directories it may refer to.
	Dir string
	// Digest is the digest of the manifest for an OCI artifact, and of the package's files otherwise.
	Digest string
	// Version is the version that a module registry has selected. It is empty for other sources.
	Version   string
	Variables map[string]Variable
	// Outputs reports for each output whether it is declared sensitive. It omits the ephemeral ones, which a root cannot store.
	Outputs map[string]bool
	// Result describes the output "result", if there is one.
	Result Result
	// TakesContext is true if the module has [ContextVariable], and not for a purpose of its own.
	TakesContext bool
	Imports      []Import
	// Providers holds the providers that the module requires or uses, by local name.
	Providers map[string]Provider
	// Lock is the module's LockFile for the program, if it has one.
	Lock []byte
	// Unverified names the providers of which Lock pins only the version, because the other program wrote their checksums.
	Unverified []string
	// Warnings name the input that a run does not use.
	Warnings []string
	// calls holds the sources of the modules that it calls. A source that is computed is empty.
	calls []string
	// providerArguments names the arguments in the module's own provider blocks.
	providerArguments []string
	// computesSources is true if the source or the version of a module or of a provider is not a constant.
	computesSources bool
	// ephemeral names the ephemeral outputs.
	ephemeral []string
	// objects says for each output whether its value is written as an object with constant keys.
	objects map[string]bool
	tree    *tree
}

func newModule(t *tree) *Module {
	return &Module{
		tree: t, Variables: map[string]Variable{}, Outputs: map[string]bool{}, Providers: map[string]Provider{}, objects: map[string]bool{},
	}
}

// Variable is an input variable. Its JSON form is the declaration of a recipe parameter.
type Variable struct {
	Type        string `json:"type"`
	Description string `json:"description,omitempty"`
	// Default is nil if the variable is required, and null if it is sensitive.
	Default   json.RawMessage `json:"defaultValue,omitempty"`
	Sensitive bool            `json:"secure,omitempty"`
}

// Provider is an entry of required_providers.
type Provider struct {
	Source  string `json:"source,omitempty"`
	Version string `json:"version,omitempty"`
	// Aliases names the additional configurations that the module expects, without the provider's name.
	Aliases []string `json:"-"`
}

var fileSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "terraform"}, {Type: "variable", LabelNames: []string{"name"}}, {Type: "output", LabelNames: []string{"name"}},
	{Type: "resource", LabelNames: []string{"type", "name"}}, {Type: "data", LabelNames: []string{"type", "name"}},
	{Type: "ephemeral", LabelNames: []string{"type", "name"}}, {Type: "module", LabelNames: []string{"name"}},
}}

// providerSchema is read apart from fileSchema, because the program reports an invalid provider block itself.
var providerSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "provider", LabelNames: []string{"name"}}}}

// inspect reads the declarations of the module in dir.
func (p Program) inspect(t *tree, dir string) (_ *Module, err error) {
	m, configurations := newModule(t), p.configurations(t.files)
	if m.Dir, err = findDir(t, configurations, dir); err != nil {
		return nil, err
	}
	omitted, err := p.checkOmitted(t, configurations, m.Dir)
	if err != nil {
		return nil, err
	}
	if len(configurations[m.Dir]) == 0 {
		return nil, fmt.Errorf("it has no .tf files in the directory %q: name the module's directory after // in the address", dir)
	}
	for _, name := range configurations[m.Dir] {
		if err := m.readFile(name, t.files[name].data); err != nil {
			return nil, err
		}
		m.liftImports(name)
	}
	for _, name := range m.ephemeral {
		delete(m.Outputs, name)
	}
	m.TakesContext = m.takesContext(configurations[m.Dir])
	if lock, found := t.files[path.Join(m.Dir, LockFile)]; found {
		if m.Lock, m.Unverified, err = p.adaptLock(lock.data); err != nil {
			return nil, err
		}
	}
	m.Warnings = shorten(slices.Concat(m.Warnings, m.ignoredFiles(), omitted, t.notes))
	return m, nil
}

// findDir returns the real location of a module's directory. Registries use * in dir for an archive's top directory.
func findDir(t *tree, configurations map[string][]string, dir string) (string, error) {
	matches := slices.DeleteFunc(slices.Sorted(maps.Keys(configurations)), func(candidate string) bool {
		matched, _ := path.Match(dir, candidate)
		return !matched || candidate == "." && dir != "."
	})
	switch len(matches) {
	case 0:
		return t.follow(dir, true)
	case 1:
		return matches[0], nil
	}
	return "", fmt.Errorf("%q matches both %.200q and %.200q: name one directory after // in the address", dir, matches[0], matches[1])
}

func (m *Module) readFile(name string, data []byte) error {
	f, err := parse(name, data)
	if err != nil {
		return err
	}
	content, _, problems := f.Body.PartialContent(fileSchema)
	if problems.HasErrors() {
		return problems
	}
	for _, block := range content.Blocks {
		switch block.Type {
		case "terraform":
			m.readSettings(name, block.Body)
		case "module":
			if source := attribute(block.Body, "source"); source != nil {
				m.calls = append(m.calls, text(source))
			}
			m.noteSource(attribute(block.Body, "source"))
			m.noteSource(attribute(block.Body, "version"))
		case "variable":
			m.readVariable(block.Labels[0], block.Body, data)
		case "output":
			m.Outputs[block.Labels[0]] = m.Outputs[block.Labels[0]] || isTrue(attribute(block.Body, "sensitive"))
			if value := attribute(block.Body, "value"); value != nil {
				m.objects[block.Labels[0]] = isObject(value)
				m.readResult(block.Labels[0], value)
			}
			if isTrue(attribute(block.Body, "ephemeral")) {
				m.ephemeral = append(m.ephemeral, block.Labels[0])
			}
		default:
			provider := providerOf(block)
			if _, known := m.Providers[provider]; !known && provider != "terraform" && provider != "" {
				m.Providers[provider] = Provider{}
			}
		}
	}
	providers, _, _ := f.Body.PartialContent(providerSchema)
	for _, block := range providers.Blocks {
		arguments, _ := block.Body.JustAttributes() // It reports the nested blocks, and still returns the arguments.
		m.providerArguments = slices.AppendSeq(m.providerArguments, maps.Keys(arguments))
	}
	return nil
}

// providerOf returns the local name of the provider of a resource, or "" if the block names it in another way.
func providerOf(resource *hcl.Block) string {
	e := attribute(resource.Body, "provider")
	if e == nil {
		name, _, _ := strings.Cut(resource.Labels[0], "_")
		return name
	}
	if steps, problems := hcl.AbsTraversalForExpr(e); !problems.HasErrors() {
		return steps.RootName()
	}
	return ""
}

// These limits keep the recursive parser within the server's memory and stack.
const (
	maxFileBytes = 512 << 10
	maxNesting   = 200
)

func parse(name string, data []byte) (f *hcl.File, err error) {
	var problems hcl.Diagnostics
	switch isJSON := path.Ext(name) == ".json"; {
	case len(data) > maxFileBytes:
		return nil, fmt.Errorf("%s has more than %d KiB: split the file", name, maxFileBytes>>10)
	case isJSON && !json.Valid(data):
		return nil, errors.New(name + " is not valid JSON")
	case isJSON:
		f, problems = hcljson.Parse(data, name)
	case nestsTooDeeply(data):
		return nil, fmt.Errorf("%s nests more than %d levels deep", name, maxNesting)
	default:
		f, problems = hclsyntax.ParseConfig(data, name, hcl.InitialPos)
	}
	if problems.HasErrors() {
		return nil, problems
	}
	return f, nil
}

// nestsTooDeeply counts open brackets, and the operators for which the parser recurses without any.
func nestsTooDeeply(data []byte) bool {
	tokens, _ := hclsyntax.LexConfig(data, "", hcl.InitialPos)
	depth, operators := 0, 0
	for _, token := range tokens {
		switch token.Type {
		case hclsyntax.TokenOBrace, hclsyntax.TokenOBrack, hclsyntax.TokenOParen, hclsyntax.TokenTemplateInterp, hclsyntax.TokenTemplateControl:
			depth++
		case hclsyntax.TokenCBrace, hclsyntax.TokenCBrack, hclsyntax.TokenCParen, hclsyntax.TokenTemplateSeqEnd:
			depth = max(0, depth-1)
		case hclsyntax.TokenBang, hclsyntax.TokenMinus, hclsyntax.TokenQuestion, hclsyntax.TokenStar:
			operators++
		}
		if depth > maxNesting || operators > 50*maxNesting {
			return true
		}
	}
	return false
}

// readVariable adds to an earlier declaration, because an override file repeats only some attributes.
func (m *Module) readVariable(name string, body hcl.Body, source []byte) {
	v, known := m.Variables[name]
	if !known {
		v.Type, v.Description = "any", text(attribute(body, "description"))
	}
	if e := attribute(body, "type"); e != nil {
		v.Type = strings.Join(strings.Fields(strings.Trim(string(e.Range().SliceBytes(source)), `"`)), " ")
	}
	v.Sensitive = v.Sensitive || isTrue(attribute(body, "sensitive")) || isTrue(attribute(body, "ephemeral"))
	if e := attribute(body, "default"); e != nil {
		v.Default, _ = ctyjson.SimpleJSONValue{Value: literal(e)}.MarshalJSON()
	}
	if v.Sensitive && v.Default != nil {
		v.Default = json.RawMessage("null")
	}
	m.Variables[name] = v
}

var settingsSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "required_providers"}, {Type: "backend", LabelNames: []string{"type"}}, {Type: "cloud"}, {Type: "encryption"},
}}

// readSettings reads a terraform block of the named file.
func (m *Module) readSettings(fileName string, body hcl.Body) {
	content, _, _ := body.PartialContent(settingsSchema)
	for _, block := range content.Blocks {
		if block.Type != "required_providers" {
			m.Warnings = append(m.Warnings, fmt.Sprintf("the %s block in %.200q is not used: Radial stores the state, "+
				"in the environment's backend if it has one", block.Type, fileName))
			continue
		}
		entries, _ := block.Body.JustAttributes()
		for name, entry := range entries {
			p := Provider{Version: text(entry.Expr)}
			fields, problems := hcl.ExprMap(entry.Expr)
			if problems.HasErrors() {
				m.noteSource(entry.Expr)
			}
			for _, field := range fields {
				switch text(field.Key) {
				case "source":
					p.Source = text(field.Value)
					m.noteSource(field.Value)
				case "version":
					p.Version = text(field.Value)
					m.noteSource(field.Value)
				case "configuration_aliases":
					p.Aliases = aliases(field.Value)
				}
			}
			m.Providers[name] = p
		}
	}
}

// noteSource records whether a source or a version, which may be nil, is computed. In JSON, a template looks like a constant.
func (m *Module) noteSource(e hcl.Expression) {
	if value := text(e); e != nil && (value == "" || strings.Contains(value, "${") || strings.Contains(value, "%{")) {
		m.computesSources = true
	}
}

// Size estimates the bytes of memory that the module holds.
func (m *Module) Size() int64 { return m.tree.size + 1024*int64(len(m.tree.files)) }

// IsObject reports whether an output is written as an object with constant keys, which only a declaration makes sensitive as a whole.
func (m *Module) IsObject(output string) bool { return m.objects[output] }

func isObject(e hcl.Expression) bool {
	fields, problems := hcl.ExprMap(e)
	return !problems.HasErrors() && !slices.ContainsFunc(fields, func(f hcl.KeyValuePair) bool {
		return !hclsyntax.ValidIdentifier(text(f.Key))
	})
}

func aliases(list hcl.Expression) (names []string) {
	items, _ := hcl.ExprList(list)
	for _, item := range items {
		if steps, _ := hcl.AbsTraversalForExpr(item); len(steps) == 2 {
			if step, ok := steps[1].(hcl.TraverseAttr); ok {
				names = append(names, step.Name)
			}
		}
	}
	return names
}

func attribute(body hcl.Body, name string) hcl.Expression {
	content, _, _ := body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: name}}})
	if a := content.Attributes[name]; a != nil {
		return a.Expr
	}
	return nil
}

// literal returns the value of an expression, or null if it is missing or computed. A computation could take
// unlimited time, and so could printing a huge number.
func literal(e hcl.Expression) cty.Value {
	plain := e != nil
	if node, ok := e.(hclsyntax.Node); ok {
		_ = hclsyntax.VisitAll(node, func(n hclsyntax.Node) hcl.Diagnostics {
			switch n := n.(type) {
			case *hclsyntax.ForExpr, *hclsyntax.BinaryOpExpr, *hclsyntax.SplatExpr:
				plain = false
			case *hclsyntax.LiteralValueExpr:
				plain = plain && printable(n.Val)
			}
			return nil
		})
	}
	if plain {
		if v, problems := e.Value(nil); !problems.HasErrors() && v.IsWhollyKnown() && printable(v) {
			return v
		}
	}
	return cty.NullVal(cty.Bool)
}

func printable(value cty.Value) bool {
	for _, v := range cty.DeepValues(value) {
		if v.Type() == cty.Number && v.IsKnown() && !v.IsNull() {
			if exponent := v.AsBigFloat().MantExp(nil); exponent > 1024 || exponent < -1024 {
				return false
			}
		}
	}
	return true
}

func text(e hcl.Expression) string {
	if v := literal(e); v.Type() == cty.String && !v.IsNull() {
		return v.AsString()
	}
	return ""
}

// isTrue treats every value but false as true, so that a computed "sensitive" protects the value.
func isTrue(e hcl.Expression) bool { return e != nil && !literal(e).RawEquals(cty.False) }
