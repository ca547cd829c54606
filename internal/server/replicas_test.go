package server_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/store"
)

// A client that sees a registration in a replica's change stream must find the type on that replica.
func TestRegistrationReachesEveryReplica(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	b := &api{Instance: startInstance(t, Options{ReplicaOf: a.Instance, NoWorkers: true}), t: t}
	for what, watched := range map[string]*api{"Same": a, "Another": b} {
		// Use a separate namespace, because changes from the previous iteration may still arrive.
		namespace := what + ".Things"
		provider := "/planes/radius/local/providers/System.Resources/resourceProviders/" + namespace
		lines, cancel := openStream(t, watched.URL+"/watch/changes")
		nextChange(t, lines, "the first line", func(c wire.Change) bool { return c.Reset })
		for _, registered := range []bool{true, false} {
			if registered {
				a.want(a.send("PUT", version(provider+"/manifest", ucp), manifestIn(namespace)), 200)
			} else {
				a.want(a.send("DELETE", version(provider, ucp), nil), 200)
			}
			nextChange(t, lines, "the change of the provider", func(c wire.Change) bool { return c.ID == provider })
			got := watched.send("GET", version(provider+"/resourceTypes/one", ucp), nil)
			if known := got.status == 200; known != registered {
				t.Errorf("%s process: registered is %v, but GET returned %d %s", what, registered, got.status, got.raw)
			}
		}
		cancel()
	}
}

// laggingManifests is a store that has no manifests while lags is set.
type laggingManifests struct {
	store.Store
	lags *atomic.Bool
}

func (s laggingManifests) Manifests(ctx context.Context, namespaces ...string) (map[string]json.RawMessage, error) {
	if s.lags.Load() {
		return nil, nil
	}
	return s.Store.Manifests(ctx, namespaces...)
}

// All changes of a stalled feed share a sequence number.
func TestRegistrationIsLoadedIfItsChangeRepeatsASequenceNumber(t *testing.T) {
	t.Parallel()
	var lags atomic.Bool
	a := start(t, Options{NoWorkers: true, Wrap: func(s store.Store) store.Store { return laggingManifests{s, &lags} }})
	lines, cancel := openStream(t, a.URL+"/watch/changes")
	defer cancel()
	nextChange(t, lines, "the first line", func(c wire.Change) bool { return c.Reset })
	provider := store.ProviderID("Late.Things")
	isProvider := func(c wire.Change) bool { return c.ID == provider.String() }
	lags.Store(true)
	if err := a.Store.PutManifest(t.Context(), provider.Name(), []byte(manifestIn(provider.Name())), nil); err != nil {
		t.Fatal(err)
	}
	nextChange(t, lines, "the first change", isProvider)
	lags.Store(false)
	a.Feed.Publish([]store.Change{{Kind: store.ChangeManifests, ID: provider, Seq: a.Feed.Seq()}})
	nextChange(t, lines, "the second change", isProvider)
	a.want(a.send("GET", version(provider.String()+"/resourceTypes/one", ucp), nil), 200)
}

// Two servers on one store edit the same namespace concurrently.
func TestConcurrentRegistrationsAreNotLost(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	b := &api{Instance: startInstance(t, Options{ReplicaOf: a.Instance, NoWorkers: true}), t: t}
	const provider = "/planes/radius/local/providers/System.Resources/resourceProviders/At.Once"
	const each = 8
	a.want(a.send("PUT", version(provider+"/manifest", ucp), manifestIn("At.Once")), 200)
	begin := make(chan struct{})
	var all sync.WaitGroup
	for n := range 2 * each {
		server := []*api{a, b}[n%2]
		all.Go(func() {
			<-begin
			got := server.send("PUT", version(fmt.Sprintf("%s/resourceTypes/t%d", provider, n), ucp), props(map[string]any{"description": "d"}))
			if got.status >= 300 {
				t.Errorf("type %d: got %d %s, want success", n, got.status, got.raw)
			}
		})
	}
	close(begin)
	all.Wait()
	got := a.want(a.send("GET", version(provider+"/manifest", ucp), nil), 200)
	stored, err := a.Store.Manifests(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for n := range 2 * each {
		if name := fmt.Sprintf(`"t%d":`, n); !strings.Contains(string(stored["At.Once"]), name) {
			t.Errorf("type %d was lost: the store has %s, the server returns %s", n, stored["At.Once"], got.raw)
		}
	}
}
