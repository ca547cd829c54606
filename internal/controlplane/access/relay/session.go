package relay

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/multiplex"
	"github.com/radial-project/radial/internal/runtime/task"
)

const (
	// maxUnread limits the events that the clients of one session have not decoded yet. Beyond it, the slowest loses its watch.
	maxUnread = 2 * arm.MaxCallBytes
	// maxOpenBytes limits the requests of one round. Its last one may exceed the size.
	maxOpenBytes = 256 << 10
	// maxLosses is how often a session may be lost within lossWindow. More losses mean that several agents take turns.
	maxLosses  = 3
	lossWindow = time.Minute
)

// Watches makes all watches that a process has in one cluster share one call at a time. The zero value is ready for use.
type Watches struct{ sessions sync.Map }

func (w *Watches) sessionOf(cluster string) *session {
	s, ok := w.sessions.Load(cluster)
	if !ok {
		s, _ = w.sessions.LoadOrStore(cluster, &session{
			id: uuid.NewString(), maxUnread: maxUnread, streams: map[int64]*stream{}, known: map[request]*knownResponse{}, cancel: func() {},
		})
	}
	return s.(*session)
}

// session is the server's side of the watches that a cluster's agent keeps open. While it has any watch, it sends one call after another to
// the agent. Each such call is a round, and its answer is a report.
type session struct {
	id        string
	maxUnread int

	mu      sync.Mutex
	streams map[int64]*stream
	known   map[request]*knownResponse
	// closed holds the ids of the watches that the agent has yet to close, and unread is the sum of all backlogs.
	closed         []int64
	unread         int
	lastID, rounds int64
	running        bool
	// receipt is that of the last report.
	receipt string
	// cancel withdraws the current round, and waiting is true if that only waits for events.
	cancel  context.CancelFunc
	waiting bool
	// losses are the recent times at which the agent did not have the session.
	losses []time.Time
}

// open adds a watch to the session.
func (s *session) open(ctx context.Context, t *transport, call arm.Call) *stream {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.add(ctx, t, multiplex.Watch{URI: call.URI, Accept: call.Accept})
}

// add gives a watch its id, and has the next round open it. The caller holds the mutex.
func (s *session) add(ctx context.Context, t *transport, request multiplex.Watch) *stream {
	s.lastID++
	request.ID = s.lastID
	w := &stream{session: s, transport: t, ctx: ctx, request: request, answered: make(chan struct{}), changed: make(chan struct{}, 1)}
	// A round that opens watches is never withdrawn for another, so a series of new watches cannot hold back the events.
	if s.streams[s.lastID] = w; s.waiting {
		s.cancel()
	}
	if !s.running {
		s.running = true
		task.Go(func() error { s.run(t); return nil }, nil)
	}
	return w
}

// run sends rounds until no watch is left. It uses the cluster and the timeouts of the transport like.
func (s *session) run(like *transport) {
	for {
		ctx, round := s.nextRound()
		if ctx == nil {
			return
		}
		// The session outlives the run of any transport, so it shares neither its failure nor its cluster's fingerprint.
		t := &transport{Relay: like.Relay, cluster: like.cluster, timeout: like.timeout, lifetime: like.lifetime}
		t.lifetime.Initial += t.lifetime.Initial / 2 // A round waits before it is answered.
		var report multiplex.Report
		err := task.Catch(func() (err error) {
			report, err = t.exchange(ctx, round)
			return err
		})
		if err == nil || ctx.Err() == nil {
			s.endRound(round, report, err, t.timedOut.Load())
		}
	}
}

// nextRound returns a round and its context, which is nil if the session has stopped.
func (s *session) nextRound() (context.Context, multiplex.Round) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cancel()
	s.rounds++
	round := multiplex.Round{Session: s.id, Number: s.rounds, Receipt: s.receipt, Close: slices.Clone(s.closed)}
	s.running = false
	for _, w := range s.streams {
		if s.running = s.running || !w.ended; !w.ended && !w.sent {
			round.Open = append(round.Open, w.request)
		}
	}
	if !s.running { // The agent closes the remaining watches when the session expires or starts anew.
		s.receipt, s.closed = "", nil
		return nil, round
	}
	slices.SortFunc(round.Open, func(a, b multiplex.Watch) int { return cmp.Compare(a.ID, b.ID) })
	size := 0
	round.Open = slices.DeleteFunc(round.Open, func(w multiplex.Watch) bool {
		full := size >= maxOpenBytes
		size += len(w.URI) + len(w.Accept)
		return full
	})
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel, s.waiting = cancel, len(round.Open) == 0
	return ctx, round
}

// endRound passes the result of a round on to the streams.
func (s *session) endRound(round multiplex.Round, report multiplex.Report, err error, timedOut bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil && report.Receipt == "" {
		s.losses = append(slices.DeleteFunc(s.losses, func(at time.Time) bool { return time.Since(at) > lossWindow }), time.Now())
		if len(s.losses) > maxLosses {
			err = core.Errorf(core.CodeTarget, "cannot watch the cluster, because its controller keeps losing the watches: "+
				"check that radial-controller does not restart there, and that only one of its replicas is the leader")
		}
	}
	if s.receipt = report.Receipt; s.receipt == "" {
		for _, w := range s.streams {
			// A watch without a response is simply requested again from an agent that has lost the session.
			if w.sent = false; err != nil || w.isAnswered() {
				w.transport.timedOut.CompareAndSwap(false, timedOut)
				w.end(err)
			}
		}
		s.closed = nil
		return
	}
	s.closed = s.closed[len(round.Close):]
	for _, request := range round.Open {
		if w := s.streams[request.ID]; w != nil {
			w.sent = true
		}
	}
	for _, p := range report.Parts {
		if w := s.streams[p.ID]; w != nil && !w.ended {
			w.receive(p)
		}
	}
	for s.unread > s.maxUnread {
		slices.MaxFunc(slices.Collect(maps.Values(s.streams)), func(a, b *stream) int { return a.backlog() - b.backlog() }).discard()
	}
}
