//go:build integration && slow

package fault

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/fault/plane"
)

// The number and size of the generated histories.
const (
	histories        = 200
	historiesSampled = 40
	historyClients   = 8
	historyRequests  = 14 // per client
	historyResources = 3
)

// call is a client's request for one resource. The verb "end" instead represents the completion of an
// operation, which happens between the start of its write and the moment a client observes it.
type call struct {
	id      int // the resource
	verb    string
	n       int // the value that a PUT writes
	ifMatch string
	ifNone  bool
	// key links an accepted write to the completion of its operation.
	key int64
}

// reply is the response to a call.
type reply struct {
	status int
	n      int
	tag    string
	state  string
}

// row is the state of a resource in the sequential model. Rows are compared with ==, so every field is part of
// the state.
type row struct {
	exists   bool
	n        int
	tag      string // the ETag, or "" until a client has seen it
	previous string // the previous ETag, from which an unseen one must differ
	written  string // the ETag returned by the last write, or "" after a DELETE
	live     int64
	deleting bool
}

// bind reports whether the row's ETag can be t, and returns the row with that ETag.
func (r row) bind(t string) (row, bool) {
	if r.tag != "" {
		return r, r.tag == t
	}
	r.tag = t
	return r, t != "" && t != r.previous
}

// step is the sequential model of one resource: at most one operation is active, the resource and its operation
// change atomically, and ETag preconditions are enforced.
func step(state, input, output any) (bool, any) {
	r, in, out := state.(row), input.(call), output.(reply)
	switch in.verb {
	case "end":
		if r.live != in.key {
			return false, r
		}
		if r.deleting {
			return true, row{}
		}
		return true, row{exists: true, n: r.n, previous: r.tag, written: r.written}
	case http.MethodGet:
		if !r.exists {
			return out.status == http.StatusNotFound, r
		}
		bound, ok := r.bind(out.tag)
		want := string(core.StateSucceeded)
		if r.deleting {
			want = string(core.StateDeleting)
		} else if r.live != 0 {
			want = string(core.StateAccepted)
		}
		return ok && out.status == http.StatusOK && out.n == r.n && out.state == want, bound
	}
	// For a write, check the request's preconditions first and then conflicts with an active operation.
	if in.verb == http.MethodDelete && !r.exists {
		return out.status == http.StatusNoContent, r
	}
	if in.ifNone && r.exists {
		return out.status == http.StatusPreconditionFailed, r
	}
	if in.ifMatch != "" && r.written != "" {
		if !store.SameWrite(strings.Trim(in.ifMatch, `"`), strings.Trim(r.written, `"`)) {
			return out.status == http.StatusPreconditionFailed, r
		}
	} else if in.ifMatch != "" {
		bound, may := r.bind(in.ifMatch)
		if out.status == http.StatusPreconditionFailed {
			return !r.exists || r.tag != in.ifMatch, r // An unseen ETag may have any value.
		}
		if !r.exists || !may {
			return false, r
		}
		r = bound
	}
	switch {
	case r.live != 0:
		return out.status == http.StatusConflict, r
	case in.verb == http.MethodDelete:
		return out.status == http.StatusAccepted, row{exists: true, n: r.n, previous: r.tag, live: in.key, deleting: true}
	default:
		return out.status == http.StatusCreated, row{exists: true, n: in.n, tag: out.tag, written: out.tag, live: in.key}
	}
}

var specification = porcupine.Model{
	Init: func() any { return row{} },
	Step: step,
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		parts := make([][]porcupine.Operation, historyResources)
		for _, o := range history {
			id := o.Input.(call).id
			parts[id] = append(parts[id], o)
		}
		return parts
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v → %+v", input, output) },
	DescribeState:     func(state any) string { return fmt.Sprintf("%+v", state) },
}

// recording collects the operations of a history.
type recording struct {
	start time.Time
	keys  atomic.Int64

	mu  sync.Mutex
	all []porcupine.Operation
}

func (r *recording) now() int64 { return time.Since(r.start).Nanoseconds() }

func (r *recording) add(client int, in call, start int64, out reply) {
	finished := r.now()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = append(r.all, porcupine.Operation{ClientId: client, Input: in, Call: start, Output: out, Return: finished})
}

// record runs concurrent clients against a few resources and returns the history once every operation has
// completed. Clients are assigned to endpoints round-robin.
func record(ctx context.Context, name string, rnd *rand.Rand, endpoints []*plane.Client) ([]porcupine.Operation, error) {
	r := &recording{start: time.Now()}
	var running sync.WaitGroup
	failures := make(chan error, historyClients*(historyRequests+1))
	for c := range historyClients {
		clientRand := rand.New(rand.NewPCG(rnd.Uint64(), rnd.Uint64()))
		running.Go(func() {
			if err := r.client(ctx, c, name, clientRand, endpoints[c%len(endpoints)], &running, failures); err != nil {
				failures <- err
			}
		})
	}
	running.Wait()
	close(failures)
	var err error
	for e := range failures {
		err = errors.Join(err, e)
	}
	return r.all, err
}

func (r *recording) client(
	ctx context.Context, c int, name string, rnd *rand.Rand, api *plane.Client, running *sync.WaitGroup, failures chan<- error,
) error {
	seen := make([]string, historyResources)
	for i := range historyRequests {
		in := call{id: rnd.IntN(historyResources), n: c*1000 + i}
		var header []string
		body := ""
		switch p := rnd.IntN(20); {
		case p < 6:
			in.verb = http.MethodGet
		case p < 15:
			in.verb, body = http.MethodPut, fmt.Sprintf(`{"properties":{"n":%d}}`, in.n)
		default:
			in.verb = http.MethodDelete
		}
		if in.verb != http.MethodGet {
			switch p := rnd.IntN(10); {
			case p < 4 && seen[in.id] != "":
				in.ifMatch = seen[in.id]
				header = []string{"If-Match", in.ifMatch}
			case p == 4 && in.verb == http.MethodPut:
				in.ifNone = true
				header = []string{"If-None-Match", "*"}
			}
		}
		in.key = r.keys.Add(1)
		path := fmt.Sprintf("%s%s-%d%s", plane.Inert, name, in.id, plane.Version)
		start := r.now()
		got, err := api.Send(ctx, in.verb, path, body, header...)
		if err != nil {
			return err
		}
		out := reply{status: got.Status, tag: got.Header.Get("ETag")}
		if n, ok := got.Body.Properties["n"].(float64); ok {
			out.n = int(n)
		}
		out.state, _ = got.Body.Properties["provisioningState"].(string)
		r.add(c, in, start, out)
		if out.tag != "" && got.Status < 300 {
			seen[in.id] = out.tag
		}
		link := got.Operation()
		if link == "" {
			continue
		}
		await := func() error {
			got, err := api.Await(ctx, link)
			if err != nil {
				return err
			}
			if got.Body.Status != string(core.StateSucceeded) {
				return fmt.Errorf("operation %s did not succeed: %s", link, got.Raw)
			}
			r.add(historyClients+int(in.key), call{id: in.id, verb: "end", key: in.key}, start, reply{})
			return nil
		}
		if rnd.IntN(2) == 0 {
			if err := await(); err != nil {
				return err
			}
			continue
		}
		running.Go(func() {
			if err := await(); err != nil {
				failures <- err
			}
		})
	}
	return nil
}

// describeViolation formats the partitions of a history that are not linearizable, one operation per line with
// its call and return times in microseconds.
func describeViolation(history []porcupine.Operation) string {
	one := specification
	one.Partition = nil
	var b strings.Builder
	for _, part := range specification.Partition(history) {
		if porcupine.CheckOperations(one, part) {
			continue
		}
		slices.SortFunc(part, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
		for _, o := range part {
			fmt.Fprintf(&b, "%8d %8d client %3d  %s\n", o.Call/1000, o.Return/1000, o.ClientId, specification.DescribeOperation(o.Input, o.Output))
		}
	}
	return b.String()
}

// startReplicas starts two control planes on one store, or one if the store cannot be shared. Each accesses the
// store through wrap.
func startReplicas(t *testing.T, k storeKind, wrap func(store.Store) store.Store) []*plane.Client {
	t.Helper()
	h := prepareStore(t, k.fresh(t), "", "")
	n := 1
	if k.replicas {
		n = 2
	}
	var endpoints []*plane.Client
	for range n {
		p, err := plane.Start(t.Context(), h.config, wrap)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Stop)
		endpoints = append(endpoints, plane.NewClient(p.URL))
	}
	return endpoints
}

// TestConcurrentRequestsAreLinearizable checks concurrent PUT, GET and DELETE requests, with and without
// If-Match and If-None-Match, against a sequential model.
func TestConcurrentRequestsAreLinearizable(t *testing.T) {
	t.Parallel()
	for _, k := range storeKinds() {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			rnd := fuzztest.Rand(t)
			endpoints := startReplicas(t, k, nil)
			n := historiesSampled
			if exhaustive() {
				n = histories
			}
			counts := map[int]int{}
			for i := range n {
				history, err := record(wait.Context(t), fmt.Sprintf("h%d", i), rnd, endpoints)
				if err != nil {
					t.Fatal(err)
				}
				if result := porcupine.CheckOperationsTimeout(specification, history, wait.Timeout); result != porcupine.Ok {
					t.Fatalf("history %d is not linearizable (%s):\n%s", i, result, describeViolation(history))
				}
				for _, o := range history {
					counts[o.Output.(reply).status]++
				}
			}
			// The histories are meaningful only if they include conflicts and failed preconditions.
			t.Logf("%d histories, responses by status (0 counts completions): %v", n, counts)
			for _, status := range []int{200, 201, 202, 204, 404, 409, 412} {
				if counts[status] == 0 {
					t.Errorf("no client ever saw a %d", status)
				}
			}
		})
	}
}

func TestLinearizabilityCheckDetectsFaultyStores(t *testing.T) {
	t.Parallel()
	for name, wrap := range map[string]func(store.Store) store.Store{
		"stale reads":  func(s store.Store) store.Store { return &staleStore{Store: s, rows: map[string]core.Resource{}} },
		"lost updates": func(s store.Store) store.Store { return overwritingStore{s} },
	} {
		for _, k := range storeKinds() {
			t.Run(name+" "+k.name, func(t *testing.T) {
				t.Parallel()
				rnd := fuzztest.Rand(t)
				endpoints := startReplicas(t, k, wrap)
				for i := range histories {
					history, err := record(wait.Context(t), fmt.Sprintf("h%d", i), rnd, endpoints)
					if err != nil {
						t.Fatal(err)
					}
					if porcupine.CheckOperationsTimeout(specification, history, wait.Timeout) == porcupine.Illegal {
						t.Logf("detected in history %d", i)
						return
					}
				}
				t.Error("no history exposed the injected fault")
			})
		}
	}
}

// staleStore returns the result of the previous read on every third read.
type staleStore struct {
	store.Store
	mu   sync.Mutex
	n    int
	rows map[string]core.Resource
}

func (s *staleStore) Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	r, op, err := s.Store.Get(ctx, id)
	if err != nil {
		return r, op, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	before, ok := s.rows[id.Key()]
	s.rows[id.Key()] = r
	if s.n++; ok && s.n%3 == 0 {
		return before, op, nil
	}
	return r, op, nil
}

// overwritingStore commits a write even if the row has changed since it was read. It delays each write to make
// such changes likely.
type overwritingStore struct{ store.Store }

func (s overwritingStore) Accept(ctx context.Context, w store.Write) (core.Resource, error) {
	w.Expect = "*"
	time.Sleep(2 * time.Millisecond)
	return s.Store.Accept(ctx, w)
}
