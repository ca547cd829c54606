// Package outline lists the top-level properties of a schema that the server has accepted, including those that it
// declares through $ref, allOf, anyOf or oneOf. It validates nothing, so programs that only write resources need not
// contain the validator.
package outline

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// Outline describes the top level of a schema.
type Outline struct {
	Properties map[string]Property
	// Required names what every resource must have, whichever branch of a choice it matches. A name need not be declared.
	Required []string

	root map[string]any
}

// Property is a top-level property.
type Property struct {
	// Keywords are those of its schema, such as type and description, except any on which its declarations disagree.
	Keywords map[string]any
	// Sensitive and ReadOnly report that some declaration marks it so, which is enough for the server.
	Sensitive, ReadOnly bool
	// Composed reports that only a reference or a branch declares it.
	Composed bool
}

// The keywords whose branches always apply to a value, and those whose branches may apply.
var (
	always   = []string{"allOf"}
	possibly = []string{"allOf", "anyOf", "oneOf"}
)

// Read returns the outline of a schema. ok is false if raw is not a JSON object.
func Read(raw json.RawMessage) (o Outline, ok bool) {
	var root map[string]any
	if document.Unmarshal(raw, &root) != nil || root == nil {
		return o, false
	}
	return Outline{root: root}.Of(root), true
}

// Of returns the outline of a part of the same schema, such as the keywords of a property or its items.
func (o Outline) Of(schema map[string]any) Outline {
	root := o.root
	o = Outline{root: root}
	declarations := map[string][]any{}
	for _, branch := range branches(root, schema, possibly) {
		declared, _ := branch["properties"].(map[string]any)
		for name, declaration := range declared {
			declarations[name] = append(declarations[name], declaration)
		}
	}
	o.Properties = make(map[string]Property, len(declarations))
	own, _ := schema["properties"].(map[string]any)
	for name, all := range declarations {
		p := merge(root, all)
		p.Composed = own[name] == nil
		o.Properties[name] = p
	}
	for _, branch := range branches(root, schema, always) {
		names, _ := branch["required"].([]any)
		for _, v := range names {
			if name, ok := v.(string); ok {
				o.Required = append(o.Required, name)
			}
		}
	}
	return o
}

// merge combines the declarations of a property.
func merge(root map[string]any, declarations []any) Property {
	p := Property{Keywords: map[string]any{}}
	disputed := map[string]bool{}
	for _, declaration := range declarations {
		own := map[string]any{}
		for _, branch := range slices.Backward(branches(root, declaration, always)) { // The declaration itself prevails.
			maps.Copy(own, branch)
		}
		for keyword, v := range own {
			earlier, ok := p.Keywords[keyword]
			p.Keywords[keyword], disputed[keyword] = v, disputed[keyword] || ok && !reflect.DeepEqual(earlier, v)
		}
		for _, branch := range branches(root, declaration, possibly) {
			p.Sensitive = p.Sensitive || branch["x-radius-sensitive"] == true
			p.ReadOnly = p.ReadOnly || branch["readOnly"] == true
		}
	}
	maps.DeleteFunc(p.Keywords, func(keyword string, _ any) bool { return disputed[keyword] })
	return p
}

// branches returns a schema and then the schemas that it reaches through $ref and the given keywords.
func branches(root map[string]any, schema any, keywords []string) (found []map[string]any) {
	followed := map[string]bool{}
	for queue := []any{schema}; len(queue) > 0; queue = queue[1:] {
		branch, ok := queue[0].(map[string]any)
		if !ok {
			continue
		}
		found = append(found, branch)
		if ref, ok := branch["$ref"].(string); ok && !followed[ref] {
			pointer, _ := core.FragmentPointer(ref)
			target, _, _ := core.LookupPointer(root, pointer)
			followed[ref], queue = true, append(queue, target)
		}
		for _, keyword := range keywords {
			list, _ := branch[keyword].([]any)
			queue = append(queue, list...)
		}
	}
	return found
}
