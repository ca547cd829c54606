package document

import (
	"go.yaml.in/yaml/v3"
)

// nodeReader builds the syntax tree of JSON that a scanner has accepted. The YAML
// parser cannot do that: it refuses or changes some of JSON's escapes and characters.
type nodeReader struct {
	scanner
	// line and column are the position of the byte at offset.
	offset, line, column int
}

func (r *nodeReader) node() *yaml.Node {
	first := r.next()
	for _, c := range string(r.text[r.offset:r.pos]) {
		if r.column++; c == '\n' {
			r.line, r.column = r.line+1, 1
		}
	}
	r.offset = r.pos
	n := &yaml.Node{Kind: yaml.ScalarNode, Line: r.line, Column: r.column}
	switch first {
	case '{':
		n.Kind, n.Content = yaml.MappingNode, r.children('}')
	case '[':
		n.Kind, n.Content = yaml.SequenceNode, r.children(']')
	case '"':
		_ = r.quoted() // The text is valid.
		n.Style, n.Value = yaml.DoubleQuotedStyle, string(unquote(r.text[r.offset:r.pos]))
	default:
		_ = r.value(nil, 0) // The text is valid.
		n.Value = string(r.text[r.offset:r.pos])
	}
	n.Tag = n.ShortTag()
	return n
}

// children reads the items of an array, or the keys and values of an object in turn.
func (r *nodeReader) children(end byte) (nodes []*yaml.Node) {
	for r.pos++; !r.token(end); {
		r.oneOf(",:")
		nodes = append(nodes, r.node())
	}
	return nodes
}
