package topology

import (
	"cmp"
	"context"
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kubewatch "k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/testenv/wait"
)

var configMaps = watchKey{cluster: "local", kind: "configmap", across: true}

// usedNamespaces returns a model with a ConfigMap in each of the namespaces n0, n1 and so on.
func usedNamespaces(t *testing.T, n int, created bool) (*model, func()) {
	m, publish := offlineModel(t, defaultMaxNodes)
	for i := range n {
		addResource(m, "user:bob", fmt.Sprint("n", i), created)
	}
	publish()
	return m, publish
}

func countWatches(m *model) (watchers, beyondLimit int) {
	for _, w := range m.watches {
		if w.stop != nil && !w.permanent {
			watchers++
		} else if !w.isActive() {
			beyondLimit++
		}
	}
	return watchers, beyondLimit
}

func TestWatchersDoNotGrowWithTheNamespaces(t *testing.T) {
	for name, c := range map[string]struct {
		namespaces            int
		listed, forbidden     bool
		watchers, beyondLimit int
	}{
		"a few namespaces":      {namespaces: minParts - 1, watchers: 2 * (minParts - 1)},
		"20 namespaces":         {namespaces: 20, watchers: 2},
		"2,000 namespaces":      {namespaces: 2000, watchers: 2},
		"a role for namespaces": {namespaces: 20, forbidden: true, watchers: 2 + 20},
		"listed ids":            {namespaces: maxListedWatches + 5, listed: true, watchers: maxListedWatches, beyondLimit: 5},
	} {
		m, publish := usedNamespaces(t, c.namespaces, !c.listed)
		if c.forbidden {
			m.refuse(m.watches[configMaps], forbidden)
			publish()
		}
		if watchers, beyondLimit := countWatches(m); watchers != c.watchers || beyondLimit != c.beyondLimit {
			t.Errorf("%s: got %d watchers and %d watches beyond the limit, want %d and %d",
				name, watchers, beyondLimit, c.watchers, c.beyondLimit)
		}
		for key := range m.records {
			m.setRecord(key, nil)
		}
		if publish(); len(m.watches) != len(ownerKinds) {
			t.Errorf("%s: %d watches are left without resources, want only those of the owners", name, len(m.watches))
		}
	}
}

func TestWatchAcrossTheClusterKeepsOnlyWhatIsInUse(t *testing.T) {
	m, _ := usedNamespaces(t, minParts, true)
	deployments := watchKey{cluster: "local", group: "apps", kind: "deployment", across: true}
	for _, s := range []watchKey{configMaps, deployments} {
		w, n := &watcher{model: m, watch: m.watches[s], watchKey: s}, 0
		l := newListing(w.watch, m.partsOf(w.watch))
		err := l.read(budget.Start(t.Context(), nil), pages{next: func() (string, string, bool) {
			n++
			return fmt.Sprint("n", n-1), "a", n < 50
		}})
		if m.replace(l); err != nil {
			t.Fatal(err)
		}
		for _, namespace := range []string{"n0", "foreign"} {
			u := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "ConfigMap"}}
			u.SetNamespace(namespace)
			u.SetName("b")
			w.report(t.Context(), u, false)
		}
	}
	adopted := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "apps/v1", "kind": "Deployment"}}
	adopted.SetNamespace("foreign")
	adopted.SetName("web")
	adopted.SetAnnotations(map[string]string{radapp.AnnotationEnabled: "true"})
	(&watcher{model: m, watch: m.watches[deployments], watchKey: deployments}).report(t.Context(), adopted, false)
	kept := 0
	for _, w := range m.watches {
		kept += len(w.objects)
	}
	if want := minParts + 2; kept != want || m.owner(deployments.in("foreign"), deployments.keyOf("foreign", "web")) == nil {
		t.Errorf("the watches hold %d objects, want %d: those of the namespaces in use, and the annotated Deployment", kept, want)
	}
}

func TestListAcrossTheClusterDoesNotWaitForThoseOfNamespaces(t *testing.T) {
	cluster := &clusterState{slots: make(chan struct{}), slotsAcross: make(chan struct{}, 1)}
	m, _ := offlineModel(t, 10)
	ctx, cancel := context.WithCancel(wait.Context(t))
	defer cancel()
	w := &watcher{model: m, watchKey: configMaps, cluster: cluster}
	if err := w.withSlot(ctx, func(*budget.Budget) error { return nil }); err != nil {
		t.Errorf("got %v while the namespaces have no free slot, want the list to run", err)
	}
}

// heldList is a cluster whose list of a namespace signals its beginning, and then returns what it receives.
type heldList struct {
	dynamic.NamespaceableResourceInterface
	items chan []unstructured.Unstructured
}

func (h heldList) Namespace(string) dynamic.ResourceInterface { return h }

func (h heldList) List(context.Context, metav1.ListOptions) (*unstructured.UnstructuredList, error) {
	h.items <- nil
	return &unstructured.UnstructuredList{Items: <-h.items}, nil
}

func TestChangesOvertakeTheListOfANewNamespace(t *testing.T) {
	m, publish := usedNamespaces(t, minParts, true)
	m.update(func() { m.replace(newListing(m.watches[configMaps], m.partsOf(m.watches[configMaps]))) })
	addResource(m, "user:bob", "new", true)
	publish()
	list, events := heldList{items: make(chan []unstructured.Unstructured)}, kubewatch.NewFake()
	defer events.Stop()
	w := &watcher{model: m, watch: m.watches[configMaps], watchKey: configMaps, cluster: m.watches[configMaps].cluster}
	w.client.all = list
	loop := w.loop(t.Context())
	loop.List = func(context.Context) (string, error) { return "1", nil }
	loop.Watch = func(context.Context, metav1.ListOptions) (kubewatch.Interface, error) { return events, nil }
	go func() { _ = loop.Run(t.Context()) }()
	configMap := func(namespace, name, version string) *unstructured.Unstructured {
		metadata := map[string]any{"namespace": namespace, "name": name, "resourceVersion": version}
		return &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}}
	}
	want := func(namespace, name, version string) {
		wait.Until(t, fmt.Sprintf("%s has the version %q", name, version), func() bool {
			m.mu.Lock()
			defer m.mu.Unlock()
			part := m.watches[configMaps.in(namespace)]
			return part.state == synced && cmp.Or(part.objects[configMaps.keyOf(namespace, name)], &object{}).version == version
		})
	}
	wait.Receive(t, "the list", list.items)
	events.Modify(configMap("new", "changed", "3"))
	events.Delete(configMap("new", "deleted", "4"))
	events.Add(configMap("n0", "other", "5"))
	want("n0", "other", "5")
	list.items <- []unstructured.Unstructured{
		*configMap("new", "changed", "2"), *configMap("new", "deleted", "2"), *configMap("new", "unchanged", "2"),
	}
	want("new", "changed", "3")
	want("new", "deleted", "")
	want("new", "unchanged", "2")
}
