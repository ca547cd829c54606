package armtest

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"
)

// Fault is an injected response.
type Fault struct {
	// ID, Type and Method, if set, limit the fault to one resource, one resource type and one HTTP method.
	ID, Type, Method string
	// Status is the HTTP status. It defaults to 200.
	Status int
	// Code and Message form an ARM error. Body, if set, is sent instead.
	Code, Message string
	Body          string
	// RetryAfter is the Retry-After header, in seconds.
	RetryAfter string
	// Skip is the number of matching requests that succeed first.
	Skip int
	// Times is the number of requests that fail. Zero means all.
	Times int
	// Applied makes the request take effect, so that only its response is lost.
	Applied bool
	// Drop closes the connection instead of responding.
	Drop bool
}

// These are invalid credential responses for use in [Fault].Body.
const (
	EmptyList = `{"kubeconfigs":[]}`
	BadBase64 = `{"kubeconfigs":[{"name":"clusterAdmin","value":"!!! not base64 !!!"}]}`
)

// trouble holds what a test has arranged to go wrong. Its maps are keyed by lowercase IDs and types.
type trouble struct {
	faults        []*Fault
	before, after func(Call)
	doomed        map[string]object
	held          map[string]bool
	takenNames    map[string]bool
	quotas        map[string]int
	// writing counts the writes under way below a parent whose children must be written one at a time.
	writing map[string]int
	// The throttle is a bucket of writes that gains one in each period.
	burst, left int
	period      time.Duration
	refilled    time.Time
}

func newTrouble() trouble {
	return trouble{
		doomed: map[string]object{}, held: map[string]bool{}, takenNames: map[string]bool{}, quotas: map[string]int{}, writing: map[string]int{},
	}
}

// Fail injects a fault into subsequent requests.
func (s *Server) Fail(f Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = append(s.faults, &f)
}

// FailOperation makes the writes and deletions of a resource start a long operation that fails. A failed write leaves
// the resource in the state Failed, even a new one, and a failed deletion leaves it too.
func (s *Server) FailOperation(id, code, message string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.doomed[strings.ToLower(id)] = object{"code": code, "message": message}
}

// Hold makes the writes and deletions of a resource start a long operation that does not end before release is called.
func (s *Server) Hold(id string) (release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held[strings.ToLower(id)] = true
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.held, strings.ToLower(id))
	}
}

// TakeName gives a globally unique name to another tenant of the cloud.
func (s *Server) TakeName(resourceType, name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.takenNames[strings.ToLower(resourceType+"/"+name)] = true
}

// SetQuota limits the number of resources of a type in each subscription.
func (s *Server) SetQuota(resourceType string, limit int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.quotas[strings.ToLower(resourceType)] = limit
}

// Throttle accepts a burst of writes and then one in each period. It answers the others with 429.
func (s *Server) Throttle(burst int, period time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.burst, s.left, s.period, s.refilled = burst, burst, period, time.Now()
}

// Before sets a function that runs before each request to ARM takes effect. It may block and may call the server's methods.
func (s *Server) Before(hook func(Call)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.before = hook
}

// After is like [Server.Before], but runs between a request's effect and its response.
func (s *Server) After(hook func(Call)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.after = hook
}

// Heal removes all faults, failing and held operations, taken names, quotas, throttling and hooks.
func (s *Server) Heal() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	writing := s.writing
	s.trouble = newTrouble()
	s.writing = writing
}

// takeFault returns the fault that applies to a request, or nil.
func (t *trouble) takeFault(q request) *Fault {
	for i, f := range t.faults {
		if f.ID != "" && !strings.EqualFold(f.ID, q.id) || f.Type != "" && !q.is(f.Type) || f.Method != "" && f.Method != q.method {
			continue
		}
		if f.Skip > 0 {
			f.Skip--
			continue
		}
		if f.Times == 1 {
			t.faults = slices.Delete(t.faults, i, i+1)
		} else if f.Times > 1 {
			f.Times--
		}
		return f
	}
	return nil
}

func (f *Fault) reply() reply {
	r := failure(cmp.Or(f.Status, http.StatusOK), f.Code, "%s", f.Message)
	if f.Body != "" {
		r.body = f.Body
	}
	if f.RetryAfter != "" {
		r.header = map[string]string{"Retry-After": f.RetryAfter}
	}
	r.drop = f.Drop
	return r
}

func (t *trouble) checkThrottle(q request) reply {
	if t.period == 0 || !isWrite(q.method) {
		return reply{}
	}
	gained := time.Since(t.refilled) / t.period
	t.left, t.refilled = min(t.burst, t.left+int(gained)), t.refilled.Add(gained*t.period)
	if t.left > 0 {
		t.left--
		return reply{}
	}
	r := failure(http.StatusTooManyRequests, "SubscriptionRequestsThrottled", "The subscription has exceeded its limit of write requests.")
	r.header = retryAfter(t.period)
	return r
}
