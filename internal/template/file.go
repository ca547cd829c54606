package template

import (
	"bytes"
	"errors"
	"slices"

	"github.com/radial-project/radial/internal/document"
)

// parseFile parses a template or a parameters file as an editor saved it.
func parseFile(raw []byte, limits Limits) (*node, error) {
	text, err := document.Text(raw)
	if e, ok := errors.AsType[*document.Error](err); ok {
		return nil, invalid("$", e.Line, e.Column, "%s", e.Reason)
	}
	text = bytes.TrimSuffix(bytes.TrimRight(text, " \t\r\n"), []byte("\n---"))
	if len(text) == 0 {
		return nil, invalid("$", 1, 1, "the file is empty")
	}
	root, err := parseJSON(string(text), limits)
	if err != nil {
		return nil, err
	}
	declarations := []*node{root}
	for _, name := range []string{"parameters", "resources", "outputs"} {
		if section := root.get(name); section != nil {
			declarations = slices.Concat(declarations, section.members, section.items)
		}
	}
	for _, n := range declarations {
		if err := n.distinctMembers(); err != nil {
			return nil, err
		}
	}
	return root, nil
}

// distinctMembers refuses names that differ only in case. It is for objects whose
// members are looked up in any case, where the second would be ignored.
func (n *node) distinctMembers() error {
	if len(n.index) == len(n.members) {
		return nil
	}
	for _, m := range n.members {
		if first := n.get(m.key); first != m {
			return m.errorf("the key %q repeats %q in another case; keep only one", m.key, first.key)
		}
	}
	return nil
}
