package template

import "strings"

// MetadataString returns the string at a path in the template's metadata, and otherwise an empty string. Metadata has no expressions.
func (t *Template) MetadataString(path ...string) string {
	n := t.root.get("metadata")
	for _, key := range path {
		n = n.get(key)
	}
	if n == nil || n.kind != kindString {
		return ""
	}
	return n.text
}

// ConstantString returns the value of a variable that is a literal string, and otherwise an empty string. It follows
// a reference to another variable, which Bicep generates for loadTextContent.
func (t *Template) ConstantString(name string) string {
	for range len(t.variables) { // The bound ends a cycle.
		n := t.variables[strings.ToLower(name)]
		if n == nil {
			break
		}
		if n.expr == nil {
			return n.literal
		}
		c, ok := n.expr.(*call)
		if !ok || c.fn == nil || c.fn.name != "variables" {
			break
		}
		if name, ok = literalArg(c, 0); !ok {
			break
		}
	}
	return ""
}
