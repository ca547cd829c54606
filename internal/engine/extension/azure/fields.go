package azure

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// This file walks a declared body and a live resource side by side, field by field.

// pair is the declared and the live value of one field. Each is nil if that side lacks it.
type pair struct {
	// name is that of the field, or of the list that has the item. pointer is its JSON pointer, and key is the same with the
	// names of items in place of their indexes.
	name, pointer, key string
	declared, live     any
	// isItem is true for an item of a list.
	isItem bool
}

// isBranch reports whether both values are objects or both are lists, so that their parts are compared in their place.
func (p pair) isBranch() bool {
	switch p.declared.(type) {
	case map[string]any:
		_, ok := p.live.(map[string]any)
		return ok || p.live == nil && (p.pointer == "/tags" || p.pointer == "/properties")
	case []any:
		_, ok := p.live.([]any)
		return ok
	}
	return false
}

func (p pair) member(name string, declared, live any) pair {
	step := "/" + core.EscapePointer(name)
	return pair{name: name, pointer: p.pointer + step, key: p.key + strings.ToLower(step), declared: declared, live: live}
}

func (p pair) item(i int, declared, live any) pair {
	key := strconv.Itoa(i)
	switch {
	case nameOf(declared) != "":
		key = "=" + nameOf(declared)
	case declared == nil && nameOf(live) != "":
		key = "=" + nameOf(live)
	case declared == nil:
		key = "+"
	}
	return pair{name: p.name, pointer: p.pointer + "/" + strconv.Itoa(i), key: p.key + "/" + key, declared: declared, live: live, isItem: true}
}

// nameOf returns the name of a list's item in lower case, or "" if it has none.
func nameOf(item any) string {
	object, _ := item.(map[string]any)
	name, _ := object["name"].(string)
	return strings.ToLower(name)
}

// walk returns the declared value with the result of visit in place of each field that is no branch. It also visits what only the live
// value has, and leaves out each field for which the result is nil. For a branch, the result of visit is not used.
func (p pair) walk(visit func(pair) any) any {
	if v := visit(p); !p.isBranch() {
		return v
	}
	if declared, ok := p.declared.([]any); ok {
		return p.walkItems(declared, p.live.([]any), visit)
	}
	declared, merged := p.declared.(map[string]any), map[string]any{}
	live, _ := p.live.(map[string]any)
	added := maps.Clone(live)
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		spelling, v := field(live, name)
		merged[name] = p.member(name, declared[name], v).walk(visit)
		delete(added, spelling)
	}
	for _, name := range slices.Sorted(maps.Keys(added)) {
		merged[name] = visit(p.member(name, nil, added[name]))
	}
	maps.DeleteFunc(merged, func(_ string, v any) bool { return v == nil })
	return merged
}

func (p pair) walkItems(declared, live []any, visit func(pair) any) []any {
	merged, partners := []any{}, match(declared, live)
	for i, v := range declared {
		var has any
		if partners[i] >= 0 {
			has = live[partners[i]]
		}
		if result := p.item(i, v, has).walk(visit); result != nil || v == nil {
			merged = append(merged, result)
		}
	}
	for j, v := range live {
		if slices.Contains(partners, j) || v == nil {
			continue
		}
		if result := visit(p.item(j, nil, v)); result != nil {
			merged = append(merged, result)
		}
	}
	return merged
}

// match returns the index of the live item for each declared one, or -1. An object is matched by its name, or else by its content,
// because Azure may sort a list. Any other item is matched by its position.
func match(declared, live []any) []int {
	partners, taken := slices.Repeat([]int{-1}, len(declared)), make([]bool, len(live))
	for _, fits := range []func(declared, live any) bool{
		func(declared, live any) bool {
			if name := nameOf(declared); name != "" {
				return name == nameOf(live)
			}
			_, isObject := declared.(map[string]any)
			return isObject && shows("", live, declared)
		},
		func(declared, live any) bool { return nameOf(declared) == "" || nameOf(live) == "" },
	} {
		for i, v := range declared {
			for n := 0; n < len(live) && partners[i] < 0; n++ {
				if j := (i + n) % len(live); !taken[j] && fits(v, live[j]) {
					partners[i], taken[j] = j, true
				}
			}
		}
	}
	return partners
}
