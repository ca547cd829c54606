//go:build integration && slow

package soak

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// streams are open topology and change streams.
type streams struct {
	views []*view
	stop  func()
}

// view is what a client knows from folding the events of one stream.
type view struct {
	name string
	user user
	// read returns what the view must equal, without using the stream.
	read func(user, context.Context) (facts, error)

	mu    sync.Mutex
	facts facts
}

// startStreams follows the topology and the changes at an address for each user, and reconnects as a dashboard does.
func (s *system) startStreams(t *testing.T, url string, users ...string) streams {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	all := streams{stop: func() { cancel(); running.Wait() }}
	t.Cleanup(all.stop)
	for _, name := range users {
		u := user{name: name, transport: s.Transports[name]}
		topology := &view{name: "the topology of " + u.name + " at " + url, user: u.at(url), read: user.readTopology, facts: facts{}}
		changes := &view{name: "the changes of " + u.name + " at " + url, user: u.at(url), read: user.readStates, facts: facts{}}
		all.views = append(all.views, topology, changes)
		running.Go(func() {
			for ctx.Err() == nil {
				_ = topology.user.watchTopology(ctx, topology.foldTopology)
				_ = core.Sleep(ctx, time.Second)
			}
		})
		running.Go(func() {
			_ = changes.user.Watch(ctx, func(c arm.Change) { changes.foldChange(ctx, c) }, client.WatchOptions{})
		})
	}
	return all
}

// watchTopology passes events to f until it returns false or the stream ends.
func (u user) watchTopology(ctx context.Context, f func(arm.TopologyEvent) bool) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.URL()+arm.TopologyPath, nil)
	if err != nil {
		return err
	}
	response, err := u.transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the topology stream was answered with %s", response.Status)
	}
	for lines := json.NewDecoder(response.Body); ; {
		var event arm.TopologyEvent
		if err := lines.Decode(&event); err != nil || !f(event) {
			return err
		}
	}
}

func (v *view) foldTopology(e arm.TopologyEvent) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if e.Reset {
		clear(v.facts)
	}
	for _, id := range e.Removed {
		delete(v.facts, strings.ToLower(id))
	}
	for _, node := range e.Nodes {
		node.Revision = "" // Only its changes have a meaning.
		v.facts[strings.ToLower(node.ID)] = fmt.Sprintf("%+v", node)
	}
	return true
}

// readTopology returns the first snapshot of a new stream.
func (u user) readTopology(ctx context.Context) (facts, error) {
	fresh := view{facts: facts{}}
	return fresh.facts, u.watchTopology(ctx, func(e arm.TopologyEvent) bool { return fresh.foldTopology(e) && !e.Synced })
}

// followedTypes are those whose states a view of the change stream has.
var followedTypes = []string{"Promises.Tests/things", "Applications.Core/containers"}

// foldChange reads the states again only when the stream asks for it.
func (v *view) foldChange(ctx context.Context, c arm.Change) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if c.Reset {
		v.facts, _ = despiteOutages(ctx, func() (facts, error) { return v.user.readStates(ctx) }) // The comparison shows a failure.
	}
	for _, followed := range followedTypes {
		switch id := strings.ToLower(c.ID); {
		case !strings.Contains(id, strings.ToLower(followed)):
		case c.Deleted:
			delete(v.facts, id)
		case c.State != "":
			v.facts[id] = c.State
		}
	}
}

func (u user) readStates(ctx context.Context) (facts, error) {
	states := facts{}
	for _, followed := range followedTypes {
		all, err := u.List(ctx, "/planes/radius/local/providers/"+followed, apiVersion)
		if err != nil {
			return states, err
		}
		for _, r := range all {
			states[strings.ToLower(r.ID)] = string(client.State(&r))
		}
	}
	return states, nil
}

// checkStreams compares each view with a fresh read from the newest replica.
func (s *system) checkStreams(t *testing.T, all ...streams) {
	replicas := s.Replicas()
	var checks sync.WaitGroup
	for _, group := range all {
		for _, v := range group.views {
			checks.Go(func() {
				if err := eventually(t.Context(), func() error { return v.compare(t.Context(), replicas[len(replicas)-1].URL) }); err != nil {
					t.Errorf("%s differs from a fresh read: %v", v.name, err)
				}
			})
		}
	}
	checks.Wait()
}

func (v *view) compare(ctx context.Context, url string) error {
	fresh, err := v.read(v.user.at(url), ctx)
	if err != nil {
		return err
	}
	v.mu.Lock()
	folded := maps.Clone(v.facts)
	v.mu.Unlock()
	return folded.equal(fresh)
}
