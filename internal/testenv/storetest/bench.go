package storetest

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Bench benchmarks a store. It measures asynchronous PUTs (Accept, Lease and End, each a durable commit) from
// concurrent clients that act as their own workers, and reads from 100,000 rows. commits, if not nil, returns
// the number of commits so far, which is used to report calls per commit.
func Bench(b *testing.B, open func(b *testing.B) store.Store, commits func() int64) {
	for _, clients := range []int{1, 8, 16} {
		b.Run(fmt.Sprintf("write/clients=%d", clients), func(b *testing.B) { benchWrite(b, open(b), clients, 0, commits) })
	}
	b.Run("write with 100000 rows/clients=1", func(b *testing.B) { benchWrite(b, open(b), 1, 100_000, commits) })
	b.Run("lease of 10000", func(b *testing.B) { benchLease(b, open(b)) })
	benchRead(b, open)
}

func benchRead(b *testing.B, open func(b *testing.B) store.Store) {
	ctx := context.Background()
	var s store.Store
	id := core.GroupID("bench").Resource(typeExt, "R5000")
	for _, one := range []struct {
		name string
		read func() error
	}{
		{"get", func() error {
			_, _, err := s.Get(ctx, id)
			return err
		}},
		{"page of 100", func() error {
			p, err := s.List(ctx, store.Query{Scope: core.GroupID("bench"), Type: typeExt, Limit: 100, After: id.Key()})
			if err == nil && len(p.Resources) != 100 {
				err = fmt.Errorf("got a page of %d resources, want 100", len(p.Resources))
			}
			return err
		}},
		{"dependents", func() error {
			d, err := s.Dependents(ctx, store.DependentsQuery{Of: core.GroupID("bench"), Limit: 10})
			if err == nil && d.Count != 100_000 {
				err = fmt.Errorf("got %d dependents, want 100000", d.Count)
			}
			return err
		}},
	} {
		b.Run("read/"+one.name, func(b *testing.B) {
			if s == nil {
				s = open(b)
				fillBench(b, s, 100_000)
			}
			for b.Loop() {
				if err := one.read(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func benchScopes(b *testing.B, s store.Store) {
	for _, id := range []core.ID{planeID, core.GroupID("bench")} {
		_, err := s.Accept(context.Background(), store.Write{Resource: newResource(id, core.StateSucceeded), Expect: "*", Now: time.Now()})
		if err != nil {
			b.Fatal(err)
		}
	}
}

// benchResource returns a resource of typical size.
func benchResource(name string) core.Resource {
	r := newResource(core.GroupID("bench").Resource(typeExt, name), core.StateAccepted)
	r.Properties = []byte(`{"environment":"/planes/radius/local/resourceGroups/default` +
		`/providers/Applications.Core/environments/default","host":"a"}`)
	return r
}

func benchPut(name string) store.Write {
	r, now := benchResource(name), time.Now()
	return store.Write{Resource: r, Now: now,
		Operation: &core.Operation{
			ID: uuid.NewString(), ResourceID: r.ID, Verb: core.VerbPut, State: core.StateAccepted, Group: "bench", Created: now,
		}}
}

// fillBench writes rows from many concurrent clients, so that they share commits.
func fillBench(b *testing.B, s store.Store, rows int) {
	benchScopes(b, s)
	const clients = 64
	inParallel(b, clients, func(c int) error {
		for i := c; i < rows; i += clients {
			if _, err := s.Accept(context.Background(), store.Write{Resource: benchResource(fmt.Sprintf("r%d", i)), Now: time.Now()}); err != nil {
				return err
			}
		}
		return nil
	})
}

// inParallel runs f for each client and fails the benchmark on an error.
func inParallel(b *testing.B, clients int, f func(client int) error) {
	errs := make(chan error, clients)
	for c := range clients {
		go func() { errs <- f(c) }()
	}
	for range clients {
		if err := <-errs; err != nil {
			b.Fatal(err)
		}
	}
}

func benchWrite(b *testing.B, s store.Store, clients, rows int, commits func() int64) {
	ctx := context.Background()
	fillBench(b, s, rows)
	var n atomic.Int64
	write := func() error {
		if _, err := s.Accept(ctx, benchPut(fmt.Sprintf("new%d", n.Add(1)))); err != nil {
			return err
		}
		now := time.Now()
		got, err := s.Lease(ctx, store.Lease{Worker: "bench", Max: 1, Now: now, Until: now.Add(time.Minute)})
		if err != nil {
			return err
		}
		for _, l := range got {
			err := s.End(ctx, store.Ending{Operation: l.Operation.ID, Fence: l.Operation.Fence, State: core.StateSucceeded, Now: time.Now()})
			if err != nil {
				return err
			}
		}
		return nil
	}
	latencies := make([]time.Duration, b.N)
	var next atomic.Int64
	var before int64
	if commits != nil {
		before = commits()
	}
	b.ResetTimer()
	start := time.Now()
	inParallel(b, clients, func(int) error {
		for i := next.Add(1) - 1; i < int64(b.N); i = next.Add(1) - 1 {
			began := time.Now()
			if err := write(); err != nil {
				return err
			}
			latencies[i] = time.Since(began)
		}
		return nil
	})
	b.ReportMetric(float64(b.N)/time.Since(start).Seconds(), "writes/s")
	slices.Sort(latencies)
	b.ReportMetric(float64(latencies[b.N/2].Microseconds()), "p50-µs")
	b.ReportMetric(float64(latencies[b.N*99/100].Microseconds()), "p99-µs")
	if commits != nil {
		b.ReportMetric(float64(3*b.N)/float64(max(commits()-before, 1)), "calls/commit")
	}
}

// benchLease measures leasing one operation from a long queue with many groups.
func benchLease(b *testing.B, s store.Store) {
	ctx := context.Background()
	benchScopes(b, s)
	inParallel(b, 64, func(c int) error {
		for i := range 160 {
			w := benchPut(fmt.Sprintf("w%d-%d", c, i))
			w.Operation.Group = fmt.Sprint("group", i)
			if _, err := s.Accept(ctx, w); err != nil {
				return err
			}
		}
		return nil
	})
	n := 0
	for b.Loop() {
		now := time.Now()
		got, err := s.Lease(ctx, store.Lease{Worker: "bench", Max: 1, Now: now, Until: now.Add(-time.Minute)}) // The lease expires immediately.
		if err != nil {
			b.Fatal(err)
		}
		n += len(got)
	}
	if n < b.N {
		b.Fatalf("leased %d operations, want %d", n, b.N)
	}
}
