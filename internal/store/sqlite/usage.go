package sqlite

import (
	"context"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

// ResourceSizes implements [store.Usage].
func (s *Store) ResourceSizes(ctx context.Context, after string, limit int) (sizes []store.ResourceSize, err error) {
	err = s.readRows(ctx, rows.SelectResourceSizes, []any{after, limit}, rows.AddResourceSize(&sizes))
	return sizes, err
}

// OperationSizes implements [store.Usage].
func (s *Store) OperationSizes(ctx context.Context, before int64, limit int) (sizes []store.OperationSize, err error) {
	err = s.readRows(ctx, rows.SelectOperationSizes("o.row"), []any{before, limit}, rows.AddOperationSize(&sizes))
	return sizes, err
}

// DeleteOperations implements [store.Usage].
func (s *Store) DeleteOperations(ctx context.Context, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	list, err := rows.ToJSON(ids, false)
	if err != nil {
		return err
	}
	return s.writer.do(ctx, func(t *tx) error {
		_, err := t.exec(`DELETE FROM operations WHERE id IN (SELECT value FROM json_each(?)) AND ended <> 0`, list)
		return err
	})
}
