package rows

import (
	"strconv"
	"strings"
)

// Where collects the conditions of a statement and the values for its places.
type Where struct {
	Dialect    *Dialect
	Args       []any
	conditions []string
}

// Add adds a condition, in which a question mark stands for each value.
func (w *Where) Add(condition string, values ...any) {
	for _, v := range values {
		w.Args = append(w.Args, v)
		condition = strings.Replace(condition, "?", w.place(), 1)
	}
	w.conditions = append(w.conditions, condition)
}

// place is the placeholder of the last value.
func (w *Where) place() string { return "$" + strconv.Itoa(len(w.Args)) }

// narrowest passes the first column that it is given: its index is the narrowest,
// and those of the others are not to be walked.
func (w *Where) narrowest() func(column string) string {
	first := true
	return func(column string) string {
		if first {
			first = false
			return column
		}
		return w.Dialect.NoIndex + column
	}
}

// String is the WHERE clause, empty without conditions.
func (w *Where) String() string {
	if len(w.conditions) == 0 {
		return ""
	}
	return " WHERE " + strings.Join(w.conditions, " AND ")
}

// Limit is a LIMIT clause for a page and one row more, which tells whether there
// is a next page; empty for all rows.
func (w *Where) Limit(n int) string {
	if n <= 0 {
		return ""
	}
	w.Args = append(w.Args, n+1)
	return " LIMIT " + w.place()
}
