package rows

import (
	"strconv"
	"strings"
)

// Where builds a WHERE clause and collects its arguments.
type Where struct {
	Dialect    *Dialect
	Args       []any
	conditions []string
}

// Add adds a condition that contains one question mark for each value.
func (w *Where) Add(condition string, values ...any) {
	for _, v := range values {
		w.Args = append(w.Args, v)
		condition = strings.Replace(condition, "?", w.placeholder(), 1)
	}
	w.conditions = append(w.conditions, condition)
}

// placeholder returns the placeholder of the last argument.
func (w *Where) placeholder() string { return "$" + strconv.Itoa(len(w.Args)) }

// indexFirstColumn returns a function that disables the index of every column except the first one that it is
// called with. Callers pass the most selective column first.
func (w *Where) indexFirstColumn() func(column string) string {
	first := true
	return func(column string) string {
		if first {
			first = false
			return column
		}
		return w.Dialect.NoIndex + column
	}
}

// String returns the WHERE clause, or "" if there are no conditions.
func (w *Where) String() string {
	if len(w.conditions) == 0 {
		return ""
	}
	return " WHERE " + strings.Join(w.conditions, " AND ")
}

// Limit returns a LIMIT clause for n+1 rows; the extra row shows whether there is a next page. It returns "" if
// n is not positive.
func (w *Where) Limit(n int) string {
	if n <= 0 {
		return ""
	}
	w.Args = append(w.Args, n+1)
	return " LIMIT " + w.placeholder()
}
