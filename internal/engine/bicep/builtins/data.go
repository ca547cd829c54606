package builtins

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
	textencoding "golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// DecodeText converts the content of a file to a string. A byte order mark overrides the given encoding, and the
// encoding that was used is returned too.
func DecodeText(content []byte, encoding string) (text, used string) {
	for name, mark := range map[string]string{"utf-8": "\xef\xbb\xbf", "utf-16": "\xff\xfe", "utf-16BE": "\xfe\xff"} {
		if rest, ok := bytes.CutPrefix(content, []byte(mark)); ok {
			content, encoding = rest, name
			break
		}
	}
	content, _ = cmp.Or(codecs[encoding], unicode.UTF8).NewDecoder().Bytes(content) // It replaces what it cannot decode.
	if encoding != "us-ascii" {
		return string(content), encoding
	}
	return beyondASCII().ReplaceAllString(string(content), "?"), encoding
}

var (
	codecs = map[string]textencoding.Encoding{
		"utf-16": unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), "utf-16BE": unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
		"iso-8859-1": charmap.ISO8859_1, "us-ascii": charmap.ISO8859_1,
	}
	beyondASCII = lazyregexp.New(`[^[:ascii:]]`)
)

// ParseYAML returns the first document of a YAML text as a template value.
func ParseYAML(text string) (any, error) {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		return nil, err
	}
	if len(document.Content) == 0 {
		return nil, errors.New("it is empty")
	}
	r := yamlReader{limits: template.DefaultLimits()}
	v := r.value(document.Content[0], 0)
	return v, r.err
}

// yamlReader expands the aliases and merge keys of a document, within the limits of a template.
type yamlReader struct {
	limits template.Limits
	nodes  int
	err    error
}

func (r *yamlReader) value(n *yaml.Node, depth int) any {
	if r.nodes++; r.err == nil && (r.nodes > r.limits.Nodes || depth > r.limits.Depth) {
		r.err = fmt.Errorf("it expands to more than %d values or %d levels", r.limits.Nodes, r.limits.Depth)
	}
	if r.err != nil {
		return nil
	}
	switch n.Kind {
	case yaml.AliasNode:
		return r.value(n.Alias, depth+1)
	case yaml.MappingNode:
		return r.mapping(n, depth)
	case yaml.SequenceNode:
		items := make([]any, len(n.Content))
		for i, item := range n.Content {
			items[i] = r.value(item, depth+1)
		}
		return items
	}
	return yamlScalar(n)
}

// These are the numbers of YAML 1.2. The YAML library also reads those of 1.1, where a leading zero means octal.
var (
	yamlDecimal  = lazyregexp.New(`^[-+]?[0-9][0-9_]*$`)
	yamlPrefixed = lazyregexp.New(`^0(x[0-9a-fA-F_]+|o[0-7_]+)$`)
	yamlFloat    = lazyregexp.New(`^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?$`)
)

// yamlScalar returns the value of a scalar. A number that a template cannot hold remains text.
func yamlScalar(n *yaml.Node) any {
	var v any
	var err error
	switch tag, digits := n.ShortTag(), strings.ReplaceAll(n.Value, "_", ""); {
	case tag == "!!null" || tag == "!!bool":
		err = n.Decode(&v)
	case tag != "!!int" && tag != "!!float":
		return n.Value
	case yamlDecimal().MatchString(n.Value):
		v, err = strconv.ParseInt(digits, 10, 64)
	case yamlPrefixed().MatchString(n.Value):
		v, err = strconv.ParseInt(digits, 0, 64)
	case yamlFloat().MatchString(n.Value):
		v, err = strconv.ParseFloat(n.Value, 64)
	default:
		return n.Value
	}
	if err != nil {
		return n.Value
	}
	return v
}

func (r *yamlReader) mapping(n *yaml.Node, depth int) any {
	object, seen := template.NewObject(), map[string]bool{}
	hasEntries := map[string]bool{}
	for pair := range slices.Chunk(n.Content, 2) {
		key, v := cmp.Or(pair[0].Alias, pair[0]), r.value(pair[1], depth+1)
		if key.Kind != yaml.ScalarNode {
			r.err = fmt.Errorf("the key on line %d is not a string", key.Line)
		}
		if key.ShortTag() != "!!merge" {
			if hasEntries[key.Value] { // A stack would delete the resources of the entries that are hidden.
				r.err = cmp.Or(r.err, fmt.Errorf("the key on line %d is repeated, which hides its earlier entries: join them", key.Line))
			}
			hasEntries[key.Value] = len(cmp.Or(pair[1].Alias, pair[1]).Content) > 0
			object.Set(key.Value, v)
			seen[key.Value] = true
			continue
		}
		sources, isList := v.([]any)
		if !isList {
			sources = []any{v}
		}
		for _, source := range sources {
			merged, ok := source.(*template.Object)
			if !ok {
				r.err = cmp.Or(r.err, fmt.Errorf("the merge on line %d needs a mapping", key.Line))
				return nil
			}
			for _, name := range merged.Keys() {
				if inherited, _ := merged.Get(name); !seen[name] {
					object.Set(name, inherited)
					seen[name] = true
				}
			}
		}
	}
	return object
}
