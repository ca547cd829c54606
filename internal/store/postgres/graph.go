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

// Graph implements [store.Reader]. It uses one statement, and thus one snapshot, for a graph of any size. Each
// key is visited once, so cycles terminate.
func (s *Store) Graph(ctx context.Context, root core.ID) (store.Graph, error) {
	const keysWhere = `SELECT r.key FROM resources r WHERE `
	members, args := keysWhere+`r.application_key = $1 UNION `+keysWhere+`r.environment_key = $1`, []any{root.Key()}
	if root.IsScope() {
		from, to := rules.KeyRange(root.Key())
		members = keysWhere + `r.key > $1 AND r.key < $2 AND r.type NOT IN ($3, $4)`
		args = []any{from, to, strings.ToLower(store.TypeGroup), strings.ToLower(store.TypePlane)}
	}
	keys := members + ` UNION SELECT e.to_key FROM reached JOIN edges e ON e.from_key = reached.key`
	return rules.BuildGraph(ctx, func(gb *rules.GraphBuilder) error { return s.readGraph(ctx, gb, keys, args) })
}

// readGraph reads the resources whose keys a query selects.
func (s *Store) readGraph(ctx context.Context, gb *rules.GraphBuilder, keys string, args []any) error {
	type edge struct {
		from             int32
		toID, kind, name string
	}
	var edges []edge // Edges are added after all nodes.
	err := s.read(ctx, `WITH RECURSIVE reached (key) AS (`+keys+`)
		SELECT r.id, r.state, CASE WHEN strpos(r.properties, '://') > 0 THEN r.properties END,
		r.owner_cluster, r.owner_namespace, COALESCE(r.application_key, ''),
		ARRAY(SELECT ARRAY[e.to_id, e.kind, e.name] FROM edges e WHERE e.from_key = r.key ORDER BY e.to_key, e.kind, e.name),
		ARRAY(SELECT u.id FROM outputs u WHERE u.resource_key = r.key ORDER BY u.ordinal)
		FROM reached JOIN resources r ON r.key = reached.key ORDER BY r.key`, args, func(sc scan) error {
		var n store.Node
		var properties sql.NullString
		var outgoing [][]string
		var outputs []string
		if err := sc(&n.ID, &n.State, &properties, &n.Namespace.Cluster, &n.Namespace.Name, &n.Application, &outgoing, &outputs); err != nil {
			return err
		}
		n.Properties = rows.DecodeRaw(properties)
		at, _ := gb.AddNode(n)
		for _, e := range outgoing {
			edges = append(edges, edge{at, e[0], e[1], e[2]})
			gb.CountEdge(e[0], e[2])
		}
		for _, o := range outputs {
			gb.AddOutput(at, o)
		}
		return gb.Err()
	})
	if err != nil {
		return err
	}
	for _, e := range edges {
		gb.AddEdge(e.from, e.toID, e.kind, e.name)
	}
	return nil
}
