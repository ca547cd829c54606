package builtins

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/engine/template"
)

// A JSONPath query is refused beyond these bounds.
const (
	maxPathLength = 1024
	maxPathVisits = 1_000_000
)

// SelectPath returns the values that a JSONPath query selects, and none if the query is invalid or too costly. A query
// may have names, indexes, lists of either, slices, wildcards, recursive descent and filters.
func SelectPath(root any, query string) []any {
	if len(query) > maxPathLength {
		return nil
	}
	p := &pathReader{rest: query, root: root}
	if !p.accept("$") && p.rest != "" && p.rest[0] != '.' && p.rest[0] != '[' {
		p.rest = "." + p.rest
	}
	selected := p.path()(root)
	for _, v := range selected {
		p.descendants(nil, v) // Counting the parts of the result bounds its size.
	}
	if p.invalid || p.rest != "" || p.visits > maxPathVisits {
		return nil
	}
	return selected
}

// selector returns the values that a part of a query selects from one value.
type selector func(v any) []any

// pathReader compiles a query to selectors, and counts the values that they visit.
type pathReader struct {
	rest    string
	root    any
	invalid bool
	visits  int
}

func (p *pathReader) accept(prefix string) (found bool) {
	p.rest, found = strings.CutPrefix(strings.TrimLeft(p.rest, " "), prefix)
	return found
}

func (p *pathReader) expect(prefix string) { p.invalid = !p.accept(prefix) || p.invalid }

// until consumes the text before the first of the given characters.
func (p *pathReader) until(stops string) (text string) {
	end := strings.IndexAny(p.rest, stops)
	if end < 0 {
		end = len(p.rest)
	}
	text, p.rest = p.rest[:end], p.rest[end:]
	return text
}

func (p *pathReader) quoted() (string, bool) {
	for _, quote := range []string{"'", `"`} {
		if p.accept(quote) {
			text := p.until(quote)
			p.expect(quote)
			return text, true
		}
	}
	return "", false
}

func (p *pathReader) path() selector {
	var steps []selector
	for step := p.step(); step != nil; step = p.step() {
		steps = append(steps, step)
	}
	return func(v any) []any {
		current := []any{v}
		for _, step := range steps {
			var next []any
			for i := 0; i < len(current) && p.visits <= maxPathVisits; i++ {
				p.visits++
				next = append(next, step(current[i])...)
			}
			current = next
		}
		return current
	}
}

// step returns the next step of a path, or nil at its end.
func (p *pathReader) step() selector {
	switch {
	case strings.HasPrefix(p.rest, ".."):
		p.rest = p.rest[1:]
		return func(v any) []any { return p.descendants(nil, v) }
	case p.accept(".*"), p.accept("[*]"), p.accept(".[*]"):
		return p.children
	case p.accept("["), p.accept(".["):
		choices := []selector{p.subscript()}
		for p.accept(",") {
			choices = append(choices, p.subscript())
		}
		p.expect("]")
		return func(v any) (selected []any) {
			for _, choice := range choices {
				selected = append(selected, choice(v)...)
			}
			return selected
		}
	case p.accept("."):
		name := p.until(".[]() =!<>&|")
		p.invalid = p.invalid || name == ""
		return p.property(name)
	}
	return nil
}

func (p *pathReader) property(name string) selector {
	return func(v any) []any {
		if object, ok := v.(*template.Object); ok {
			if p.visits += object.Len() / 16; slices.Contains(object.Keys(), name) {
				value, _ := object.Get(name)
				return []any{value}
			}
		}
		return nil
	}
}

func (p *pathReader) subscript() selector {
	if name, ok := p.quoted(); ok {
		return p.property(name)
	}
	if p.accept("?(") {
		holds := p.condition()
		p.expect(")")
		return func(v any) []any {
			return slices.DeleteFunc(p.children(v), func(child any) bool { return !holds(child) })
		}
	}
	bounds := [3]int{0, math.MaxInt32, 1}
	parts := strings.SplitN(p.until(",]"), ":", len(bounds))
	for i, part := range parts {
		if part = strings.TrimSpace(part); part != "" || len(parts) == 1 {
			n, err := strconv.ParseInt(part, 10, 31)
			bounds[i], p.invalid = int(n), p.invalid || err != nil
		}
	}
	if len(parts) == 1 && bounds[0] != -1 {
		bounds[1] = bounds[0] + 1
	}
	return func(v any) (selected []any) {
		items, _ := v.([]any)
		position := func(i int) int {
			if i < 0 {
				i += len(items)
			}
			return max(0, min(i, len(items)))
		}
		for i := position(bounds[0]); i < position(bounds[1]) && bounds[2] > 0 && p.visits <= maxPathVisits; i += bounds[2] {
			p.visits++
			selected = append(selected, items[i])
		}
		return selected
	}
}

func (p *pathReader) condition() func(any) bool {
	holds := p.comparison()
	for p.accept("&&") {
		left, right := holds, p.comparison()
		holds = func(v any) bool { return left(v) && right(v) }
	}
	if p.accept("||") {
		right := p.condition()
		return func(v any) bool { return holds(v) || right(v) }
	}
	return holds
}

func (p *pathReader) comparison() func(any) bool {
	left := p.operand()
	for _, operator := range []string{"==", "!=", "<=", ">=", "<", ">"} {
		if p.accept(operator) {
			right := p.operand()
			return func(v any) bool {
				others := right(v)
				return len(others) > 0 && slices.ContainsFunc(left(v), func(a any) bool { return compareValues(a, operator, others[0]) })
			}
		}
	}
	return func(v any) bool { return len(left(v)) > 0 }
}

func (p *pathReader) operand() selector {
	if p.accept("@") {
		return p.path()
	}
	if p.accept("$") {
		fromRoot := p.path()
		return func(any) []any { return fromRoot(p.root) }
	}
	if text, ok := p.quoted(); ok {
		return func(any) []any { return []any{text} }
	}
	literal, err := template.ParseValue(p.until(") =!<>&|"))
	p.invalid = p.invalid || err != nil
	return func(any) []any { return []any{literal} }
}

func compareValues(a any, operator string, b any) bool {
	if n, ok := a.(int64); ok {
		a = float64(n)
	}
	if n, ok := b.(int64); ok {
		b = float64(n)
	}
	order, sameKind := 0, false
	switch x := a.(type) {
	case float64:
		y, ok := b.(float64)
		order, sameKind = cmp.Compare(x, y), ok
	case string:
		y, ok := b.(string)
		order, sameKind = cmp.Compare(x, y), ok
	case nil, bool:
		sameKind = a == b
	}
	if operator == "!=" {
		return !sameKind || order != 0
	}
	return sameKind && strings.Contains(operator, [...]string{"<", "=", ">"}[order+1])
}

// children returns a new slice with the items of an array or the values of an object.
func (p *pathReader) children(v any) (children []any) {
	if p.visits > maxPathVisits {
		return nil
	}
	switch v := v.(type) {
	case []any:
		children = slices.Clone(v)
	case *template.Object:
		for _, name := range v.Keys() {
			child, _ := v.Get(name)
			children = append(children, child)
		}
	}
	p.visits += len(children)
	return children
}

// descendants appends v and everything inside it to all.
func (p *pathReader) descendants(all []any, v any) []any {
	all = append(all, v)
	for _, child := range p.children(v) {
		all = p.descendants(all, child)
	}
	return all
}
