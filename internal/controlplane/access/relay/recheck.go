package relay

// This file answers the requests with which a watch checks again for a missing kind or permission. Many clusters lack one for good, and
// each request would be a call. So the server remembers the response, and the agent reports when it changes.

import (
	"context"
	"io"
	"net/http"
	"regexp"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/platform/multiplex"
)

const (
	// maxKnownBytes limits the body of a known response.
	maxKnownBytes = 32 << 10
	// knownLifetime is how long a known response outlives its last use. One that has changed is not replaced sooner, which limits the
	// rounds for a response that changes all the time.
	knownLifetime = 2 * time.Minute
)

// discoveryPath matches the discovery documents of a group and of its versions.
var discoveryPath = regexp.MustCompile(`^/(api/[^/]+|apis/[^/]+(/[^/]+)?)$`)

// request identifies a GET request.
type request struct{ uri, accept string }

// knownResponse is valid as long as the agent has its watch and reports nothing about it.
type knownResponse struct {
	answer arm.CallAnswer
	watch  *stream
	expiry *time.Timer
}

// recheck returns the known response to a GET request, or else the cluster's. Only refused watches and discovery documents become
// known, so objects always come from the cluster.
func (t *transport) recheck(r *http.Request, call arm.Call) (*http.Response, error) {
	s, key := t.Watches.sessionOf(t.cluster), request{call.URI, call.Accept}
	if answer, ok := s.useKnown(key); ok {
		return newResponse(r, answer), nil
	}
	response, err := t.forward(r, call)
	if err != nil {
		return nil, err
	}
	if !mayBecomeKnown(r, response.StatusCode) {
		return response, nil
	}

	defer response.Body.Close()
	answer := arm.CallAnswer{Status: response.StatusCode, ContentType: response.Header.Get("Content-Type")}
	if answer.Body, err = io.ReadAll(io.LimitReader(response.Body, arm.MaxCallBytes)); err != nil {
		return nil, err
	}
	if len(answer.Body) <= maxKnownBytes {
		s.remember(t, key, answer)
	}
	return newResponse(r, answer), nil
}

func mayBecomeKnown(r *http.Request, status int) bool {
	if isWatch(r) {
		return status == http.StatusForbidden
	}
	return discoveryPath.MatchString(r.URL.Path) && (status == http.StatusOK || status == http.StatusNotFound)
}

// useKnown returns the known response to a request, if it is still valid, and extends its life.
func (s *session) useKnown(key request) (arm.CallAnswer, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.known[key]
	if known == nil || !known.watch.sent || known.watch.isAnswered() {
		return arm.CallAnswer{}, false
	}
	known.expiry.Reset(knownLifetime)
	return known.answer, true
}

// remember makes a response known, and asks the agent to report its change. It does nothing if the request has an entry.
func (s *session) remember(t *transport, key request, answer arm.CallAnswer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.known[key] != nil {
		return
	}

	response := &multiplex.Response{Status: answer.Status}
	if answer.Status == http.StatusOK {
		response.Hash = multiplex.HashOf(answer.Body)
	}
	known := &knownResponse{answer: answer}
	known.watch = s.add(context.Background(), t, multiplex.Watch{URI: key.uri, Accept: key.accept, Known: response})
	known.expiry = time.AfterFunc(knownLifetime, func() { s.forget(key, known) })
	s.known[key] = known
}

// forget drops a known response and closes its watch.
func (s *session) forget(key request, known *knownResponse) {
	s.mu.Lock()
	if s.known[key] == known {
		delete(s.known, key)
	}
	s.mu.Unlock()
	_ = known.watch.Close() // It never fails.
}
