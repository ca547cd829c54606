package relay

import (
	"encoding/json"
	"io"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/multiplex"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// startWithHeartbeat returns a fixture whose short rounds last about a second, and whose cluster has just sent a heartbeat.
func startWithHeartbeat(t *testing.T) *fixture {
	f := startShared(t)
	f.lifetime = core.Backoff{Initial: 1500 * time.Millisecond, Max: time.Minute}
	f.heartbeat("first process", time.Now())
	return f
}

func (f *fixture) heartbeat(process string, at time.Time) {
	m := must(auth.ReadMember(f.t.Context(), f.Store, "east"))
	m.Session, m.LastSeen = process, &at
	row := core.Resource{ID: auth.ClusterID("east"), Properties: must(json.Marshal(m))}
	must(f.Store.Accept(f.t.Context(), store.Write{Resource: row, Expect: m.ETag}))
}

// awaitRound returns the call of a long or a short round once an agent has leased it.
func (f *fixture) awaitRound(long bool) (round store.Call) {
	f.t.Helper()
	wait.Until(f.t, "the agent leases a round", func() bool {
		calls := f.openCalls()
		if len(calls) != 1 {
			return false
		}
		round = calls[0]
		return round.Lease != "" && (time.Until(round.Expires) > multiplex.LongWait) == long
	})
	return round
}

func TestIdleWatchesKeepOneCallOpen(t *testing.T) {
	f := startWithHeartbeat(t)
	events := make(chan string, 1)
	f.startAgent(serveEvents(events))
	pods := f.openWatch("pods")
	first := f.awaitRound(true)

	time.Sleep(multiplex.Wait + time.Second)
	if later := f.awaitRound(true); later.ID != first.ID {
		t.Error("an idle session posted another call")
	}
	events <- event(2)
	f.wantEvent(pods, event(2))
}

func TestLongRoundEndsWhenAnotherProcessSendsTheHeartbeats(t *testing.T) {
	f := startWithHeartbeat(t)
	kill := f.startAgent(serveEvents(nil))
	pods := f.openWatch("pods")
	f.awaitRound(true)

	kill()
	f.heartbeat("second process", time.Now())
	f.startAgent(serveEvents(nil))
	_, _ = io.ReadAll(pods) // It returns at the end of the watch, or of the test's time.
	if len(f.Watches.sessionOf("east").lossTimes()) != 1 {
		t.Error("the watch did not end with its agent")
	}
}

func (s *session) lossTimes() []time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.losses
}

func TestRoundsAreShortWhileTheHeartbeatIsOverdue(t *testing.T) {
	f := startWithHeartbeat(t)
	events := make(chan string, 1)
	f.startAgent(serveEvents(events))
	pods := f.openWatch("pods")
	f.awaitRound(true)

	f.heartbeat("first process", time.Now().Add(-2*heartbeatOverdue))
	f.awaitRound(false)
	events <- event(2)
	f.wantEvent(pods, event(2))

	f.heartbeat("first process", time.Now())
	f.awaitRound(true)
}
