package template

import (
	"bytes"
	"errors"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// MaxFileBytes limits the size of a template or parameters file, including white space and comments.
const MaxFileBytes = 16 << 20

// ErrTooLarge is wrapped by the error for a file that exceeds [MaxFileBytes] or [Limits.TextBytes].
var ErrTooLarge = errors.New("the file is too large")

// parseFile decodes and parses a template or parameters file in any supported text encoding.
func parseFile(raw []byte, limits Limits) (*node, error) {
	if len(raw) > MaxFileBytes {
		return nil, core.Errorf(core.CodeInvalidTemplate, "%w: it has %d bytes; the limit is %d", ErrTooLarge, len(raw), MaxFileBytes)
	}
	text, err := document.Text(raw)
	if e, ok := errors.AsType[*document.Error](err); ok {
		return nil, errorAt("$", e.Line, e.Column, "%s", e.Reason)
	}
	text = bytes.TrimSuffix(bytes.TrimRight(text, " \t\r\n"), []byte("\n---"))
	if len(text) == 0 {
		return nil, errorAt("$", 1, 1, "the file is empty")
	}
	root, err := parseJSON(string(text), limits)
	if err != nil {
		return nil, err
	}
	if limit := limits.TextBytes; len(raw) > limit && compactSize(root) > limit {
		return nil, core.Errorf(core.CodeInvalidTemplate, "%w: it has %d bytes without white space; the limit is %d",
			ErrTooLarge, compactSize(root), limit)
	}
	declarations := []*node{root}
	for _, name := range []string{"parameters", "resources", "outputs"} {
		declarations = append(declarations, root.get(name).children()...)
	}
	for _, n := range declarations {
		if err := n.checkDistinctFields(); err != nil {
			return nil, err
		}
	}
	return root, nil
}

// checkDistinctFields rejects names that differ only in case. It is for objects with case-insensitive lookup,
// where the second field would be ignored.
func (n *node) checkDistinctFields() error {
	if len(n.index) == len(n.fields) {
		return nil
	}
	for _, m := range n.fields {
		if first := n.get(m.key); first != m {
			return m.errorf("the keys %q and %q differ only in case; keep only one", m.key, first.key)
		}
	}
	return nil
}
