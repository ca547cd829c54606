package rows

import (
	"context"
	"database/sql"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/store"
)

// bytesOf returns an expression that adds the lengths of columns to an overhead. Callers repeat a column for
// each index that contains it.
func bytesOf(overhead int, columns string) string {
	terms := []string{fmt.Sprint(overhead)}
	for column := range strings.FieldsSeq(columns) {
		terms = append(terms, "coalesce(octet_length("+column+"), 0)")
	}
	return strings.Join(terms, " + ")
}

// detailBytes returns a term that adds the sizes of the rows in the given FROM clause.
func detailBytes(columns, from string) string {
	return ` + (SELECT coalesce(sum(` + bytesOf(store.DetailOverhead, columns) + `), 0) FROM ` + from + `)`
}

// selectResourceSizes is the statement of [store.Usage.ResourceSizes]. Its
// parameters are the key to start after and the limit.
var selectResourceSizes = `SELECT r.key, r.system_data, ` +
	bytesOf(store.RowOverhead, `r.id r.key r.key r.key r.location r.tags r.properties r.status r.secrets r.system_data
		r.application r.environment r.owner_cluster r.owner_namespace r.owner_kind r.owner_name r.owner_uid`) +
	detailBytes(`e.from_key e.from_key e.to_key e.to_key e.to_id e.name`, `edges e WHERE e.from_key = r.key`) +
	detailBytes(`u.resource_key u.key u.id u.local_id u.depends_on u.handle`, `outputs u WHERE u.resource_key = r.key`) +
	detailBytes(`a.resource_key a.name a.sealed`, `attachments a WHERE a.resource_key = r.key`) +
	` FROM resources r WHERE r.key > $1 ORDER BY r.key LIMIT $2`

// ResourceSizes implements [store.Usage].
func (s *Shared) ResourceSizes(ctx context.Context, after string, limit int) ([]store.ResourceSize, error) {
	return All(s.Reader(ctx), func(sc Scan) (size store.ResourceSize, err error) {
		var column sql.NullString
		if err := sc(&size.Key, &column, &size.Bytes); err != nil {
			return size, err
		}
		var system systemColumn
		err = FromJSON(column, &system)
		size.Tenant = system.Tenant
		return size, err
	}, selectResourceSizes, after, limit)
}

// OperationSizes implements [store.Usage].
func (s *Shared) OperationSizes(ctx context.Context, before int64, limit int) ([]store.OperationSize, error) {
	seq := "o." + s.sql.Seq
	q := `SELECT ` + seq + `, o.id, o.tenant, o.ended, EXISTS (SELECT 1 FROM operations p WHERE p.id = o.parent AND p.` + IsLive + `), ` +
		bytesOf(store.RowOverhead, `o.resource_id o.resource_key o.resource_key o.grp o.error`) +
		detailBytes(`m.text`, `messages m WHERE m.operation = o.id`) +
		` FROM operations o WHERE ` + seq + ` < $1 ORDER BY ` + seq + ` DESC LIMIT $2`
	return All(s.Reader(ctx), func(sc Scan) (size store.OperationSize, err error) {
		var ended int64
		err = sc(&size.Seq, &size.ID, &size.Tenant, &ended, &size.ParentLive, &size.Bytes)
		size.Ended = DecodeTime(ended)
		return size, err
	}, q, before, limit)
}

// DeleteOperations implements [store.Usage].
func (s *Shared) DeleteOperations(ctx context.Context, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	defer s.Finished.Clear()
	return s.exec(ctx, s.deleteUnlocked("operations", s.sql.Seq, `ended <> 0 AND id`+s.sql.InList), s.sql.List(ids))
}
