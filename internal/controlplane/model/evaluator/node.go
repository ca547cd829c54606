package evaluator

import (
	"encoding/json"
	"slices"

	"k8s.io/apiserver/pkg/cel/common"
	"k8s.io/apiserver/pkg/cel/openapi"
	"k8s.io/kube-openapi/pkg/validation/spec"

	"github.com/radial-project/radial/internal/core/schema"
)

// node describes the values at one path of a schema, and holds their rules. It implements [common.Schema]. The nodes of
// a recursive schema form a cycle.
type node struct {
	// Schema answers what concerns the value itself, and the methods of node what concerns its parts.
	*openapi.Schema
	shape schema.Shape

	names             []string
	properties        map[string]common.Schema // of *node
	additional, items *node
	listType          string
	listKeys          []string
	// dynamic means that the value has no static type, and open that an object has undeclared properties.
	dynamic, open bool
	// irregular means that Kubernetes' library cannot convert the value, because it or a part of it is dynamic or open.
	irregular bool

	rules []*program
	// hasRules is true if the value or a part of it has rules.
	hasRules bool
}

// nominalSize is the number of characters, items or entries that the estimate of a cost assumes for a value without a schema.
const nominalSize = 256

func dynamicNode() *node {
	// Kubernetes takes a character for four bytes.
	return &node{Schema: &openapi.Schema{Schema: (&spec.Schema{}).WithMaxLength(nominalSize / 4)}, dynamic: true}
}

// buildNodes returns the node of a shape, followed by those of all its parts.
func buildNodes(root schema.Shape) (all []*node) {
	known := map[schema.Shape]*node{}
	nodeOf := func(s schema.Shape, exists bool) *node {
		if exists && known[s] == nil {
			known[s] = newNode(s)
			all = append(all, known[s])
		}
		return known[s]
	}
	nodeOf(root, true)
	for i := 0; i < len(all); i++ {
		n := all[i]
		for _, name := range n.names {
			n.properties[name] = nodeOf(n.shape.Property(name))
		}
		n.additional, n.items = nodeOf(n.shape.Additional()), nodeOf(n.shape.Items())
	}
	for changed := true; changed; {
		changed = false
		for _, n := range slices.Backward(all) {
			for _, part := range n.parts() {
				changed = changed || part.irregular && !n.irregular || part.hasRules && !n.hasRules
				n.irregular, n.hasRules = n.irregular || part.irregular, n.hasRules || part.hasRules
			}
		}
	}
	return all
}

func newNode(s schema.Shape) *node {
	own := &spec.Schema{SchemaProps: spec.SchemaProps{
		Type: []string{s.Type()}, Nullable: s.Nullable(), Required: s.Required(),
		MaxLength: limit(s, "maxLength"), MaxItems: limit(s, "maxItems"), MaxProperties: limit(s, "maxProperties"),
	}}
	own.Enum, _ = s.Keyword("enum").([]any)
	// A duration remains a string, because a schema means that of ISO 8601, which Kubernetes would misread.
	if format, _ := s.Keyword("format").(string); format == "byte" || format == "date" || format == "date-time" {
		own.Format = format
	}
	n := &node{Schema: &openapi.Schema{Schema: own}, shape: s, names: s.Names(), hasRules: len(s.Rules()) > 0}
	_, hasAdditional := s.Additional()
	_, hasItems := s.Items()
	n.open = s.Open() || hasAdditional && len(n.names) > 0
	if n.dynamic = s.Type() == "" || n.open && len(n.names) == 0 || s.Type() == "array" && !hasItems; n.dynamic {
		n.Schema = dynamicNode().Schema
	}
	if len(n.names) > 0 {
		n.properties = make(map[string]common.Schema, len(n.names))
	}
	n.irregular = n.dynamic || n.open
	keys, _ := s.Keyword("x-kubernetes-list-map-keys").([]any)
	for _, key := range keys {
		if name, ok := key.(string); ok {
			n.listKeys = append(n.listKeys, name)
		}
	}
	if kind, _ := s.Keyword("x-kubernetes-list-type").(string); kind == "set" || kind == "map" && len(n.listKeys) > 0 {
		n.listType = kind
	}
	return n
}

func limit(s schema.Shape, keyword string) *int64 {
	number, _ := s.Keyword(keyword).(json.Number)
	if f, err := number.Float64(); err == nil {
		return new(int64(f))
	}
	return nil
}

// parts returns the nodes of the properties and the items.
func (n *node) parts() (all []*node) {
	for _, name := range n.names {
		all = append(all, n.property(name))
	}
	return slices.DeleteFunc(append(all, n.additional, n.items), func(part *node) bool { return part == nil })
}

// property returns the node of a declared or undeclared property, or nil if it has no schema. n may be nil.
func (n *node) property(name string) *node {
	if n == nil {
		return nil
	}
	if declared, ok := n.properties[name]; ok {
		return declared.(*node)
	}
	return n.additional
}

// finite returns a copy of n without cycles, from which the types of expressions are derived. A node that is nested in itself becomes
// dynamic. left is the number of nodes that may still get a static type; all further ones become dynamic too.
func (n *node) finite(enclosing []*node, left *int) *node {
	if *left--; n.dynamic || *left < 0 || slices.Contains(enclosing, n) {
		return dynamicNode()
	}
	enclosing = append(enclosing, n)
	c := &node{Schema: n.Schema, properties: map[string]common.Schema{}}
	for _, name := range n.names {
		c.properties[name] = n.property(name).finite(enclosing, left)
	}
	if n.additional != nil && !n.open {
		c.additional = n.additional.finite(enclosing, left)
	}
	if n.items != nil {
		c.items = n.items.finite(enclosing, left)
	}
	return c
}

// Properties implements [common.Schema].
func (n *node) Properties() map[string]common.Schema { return n.properties }

// HasProperties implements [common.Schema].
func (n *node) HasProperties() bool { return n.properties != nil }

// Property implements [common.Schema].
func (n *node) Property(name string) (common.Schema, bool) {
	declared, ok := n.properties[name]
	return declared, ok
}

// Items implements [common.Schema].
func (n *node) Items() common.Schema {
	if n.items == nil {
		return nil
	}
	return n.items
}

// AdditionalProperties implements [common.Schema].
func (n *node) AdditionalProperties() common.SchemaOrBool {
	if n.additional == nil {
		return nil
	}
	return mapValues{n.additional}
}

// IsXIntOrString implements [common.Schema]. It is the only way to get a dynamic type from Kubernetes' library.
func (n *node) IsXIntOrString() bool { return n.dynamic }

// IsXEmbeddedResource implements [common.Schema].
func (n *node) IsXEmbeddedResource() bool { return false }

// XListType implements [common.Schema].
func (n *node) XListType() string { return n.listType }

// XListMapKeys implements [common.Schema].
func (n *node) XListMapKeys() []string { return n.listKeys }

// mapValues implements [common.SchemaOrBool].
type mapValues struct{ values *node }

// Schema implements [common.SchemaOrBool].
func (m mapValues) Schema() common.Schema { return m.values }

// Allows implements [common.SchemaOrBool].
func (m mapValues) Allows() bool { return true }
