package rows

import (
	"database/sql"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/store"
)

// bytesOf is the expression that adds the lengths of columns to an overhead. A
// column is listed again for each index that repeats it.
func bytesOf(overhead int, columns string) string {
	terms := []string{fmt.Sprint(overhead)}
	for column := range strings.FieldsSeq(columns) {
		terms = append(terms, "coalesce(octet_length("+column+"), 0)")
	}
	return strings.Join(terms, " + ")
}

// detailBytes is the term that adds the sizes of the rows that from selects.
func detailBytes(columns, from string) string {
	return ` + (SELECT coalesce(sum(` + bytesOf(store.DetailOverhead, columns) + `), 0) FROM ` + from + `)`
}

// SelectResourceSizes is the statement of [store.Usage.ResourceSizes]. Its
// parameters are the key to start after and the limit.
var SelectResourceSizes = `SELECT r.key, r.system_data, ` +
	bytesOf(store.RowOverhead, `r.id r.key r.key r.key r.location r.tags r.properties r.status r.secrets r.system_data
		r.application r.environment r.owner_cluster r.owner_namespace r.owner_kind r.owner_name r.owner_uid`) +
	detailBytes(`e.from_key e.from_key e.to_key e.to_key e.to_id e.name`, `edges e WHERE e.from_key = r.key`) +
	detailBytes(`u.resource_key u.key u.id u.local_id u.depends_on u.handle`, `outputs u WHERE u.resource_key = r.key`) +
	` FROM resources r WHERE r.key > $1 ORDER BY r.key LIMIT $2`

// AddResourceSize adds the rows of SelectResourceSizes to a list.
func AddResourceSize(list *[]store.ResourceSize) func(Scan) error {
	return func(sc Scan) error {
		var size store.ResourceSize
		var column sql.NullString
		if err := sc(&size.Key, &column, &size.Bytes); err != nil {
			return err
		}
		var system systemColumn
		err := FromJSON(column, &system)
		size.Tenant = system.Tenant
		*list = append(*list, size)
		return err
	}
}

// SelectOperationSizes is the statement of [store.Usage.OperationSizes]; seq is
// the column with the order of acceptance. Its parameters are the number to start
// below and the limit.
func SelectOperationSizes(seq string) string {
	return `SELECT ` + seq + `, o.id, o.tenant, o.ended, EXISTS (SELECT 1 FROM operations p WHERE p.id = o.parent AND p.ended = 0), ` +
		bytesOf(store.RowOverhead, `o.resource_id o.resource_key o.resource_key o.grp o.error`) +
		detailBytes(`m.text`, `messages m WHERE m.operation = o.id`) +
		` FROM operations o WHERE ` + seq + ` < $1 ORDER BY ` + seq + ` DESC LIMIT $2`
}

// AddOperationSize adds the rows of SelectOperationSizes to a list.
func AddOperationSize(list *[]store.OperationSize) func(Scan) error {
	return func(sc Scan) error {
		var size store.OperationSize
		var ended int64
		err := sc(&size.Seq, &size.ID, &size.Tenant, &ended, &size.ParentLive, &size.Bytes)
		size.Ended = Moment(ended)
		*list = append(*list, size)
		return err
	}
}
