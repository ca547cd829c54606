package semantic

import (
	"cmp"
	"math"
	"slices"

	"github.com/radial-project/radial/internal/engine/bicep/builtins"
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// expressionResults is what checking the expressions of a file yields beside their types.
type expressionResults struct {
	calls     map[*syntax.Call]*builtins.Function
	constants map[*syntax.Call]any
	// chains holds, for an access that `.?` may cut short, the type that it has if that does not happen.
	chains map[syntax.Node]types.Type
	// unionReads holds the types of properties that were read from unions without a diagnostic.
	unionReads map[unionRead]types.Type
	folder     builtins.Folder
	// faults holds the positions in Diagnostics of the errors that make an enclosing call fail.
	faults []int
	// spreadProperties and loadedBytes count the work of spreads and load functions, which is bounded for each file.
	spreadProperties, loadedBytes int
}

const (
	// maxSpreadProperties bounds the properties that the spreads of one file copy into types. Later spreads are untyped.
	maxSpreadProperties = 500_000
	// maxLoopIndex is the highest index of a loop over an array of unknown length.
	maxLoopIndex = 800
)

var builtinTypeNames = []string{"any", "array", "bool", "int", "object", "resourceInput", "resourceOutput", "string"}

// store sets an entry of a map that may be nil.
func store[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

// fail reports an error in an expression and returns the type of such an expression.
func (c *checker) fail(span diag.Span, code diag.Code, format string, args ...any) types.Type {
	defer c.markFaults(len(c.Diagnostics))
	c.errorf(span, code, format, args...)
	return types.Error
}

// markFaults adds the diagnostics from a position on to the faults.
func (c *checker) markFaults(from int) {
	for i := from; i < len(c.Diagnostics); i++ {
		c.faults = append(c.faults, i)
	}
}

// inferType checks an expression and returns its type. An expression with a faulty part has the type types.Error.
func (c *checker) inferType(x syntax.Expr) types.Type {
	switch x := x.(type) {
	case *syntax.Null:
		return types.Null
	case *syntax.Bool:
		return types.BoolLiteral(x.Value)
	case *syntax.Int:
		return c.inferInt(x)
	case *syntax.String:
		return c.inferString(x)
	case *syntax.Ref:
		return c.inferRef(x)
	case *syntax.Array:
		return c.inferArray(x)
	case *syntax.Object:
		return c.inferObject(x)
	case *syntax.Paren:
		return c.typeOf(x.X)
	case *syntax.Spread:
		return c.inferSpread(x)
	case *syntax.NonNull:
		return types.NonNull(c.typeOf(x.X))
	case *syntax.Unary:
		return c.inferUnary(x)
	case *syntax.Binary:
		return c.inferBinary(x)
	case *syntax.Ternary:
		return c.inferTernary(x)
	case *syntax.Member:
		return c.inferAccess(x, x.X)
	case *syntax.Index:
		return c.inferAccess(x, x.X)
	case *syntax.ResourceAccess:
		return c.inferNestedResource(x)
	case *syntax.Call:
		return c.inferCall(x)
	case *syntax.Lambda:
		return c.inferLambda(x)
	case *syntax.For:
		return c.inferFor(x)
	case *syntax.If:
		c.conditionType(x.Cond)
		return c.typeOf(x.Body)
	}
	return types.Error
}

func (c *checker) typesOf(list []syntax.Expr) []types.Type {
	all := make([]types.Type, len(list))
	for i, x := range list {
		all[i] = c.typeOf(x)
	}
	return all
}

func (c *checker) inferInt(x *syntax.Int) types.Type {
	if x.Value <= math.MaxInt64 {
		return types.IntLiteral(int64(x.Value))
	}
	span, limit := x.Span(), uint64(math.MaxInt64)
	if sign, ok := x.Parent().(*syntax.Unary); ok && sign.Op == syntax.Minus {
		span, limit = sign.Span(), limit+1
	}
	if x.Value > limit {
		c.errorf(span, diag.IntegerOverflow, "the integer does not fit in 64 bits; write it as a string")
	}
	return types.Int
}

func (c *checker) inferString(x *syntax.String) types.Type {
	if len(x.Exprs) == 0 {
		return types.StringLiteral(x.Segments[0])
	}
	values := c.typesOf(x.Exprs)
	if slices.Contains(values, types.Error) {
		return types.Error
	}
	return c.folder.Interpolate(x.Segments, values)
}

func (c *checker) inferRef(x *syntax.Ref) types.Type {
	s := c.SymbolOf(x)
	switch {
	case s == nil && x.Name == "":
		return types.Error
	case s == nil && slices.Contains(builtinTypeNames, x.Name), s != nil && s.Kind == KindType:
		return c.fail(x.Span(), diag.TypeUsedAsValue, "%q is a type, but a value is needed here", x.Name)
	case s == nil && c.globalFunction(x.Name) != nil, s != nil && s.Kind == KindFunction:
		return c.fail(x.Span(), diag.NameIsNotAValue, "%q is a function; call it as %[1]s(...)", x.Name)
	case s == nil && x.Name == "base" && c.isParams():
		return c.fail(x.Span(), diag.BaseWithoutExtends, `"base" holds the parameters of an extended file; add an "extends" declaration`)
	case s == nil:
		return c.unknownName(x.Span(), x.Name, builtinTypeNames)
	case s.Kind == KindOutput, s.Kind == KindMetadata, s.Kind == KindAssert, s.Kind == KindExtensionConfig, s.Kind == KindInvalid:
		return c.fail(x.Span(), diag.NameIsNotAValue, "the %s %q cannot be used as a value", s.Kind, x.Name)
	}
	t := c.symbolType(s)
	if t == types.Error && s.Origin == nil && s.Kind != KindWildcard {
		return c.fail(x.Span(), diag.ReferenceToInvalidDeclaration, "the %s %q cannot be used until its errors are fixed", s.Kind, x.Name)
	}
	if s.Kind == KindNamespace || s.Kind == KindWildcard || s.Kind == KindThis {
		if code := c.namespaceMisuse(x); code != "" && !c.File.IsParams {
			return c.fail(x.Span(), code, "the namespace %q is not a value; use one of its members", x.Name)
		}
	}
	return t
}

// namespaceMisuse returns the code for a namespace at x if the enclosing expression would take it for an object.
// The whole value of a declaration is checked with that declaration.
func (c *checker) namespaceMisuse(x syntax.Expr) diag.Code {
	switch parent := x.Parent().(type) {
	case *syntax.Paren:
		return c.namespaceMisuse(parent)
	case *syntax.Call:
		if f := c.calls[parent]; f != nil && len(f.Overloads) > 1 && len(parent.Args) > 0 && parent.Args[0] == x {
			return diag.NoMatchingOverload
		}
		if parent.X != x {
			return diag.ArgumentTypeMismatch
		}
	case *syntax.Property:
		return diag.PropertyTypeMismatch
	case *syntax.Binary:
		if parent.Op == syntax.Equal || parent.Op == syntax.NotEqual || parent.Op == syntax.Coalesce {
			return diag.InvalidBinaryOperands
		}
	case *syntax.Ternary:
		if loop, ok := outsideParens(parent).Parent().(*syntax.For); ok && parent.Cond != x && syntax.Unparen(loop.Source) == parent {
			return diag.LoopOverNonArray
		}
		if parent.Cond != x {
			return diag.NamespaceUsedAsValue
		}
	case *syntax.For:
		if parent.Source != x {
			return diag.NamespaceUsedAsValue
		}
	case *syntax.Array, *syntax.String, *syntax.Spread, *syntax.Lambda, *syntax.NonNull:
		return diag.NamespaceUsedAsValue
	}
	return ""
}

// outsideParens returns n with the parentheses that directly enclose it.
func outsideParens(n syntax.Node) syntax.Node {
	if paren, ok := n.Parent().(*syntax.Paren); ok {
		return outsideParens(paren)
	}
	return n
}

// unknownName reports a name that nothing declares.
func (c *checker) unknownName(span diag.Span, name string, builtin []string) types.Type {
	if code, instead := builtins.Replacement(name); code != "" {
		return c.fail(span, code, "the ARM function %q is not available in Bicep; use %s", name, instead)
	}
	defer c.markFaults(len(c.Diagnostics))
	c.undefined(span, name, builtin)
	return types.Error
}

func (c *checker) inferSpread(x *syntax.Spread) types.Type {
	container := types.Array
	if _, ok := x.Parent().(*syntax.Object); ok {
		container = types.Object
	}
	t := c.typeOf(x.X)
	if t != types.Error && !types.Assignable(t, container) {
		return c.fail(x.Span(), diag.InvalidSpread, "only an %s can be spread here, but the value has type %s", container, t)
	}
	return t
}

func (c *checker) inferArray(x *syntax.Array) types.Type {
	items, failed := make([]types.Ref, 0, len(x.Items)), false
	// unplaced holds the item types of the spreads that are not expanded into the tuple.
	var unplaced []types.Type
	for _, item := range x.Items {
		t := c.typeOf(item)
		if _, ok := item.(*syntax.Bad); ok {
			continue
		}
		failed = failed || t == types.Error
		if _, ok := item.(*syntax.Spread); !ok {
			items = append(items, t)
		} else if tuple, ok := t.(*types.TupleType); ok && len(items)+len(tuple.Items) <= builtins.MaxTupleItems {
			items = append(items, tuple.Items...)
		} else {
			unplaced = append(unplaced, cmp.Or(types.Item(t), types.Any))
		}
	}
	tuple := &types.TupleType{Items: items}
	switch {
	case failed:
		return types.Error
	case unplaced != nil:
		return types.ArrayOf(builtins.Either(append(unplaced, types.Item(tuple))...))
	}
	return tuple
}

func (c *checker) inferObject(x *syntax.Object) types.Type {
	object := &types.ObjectType{Name: "object", Properties: make([]types.Property, 0, len(x.Items))}
	var additional []types.Type
	failed := false
	for _, item := range x.Items {
		switch item := item.(type) {
		case *syntax.MissingDecl:
			c.checkDanglingDecorators(item)
		case *syntax.Property:
			t := c.typeOf(item.Value)
			if name, ok := syntax.KeyName(item.Key); ok {
				object.Properties = append(object.Properties, types.Property{Name: name, Type: t, Flags: types.Required})
			} else if _, ok := item.Key.(*syntax.String); ok && c.typeOf(item.Key) == types.Error {
				failed = true
			} else {
				additional = append(additional, t)
			}
			failed = failed || t == types.Error
		case *syntax.Spread:
			failed = c.typeOf(item) == types.Error || failed
			spread, ok := c.typeOf(item).(*types.ObjectType)
			if !ok || c.spreadProperties > maxSpreadProperties {
				spread = types.Object.(*types.ObjectType)
			}
			c.spreadProperties += len(spread.Properties)
			object.Properties = append(object.Properties, spread.Properties...)
			if spread.Additional != nil {
				additional = append(additional, spread.Additional.Resolve())
			}
		}
	}
	count := len(object.Properties)
	object.Properties = lastOfEachName(object.Properties)
	if len(object.Properties) < count && c.reportRepeatedKeys(x) || failed {
		return types.Error
	}
	if additional != nil {
		object.Additional = builtins.Either(additional...)
	}
	return object
}

// lastOfEachName lets a property replace an earlier one with the same name. It reuses the slice.
func lastOfEachName(properties []types.Property) []types.Property {
	if len(properties) < 2 {
		return properties
	}
	positions, distinct := make(map[string]int, len(properties)), properties[:0]
	for _, p := range properties {
		if i, ok := positions[p.Name]; ok {
			distinct[i] = p
		} else {
			positions[p.Name], distinct = len(distinct), append(distinct, p)
		}
	}
	return distinct
}

func (c *checker) reportRepeatedKeys(x *syntax.Object) (found bool) {
	var keys []syntax.Node
	counts := map[string]int{}
	for _, item := range x.Items {
		if property, ok := item.(*syntax.Property); ok {
			if name, ok := syntax.KeyName(property.Key); ok {
				keys = append(keys, property.Key)
				counts[name]++
			}
		}
	}
	for _, key := range keys {
		if name, _ := syntax.KeyName(key); counts[name] > 1 {
			c.fail(key.Span(), diag.DuplicateProperty, "the object has the property %q more than once; remove or rename one", name)
			found = true
		}
	}
	return found
}

// warnNullable warns that a value which must not be null may be.
func (c *checker) warnNullable(span diag.Span, t types.Type) {
	if types.IsNullable(t) {
		c.warnf(span, diag.PossiblyNullValue, "a value of type %s may be null; give a default with ?? or assert that it is not null with !", t)
	}
}

// inBranch reports whether x is in a branch of a conditional expression, whose condition may have excluded null.
func inBranch(x syntax.Node) bool {
	for ; x != nil; x = x.Parent() {
		if ternary, ok := x.Parent().(*syntax.Ternary); ok && ternary.Cond != x {
			return true
		}
	}
	return false
}

func (c *checker) inferUnary(x *syntax.Unary) types.Type {
	operand := c.typeOf(x.X)
	if operand == types.Error {
		return operand
	}
	t := builtins.Unary(x.Op, types.NonNull(operand))
	if t == nil || types.IsNullable(operand) && !inBranch(x) {
		return c.fail(x.Span(), diag.InvalidUnaryOperand, "the operator %s does not take a value of type %s", x.Op, operand)
	}
	c.warnNullable(x.Span(), operand)
	return t
}

func (c *checker) inferBinary(x *syntax.Binary) types.Type {
	left, right := c.typeOf(x.X), c.typeOf(x.Y)
	if left == types.Error || right == types.Error {
		return types.Error
	}
	t, err := c.folder.Binary(x.Op, left, right)
	if t == nil && inBranch(x) {
		if t, err = c.folder.Binary(x.Op, types.NonNull(left), types.NonNull(right)); t != nil {
			c.warnNullable(x.Span(), left)
			c.warnNullable(x.Span(), right)
		}
	}
	if err != nil {
		c.warnf(x.Span(), diag.EvaluationWillFail, "the operator %s will fail in a deployment: %v", x.Op, err)
	}
	switch {
	case t == types.Error:
		return c.fail(x.Span(), diag.DivisionByZero, "the divisor is zero")
	case t != nil:
		return t
	case x.Op == syntax.Plus && types.Assignable(left, types.String) && types.Assignable(right, types.String):
		return c.fail(x.Span(), diag.InvalidBinaryOperands, "the operator + does not join strings; write '${a}${b}'")
	}
	return c.fail(x.Span(), diag.InvalidBinaryOperands, "the operator %s does not take values of types %s and %s", x.Op, left, right)
}

func (c *checker) conditionType(x syntax.Expr) types.Type {
	t := c.typeOf(x)
	if t != types.Error && !types.Assignable(types.NonNull(t), types.Bool) {
		return c.fail(x.Span(), diag.ConditionNotBool, "a condition must be a bool, but this one has type %s", t)
	}
	c.warnNullable(x.Span(), t)
	return types.NonNull(t)
}

func (c *checker) inferTernary(x *syntax.Ternary) types.Type {
	c.typeOf(x.Cond)
	then, otherwise := c.typeOf(x.Then), c.typeOf(x.Else)
	if then == types.Error || otherwise == types.Error {
		return types.Error
	}
	condition := c.conditionType(x.Cond)
	switch value, known := types.BoolValue(condition); {
	case condition == types.Error:
		return condition
	case known && value:
		return then
	case known:
		return otherwise
	}
	either := builtins.Either(then, otherwise)
	return cmp.Or(types.Collapse(either), either)
}
