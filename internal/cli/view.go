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

// view is what a command has to show: data for programs, and a table or a text for people.
type view struct {
	// data is what -o json and -o yaml show.
	data any
	// table, or text when it is set, is what people see.
	table table
	text  string
}

// table has one header and its rows; empty is said instead when there are none.
type table struct {
	columns []string
	rows    [][]string
	empty   string
	// footer stands below the rows.
	footer string
}

func newTable(columns ...string) table { return table{columns: columns} }

func (t *table) add(cells ...string) { t.rows = append(t.rows, cells) }

// showList shows items to programs, and their table to people, or the sentence empty if there are none.
func showList[T any](term *terminal, items []T, t table, empty string) error {
	t.empty = empty
	return term.show(view{data: orEmpty(items), table: t})
}

// show writes a view to standard output in the form that was asked for.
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

// showJSON writes JSON for people who read it: indented, and with < and > as they are.
func (term *terminal) showJSON(data any) error {
	e := json.NewEncoder(term.Out)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(data)
}

// String lays the table out: columns as wide as their widest cell, two spaces apart, no trailing blanks.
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

// done says that something was done: a sentence for people, the object for programs.
func (term *terminal) done(data any, format string, args ...any) error {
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

// showResource shows one resource: what it is and belongs to, then its properties.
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
		"Group", groupIn(r.ID),
		"State", state(*r),
		"Application", nameIn(text(r.Properties, "application")),
		"Environment", nameIn(text(r.Properties, "environment")),
		"Stands for", owner,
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

func count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// orEmpty makes an empty list show as [], not as null.
func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

func capital(s string) string {
	if s == "" {
		return s
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

// text is the value at a path of properties, "" where there is none.
func text(properties map[string]any, path ...string) string {
	var v any = properties
	for _, name := range path {
		object, _ := v.(map[string]any)
		if v = object[name]; v == nil {
			return ""
		}
	}
	return fmt.Sprint(v)
}

// nameIn is the name of the resource that an id names, the text itself where it is none.
func nameIn(id string) string {
	if p, err := core.ParseID(id); err == nil {
		return p.Name()
	}
	return id
}

func groupIn(id string) string {
	p, err := core.ParseID(id)
	if err != nil {
		return ""
	}
	return p.Group()
}

func state(r arm.Resource) string { return string(client.State(&r)) }
