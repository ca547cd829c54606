package lint

import (
	"strings"
	"unicode"

	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// checkStyle finds a simpler or safer way to write one node. It always returns true, to continue the walk.
func (l *linter) checkStyle(n syntax.Node) bool {
	switch n := n.(type) {
	case *syntax.Ref:
		l.checkTypeName(n)
	case *syntax.String:
		l.checkInterpolation(n)
	case *syntax.Property:
		if needsNoQuotes(n.Key) {
			l.report(n.Key.Span(), "prefer-unquoted-property-names", "this property name needs no quotes: remove them")
		}
	case *syntax.Member:
		l.checkOptionalAccess(n, n.X, n.Safe)
	case *syntax.Index:
		l.checkOptionalAccess(n, n.X, n.Safe)
		if needsNoQuotes(n.Index) {
			l.report(l.spanFrom('[', n.Index).To(n.Span()), "prefer-unquoted-property-names",
				"this property name needs no brackets and quotes: write it after a dot")
		}
	case *syntax.Call:
		l.checkCall(n)
	case *syntax.Ternary:
		l.checkGuardedAccess(n)
	case syntax.Decorable:
		l.checkMetadata(n)
	}
	return true
}

func (l *linter) checkTypeName(n *syntax.Ref) {
	if n.Name != "any" && n.Name != "object" && n.Name != "array" || l.model.SymbolOf(n) != nil || !isType(n) {
		return
	}
	rule := "use-user-defined-types"
	if n.Name == "any" {
		rule = "no-explicit-any"
	}
	l.report(n.Span(), rule, "the content of a value of type %s is not checked: declare a more precise type", n.Name)
}

// isType reports whether a node is in the position of a type.
func isType(n syntax.Node) bool {
	switch parent := n.Parent().(type) {
	case *syntax.ParamDecl:
		return n == parent.Type
	case *syntax.VarDecl:
		return n == parent.Type
	case *syntax.OutputDecl:
		return n == parent.Type
	case *syntax.FuncDecl:
		return n == parent.Result
	case *syntax.Paren, *syntax.NonNull, *syntax.Member, *syntax.Index, *syntax.Unary:
		return isType(parent)
	case *syntax.TypeDecl, *syntax.Local, *syntax.PropertyType, *syntax.TupleItem, *syntax.ArrayType, *syntax.UnionType,
		*syntax.NullableType, *syntax.ItemsAccess, *syntax.AdditionalAccess:
		return true
	}
	return false
}

func (l *linter) checkInterpolation(n *syntax.String) {
	if len(n.Exprs) != 1 || n.Segments[0] != "" || n.Segments[1] != "" || !isString(l.model.TypeOf(n.Exprs[0])) {
		return
	}
	switch parent := n.Parent().(type) {
	case *syntax.VarDecl, *syntax.ParamDecl, *syntax.OutputDecl:
	case *syntax.Property:
		if parent.Key == syntax.Node(n) {
			return
		}
	default:
		return
	}
	l.report(n.Span(), "simplify-interpolation", "the interpolated value is already a string: write it without '${}'")
}

func needsNoQuotes(key syntax.Node) bool {
	name, _ := syntax.StringValue(key)
	for i, r := range name {
		if r > unicode.MaxASCII || r != '_' && !unicode.IsLetter(r) && (i == 0 || !unicode.IsDigit(r)) {
			return false
		}
	}
	return name != "" && name != "true" && name != "false" && name != "null"
}

func (l *linter) checkCall(n *syntax.Call) {
	switch name := l.builtinName(n); {
	case name == "concat" && len(n.Args) > 1:
		if isString(l.model.TypeOf(n)) && !l.model.File.HasErrors(n) {
			l.report(n.Span(), "prefer-interpolation", "interpolation is easier to read than concat(): write '${a}${b}'")
		}
	case name == "json" && len(n.Args) == 1:
		if text, _ := syntax.StringValue(n.Args[0]); strings.TrimSpace(text) == "null" {
			l.report(n.Span(), "simplify-json-null", "this call always returns null: write null")
		}
	}
}

func (l *linter) checkOptionalAccess(n, base syntax.Expr, safe bool) {
	_, asserted := n.Parent().(*syntax.NonNull)
	if _, object := l.model.TypeOf(base).(*types.ObjectType); object && !safe && !asserted && types.IsNullable(l.model.TypeOf(n)) {
		l.report(n.Span(), "use-safe-access", "the deployment fails if this optional property is absent: read it with .? or [?]")
	}
}

// checkGuardedAccess finds `contains(a, 'b') ? a.b : c`.
func (l *linter) checkGuardedAccess(n *syntax.Ternary) {
	base, key := selection(n.Then)
	if base == nil || l.builtinName(n.Cond) != "contains" {
		return
	}
	args, text := n.Cond.(*syntax.Call).Args, l.model.File.TextOf
	name := text(key)
	if _, ok := key.(*syntax.Ident); ok {
		name = "'" + name + "'"
	}
	if len(args) == 2 && text(args[0]) == text(base) && text(args[1]) == name {
		l.report(n.Span(), "use-safe-access", "safe access makes contains() unnecessary: write object.?property ?? fallback")
	}
}

func (l *linter) checkMetadata(n syntax.Decorable) {
	metadata := l.model.Decorator(n, "metadata")
	if metadata == nil || len(metadata.Args) == 0 || l.model.Decorator(n, "description") == nil {
		return
	}
	object, _ := metadata.Args[0].(*syntax.Object)
	if description := object.Property("description"); description != nil {
		l.report(description.Key.Span(), "no-conflicting-metadata", "@description() also sets the description: remove one of the two")
	}
}

// selection splits `base.key` or `base[key]`. Both are nil for other nodes.
func selection(n syntax.Node) (base, key syntax.Node) {
	switch n := n.(type) {
	case *syntax.Member:
		return n.X, n.Name
	case *syntax.Index:
		return n.X, n.Index
	}
	return nil, nil
}

// spanFrom returns the span of n extended to the punctuation that precedes it.
func (l *linter) spanFrom(punctuation byte, n syntax.Node) diag.Span {
	span := n.Span()
	if start := strings.LastIndexByte(l.model.File.Text[:span.Start], punctuation); start >= 0 {
		span.Start = start
	}
	return span
}
