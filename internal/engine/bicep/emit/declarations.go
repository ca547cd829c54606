package emit

import (
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
)

// needsTypeFeatures reports whether the file has types, functions or imports that need language version 2.0.
func (e *emitter) needsTypeFeatures() bool {
	found := len(e.model.Types)+len(e.model.Functions)+len(e.model.Imports) > 0
	inspect := func(n syntax.Node) bool {
		switch n.(type) {
		case *syntax.ObjectType, *syntax.ArrayType, *syntax.TupleType, *syntax.UnionType, *syntax.NullableType:
			found = true
		}
		return !found
	}
	for _, d := range e.model.File.Decls {
		switch d := d.(type) {
		case *syntax.VarDecl:
			found = found || d.Type != nil
		case *syntax.ParamDecl:
			syntax.Walk(d.Type, inspect)
		case *syntax.OutputDecl:
			syntax.Walk(d.Type, inspect)
		}
	}
	return found
}

// definitions returns the schemas of the declared and the imported types.
func (e *emitter) definitions() *Object {
	section, set := NewObject(), e.imports()
	for _, s := range slices.Concat(e.model.Types, set.symbols) {
		if s.Kind == semantic.KindType {
			section.Add(set.name(s), set.definition(set.name(s)))
		}
	}
	return section
}

// functions returns the declared and the imported functions, grouped by namespace.
func (e *emitter) functions() (section Array) {
	namespaces, set := map[string]*Object{}, e.imports()
	for _, s := range slices.Concat(e.model.Functions, set.symbols) {
		if s.Kind != semantic.KindFunction {
			continue
		}
		namespace, name, _ := strings.Cut(e.functionName(s), ".")
		if namespaces[namespace] == nil {
			namespaces[namespace] = NewObject()
			section = append(section, NewObject().Add("namespace", Text(namespace)).Add("members", namespaces[namespace]))
		}
		var function *Object
		if s.Model.File == nil {
			function = set.fromTemplate(s).(*Object)
		} else {
			function = set.emitterOf(s).userFunction(s)
		}
		namespaces[namespace].Add(name, set.withOrigin(function, s, name != s.Name))
	}
	return section
}

func (e *emitter) userFunction(s *semantic.Symbol) *Object {
	d := s.Decl.(*syntax.FuncDecl)
	params := make(Array, len(d.Params))
	for i, param := range d.Params {
		params[i] = e.schema(param.Type).Add("name", Text(param.Name.Name))
	}
	function := NewObject().Add("parameters", params).Add("output", e.schema(d.Result).Add("value", e.expr(d.Body)))
	withMetadata(function, "description", e.description(d))
	if s.Exported && e.imports().isOwn(s) {
		withMetadata(function, semantic.ExportKey, Bool(true))
	}
	return function
}

// importedVariables adds the variables that are copied from other files to the section "variables".
func (e *emitter) importedVariables(section *Object) {
	set := e.imports()
	for _, s := range set.symbols {
		switch _, isLoop := s.JSON.(semantic.CopyLoop); {
		case s.Kind != semantic.KindVariable:
		case isLoop:
			addLoop(section, set.fromTemplate(s))
		case s.Model.File == nil:
			section.AddEscaped(set.name(s), set.fromTemplate(s))
		case isLoadedFile(s):
			content, _ := s.Model.Constant(s.Value)
			section.Add(set.name(s), constant(content))
		default:
			set.emitterOf(s).addMember(section, set.name(s), s.Value)
		}
	}
}

// exportMetadata lists the exported variables in the template's metadata, since a variable has none of its own.
func (e *emitter) exportMetadata(metadata *Object) {
	var exported Array
	for _, name := range slices.Sorted(maps.Keys(e.model.Exports)) {
		if d, ok := e.model.Exports[name].Decl.(*syntax.VarDecl); ok {
			entry := NewObject().Add("name", Text(name)).Add("description", e.description(d))
			if d.Type != nil {
				entry.Add("type", e.schema(d.Type))
			}
			exported = append(exported, entry)
		}
	}
	if exported != nil {
		metadata.Add(semantic.ExportedVariablesKey, exported)
	}
}

func (e *emitter) variableName(s *semantic.Symbol) string { return e.imports().name(s) }

func (e *emitter) functionName(s *semantic.Symbol) string {
	return qualifyFunction(e.imports().name(s))
}

func qualifyFunction(name string) string {
	if strings.Contains(name, ".") {
		return name
	}
	return semantic.FunctionNamespace + "." + name
}
