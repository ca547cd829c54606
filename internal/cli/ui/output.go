package ui

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"k8s.io/client-go/util/jsonpath"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/text/document"
)

// JSONPathFormat represents all templates in a list of formats.
const JSONPathFormat = "jsonpath=TEMPLATE"

// SelectFormat checks --output against the formats of a command before it acts, and splits it into the format and its options.
func (term *Terminal) SelectFormat(formats []string) error {
	if term.Output == "table" {
		return nil
	}
	name, template, _ := strings.Cut(term.Output, "=")
	switch {
	case name == "jsonpath" && slices.Contains(formats, JSONPathFormat):
		if err := checkJSONPath(template); err != nil {
			return exit.Usagef("invalid template %.200q in --output: %w; an example is -o jsonpath='{.name}'", template, err)
		}
		term.Output, term.Template = name, template
	case !slices.Contains(formats, term.Output):
		return exit.Usagef("--output %.200q is not one of %s", term.Output, strings.Join(formats, ", "))
	case name == "wide":
		term.Output, term.Wide = "table", true
	}
	return nil
}

// PrintsData reports whether the format is made from the data of a view, and not from its table or text.
func (term *Terminal) PrintsData() bool {
	return slices.Contains([]string{"json", "yaml", "jsonpath", "name"}, term.Output)
}

// checkJSONPath finds the errors of a template that do not depend on data. The library reports some of them only
// when it runs the template, which would be after the command has acted.
func checkJSONPath(template string) error {
	parsed, err := jsonpath.Parse("output", template)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(parsed.Root.Nodes, func(n jsonpath.Node) bool { return n.Type() != jsonpath.NodeText }) {
		return errors.New("it has no expression in braces")
	}
	openRanges := 0
	if err := checkJSONPathNode(parsed.Root, &openRanges); err != nil {
		return err
	}
	if openRanges > 0 {
		return errors.New("{range} has no {end}")
	}
	return nil
}

func checkJSONPathNode(node jsonpath.Node, openRanges *int) error {
	var children []jsonpath.Node
	switch n := node.(type) {
	case *jsonpath.ListNode:
		children = n.Nodes
	case *jsonpath.FilterNode:
		if !slices.Contains([]string{"exists", "==", "!=", "<", "<=", ">", ">="}, n.Operator) {
			return fmt.Errorf("unknown operator %q", n.Operator)
		}
		children = []jsonpath.Node{n.Left, n.Right}
	case *jsonpath.IdentifierNode:
		switch {
		case n.Name == "range":
			*openRanges++
		case n.Name != "end":
			return fmt.Errorf("unknown word %q: a field starts with a dot, and text needs quotes", n.Name)
		case *openRanges == 0:
			return errors.New("{end} has no {range}")
		default:
			*openRanges--
		}
	}
	for _, child := range children {
		if err := checkJSONPathNode(child, openRanges); err != nil {
			return err
		}
	}
	return nil
}

// evalJSONPath applies a template to the JSON form of data. As in kubectl, a missing field prints nothing.
func evalJSONPath(template string, data any) (text string, err error) {
	raw, err := json.Marshal(data)
	if err != nil {
		return "", err
	}
	var value any
	if err := document.Unmarshal(raw, &value); err != nil {
		return "", err
	}
	defer func() {
		if recover() != nil { // The library panics on some ranges over null.
			err = errors.New("cannot apply the template in --output to a null value; see the result with -o json")
		}
	}()
	path := jsonpath.New("output").AllowMissingKeys(true) // Running a range modifies it, so it cannot be reused.
	if err := path.Parse(template); err != nil {
		return "", err
	}
	var b strings.Builder
	if err := path.Execute(&b, withComparableNumbers(value)); err != nil {
		return "", fmt.Errorf("cannot apply the template in --output: %w; see the result with -o json", err)
	}
	return b.String(), nil
}

// withComparableNumbers converts the numbers in a decoded document to types that filters can compare. A number that
// would then print differently remains a [json.Number].
func withComparableNumbers(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for key, item := range v {
			v[key] = withComparableNumbers(item)
		}
	case []any:
		for i, item := range v {
			v[i] = withComparableNumbers(item)
		}
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n
		}
		if n, err := strconv.ParseUint(v.String(), 10, 64); err == nil {
			return n
		}
		if n, err := v.Float64(); err == nil && fmt.Sprint(n) == v.String() {
			return n
		}
	}
	return value
}
