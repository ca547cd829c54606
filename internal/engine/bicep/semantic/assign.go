package semantic

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// These bounds end the comparison of types that are nested too deeply or that repeat shared parts too often.
const (
	maxTypeDepth       = 10_000
	maxAssignSteps     = 2_000_000
	assignStepsPerNode = 10
	// maxIndirectFindings is the number of diagnostics after which an assignment follows no more variables and types.
	maxIndirectFindings = 100
)

// slotKind says what receives a value, which decides the code of a mismatch.
type slotKind uint8

const (
	slotValue slotKind = iota
	slotProperty
	slotItem
	slotSpread
)

// assignment is a position in the comparison of a value with its declared type. It is passed by value, so each step
// into the value changes it only for the parts below.
type assignment struct {
	c *checker
	// origin is the use of a variable through which the value was reached. Most diagnostics point there.
	origin syntax.Node
	slot   slotKind
	// property is the name of the property if the slot is one.
	property string
	// warn makes a mismatch in the slot a warning.
	warn bool
	// inResource makes mismatches with a type index warnings, since the index may be out of date.
	inResource  bool
	disallowAny bool
	depth       int
	// firstFinding is the number of diagnostics that the file had when the comparison began.
	firstFinding int
}

// comparison identifies the check of a variable's value, or of a type alone, against a target.
type comparison struct {
	value          syntax.Expr
	source, target types.Type
	disallowAny    bool
}

// checkAssign reports where an expression does not fit the target, and returns the target narrowed by the expression.
func (c *checker) checkAssign(x syntax.Expr, target types.Type) types.Type {
	return assignment{c: c}.run(x, target)
}

func (a assignment) run(x syntax.Expr, target types.Type) types.Type {
	source := a.c.typeOf(x)
	store(&a.c.assigned, x, target)
	a.firstFinding = len(a.c.Diagnostics)
	return a.check(x, source, target)
}

// reportf adds a warning or an error.
func (a assignment) reportf(warn bool, n syntax.Node, code diag.Code, format string, args ...any) {
	if warn {
		a.c.warnf(n.Span(), code, format, args...)
	} else {
		a.c.errorf(n.Span(), code, format, args...)
	}
}

func (a assignment) at(n syntax.Node) syntax.Node { return cmp.Or(a.origin, n) }

func warnsOnMismatch(t types.Type) bool { return types.FlagsOf(t)&types.WarnOnMismatch != 0 }

// check compares source, which is the type of x or of a part of x that has no syntax of its own, with the target.
func (a assignment) check(x syntax.Expr, source, target types.Type) types.Type {
	a.depth++
	switch {
	case source == types.Any && a.disallowAny:
		a.reportf(false, a.at(x), diag.AnyNotAllowed, "a value of type any is not allowed here; name a %s directly",
			strings.ReplaceAll(target.String(), " | ", " or "))
		return target
	case target == types.Error || a.exhausted(x):
		return target
	case types.IsObject(source) && a.c.namesNamespace(x):
		a.mismatch(x, source, target)
		return target
	case source != types.Error && (target == types.Any || source == target):
		return source
	}
	if loop, ok := x.(*syntax.For); ok && types.IsArray(target) && source == a.c.TypeOf(x) {
		return types.ArrayOf(a.check(loop.Body, a.c.TypeOf(loop.Body), types.Item(target)))
	}
	if source == types.Error {
		a.checkSoundParts(x, types.NonNull(target))
		return target
	}
	target = types.Merge(target)
	if !types.Assignable(source, target) {
		if !types.IsNullable(source) || !types.Assignable(types.NonNull(source), target) {
			a.mismatch(x, source, target)
			return target
		}
		a.reportf(true, x, diag.PossiblyNullValue,
			"the value may be null, but %s is expected; give a default with ?? or assert that it is not null with !", target)
		source = types.NonNull(source)
	}
	return a.checkParts(x, source, target)
}

// exhausted counts a step and reports whether a bound has been passed. checkFile reports the position.
func (a assignment) exhausted(x syntax.Expr) bool {
	if a.c.tooComplex == nil && a.depth > maxTypeDepth {
		a.c.tooComplex = x
	}
	return !a.c.spend(1, x)
}

// checkParts compares the bounds, items or properties of a value that is of the right kind.
func (a assignment) checkParts(x syntax.Expr, source, target types.Type) types.Type {
	switch t := target.(type) {
	case *types.IntType, *types.StringType:
		return a.checkScalar(x, source, target)
	case *types.UnionType:
		return a.checkUnion(x, source, t)
	case *types.ResourceType:
		return target
	case *types.LambdaType:
		if lambda, ok := x.(*syntax.Lambda); ok {
			a.check(lambda.Body, a.c.TypeOf(lambda.Body), t.Result)
		}
	case *types.ArrayType, *types.TupleType, *types.ObjectType, *types.DiscriminatedType:
		return a.checkContainer(x, source, target)
	}
	return source
}

// checkContainer checks an array or object. Unless it is written in place, the outcome is cached, which also ends the
// comparison of recursive types.
func (a assignment) checkContainer(x syntax.Expr, source, target types.Type) types.Type {
	compare := assignment.checkObject
	switch {
	case target == types.Array:
		return source
	case target == types.Object && types.IsObject(source):
		return target
	case types.IsArray(target):
		compare = assignment.checkArray
	}
	key := comparison{source: source, target: target, disallowAny: a.disallowAny}
	if source == a.c.TypeOf(x) {
		switch x.(type) {
		case *syntax.Object, *syntax.Array:
			return compare(a, x, source, target)
		case *syntax.Ref:
			if s := a.c.SymbolOf(x); s != nil && s.Kind == KindVariable && s.Value != nil && a.c.TypeOf(s.Value) == source {
				a.origin, x, key.value, compare = x, s.Value, s.Value, assignment.check
			}
		}
	}
	before := len(a.c.Diagnostics)
	if known := a.c.compared[key]; known != nil || before-a.firstFinding > maxIndirectFindings {
		return cmp.Or(known, target)
	}
	a.c.compared[key] = target
	narrowed := compare(a, x, source, target)
	a.c.compared[key] = narrowed
	if len(a.c.Diagnostics) > before {
		delete(a.c.compared, key)
	}
	return narrowed
}

// checkSoundParts checks the parts without errors in an array or object that has an error inside, so that one fault hides no other.
func (a assignment) checkSoundParts(x syntax.Expr, target types.Type) {
	switch x := x.(type) {
	case *syntax.Array:
		if types.IsArray(target) {
			a.checkItems(x, target)
		}
	case *syntax.Object:
		source, counts := &types.ObjectType{Additional: types.Any}, map[string]int{}
		for _, item := range x.Items {
			if name, property := namedProperty(item); property != nil {
				counts[name]++
				source.Properties = append(source.Properties, types.Property{Name: name, Type: a.c.TypeOf(property.Value)})
			}
		}
		// A repeated property has no single value to check.
		source.Properties = slices.DeleteFunc(source.Properties, func(p types.Property) bool { return counts[p.Name] > 1 })
		if types.IsObject(target) && a.c.TypeOf(x) == types.Error {
			a.checkObject(x, source, target)
		}
	}
}

func (a assignment) mismatch(x syntax.Expr, source, target types.Type) {
	a.c.assignSteps += len(types.Members(target))
	near, hint := nearLiteral(source, target), ""
	if near != "" {
		hint = "; did you mean " + near + "?"
	}
	switch a.slot {
	case slotProperty:
		code := diag.PropertyTypeMismatch
		if near != "" && a.origin == nil {
			code = diag.MisspelledPropertyValue
		}
		a.reportf(a.warn, a.at(x), code, "property %q must be %s, not %s%s", a.property, target, source, hint)
	case slotItem:
		a.reportf(a.warn, x, diag.ItemTypeMismatch, "an item of this array must be %s, not %s%s", target, source, hint)
	case slotSpread:
		a.reportf(a.warn, x, diag.SpreadItemTypeMismatch, "the items spread into this array must be %s, not %s", target, source)
	case slotValue:
		a.reportf(warnsOnMismatch(target), a.at(x), diag.TypeMismatch, "the value must be %s, not %s%s", target, source, hint)
	}
}

// nearLiteral returns the quoted string literal of the target that is spelled like the source, or "".
func nearLiteral(source, target types.Type) string {
	if _, ok := types.StringValue(source); !ok {
		return ""
	}
	var candidates []string
	for _, member := range types.Members(target) {
		if _, ok := types.StringValue(member); !ok {
			return ""
		}
		candidates = append(candidates, member.String())
	}
	return diag.Suggest(source.String(), candidates)
}

// checkUnion compares each member of the source with the members of the target, and keeps the diagnostics of the best.
func (a assignment) checkUnion(x syntax.Expr, source types.Type, target *types.UnionType) types.Type {
	if union, ok := source.(*types.UnionType); ok {
		narrowed := make([]types.Type, len(union.Members))
		for i, member := range union.Members {
			narrowed[i] = a.checkUnion(x, member, target)
		}
		return types.Union(narrowed...)
	}
	if source == types.Any || target.Has(source) {
		return source
	}
	before := len(a.c.Diagnostics)
	var best diag.List
	for _, member := range target.Members {
		if a.exhausted(x) {
			return target
		}
		if !types.Assignable(source, member) {
			continue
		}
		narrowed := a.check(x, source, member)
		found := a.c.Diagnostics[before:]
		if len(found) == 0 {
			if types.IsLiteral(member) && !types.IsLiteral(source) {
				return types.NonNull(target)
			}
			return narrowed
		}
		if best == nil || best.HasErrors() && !found.HasErrors() {
			best = slices.Clone(found)
		}
		a.c.Diagnostics = a.c.Diagnostics[:before]
	}
	a.c.Diagnostics = append(a.c.Diagnostics, best...)
	return types.NonNull(target)
}

func (a assignment) checkScalar(x syntax.Expr, source, target types.Type) types.Type {
	a.checkBounds(x, source, target)
	if t, ok := target.(*types.StringType); ok && t.Pattern != "" {
		if value, ok := types.StringValue(source); ok && !a.c.matches(t.Pattern, value) {
			a.reportf(a.inResource || warnsOnMismatch(t), x, diag.PatternMismatch, "the string must match the pattern %s", t.Pattern)
		}
	}
	if types.IsLiteral(target) {
		return target
	}
	return source
}

// matches accepts every value if the pattern uses syntax that Go lacks, and leaves the check to the deployment.
func (c *checker) matches(pattern, value string) bool {
	compiled, ok := c.patterns[pattern]
	if !ok {
		compiled, _ = regexp.Compile(pattern)
		c.patterns[pattern] = compiled
	}
	return compiled == nil || compiled.MatchString(value)
}

// checkBounds compares the range of an integer or the length of a string or array, and reports whether they overlap.
func (a assignment) checkBounds(x syntax.Expr, source, target types.Type) bool {
	want := types.Bounds(target)
	if !want.HasMin && !want.HasMax {
		return true
	}
	have, warn := types.Bounds(source), a.inResource || warnsOnMismatch(target)
	what, above, below, maybeBelow, maybeAbove := "length", diag.ValueTooLong, diag.ValueTooShort,
		diag.ValueMayBeTooShort, diag.ValueMayBeTooLong
	if types.Kind(target) == types.Int {
		what, above, below, maybeBelow, maybeAbove = "value", diag.ValueTooLarge, diag.ValueTooSmall,
			diag.ValueMayBeTooSmall, diag.ValueMayBeTooLarge
	}
	atLeast, atMost := "at least ", "at most "
	if have.HasMin && have.HasMax && have.Min == have.Max {
		atLeast, atMost = "", ""
	}
	switch {
	case have.HasMin && want.HasMax && have.Min > want.Max:
		a.reportf(warn, x, above, "the %s must be at most %d, but is %s%d", what, want.Max, atLeast, have.Min)
		return false
	case have.HasMax && want.HasMin && have.Max < want.Min:
		a.reportf(warn, x, below, "the %s must be at least %d, but is %s%d", what, want.Min, atMost, have.Max)
		return false
	case types.IsLiteral(target):
		return true
	}
	if have.HasMin && want.HasMin && have.Min < want.Min {
		a.reportf(true, x, maybeBelow, "the %s must be at least %d, but may be %d", what, want.Min, have.Min)
	}
	if have.HasMax && want.HasMax && have.Max > want.Max {
		a.reportf(true, x, maybeAbove, "the %s must be at most %d, but may be %d", what, want.Max, have.Max)
	}
	return true
}

func (a assignment) checkArray(x syntax.Expr, source, target types.Type) types.Type {
	if literal, ok := x.(*syntax.Array); ok && source == a.c.TypeOf(x) {
		return a.checkItems(literal, target)
	}
	have, fromTuple := source.(*types.TupleType)
	if want, ok := target.(*types.TupleType); ok && fromTuple {
		if len(have.Items) != len(want.Items) {
			a.reportf(a.inResource || warnsOnMismatch(want), x, diag.ValueTooLong, "the length must be %d, not %d", len(want.Items), len(have.Items))
			return target
		}
		for i, item := range have.Items {
			a.check(x, item.Resolve(), want.Items[i].Resolve())
		}
		return target
	}
	if !types.IsArray(source) || !a.checkBounds(x, source, target) {
		return source
	}
	if _, named := x.(*syntax.Ref); !named && types.Item(target) == types.Never && types.Item(source) == types.Any {
		a.reportf(a.warn, x, diag.ArgumentTypeMismatch, "the array must be empty, but a value of type %s may have items", source)
	}
	return &types.ArrayType{Item: a.check(x, types.Item(source), types.Item(target)), Length: types.Bounds(source)}
}

func (a assignment) checkItems(x *syntax.Array, target types.Type) types.Type {
	if a.c.File.HasErrors(x) {
		return target
	}
	a.warn = warnsOnMismatch(target)
	tuple, _ := target.(*types.TupleType)
	narrowed := &types.TupleType{Items: make([]types.Ref, 0, len(x.Items))}
	for i, item := range x.Items {
		want := types.Item(target)
		if spread, ok := item.(*syntax.Spread); ok {
			if a.slot, tuple = slotSpread, nil; types.IsArray(a.c.TypeOf(spread.X)) {
				a.check(spread.X, a.c.TypeOf(spread.X), &types.ArrayType{Item: want, Flags: types.FlagsOf(target)})
			}
			continue
		}
		if tuple != nil {
			if want = types.Any; i < len(tuple.Items) {
				want = tuple.Items[i].Resolve()
			}
		}
		a.slot = slotItem
		narrowed.Items = append(narrowed.Items, a.check(item, a.c.TypeOf(item), want))
	}
	if len(narrowed.Items) < len(x.Items) {
		return target
	}
	a.checkBounds(x, narrowed, target)
	return narrowed
}
