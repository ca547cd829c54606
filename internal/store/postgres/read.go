package postgres

import (
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store/rows"
	"github.com/radial-project/radial/internal/store/rules"
)

// Outputs implements [store.Reader].
func (s *Store) Outputs(ctx context.Context, id core.ID) ([]core.Output, error) {
	outputs := "[]"
	if _, err := rows.Row(s.Reader(ctx), `SELECT `+outputsOf+` FROM resources r WHERE r.key = $1`, []any{id.Key()}, &outputs); err != nil {
		return nil, err
	}
	out, err := rules.ParseOutputs(outputs)
	return out, s.translateError("read", err)
}

// OutputsOf implements [store.Reader].
func (s *Store) OutputsOf(ctx context.Context, ids []core.ID) (map[string][]core.Output, error) {
	out := map[string][]core.Output{}
	err := s.read(ctx, selectInventories, []any{rows.Keys(ids)}, eachInventory(func(key string, outputs []core.Output) { out[key] = outputs }))
	return out, err
}

// selectInventories selects the outputs of those resources $1 that have any.
const selectInventories = `SELECT r.key, ` + outputsOf + ` FROM unnest($1::text[]) AS r(key)
	WHERE EXISTS (SELECT 1 FROM outputs u WHERE u.resource_key = r.key)`

// eachInventory returns a callback that decodes the rows of selectInventories.
func eachInventory(each func(key string, outputs []core.Output)) func(scan) error {
	return func(sc scan) error {
		var key, outputs string
		if err := sc(&key, &outputs); err != nil {
			return err
		}
		inventory, err := rules.ParseOutputs(outputs)
		each(key, inventory)
		return err
	}
}
