package template

import (
	"bytes"
	"errors"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
)

// MaxFileBytes bounds a template or a parameters file with its white space and comments.
const MaxFileBytes = 16 << 20

// ErrTooLarge is wrapped by the error for a file beyond [MaxFileBytes] or [Limits.TextBytes].
var ErrTooLarge = errors.New("the file is too large")

// parseFile parses a template or a parameters file as an editor saved it.
func parseFile(raw []byte, limits Limits) (*node, error) {
	if len(raw) > MaxFileBytes {
		return nil, core.Errorf(core.CodeInvalidTemplate, "%w: it has %d bytes; the limit is %d", ErrTooLarge, len(raw), MaxFileBytes)
	}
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
	if limit := limits.TextBytes; len(raw) > limit && compactSize(root) > limit {
		return nil, core.Errorf(core.CodeInvalidTemplate, "%w: it has %d bytes without white space; the limit is %d", ErrTooLarge, compactSize(root), limit)
	}
	declarations := []*node{root}
	for _, name := range []string{"parameters", "resources", "outputs"} {
		declarations = append(declarations, root.get(name).contents()...)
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
