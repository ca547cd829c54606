package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file reads the values of Helm charts as Helm's --values and --set do.

var (
	documentStart = lazyregexp.New(`(?m)^---[ \t]*(#.*)?\r?$`)
	listIndex     = lazyregexp.New(`^\[(\d{1,4})\]`)
)

// ValuesFiles reads values files, and merges each into the earlier ones. The name "-" is standard input.
func ValuesFiles(files []string, in io.Reader) (map[string]any, error) {
	values := map[string]any{}
	for _, file := range files {
		raw, err := File(file, in)
		if err != nil {
			return nil, err
		}
		var reader document.KubernetesYAML
		for _, text := range documentStart().Split(string(raw), -1) {
			layer, err := valuesDocument(&reader, text)
			if err != nil {
				return nil, InvalidFile(file, err)
			}
			values = jsonvalue.MergeDeeply(values, layer)
		}
	}
	return values, nil
}

func valuesDocument(reader *document.KubernetesYAML, text string) (map[string]any, error) {
	raw, err := reader.ToJSON([]byte(text))
	switch {
	case err != nil || bytes.Equal(raw, []byte("null")):
		return nil, err
	case raw[0] != '{':
		return nil, errors.New("it must contain an object of values")
	}
	return jsonvalue.Decode(raw)
}

// AssignValues is [Assign] for the values of a chart. In a path, a backslash escapes the next character, and [N] selects an item of a
// list. A later assignment replaces whatever is in its way.
func AssignValues(flag string, values map[string]any, set []string) error {
	for _, one := range set {
		path, text, err := splitAssignment(one)
		if err != nil {
			return exit.Usagef("--%s %w", flag, err)
		}
		v, err := ChartValue(text)
		if err != nil {
			return exit.Usagef("--%s %s: %w", flag, path[0], err)
		}
		withValueAt(values, path, v)
	}
	return nil
}

// ChartValue reads a JSON object, a JSON list or a quoted string as [JSONOrText] does. Of other texts, only booleans, null and whole
// numbers without a leading zero are not strings.
func ChartValue(text string) (any, error) {
	switch lower := strings.ToLower(text); {
	case strings.ContainsAny(text, `{["`):
		return JSONOrText(text)
	case lower == "true", lower == "false":
		return lower == "true", nil
	case lower == "null":
		return nil, nil
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && (text == "0" || text[0] != '0') {
		return json.Number(strconv.FormatInt(n, 10)), nil
	}
	return text, nil
}

// splitAssignment returns the steps of a path, each a name or an index, and the text after it. The first step is a name.
func splitAssignment(assignment string) (path []any, text string, err error) {
	var name []byte
	indexed := false // The previous step was an index, so no name has to end here.
	endName := func() {
		if len(name) == 0 && !indexed {
			err = errors.New(`has an empty name in its path: write \. for a dot within a name`)
		} else if len(name) > 0 {
			path, name = append(path, string(name)), nil
		}
	}
	for i := 0; i < len(assignment); i++ {
		switch c, index := assignment[i], listIndex().FindStringSubmatch(assignment[i:]); {
		case c == '\\' && i+1 < len(assignment):
			i++
			name = append(name, assignment[i])
		case c == '=':
			endName()
			return path, assignment[i+1:], err
		case c == '.':
			endName()
			indexed = false
		case index != nil:
			endName()
			n, _ := strconv.Atoi(index[1]) // The pattern allows only digits.
			path, indexed, i = append(path, n), true, i+len(index[0])-1
		default:
			name = append(name, c)
		}
	}
	return nil, "", fmt.Errorf("%q is not of the form path=value", assignment)
}

// withValueAt returns parent with v at a path. It changes parent if that has the type which the first step needs.
func withValueAt(parent any, path []any, v any) any {
	if len(path) == 0 {
		return v
	}
	if name, ok := path[0].(string); ok {
		object, _ := parent.(map[string]any)
		object = jsonvalue.OrEmpty(object)
		object[name] = withValueAt(object[name], path[1:], v)
		return object
	}
	list, _ := parent.([]any)
	i := path[0].(int)
	list = append(list, make([]any, max(0, i+1-len(list)))...)
	list[i] = withValueAt(list[i], path[1:], v)
	return list
}
