package graph

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// world holds resources by key, and a viewer's live graph and replica of them.
type world struct {
	t       *testing.T
	root    core.ID
	nodes   map[string]store.Node
	edges   map[string][]core.Edge
	hidden  map[string]bool
	live    *Live
	replica Replica
}

func newWorld(t *testing.T, root core.ID) *world {
	return &world{t: t, root: root, nodes: map[string]store.Node{}, edges: map[string][]core.Edge{}, hidden: map[string]bool{}}
}

func (w *world) visible(id string) bool { return !w.hidden[strings.ToLower(id)] }

func (w *world) read(keys []string) store.Graph {
	var nodes []store.Node
	var edges []core.Edge
	for _, key := range slices.Compact(slices.Sorted(slices.Values(keys))) {
		if n, exists := w.nodes[key]; exists {
			nodes, edges = append(nodes, n), append(edges, w.edges[key]...)
		}
	}
	return storeGraph(nodes, edges, nil)
}

func (w *world) readAll() store.Graph {
	queue := slices.DeleteFunc(slices.Collect(maps.Keys(w.nodes)), func(key string) bool { return w.nodes[key].Outside })
	reached := map[string]bool{}
	for ; len(queue) > 0; queue = queue[1:] {
		if !reached[queue[0]] {
			reached[queue[0]] = true
			for _, e := range w.edges[queue[0]] {
				queue = append(queue, e.To.Key())
			}
		}
	}
	return w.read(slices.Collect(maps.Keys(reached)))
}

func (w *world) load() {
	w.live = NewLive(w.root)
	w.live.Load(w.readAll(), w.visible)
	e := w.changes()
	e.Reset, e.Synced = true, true
	w.replica.Apply(e)
}

func (w *world) update(keys ...string) wire.GraphEvent {
	for len(keys) > 0 {
		keys = w.live.Update(keys, w.read(keys), w.visible)
	}
	e := w.changes()
	w.replica.Apply(e)
	return e
}

func (w *world) changes() (e wire.GraphEvent) {
	var err error
	if e.Resources, e.Removed, err = w.live.Changes(); err != nil {
		w.t.Fatal(err)
	}
	return e
}

// draw returns the graph drawn from nothing, after it has checked that a client derives the same health.
func (w *world) draw() []wire.GraphResource {
	nodes := []wire.GraphResource{}
	err := EachWithHealth(w.readAll(), w.root, w.visible, func(n wire.GraphResource) error {
		n.Connections, n.OutputResources = slices.Clone(n.Connections), slices.Clone(n.OutputResources)
		nodes = append(nodes, n)
		return nil
	})
	derived := slices.Clone(nodes)
	if SetHealth(w.root, derived); err != nil || !reflect.DeepEqual(nodes, derived) {
		w.t.Fatalf("a client derives another health (error: %v):\n%s", err, cmp.Diff(nodes, derived))
	}
	return nodes
}

// changeAtRandom deletes or replaces one of a few resources, and returns its key.
func (w *world) changeAtRandom(random *rand.Rand) string {
	pick := func(values ...string) string { return values[random.IntN(len(values))] }
	anyID := func() core.ID {
		if random.IntN(20) == 0 {
			return app
		}
		return core.GroupID(pick("shop", "bank")).
			Resource(pick("Applications.Core/containers", "My.Types/things"), pick("a", "A", "b", "B", "c", "é", "É"))
	}
	id := anyID()
	key := id.Key()
	if delete(w.edges, key); random.IntN(8) == 0 {
		delete(w.nodes, key)
		return key
	}
	n := store.Node{ID: id.String(), Outside: random.IntN(2) == 0}
	n.State = core.State(pick("Failed", "Updating", "", "Succeeded", "Succeeded", "Succeeded", "Succeeded", "Succeeded"))
	if random.IntN(3) == 0 {
		n.Properties = fmt.Appendf(nil, `{"connections":{"url":{"source":"http://%s"}},"routes":[{"destination":"http://%s"}]}`,
			pick("a", "b", "c"), pick("a", "b", "c"))
	}
	if random.IntN(3) == 0 {
		n.Outputs = []string{pod.String(), anyID().String()}
		w.edges[key] = []core.Edge{{From: id, To: pod, Kind: core.EdgeReference}}
	}
	for i := range random.IntN(3) {
		kind := core.EdgeKind(pick(string(core.EdgeConnection), string(core.EdgeReference)))
		w.edges[key] = append(w.edges[key], core.Edge{From: id, To: anyID(), Kind: kind, Name: fmt.Sprint(i)})
	}
	w.nodes[key], w.hidden[key] = n, random.IntN(10) == 0
	return key
}

func TestSnapshotAndChangesEqualTheGraphDrawnAgain(t *testing.T) {
	healths := map[string]int{}
	for seed := range uint64(60) {
		w, random := newWorld(t, []core.ID{app, scope}[seed%2]), rand.New(rand.NewPCG(seed, 0))
		w.load()
		for step := range 150 {
			var keys []string
			for range 1 + random.IntN(3) {
				keys = append(keys, w.changeAtRandom(random))
			}
			if random.IntN(40) == 0 {
				w.load()
				w.replica.Changes()
				continue
			}
			e := w.update(keys...)
			want := w.draw()
			if got := w.replica.Nodes(); !reflect.DeepEqual(want, got) {
				t.Fatalf("seed %d, step %d, after changes of %q (-drawn +followed):\n%s", seed, step, keys, cmp.Diff(want, got))
			}
			if changed, removed := w.replica.Changes(); len(changed) != len(e.Resources) || len(removed) != len(e.Removed) {
				t.Fatalf("seed %d, step %d: the event %+v has more than the changes %v and the removals %v", seed, step, e, changed, removed)
			}
			for _, n := range want {
				healths[n.Health]++
			}
		}
		keys := slices.Collect(maps.Keys(w.nodes))
		clear(w.nodes)
		if w.update(keys...); w.live.Size()+len(w.live.callers)+len(w.live.containers)+len(w.replica.users) != 0 {
			t.Errorf("seed %d: the graph holds %+v after every resource was deleted, want nothing", seed, w.live)
		}
	}
	if len(healths) != 5 {
		t.Errorf("the graphs had the healths %v, want all five", healths)
	}
}

func TestWorkForAChangeDoesNotGrowWithTheGraph(t *testing.T) {
	// Each resource uses the previous one, and a database outside the application that all share.
	allocations := func(size int) float64 {
		w := newWorld(t, app)
		id := func(i int) core.ID { return scope.Resource("My.Types/things", fmt.Sprintf("r%05d", i)) }
		set := func(of core.ID, state core.State, uses ...core.ID) {
			w.nodes[of.Key()], w.edges[of.Key()] = store.Node{ID: of.String(), State: state, Outside: of.Equal(cache)}, nil
			for _, to := range uses {
				w.edges[of.Key()] = append(w.edges[of.Key()], core.Edge{From: of, To: to, Kind: core.EdgeConnection})
			}
		}
		set(cache, core.StateSucceeded)
		for i := range size {
			set(id(i), core.StateSucceeded, id(max(i-1, 0)), cache)
		}
		w.load()
		change := func(of core.ID, state core.State, uses ...core.ID) {
			set(of, state, uses...)
			if e := w.update(of.Key()); len(e.Resources) != 1 || len(e.Resources[0].Connections) != len(uses) {
				t.Fatalf("a change of %s among %d resources gave %d nodes, want only itself", of.Name(), size, len(e.Resources))
			}
		}
		return testing.AllocsPerRun(10, func() {
			change(id(5), core.StateUpdating, id(2))
			change(id(5), core.StateSucceeded, id(4), cache)
			change(cache, core.StateUpdating)
			change(cache, core.StateSucceeded)
		})
	}
	if small, large := allocations(10), allocations(5000); large > small*1.1 {
		t.Errorf("changes take %.0f allocations among 5,000 resources, want about the %.0f among 10", large, small)
	}
}
