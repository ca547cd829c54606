package evaluator

import (
	"maps"
	"reflect"
	"slices"
	"strconv"

	"k8s.io/apiserver/pkg/cel/common"

	"github.com/radial-project/radial/internal/core/schema"
)

// pair is a value of a request with the stored value that it replaces, if there is one.
type pair struct{ now, old any }

// place is a value for which rules run.
type place struct {
	node   *node
	parent *place
	// name is that of a declared property, or * for another. index is that of an item, whose name is empty.
	name  string
	index int
	// seen is what the rules see, and shown what their messages see.
	seen, shown pair
	// uncorrelated means that the value is within a list whose items cannot be matched with the stored ones.
	uncorrelated bool
	// compared is the result of unchanged, once that has run.
	compared *bool
}

// unchanged reports whether the value is as it is stored. Where that cannot be told, the enclosing list decides.
func (p *place) unchanged() bool {
	if p.uncorrelated {
		return p.parent.unchanged()
	}
	if p.compared == nil {
		p.compared = new(reflect.DeepEqual(p.seen.now, p.seen.old))
	}
	return *p.compared
}

// path returns the path of the value, followed by more names. As in the errors of a schema, a name that the client has
// chosen is written as *, because it may be a secret.
func (p *place) path(more ...string) (path string) {
	if p.parent != nil {
		switch path = p.parent.path(); {
		case p.name == "":
			path += "[" + strconv.Itoa(p.index) + "]"
		case p.name == "*" && path == "":
			path = "*"
		case p.name == "*":
			path += ".*"
		default:
			path = schema.JoinPath(path, p.name)
		}
	}
	for _, name := range more {
		path = schema.JoinPath(path, name)
	}
	return path
}

// parts yields the properties or items that are not null and have rules, or have parts with rules.
func (p *place) parts(yield func(*place) bool) {
	switch now := p.seen.now.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(now)) {
			n := p.node.property(name)
			if n == nil || !n.hasRules || now[name] == nil {
				continue
			}
			part := &place{node: n, parent: p, name: "*", seen: p.seen.field(name), shown: p.shown.field(name), uncorrelated: p.uncorrelated}
			if p.node.properties[name] != nil {
				part.name = name
			}
			if !yield(part) {
				return
			}
		}
	case []any:
		if n := p.node.items; n == nil || !n.hasRules {
			return
		}
		seen, shown := p.seen.items(p.node), p.shown.items(p.node)
		for i, item := range now {
			part := &place{node: p.node.items, parent: p, index: i, seen: seen(i), shown: shown(i)}
			if part.uncorrelated = p.uncorrelated || p.node.listType != "map"; item != nil && !yield(part) {
				return
			}
		}
	}
}

// field returns the pair of a property. The parts of a hidden value are hidden.
func (p pair) field(name string) pair {
	of := func(v any) any {
		if fields, ok := v.(map[string]any); ok {
			return fields[name]
		}
		return onlyHidden(v)
	}
	return pair{of(p.now), of(p.old)}
}

// items returns a function that returns the pair of an item. Only the items of a list with keys have stored values.
func (p pair) items(n *node) func(int) pair {
	now, _ := p.now.([]any)
	old, _ := p.old.([]any)
	byKey := common.MakeMapList(n, old)
	return func(i int) pair {
		if now == nil {
			return pair{hidden{}, onlyHidden(p.old)}
		}
		return pair{now[i], byKey.Get(now[i])}
	}
}

// onlyHidden returns v if it is hidden, and otherwise nil.
func onlyHidden(v any) any {
	if v == (hidden{}) {
		return v
	}
	return nil
}
