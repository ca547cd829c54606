package quota

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/tenant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/sqlite"
)

const testQuota = 100_000

var plane = core.MustParseID("/planes/radius/local")

func wantCode(t *testing.T, err error, want core.Code) {
	t.Helper()
	if core.CodeOf(err) != want {
		t.Fatalf("got %v, want code %q", err, want)
	}
}

// openStore returns an empty store with testQuota, and the context of a caller.
func openStore(t *testing.T) (*Store, context.Context) {
	t.Parallel()
	db, err := sqlite.Open(t.Context(), filepath.Join(t.TempDir(), "radial.db"), sqlite.Options{})
	wantCode(t, err, "")
	s := NewStore(t.Context(), db, testQuota, slog.New(slog.DiscardHandler), time.Now)
	t.Cleanup(func() { s.Stop(); db.Close() })
	s.meter.maxWait = time.Hour // No result depends on the load of the machine.
	_, err = s.Accept(t.Context(), store.Write{Resource: core.Resource{ID: plane}})
	wantCode(t, err, "")
	return s, tenant.WithCaller(t.Context(), "ann")
}

func resourceOfSize(name string, bytes int) core.Resource {
	return core.Resource{ID: plane.Resource("Test.Things/things", name), Properties: []byte(strconv.Quote(strings.Repeat("x", bytes)))}
}

func put(ctx context.Context, s *Store, r core.Resource) error {
	_, err := s.Accept(ctx, store.Write{Resource: r, Expect: "*"})
	return err
}

// startOperation accepts and leases an operation, and returns the value that completes it successfully.
func startOperation(ctx context.Context, t *testing.T, s *Store, name string) store.Ending {
	r, now := resourceOfSize(name, 0), time.Now()
	_, err := s.Accept(ctx, store.Write{Resource: r, Expect: "*", Operation: &core.Operation{
		ID: name, ResourceID: r.ID, Verb: core.VerbPut, State: core.StateAccepted, Group: "g", Tenant: tenant.Of(ctx, r.Owner.ClusterNamespace()),
	}})
	wantCode(t, err, "")
	leased, err := s.Lease(ctx, store.Lease{Worker: "w", Max: 1, Now: now, Until: now.Add(time.Hour)})
	wantCode(t, err, "")
	return store.Ending{Operation: name, Fence: leased[0].Operation.Fence, State: core.StateSucceeded, Now: now}
}

func TestReplacedAndDeletedBytesAreFreeAgain(t *testing.T) {
	s, ann := openStore(t)
	for i := range 5 {
		wantCode(t, put(ann, s, resourceOfSize("a", 60_000+i)), "")
	}
	wantCode(t, put(ann, s, resourceOfSize("b", 60_000)), core.CodeQuotaExceeded)
	_, err := s.AcceptDelete(ann, store.Delete{ID: resourceOfSize("a", 0).ID, Expect: "*"})
	wantCode(t, err, "")
	wantCode(t, put(ann, s, resourceOfSize("b", 60_000)), "")
}

func TestConcurrentWritesDoNotExceedTheQuota(t *testing.T) {
	s, ann := openStore(t)
	var writers sync.WaitGroup
	var accepted atomic.Int64
	for i := range 30 {
		writers.Go(func() {
			if put(ann, s, resourceOfSize(fmt.Sprint(i), 30_000)) == nil {
				accepted.Add(1)
			}
		})
	}
	writers.Wait()
	if n := accepted.Load(); n < 1 || n > 3 {
		t.Errorf("%d writes were accepted, want 1 to 3", n)
	}
}

func TestNamespacesOfOneControllerHaveSeparateQuotas(t *testing.T) {
	s, controller := openStore(t)
	owned := func(name, namespace string) core.Resource {
		r := resourceOfSize(name, 60_000)
		r.Owner = core.Owner{Cluster: "local", Namespace: namespace, UID: name}
		return r
	}
	wantCode(t, put(controller, s, owned("a", "shop")), "")
	wantCode(t, put(controller, s, owned("b", "shop")), core.CodeQuotaExceeded)
	wantCode(t, put(controller, s, owned("b", "blog")), "")
}

func TestFullTenantCannotTakeOverAnothersBytes(t *testing.T) {
	s, ann := openStore(t)
	bob := tenant.WithCaller(t.Context(), "bob")
	wantCode(t, put(ann, s, resourceOfSize("a", 60_000)), "")
	wantCode(t, put(bob, s, resourceOfSize("b", 60_000)), "")
	wantCode(t, put(ann, s, resourceOfSize("b", 59_999)), "")
	wantCode(t, put(bob, s, resourceOfSize("c", 60_000)), core.CodeQuotaExceeded)
}

func TestLargeResultBeyondTheQuotaFailsItsOperation(t *testing.T) {
	s, ann := openStore(t)
	endings := []store.Ending{startOperation(ann, t, s, "a"), startOperation(ann, t, s, "b"), startOperation(ann, t, s, "c")}
	for i, c := range []struct {
		bytes  int
		stored bool
	}{{118_000, true}, {50_000, false}, {4000, true}} {
		e := endings[i]
		result := resourceOfSize(e.Operation, c.bytes)
		e.Resource = &result
		wantCode(t, s.End(ann, e), "")
		r, _, err := s.Get(ann, result.ID)
		wantCode(t, err, "")
		if (r.State == core.StateSucceeded) != c.stored || (len(r.Properties) > c.bytes) != c.stored {
			t.Errorf("a result of %d bytes ended as %s with %d bytes stored, want stored = %t", c.bytes, r.State, len(r.Properties), c.stored)
		}
	}
}

func TestOldHistoryIsTrimmedPerTenant(t *testing.T) {
	s, ann := openStore(t)
	history := []struct {
		caller string
		age    time.Duration
		want   core.Code
	}{
		{"bob", time.Hour, ""}, {"ann", time.Hour, core.CodeNotFound}, {"ann", time.Hour, ""},
		{"eve", -time.Hour, ""}, {"eve", -time.Hour, ""}, // These are too recent to be deleted.
	}
	for i, h := range history {
		ctx := tenant.WithCaller(t.Context(), h.caller)
		e := startOperation(ctx, t, s, fmt.Sprint(i))
		wantCode(t, s.Append(ctx, e.Operation, e.Fence, []store.Message{{Text: strings.Repeat("x", 20_000)}}), "")
		e.Now = e.Now.Add(-h.age)
		wantCode(t, s.End(ctx, e), "")
	}
	wantCode(t, put(ann, s, resourceOfSize("a", 85_000)), core.CodeQuotaExceeded)
	wantCode(t, put(ann, s, resourceOfSize("a", 70_000)), "")
	for i, h := range history {
		_, err := s.Operation(ann, fmt.Sprint(i))
		wantCode(t, err, h.want)
	}
}

func TestNamespacesOfAMemberClusterShareAQuota(t *testing.T) {
	s, controller := openStore(t)
	write := func(cluster string, i int) error {
		r := resourceOfSize(cluster+strconv.Itoa(i), testQuota*9/10)
		r.Owner = core.Owner{Cluster: cluster, Namespace: "n" + strconv.Itoa(i), Kind: "Recipe", Name: "a", UID: "1"}
		return put(controller, s, r)
	}
	for i := range clusterFactor {
		wantCode(t, errors.Join(write("east", i), write(core.LocalCluster, i)), "")
	}
	if err := write("east", clusterFactor); !core.IsCode(err, core.CodeQuotaExceeded) || !strings.Contains(err.Error(), "cluster east uses") {
		t.Errorf("got %v, want the quota of the cluster exceeded", err)
	}
	wantCode(t, errors.Join(write("west", 0), write(core.LocalCluster, clusterFactor)), "")
}
