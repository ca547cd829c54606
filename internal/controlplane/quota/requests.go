package quota

import (
	"net/http"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/tenant"
	"github.com/radial-project/radial/internal/core"
)

// DefaultRequests is how many ordinary requests one caller may have in progress
// in one process, unless it is configured.
const DefaultRequests = 256

// class is a kind of request with a limit of its own, so that a caller's long
// polls do not block its writes.
type class struct {
	name string
	// limit applies with DefaultRequests, and scales with the configured number.
	limit int
}

var (
	ordinary    = class{"requests", DefaultRequests}
	longPolls   = class{"long polls", 2048}
	streams     = class{"change streams", 64}
	submissions = class{"submissions of deployments and stacks", 32}
	evaluations = class{"validations and what-if previews", 8}
)

// classOf classifies a request whose route has been found.
func classOf(r *armhttp.Request) class {
	route := strings.ToLower(r.Pattern)
	template := strings.Contains(route, "/microsoft.resources/deployment")
	pollable := strings.Contains(route, "/{operation}") && !template || strings.HasSuffix(route, "/{service}")
	switch action := strings.ToLower(r.Vars["action"]); {
	case strings.HasPrefix(route, "watch/"):
		return streams
	case template && r.Method == http.MethodPut:
		return submissions
	case template && (action == "validate" || action == "whatif"):
		return evaluations
	case pollable && r.Method == http.MethodGet && r.Wait() > 0:
		return longPolls
	}
	return ordinary
}

// Requests bounds the requests that each authenticated caller has in progress.
type Requests struct {
	limit int

	mu     sync.Mutex
	active map[slot]int
}

type slot struct {
	caller string
	class  class
}

// NewRequests allows each caller limit ordinary requests at a time, and requests
// of the other classes in proportion. A limit of 0 allows any number.
func NewRequests(limit int) *Requests {
	return &Requests{limit: limit, active: map[slot]int{}}
}

// Serve calls the handler of a request's route, or returns a TooManyRequests
// error if the caller has reached its limit.
func (q *Requests) Serve(h armhttp.Handler, w http.ResponseWriter, r *armhttp.Request) error {
	caller := tenant.Of(r.Context(), core.Owner{})
	if q.limit == unlimited || caller == tenant.Anonymous {
		return h(w, r)
	}
	s := slot{caller, classOf(r)}
	if err := q.acquire(s); err != nil {
		return err
	}
	defer q.release(s)
	return h(w, r)
}

func (q *Requests) acquire(s slot) error {
	limit := max(1, s.class.limit*q.limit/DefaultRequests)
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.active[s] >= limit {
		return core.Errorf(core.CodeTooManyRequests, "%s has too many %s in progress (the limit is %d): "+
			"try again when one has ended, or ask an administrator to raise --max-requests-per-caller", s.caller, s.class.name, limit)
	}
	q.active[s]++
	return nil
}

func (q *Requests) release(s slot) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.active[s]--; q.active[s] == 0 {
		delete(q.active, s)
	}
}
