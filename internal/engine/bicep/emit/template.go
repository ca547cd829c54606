package emit

import (
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/builtins"
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// Template returns the ARM template of a file. Neither the file nor those that it refers to may have errors.
func Template(model *semantic.Model) (*Object, []diag.Diagnostic) {
	e := newEmitter(model)
	out := e.document()
	return out, e.diagnostics
}

// engineFeatures lists the experimental features that need an experimental language version, each with the name
// under which a template's metadata records it.
var engineFeatures = [...]struct{ setting, name string }{
	{"resourceInfoCodegen", "Resource info code generation"},
	{"assertions", "Asserts"},
	{"waitUntil", "Enable waitUntil feature on resource bicep types"},
	{"localDeploy", "Enable local deploy"},
	{extensionConfigsFeature, "Enable defining extension configs for modules"},
	{"userDefinedConstraints", "Enable @validate() decorator"},
	{"deployCommands", "Enable deploy commands"},
	{"runtimeValuesInTagsAndSku", "Enable runtime values in tags and SKU"},
	{"azExtensionConfig", "Enable configuration for the built-in 'az' extension"},
}

// extensionConfigsFeature lets deployments and modules configure extensions. It changes how templates declare them.
const extensionConfigsFeature = "moduleExtensionConfigs"

func (e *emitter) document() *Object {
	found := e.survey()
	features := Array{}
	for _, feature := range engineFeatures {
		if e.enabled(feature.setting) {
			features = append(features, Text(feature.name))
		}
	}
	experimental := found.experimental || len(features) > 0
	e.symbolic = experimental || found.wholeLoop || e.needsSymbolicNames() || e.needsTypeFeatures()

	metadata := NewObject()
	if experimental {
		metadata.Add("_EXPERIMENTAL_WARNING", Text("This template relies on experimental features, which may change."))
		metadata.Add("_EXPERIMENTAL_FEATURES_ENABLED", features)
	}
	metadata.Add("_generator", NewObject().Add("name", Text("radial")))
	e.exportMetadata(metadata)
	e.addValues(metadata, e.model.Metadata)

	out := sizedObject(10).Add("$schema", schemaURL(e.model.TargetScope)).Add("languageVersion", e.languageVersion(experimental))
	out.Add("contentVersion", Text("1.0.0.0")).Add("metadata", metadata).Add("definitions", unlessEmpty(e.definitions()))
	if functions := e.functions(); len(functions) > 0 {
		out.Add("functions", functions)
	}
	out.Add("parameters", unlessEmpty(e.parameters())).Add("variables", unlessEmpty(e.variables()))
	e.addExtensions(out)
	out.Add("resources", e.resources()).Add("outputs", unlessEmpty(e.outputs()))
	return out.Add("asserts", unlessEmpty(e.addValues(NewObject(), e.model.Asserts)))
}

func unlessEmpty(o *Object) Value {
	if o.Len() == 0 {
		return nil
	}
	return o
}

func schemaURL(scope types.ScopeKinds) Text {
	const base = "https://schema.management.azure.com/schemas/"
	switch scope {
	case types.ScopeTenant:
		return base + "2019-08-01/tenantDeploymentTemplate.json#"
	case types.ScopeManagementGroup:
		return base + "2019-08-01/managementGroupDeploymentTemplate.json#"
	case types.ScopeSubscription:
		return base + "2018-05-01/subscriptionDeploymentTemplate.json#"
	}
	return base + "2019-04-01/deploymentTemplate.json#"
}

func (e *emitter) languageVersion(experimental bool) Value {
	switch {
	case e.enabled(extensionConfigsFeature):
		return Text("2.2-experimental")
	case experimental:
		return Text("2.1-experimental")
	case e.symbolic:
		return Text("2.0")
	}
	return nil
}

// findings holds what a file's expressions require of the language version.
type findings struct {
	// wholeLoop is set if a loop of resources or modules is used as a value.
	wholeLoop    bool
	experimental bool
}

// survey reads the file's expressions before they are lowered, and names the variables for loaded files.
func (e *emitter) survey() (found findings) {
	e.model.File.Walk(func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.FuncDecl:
			return false
		case *syntax.ResourceDecl:
			found.experimental = found.experimental || e.model.Decorator(n, "nullIfNotFound") != nil
		case *syntax.Call:
			if f := e.model.Builtin(n); f != nil {
				found.experimental = found.experimental || f.Namespace == "this"
				e.hoist(n, f)
			}
		case *syntax.Ref, *syntax.ResourceAccess:
			if s := e.model.SymbolOf(n); s != nil && s.Loop != nil && indexOf(n) == nil && sectionOf(n) != "dependsOn" {
				found.wholeLoop = true
			}
		}
		return true
	})
	return found
}

// hoist gives the content of a loaded file a variable of its own, so that the template has it only once.
func (e *emitter) hoist(n *syntax.Call, f *builtins.Function) {
	_, direct := n.Parent().(*syntax.VarDecl)
	if f.Flags&builtins.VariableAlways != 0 || f.Flags&builtins.VariableWhenIndirect != 0 && !direct {
		if e.hoisted == nil {
			e.hoisted = map[*syntax.Call]string{}
		}
		e.hoisted[n] = "$fxv#" + strconv.Itoa(len(e.hoisted))
	}
}

// needsSymbolicNames reports whether the file declares something that a classic template cannot express.
func (e *emitter) needsSymbolicNames() bool {
	m := e.model
	return e.enabled("symbolicNameCodegen") || e.hasSecureOutput(m) ||
		slices.ContainsFunc(m.Namespaces, func(s *semantic.Symbol) bool { return s.Decl != nil }) ||
		slices.ContainsFunc(m.Modules, func(s *semantic.Symbol) bool {
			return s.Property("name") == nil || e.hasSecureOutput(s.Target)
		}) ||
		slices.ContainsFunc(m.Resources, func(s *semantic.Symbol) bool {
			return !isAzure(s) || s.Existing && s.Property("dependsOn") != nil ||
				m.Decorator(s.Decl, "onlyIfNotExists") != nil || m.Decorator(s.Decl, "retryOn") != nil
		})
}

func (e *emitter) addValues(into *Object, declarations []*semantic.Symbol) *Object {
	for _, s := range declarations {
		into.AddEscaped(s.Name, e.expr(s.Value))
	}
	return into
}

func (e *emitter) variables() *Object {
	out := sizedObject(len(e.hoisted) + len(e.model.Variables))
	for n, name := range e.hoisted {
		content, _ := e.model.Constant(n)
		out.Add(name, constant(content))
	}
	slices.SortFunc(out.Members, func(a, b Member) int { return strings.Compare(a.Name, b.Name) })
	for _, s := range e.model.Variables {
		if !e.isInlined(s) {
			e.addMember(out, s.Name, s.Value)
		}
	}
	e.importedVariables(out)
	return out
}

func (e *emitter) outputs() *Object {
	out := sizedObject(len(e.model.Outputs))
	for _, s := range e.model.Outputs {
		output := e.outputSchema(s)
		e.mark(output, s.NameSpan)
		if loop, ok := syntax.Unparen(s.Value).(*syntax.For); ok {
			output.Add("copy", e.copyLoop(nil, loop))
		} else {
			output.Add("value", e.valueOfType(s.Value, s.Type))
		}
		out.Add(s.Name, output)
	}
	return out
}

// addExtensions declares the file's extensions in the form that the language version has for them.
func (e *emitter) addExtensions(out *Object) {
	section, nameKey := "imports", "provider"
	if e.enabled(extensionConfigsFeature) {
		section, nameKey = "extensions", "name"
	}
	extensions := NewObject()
	for _, s := range e.model.Namespaces {
		var name, version string
		switch {
		case s.Builtin != "" && s.Decl == nil:
			continue
		case s.Builtin == "sys":
			name, version = "System", "1.0.0"
		case s.Builtin == "az":
			name, version = "AzureResourceManager", "1.0.0"
		case s.Extension == nil:
			continue
		default:
			name, version = s.Extension.Name, s.Extension.Version
		}
		extensions.Add(s.Name, NewObject().Add(nameKey, String(name)).Add("version", String(version)).Add("config", e.extensionConfig(s)))
	}
	out.Add(section, unlessEmpty(extensions))
}

func (e *emitter) extensionConfig(s *semantic.Symbol) Value {
	if s.Value == nil {
		return nil
	}
	config := e.expr(s.Value)
	settings, ok := config.(*Object)
	if !ok || !e.enabled(extensionConfigsFeature) {
		return config
	}
	defaults := &Object{Members: slices.Clone(settings.Members)}
	for i, m := range settings.Members {
		defaults.Members[i].Value = NewObject().Add("defaultValue", m.Value)
	}
	return defaults
}
