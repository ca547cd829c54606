package pause

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/fake"
	kubetesting "k8s.io/client-go/testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// world is a store and a cluster. Each call of New with its options simulates another process.
type world struct {
	*testing.T
	o       Options
	cluster *fake.FakeDynamicClient
	keyFile string
	// failures holds the errors with which the cluster answers, by verb.
	failures map[string]error
}

func newWorld(t *testing.T) *world {
	w := &world{T: t, keyFile: filepath.Join(t.TempDir(), "key"), failures: map[string]error{}}
	w.cluster = fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(),
		map[schema.GroupVersionResource]string{recipeResource: "RecipeList"})
	w.cluster.PrependReactor("*", "*", func(a kubetesting.Action) (bool, runtime.Object, error) {
		return w.failures[a.GetVerb()] != nil, nil, w.failures[a.GetVerb()]
	})
	w.newStore()
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) newStore() {
	feed := changefeed.New()
	db, err := sqlite.Open(w.Context(), filepath.Join(w.TempDir(), "db"), sqlite.Options{Listener: feed.Publish})
	w.must(err)
	w.useStore(db, feed)
}

func (w *world) useStore(db store.Store, feed *changefeed.Broker) {
	w.Cleanup(func() { _ = db.Close() })
	key, err := seal.LoadOrCreateKey(w.keyFile)
	w.must(err)
	sealer, err := seal.Open(w.Context(), db, key)
	w.must(err)

	w.o = Options{
		Store: db, Feed: feed, Sealer: sealer, Mark: "radial", Cluster: "local", Log: slog.New(slog.DiscardHandler), Now: time.Now,
		Connect: func(context.Context, string) (dynamic.Interface, error) { return w.cluster, nil },
	}
	w.put(core.Resource{ID: armhttp.LocalPlane})
}

func (w *world) put(r core.Resource) {
	_, err := w.o.Store.Accept(w.Context(), store.Write{Resource: r, Expect: "*", Now: time.Now()})
	w.must(err)
}

func (w *world) advance(times int) {
	for range times {
		_, err := New(w.o).sync(w.Context(), true)
		w.must(err)
	}
}

func (w *world) backUp() (restore func()) {
	row, _, err := w.o.Store.Get(w.Context(), New(w.o).table.ID(recordName))
	w.must(err)
	return func() { w.put(row) }
}

func (w *world) loseWrites() {
	w.advance(1)
	restore := w.backUp()
	w.advance(1)
	restore()
}

func (w *world) loseMark() {
	w.advance(2)
	w.must(w.cluster.Resource(markResource).Delete(w.Context(), "radial", metav1.DeleteOptions{}))
}

func (w *world) addRecipe(appliedHash string) {
	w.must(w.cluster.Tracker().Add(&unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "radapp.io/v1alpha3", "kind": "Recipe", "metadata": map[string]any{"namespace": "shop", "name": "db"},
		"status": map[string]any{"pairing": map[string]any{"appliedHash": appliedHash}},
	}}))
}

func (w *world) want(s *Service, reason string) arm.Pause {
	w.Helper()
	status, err := s.Status(w.Context())
	if err != nil || status.Reason != reason || status.Paused != (reason != "") {
		w.Fatalf("got %+v, %v; want the reason %q", status, err, reason)
	}
	return status
}

var errDown = errors.New("connection refused")

func TestOnlyAStoreThatLacksChangesPauses(t *testing.T) {
	for name, c := range map[string]struct {
		history func(*world)
		want    string
	}{
		"first start":                  {func(w *world) { w.addRecipe("") }, ""},
		"restart":                      {func(w *world) { w.advance(3) }, ""},
		"kill before the first mark":   {func(w *world) { w.failures["create"] = errDown; w.advance(2) }, ""},
		"kill between the two writes":  {func(w *world) { w.failures["update"] = errDown; w.advance(3) }, ""},
		"upgrade from 0.4.0":           {func(w *world) { w.addRecipe("1"); w.put(core.Resource{ID: core.GroupID("shop")}) }, ""},
		"upgrade that loses the store": {func(w *world) { w.addRecipe("1") }, arm.PauseOtherStore},
		"lost store":                   {func(w *world) { w.advance(1); w.newStore() }, arm.PauseOtherStore},
		"older store":                  {(*world).loseWrites, arm.PauseOlderStore},
		"older store with many writes": {func(w *world) { w.loseWrites(); w.advance(5) }, arm.PauseOlderStore},
		"writes during an outage":      {func(w *world) { w.loseWrites(); w.failures["get"] = errDown; w.advance(5) }, arm.PauseOlderStore},
		"rebuilt cluster":              {(*world).loseMark, ""},
		"rebuilt cluster with members": {func(w *world) { w.put(core.Resource{ID: auth.ClusterID("east")}); w.loseMark() }, arm.PauseMarkMissing},
		"backup that lacks only a restart": {func(w *world) {
			w.advance(2)
			defer w.backUp()()
			w.want(New(w.o), "")
		}, ""},
		"return to the right store": {func(w *world) {
			w.advance(2)
			right := w.o
			w.newStore()
			w.advance(5)
			w.o = right
		}, ""},
		"return after another has resumed": {func(w *world) {
			w.advance(5)
			defer w.backUp()()
			w.loseWrites()
			w.advance(1)
			w.must(New(w.o).endPause(w.Context()))
			w.advance(1)
		}, arm.PauseOtherStore},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			c.history(w)
			clear(w.failures)
			s := New(w.o)
			if earlier, err := s.EarlierStore(t.Context()); err != nil || earlier != (c.want != "") {
				t.Errorf("EarlierStore returned %t, %v", earlier, err)
			}
			w.want(s, c.want)

			w.must(New(w.o).endPause(t.Context()))
			w.want(s, "")
			w.advance(2)
			w.want(New(w.o), "")
		})
	}
}

func TestReplicaThatAdvancesBetweenTheReadsPausesNothing(t *testing.T) {
	w := newWorld(t)
	w.advance(1)
	slow, overtakes := w.o, 1
	slow.Connect = func(context.Context, string) (dynamic.Interface, error) {
		w.advance(overtakes)
		overtakes = 0
		return w.cluster, nil
	}
	w.want(New(slow), "")
}

func TestMarkCostsOneReadAndOneWriteUnlessAnotherReplicaHasStoredIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.advance(1)
		go New(w.o).keepMarks(t.Context(), w.o.Feed.SubscribeFromNow())
		requestsAfter := func(change func()) (verbs []string) {
			time.Sleep(time.Minute)
			change()
			time.Sleep(time.Minute)
			for _, a := range w.cluster.Actions() {
				verbs = append(verbs, a.GetVerb())
			}
			return verbs
		}
		want := []string{"get", "update"}

		got := requestsAfter(func() {
			w.cluster.ClearActions()
			w.put(core.Resource{ID: core.GroupID("shop")})
		})
		if !slices.Equal(got, want) {
			t.Errorf("a write has caused the requests %v, want %v", got, want)
		}

		got = requestsAfter(func() {
			w.cluster.ClearActions()
			replica := New(w.o)
			stored, err := replica.readRecord(t.Context())
			w.must(err)
			stored.Summary.Mark.Generation++
			_, err = replica.table.Put(t.Context(), stored.Row, stored.Summary)
			w.must(err)
		})
		if !slices.Equal(got, want) {
			t.Errorf("a mark that another replica has only stored has caused the requests %v, want %v", got, want)
		}
	})
}

func TestUnreadableMarkPausesNothingAndIsReported(t *testing.T) {
	for _, failure := range []error{errDown, apierrors.NewForbidden(markResource.GroupResource(), "radial", errors.New("no role"))} {
		w := newWorld(t)
		w.loseWrites()
		w.failures["get"] = failure
		s := New(w.o)
		if w.want(s, "").MarkError == "" {
			t.Errorf("%v is not reported", failure)
		}

		clear(w.failures)
		s.syncUntilDone(t.Context(), true)
		w.want(s, arm.PauseOlderStore)
	}
}

func TestFailoverStopsTheLoopsOnlyIfItLosesWrites(t *testing.T) {
	w := newWorld(t)
	s, running := New(w.o), make(chan bool, 4)
	expect := func(want bool) {
		t.Helper()
		wait.Until(t, "the loop starts or stops", func() bool { return len(running) > 0 })
		if got := <-running; got != want {
			t.Fatalf("the loop reports %t, want %t", got, want)
		}
	}
	go s.RunUnlessPaused(t.Context(), func(ctx context.Context) {
		running <- true
		<-ctx.Done()
		running <- false
	})
	expect(true)
	w.o.Feed.Reset()
	w.want(s, "")

	w.loseWrites()
	w.o.Feed.Reset()
	w.want(s, arm.PauseOlderStore)
	expect(false)
	w.must(s.endPause(t.Context()))
	expect(true)
}
