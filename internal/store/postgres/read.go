package postgres

import (
	"context"
	"database/sql"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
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

// Graph implements [store.Reader]. It uses one statement, and thus one snapshot, for a graph of any size. Each
// key is visited once, so cycles terminate.
func (s *Store) Graph(ctx context.Context, root core.ID) (store.Graph, error) {
	members, args := `SELECT key FROM resources WHERE application_key = $1 UNION SELECT key FROM resources WHERE environment_key = $1`,
		[]any{root.Key()}
	if root.IsScope() {
		from, to := rules.KeyRange(root.Key())
		members, args = `SELECT key FROM resources WHERE key > $1 AND key < $2 AND type NOT IN ($3, $4)`,
			[]any{from, to, strings.ToLower(store.TypeGroup), strings.ToLower(store.TypePlane)}
	}
	gb := rules.NewGraphBuilder()
	type edge struct {
		from             int32
		toID, kind, name string
	}
	var edges []edge // Edges are added after all nodes.
	err := s.read(ctx, `WITH RECURSIVE reached (key) AS (`+members+
		` UNION SELECT e.to_key FROM reached JOIN edges e ON e.from_key = reached.key)
		SELECT r.key, r.id, r.state, CASE WHEN strpos(r.properties, '://') > 0 THEN r.properties END,
		ARRAY(SELECT ARRAY[e.to_id, e.kind, e.name] FROM edges e WHERE e.from_key = r.key ORDER BY e.to_key, e.kind, e.name),
		ARRAY(SELECT u.id FROM outputs u WHERE u.resource_key = r.key ORDER BY u.ordinal)
		FROM reached JOIN resources r ON r.key = reached.key ORDER BY r.key`, args, func(sc scan) error {
		var key, id, state string
		var properties sql.NullString
		var outgoing [][]string
		var outputs []string
		if err := sc(&key, &id, &state, &properties, &outgoing, &outputs); err != nil {
			return err
		}
		at, _ := gb.AddNode(key, id, state, rows.DecodeRaw(properties))
		for _, e := range outgoing {
			edges = append(edges, edge{at, e[0], e[1], e[2]})
		}
		for _, o := range outputs {
			gb.AddOutput(at, o)
		}
		return nil
	})
	if err != nil {
		return store.Graph{}, err
	}
	for _, e := range edges {
		gb.AddEdge(e.from, e.toID, e.kind, e.name)
	}
	return gb.Graph(), nil
}
