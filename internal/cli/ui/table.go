package ui

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Table is a header with rows. If there are no rows, the message in empty is printed instead.
type Table struct {
	Columns []string
	// wideColumns is the number of columns, at the end, that only -o wide shows.
	wideColumns int
	// qualified is the column whose equal cells the first wide column tells apart, or "".
	qualified string
	Rows      [][]string
	Empty     string
	// Footer is printed below the rows.
	Footer string
}

// NewTable returns a table without rows.
func NewTable(columns ...string) Table { return Table{Columns: columns} }

// WithWide adds columns that only -o wide shows.
func (t Table) WithWide(columns ...string) Table {
	t.Columns, t.wideColumns = slices.Concat(t.Columns, columns), len(columns)
	return t
}

// Qualifying shows the first wide column, such as a group, also without -o wide if it tells apart two rows with the same cell in a column.
func (t Table) Qualifying(column string) Table {
	t.qualified = column
	return t
}

// needsQualifier reports whether two rows have the same cell in the qualified column, and differ in the first wide one.
func (t Table) needsQualifier() bool {
	if t.qualified == "" {
		return false
	}

	name, qualifier := slices.Index(t.Columns, t.qualified), len(t.Columns)-t.wideColumns
	seen := map[string]string{}
	for _, row := range t.Rows {
		if other, found := seen[row[name]]; found && other != row[qualifier] {
			return true
		}
		seen[row[name]] = row[qualifier]
	}
	return false
}

// Add appends a row, which has cells for the wide columns too.
func (t *Table) Add(cells ...string) { t.Rows = append(t.Rows, cells) }

// String formats the table without its wide columns and without colors.
func (t Table) String() string { return t.format(false, false) }

func (t Table) format(wide, colored bool) string {
	if len(t.Rows) == 0 {
		return Printable(t.Empty) + "\n"
	}
	l := t.Layout(wide, colored)
	text := l.Format(append([][]string{t.Columns}, t.Rows...))
	if t.Footer != "" {
		text += Printable(t.Footer) + "\n"
	}
	return text
}

// Layout aligns the rows of a table. Its columns only grow, so that rows that are printed later fit below earlier ones.
type Layout struct {
	Columns []string
	widths  []int
	colored bool
}

// Layout returns an empty layout for the table's columns.
func (t Table) Layout(wide, colored bool) *Layout {
	hidden := t.wideColumns
	if wide {
		hidden = 0
	} else if t.needsQualifier() {
		hidden--
	}
	columns := t.Columns[:len(t.Columns)-hidden]
	return &Layout{Columns: columns, widths: make([]int, len(columns)), colored: colored}
}

// Visible returns the cells of a row that belong to the layout's columns.
func (l *Layout) Visible(row []string) []string { return row[:min(len(row), len(l.Columns))] }

// Format returns printable lines with columns that are two spaces apart, and without trailing spaces.
func (l *Layout) Format(rows [][]string) string {
	for _, row := range rows {
		for i, cell := range l.Visible(row) {
			l.widths[i] = max(l.widths[i], utf8.RuneCountInString(Field(cell)))
		}
	}
	var b strings.Builder
	for _, row := range rows {
		var line strings.Builder
		for i, cell := range l.Visible(row) {
			cell = Field(cell)
			padding := strings.Repeat(" ", l.widths[i]-utf8.RuneCountInString(cell)+2)
			if l.colored && IsStateLabel(l.Columns[i]) {
				cell = paintState(cell)
			}
			line.WriteString(cell + padding)
		}
		b.WriteString(strings.TrimRight(line.String(), " ") + "\n")
	}
	return b.String()
}
