package template

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/radial-project/radial/internal/core"
)

// evaluator evaluates nodes and expressions in one surrounding: the loops, the
// lambda variables or the arguments of a user's function that are in force.
// It is made for one evaluation and not shared.
type evaluator struct {
	p       *Plan
	loops   []loop
	lambdas []binding
	// resource is the resource whose body is evaluated, for target().
	resource *Resource
	// args are the arguments of the user's function that is being called.
	args *Object
	// in says where the expression stands, for functions that only some places
	// allow.
	in place
	// rt is the running deployment, nil before it.
	rt Runtime
	// unknown, when not nil, collects the JSON pointers of what cannot be known
	// before the deployment, and evaluation goes on without it.
	unknown *[]string
	depth   int
	// caller is the call of the user's function, outer the evaluator that made
	// it: what a function was given may be secret.
	caller *call
	outer  *evaluator
	// readsBefore is Plan.secretReads at the start of the current expression.
	readsBefore int
}

// tainted reports whether a node uses secure values, its own or those that the
// user's function around it was called with.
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

type place uint8

const (
	inTemplate place = iota
	inDefault        // a parameter's default
	inVariable
	inFunction // a user's function
)

type loop struct {
	name     string
	index    int
	resource bool
	unknown  bool // its index is not known: Options.Partial
}

type binding struct {
	name  string
	value any
}

// missing stands for a value that is not known yet, see evaluator.unknown.
type missing struct{}

func (e *evaluator) with(l loop) *evaluator {
	c := *e
	c.loops = append(e.loops[:len(e.loops):len(e.loops)], l)
	return &c
}

// node evaluates a node of the document; pointer is the JSON pointer of the
// value that it becomes.
func (e *evaluator) node(n *node, pointer string) (any, error) {
	if err := e.step(1 + (len(pointer)+len(n.key))/bytesPerStep); err != nil {
		return nil, err
	}
	e.p.noteSecret(n.secret)
	if n.own {
		return n.raw(), e.charge(n.size) // a nested deployment's: its expressions are not ours
	}
	switch n.kind {
	case kindString:
		if n.unknown {
			if e.unknown != nil {
				return missing{}, e.addUnknown(pointer)
			}
			return nil, &runtimeAt{n, &unknownInput{"a value of the parent deployment"}}
		}
		if n.data {
			return n.text, nil
		}
		if n.expr == nil {
			return n.literal, nil
		}
		v, err := e.whole(n.expr)
		if err == nil {
			return v, nil
		}
		if e.unknown != nil && errors.Is(err, errRuntime) {
			return missing{}, e.addUnknown(pointer)
		}
		if errors.Is(err, errRuntime) {
			return nil, &runtimeAt{n, err}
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
			if _, gone := v.(missing); gone {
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

// whole evaluates the expression of a string or a key. A result that was computed
// from a secret is registered for redaction before it can be used.
func (e *evaluator) whole(x expression) (any, error) {
	if e.in != inFunction { // The body of a function is part of the calling expression.
		e.readsBefore = e.p.secretReads
	}
	v, err := e.expr(x)
	if err == nil && e.in == inTemplate && e.p.secretReads > e.readsBefore {
		err = e.concealComputed(v)
	}
	return v, err
}

// key evaluates the name of a member.
func (e *evaluator) key(m *node) (string, error) {
	if m.keyExpr == nil {
		return m.literalKey(), nil
	}
	reads := e.p.secretReads
	v, err := e.whole(m.keyExpr)
	if err == nil && e.p.secretReads > reads {
		err = e.concealComputed(v)
	}
	if errors.Is(err, errRuntime) {
		return "", &runtimeAt{m, err}
	}
	if err != nil {
		return "", e.locate(m, err)
	}
	key, ok := v.(string)
	if !ok {
		return "", m.errorf("the name of a member must be a string, it is of type %s", typeName(v))
	}
	return key, e.charge(len(key))
}

// runtimeAt is errRuntime with the node that asked.
type runtimeAt struct {
	n   *node
	err error
}

func (e *runtimeAt) Error() string {
	return invalid(e.n.path(), e.n.line, e.n.col, "%s", e.err).Error()
}
func (e *runtimeAt) Unwrap() error { return e.err }

func (e *evaluator) join(pointer, key string) string {
	if e.unknown == nil {
		return ""
	}
	return pointer + "/" + core.EscapePointer(key)
}

func (e *evaluator) object(n *node, pointer string) (any, error) {
	if err := e.charge(objectBytes + memberBytes*len(n.members)); err != nil {
		return nil, err
	}
	o := &Object{keys: make([]string, 0, len(n.members)), values: make(map[string]any, len(n.members))}
	for _, m := range n.members {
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
			return missing{}, e.addUnknown(pointer)
		}
		if err != nil {
			return nil, err
		}
		v, err := e.node(m, e.join(pointer, key))
		if err != nil {
			return nil, err
		}
		if _, gone := v.(missing); gone {
			continue
		}
		o.Set(key, v)
	}
	return o, nil
}

// copyList evaluates {"name", "count", "input"}: an array of count values.
func (e *evaluator) copyList(c *node, pointer string) ([]any, error) {
	count, err := e.count(c.get("count"))
	if err != nil {
		return nil, err
	}
	if err := e.charge(memberBytes + elementBytes*count); err != nil {
		return nil, err
	}
	return e.repeat(c.get("input"), loop{name: c.get("name").text}, count, pointer)
}

// repeat evaluates input once for each index of a loop.
func (e *evaluator) repeat(input *node, l loop, count int, pointer string) ([]any, error) {
	list := make([]any, 0, count)
	for i := range count {
		l.index = i
		v, err := e.with(l).node(input, e.join(pointer, strconv.Itoa(i)))
		if err != nil {
			return nil, err
		}
		if _, gone := v.(missing); gone {
			v = nil
		}
		list = append(list, v)
	}
	return list, nil
}

func (e *evaluator) count(n *node) (int, error) {
	v, err := e.startRaw(n)
	if err != nil {
		return 0, err
	}
	i, ok := v.(int64)
	if !ok || i < 0 || i > int64(e.p.t.limits.CopyCount) {
		return 0, n.errorf("the count of a loop must be an integer from 0 to %d", e.p.t.limits.CopyCount)
	}
	return int(i), nil
}

// start evaluates what must be known before the deployment starts.
func (e *evaluator) start(n *node, what string) (any, error) {
	v, err := e.startRaw(n)
	if errors.Is(err, errRuntime) && !e.p.awaitsParent(err) {
		return nil, n.errorf("%s must be known before the deployment starts; it %v", what, errRuntime)
	}
	return v, err
}

// maxNameBytes bounds the strings that a plan is made of: names, types and ids.
const maxNameBytes = 8192

// startRaw is start with errRuntime as it is.
func (e *evaluator) startRaw(n *node) (any, error) {
	unknown := e.unknown
	e.unknown = nil
	v, err := e.result(n, "")
	e.unknown = unknown
	if text, _ := v.(string); err == nil && len(text) > maxNameBytes {
		return nil, n.errorf("a name, type or id has more than %d bytes: shorten it", maxNameBytes)
	}
	return v, err
}

// startOr is start that answers missing in a partial plan.
func (e *evaluator) startOr(n *node, what string) (any, error) {
	v, err := e.start(n, what)
	if e.p.awaitsParent(err) {
		return missing{}, nil
	}
	return v, err
}

// settled gives errRuntime its place when nobody can go on without the value.
func (e *evaluator) settled(err error) error {
	var at *runtimeAt
	if errors.As(err, &at) {
		return at.n.errorf("it must be known before the deployment starts; it %v", errRuntime)
	}
	return err
}

// locate is node.locate that withholds values quoted in the message where the
// expression uses secure parameters.
func (e *evaluator) locate(n *node, err error) error {
	var x *exprError
	if errors.As(err, &x) && x.safe != "" && e.tainted(n) {
		return n.locate(&exprError{off: x.off, msg: x.safe})
	}
	return n.locate(err)
}

// text evaluates a member that must be a string known at the start; "" if n is
// nil.
func (e *evaluator) text(n *node, what string) (string, error) {
	if n == nil {
		return "", nil
	}
	v, err := e.start(n, what)
	if err != nil {
		return "", err
	}
	s, ok := v.(string)
	if !ok {
		return "", n.errorf("%s must be a string, it is of type %s", what, typeName(v))
	}
	return s, nil
}

func (e *evaluator) expr(x expression) (any, error) {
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
		base, err := e.expr(x.base)
		if err != nil {
			return nil, e.checkOutputName(x, err)
		}
		return e.member(base, x.name, x.off)
	case *element:
		base, err := e.expr(x.base)
		if err != nil {
			return nil, err
		}
		index, err := e.expr(x.index)
		if err != nil {
			return nil, err
		}
		return e.at(base, index, x.off)
	case *call:
		if x.user != nil {
			return e.callUser(x)
		}
		return e.callBuiltin(x)
	}
	panic("template: unknown kind of expression")
}

// maxNamesShown bounds the list of properties in the error of a missing one.
const maxNamesShown = 20

func (e *evaluator) member(base any, name string, off int) (any, error) {
	o, ok := base.(*Object)
	if !ok {
		return nil, exprErrorf(off, "a value of type %s has no property %q", typeName(base), name)
	}
	if err := e.p.budget.chargeLookup(o, name); err != nil {
		return nil, err
	}
	e.p.noteSecret(o.isSecret(name))
	v, ok := o.Get(name)
	if !ok {
		var names []string
		for _, key := range o.keys[:min(o.Len(), maxNamesShown)] {
			names = append(names, fmt.Sprintf("%.100s", key))
		}
		if o.Len() > maxNamesShown {
			names = append(names, "…")
		}
		return nil, &exprError{off, fmt.Sprintf("the object has no property %q (it has: %s)", clip(name), listOr(names, "none")), "the object has no such property"}
	}
	return v, nil
}

func (e *evaluator) at(base, index any, off int) (any, error) {
	switch i := index.(type) {
	case string:
		return e.member(base, i, off)
	case int64:
		a, ok := base.([]any)
		if !ok {
			return nil, exprErrorf(off, "a value of type %s has no elements", typeName(base))
		}
		if i < 0 || i >= int64(len(a)) {
			return nil, exprErrorf(off, "the index %d is out of range: the array has %d elements", i, len(a))
		}
		return a[i], nil
	}
	return nil, exprErrorf(off, "an index is an integer or a string, this one is of type %s", typeName(index))
}

// placed gives the error of a function's body the place of the call.
func placed(err error, c *call) error {
	var f *functionError
	if errors.As(err, &f) {
		x := &exprError{off: c.off, msg: c.name + ": " + f.msg}
		if f.safe != "" {
			x.safe = c.name + ": " + f.safe
		}
		return x
	}
	return err
}

func (e *evaluator) callUser(c *call) (any, error) {
	args := NewObject()
	for i, a := range c.args {
		v, err := e.expr(a)
		if err != nil {
			return nil, err
		}
		p := c.user.parameters[i]
		if p.def.get("type") != nil || p.def.get("$ref") != nil {
			if bad := e.p.checkValue(p.def, v, "the argument "+strconv.Quote(p.name)+" of "+c.user.name, e.p.secretReads > e.readsBefore); bad != nil {
				return nil, &exprError{off: c.off, msg: bad.Message}
			}
		}
		args.Set(p.name, v)
	}
	inner := &evaluator{p: e.p, args: args, in: inFunction, depth: e.depth, caller: c, outer: e, readsBefore: e.readsBefore}
	return inner.node(c.user.output, "")
}
