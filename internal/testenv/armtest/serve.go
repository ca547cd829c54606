package armtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// request is a parsed request to ARM.
type request struct {
	path
	method, url string
	query       url.Values
	header      http.Header
	raw         []byte
	// caller is nil if refusal says why the token is not accepted.
	caller  *application
	refusal reply
	// overlaps is true if the request began during a write that it must not run beside.
	overlaps bool
}

// reply is a response. The zero value means that a check has passed.
type reply struct {
	status int
	header map[string]string
	// body is sent as JSON, unless it is a string.
	body any
	drop bool
}

func (r reply) refuses() bool { return r.status != 0 }

func failure(status int, code, format string, args ...any) reply {
	return reply{status: status, body: object{"error": object{"code": code, "message": fmt.Sprintf(format, args...)}}}
}

func (r reply) encode() []byte {
	if r.body == nil {
		return nil
	}
	if text, ok := r.body.(string); ok {
		return []byte(text)
	}
	raw, _ := json.Marshal(r.body)
	return raw
}

func (r reply) write(w http.ResponseWriter, body []byte) {
	if r.drop {
		panic(http.ErrAbortHandler)
	}
	if len(body) > 0 {
		w.Header().Set("Content-Type", "application/json; charset=utf-8")
	}
	w.Header().Set("X-Ms-Request-Id", newGUID())
	w.Header().Set("X-Ms-Correlation-Request-Id", newGUID())
	for name, value := range r.header {
		w.Header().Set(name, value)
	}
	w.WriteHeader(r.status)
	_, _ = w.Write(body)
}

func retryAfter(d time.Duration) map[string]string {
	header := map[string]string{"Retry-After": strconv.Itoa(int(d / time.Second))}
	if d%time.Second != 0 {
		header["Retry-After-Ms"] = strconv.FormatInt(d.Milliseconds(), 10)
	}
	return header
}

// serialWrite is the shortest duration of a write that others must not overlap, so that concurrent ones do.
const serialWrite = 10 * time.Millisecond

// ServeHTTP implements [http.Handler].
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.Contains(r.URL.Path, "/oauth2/") || strings.HasSuffix(r.URL.Path, "/.well-known/openid-configuration") {
		answer := s.serveEntra(r)
		answer.write(w, answer.encode())
		return
	}
	if r.URL.Path == metadataPath {
		answer := s.metadata()
		answer.write(w, answer.encode())
		return
	}
	if strings.HasPrefix(r.URL.Path, vaultsPath) {
		answer := s.serveSecret(r)
		answer.write(w, answer.encode())
		return
	}
	q := request{path: parsePath(r.URL.Path), method: r.Method, url: r.URL.EscapedPath(), query: r.URL.Query(), header: r.Header}
	q.raw, _ = io.ReadAll(r.Body)
	call := Call{Method: r.Method, Path: r.URL.Path, APIVersion: q.query.Get("api-version"), Body: string(q.raw)}

	s.mu.Lock()
	if q.caller, q.refusal = s.authenticate(r.Header.Get("Authorization")); q.caller != nil {
		call.Client = q.caller.clientID
	}
	before, after, delay := s.before, s.after, s.timing.Latency
	serial, parent := isWrite(q.method) && s.typeOf(q.path).Overlap != "", strings.ToLower(q.parent)
	if serial {
		q.overlaps, delay = s.writing[parent] > 0, max(delay, serialWrite)
		s.writing[parent]++
	}
	s.mu.Unlock()
	if before != nil {
		before(call)
	}
	time.Sleep(delay)

	s.mu.Lock()
	if serial {
		s.writing[parent]--
	}
	s.settle()
	answer := s.respond(q)
	body := answer.encode()
	call.Status = answer.status
	s.calls = append(s.calls, call)
	s.mu.Unlock()
	if after != nil {
		after(call)
	}
	answer.write(w, body)
}

func (s *Server) respond(q request) reply {
	if q.caller == nil {
		return q.refusal
	}
	if q.query.Get("api-version") == "" {
		return failure(http.StatusBadRequest, "MissingApiVersionParameter", "The query parameter api-version is required.")
	}
	if f := s.takeFault(q); f != nil {
		if f.Applied {
			s.route(q)
		}
		return f.reply()
	}
	if r := s.checkThrottle(q); r.refuses() {
		return r
	}
	return s.route(q)
}

func (s *Server) route(q request) reply {
	if q.subscription != "" && s.find(q.subscription) == nil {
		return failure(http.StatusNotFound, "SubscriptionNotFound", "The subscription '%s' could not be found.", lastSegment(q.subscription))
	}
	if op := s.operations[q.name]; op != nil {
		return s.poll(op, q)
	}
	if r := s.describe(q); r.status != 0 {
		return r
	}
	for _, check := range []func(request) reply{s.checkRoles, s.checkScope, s.checkRegistration, s.checkActive, s.checkLocks} {
		if r := check(q); r.refuses() {
			return r
		}
	}
	switch {
	case q.overlaps:
		return failure(http.StatusConflict, s.typeOf(q.path).Overlap, "Another write below '%s' is in progress.", q.parent)
	case q.is(typeSubscription) && q.method == http.MethodPost && strings.EqualFold(q.rest, "register"):
		return s.register(q)
	case q.rest != "" && q.method == http.MethodPost:
		return s.act(q)
	case q.rest != "" && q.method == http.MethodGet:
		return s.list(q)
	case q.rest != "" || q.id == "":
	case q.is(typeAccessPolicies):
		return s.serveAccessPolicies(q)
	case q.is(typeTags):
		return s.serveTags(q)
	case q.method == http.MethodGet, q.method == http.MethodHead:
		return s.get(q)
	case q.method == http.MethodPut, q.method == http.MethodPatch:
		return s.put(q)
	case q.method == http.MethodDelete:
		return s.delete(q)
	}
	return methodNotAllowed(q)
}

func methodNotAllowed(q request) reply {
	return failure(http.StatusMethodNotAllowed, "MethodNotAllowed", "The method %s is not allowed here.", q.method)
}

// checkScope refuses a request whose group, parent or scope does not exist.
func (s *Server) checkScope(q request) reply {
	if q.group != "" && s.find(q.group) == nil && (!q.is(typeGroup) || q.rest != "" || q.method != http.MethodPut) {
		return failure(http.StatusNotFound, "ResourceGroupNotFound", "Resource group '%s' could not be found.", lastSegment(q.group))
	}
	if g := s.find(q.group); g != nil && g.deleting() && q.method == http.MethodPut {
		return failure(http.StatusConflict, "ResourceGroupBeingDeleted", "The resource group '%s' is being deleted.", g.name)
	}
	switch {
	case q.rest != "" && q.id != "" && s.find(q.id) == nil:
		return s.notFound(q.path)
	case q.parent == "" || s.find(q.parent) != nil:
		return reply{}
	case q.isChild():
		return failure(http.StatusNotFound, "ParentResourceNotFound", "The parent resource '%s' could not be found.", q.parent)
	}
	return s.notFound(parsePath(q.parent))
}

func (s *Server) notFound(p path) reply {
	return failure(http.StatusNotFound, cmp.Or(s.typeOf(p).NotFound, "ResourceNotFound"),
		"The Resource '%s/%s' under resource group '%s' was not found.", p.resourceType, p.name, lastSegment(p.group))
}
