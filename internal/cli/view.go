package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
)

// view is the output of a command, in both machine-readable and human-readable form.
type view struct {
	// data is printed for -o json and -o yaml.
	data any
	// table is the default output, unless text is set.
	table table
	text  string
}

// table is a header with rows. If there are no rows, the message in empty is printed instead.
type table struct {
	columns []string
	rows    [][]string
	empty   string
	// footer is printed below the rows.
	footer string
}

func newTable(columns ...string) table { return table{columns: columns} }

func (t *table) add(cells ...string) { t.rows = append(t.rows, cells) }

// showList prints items, or their table in the default format. empty is the message for a table without rows.
func showList[T any](term *terminal, items []T, t table, empty string) error {
	t.empty = empty
	return term.show(view{data: orEmpty(items), table: t})
}

// show writes a view to standard output in the selected format.
func (term *terminal) show(v view) error {
	switch term.output {
	case "json":
		return term.showJSON(v.data)
	case "yaml":
		b, err := document.MarshalYAML(v.data)
		if err != nil {
			return err
		}
		_, err = term.Out.Write(b)
		return err
	}
	text := strings.TrimRight(v.text, "\n") + "\n"
	if v.text == "" {
		text = v.table.String()
	}
	_, err := io.WriteString(term.Out, printable(text))
	return err
}

// showJSON writes indented JSON without escaping HTML characters.
func (term *terminal) showJSON(data any) error {
	e := json.NewEncoder(term.Out)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(data)
}

// String formats the table with aligned columns, two spaces apart, and without trailing spaces.
func (t table) String() string {
	if len(t.rows) == 0 {
		return t.empty + "\n"
	}
	widths := make([]int, len(t.columns))
	lines := append([][]string{t.columns}, t.rows...)
	for _, line := range lines {
		for i, cell := range line {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	var b strings.Builder
	for _, line := range lines {
		var row strings.Builder
		for i, cell := range line {
			fmt.Fprintf(&row, "%-*s  ", widths[i], cell)
		}
		b.WriteString(strings.TrimRight(row.String(), " ") + "\n")
	}
	if t.footer != "" {
		b.WriteString(t.footer + "\n")
	}
	return b.String()
}

// showResult prints a formatted message, or data if the output format is JSON or YAML.
func (term *terminal) showResult(data any, format string, args ...any) error {
	return term.show(view{data: data, text: fmt.Sprintf(format, args...)})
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
	owner := ""
	if o := r.Owner; o != nil {
		owner = fmt.Sprintf("%s %s/%s in cluster %s", o.Kind, o.Namespace, o.Name, o.Cluster)
	}
	out := fields(
		"Name", r.Name,
		"Type", r.Type,
		"Group", groupFromID(r.ID),
		"State", state(*r),
		"Application", nameFromID(stringAt(r.Properties, "application")),
		"Environment", nameFromID(stringAt(r.Properties, "environment")),
		"Owner", owner,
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
