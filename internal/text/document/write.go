package document

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// MarshalYAML writes the JSON form of v as YAML with sorted keys. [Read] returns
// the same values from it.
func MarshalYAML(v any) ([]byte, error) {
	var value any
	if err := convert(v, &value); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	e.CompactSeqIndent()
	err := errors.Join(e.Encode(toNode(value)), e.Close())
	return out.Bytes(), err
}

// needsQuotes matches strings that the encoder would not protect: the booleans,
// merge key and base 60 numbers of YAML 1.1, white space that a block loses,
// and the characters that reorder text, which only double quotes let a caller escape.
var needsQuotes = lazyregexp.New(`^(?i:y|n|yes|no|on|off|<<|=|[-+]?[0-9_]+(:[0-9]+)+(\.[0-9_]*)?)$|^\s|` +
	`[\x{85}\x{2028}-\x{202e}\x{2066}-\x{2069}]`)

func toNode(v any) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode}
	switch v := v.(type) {
	case map[string]any:
		n.Kind = yaml.MappingNode
		for _, key := range slices.Sorted(maps.Keys(v)) {
			n.Content = append(n.Content, toNode(key), toNode(v[key]))
		}
	case []any:
		n.Kind = yaml.SequenceNode
		for _, item := range v {
			n.Content = append(n.Content, toNode(item))
		}
	case string:
		n.Tag, n.Value = "!!str", v
		if needsQuotes().MatchString(v) {
			n.Style = yaml.DoubleQuotedStyle
		}
	case nil:
		n.Value = "null"
	default:
		n.Value = fmt.Sprint(v)
	}
	return n
}
