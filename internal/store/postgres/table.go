package postgres

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"
)

// table collects the rows of a batch as one array per column, so that a statement is the same for any number of rows.
type table []pgtype.FlatArray[any]

func (t *table) add(row ...any) {
	if *t == nil {
		*t = make(table, len(row))
	}
	for i, v := range row {
		(*t)[i] = append((*t)[i], v)
	}
}

// appendTo appends the columns to the parameters of a statement.
func (t table) appendTo(args []any) []any {
	for _, column := range t {
		args = append(args, column)
	}
	return args
}

// columnTypes maps column names to SQL types. Other columns have the type text.
var columnTypes = map[string]string{
	"implicit": "boolean", "removed": "boolean", "replaced": "boolean",
	"keyset": "bigint", "new_keyset": "bigint", "fence": "bigint", "created": "bigint", "deadline": "bigint", "ended": "bigint",
	"lease_until": "bigint", "attempts": "bigint", "started": "bigint",
}

// unnest returns the FROM item n that reads a table whose first column is the given parameter.
func unnest(first int, columns string) string {
	var arrays []string
	for i, name := range strings.Split(columns, ",") {
		arrays = append(arrays, fmt.Sprintf("$%d::%s[]", first+i, cmp.Or(columnTypes[strings.TrimSpace(name)], "text")))
	}
	return `unnest(` + strings.Join(arrays, ", ") + `) AS n (` + columns + `)`
}
