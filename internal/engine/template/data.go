package template

// children returns the items of an array or the fields of an object. n may be nil.
func (n *node) children() []*node {
	if n == nil {
		return nil
	}
	if n.kind == kindArray {
		return n.items
	}
	return n.fields
}

// hasAuthoredField reports whether n has a field whose name was written by the template's author rather than
// computed. Only such a field can be a loop keyword.
func (n *node) hasAuthoredField(name string) bool {
	m := n.get(name)
	return m != nil && !m.dataKey
}

// deferred reports whether the value of n is known only when it is evaluated.
func (n *node) deferred() bool {
	_, is := isExpression(n.text)
	return n.unknown || is && !n.data
}

// literalKey returns the name of a field, without the bracket that escapes it.
func (n *node) literalKey() string {
	if key, is := isExpression(n.key); !is && !n.dataKey {
		return key
	}
	return n.key
}
