package template

import (
	"cmp"
	"fmt"
	"sort"
	"strings"
	"sync"
)

// function is a built-in function. Either eval or lazy is set. eval receives evaluated arguments; lazy
// evaluates its own, which branches, lambdas and context functions need.
type function struct {
	name     string
	min, max int // number of arguments; a max of -1 means unlimited
	eval     evalFunc
	lazy     lazyFunc
	// first, if set, evaluates the first argument of eval.
	first func(e *evaluator, x expression) (any, error)
	// nullable is set if the arguments of eval are [evaluator.optional].
	nullable bool
	// makesText is set if eval accepts a null in its arguments as text; see [evaluator.checkText].
	makesText bool
	cost      cost
}

type (
	evalFunc func(e *evaluator, args []any) (any, error)
	lazyFunc func(e *evaluator, c *call) (any, error)
)

// functionError reports invalid arguments. wrapCallError adds the function name and position. redacted is msg
// without the quoted values, or empty if msg quotes none.
type functionError struct{ msg, redacted string }

func (e *functionError) Error() string { return e.msg }

func failf(format string, args ...any) error {
	return &functionError{messagef(format, args), redactedMessage(format, args)}
}

// failWithRedacted is like failf with an explicit message to use when the values may be secret.
func failWithRedacted(redacted, format string, args ...any) error {
	return &functionError{messagef(format, args), redacted}
}

// redactedMessage formats a message with its string and int64 arguments redacted. It returns "" if there are
// none. The origin of each argument is not tracked, so all are redacted in an expression that uses a secure
// value.
func redactedMessage(format string, args []any) string {
	quotes := false
	redacted := make([]any, len(args))
	for i, a := range args {
		switch a.(type) {
		case string:
			quotes, a = true, "…"
		case int64:
			quotes, a = true, redactedNumber{}
		}
		redacted[i] = a
	}
	if !quotes {
		return ""
	}
	return fmt.Sprintf(format, redacted...)
}

// redactedNumber is printed in place of a number that may be secret.
type redactedNumber struct{}

// Format implements [fmt.Formatter].
func (redactedNumber) Format(f fmt.State, _ rune) { fmt.Fprint(f, "…") }

var builtins = sync.OnceValue(func() map[string]*function {
	table := map[string]*function{}
	for _, group := range [][]function{
		logicFunctions(), numberFunctions(), stringFunctions(), encodingFunctions(), collectionFunctions(),
		lambdaFunctions(), contextFunctions(), runtimeFunctions(), dateFunctions(), cidrFunctions(),
	} {
		for _, f := range group {
			f.cost = costs[f.name]
			table[strings.ToLower(f.name)] = &f
		}
	}
	return table
})

// builtin returns the function with the given name, ignoring case, or nil. Every name that starts with "list"
// resolves to listFunction.
func builtin(name string) *function {
	lower := strings.ToLower(name)
	if f := builtins()[lower]; f != nil {
		return f
	}
	if strings.HasPrefix(lower, "list") {
		return listFunction
	}
	return nil
}

func builtinNames() []string {
	names := make([]string, 0, len(builtins()))
	for _, f := range builtins() {
		names = append(names, f.name)
	}
	sort.Strings(names)
	return names
}

// argType lists the types that a function can require of an argument.
type argType interface {
	string | int64 | bool | []any | *orderedMap
}

// arg returns argument i as a T, or an error that names its position and type.
func arg[T argType](args []any, i int) (T, error) {
	v, ok := args[i].(T)
	if ok {
		return v, nil
	}
	want := typeName(v)
	if want == "string" || want == "bool" {
		return v, wrongType(args, i, "a "+want)
	}
	return v, wrongType(args, i, "an "+want)
}

// optionalArg is [arg] for an argument that may be omitted.
func optionalArg[T argType](args []any, i int, fallback T) (T, error) {
	if i >= len(args) {
		return fallback, nil
	}
	return arg[T](args, i)
}

// allArgs is [arg] for every argument.
func allArgs[T argType](args []any) (all []T, err error) {
	all = make([]T, len(args))
	for i := range args {
		if all[i], err = arg[T](args, i); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// firstArg evaluates the first argument of a lazy function as a T.
func firstArg[T argType](e *evaluator, c *call) (zero T, err error) {
	v, err := e.expr(c.args[0])
	if err != nil {
		return zero, err
	}
	return arg[T]([]any{v}, 0)
}

// oneArg adapts a function with one typed argument.
func oneArg[A argType](f func(*evaluator, A) (any, error)) evalFunc {
	return func(e *evaluator, args []any) (any, error) {
		a, err := arg[A](args, 0)
		if err != nil {
			return nil, err
		}
		return f(e, a)
	}
}

// twoArgs adapts a function with two typed arguments.
func twoArgs[A, B argType](f func(A, B) (any, error)) evalFunc {
	return func(_ *evaluator, args []any) (any, error) {
		a, errA := arg[A](args, 0)
		b, errB := arg[B](args, 1)
		if err := cmp.Or(errA, errB); err != nil {
			return nil, err
		}
		return f(a, b)
	}
}

// byName adapts a function that looks up its only argument, a name.
func byName(f func(*evaluator, string) (any, error)) lazyFunc {
	return func(e *evaluator, c *call) (any, error) {
		name, err := e.nameArgument(c)
		if err != nil {
			return nil, err
		}
		return f(e, name)
	}
}

func wrongType(args []any, i int, want string) error {
	return &functionError{msg: fmt.Sprintf("argument %d must be %s, got %s", i+1, want, typeName(args[i]))}
}
