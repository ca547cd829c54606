package document

import (
	"bytes"
	"encoding/json/jsontext"

	"go.yaml.in/yaml/v3"
)

// nodeReader builds the syntax tree of JSON that a checker has accepted. The YAML
// parser cannot do that: it refuses or changes some of JSON's escapes and characters.
type nodeReader struct {
	checker
	// line and column are the position of the byte at offset.
	offset, line, column int
}

func newNodeReader(text []byte) *nodeReader {
	tokens := jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true))
	return &nodeReader{checker: checker{text: text, tokens: tokens}, line: 1, column: 1}
}

func (r *nodeReader) node() *yaml.Node {
	start := r.nextToken()
	for _, c := range string(r.text[r.offset:start]) {
		if r.column++; c == '\n' {
			r.line, r.column = r.line+1, 1
		}
	}
	r.offset = start

	n := &yaml.Node{Kind: yaml.ScalarNode, Line: r.line, Column: r.column}
	switch token, _ := r.tokens.ReadToken(); token.Kind() { // The text is valid.
	case '{':
		n.Kind, n.Content = yaml.MappingNode, r.children('}')
	case '[':
		n.Kind, n.Content = yaml.SequenceNode, r.children(']')
	case '"':
		n.Style, n.Value = yaml.DoubleQuotedStyle, token.String()
	default:
		n.Value = token.String()
	}
	n.Tag = n.ShortTag()
	return n
}

// children reads the items of an array, or the keys and values of an object in turn.
func (r *nodeReader) children(end jsontext.Kind) (nodes []*yaml.Node) {
	for r.tokens.PeekKind() != end {
		nodes = append(nodes, r.node())
	}
	_ = r.bracket() // The text is valid.
	return nodes
}
