package sqlite

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

// These are the columns and joins of the graph queries. Each table is read in storage order: resources, which
// are large, by row number, and edges and outputs by key. CROSS JOIN forces the join order, from the index on
// resources to the other table.
const (
	graphResource = `r.row, r.id, r.state, r.properties`
	graphEdge     = `r.row, e.to_id, e.kind, e.name`
	graphOutput   = `r.row, u.ordinal, u.id`
	joinEdges     = ` CROSS JOIN edges e ON e.from_key = r.key`
	joinOutputs   = ` CROSS JOIN outputs u ON u.resource_key = r.key`
)

// subgraph holds the queries for a set of resources. The nodes query reads the resources, and details builds a
// query that joins them to their edges or outputs.
type subgraph struct {
	nodes   string
	details func(columns, join string) string
}

var (
	// memberSubgraph selects the members of an application or an environment.
	memberSubgraph = subgraph{
		nodes: `SELECT ` + graphResource + ` FROM resources r WHERE r.row IN (
			SELECT row FROM resources WHERE application_key = ?1 UNION ALL SELECT row FROM resources WHERE environment_key = ?1)`,
		details: func(columns, join string) string {
			return `SELECT ` + columns + ` FROM resources r` + join + ` WHERE r.application_key = ?1
				UNION ALL SELECT ` + columns + ` FROM resources r` + join + ` WHERE r.environment_key = ?1`
		},
	}
	// scopeSubgraph selects the resources in a scope. Scopes are not nodes and have no edges or outputs.
	scopeSubgraph = subgraph{
		nodes: `SELECT ` + graphResource +
			` FROM resources r WHERE r.row IN (SELECT row FROM resources WHERE key > ?1 AND key < ?2) AND +r.type NOT IN ('` +
			strings.ToLower(store.TypeGroup) + `', '` + strings.ToLower(store.TypePlane) + `')`,
		details: func(columns, join string) string {
			return `SELECT ` + columns + ` FROM resources r` + join + ` WHERE r.key > ?1 AND r.key < ?2`
		},
	}
	// reachableSubgraph selects the resources reachable from a JSON array of keys. Each key is visited once, so
	// cycles terminate.
	reachableSubgraph = subgraph{nodes: selectReachable(graphResource, ``), details: selectReachable}
)

func selectReachable(columns, join string) string {
	return `WITH RECURSIVE reached (key) AS (SELECT value FROM json_each(?1)
		UNION SELECT e.to_key FROM reached CROSS JOIN edges e ON e.from_key = reached.key)
		SELECT ` + columns + ` FROM reached CROSS JOIN resources r ON r.key = reached.key` + join
}

// maxParallelNodes is the size of the largest graph that is read on two connections in parallel. For larger
// graphs, parallel reads would use most of a small server's memory.
const maxParallelNodes = 20_000

// Graph implements [store.Reader]. Regardless of the graph's size, it runs three statements on one snapshot for
// the members of root, and three more if edges lead to other resources.
func (s *Store) Graph(ctx context.Context, root core.ID) (store.Graph, error) {
	first, args := memberSubgraph, []any{root.Key()}
	if root.IsScope() {
		from, to := rules.KeyRange(root.Key())
		first, args = scopeSubgraph, []any{from, to}
	}
	snapshot, release, err := s.snapshot(ctx)
	if err != nil {
		return store.Graph{}, err
	}
	defer release()
	gb := rules.NewGraphBuilder()
	if err := s.readSubgraph(ctx, snapshot, gb, first, args); err != nil {
		return store.Graph{}, err
	}
	if keys := gb.MissingTargets(); len(keys) > 0 {
		if err := s.readSubgraph(ctx, snapshot, gb, reachableSubgraph, []any{jsonList(keys)}); err != nil {
			return store.Graph{}, err
		}
	}
	return gb.Graph(), nil
}

// snapshot begins two read transactions that see the same commits, so that two statements can run in parallel.
// Only one caller at a time gets two connections, because several callers waiting for their second one could
// deadlock. Other callers get the same transaction twice.
func (s *Store) snapshot(ctx context.Context) (txs [2]*sql.Tx, release func(), err error) {
	parallel := s.parallelGraph.TryLock()
	release = func() {
		for _, tx := range txs {
			if tx != nil {
				_ = tx.Rollback() // The transaction is read-only and may already be closed.
			}
		}
		if parallel {
			s.parallelGraph.Unlock()
		}
	}
	for i := range txs {
		if i > 0 && !parallel {
			txs[i] = txs[0]
		} else if txs[i], err = s.reads.BeginTx(ctx, nil); err != nil {
			release()
			return txs, nil, s.translateError("read", err)
		}
	}
	if !parallel {
		return txs, release, nil
	}
	// A transaction sees the commits before its first read. Only this store's writer commits, so block it until
	// both transactions have read.
	s.writer.commits.RLock()
	defer s.writer.commits.RUnlock()
	for _, tx := range txs {
		var one int
		if err := tx.QueryRowContext(ctx, `SELECT count(*) FROM (SELECT 1 FROM resources LIMIT 1)`).Scan(&one); err != nil {
			release()
			return txs, nil, s.translateError("read", err)
		}
	}
	return txs, release, nil
}

// readSubgraph adds the resources of a subgraph, with their edges and outputs. It skips resources that are
// already in the graph.
func (s *Store) readSubgraph(ctx context.Context, snapshot [2]*sql.Tx, gb *rules.GraphBuilder, p subgraph, args []any) error {
	// Canceling ctx already aborts the transaction and its reads, so avoid the cost of checking it for every
	// row.
	queryCtx := context.WithoutCancel(ctx)
	query := func(tx *sql.Tx, q string) graphQuery {
		return func(each func(scan) error) error {
			st, err := s.prepare(ctx, q)
			if err != nil {
				return err
			}
			return s.translateError("read", eachRow(queryCtx, tx.StmtContext(ctx, st), args, each))
		}
	}
	indexes, err := addNodes(gb, query(snapshot[0], p.nodes))
	if err != nil {
		return err
	}
	// Once all nodes are added, edges and outputs can be added concurrently.
	edges := func() error { return addEdges(gb, indexes, query(snapshot[0], p.details(graphEdge, joinEdges))) }
	outputs := func() error { return addOutputs(gb, indexes, query(snapshot[1], p.details(graphOutput, joinOutputs))) }
	if snapshot[0] == snapshot[1] || gb.Len() > maxParallelNodes {
		return cmp.Or(edges(), outputs())
	}
	var wg sync.WaitGroup
	var outputsErr error
	wg.Go(func() { outputsErr = outputs() })
	err = edges()
	wg.Wait()
	return cmp.Or(err, outputsErr)
}

// graphQuery runs one statement of a graph and calls each for every row.
type graphQuery func(each func(scan) error) error

// addNodes adds resources and returns the indexes of the new nodes by row number.
func addNodes(gb *rules.GraphBuilder, read graphQuery) (map[int64]int32, error) {
	var added []int64 // added holds the row numbers of the new nodes.
	first := gb.Len()
	var row int64
	var id, state string
	var properties sql.RawBytes
	resource := []any{&row, &id, &state, &properties}
	err := read(func(sc scan) error {
		if err := sc(resource...); err != nil {
			return err
		}
		var nodeProperties json.RawMessage
		if bytes.Contains(properties, []byte("://")) {
			nodeProperties = bytes.Clone(properties)
		}
		if _, ok := gb.AddNode(strings.ToLower(id), id, state, nodeProperties); ok {
			added = append(added, row)
		}
		return nil
	})
	indexes := make(map[int64]int32, len(added))
	for i, row := range added {
		indexes[row] = int32(first + i)
	}
	return indexes, err
}

func addEdges(gb *rules.GraphBuilder, indexes map[int64]int32, read graphQuery) error {
	var from int64
	var to, kind, name string
	edge := []any{&from, &to, &kind, &name}
	return read(func(sc scan) error {
		if err := sc(edge...); err != nil {
			return err
		}
		if at, ok := indexes[from]; ok {
			gb.AddEdge(at, to, kind, name)
		}
		return nil
	})
}

// addOutputs adds outputs in their planned order. The rows of one resource are consecutive and ordered by key.
func addOutputs(gb *rules.GraphBuilder, indexes map[int64]int32, read graphQuery) error {
	type output struct {
		ordinal int64
		id      string
	}
	var row, last int64
	var o output
	var list []output
	columns := []any{&row, &o.ordinal, &o.id}
	flush := func() {
		at, ok := indexes[last]
		if !ok {
			list = list[:0]
		}
		slices.SortFunc(list, func(a, b output) int { return int(a.ordinal - b.ordinal) })
		for _, o := range list {
			gb.AddOutput(at, o.id)
		}
		list = list[:0]
	}
	err := read(func(sc scan) error {
		if err := sc(columns...); err != nil {
			return err
		}
		if row != last {
			flush()
			last = row
		}
		list = append(list, o)
		return nil
	})
	flush()
	return err
}
