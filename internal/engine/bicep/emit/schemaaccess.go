package emit

import (
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// accessSchema returns the schema of a type that is taken from a namespace, a resource type or another type.
func (e *emitter) accessSchema(n syntax.Type) *Object {
	t := e.model.DeclaredType(n)
	switch n := n.(type) {
	case *syntax.Member:
		return e.partSchema(n.X, t, "properties", n.Name.Name)
	case *syntax.Index:
		if position, ok := n.Index.(*syntax.Int); ok {
			return e.partSchema(n.X, t, "prefixItems", strconv.FormatUint(position.Value, 10))
		}
		name, _ := syntax.StringValue(n.Index)
		return e.partSchema(n.X, t, "properties", name)
	case *syntax.ItemsAccess:
		return e.partSchema(n.X, t, "items")
	case *syntax.AdditionalAccess:
		return e.partSchema(n.X, t, "additionalProperties")
	}
	generic := n.(*syntax.GenericType)
	var origin Value = Text(e.model.DerivedResource(generic).String())
	switch generic.Name.Name {
	case "resourceInput":
		origin = NewObject().Add("source", origin)
	case "resourceOutput":
		origin = NewObject().Add("source", origin).Add("output", Bool(true))
	}
	return withMetadata(schemaOfKind("object"), semantic.DerivedTypeKey, origin)
}

// partSchema returns a schema that points to the part of whole at the given path. The part is of type t.
func (e *emitter) partSchema(whole syntax.Type, t types.Type, path ...string) *Object {
	if s := e.model.SymbolOf(whole); s != nil && s.Kind == semantic.KindNamespace {
		return schemaOfKind(kindName(t))
	}
	var suffix string
	for _, segment := range path {
		suffix += "/" + strings.ReplaceAll(strings.ReplaceAll(segment, "~", "~0"), "/", "~1")
	}
	pointer, target := e.followReferences(e.schema(whole))
	if origin := schemaAt(target, "metadata").Get(semantic.DerivedTypeKey); origin != nil {
		return withMetadata(schemaOfKind(kindName(t)), semantic.DerivedTypeKey, extendOrigin(origin, suffix))
	}
	return schemaReference(pointer + suffix)
}

// extendOrigin appends steps to the pointer in the value of semantic.DerivedTypeKey.
func extendOrigin(origin Value, suffix string) Value {
	if object, ok := origin.(*Object); ok {
		return NewObject().Add("source", extendOrigin(object.Get("source"), suffix)).Add("output", object.Get("output"))
	}
	source, _ := origin.(Text)
	if !strings.Contains(string(source), "#") {
		suffix = "#" + suffix[1:]
	}
	return source + Text(suffix)
}

// followReferences returns the last pointer of a chain of "$ref" and the schema that it leads to. That schema is nil
// if it is part of a definition that is still being built.
func (e *emitter) followReferences(schema *Object) (pointer string, target *Object) {
	for seen := map[Text]bool{}; ; {
		next, ok := schema.Get("$ref").(Text)
		if !ok || seen[next] {
			return pointer, schema
		}
		pointer, seen[next] = string(next), true
		segments := semantic.PointerSegments(pointer)
		schema = schemaAt(e.imports().definition(segments[0]), segments[1:]...)
	}
}

// schemaAt returns the object at a path of names and indexes, or nil.
func schemaAt(v Value, path ...string) *Object {
	for _, segment := range path {
		object, _ := v.(*Object)
		items, _ := v.(Array)
		if v = object.Get(segment); items != nil {
			if i, err := strconv.Atoi(segment); err == nil && i >= 0 && i < len(items) {
				v = items[i]
			}
		}
	}
	object, _ := v.(*Object)
	return object
}
