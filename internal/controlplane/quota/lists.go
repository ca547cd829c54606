package quota

import (
	"net/http"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/tenant"
	"github.com/radial-project/radial/internal/core"
)

// A page stays in memory until its client has read it. Each caller is therefore
// served listsPerCaller lists at a time, and further ones wait for up to listWait.
const (
	listsPerCaller = 8
	listWait       = 10 * time.Second
)

// listQueues limits the list requests in progress. The zero value is ready for use.
type listQueues struct {
	mu      sync.Mutex
	callers map[string]*listQueue
}

type listQueue struct {
	slots    chan struct{}
	requests int // running and waiting
}

// limit returns a handler that calls h when the caller has a free slot.
func (l *listQueues) limit(h armhttp.Handler) armhttp.Handler {
	return func(w http.ResponseWriter, r *armhttp.Request) error {
		caller := tenant.Of(r.Context(), core.Namespace{})
		slots := l.count(caller, +1)
		defer l.count(caller, -1)
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
			return h(w, r)
		case <-r.Context().Done():
			return r.Context().Err()
		case <-time.After(listWait):
			return core.Errorf(core.CodeTooManyRequests, "%s has %d lists in progress: read their responses, then try again", caller, listsPerCaller)
		}
	}
}

// count changes the number of a caller's requests and returns the caller's slots.
func (l *listQueues) count(caller string, delta int) chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.callers == nil {
		l.callers = map[string]*listQueue{}
	}
	q := l.callers[caller]
	if q == nil {
		q = &listQueue{slots: make(chan struct{}, listsPerCaller)}
		l.callers[caller] = q
	}
	if q.requests += delta; q.requests == 0 {
		delete(l.callers, caller)
	}
	return q.slots
}
