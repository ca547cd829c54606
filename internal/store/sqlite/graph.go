package sqlite

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

// These are the columns and joins of the graph queries. Each table is read in storage order: resources, which
// are large, by row number, and edges and outputs by key. CROSS JOIN forces the join order, from the index on
// resources to the other table.
const (
	graphResource = `r.row, r.id, r.state, r.properties, r.owner_cluster, r.owner_namespace, r.application_key`
	graphEdge     = `r.row, e.to_id, e.kind, e.name`
	graphOutput   = `r.row, u.ordinal, u.id`
	joinEdges     = ` CROSS JOIN edges e ON e.from_key = r.key`
	joinOutputs   = ` CROSS JOIN outputs u ON u.resource_key = r.key`
)

// notScope is the condition that excludes groups and planes, which are not members of a graph.
var notScope = `+r.type NOT IN ('` + strings.ToLower(store.TypeGroup) + `', '` + strings.ToLower(store.TypePlane) + `')`

// subgraph holds the queries for a set of resources. The nodes query reads the resources, and details builds a query
// that joins them to their edges or outputs.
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
			` FROM resources r WHERE r.row IN (SELECT row FROM resources WHERE key > ?1 AND key < ?2) AND ` + notScope,
		details: func(columns, join string) string {
			return `SELECT ` + columns + ` FROM resources r` + join + ` WHERE r.key > ?1 AND r.key < ?2`
		},
	}
	// reachableSubgraph selects the resources reachable from a JSON array of keys. Each key is visited once, so
	// cycles terminate.
	reachableSubgraph = subgraph{nodes: selectReachable(graphResource, ``), details: selectReachable}
)

// preparedSubgraph holds the statements of a subgraph.
type preparedSubgraph struct{ nodes, edges, outputs *sql.Stmt }

// prepareSubgraph must be called before a transaction begins. It may need a connection, and callers that wait for
// one while each holds another would deadlock.
func (s *Store) prepareSubgraph(ctx context.Context, p subgraph) (preparedSubgraph, error) {
	nodes, err1 := s.prepare(ctx, p.nodes)
	edges, err2 := s.prepare(ctx, p.details(graphEdge, joinEdges))
	outputs, err3 := s.prepare(ctx, p.details(graphOutput, joinOutputs))
	return preparedSubgraph{nodes, edges, outputs}, cmp.Or(err1, err2, err3)
}

func selectReachable(columns, join string) string {
	return `WITH RECURSIVE reached (key) AS (SELECT value FROM json_each(?1)
		UNION SELECT e.to_key FROM reached CROSS JOIN edges e ON e.from_key = reached.key)
		SELECT ` + columns + ` FROM reached CROSS JOIN resources r ON r.key = reached.key` + join
}

// The edges and outputs of a graph are read in chunks of detailsPerChunk rows. While the nodes are being read, at most
// maxWaitingChunks wait for them, which limits the memory that a very large graph takes.
const detailsPerChunk, maxWaitingChunks = 256, 80

// Graph implements [store.Reader]. Regardless of the graph's size, it runs three statements on one snapshot for
// the members of root, and three more if edges lead to other resources.
func (s *Store) Graph(ctx context.Context, root core.ID) (store.Graph, error) {
	first, args := memberSubgraph, []any{root.Key()}
	if root.IsScope() {
		from, to := rules.KeyRange(root.Key())
		first, args = scopeSubgraph, []any{from, to}
	}
	members, err1 := s.prepareSubgraph(ctx, first)
	reachable, err2 := s.prepareSubgraph(ctx, reachableSubgraph)
	if err := cmp.Or(err1, err2); err != nil {
		return store.Graph{}, err
	}
	return rules.BuildGraph(ctx, func(gb *rules.GraphBuilder) error {
		snapshot, release, err := s.snapshot(ctx)
		if err != nil {
			return err
		}
		defer release()
		if err := cmp.Or(s.readSubgraph(ctx, snapshot, gb, members, args), gb.Err()); err != nil {
			return err
		}
		if keys := gb.MissingTargets(); len(keys) > 0 {
			return s.readSubgraph(ctx, snapshot, gb, reachable, []any{jsonList(keys)})
		}
		return nil
	})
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
func (s *Store) readSubgraph(ctx context.Context, snapshot [2]*sql.Tx, gb *rules.GraphBuilder, p preparedSubgraph, args []any) error {
	// Canceling ctx already aborts the transaction and its reads, so avoid the cost of checking it for every
	// row.
	queryCtx := context.WithoutCancel(ctx)
	query := func(tx *sql.Tx, st *sql.Stmt) graphQuery {
		return func(each func(scan) error) error {
			return s.translateError("read", eachRow(queryCtx, tx.StmtContext(ctx, st), args, each))
		}
	}
	nodes := query(snapshot[0], p.nodes)
	edges, outputs := query(snapshot[1], p.edges), query(snapshot[1], p.outputs)
	if snapshot[0] == snapshot[1] {
		indexes, err := addNodes(gb, nodes)
		if err != nil {
			return err
		}
		return readDetails(edges, outputs, func(chunk []detail) { addDetails(gb, indexes, chunk) })
	}
	chunks := make(chan []detail, maxWaitingChunks)
	var detailsErr error
	task.Go(func() error { return readDetails(edges, outputs, func(chunk []detail) { chunks <- chunk }) }, func(err error) {
		detailsErr = err
		close(chunks)
	})
	indexes, err := addNodes(gb, nodes)
	for chunk := range chunks {
		addDetails(gb, indexes, chunk)
	}
	return cmp.Or(err, detailsErr)
}

// graphQuery runs one statement of a graph and calls each for every row.
type graphQuery func(each func(scan) error) error

// addNodes adds resources and returns the indexes of the new nodes by row number.
func addNodes(gb *rules.GraphBuilder, read graphQuery) (map[int64]int32, error) {
	var added []int64 // added holds the row numbers of the new nodes.
	first := gb.Len()
	var row int64
	var id, state string
	var properties, application sql.NullString
	var namespace core.Namespace
	resource := []any{&row, &id, &state, &properties, &namespace.Cluster, &namespace.Name, &application}
	err := read(func(sc scan) error {
		if err := sc(resource...); err != nil {
			return err
		}
		n := store.Node{ID: id, State: core.State(state), Namespace: namespace, Application: application.String}
		if strings.Contains(properties.String, "://") {
			n.Properties = json.RawMessage(properties.String)
		}
		if _, ok := gb.AddNode(n); ok {
			added = append(added, row)
		}
		return gb.Err()
	})
	indexes := make(map[int64]int32, len(added))
	for i, row := range added {
		indexes[row] = int32(first + i)
	}
	return indexes, err
}

// detail is an edge or an output of the resource with a row number.
type detail struct {
	isOutput       bool
	row, ordinal   int64
	id, kind, name string
}

// readDetails passes edges and then outputs to emit. The outputs of one resource are in one chunk, in their planned order.
func readDetails(edges, outputs graphQuery, emit func([]detail)) error {
	var d detail
	var chunk []detail
	flush := func() {
		for rest := chunk; len(rest) > 0; { // The rows of one resource are consecutive and ordered by key.
			n := 1
			for n < len(rest) && rest[n].row == rest[0].row {
				n++
			}
			slices.SortFunc(rest[:n], func(a, b detail) int { return cmp.Compare(a.ordinal, b.ordinal) })
			rest = rest[n:]
		}
		emit(chunk)
		chunk = make([]detail, 0, min(len(chunk), detailsPerChunk))
	}
	read := func(q graphQuery, columns ...any) error {
		defer flush()
		return q(func(sc scan) error {
			err := sc(columns...)
			if len(chunk) >= detailsPerChunk && d.row != chunk[len(chunk)-1].row {
				flush()
			}
			chunk = append(chunk, d)
			return err
		})
	}
	if err := read(edges, &d.row, &d.id, &d.kind, &d.name); err != nil {
		return err
	}
	d = detail{isOutput: true}
	return read(outputs, &d.row, &d.ordinal, &d.id)
}

// addDetails adds edges and outputs to the nodes in indexes. It skips those of other nodes.
func addDetails(gb *rules.GraphBuilder, indexes map[int64]int32, chunk []detail) {
	for _, d := range chunk {
		switch at, isNew := indexes[d.row]; {
		case !isNew, gb.Err() != nil:
		case d.isOutput:
			gb.AddOutput(at, d.id)
		default:
			gb.AddEdge(at, d.id, d.kind, d.name)
		}
	}
}
