package recipe

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// ExpandParameters evaluates the expressions in the parameters of a direct module, which is a module without a
// context parameter. Its registration passes context values with expressions such as {{context.resource.name}}.
// A value that is a single expression retains the type of its result; an expression within a string is
// interpolated. Conditionals have the form {{context.a.b == "x" ? "s" : "m"}} and may be nested.
//
// A missing resource property evaluates to null, which omits the parameter so that the module's default
// applies. Any other unknown name is a [core.CodeRecipeInvalid] error. The parameters named in literal are
// passed through unchanged, and so are braces that do not refer to the context.
func ExpandParameters(params map[string]any, c Context, literal ...string) (map[string]any, error) {
	return (&expansion{values: map[string]any{"context": c.toMap()}}).expand(params, literal)
}

// ExpandValid is like [ExpandParameters] for a recipe that receives the context too. Such a recipe may have placeholders of its
// own, so an invalid one is an error only if it names a part of Radial's context.
func ExpandValid(params map[string]any, c Context, literal ...string) (map[string]any, error) {
	return (&expansion{values: map[string]any{"context": c.toMap()}, lenient: true}).expand(params, literal)
}

func (x *expansion) expand(params map[string]any, literal []string) (map[string]any, error) {
	out := make(map[string]any, len(params))
	for _, name := range literal {
		out[name] = params[name]
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if _, done := out[name]; done {
			continue
		}
		v, err := expandValue(params[name], x)
		if err != nil {
			return nil, core.Errorf(core.CodeRecipeInvalid, "the parameter %q: %w", name, err).WithTarget("parameters." + name)
		}
		if v != nil || params[name] == nil {
			out[name] = v
		}
	}
	return out, nil
}

// maxExpansion limits the bytes that the expressions of one recipe read from the context.
const maxExpansion = 4 << 20

// expansion is the state of one ExpandParameters call.
type expansion struct {
	values map[string]any
	read   int // bytes
	// lenient leaves invalid placeholders as text, unless they name a part of the context.
	lenient bool
}

// toMap returns the context keyed by its JSON field names, without converting the values.
func (c Context) toMap() map[string]any {
	ref := func(r ContextRef) map[string]any { return map[string]any{"id": r.ID, "name": r.Name} }
	resource := map[string]any{
		"id": c.Resource.ID, "name": c.Resource.Name, "type": c.Resource.Type, "properties": optionalProperties(c.Resource.Properties),
	}
	connections := map[string]any{}
	for name, r := range c.Resource.Connections {
		properties := optionalProperties(r.Properties)
		if len(r.named) > 0 {
			properties = jsonvalue.MergeDeeply(properties, r.named)
		}
		connected := map[string]any{"id": r.ID, "name": r.Name, "type": r.Type, "properties": properties}
		if connections[name] = connected; len(r.Secrets) > 0 {
			connected["secrets"] = asJSON(r.Secrets)
		}
	}
	resource["connections"] = connections
	runtime := map[string]any{}
	if k := c.Runtime.Kubernetes; k != nil {
		kubernetes := map[string]any{"namespace": k.Namespace, "environmentNamespace": k.EnvironmentNamespace}
		if k.Owner != nil {
			kubernetes["owner"] = asJSON(k.Owner)
		}
		runtime["kubernetes"] = kubernetes
	}
	all := map[string]any{"resource": resource, "application": ref(c.Application), "environment": ref(c.Environment), "runtime": runtime}
	if c.Azure != nil {
		all["azure"] = asJSON(c.Azure)
	}
	if c.AWS != nil {
		all["aws"] = asJSON(c.AWS)
	}
	return all
}

func asJSON(v any) (fields map[string]any) {
	raw, _ := json.Marshal(v) // The callers pass structs of strings and booleans.
	_ = json.Unmarshal(raw, &fields)
	return fields
}

// optionalProperties is an object whose missing properties evaluate to null.
type optionalProperties map[string]any

func expandValue(v any, root *expansion) (any, error) {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, inner := range v {
			if _, rest, found := strings.Cut(k, "{{"); found && namesContext(rest) {
				return nil, fmt.Errorf("the name %.80q has a placeholder, but only values can have one", k)
			}

			var err error
			if out[k], err = expandValue(inner, root); err != nil {
				return nil, err
			}
		}
		return out, nil
	case []any:
		out := make([]any, len(v))
		for i, inner := range v {
			var err error
			if out[i], err = expandValue(inner, root); err != nil {
				return nil, err
			}
		}
		return out, nil
	case string:
		return expandString(v, root)
	}
	return v, nil
}

// placeholderStart matches the start of what is meant to be a placeholder, also with a mistake in its first word.
var placeholderStart = lazyregexp.New(`^(?i:context)(\W|$)|^\w+\.(resource|application|environment|runtime|azure|aws)\.\w`)

// contextParts are the fields of a [Context], and pathStart matches the first two steps of a path.
var (
	contextParts = []string{"resource", "application", "environment", "runtime", "azure", "aws"}
	pathStart    = lazyregexp.New(`^\s*(\w+)\.(\w+)(\.?)`)
)

// namesContext reports whether a text starts with a path into Radial's context. A longer path may have a spelling mistake.
func namesContext(text string) bool {
	m := pathStart().FindStringSubmatch(text[:min(len(text), 64)])
	switch {
	case m == nil:
		return false
	case m[3] == "":
		return m[1] == "context" && slices.Contains(contextParts, m[2])
	}
	return core.Misspelt(m[1], []string{"context"}) != "" && core.Misspelt(m[2], contextParts) != ""
}

// escapedBraces is the placeholder for two opening braces.
const escapedBraces = `{{"{{"}}`

// errText means that a pair of braces belongs to another language, such as Helm's.
var errText = errors.New("the braces are no placeholder")

func expandString(text string, root *expansion) (any, error) {
	var out strings.Builder
	// done is the end of the text that is in out, and end the position of the next closing braces.
	done, end, length := 0, 0, len(strings.TrimSpace(text))
	for at := 0; ; {
		i := strings.Index(text[at:], "{{")
		if i < 0 {
			break
		}
		start := at + i
		if rest, escaped := strings.CutPrefix(text[start:], escapedBraces); escaped && namesContext(rest) {
			out.WriteString(text[done:start] + "{{") // A lenient expansion knows no other escape.
			at = start + len(escapedBraces)
			done = at
			continue
		}
		if end < start+2 {
			i = strings.Index(text[start+2:], "}}")
			if i < 0 && namesContext(text[start+2:]) {
				return nil, errors.New("a placeholder of the context lacks its closing braces")
			} else if i < 0 {
				break
			}
			end = start + 2 + i
		}
		inner := strings.TrimLeft(text[start+2:end], " \t\r\n")
		if !strings.HasPrefix(inner, `"`) && !placeholderStart().MatchString(inner[:min(len(inner), 64)]) {
			at = start + 1 // Such braces may still enclose a placeholder.
			continue
		}
		at = end + 2
		alone := at-start == length
		switch v, err := root.placeholder(inner, alone); {
		case errors.Is(err, errText):
		case err != nil:
			return nil, fmt.Errorf(`{{%s}}: %w; to pass the braces as text, write {{"{{"}}`, text[start+2:end], err)
		case alone:
			return v, nil
		default:
			out.WriteString(text[done:start] + stringify(v))
			done = at
		}
	}
	return out.String() + text[done:], nil
}

// placeholder returns the value of an expression, which may be null only if it is alone in its string.
func (x *expansion) placeholder(expression string, alone bool) (any, error) {
	readsContext := !strings.HasPrefix(expression, `"`) || strings.Contains(expression, "context.")
	if x.lenient && !readsContext {
		return nil, errText
	}
	v, err := evaluate(expression, x)
	if err == nil && v == nil && !alone {
		err = errors.New("cannot interpolate a null value into a string")
	}
	foreign := !readsContext || (x.lenient && !namesContext(expression))
	if err != nil && x.read <= maxExpansion && foreign {
		return nil, errText
	}
	return v, err
}

// stringify returns a string unchanged and any other value as JSON.
func stringify(v any) string {
	if s, ok := v.(string); ok {
		return s
	}
	raw, _ := json.Marshal(v) // The value was decoded from JSON.
	return string(raw)
}

// evaluate evaluates the expression between the braces:
//
//	conditional := operand [ "==" operand "?" conditional ":" conditional ]
func evaluate(text string, root *expansion) (any, error) {
	p := &expressionParser{text: text, root: root}
	v, err := p.conditional()
	if err == nil && p.peek() != 0 {
		err = fmt.Errorf("unexpected %q: expected a context path or <path> == \"text\" ? \"text\" : \"text\"", p.text)
	}
	return v, err
}

// expressionParser parses and evaluates one expression.
type expressionParser struct {
	text string // remaining input
	root *expansion
}

// peek skips whitespace and returns the next byte, or 0 at the end of the input.
func (p *expressionParser) peek() byte {
	if p.text = strings.TrimSpace(p.text); p.text == "" {
		return 0
	}
	return p.text[0]
}

func (p *expressionParser) accept(token string) bool {
	p.peek()
	rest, ok := strings.CutPrefix(p.text, token)
	if ok {
		p.text = rest
	}
	return ok
}

func (p *expressionParser) conditional() (any, error) {
	left, err := p.operand()
	if err != nil || !p.accept("==") {
		return left, err
	}
	right, err := p.operand()
	if err != nil {
		return nil, err
	}
	if !p.accept("?") {
		return nil, fmt.Errorf("expected \"?\" after the comparison")
	}
	yes, err := p.conditional()
	if err != nil {
		return nil, err
	}
	if !p.accept(":") {
		return nil, fmt.Errorf("expected \":\" after \"?\"")
	}
	no, err := p.conditional()
	if err != nil {
		return nil, err
	}
	if left != nil && right != nil && stringify(left) == stringify(right) {
		return yes, nil
	}
	return no, nil
}

// operand evaluates a quoted string or a path.
func (p *expressionParser) operand() (any, error) {
	if p.accept(`"`) {
		text, rest, ok := strings.Cut(p.text, `"`)
		if !ok {
			return nil, fmt.Errorf("unterminated string")
		}
		p.text = rest
		return text, nil
	}
	p.peek()
	end := strings.IndexAny(p.text, " \t=?:\"")
	if end < 0 {
		end = len(p.text)
	}
	path := p.text[:end]
	p.text = p.text[end:]
	var v any = p.root.values
	for _, step := range strings.Split(path, ".") {
		switch at := v.(type) {
		case nil:
			return nil, nil
		case optionalProperties:
			v = at[step]
		case map[string]any:
			inner, ok := at[step]
			if !ok {
				return nil, fmt.Errorf("unknown field %q in %q (available: %s)", step, path, strings.Join(slices.Sorted(maps.Keys(at)), ", "))
			}
			v = inner
		default:
			return nil, fmt.Errorf("cannot read %q in %q: its parent is not an object", step, path)
		}
	}
	if o, ok := v.(optionalProperties); ok {
		v = map[string]any(o)
	}
	if p.root.read += len(stringify(v)); p.root.read > maxExpansion {
		return nil, fmt.Errorf("the parameters read more than %d bytes from the context: refer to smaller parts of it", maxExpansion)
	}
	return v, nil
}
