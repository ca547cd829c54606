package template

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// evaluator evaluates nodes and expressions in one lexical scope: the enclosing loops, lambda variables and
// function arguments. It is created for a single evaluation and is not shared.
type evaluator struct {
	p       *Expansion
	loops   []loop
	lambdas []binding
	// resource is the resource whose body is evaluated, for target().
	resource *Resource
	// args are the arguments of the user-defined function being called.
	args *orderedMap
	// in is the section that contains the expression. Some functions are allowed only in certain sections.
	in sectionKind
	// rt is the running deployment. It is nil before the deployment starts.
	rt Runtime
	// states, if not nil, holds the live resources that this evaluation has converted to template values.
	states map[*Resource]any
	// unknown, if not nil, collects the JSON pointers of values that cannot be known before the deployment.
	// Evaluation continues without those values.
	unknown *[]string
	depth   int
	// caller is the call of the user-defined function, and outer is the evaluator of that call. They are needed
	// to find out whether the arguments are secret.
	caller *call
	outer  *evaluator
	// readsBefore is Expansion.secretReads at the start of the current expression.
	readsBefore int
}

// tainted reports whether a node uses secure values, either directly or through the arguments of the enclosing
// user-defined function.
func (e *evaluator) tainted(n *node) bool {
	if e.p.secretReads > e.readsBefore || e.p.tainted(n) {
		return true
	}
	for x := e; x.caller != nil; x = x.outer {
		if e.p.taintedExpr(x.caller, map[any]bool{}) {
			return true
		}
	}
	return false
}

type sectionKind uint8

const (
	inTemplate sectionKind = iota
	inDefault              // a parameter's default
	inVariable
	inFunction // a user-defined function
)

type loop struct {
	name     string
	index    int
	resource bool
	unknown  bool // the index is not known yet; see Options.Partial
}

type binding struct {
	name  string
	value any
}

// unresolved is the placeholder for a value that is not known yet; see evaluator.unknown.
type unresolved struct{}

func (e *evaluator) withLoop(l loop) *evaluator {
	c := *e
	c.loops = append(e.loops[:len(e.loops):len(e.loops)], l)
	return &c
}

// node evaluates a node of the template. pointer is the JSON pointer of the resulting value.
func (e *evaluator) node(n *node, pointer string) (any, error) {
	if err := e.step(1 + (len(pointer)+len(n.key))/bytesPerStep); err != nil {
		return nil, err
	}
	e.p.noteSecret(n.secret)
	if n.innerScope {
		return n.raw(), e.charge(n.size) // The nested deployment evaluates these expressions itself.
	}
	switch n.kind {
	case kindString:
		if n.unknown {
			if e.unknown != nil {
				return unresolved{}, e.addUnknown(pointer)
			}
			return nil, &nodeRuntimeError{n, &unknownInputError{"a value of the parent deployment"}}
		}
		if n.data {
			return n.text, nil
		}
		if n.expr == nil {
			return n.literal, nil
		}
		v, err := e.rootExpr(n.expr)
		if err == nil {
			return v, nil
		}
		if e.unknown != nil && errors.Is(err, errRuntime) {
			return unresolved{}, e.addUnknown(pointer)
		}
		if errors.Is(err, errRuntime) {
			return nil, &nodeRuntimeError{n, err}
		}
		return nil, e.locate(n, err)
	case kindArray:
		if err := e.charge(elementBytes * (1 + len(n.items))); err != nil {
			return nil, err
		}
		a := make([]any, 0, len(n.items))
		for i, m := range n.items {
			v, err := e.node(m, e.join(pointer, strconv.Itoa(i)))
			if err != nil {
				return nil, err
			}
			if _, isUnresolved := v.(unresolved); isUnresolved {
				v = nil
			}
			a = append(a, v)
		}
		return a, nil
	case kindObject:
		return e.object(n, pointer)
	}
	return n.value, nil
}

// addUnknown records the pointer of a value that is not known yet.
func (e *evaluator) addUnknown(pointer string) error {
	*e.unknown = append(*e.unknown, pointer)
	return e.charge(elementBytes + len(pointer))
}

// rootExpr evaluates the expression of a string or a key. A result that was computed
// from a secret is registered for redaction before it can be used.
func (e *evaluator) rootExpr(x expression) (any, error) {
	if e.in != inFunction { // The body of a function is part of the calling expression.
		e.readsBefore = e.p.secretReads
	}
	v, err := e.expr(x)
	if err == nil && e.in == inTemplate && e.p.secretReads > e.readsBefore {
		err = e.registerComputedSecret(v)
	}
	return v, err
}

// key evaluates the name of a field.
func (e *evaluator) key(m *node) (string, error) {
	if m.keyExpr == nil {
		return m.literalKey(), nil
	}
	reads := e.p.secretReads
	v, err := e.rootExpr(m.keyExpr)
	if err == nil && e.p.secretReads > reads {
		err = e.registerComputedSecret(v)
	}
	if errors.Is(err, errRuntime) {
		return "", &nodeRuntimeError{m, err}
	}
	if err != nil {
		return "", e.locate(m, err)
	}
	key, ok := v.(string)
	if !ok {
		return "", m.errorf("a property name must be a string, got %s", typeName(v))
	}
	return key, e.charge(len(key))
}

// nodeRuntimeError is an errRuntime that records the node that needs runtime state.
type nodeRuntimeError struct {
	n   *node
	err error
}

func (e *nodeRuntimeError) Error() string {
	return e.n.errorf("%s", e.err).Error()
}
func (e *nodeRuntimeError) Unwrap() error { return e.err }

func (e *evaluator) join(pointer, key string) string {
	if e.unknown == nil {
		return ""
	}
	return pointer + "/" + core.EscapePointer(key)
}

func (e *evaluator) object(n *node, pointer string) (any, error) {
	if err := e.charge(objectBytes + fieldBytes*len(n.fields)); err != nil {
		return nil, err
	}
	o := objectWithRoom(len(n.fields))
	for _, m := range n.fields {
		if isCopyList(m) {
			for _, c := range m.items {
				name := c.get("name").text
				list, err := e.copyList(c, e.join(pointer, name))
				if e.unknown != nil && errors.Is(err, errRuntime) {
					if err := e.addUnknown(e.join(pointer, name)); err != nil {
						return nil, err
					}
					continue
				}
				if err != nil {
					return nil, err
				}
				o.Set(name, list)
			}
			continue
		}
		key, err := e.key(m)
		if e.unknown != nil && errors.Is(err, errRuntime) {
			return unresolved{}, e.addUnknown(pointer)
		}
		if err != nil {
			return nil, err
		}
		reads := e.p.secretReads
		v, err := e.node(m, e.join(pointer, key))
		if err != nil {
			return nil, err
		}
		if e.p.secretReads > reads {
			o.markSecret(key)
		}
		if _, isUnresolved := v.(unresolved); isUnresolved {
			continue
		}
		e.noteOrigin(key, m, v, e.p.secretReads > reads)
		o.Set(key, v)
	}
	return o, nil
}

// copyList evaluates a {"name", "count", "input"} loop to an array of count values.
func (e *evaluator) copyList(c *node, pointer string) ([]any, error) {
	count, err := e.count(c.get("count"))
	if err != nil {
		return nil, err
	}
	if err := e.charge(fieldBytes + elementBytes*count); err != nil {
		return nil, err
	}
	return e.repeat(c.get("input"), loop{name: c.get("name").text}, count, pointer)
}

// repeat evaluates input once for each index of a loop.
func (e *evaluator) repeat(input *node, l loop, count int, pointer string) ([]any, error) {
	list := make([]any, 0, count)
	for i := range count {
		l.index = i
		v, err := e.withLoop(l).node(input, e.join(pointer, strconv.Itoa(i)))
		if err != nil {
			return nil, err
		}
		if _, isUnresolved := v.(unresolved); isUnresolved {
			v = nil
		}
		list = append(list, v)
	}
	return list, nil
}

func (e *evaluator) count(n *node) (int, error) {
	v, err := e.staticRaw(n)
	if err != nil {
		return 0, err
	}
	i, ok := v.(int64)
	if !ok || i < 0 || i > int64(e.p.t.limits.CopyCount) {
		return 0, n.errorf("the count of a loop must be an integer from 0 to %d", e.p.t.limits.CopyCount)
	}
	return int(i), nil
}

// static evaluates a value that must be known before the deployment starts.
func (e *evaluator) static(n *node, what string) (any, error) {
	v, err := e.staticRaw(n)
	if errors.Is(err, errRuntime) && !e.p.awaitsParent(err) {
		return nil, n.errorf("%s must be known before the deployment starts, but it %v", what, errRuntime)
	}
	return v, err
}

// maxNameBytes limits the length of the names, types and IDs in an expansion.
const maxNameBytes = 8192

// staticRaw is like static but returns errRuntime unchanged.
func (e *evaluator) staticRaw(n *node) (any, error) {
	unknown := e.unknown
	e.unknown = nil
	v, err := e.result(n, "")
	e.unknown = unknown
	if text, _ := v.(string); err == nil && len(text) > maxNameBytes {
		return nil, n.errorf("a name, type or id has more than %d bytes: shorten it", maxNameBytes)
	}
	return v, err
}

// staticOrUnresolved is like static but returns unresolved if a partial expansion lacks an input.
func (e *evaluator) staticOrUnresolved(n *node, what string) (any, error) {
	v, err := e.static(n, what)
	if e.p.awaitsParent(err) {
		return unresolved{}, nil
	}
	return v, err
}

// requireStatic converts errRuntime to a template error, for values that must be known to expand the template.
func (e *evaluator) requireStatic(err error) error {
	var at *nodeRuntimeError
	if errors.As(err, &at) {
		return at.n.errorf("this value must be known before the deployment starts, but it %v", errRuntime)
	}
	return err
}

// locate is like node.locate but redacts the values in the message if the expression uses secure parameters.
func (e *evaluator) locate(n *node, err error) error {
	var x *exprError
	if errors.As(err, &x) && x.redacted != "" && e.tainted(n) {
		return n.locate(&exprError{off: x.off, msg: x.redacted, hidesProperty: x.lacksProperty})
	}
	return n.locate(err)
}

// staticString evaluates a string that must be known before the deployment starts. It returns "" if n is nil.
func (e *evaluator) staticString(n *node, what string) (string, error) {
	if n == nil {
		return "", nil
	}
	v, err := e.static(n, what)
	if err != nil {
		return "", err
	}
	s, ok := v.(string)
	if !ok {
		return "", n.errorf("%s must be a string, got %s", what, typeName(v))
	}
	return s, nil
}

func (e *evaluator) expr(x expression) (any, error) {
	v, err := e.selectable(x)
	if o, ok := v.(*orderedMap); ok && o.incomplete {
		return nil, &runtimeError{"reference"}
	}
	return v, err
}

// selectable evaluates an expression from which a field is selected, so that its value may be [Incomplete].
func (e *evaluator) selectable(x expression) (any, error) {
	if e.depth >= e.p.t.limits.Depth*2 {
		return nil, exprErrorf(x.offset(), "calls nest deeper than %d levels", e.p.t.limits.Depth*2)
	}
	if err := e.step(1); err != nil {
		return nil, err
	}
	start := e.p.charged
	e.depth++
	v, err := e.operation(x)
	e.depth--
	if err != nil {
		return nil, err
	}
	return e.compact(start, v), nil
}

func (e *evaluator) operation(x expression) (any, error) {
	switch x := x.(type) {
	case *stringLiteral:
		return x.value, nil
	case *intLiteral:
		return x.value, nil
	case *property:
		base, err := e.selectable(x.base)
		if err != nil {
			return nil, e.checkOutputName(x, err)
		}
		return e.property(base, x.name, x.off)
	case *element:
		base, err := e.selectable(x.base)
		if err != nil {
			return nil, err
		}
		index, err := e.expr(x.index)
		if err != nil {
			return nil, err
		}
		return e.index(base, index, x.off)
	case *call:
		if x.user != nil {
			return e.callUser(x)
		}
		return e.callBuiltin(x)
	}
	panic("template: unknown kind of expression")
}

// maxNamesShown limits how many properties the error for a missing property lists.
const maxNamesShown = 20

func (e *evaluator) property(base any, name string, off int) (any, error) {
	if secret, isRedacted := base.(redactedValue); isRedacted {
		return nil, &exprError{off: off, msg: secret.reason()}
	}
	o, ok := base.(*orderedMap)
	if !ok {
		return nil, exprErrorf(off, "a value of type %s has no property %q", typeName(base), name)
	}
	if err := e.p.budget.chargeLookup(o, name); err != nil {
		return nil, err
	}
	e.p.noteSecret(o.isSecret(name))
	if secret, isOmitted := omittedSecret(o, name); isOmitted {
		return nil, cmp.Or(checkNotSealed(o, name, off), error(&exprError{off: off, msg: secret.name + " is not shown: " + secret.advice}))
	}
	v, ok := o.Get(name)
	if !ok && o.partial {
		return nil, &runtimeError{"reference"}
	}
	if !ok {
		if err := checkNotSealed(o, name, off); err != nil {
			return nil, err
		}
		var names []string
		for _, key := range o.keys[:min(o.Len(), maxNamesShown)] {
			names = append(names, fmt.Sprintf("%.100s", key))
		}
		if o.Len() > maxNamesShown {
			names = append(names, "…")
		}
		return nil, &exprError{
			off:      off,
			msg:      fmt.Sprintf("the object has no property %q (available: %s)", core.Truncate(name, maxQuoted), listOr(names, "none")),
			redacted: "the object has no such property",

			lacksProperty: true,
		}
	}
	return selected(v), nil
}

func (e *evaluator) index(base, index any, off int) (any, error) {
	switch i := index.(type) {
	case string:
		return e.property(base, i, off)
	case int64:
		a, ok := base.([]any)
		if !ok {
			return nil, exprErrorf(off, "cannot index a value of type %s", typeName(base))
		}
		if i < 0 || i >= int64(len(a)) {
			return nil, exprErrorf(off, "the index %d is out of range: the array has %d elements", i, len(a))
		}
		return selected(a[i]), nil
	}
	return nil, exprErrorf(off, "an index must be an integer or a string, got %s", typeName(index))
}

// wrapCallError adds the function name and the position of the call to a functionError.
func wrapCallError(err error, c *call) error {
	var f *functionError
	if errors.As(err, &f) {
		x := &exprError{off: c.off, msg: c.name + ": " + f.msg, refusal: strings.EqualFold(c.name, "fail")}
		if f.redacted != "" {
			x.redacted = c.name + ": " + f.redacted
		}
		return x
	}
	return err
}

func (e *evaluator) callUser(c *call) (any, error) {
	args := objectWithRoom(len(c.args))
	for i, a := range c.args {
		v, err := e.expr(a)
		if err != nil {
			return nil, err
		}
		p := c.user.parameters[i]
		if p.def.get("type") != nil || p.def.get("$ref") != nil {
			typeErr := e.p.checkValue(p.def, v, "the argument "+strconv.Quote(p.name)+" of "+c.user.name, e.p.secretReads > e.readsBefore)
			if typeErr != nil {
				return nil, &exprError{off: c.off, msg: typeErr.Message}
			}
		}
		args.Set(p.name, v)
	}
	inner := &evaluator{p: e.p, args: args, in: inFunction, depth: e.depth, caller: c, outer: e, readsBefore: e.readsBefore}
	return inner.node(c.user.output, "")
}
