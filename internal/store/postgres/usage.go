package postgres

import (
	"context"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

// ResourceSizes implements [store.Usage].
func (s *Store) ResourceSizes(ctx context.Context, after string, limit int) (sizes []store.ResourceSize, err error) {
	err = s.read(ctx, rows.SelectResourceSizes, []any{after, limit}, rows.AddResourceSize(&sizes))
	return sizes, err
}

// OperationSizes implements [store.Usage].
func (s *Store) OperationSizes(ctx context.Context, before int64, limit int) (sizes []store.OperationSize, err error) {
	err = s.read(ctx, rows.SelectOperationSizes("o.seq"), []any{before, limit}, rows.AddOperationSize(&sizes))
	return sizes, err
}

// DeleteOperations implements [store.Usage].
func (s *Store) DeleteOperations(ctx context.Context, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	defer s.recent.forget()
	return s.write(ctx, func(t *tx) error {
		t.exec(nil, `DELETE FROM operations WHERE seq IN (
			SELECT seq FROM operations WHERE id = ANY ($1::text[]) AND ended <> 0 FOR UPDATE SKIP LOCKED)`, ids)
		return nil
	})
}
