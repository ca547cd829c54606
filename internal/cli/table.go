package cli

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// table is a header with rows. If there are no rows, the message in empty is printed instead.
type table struct {
	columns []string
	// wideColumns is the number of columns, at the end, that only -o wide shows.
	wideColumns int
	rows        [][]string
	empty       string
	// footer is printed below the rows.
	footer string
}

func newTable(columns ...string) table { return table{columns: columns} }

// withWide adds columns that only -o wide shows.
func (t table) withWide(columns ...string) table {
	t.columns, t.wideColumns = slices.Concat(t.columns, columns), len(columns)
	return t
}

func (t *table) add(cells ...string) { t.rows = append(t.rows, cells) }

// String formats the table without its wide columns and without colors.
func (t table) String() string { return t.format(false, false) }

func (t table) format(wide, colored bool) string {
	if len(t.rows) == 0 {
		return printable(t.empty) + "\n"
	}
	l := t.layout(wide, colored)
	text := l.format(append([][]string{t.columns}, t.rows...))
	if t.footer != "" {
		text += printable(t.footer) + "\n"
	}
	return text
}

// layout aligns the rows of a table. Its columns only grow, so that rows that are printed later fit below earlier ones.
type layout struct {
	columns []string
	widths  []int
	colored bool
}

func (t table) layout(wide, colored bool) *layout {
	columns := t.columns
	if !wide {
		columns = columns[:len(columns)-t.wideColumns]
	}
	return &layout{columns: columns, widths: make([]int, len(columns)), colored: colored}
}

// visible returns the cells of a row that belong to the layout's columns.
func (l *layout) visible(row []string) []string { return row[:min(len(row), len(l.columns))] }

// format returns printable lines with columns that are two spaces apart, and without trailing spaces.
func (l *layout) format(rows [][]string) string {
	for _, row := range rows {
		for i, cell := range l.visible(row) {
			l.widths[i] = max(l.widths[i], utf8.RuneCountInString(printable(cell)))
		}
	}
	var b strings.Builder
	for _, row := range rows {
		var line strings.Builder
		for i, cell := range l.visible(row) {
			cell = printable(cell)
			padding := strings.Repeat(" ", l.widths[i]-utf8.RuneCountInString(cell)+2)
			if l.colored && isStateLabel(l.columns[i]) {
				cell = paintState(cell)
			}
			line.WriteString(cell + padding)
		}
		b.WriteString(strings.TrimRight(line.String(), " ") + "\n")
	}
	return b.String()
}
