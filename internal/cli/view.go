package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
)

// view is the output of a command, in both machine-readable and human-readable form.
type view struct {
	// data is printed for -o json and -o yaml, and read by -o jsonpath.
	data any
	// table is the default output, unless text is set. If data is a slice, the table has a row for each of its items.
	table table
	text  string
	// names, if not nil, are printed for -o name instead of the names in data.
	names []string
	// lineColor, if set, chooses the colors of text.
	lineColor func(line string) color
	watch     watchHints
}

// showList prints items, or their table in the default format. empty is the message for a table without rows.
func showList[T any](term *terminal, items []T, t table, empty string) error {
	t.empty = empty
	return term.show(view{data: orEmpty(items), table: t})
}

// show writes a view to standard output in the selected format.
func (term *terminal) show(v view) error {
	if term.capture != nil {
		*term.capture = v
		return nil
	}
	text, err := term.render(v)
	if err == nil {
		_, err = io.WriteString(term.Out, text)
	}
	return err
}

// render formats a view. JSON and YAML escape control characters themselves, and the other formats use [printable].
func (term *terminal) render(v view) (string, error) {
	var b strings.Builder
	switch term.output {
	case "json":
		err := writeJSON(&b, v.data)
		return b.String(), err
	case "yaml":
		text, err := document.MarshalYAML(v.data)
		return string(text), err
	case "jsonpath":
		text, err := evalJSONPath(term.template, v.data)
		return printable(text), err
	case "name":
		if v.names == nil {
			v.names = namesOf(v.data)
		}
		for _, name := range v.names {
			b.WriteString(strings.ReplaceAll(printable(name), "\n", `\u000a`) + "\n")
		}
		return b.String(), nil
	}
	colored := term.colored && (term.output == "table" || term.output == "text")
	if v.text == "" {
		return v.table.format(term.wide, colored), nil
	}
	switch text := printable(strings.TrimRight(v.text, "\n") + "\n"); {
	case !colored:
		return text, nil
	case v.lineColor != nil:
		return paintLines(text, v.lineColor), nil
	default:
		return paintFields(text), nil
	}
}

func (term *terminal) showJSON(data any) error { return writeJSON(term.Out, data) }

// writeJSON writes indented JSON without escaping HTML characters.
func writeJSON(w io.Writer, data any) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(data)
}

// showResult prints a formatted message, or data if the output format is made from data.
func (term *terminal) showResult(data any, format string, args ...any) error {
	return term.show(view{data: data, text: fmt.Sprintf(format, args...)})
}

// showNamed is like showResult, for data that does not have the name that -o name prints.
func (term *terminal) showNamed(name string, data any, format string, args ...any) error {
	return term.show(view{data: data, names: []string{name}, text: fmt.Sprintf(format, args...)})
}

// fields turns alternating names and values into aligned "name: value" lines. Empty values are left out.
func fields(pairs ...string) string {
	width := 0
	for p := range slices.Chunk(pairs, 2) {
		if p[1] != "" {
			width = max(width, len(p[0]))
		}
	}
	var b strings.Builder
	for p := range slices.Chunk(pairs, 2) {
		if p[1] != "" {
			fmt.Fprintf(&b, "%s:%s  %s\n", p[0], strings.Repeat(" ", width-len(p[0])), p[1])
		}
	}
	return b.String()
}

// showResource prints a summary of a resource, followed by its properties.
func (term *terminal) showResource(r *arm.Resource) error {
	rest := maps.Clone(r.Properties)
	for _, k := range []string{"application", "environment", "provisioningState"} {
		delete(rest, k)
	}
	out := fields(
		"Name", r.Name,
		"Type", r.Type,
		"Group", groupFromID(r.ID),
		"State", state(*r),
		"Application", nameFromID(stringAt(r.Properties, "application")),
		"Environment", nameFromID(stringAt(r.Properties, "environment")),
		"Owner", ownerText(r.Owner),
	)
	if len(rest) > 0 {
		b, err := document.MarshalYAML(rest)
		if err != nil {
			return err
		}
		out += "Properties:\n  " + strings.ReplaceAll(strings.TrimRight(string(b), "\n"), "\n", "\n  ")
	}
	return term.show(view{data: r, text: out})
}

func ownerText(o *arm.Owner) string {
	if o == nil {
		return ""
	}
	return fmt.Sprintf("%s %s/%s in cluster %s", o.Kind, o.Namespace, o.Name, o.Cluster)
}

func pluralize(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// orEmpty replaces a nil slice with an empty one, so that it is encoded as [] instead of null.
func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

func capitalize(s string) string {
	if s == "" {
		return s
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

// stringAt returns the property at path as a string, or "" if it does not exist.
func stringAt(properties map[string]any, path ...string) string {
	var v any = properties
	for _, name := range path {
		object, _ := v.(map[string]any)
		if v = object[name]; v == nil {
			return ""
		}
	}
	return fmt.Sprint(v)
}

// nameFromID returns the name in a resource id. It returns an invalid id unchanged.
func nameFromID(id string) string {
	if p, err := core.ParseID(id); err == nil {
		return p.Name()
	}
	return id
}

func nameAndType(id string) string {
	p, err := core.ParseID(id)
	if err != nil {
		return id
	}
	return fmt.Sprintf("%s (%s)", p.Name(), p.Type())
}

func groupFromID(id string) string {
	p, err := core.ParseID(id)
	if err != nil {
		return ""
	}
	return p.Group()
}

func state(r arm.Resource) string { return string(client.State(&r)) }
