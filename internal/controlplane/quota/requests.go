package quota

import (
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/tenant"
	"github.com/radial-project/radial/internal/core"
)

// DefaultRequests is the default number of ordinary requests that one caller may have in progress in one
// process.
const DefaultRequests = 256

// Class is a kind of request with a limit of its own, so that a caller's long polls do not block its writes.
// Each endpoint declares its class. The zero Class is that of ordinary requests.
type Class struct {
	name string
	// limit applies with DefaultRequests, and scales with the configured number.
	limit int
	// list is true if the request also waits for one of the caller's list slots.
	list bool
	// applies, if set, selects the requests of the class. The others are ordinary.
	applies func(*armhttp.Request) bool
}

// The request classes.
var (
	ordinary    = Class{name: "requests", limit: DefaultRequests}
	Lists       = Class{name: ordinary.name, limit: ordinary.limit, list: true}
	LongPolls   = Class{name: "long polls", limit: 2048, applies: isLongPoll}
	Streams     = Class{name: "change streams", limit: 64}
	Submissions = Class{name: "submissions of deployments and stacks", limit: 32}
	Evaluations = Class{name: "validations and previews", limit: 8}
)

func isLongPoll(r *armhttp.Request) bool { return r.Method == http.MethodGet && r.Wait() > 0 }

// When restricts the class to some of an endpoint's requests.
func (c Class) When(applies func(*armhttp.Request) bool) Class {
	c.applies = applies
	return c
}

// ForActions restricts the class to requests whose path ends in one of the actions.
func (c Class) ForActions(actions ...string) Class {
	return c.When(func(r *armhttp.Request) bool {
		return slices.ContainsFunc(actions, func(action string) bool { return strings.EqualFold(action, r.Segments[len(r.Segments)-1]) })
	})
}

// Requests limits the number of requests that each authenticated caller has in progress.
type Requests struct {
	limit int
	lists listQueues

	mu     sync.Mutex
	active map[slot]int
}

type slot struct{ caller, class string }

// NewRequests allows each caller limit ordinary requests at a time, and requests
// of the other classes in proportion. A limit of 0 allows any number.
func NewRequests(limit int) *Requests {
	return &Requests{limit: limit, active: map[slot]int{}}
}

// Serve calls the handler of a request's route, or returns a TooManyRequests
// error if the caller has reached its limit.
func (q *Requests) Serve(class Class, h armhttp.Handler, w http.ResponseWriter, r *armhttp.Request) error {
	if class.name == "" || class.applies != nil && !class.applies(r) {
		class = ordinary
	}
	if class.list {
		h = q.lists.limit(h)
	}
	caller := tenant.Of(r.Context(), core.Namespace{})
	if q.limit == unlimited || caller == tenant.Anonymous {
		return h(w, r)
	}
	s := slot{caller, class.name}
	if err := q.acquire(s, max(1, class.limit*q.limit/DefaultRequests)); err != nil {
		return err
	}
	defer q.release(s)
	return h(w, r)
}

func (q *Requests) acquire(s slot, limit int) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.active[s] >= limit {
		return core.Errorf(core.CodeTooManyRequests, "%s has too many %s in progress (the limit is %d): "+
			"try again when one has finished, or ask an administrator to raise --max-requests-per-caller", s.caller, s.class, limit)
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
