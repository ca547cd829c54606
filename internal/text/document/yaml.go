package document

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// maxExpanded limits the bytes of keys and scalars after aliases are expanded.
const maxExpanded = 16 << 20

// Node returns the syntax tree of the only document of a JSON or YAML file, for
// callers that report their own errors by line. They must check for repeated
// keys in the parts that they do not pass to [NodeValue].
func Node(raw []byte) (*yaml.Node, error) {
	text, err := Text(raw)
	if err != nil {
		return nil, err
	}
	c := checker{text: text, file: true}
	if err := c.document(nil); err == nil {
		return newNodeReader(c.text).node(), nil
	} else if !c.mayBeYAML {
		return nil, err
	}
	roots, err := parseYAML(text, true)
	if err != nil {
		return nil, err
	}
	return roots[0], nil
}

// NodeValue converts a part of a syntax tree as [Read] converts a document.
func NodeValue(n *yaml.Node, o Options) (any, error) {
	v, err := (&converter{Options: o}).value(n, o.Shape, 0)
	if err != nil {
		return nil, err
	}
	return v, nil
}

func readYAML(text []byte, o Options, single bool) ([]any, error) {
	defer takeTurn(possibleNodes(text))()
	roots, err := parseYAML(text, single)
	if err != nil {
		return nil, err
	}
	c := converter{Options: o}
	var values []any
	for _, root := range roots {
		v, err := c.value(root, o.Shape, 0)
		if err != nil {
			return nil, err
		}
		values = append(values, v)
	}
	return values, nil
}

// parseYAML returns the roots of the documents that are not empty: at least one.
func parseYAML(text []byte, single bool) ([]*yaml.Node, error) {
	var roots []*yaml.Node
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var n yaml.Node
		switch err := d.Decode(&n); {
		case errors.Is(err, io.EOF) && len(roots) == 0:
			return nil, ErrEmpty
		case errors.Is(err, io.EOF):
			return roots, nil
		case err != nil:
			return nil, syntaxError(text, err)
		case len(n.Content) == 0 || n.Content[0].ShortTag() == "!!null":
		case single && len(roots) > 0:
			return nil, nodeError(&n, "it holds more than one document; put each in its own file")
		default:
			roots = append(roots, n.Content[0])
		}
	}
}

// misplacedNoBreakSpace matches a no-break space in the indentation, after a dash, or after the colon of a key.
var misplacedNoBreakSpace = lazyregexp.New(`(?m)^[ \t-]*(?:[^\s:#]+:)?\x{a0}`)

// syntaxError explains an error of the YAML parser.
func syntaxError(text []byte, err error) error {
	reason := "it is not YAML or JSON: " + explainSyntax(text, strings.TrimPrefix(err.Error(), "yaml: "))
	if at := misplacedNoBreakSpace().FindIndex(text); at != nil { // The parser takes it for a letter, and fails on a later line.
		reason += fmt.Sprintf("; line %d has a no-break space (U+00A0), which YAML does not take for a space", errorAt(text, at[0], "").Line)
	}
	return &Error{Reason: reason}
}

// syntaxAdvice maps messages of the YAML parser to their usual causes.
var syntaxAdvice = [][2]string{
	{"cannot start any token", "put values that start with @, ` or % in quotes"},
	{"found a tab character", "indent with spaces"},
	{"mapping values are not allowed", `check the indentation, and put values that contain ": " in quotes`},
	{"block sequence entries are not allowed", `start a list on a line of its own, and put values that start with "- " in quotes`},
	{"did not find expected key", "check the indentation of this line and those below it, and that nothing follows a closing quote"},
	{"did not find expected '-' indicator", "check the indentation of the list"},
	{"could not find expected ':'", "a key needs a colon and a space after it"},
	{"found unexpected end of stream", "a quote is not closed"},
	{"found unknown escape character", "put values that contain a backslash in single quotes"},
}

// explainSyntax adds the cause to a message of the YAML parser. It quotes nothing from the text.
func explainSyntax(text []byte, message string) string {
	if strings.Contains(message, "unknown anchor") { // The message quotes the value.
		return "an alias has no anchor; put values that start with * in quotes"
	}
	number := 1 // The parser does not name the first line.
	_, _ = fmt.Sscanf(message, "line %d:", &number)
	if lines := bytes.Split(text, []byte("\n")); strings.Contains(message, "cannot start any token") && number > 0 && number <= len(lines) &&
		bytes.HasPrefix(bytes.TrimLeft(lines[number-1], " -"), []byte("\t")) {
		return fmt.Sprintf("line %d is indented with a tab; indent with spaces", number)
	}
	for _, advice := range syntaxAdvice {
		if strings.Contains(message, advice[0]) {
			return message + "; " + advice[1]
		}
	}
	return message
}

func nodeError(n *yaml.Node, reason string) *Error {
	return &Error{Line: n.Line, Column: n.Column, Reason: reason}
}

// converter turns YAML nodes into JSON values, and counts them against the limits.
type converter struct {
	Options
	values, size int
}

func (c *converter) value(n *yaml.Node, shape reflect.Type, depth int) (any, *Error) {
	n = cmp.Or(n.Alias, n)
	c.values++
	c.size += len(n.Value)
	switch {
	case c.values > cmp.Or(c.MaxValues, maxValues):
		return nil, nodeError(n, tooMany(c.MaxValues))
	case c.size > maxExpanded:
		return nil, nodeError(n, fmt.Sprintf("it expands to more than %d bytes", maxExpanded))
	case n.Kind == yaml.ScalarNode:
		return c.scalar(n, kindOf(shape))
	case depth == maxDepth:
		return nil, nodeError(n, tooDeep)
	case n.Kind == yaml.MappingNode:
		return c.mapping(n, shape, depth+1)
	}
	list := []any{}
	for i, item := range n.Content {
		v, err := c.value(item, elementOf(shape), depth+1)
		if err != nil {
			return nil, err.inIndex(i)
		}
		list = append(list, v)
	}
	return list, nil
}

func (c *converter) mapping(n *yaml.Node, shape reflect.Type, depth int) (any, *Error) {
	object := map[string]any{}
	keys := newKeySet(shape, c.KnownFields)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := cmp.Or(n.Content[i].Alias, n.Content[i]), n.Content[i+1]
		if key.Kind != yaml.ScalarNode {
			return nil, nodeError(key, "a key must be a plain name")
		}
		if key.Style == 0 && strings.HasPrefix(key.Value, "\u00a0") { // The key would move to an outer level, with another name.
			return nil, nodeError(key, "it is indented with a no-break space (U+00A0); indent with ordinary spaces")
		}
		if key.Tag == "!!merge" {
			if err := c.merge(object, value, shape, depth); err != nil {
				return nil, err
			}
			continue
		}
		c.size += len(key.Value)
		valueShape, reason := keys.add([]byte(key.Value))
		if reason != "" {
			return nil, nodeError(key, reason).inKey(key.Value)
		}
		v, err := c.value(value, valueShape, depth)
		if err != nil {
			return nil, err.inKey(key.Value)
		}
		object[key.Value] = v
	}
	return object, nil
}

// merge applies a merge key (<<): it adds the entries that object does not have.
func (c *converter) merge(object map[string]any, n *yaml.Node, shape reflect.Type, depth int) *Error {
	sources := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		sources = n.Content
	}
	for _, source := range sources {
		v, err := c.value(source, shape, depth)
		if err != nil {
			return err
		}
		entries, ok := v.(map[string]any)
		if !ok {
			return nodeError(source, "a merge key (<<) takes a mapping or a list of mappings")
		}
		c.values += len(entries)
		for key, entry := range entries {
			if _, exists := object[key]; !exists {
				object[key] = entry
			}
		}
	}
	return nil
}

func (c *converter) scalar(n *yaml.Node, want reflect.Kind) (any, *Error) {
	tag, plain := n.ShortTag(), n.Style == 0
	var flag bool
	switch {
	case tag == "!!null":
		return nil, nil
	case plain && !c.ExactTypes && want == reflect.String:
		return n.Value, nil
	case (tag == "!!bool" || plain && want == reflect.Bool) && n.Decode(&flag) == nil:
		return flag, nil
	case tag == "!!bool" && (&yaml.Node{Kind: n.Kind, Value: n.Value}).Decode(&flag) == nil: // Only the tag makes yes a boolean.
		return flag, nil
	case tag == "!!str" || tag == "!!timestamp" || tag == "!!merge":
		return c.text(n, want), nil
	case (tag == "!!int" || tag == "!!float") && strings.ContainsAny(n.Value, "0123456789"):
		if number, ok := unambiguousNumber(n); ok {
			return number, nil
		}
		return c.text(n, want), nil
	}
	return nil, nodeError(n, "the value has no counterpart in JSON; put it in quotes if it is text")
}

// text reads a scalar that is text unless something asks for a boolean or a number, as Kubernetes does for the file mode 0644.
func (c *converter) text(n *yaml.Node, want reflect.Kind) any {
	numeric := want >= reflect.Int && want <= reflect.Float64
	if !numeric && (!c.KeepAmbiguous || want == reflect.String) {
		return n.Value
	}
	typed := typedReading(n)
	if _, isNumber := typed.(json.Number); isNumber && numeric {
		return typed
	}
	if typed == nil || !c.KeepAmbiguous {
		return n.Value
	}
	return Ambiguous{n.Value, typed}
}

var decimal = lazyregexp.New(`^(?:\+|(-))?(0|[1-9][0-9]*)?(?:(\.[0-9]+)|\.)?([eE][-+]?[0-9]+)?$`)

// unambiguousNumber reads a scalar that looks like a number, unless YAML versions disagree on its form, as on 0042 and 1_000.
func unambiguousNumber(n *yaml.Node) (json.Number, bool) {
	if m := decimal().FindStringSubmatch(n.Value); m != nil {
		return json.Number(m[1] + cmp.Or(m[2], "0") + m[3] + m[4]), true
	}
	var integer uint64
	if (strings.HasPrefix(n.Value, "0x") || strings.HasPrefix(n.Value, "0o")) && n.Decode(&integer) == nil {
		return json.Number(fmt.Sprint(integer)), true
	}
	return "", false
}
