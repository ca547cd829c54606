//go:build integration && slow

package fault

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/fault/plane"
)

// inFlight is the number of unfinished operations when the server is killed.
const inFlight = 1000

// startOperations starts n operations and returns their status paths.
func startOperations(t *testing.T, client *plane.Client, n int) ([]string, error) {
	links := make([]string, n)
	work := make(chan int)
	failed := make(chan error, 16)
	var running sync.WaitGroup
	for range cap(failed) {
		running.Go(func() {
			for i := range work {
				path := fmt.Sprintf("%sr%d%s", plane.Provisioned, i, plane.Version)
				r, err := client.Send(wait.Context(t), http.MethodPut, path, recipeBody(i, "round"))
				if err == nil && r.Operation() == "" {
					err = fmt.Errorf("PUT %d returned %d: %s", i, r.Status, r.Raw)
				}
				if err != nil {
					failed <- err
					return
				}
				links[i] = r.Operation()
			}
		})
	}
	for i := range n {
		select {
		case work <- i:
		case err := <-failed:
			close(work)
			return nil, err
		}
	}
	close(work)
	running.Wait()
	select {
	case err := <-failed:
		return nil, err
	default:
		return links, nil
	}
}

// TestInFlightOperationsSurviveKill kills a server that has 1,000 accepted operations, with one running on each
// worker. All must succeed after a restart or, on a shared store, on a replica that is already running.
func TestInFlightOperationsSurviveKill(t *testing.T) {
	t.Parallel()
	for _, k := range storeKinds() {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			h := prepareStore(t, k.fresh(t), "", "")
			h.config.Lease = time.Hour // Recovery must not wait for the leases to expire.
			first, client := launch(t, h.config)
			links, err := startOperations(t, client, inFlight)
			if err != nil {
				t.Fatal(err)
			}
			var next *plane.Process
			if k.replicas {
				next, client = launch(t, h.config)
			}
			first.Kill()
			if !k.replicas {
				next, client = launch(t, h.config)
			}
			if err := next.Open(); err != nil {
				t.Fatal(err)
			}
			for i, link := range links {
				got, err := client.Await(wait.Context(t), link)
				if err != nil || got.Body.Status != "Succeeded" {
					t.Fatalf("operation %d of %d: got %v %s, want Succeeded", i, len(links), err, got.Raw)
				}
			}
			next.Kill()
			inspect(t, h, func(s store.Store) {
				n, _, err := s.Pending(t.Context())
				if err != nil || n != 0 {
					t.Errorf("got %d pending operations, want 0 (%v)", n, err)
				}
				page, err := s.List(t.Context(), store.Query{Type: "Fault.Tests/made"})
				if err != nil || len(page.Resources) != inFlight {
					t.Errorf("got %d resources, want %d (%v)", len(page.Resources), inFlight, err)
				}
			})
		})
	}
}
