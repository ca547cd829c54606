package template

import (
	"cmp"
	"errors"
)

// Object is an object value. Its fields keep their order.
type Object = orderedMap

// NewObject returns an empty object.
func NewObject() *Object { return newOrderedMap() }

// ErrNotEvaluated is returned by [Calculator.Call] for a call that needs a deployment or exceeds the limits.
var ErrNotEvaluated = errors.New("the call cannot be evaluated ahead of a deployment")

// Calculator evaluates functions on strings, numbers and collections outside a deployment. All its calls share the
// default limits of one deployment. The zero value is ready to use.
type Calculator struct{ evaluator evaluator }

// Call evaluates a function whose result depends only on its arguments. Values are nil, bool, int64, float64, string,
// []any and *Object. An error quotes no argument.
func (c *Calculator) Call(name string, args ...any) (any, error) {
	f, e := builtin(name), &c.evaluator
	if f == nil || f.eval == nil || len(args) < f.min || f.max >= 0 && len(args) > f.max {
		return nil, ErrNotEvaluated
	}
	if e.p == nil {
		e.p = &Expansion{t: &Template{limits: DefaultLimits()}, shared: newShared(DefaultLimits())}
	}
	if f.cost.estimate != nil && e.checkBudget(f.cost.estimate(args)) != nil {
		return nil, ErrNotEvaluated
	}
	v, err := f.eval(e, args)
	if invalid, ok := errors.AsType[*functionError](err); ok {
		return nil, errors.New(cmp.Or(invalid.redacted, invalid.msg))
	}
	if err != nil {
		return nil, ErrNotEvaluated
	}
	return v, nil
}

// ParseValue reads JSON as leniently as the function json does.
func ParseValue(text string) (any, error) { return parseLenientJSON(text, DefaultLimits()) }
