package template

// ParseGenerated is [Parse] for a template that a program wrote. The named
// top-level sections are data: no string or key in them is an expression and no
// member is a loop, so values are put there as they are, without escaping.
func ParseGenerated(text []byte, dataSections ...string) (*Template, error) {
	return parseDocument(text, DefaultLimits(), dataSections)
}

// markData marks a node and all that it contains as data.
func (n *node) markData() {
	n.data = true
	for _, m := range n.contents() {
		m.dataKey = true
		m.markData()
	}
}

// contents returns the items of an array or the members of an object. n may be nil.
func (n *node) contents() []*node {
	if n == nil {
		return nil
	}
	if n.kind == kindArray {
		return n.items
	}
	return n.members
}

// writes reports whether n has a member whose name the template's author wrote.
// Only such a member can be a keyword of a loop.
func (n *node) writes(name string) bool {
	m := n.get(name)
	return m != nil && !m.dataKey
}

// deferred reports whether the value of n is known only when it is evaluated.
func (n *node) deferred() bool {
	_, is := isExpression(n.text)
	return n.unknown || is && !n.data
}

// literalKey returns the name of a member, without the bracket that escapes it.
func (n *node) literalKey() string {
	if key, is := isExpression(n.key); !is && !n.dataKey {
		return key
	}
	return n.key
}
