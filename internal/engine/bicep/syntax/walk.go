package syntax

// Walk calls visit for n and, if visit returns true, walks the children of n in order. A nil node is ignored.
// No tree is deeper than MaxDepth, so recursion over one is safe.
func Walk(n Node, visit func(Node) bool) {
	if n != nil && visit(n) {
		Children(n, func(child Node) { Walk(child, visit) })
	}
}

// Walk walks every declaration of the file.
func (f *File) Walk(visit func(Node) bool) {
	for _, d := range f.Decls {
		Walk(d, visit)
	}
}

// Children calls visit for each direct child of n.
func Children(n Node, visit func(Node)) {
	switch n := n.(type) {
	case *Ident, *Ref, *Int, *Bool, *Null, *Bad:
	case *String:
		eachOf(visit, n.Exprs)
	case *Array:
		eachOf(visit, n.Items)
	case *Object:
		eachOf(visit, n.Items)
	case *Property:
		each(visit, n.Key, n.Value)
	case *Spread:
		each(visit, n.X)
	case *Paren:
		each(visit, n.X)
	case *Unary:
		each(visit, n.X)
	case *Binary:
		each(visit, n.X, n.Y)
	case *Ternary:
		each(visit, n.Cond, n.Then, n.Else)
	case *Member:
		each(visit, n.X, n.Name)
	case *Index:
		each(visit, n.X, n.Index)
	case *ResourceAccess:
		each(visit, n.X, n.Name)
	case *NonNull:
		each(visit, n.X)
	case *Call:
		each(visit, n.X, n.Name)
		eachOf(visit, n.Args)
	case *Lambda:
		eachOf(visit, n.Params)
		each(visit, n.Body)
	case *For:
		each(visit, n.Item)
		if n.Index != nil {
			visit(n.Index)
		}
		each(visit, n.Source, n.Body)
	case *If:
		each(visit, n.Cond, n.Body)
	case *Local:
		each(visit, n.Name, n.Type)
	case *Decorator:
		each(visit, n.X)
	case Decl:
		eachOf(visit, n.DecoratorList())
		declChildren(n, visit)
	default:
		otherChildren(n, visit)
	}
}

func declChildren(n Decl, visit func(Node)) {
	switch n := n.(type) {
	case *TargetScopeDecl:
		each(visit, n.Value)
	case *MetadataDecl:
		each(visit, n.Name, n.Value)
	case *ParamDecl:
		each(visit, n.Name, n.Type, n.Default)
	case *TypeDecl:
		each(visit, n.Name, n.Value)
	case *VarDecl:
		each(visit, n.Name, n.Type, n.Value)
	case *FuncDecl:
		each(visit, n.Name)
		eachOf(visit, n.Params)
		each(visit, n.Result, n.Body)
	case *ResourceDecl:
		each(visit, n.Name, n.Type, n.Value)
	case *ModuleDecl:
		each(visit, n.Name, n.Path, n.Value)
	case *TestDecl:
		each(visit, n.Name, n.Path, n.Value)
	case *OutputDecl:
		each(visit, n.Name, n.Type, n.Value)
	case *AssertDecl:
		each(visit, n.Name, n.Value)
	case *ExtensionDecl:
		each(visit, n.Spec, n.Config)
		if n.Alias != nil {
			visit(n.Alias)
		}
	case *ImportDecl:
		eachOf(visit, n.Items)
		if n.Wildcard != nil {
			visit(n.Wildcard)
		}
		each(visit, n.Path)
	case *UsingDecl:
		each(visit, n.Path, n.Config)
	case *ExtendsDecl:
		each(visit, n.Path)
	case *ParamAssignment:
		each(visit, n.Name, n.Value)
	case *ExtensionConfigDecl:
		each(visit, n.Alias, n.Config)
	}
}

// otherChildren covers types and the parts of imports.
func otherChildren(n Node, visit func(Node)) {
	switch n := n.(type) {
	case *ImportItem:
		each(visit, n.Name)
		if n.Alias != nil {
			visit(n.Alias)
		}
	case *ImportWildcard:
		each(visit, n.Alias)
	case *ObjectType:
		eachOf(visit, n.Properties)
	case *PropertyType:
		eachOf(visit, n.Decorators)
		each(visit, n.Key, n.Value)
	case *TupleType:
		eachOf(visit, n.Items)
	case *TupleItem:
		eachOf(visit, n.Decorators)
		each(visit, n.Value)
	case *ArrayType:
		each(visit, n.Item)
	case *UnionType:
		eachOf(visit, n.Members)
	case *NullableType:
		each(visit, n.X)
	case *ResourceType:
		each(visit, n.Type)
	case *GenericType:
		each(visit, n.X, n.Name)
		eachOf(visit, n.Args)
	case *ItemsAccess:
		each(visit, n.X)
	case *AdditionalAccess:
		each(visit, n.X)
	}
}

func each(visit func(Node), nodes ...Node) {
	for _, n := range nodes {
		if n != nil {
			visit(n)
		}
	}
}

func eachOf[N Node](visit func(Node), nodes []N) {
	for _, n := range nodes {
		visit(n)
	}
}

// Unparen returns x without the parentheses around it.
func Unparen(x Expr) Expr {
	for {
		paren, ok := x.(*Paren)
		if !ok {
			return x
		}
		x = paren.X
	}
}

// StringValue returns the value of n if it is a string without interpolation.
func StringValue(n Node) (string, bool) {
	if s, ok := n.(*String); ok && len(s.Exprs) == 0 {
		return s.Segments[0], true
	}
	return "", false
}

// KeyName returns the text of a key that is a name or a string without interpolation.
func KeyName(key Node) (string, bool) {
	if ident, ok := key.(*Ident); ok {
		return ident.Name, ident.Name != ""
	}
	return StringValue(key)
}

// Property returns the property with the given name, or nil if there is none or several. The object may be nil.
func (o *Object) Property(name string) *Property {
	if o == nil {
		return nil
	}
	var found *Property
	for _, item := range o.Items {
		if property, ok := item.(*Property); ok {
			if key, ok := KeyName(property.Key); ok && key == name {
				if found != nil {
					return nil
				}
				found = property
			}
		}
	}
	return found
}

// LacksBody reports whether the parser found no body. The result type is then likely to be the misread body.
func (d *FuncDecl) LacksBody() bool { return isBad(d.Body) }

// Body splits the value of a resource or module into its object, loop and condition. Each is nil if it is absent.
func Body(value Expr) (body *Object, loop *For, condition *If) {
	if loop, _ = value.(*For); loop != nil {
		value = loop.Body
	}
	if condition, _ = value.(*If); condition != nil {
		value = condition.Body
	}
	body, _ = value.(*Object)
	return body, loop, condition
}
