package template

import (
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extensionid"
)

// nullRule says which nulls in the properties of an import's resource are values. A template has no other way to
// leave out a property than to give it the value null, so all the others are removed.
type nullRule struct {
	// written is set if a null that the author has written as such is a value. One that an expression yields never is.
	written bool
	// items is set if a null in an array is a value.
	items bool
	// unknown lists the JSON pointers of the values that are not known yet.
	unknown []string
}

// omitNulls removes the nulls that mean "absent" from the properties of an import's resource. The control plane does that
// for its own resources, because it has their schemas.
func omitNulls(r *Resource, props map[string]any, unknown *[]string) {
	if r.Extension == nil || extension.ImportsControlPlane(r.Extension.Provider) {
		return
	}
	rule := nullRule{items: true}
	if unknown != nil {
		rule.unknown = *unknown
	}
	if strings.EqualFold(r.Extension.Provider, "Kubernetes") {
		// Kubernetes' own kinds would read a null as "" or 0. A custom resource may hold any JSON, such as the values of a chart.
		group, _, _ := strings.Cut(extensionid.KubernetesType(r.Type), "/")
		custom := strings.Contains(group, ".") && !strings.HasSuffix(group, ".k8s.io")
		rule.written, rule.items = custom, custom
		nullRule{unknown: rule.unknown}.apply(props["metadata"], nil, "/metadata")
		if props["metadata"] == nil {
			delete(props, "metadata")
		}
	}
	rule.apply(props, r.n.get("properties"), "")
}

// apply removes nulls from v, which is at the given pointer, and returns it. source is the node that v was evaluated from, or
// nil if v is a part of an expression's result.
func (rule nullRule) apply(v any, source *node, pointer string) any {
	below := func(key string) string {
		if len(rule.unknown) == 0 {
			return ""
		}
		return pointer + "/" + core.EscapePointer(key)
	}
	switch v := v.(type) {
	case map[string]any:
		for key, field := range v {
			m := source.get(key)
			if field != nil {
				v[key] = rule.apply(field, m, below(key))
			} else if !rule.written || m == nil || m.kind != kindNull || m.data {
				delete(v, key)
			}
		}
	case []any:
		for i, item := range v {
			var m *node
			if source != nil && i < len(source.items) {
				m = source.items[i]
			}
			v[i] = rule.apply(item, m, below(strconv.Itoa(i)))
		}
		// A null may stand for an item that is not known yet, and the pointers to such values count all items.
		if !rule.items && slices.Contains(v, nil) && !rule.hasUnknownBelow(pointer) {
			return slices.DeleteFunc(v, func(item any) bool { return item == nil })
		}
	}
	return v
}

func (rule nullRule) hasUnknownBelow(pointer string) bool {
	return slices.ContainsFunc(rule.unknown, func(u string) bool { return strings.HasPrefix(u, pointer+"/") })
}

// optional evaluates an operand that may be null, as in `cache.?properties` or `cache != null`. A resource whose condition is
// false is null there, and an error anywhere else.
func (e *evaluator) optional(x expression) (any, error) {
	c, ok := x.(*call)
	if !ok || c.fn == nil {
		return e.expr(x)
	}
	switch c.fn.name {
	case "if":
		chosen, err := e.branch(c)
		if err != nil {
			return nil, wrapCallError(err, c)
		}
		return e.optional(chosen)
	case "reference", "resourceInfo":
		if e.in != inTemplate {
			break
		}
		v, err := e.expr(c.args[0])
		if err != nil {
			return nil, err
		}
		// A resource that is not deployed can still be read by its id.
		if name, _ := v.(string); !strings.HasPrefix(name, "/") {
			if found := e.p.find(name); found != nil && !slices.ContainsFunc(found, func(r *Resource) bool { return !r.Skipped }) {
				return nil, nil
			}
		}
	}
	return e.expr(x)
}
