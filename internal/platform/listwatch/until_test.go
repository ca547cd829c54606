package listwatch

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
)

// response is the answer to one request: an error, the version that a read returns, or the events of a watch.
type response struct {
	err     error
	version string
	events  []watch.Event
	// open keeps a watch open after its events.
	open bool
}

// script answers requests in order, and records them.
type script struct {
	responses []response
	requests  []string
}

func (s *script) next(request string) response {
	s.requests = append(s.requests, request)
	if len(s.requests) > len(s.responses) {
		return response{err: errors.New("unexpected request")}
	}
	return s.responses[len(s.requests)-1]
}

func (s *script) Get(context.Context, string, metav1.GetOptions, ...string) (*unstructured.Unstructured, error) {
	r := s.next("get")
	return at(r.version), r.err
}

func (s *script) Watch(_ context.Context, options metav1.ListOptions) (watch.Interface, error) {
	r := s.next("watch from " + cmp.Or(options.ResourceVersion, "now"))
	events := make(chan watch.Event, len(r.events))
	for _, event := range r.events {
		events <- event
	}
	if !r.open {
		close(events)
	}
	return watch.NewProxyWatcher(events), r.err
}

// at returns an object with a resource version, or nil for "".
func at(version string) *unstructured.Unstructured {
	if version == "" {
		return nil
	}
	o := &unstructured.Unstructured{}
	o.SetResourceVersion(version)
	return o
}

func TestUntilSendsOnlyTheRequestsThatItNeeds(t *testing.T) {
	event := func(kind watch.EventType, version string) response {
		return response{events: []watch.Event{{Type: kind, Object: at(version)}}}
	}
	expired := response{open: true, events: []watch.Event{{Type: watch.Error, Object: &apierrors.NewResourceExpired("old").ErrStatus}}}
	missing := response{err: apierrors.NewNotFound(schema.GroupResource{}, "web")}
	refused, late := errors.New("refused"), errors.New("late")
	for name, c := range map[string]struct {
		// known and goal are resource versions, or "" for an object that does not exist.
		known, goal string
		responses   []response
		requests    []string
		err         error
	}{
		"already there": {known: "1", goal: "1"},
		"changed":       {"1", "2", []response{event(watch.Modified, "2")}, []string{"watch from 1"}, nil},
		"created":       {"", "2", []response{event(watch.Added, "2")}, []string{"watch from now"}, nil},
		"deleted":       {"1", "", []response{event(watch.Deleted, "2")}, []string{"watch from 1"}, nil},
		"a bookmark is no state": {
			"1", "2", []response{event(watch.Bookmark, "2"), {version: "2"}}, []string{"watch from 1", "get"}, nil,
		},
		"expired watch": {
			"1", "3", []response{expired, {version: "2"}, event(watch.Modified, "3")}, []string{"watch from 1", "get", "watch from 2"}, nil,
		},
		"deleted between watches": {"1", "", []response{{}, missing}, []string{"watch from 1", "get"}, nil},
		"refused watch":           {"1", "2", []response{{err: refused}}, []string{"watch from 1"}, refused},
		"refused read":            {"1", "2", []response{{}, {err: refused}}, []string{"watch from 1", "get"}, refused},
		"timeout":                 {"1", "2", []response{{open: true}}, []string{"watch from 1"}, late},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeoutCause(t.Context(), time.Hour, late)
				defer cancel()
				client := &script{responses: c.responses}
				err := Until(ctx, client, "web", at(c.known), func(o *unstructured.Unstructured) bool {
					return o == nil && c.goal == "" || o != nil && o.GetResourceVersion() == c.goal
				})
				if !errors.Is(err, c.err) || !slices.Equal(client.requests, c.requests) {
					t.Errorf("Until = %v after %q, want %v after %q", err, client.requests, c.err, c.requests)
				}
			})
		})
	}
}
