package ide

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/builtins"
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// This file lists the symbols, functions, types and properties that fit a node.

func (c *completer) addSymbols(symbols []*semantic.Symbol) {
	for _, s := range symbols {
		item, r := Item{Label: s.Name, Kind: Variable, Detail: describeSymbol(s), Description: s.Description()}, rankSymbol
		switch s.Kind {
		case semantic.KindResource:
			item.Kind = Resource
		case semantic.KindModule:
			item.Kind = Module
		case semantic.KindFunction:
			item.Kind = Function
		case semantic.KindType:
			item.Kind = Type
		case semantic.KindNamespace, semantic.KindWildcard:
			item.Kind, r = Namespace, rankLast
		}
		c.add(r, item)
	}
}

func (c *completer) addFunction(prefix string, f *builtins.Function) {
	c.add(rankFunction, Item{Label: prefix + f.Name, Kind: Function, Detail: describeFunction(f)[0]})
}

// prefer moves the items with a label to the top.
func (c *completer) prefer(label string) {
	for i := range c.Items {
		if c.Items[i].Label == label {
			c.Items[i].rank = rankFirst
		}
	}
}

// addBuiltins adds the functions of a namespace, and qualifies those whose name a symbol hides.
func (c *completer) addBuiltins(namespace *semantic.Symbol, functions []*builtins.Function, visible []*semantic.Symbol) {
	for _, f := range functions {
		if slices.ContainsFunc(visible, func(s *semantic.Symbol) bool { return s.Name == f.Name }) {
			c.addFunction(namespace.Name+".", f)
		} else {
			c.addFunction("", f)
		}
	}
}

// addValues adds what an expression at n can start with.
func (c *completer) addValues(n syntax.Node) {
	expected := expectedType(c.model, n)
	c.addLiterals(expected)
	if index, ok := n.Parent().(*syntax.Index); ok {
		c.addIndexes(index, n)
	}
	if array, ok := n.Parent().(*syntax.Array); ok && len(array.Items) == 1 {
		c.addKeywords(rankLast, "for")
	}
	if c.mustBeConstant(n) {
		return
	}
	visible := c.model.Visible(n)
	c.addSymbols(slices.DeleteFunc(slices.Clone(visible), func(s *semantic.Symbol) bool { return !c.usableAt(s, n) }))
	for _, s := range c.model.Resources {
		if s.Nested && s.Name != "" && !slices.Contains(visible, s) && c.usableAt(s, n) {
			c.add(rankSymbol, Item{Label: s.QualifiedName(), Kind: Resource, Detail: describeSymbol(s), Description: s.Description()})
		}
	}
	for _, namespace := range c.model.Namespaces {
		c.addBuiltins(namespace, c.model.CallableAt(namespace.Builtin, n), visible)
	}
	if expected == typeindex.ScopeType() {
		c.prefer("toDeploymentScope")
	}
	for outer := n; outer != nil; outer = outer.Parent() {
		if s := c.model.SymbolOf(outer); s != nil && s.Kind == semantic.KindResource && s.Decl == outer && !s.Existing &&
			s.Body != nil && s.Body.Span().Contains(n.Span()) {
			c.add(rankLast, Item{Label: "this", Kind: Namespace})
		}
	}
	if expected == types.Any {
		c.addKeywords(rankLast, "true", "false", "null")
	}
}

// mustBeConstant reports whether n is in a place that takes only literals.
func (c *completer) mustBeConstant(n syntax.Node) bool {
	for ; n != nil; n = n.Parent() {
		switch n.(type) {
		case *syntax.Lambda:
			return false
		case *syntax.TargetScopeDecl, *syntax.MetadataDecl, *syntax.Decorator:
			return true
		}
	}
	return false
}

// usableAt reports whether a symbol is a value that an expression at n may use.
func (c *completer) usableAt(s *semantic.Symbol, n syntax.Node) bool {
	switch s.Kind {
	case semantic.KindType, semantic.KindInvalid, semantic.KindAssert, semantic.KindTest, semantic.KindExtensionConfig:
		return false
	case semantic.KindLocal:
		return true
	case semantic.KindNamespace:
		return s.Builtin != "" || len(readableProperties(symbolType(s))) > 0
	}
	var innermost syntax.Node
	for ; n != nil && innermost == nil; n = n.Parent() {
		if _, ok := n.(syntax.Decl); ok {
			innermost = n
		}
	}
	switch innermost.(type) {
	case *syntax.ParamDecl:
		if s.Kind != semantic.KindParam && s.Kind != semantic.KindFunction && s.Kind != semantic.KindWildcard {
			return false
		}
	case *syntax.FuncDecl:
		if s.Kind == semantic.KindResource {
			return false
		}
	}
	return s.Decl != innermost
}

// addLiterals adds the values of a type that has few.
func (c *completer) addLiterals(t types.Type) {
	for _, member := range types.Members(t) {
		value, isString := types.StringValue(member)
		switch _, isBool := member.(*types.BoolType); {
		case types.FlagsOf(member)&types.Secure != 0:
		case isString:
			c.addString(rankFirst, Item{Label: value, Kind: Value})
		case c.quoted:
		case member == types.Null:
			c.addKeywords(rankSecond, "null")
		case isBool && !types.IsLiteral(member):
			c.addKeywords(rankFirst, "true", "false")
		case !types.IsArray(member) && !types.IsObject(member) && types.IsLiteral(member):
			c.add(rankFirst, Item{Label: member.String(), Kind: Value})
		}
	}
}

func (c *completer) addTypes(n syntax.Node) {
	if _, ok := n.Parent().(*syntax.GenericType); ok {
		c.addResourceTypes(c.model.Namespaces, nil)
		return
	}
	c.addBuiltinTypes()
	switch n.Parent().(type) {
	case *syntax.ParamDecl, *syntax.OutputDecl:
		c.addKeywords(rankLast, "resource")
	}
	c.addSymbols(slices.DeleteFunc(c.model.Visible(n), func(s *semantic.Symbol) bool {
		return s.Kind != semantic.KindType && s.Kind != semantic.KindWildcard || s.Decl == n.Parent()
	}))
}

func (c *completer) addBuiltinTypes() {
	for _, name := range semantic.BuiltinTypeNames() {
		c.add(rankSecond, Item{Label: name, Kind: Type})
	}
}

// addDecorators adds the decorators that fit. bare is set if they do not follow "sys.", in which case symbols may hide them.
func (c *completer) addDecorators(decorator *syntax.Decorator, bare bool) {
	var visible []*semantic.Symbol
	if bare {
		visible = c.model.Visible(decorator)
	}
	for _, namespace := range c.model.Namespaces {
		if namespace.Builtin == "sys" {
			c.addBuiltins(namespace, c.model.DecoratorsFor(decorator.Parent()), visible)
			if bare {
				c.addSymbols([]*semantic.Symbol{namespace})
			}
		}
	}
}

// addMembers adds what may follow the dot after base in the node n.
func (c *completer) addMembers(n, base syntax.Node) {
	s := c.model.SymbolOf(syntax.Unparen(base))
	if decorator, ok := n.Parent().(*syntax.Decorator); ok {
		if s != nil && s.Builtin == "sys" {
			c.addDecorators(decorator, false)
		}
		return
	}
	switch {
	case s != nil && s.Kind == semantic.KindWildcard:
		c.addSymbols(slices.DeleteFunc(s.Target.ExportList(), func(export *semantic.Symbol) bool {
			return inType(n) != (export.Kind == semantic.KindType)
		}))
	case s != nil && s.Builtin == "sys" && inType(n):
		c.addBuiltinTypes()
	case s != nil && s.Builtin != "":
		c.addBuiltins(s, c.model.CallableAt(s.Builtin, n), nil)
	case s != nil && s.Kind == semantic.KindThis:
		c.addBuiltins(s, c.model.CallableAt("this", n), nil)
	default:
		c.addReadable(valueType(c.model, base), inType(n))
	}
}

// readableProperties returns the properties that can be read from a value.
func readableProperties(t types.Type) (properties []*types.Property) {
	for _, object := range readableObjects(t) {
		for i := range object.Properties {
			if p := &object.Properties[i]; p.Flags&(types.WriteOnly|types.Fallback) == 0 {
				properties = append(properties, p)
			}
		}
	}
	return properties
}

func propertyItem(p *types.Property) Item {
	return Item{Label: p.Name, Kind: Property, Detail: p.Type.Resolve().String(), Description: descriptionOf(p)}
}

// addReadable adds the properties and methods of a value. A property that is no name becomes an index, without the dot.
func (c *completer) addReadable(t types.Type, typesOnly bool) {
	dot := strings.LastIndexByte(c.text[:c.Span.Start], '.')
	for _, p := range readableProperties(t) {
		item := propertyItem(p)
		if !isName(p.Name) {
			if strings.ContainsAny(c.text[dot:c.Span.Start], "/\r\n") {
				continue // A comment follows the dot.
			}
			item.Text, item.Remove = "["+strings.TrimSpace(c.text[dot+1:c.Span.Start])+quote(p.Name)+"]", diag.Span{Start: dot, End: c.Span.Start}
		}
		c.add(rankFirst, item)
	}
	resource, ok := types.NonNull(t).(*types.ResourceType)
	if !ok || typesOnly {
		return
	}
	for _, body := range types.Objects(types.Body(resource)) {
		names := []string{"getSecret"}
		for _, method := range body.Methods {
			names = append(names, method.Name)
		}
		for _, name := range names {
			if f := builtins.Method(resource, body, name); f != nil {
				c.addFunction("", f)
			}
		}
	}
}

// addIndexes adds the names of properties as strings, if n is the index of an access.
func (c *completer) addIndexes(access *syntax.Index, n syntax.Node) {
	if n != access.Index {
		return
	}
	for _, p := range readableProperties(valueType(c.model, access.X)) {
		item := propertyItem(p)
		item.Kind = Value
		c.addString(rankFirst, item)
	}
}

// addProperties adds the properties that the object of the edited one still lacks, the required ones first.
func (c *completer) addProperties(edited *syntax.Property) {
	if words := c.wordsBefore(); len(words) > 0 && words[len(words)-1] != "{" && words[len(words)-1] != "," {
		return
	}
	object := edited.Parent().(*syntax.Object)
	present := map[string]bool{}
	for _, item := range object.Items {
		if property, ok := item.(*syntax.Property); ok {
			name, _ := syntax.KeyName(property.Key)
			present[name] = true
		}
	}
	colon := ": "
	if strings.HasPrefix(strings.TrimLeft(c.text[c.Span.End:], " \t"), ":") {
		colon = ""
	}
	for _, t := range expectedObjects(c.model, object, edited) {
		for i := range t.Properties {
			p := &t.Properties[i]
			if present[p.Name] || p.Flags&(types.ReadOnly|types.Fallback) != 0 {
				continue
			}
			item, r := propertyItem(p), rankSecond
			if isRequired(p) {
				item.Detail, r = item.Detail+" (required)", rankFirst
			}
			if c.quoted {
				c.addString(r, item)
			} else {
				item.Text = key(p.Name) + colon
				c.add(r, item)
			}
		}
	}
	owner := object.Parent()
	if condition, ok := owner.(*syntax.If); ok {
		owner = condition.Parent()
	}
	if _, ok := owner.(*syntax.ResourceDecl); ok && !c.quoted && colon != "" {
		c.addKeywords(rankLast, "resource")
	}
}

// addParameters adds the parameters that a parameters file has not assigned, the required ones first.
func (c *completer) addParameters() {
	if c.model.Using == nil {
		return
	}
	for _, s := range c.model.Using.Params {
		if slices.ContainsFunc(c.model.ParamAssignments, func(assigned *semantic.Symbol) bool { return assigned.Name == s.Name }) {
			continue
		}
		item, r := Item{Label: s.Name, Kind: Property, Detail: symbolType(s).String(), Description: s.Description()}, rankSecond
		if s.Required() {
			item.Detail, r = item.Detail+" (required)", rankFirst
		}
		c.add(r, item)
	}
}

// addExports adds the exports that an import does not have yet.
func (c *completer) addExports(d *syntax.ImportDecl) {
	source := c.model.Referenced(d.Path)
	if source == nil {
		return
	}
	c.addSymbols(slices.DeleteFunc(source.ExportList(), func(s *semantic.Symbol) bool {
		return slices.ContainsFunc(d.Items, func(item *syntax.ImportItem) bool {
			name, _ := syntax.KeyName(item.Name)
			return name == s.Name
		})
	}))
	for i := range c.Items {
		if item := &c.Items[i]; !isName(item.Label) {
			item.Text = quote(item.Label) + " as "
		}
	}
}
