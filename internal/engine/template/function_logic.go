package template

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"
)

func logicFunctions() []function {
	return []function{
		{name: "true", eval: func(*evaluator, []any) (any, error) { return true, nil }},
		{name: "false", eval: func(*evaluator, []any) (any, error) { return false, nil }},
		{name: "null", eval: func(*evaluator, []any) (any, error) { return nil, nil }},
		{name: "if", min: 3, max: 3, lazy: func(e *evaluator, c *call) (any, error) {
			chosen, err := e.branch(c)
			if err != nil {
				return nil, err
			}
			return e.expr(chosen)
		}},
		{name: "and", min: 2, max: -1, lazy: shortCircuit(false)},
		{name: "or", min: 2, max: -1, lazy: shortCircuit(true)},
		{name: "not", min: 1, max: 1, eval: func(_ *evaluator, args []any) (any, error) {
			b, err := arg[bool](args, 0)
			return !b, err
		}},
		{name: "bool", min: 1, max: 1, eval: toBool},
		{name: "coalesce", min: 1, max: -1, lazy: coalesce},
		{name: "equals", min: 2, max: 2, nullable: true, eval: func(e *evaluator, args []any) (any, error) {
			return equal(args[0], args[1]), nil
		}},
		{name: "less", min: 2, max: 2, eval: ordering(func(c int) bool { return c < 0 })},
		{name: "lessOrEquals", min: 2, max: 2, eval: ordering(func(c int) bool { return c <= 0 })},
		{name: "greater", min: 2, max: 2, eval: ordering(func(c int) bool { return c > 0 })},
		{name: "greaterOrEquals", min: 2, max: 2, eval: ordering(func(c int) bool { return c >= 0 })},
	}
}

// coalesce returns the first argument that is not null. If there is none, the result is a secret that reads as null if any argument is.
func coalesce(e *evaluator, c *call) (any, error) {
	var null any
	for _, a := range c.args {
		v, err := e.optional(a)
		if err != nil {
			return nil, err
		}
		if !isNull(v) {
			return v, nil
		}
		null = cmp.Or(null, v)
	}
	return null, nil
}

// branch returns the argument of a call of if that its condition selects.
func (e *evaluator) branch(c *call) (expression, error) {
	condition, err := firstArg[bool](e, c)
	if condition {
		return c.args[1], err
	}
	return c.args[2], err
}

func toBool(_ *evaluator, args []any) (any, error) {
	switch v := args[0].(type) {
	case bool:
		return v, nil
	case int64:
		return v != 0, nil
	case float64:
		return v != 0, nil
	case string:
		switch strings.ToLower(strings.TrimSpace(v)) {
		case "true", "1":
			return true, nil
		case "false", "0":
			return false, nil
		}
		return nil, failf("the string is neither true nor false")
	}
	return nil, wrongType(args, 0, "a string or an int")
}

func shortCircuit(stop bool) lazyFunc {
	return func(e *evaluator, c *call) (any, error) {
		for i, a := range c.args {
			v, err := e.expr(a)
			if err != nil {
				return nil, err
			}
			b, ok := v.(bool)
			if !ok {
				return nil, failf("argument %d must be a bool, got %s", i+1, typeName(v))
			}
			if b == stop {
				return stop, nil
			}
		}
		return !stop, nil
	}
}

func ordering(want func(int) bool) evalFunc {
	return func(_ *evaluator, args []any) (any, error) {
		c, err := compare(args)
		return want(c), err
	}
}

// collators holds collators for reuse, since one is not safe for concurrent use.
var collators = sync.Pool{New: func() any { return collate.New(language.Und) }}

// compare orders two numbers, or two strings as the invariant culture of .NET does:
// alphabetically, with lower case first where only the case differs.
func compare(args []any) (int, error) {
	if a, ok := args[0].(string); ok {
		b, err := arg[string](args, 1)
		c := collators.Get().(*collate.Collator)
		defer collators.Put(c)
		return c.CompareString(a, b), err
	}
	a, ok := number(args[0])
	if !ok {
		return 0, wrongType(args, 0, "a number or a string")
	}
	b, ok := number(args[1])
	if !ok {
		return 0, wrongType(args, 1, "a number")
	}
	if x, ok := args[0].(int64); ok { // Comparing as integers stays exact beyond 2^53.
		if y, ok := args[1].(int64); ok {
			return cmp.Compare(x, y), nil
		}
	}
	return cmp.Compare(a, b), nil
}

func number(v any) (float64, bool) {
	switch v := v.(type) {
	case int64:
		return float64(v), true
	case float64:
		return v, true
	}
	return 0, false
}

func numberFunctions() []function {
	return []function{
		{name: "add", min: 2, max: 2, eval: arithmetic(func(a, b int64) (int64, bool) { s := a + b; return s, (s > a) == (b > 0) })},
		{name: "sub", min: 2, max: 2, eval: arithmetic(func(a, b int64) (int64, bool) { s := a - b; return s, (s < a) == (b > 0) })},
		{name: "mul", min: 2, max: 2, eval: arithmetic(func(a, b int64) (int64, bool) {
			if a == 0 || b == 0 {
				return 0, true
			}
			if a == -1 && b == math.MinInt64 || b == -1 && a == math.MinInt64 {
				return 0, false
			}
			p := a * b
			return p, p/b == a
		})},
		{name: "div", min: 2, max: 2, eval: division(func(a, b int64) int64 { return a / b })},
		{name: "mod", min: 2, max: 2, eval: division(func(a, b int64) int64 { return a % b })},
		{name: "min", min: 1, max: -1, eval: minOrMax(-1)},
		{name: "max", min: 1, max: -1, eval: minOrMax(1)},
		{name: "int", min: 1, max: 1, eval: func(_ *evaluator, args []any) (any, error) {
			switch v := args[0].(type) {
			case int64:
				return v, nil
			case float64:
				return int64(v), nil
			case string:
				n, err := strconv.ParseInt(strings.TrimSpace(v), 10, 64)
				if err != nil {
					return nil, failf("the string is not an integer")
				}
				return n, nil
			}
			return nil, wrongType(args, 0, "a string or an int")
		}},
		{name: "float", min: 1, max: 1, eval: func(_ *evaluator, args []any) (any, error) {
			switch v := args[0].(type) {
			case int64:
				return float64(v), nil
			case float64:
				return v, nil
			case string:
				f, err := strconv.ParseFloat(v, 64)
				if err != nil || math.IsNaN(f) || math.IsInf(f, 0) {
					return nil, failf("the string is not a number")
				}
				return f, nil
			}
			return nil, wrongType(args, 0, "a string or a number")
		}},
	}
}

func arithmetic(op func(a, b int64) (int64, bool)) evalFunc {
	return twoArgs(func(a, b int64) (any, error) {
		v, ok := op(a, b)
		if !ok {
			return nil, failf("the result does not fit in 64 bits")
		}
		return v, nil
	})
}

func division(op func(a, b int64) int64) evalFunc {
	return twoArgs(func(a, b int64) (any, error) {
		if b == 0 {
			return nil, failf("division by zero")
		}
		if a == math.MinInt64 && b == -1 {
			return nil, failf("the result does not fit in 64 bits")
		}
		return op(a, b), nil
	})
}

// minOrMax implements min and max, over a single array or over all arguments. A number is better than another
// if comparing them gives sign.
func minOrMax(sign int) evalFunc {
	return func(_ *evaluator, args []any) (any, error) {
		if a, ok := args[0].([]any); ok && len(args) == 1 {
			args = a
		}
		if len(args) == 0 {
			return nil, failf("the array is empty")
		}
		best := args[0]
		for i, v := range args {
			if _, ok := number(v); !ok {
				return nil, wrongType(args, i, "an int")
			}
			if order, _ := compare([]any{v, best}); order == sign {
				best = v
			}
		}
		return best, nil
	}
}
