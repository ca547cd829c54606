package quota

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/tenant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/share"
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

const (
	// callersPerProcess is how many callers could reach their limits at once if no share had to stay free.
	callersPerProcess = 32
	// A page stays in memory until its client has read it. Each caller is therefore served listsPerCaller lists at a time, and
	// further ones wait for up to listWait.
	listsPerCaller, maxLists = 8, 128
	listWait                 = 10 * time.Second
)

// Requests limits the number of requests that each authenticated caller has in progress, and divides those of the process
// among the callers.
type Requests struct {
	limit int
	lists *share.Pool
	// classes holds the pools by the name of their class. It is empty if there is no limit.
	classes map[string]*share.Pool
}

// NewRequests allows each caller limit ordinary requests at a time, and requests
// of the other classes in proportion. A limit of 0 allows any number.
func NewRequests(limit int) *Requests {
	q := &Requests{limit: limit, lists: share.NewPool("lists", maxLists).AtMost(listsPerCaller), classes: map[string]*share.Pool{}}
	for _, class := range []Class{ordinary, LongPolls, Streams, Submissions, Evaluations} {
		if n := q.limitOf(class); limit != unlimited {
			q.classes[class.name] = share.NewPool(class.name, callersPerProcess*n).AtMost(n)
		}
	}
	return q
}

func (q *Requests) limitOf(class Class) int { return max(1, class.limit*q.limit/DefaultRequests) }

// Serve calls the handler of a request's route, or returns a TooManyRequests
// error if the caller has reached its limit.
func (q *Requests) Serve(class Class, h armhttp.Handler, w http.ResponseWriter, r *armhttp.Request) error {
	if class.name == "" || class.applies != nil && !class.applies(r) {
		class = ordinary
	}
	ctx := r.Context()
	caller := tenant.Of(ctx, core.Namespace{})
	if pool := q.classes[class.name]; pool != nil && caller != tenant.Anonymous {
		if !pool.TryAcquire(caller) {
			return core.Errorf(core.CodeTooManyRequests, "%s has too many %s in progress (the limit is %d): "+
				"try again when one has finished, or ask an administrator to raise --max-requests-per-caller",
				caller, class.name, min(q.limitOf(class), max(pool.Held(caller), 1)))
		}
		defer pool.Release(caller)
		budget.From(ctx).Assign(caller)
	}
	if class.list {
		if err := q.lists.AcquireWithin(ctx, caller, listWait); err != nil {
			return err
		}
		defer q.lists.Release(caller)
	}
	return h(w, r)
}
