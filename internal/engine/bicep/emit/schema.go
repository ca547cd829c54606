package emit

import (
	"reflect"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// parameters returns the section "parameters", or nil.
func (e *emitter) parameters() *Object {
	if len(e.model.Params) == 0 {
		return nil
	}
	section := sizedObject(len(e.model.Params))
	for _, s := range e.model.Params {
		schema := e.schema(s.Decl.(*syntax.ParamDecl).Type)
		if s.Value != nil {
			schema.Add("defaultValue", e.expr(s.Value))
		}
		schema = e.decorateSchema(schema, s.Decl)
		e.mark(schema, s.NameSpan)
		section.Add(s.Name, schema)
	}
	return section
}

// outputSchema returns an output without its value.
func (e *emitter) outputSchema(s *semantic.Symbol) *Object {
	return e.decorateSchema(e.schema(s.Decl.(*syntax.OutputDecl).Type), s.Decl)
}

// schema returns the JSON schema of a type, as a new object that the caller may add to.
func (e *emitter) schema(n syntax.Type) *Object {
	if s := e.model.SymbolOf(n); s != nil {
		return schemaReference(semantic.DefinitionsPrefix + e.imports().name(s))
	}
	switch n := n.(type) {
	case *syntax.Ref:
		return schemaOfKind(n.Name)
	case *syntax.Paren:
		return e.schema(n.X)
	case *syntax.NullableType:
		return e.schema(n.X).Set("nullable", Bool(true))
	case *syntax.NonNull:
		return e.schema(n.X).Set("nullable", Bool(false))
	case *syntax.ResourceType:
		t := e.model.DeclaredType(n)
		if s := e.model.SymbolOf(n.Parent()); s != nil {
			t = s.Type
		}
		return withMetadata(schemaOfKind("string"), "resourceType", String(t.String()))
	case *syntax.ObjectType:
		return e.objectSchema(n)
	case *syntax.ArrayType:
		if e.listsValues(n.Item) {
			return schemaOfKind("array").Add("allowedValues", allowedValues(e.model.DeclaredType(n.Item)))
		}
		return schemaOfKind("array").Add("items", e.schema(n.Item))
	case *syntax.TupleType:
		items := make(Array, len(n.Items))
		for i, item := range n.Items {
			items[i] = e.decorateSchema(e.schema(item.Value), item)
		}
		return schemaOfKind("array").Add("prefixItems", items).Add("items", Bool(false))
	case *syntax.GenericType, *syntax.Member, *syntax.Index, *syntax.ItemsAccess, *syntax.AdditionalAccess:
		return e.accessSchema(n)
	}
	return e.unionSchema(n)
}

func schemaReference(pointer string) *Object { return NewObject().Add("$ref", Text(pointer)) }

// schemaOfKind returns the schema of a built-in type.
func schemaOfKind(name string) *Object {
	if name == "any" {
		return NewObject()
	}
	return sizedObject(3).Add("type", Text(name))
}

// kindName returns the name of the built-in type that has all values of t.
func kindName(t types.Type) string {
	switch t := t.(type) {
	case *types.StringType:
		return "string"
	case *types.IntType:
		return "int"
	case *types.BoolType:
		return "bool"
	case *types.ObjectType, *types.DiscriminatedType:
		return "object"
	case *types.ArrayType, *types.TupleType:
		return "array"
	case *types.UnionType:
		name := kindName(t.Members[0])
		if !slices.ContainsFunc(t.Members, func(member types.Type) bool { return kindName(member) != name }) {
			return name
		}
	}
	return "any"
}

func (e *emitter) objectSchema(n *syntax.ObjectType) *Object {
	properties := sizedObject(len(n.Properties))
	schema := schemaOfKind("object").Add("properties", properties)
	for _, p := range n.Properties {
		member := e.decorateSchema(e.schema(p.Value), p)
		if name, ok := syntax.KeyName(p.Key); ok {
			properties.Add(name, member)
		} else {
			schema.Set("additionalProperties", member)
		}
	}
	return schema
}

// listsValues reports whether a type is written as a literal or a union of literals.
func (e *emitter) listsValues(n syntax.Type) bool {
	switch n := syntax.Unparen(n).(type) {
	case *syntax.String, *syntax.Int, *syntax.Bool, *syntax.Null, *syntax.Unary:
		return true
	case *syntax.ObjectType, *syntax.TupleType:
		return types.IsLiteral(e.model.DeclaredType(n))
	case *syntax.UnionType:
		return isLiteralUnion(e.model.DeclaredType(n))
	}
	return false
}

func isLiteralUnion(t types.Type) bool {
	return !slices.ContainsFunc(types.Members(t), func(member types.Type) bool { return !types.IsLiteral(member) })
}

// unionSchema returns the schema of a literal, a union of literals or a discriminated union.
func (e *emitter) unionSchema(n syntax.Type) *Object {
	declared := e.model.DeclaredType(n)
	t := types.NonNull(declared)
	schema := schemaOfKind(kindName(t))
	if discriminated, ok := t.(*types.DiscriminatedType); ok {
		mapping := NewObject()
		e.addVariants(mapping, discriminated.Key, n)
		schema.Add("discriminator", NewObject().Add("propertyName", String(discriminated.Key)).Add("mapping", mapping))
	} else if isLiteralUnion(t) {
		schema.Add("allowedValues", allowedValues(t))
	}
	if types.IsNullable(declared) {
		schema.Add("nullable", Bool(true))
	}
	return schema
}

// addVariants adds the schemas of the objects in a discriminated union, by the value of the property key.
func (e *emitter) addVariants(mapping *Object, key string, n syntax.Type) {
	if union, ok := syntax.Unparen(n).(*syntax.UnionType); ok {
		for _, member := range union.Members {
			e.addVariants(mapping, key, member)
		}
		return
	}
	switch t := types.NonNull(e.model.DeclaredType(n)).(type) {
	case *types.ObjectType:
		if p := t.Property(key); p != nil {
			value, _ := types.StringValue(p.Type.Resolve())
			mapping.Add(value, e.schema(n))
		}
	case *types.DiscriminatedType:
		_, target := e.followReferences(e.schema(n))
		if nested := schemaAt(target, "discriminator", "mapping"); nested != nil {
			mapping.Members = append(mapping.Members, nested.Members...)
			return
		}
		for _, variant := range t.Variants {
			mapping.Add(variant.Value, e.partSchema(n, types.Object, "discriminator", "mapping", variant.Value))
		}
	}
}

// allowedValues returns the values of a union of literals, ordered by their text in Bicep.
func allowedValues(t types.Type) Array {
	type literal struct {
		text  string
		value Value
	}
	var literals []literal
	for _, member := range types.Members(t) {
		literals = append(literals, literal{literalText(member), literalOfType(member)})
	}
	slices.SortStableFunc(literals, func(a, b literal) int { return strings.Compare(a.text, b.text) })
	literals = slices.CompactFunc(literals, func(a, b literal) bool { return a.text == b.text && reflect.DeepEqual(a.value, b.value) })
	values := make(Array, len(literals))
	for i, l := range literals {
		values[i] = l.value
	}
	return values
}

func literalText(t types.Type) string {
	if s, ok := types.StringValue(t); ok {
		return "'" + strings.ReplaceAll(s, "'", `\'`) + "'"
	}
	return t.String()
}

// literalOfType returns the only value of a literal type.
func literalOfType(t types.Type) Value {
	switch t := t.(type) {
	case *types.StringType:
		return String(t.Value)
	case *types.IntType:
		return Int(t.Value)
	case *types.BoolType:
		return Bool(t.Value)
	case *types.TupleType:
		items := make(Array, len(t.Items))
		for i, item := range t.Items {
			items[i] = literalOfType(item.Resolve())
		}
		return items
	case *types.ObjectType:
		object := sizedObject(len(t.Properties))
		for _, p := range t.Properties {
			object.AddEscaped(p.Name, literalOfType(p.Type.Resolve()))
		}
		return object
	}
	return Null{}
}

// decorateSchema adds the constraints and the metadata that the decorators of a node give.
func (e *emitter) decorateSchema(schema *Object, n syntax.Node) *Object {
	if len(n.(syntax.Decorable).DecoratorList()) == 0 {
		return schema
	}
	if _, ok := n.(*syntax.ParamDecl); ok {
		schema.Set("allowedValues", e.decoratorValue(n, "allowed"))
	}
	if e.model.Decorator(n, "secure") != nil {
		kind := schema.Get("type")
		if kind == nil {
			kind = Text(kindName(types.NonNull(e.model.DeclaredType(n))))
		}
		if kind == Text("string") {
			schema.Set("type", Text("securestring"))
		} else {
			schema.Set("type", Text("secureObject"))
		}
	}
	if e.model.Decorator(n, "sealed") != nil {
		schema.Set("additionalProperties", Bool(false))
	}
	if s := e.model.SymbolOf(n); s != nil && s.Exported && e.imports().isOwn(s) {
		withMetadata(schema, semantic.ExportKey, Bool(true))
	}
	if metadata, ok := e.decoratorValue(n, "metadata").(*Object); ok {
		mergeMetadata(schema, metadata.Members...)
	}
	for _, name := range [...]string{"minLength", "maxLength", "minValue", "maxValue"} {
		schema.Set(name, e.decoratorValue(n, name))
	}
	if validate := e.model.Decorator(n, "validate"); validate != nil {
		var args Array
		for _, arg := range validate.Args {
			args = append(args, e.expr(arg))
		}
		schema.Add("validate", args)
	}
	return withMetadata(schema, "description", e.description(n))
}

// description returns the description of a node, or nil. Its lines after the first lose their common indentation.
func (e *emitter) description(n syntax.Node) Value {
	value := e.decoratorValue(n, "description")
	text, _ := value.(String)
	if !strings.ContainsAny(string(text), "\r\n") {
		return value
	}
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text)), "\n")
	indent := len(text)
	for _, line := range lines[1:] {
		if line != "" {
			indent = min(indent, len(line)-len(strings.TrimLeft(line, " \t")))
		}
	}
	for i, line := range lines[1:] {
		lines[i+1] = line[min(indent, len(line)):]
	}
	return String(strings.Join(lines, "\n"))
}

// decoratorValue returns the first argument of a decorator of a node, or nil.
func (e *emitter) decoratorValue(n syntax.Node, name string) Value {
	if decorator := e.model.Decorator(n, name); decorator != nil && len(decorator.Args) > 0 {
		return e.expr(decorator.Args[0])
	}
	return nil
}

// withMetadata sets one member of the metadata of a declaration, unless the value is nil.
func withMetadata(declaration *Object, name string, value Value) *Object {
	if value != nil {
		mergeMetadata(declaration, Member{Name: name, Value: value})
	}
	return declaration
}

// mergeMetadata sets members of the metadata of a declaration. It copies the metadata, which may be shared.
func mergeMetadata(declaration *Object, members ...Member) {
	var merged []Member
	if old := schemaAt(declaration, "metadata"); old != nil {
		merged = slices.Clone(old.Members)
	}
	existing := len(merged)
	for _, member := range members {
		if i := slices.IndexFunc(merged[:existing], func(m Member) bool { return m.Name == member.Name }); i >= 0 {
			merged[i] = member
		} else {
			merged = append(merged, member)
		}
	}
	declaration.Set("metadata", &Object{Members: merged})
}
