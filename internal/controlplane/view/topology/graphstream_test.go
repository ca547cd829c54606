package topology

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

// world holds resources by key, a model of them, and a client that follows the graph of root.
type world struct {
	bench
	t         *testing.T
	root      core.ID
	resources map[string]stored
	viewer    *viewer
	encoder   *graphEncoder
	replica   graph.Replica
}

func newWorld(t *testing.T, root core.ID, r rights, maxNodes int) *world {
	w := &world{bench: newBench(maxNodes), t: t, root: root, resources: map[string]stored{}}
	w.set(stored{Resource: core.Resource{ID: testApplication}})
	w.publish(w.stopped)
	f := filter{graph: true}
	if root.IsResource() {
		f.application = root.Key()
	}
	sub, _ := w.subscribe(f)
	w.viewer = &viewer{model: w.model, sub: sub, rights: r}
	hub := New(Options{})
	w.encoder = &graphEncoder{hub: hub, root: root, rootKey: root.Key(), held: hub.graphNodes.holdingFor(t.Context())}
	w.receive(w.encoder.snapshot(w.viewer.snapshot()))
	w.replica.Changes()
	return w
}

func (w *world) set(s stored) {
	w.resources[s.ID.Key()] = s
	w.put(s)
}

func (w *world) remove(key string) {
	delete(w.resources, key)
	w.update(func() { w.setRecord(key, nil) })
}

// receive passes an event to the replica, and returns the number of resources and removals in it.
func (w *world) receive(write func(*bufio.Writer), err error) (count int) {
	if err != nil {
		w.t.Fatal(err)
	}
	var lines bytes.Buffer
	if out := bufio.NewWriter(&lines); write != nil {
		write(out)
		_ = out.Flush()
	}
	for line := range bytes.Lines(lines.Bytes()) {
		var e arm.GraphEvent
		if err := json.Unmarshal(line, &e); err != nil {
			w.t.Fatal(err)
		}
		w.replica.Apply(e)
		count += len(e.Resources) + len(e.Removed)
	}
	return count
}

// follow publishes the changes and passes them to the client.
func (w *world) follow() (count int) {
	for w.publish(w.stopped); len(w.viewer.sub.batches) > 0; {
		b := <-w.viewer.sub.batches
		count += w.receive(w.encoder.update(w.viewer.apply(b), b.notices))
	}
	return count
}

// read returns the graph that a store would return.
func (w *world) read() store.Graph {
	var queue []string
	for key, s := range w.resources {
		if w.root.IsScope() || s.Application.Equal(w.root) {
			queue = append(queue, key)
		}
	}
	b, reached := rules.NewGraphBuilder(), map[string]int32{}
	for ; len(queue) > 0; queue = queue[1:] {
		s, exists := w.resources[queue[0]]
		if _, done := reached[queue[0]]; done || !exists {
			continue
		}
		reached[queue[0]], _ = b.AddNode(store.Node{ID: s.ID.String(), State: s.State, Properties: s.Properties})
		for _, e := range s.edges {
			queue = append(queue, e.To.Key())
		}
	}
	for key, at := range reached {
		for _, o := range w.resources[key].outputs {
			b.AddOutput(at, o.ID.String())
		}
		for _, e := range w.resources[key].edges {
			b.AddEdge(at, e.To.String(), string(e.Kind), e.Name)
		}
	}
	return b.Graph()
}

// draw returns the graph drawn from nothing. Its health comes from a new model that has only the readable resources.
func (w *world) draw() []arm.GraphResource {
	r, fresh := w.viewer.rights, newBench(0)
	for _, s := range w.resources {
		if r.plane || r.mayRead(s.ID) {
			fresh.put(s)
		}
	}
	fresh.publish(fresh.stopped)
	nodes := []arm.GraphResource{}
	g, visible := w.read(), graph.Filter(w.root, r.mayRead)
	err := graph.EachWith(g, w.root, visible, w.urlEdges(), func(n arm.GraphResource) error {
		n.Connections, n.OutputResources = slices.Clone(n.Connections), slices.Clone(n.OutputResources)
		setHealth(&n, fresh.nodes[strings.ToLower(n.ID)].overall)
		nodes = append(nodes, n)
		return nil
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return nodes
}

// urlEdges returns the edges of URLs in the stored graph of the installation, as the viewer sees it.
func (w *world) urlEdges() graph.Derived {
	var g store.Graph
	for _, s := range w.resources {
		g.Nodes = append(g.Nodes, store.Node{ID: s.ID.String(), Properties: s.Properties, Application: s.Application.Key()})
	}

	edges := graph.Derived{}
	err := graph.Each(g, localPlane, graph.Filter(localPlane, w.viewer.rights.mayRead), func(n arm.GraphResource) error {
		for _, c := range n.Connections {
			if c.Direction == graph.Outbound {
				edges[n.ID] = append(edges[n.ID], arm.TopologyEdge{To: c.ID, Kind: c.Kind, Name: c.Name})
			}
		}
		return nil
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return edges
}

// changeAtRandom deletes or replaces one of a few resources.
func (w *world) changeAtRandom(random *rand.Rand, withURLs bool) {
	pick := func(values ...string) string { return values[random.IntN(len(values))] }
	anyID := func() core.ID {
		return core.GroupID(pick("shop", "shop", "bank")).
			Resource(pick("Applications.Core/containers", "My.Types/things"), pick("a", "A", "b", "B", "c", "é", "É"))
	}
	s := stored{Resource: core.Resource{ID: anyID()}}
	if random.IntN(8) == 0 {
		w.remove(s.ID.Key())
		return
	}
	s.State = core.State(pick("Failed", "Updating", "", "Succeeded", "Succeeded", "Succeeded", "Succeeded", "Succeeded"))
	if random.IntN(2) == 0 {
		s.Application = testApplication
	}
	if withURLs && random.IntN(3) == 0 {
		s.Properties = fmt.Appendf(nil, `{"connections":{"url":{"source":"http://%s"}},"routes":[{"destination":"http://%s"}]}`,
			pick("a", "b", "c"), pick("a", "b", "c"))
	}
	if random.IntN(3) == 0 {
		s = s.with(core.Output{ID: core.KubernetesID(core.LocalCluster, "shop", "", "Secret", "s")}).with(core.Output{ID: anyID()})
	}
	for i := range random.IntN(3) {
		e := core.Edge{To: anyID(), Kind: core.EdgeKind(pick(string(core.EdgeConnection), string(core.EdgeReference))), Name: fmt.Sprint(i)}
		if random.IntN(20) == 0 {
			e.To = testApplication
		}
		s.edges = append(s.edges, e)
	}
	w.set(s)
}

var readerOfShop = rights{mayRead: func(id core.ID) bool { return id.Group() == "shop" }}

func TestGraphStreamEqualsTheGraphDrawnAgainFromWhatItsViewerMayRead(t *testing.T) {
	healths := map[string]int{}
	for seed := range uint64(24) {
		// With a limit of four nodes, most resources are placeholders. Those have no edges to URLs in the topology.
		root, r, maxNodes := []core.ID{testApplication, localPlane}[seed%2], []rights{{plane: true}, readerOfShop}[seed/2%2], 4*int(seed/20)
		w, random := newWorld(t, root, r, maxNodes), rand.New(rand.NewPCG(seed, 0))
		for step := range 100 {
			for range 1 + random.IntN(3) {
				w.changeAtRandom(random, maxNodes == 0)
			}
			sent, want := w.follow(), w.draw()
			if got := w.replica.Nodes(); !reflect.DeepEqual(want, got) {
				t.Fatalf("seed %d, step %d (-drawn +followed):\n%s", seed, step, cmp.Diff(want, got))
			}
			if changed, removed := w.replica.Changes(); len(changed)+len(removed) != sent {
				t.Fatalf("seed %d, step %d: the stream sent %d resources for the changes %v and the removals %v", seed, step, sent, changed, removed)
			}
			for _, n := range want {
				healths[n.Health]++
			}
		}
		for _, key := range slices.Collect(maps.Keys(w.resources)) {
			if key != testApplication.Key() {
				w.remove(key)
			}
		}
		w.follow()
		held := len(w.encoder.users) + len(w.hosts) + len(w.tracker.users) + len(w.tracker.members) + len(w.tracker.overall)
		if vertices := len(w.viewer.sub.selection.reach.vertices); held != 0 || vertices != 1 || len(w.nodes) != 1 {
			t.Errorf("seed %d: %d entries, %d vertices and %d nodes remain, want only the application", seed, held, vertices, len(w.nodes))
		}
	}
	if len(healths) != 5 {
		t.Errorf("the graphs had the healths %v, want all five", healths)
	}
}

func TestGraphThatIsTooLargeForTheModelGetsTheSameHealthFromItsStates(t *testing.T) {
	for seed := range uint64(100) {
		w, random := newWorld(t, testApplication, readerOfShop, 0), rand.New(rand.NewPCG(seed, 0))
		for range 12 {
			w.changeAtRandom(random, false)
		}
		g, hidden := w.read(), map[string]bool{}
		for _, n := range g.Nodes {
			hidden[n.ID] = !readerOfShop.mayRead(core.MustParseID(n.ID))
		}
		tracked, err := trackStored(g, w.root, hidden)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range w.draw() {
			got := want
			if setHealth(&got, tracked.healthOf(want.ID)); got.Health != want.Health {
				t.Errorf("seed %d: %s is %s (%s), want %s (%s)", seed, want.ID, got.Health, got.HealthReason, want.Health, want.HealthReason)
			}
		}
	}
}

func TestWorkForAChangeDoesNotGrowWithTheGraph(t *testing.T) {
	// Each resource uses the previous one, and a database outside the application that all share.
	allocations := func(size int) float64 {
		w := newWorld(t, testApplication, rights{plane: true}, 0)
		name := func(i int) string { return fmt.Sprintf("r%05d", i) }
		w.set(member("db", core.StateSucceeded).outside())
		for i := range size {
			w.set(member(name(i), core.StateSucceeded, thing(name(max(i-1, 0))), thing("db")))
		}
		w.follow()
		change := func(s stored) {
			if w.set(s); w.follow() != 1 {
				t.Fatalf("a change of %s among %d resources did not send only that resource", s.ID.Name(), size)
			}
		}
		return testing.AllocsPerRun(10, func() {
			change(member(name(5), core.StateUpdating, thing(name(2))))
			change(member(name(5), core.StateSucceeded, thing(name(4)), thing("db")))
			change(member("db", core.StateUpdating).outside())
			change(member("db", core.StateSucceeded).outside())
		})
	}
	if small, large := allocations(10), allocations(2000); large > small*1.1 {
		t.Errorf("changes take %.0f allocations among 2,000 resources, want about the %.0f among 10", large, small)
	}
}
