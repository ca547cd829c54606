package emit

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/template"
)

// templateImporter copies a declaration out of an ARM template, and renames the declarations that it refers to.
type templateImporter struct {
	symbol *semantic.Symbol
	rename func(*semantic.Symbol) string
	err    error
}

// declaration returns the schema of a type, a function, the value of a variable or its entry in "copy".
func (t *templateImporter) declaration() Value {
	source := t.symbol.JSON
	switch t.symbol.Kind {
	case semantic.KindType:
		return t.schema(source)
	case semantic.KindFunction:
		output := t.schema(template.Field[any](source, "output")).Set("value", t.value(template.Field[any](source, "output", "value")))
		function := NewObject().Add("parameters", t.schemas(template.Field[any](source, "parameters"))).Add("output", output)
		if description := template.Field[string](source, "metadata", "description"); description != "" {
			withMetadata(function, "description", Text(description))
		}
		return function
	}
	if loop, ok := source.(semantic.CopyLoop); ok {
		count := call("length", call("range", Int(0), t.value(loop.Count)))
		return NewObject().Add("name", Text(t.rename(t.symbol))).Add("count", count).Add("input", t.value(loop.Input))
	}
	return t.value(source)
}

// resolve returns the new name of a declaration that the copied one refers to.
func (t *templateImporter) resolve(kind semantic.Kind, name string) string {
	s := t.symbol.Model.TemplateSymbol(kind, name)
	if s == nil {
		t.err = fmt.Errorf("it refers to the %s %q, which the template does not declare", kind, name)
		return name
	}
	return t.rename(s)
}

func (t *templateImporter) schema(source any) *Object {
	schema := NewObject()
	for name, v := range template.Field[*template.Object](source).All() {
		value := verbatim(v)
		switch object, isObject := value.(*Object); name {
		case "$ref":
			value = Text(semantic.DefinitionsPrefix + t.resolve(semantic.KindType, template.Field[string](v)))
		case "properties", "mapping", "prefixItems":
			value = t.schemas(v)
		case "items", "additionalProperties", "discriminator":
			if isObject {
				value = t.schema(v)
			}
		case "validate":
			value = t.value(v)
		case "metadata":
			if isObject {
				object.Members = slices.DeleteFunc(object.Members, func(m Member) bool { return m.Name == semantic.ExportKey })
			}
			if object.Len() == 0 {
				continue
			}
		}
		schema.Add(name, value)
	}
	return schema
}

// schemas copies an object or an array of schemas.
func (t *templateImporter) schemas(source any) Value {
	if object, ok := source.(*template.Object); ok {
		schemas := sizedObject(object.Len())
		for name, v := range object.All() {
			schemas.Add(name, t.schema(v))
		}
		return schemas
	}
	schemas := Array{}
	for _, v := range template.Field[[]any](source) {
		schemas = append(schemas, t.schema(v))
	}
	return schemas
}

// value copies JSON whose strings can be expressions.
func (t *templateImporter) value(source any) Value {
	return copyJSON(source, func(text string) Value {
		v, err := template.Translate[Value](text, t)
		t.err = cmp.Or(t.err, err)
		return v
	})
}

// Literal implements [template.Translator].
func (t *templateImporter) Literal(value any) Value {
	return copyJSON(value, func(text string) Value { return String(text) })
}

// Access implements [template.Translator].
func (t *templateImporter) Access(base, key Value) Value { return index(base, key) }

// Call implements [template.Translator].
func (t *templateImporter) Call(name string, args []Value) Value {
	var first String
	if len(args) > 0 {
		first, _ = args[0].(String)
	}
	_, inLoop := t.symbol.JSON.(semantic.CopyLoop)
	switch namespace, _, qualified := strings.Cut(strings.ToLower(name), "."); {
	case qualified && namespace != "sys" && namespace != "az":
		name = qualifyFunction(t.resolve(semantic.KindFunction, name))
	case strings.EqualFold(name, "variables") && first == "":
		t.err = errors.New("it computes the name of a variable")
	case strings.EqualFold(name, "variables"):
		args[0] = String(t.resolve(semantic.KindVariable, string(first)))
	case strings.EqualFold(name, "copyIndex") && inLoop && strings.EqualFold(string(first), t.symbol.Name):
		position := call("copyIndex", String(t.rename(t.symbol)))
		if len(args) > 1 {
			return call("add", position, args[1])
		}
		return position
	}
	return call(name, args...)
}

func verbatim(source any) Value {
	return copyJSON(source, func(text string) Value { return Text(text) })
}

// copyJSON converts a value of the template engine. text converts its strings, and the keys that may be expressions.
func copyJSON(source any, text func(string) Value) Value {
	switch v := source.(type) {
	case string:
		return text(v)
	case bool:
		return Bool(v)
	case int64:
		return Int(v)
	case float64:
		return Number(strconv.FormatFloat(v, 'g', -1, 64))
	case []any:
		items := make(Array, len(v))
		for i, item := range v {
			items[i] = copyJSON(item, text)
		}
		return items
	case *template.Object:
		object := sizedObject(v.Len())
		for name, value := range v.All() {
			member := Member{Name: name, Value: copyJSON(value, text)}
			if strings.HasPrefix(name, "[") {
				member.Key = text(name)
			}
			object.Members = append(object.Members, member)
		}
		return object
	}
	return Null{}
}
