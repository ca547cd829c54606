package armtest

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Style is the way in which a write or a deletion ends.
type Style int

const (
	// Immediate ends with the response.
	Immediate Style = iota
	// AsyncOperation sends the header Azure-AsyncOperation, whose URL returns a status.
	AsyncOperation
	// LocationHeader sends the header Location, whose URL returns 202 until it returns the result.
	LocationHeader
	// BothHeaders sends both headers.
	BothHeaders
	// ProvisioningState sends no header. The client reads the resource until its provisioningState is final.
	ProvisioningState
)

// operation is a long operation.
type operation struct {
	name, apiVersion       string
	resource               *resource
	style                  Style
	creates, deletes, done bool
	started, ends          time.Time
	// failure is the error with which the operation ends, or nil.
	failure object
}

// begin answers a write that is stored, or a deletion that is allowed, and starts its long operation if it has one.
func (s *Server) begin(q request, r *resource, style Style, status int, isNew bool) reply {
	t, deletes := s.typeOf(r.path), q.method == http.MethodDelete
	if style == Immediate && (s.doomed[r.key()] != nil || s.held[r.key()]) {
		style = AsyncOperation
	}
	switch {
	case style == Immediate && deletes:
		answer := reply{status: status}
		if t.Echo {
			answer = s.show(r, status)
		}
		s.remove(r.id)
		s.outlive(r)
		return answer
	case style == Immediate:
		answer := s.show(r, status)
		if isNew && t.SelfLocation {
			answer.header["Location"] = r.id
		}
		if t.Terse {
			answer.body = object{"properties": r.body["properties"]}
		}
		return answer
	case deletes:
		status = http.StatusAccepted
		t.setState(r.body, "Deleting")
	case isNew:
		t.setState(r.body, cmp.Or(t.Running, "Creating"))
	default:
		t.setState(r.body, cmp.Or(t.Updating, "Updating"))
	}
	now := time.Now().UTC()
	r.operation = &operation{
		name: newGUID(), apiVersion: q.query.Get("api-version"), resource: r, style: style, creates: isNew, deletes: deletes,
		started: now, ends: now.Add(s.timing.Operation), failure: s.doomed[r.key()],
	}
	if style == ProvisioningState {
		r.late = s.delays.Unfinished
	}
	s.operations[r.operation.name] = r.operation
	s.running = append(s.running, r.operation)
	return s.accepted(r.operation, status)
}

// accepted returns the response that points to a running operation.
func (s *Server) accepted(op *operation, status int) reply {
	answer := reply{status: status, header: retryAfter(s.timing.RetryAfter)}
	if status != http.StatusAccepted {
		answer.body = s.view(op.resource)
	}
	namespace, _, _ := strings.Cut(op.resource.resourceType, "/")
	address := func(kind string) string {
		return s.URL + op.resource.subscription + "/providers/" + namespace + "/locations/" + Location + "/" + kind + "/" + op.name +
			"?api-version=" + url.QueryEscape(op.apiVersion)
	}
	if op.style == AsyncOperation || op.style == BothHeaders {
		answer.header["Azure-AsyncOperation"] = address("operations")
	}
	if op.style == LocationHeader || op.style == BothHeaders {
		answer.header["Location"] = address("operationResults")
	}
	return answer
}

// settle ends the operations whose time has come.
func (s *Server) settle() {
	now := time.Now()
	s.running = slices.DeleteFunc(s.running, func(op *operation) bool {
		r := op.resource
		if now.Before(op.ends) || op.style == ProvisioningState && r.late > 0 || s.held[r.key()] {
			return false
		}
		op.done, r.operation = true, nil
		switch {
		case op.failure != nil:
			set(r.body, "properties.provisioningState", "Failed")
		case op.deletes && s.resources[r.key()] == r:
			s.remove(r.id)
		case s.typeOf(r.path).NoState:
			set(r.body, "properties.provisioningState", nil)
		default:
			set(r.body, "properties.provisioningState", cmp.Or(s.typeOf(r.path).Succeeded, "Succeeded"))
		}
		return true
	})
}

// checkActive counts a request for the operations of its resource and of the resource's parents. It refuses the request if a
// parent that is still being created serves no children yet.
func (s *Server) checkActive(q request) reply {
	for _, op := range s.running {
		r := op.resource
		if !within(q.id, r.id) {
			continue
		}
		spend(&r.late)
		if code := s.typeOf(r.path).Inactive; code != "" && op.creates && q.key() != r.key() && q.isChild() {
			return failure(http.StatusNotFound, code, "The namespace %s is not active, its current state is %s.", r.name,
				textAt(r.body, "properties.provisioningState"))
		}
	}
	return reply{}
}

func (s *Server) poll(op *operation, q request) reply {
	if strings.HasSuffix(q.resourceType, "/operationResults") {
		switch {
		case !op.done:
			return s.accepted(op, http.StatusAccepted)
		case op.failure != nil:
			return reply{status: http.StatusBadRequest, body: object{"error": op.failure}}
		case op.deletes:
			return reply{status: http.StatusOK}
		}
		return s.show(op.resource, http.StatusOK)
	}
	body := object{"name": op.name, "status": "InProgress", "startTime": op.started.Format(time.RFC3339Nano)}
	if !op.done {
		return reply{status: http.StatusOK, body: body, header: retryAfter(s.timing.RetryAfter)}
	}
	body["status"], body["endTime"] = "Succeeded", op.ends.Format(time.RFC3339Nano)
	if op.failure != nil {
		body["status"], body["error"] = "Failed", op.failure
	}
	return reply{status: http.StatusOK, body: body}
}
