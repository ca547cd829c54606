package member

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/multiplex"
)

const (
	// sessionLifetime is how long a session outlives its last round, as when its server has been killed.
	sessionLifetime = 45 * time.Second
	// openWait is how long a round that opens watches waits for their responses. The later ones end the next round.
	openWait = 20 * time.Millisecond
	// reportInterval is the least time between two reports of events, which bounds the store's writes for a busy cluster.
	reportInterval = 50 * time.Millisecond
	// maxReportBytes limits the content of a report, so that its encoding fits into an answer.
	maxReportBytes = arm.MaxCallBytes / 2
	// maxOpening limits the watches that are opened at once.
	maxOpening = 16
)

// errSuperseded is the result of a round whose answer the server no longer awaits.
var errSuperseded = errors.New("a later round has replaced this one")

// sessions holds the open watches of each server process.
type sessions struct {
	agent *Agent
	// ctx ends all watches, and running waits for them.
	ctx     context.Context
	running *sync.WaitGroup
	opening chan struct{}

	// mu also guards the sessions and their watches.
	mu   sync.Mutex
	byID map[string]*session
}

type session struct {
	ctx    context.Context
	stop   context.CancelFunc
	expiry *time.Timer
	// round is the number of the latest round, and supersede ends its wait.
	round     int64
	supersede context.CancelCauseFunc
	// received is the receipt that the server has confirmed, and sent is the report after it, if there is one.
	received string
	sent     *multiplex.Report
	watches  map[int64]*watch
	lastID   int64
	// news is closed when a watch has something that the server should get at once.
	news chan struct{}
	// reported is the time of the last report with events.
	reported time.Time
}

func newSessions(ctx context.Context, a *Agent, running *sync.WaitGroup) *sessions {
	return &sessions{agent: a, ctx: ctx, running: running, opening: make(chan struct{}, maxOpening), byID: map[string]*session{}}
}

// run answers a call with a round. ctx has the call's deadline.
func (all *sessions) run(ctx context.Context, call arm.Call) (arm.CallAnswer, error) {
	var round multiplex.Round
	if json.Unmarshal(call.Body, &round) != nil {
		return arm.CallAnswer{}, errors.New("the call is not a valid round of watches")
	}
	ctx, supersede := context.WithCancelCause(ctx)
	defer supersede(nil)
	s, report := all.begin(round, supersede)
	if report == nil {
		deadline, _ := ctx.Deadline()
		all.await(ctx, s, min(waitOf(round), time.Until(deadline)*2/3))
		if report = all.report(ctx, s); report == nil {
			return arm.CallAnswer{}, errSuperseded
		}
	}
	return arm.CallAnswer{Status: http.StatusOK, ContentType: multiplex.MediaType, Body: report.Encode()}, nil
}

// waitOf returns how long a round waits for an event.
func waitOf(round multiplex.Round) time.Duration {
	switch {
	case len(round.Open) > 0:
		return openWait
	case round.Long:
		return multiplex.LongWait
	}
	return multiplex.Wait
}

// begin applies a round to its session. It returns a report if the round need not wait.
func (all *sessions) begin(round multiplex.Round, supersede context.CancelCauseFunc) (*session, *multiplex.Report) {
	all.mu.Lock()
	defer all.mu.Unlock()
	s := all.byID[round.Session]
	switch {
	case s != nil && round.Number < s.round:
		return nil, &multiplex.Report{}
	case round.Receipt == "":
		s = all.start(round.Session)
	case s != nil && s.sent != nil && s.sent.Receipt == round.Receipt:
		s.received, s.sent = round.Receipt, nil
	case s == nil || s.received != round.Receipt:
		return nil, &multiplex.Report{}
	}
	s.supersede(errSuperseded)
	s.round, s.supersede = round.Number, supersede
	s.expiry.Reset(waitOf(round) + sessionLifetime)
	for _, request := range round.Open {
		if request.ID > s.lastID {
			s.lastID, s.watches[request.ID] = request.ID, all.startWatch(s, request)
		}
	}
	for _, id := range round.Close {
		if w := s.watches[id]; w != nil {
			w.stop()
			delete(s.watches, id)
		}
	}
	return s, s.sent
}

// start replaces a session with an empty one. The caller holds the mutex.
func (all *sessions) start(id string) *session {
	s := &session{supersede: func(error) {}, watches: map[int64]*watch{}, news: make(chan struct{})}
	if old := all.byID[id]; old != nil {
		old.stop()
		s.supersede = old.supersede
	}
	s.ctx, s.stop = context.WithCancel(all.ctx)
	s.expiry = time.AfterFunc(sessionLifetime, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		if s.stop(); all.byID[id] == s {
			delete(all.byID, id)
		}
	})
	all.byID[id] = s
	return s
}

// await returns shortly after the session has news, or after wait.
func (all *sessions) await(ctx context.Context, s *session, wait time.Duration) {
	all.mu.Lock()
	news, reported := s.news, s.reported
	all.mu.Unlock()
	select {
	case <-news:
		_ = core.Sleep(ctx, max(eventDelay, time.Until(reported.Add(reportInterval)))) // The caller checks the context.
	case <-time.After(wait):
	case <-ctx.Done():
	}
}

// report takes what the watches have received, or returns nil if the round is over. The order of the map gives each watch its
// turn if not everything fits.
func (all *sessions) report(ctx context.Context, s *session) *multiplex.Report {
	all.mu.Lock()
	defer all.mu.Unlock()
	if ctx.Err() != nil {
		return nil
	}
	s.sent, s.news = &multiplex.Report{Receipt: rand.Text()}, make(chan struct{})
	s.expiry.Reset(sessionLifetime)
	left := maxReportBytes
	for id, w := range s.watches {
		if w.unsent != nil && left > 0 && len(s.sent.Parts) < multiplex.MaxParts {
			p := w.take(left)
			s.sent.Parts, left = append(s.sent.Parts, p), left-len(p.Data)-len(p.ContentType)-len(p.RetryAfter)-len(p.Error)
			if len(p.Data) > 0 {
				s.reported = time.Now()
			}
			if p.End {
				delete(s.watches, id)
			}
		}
		if w.unsent != nil {
			s.announce()
		}
	}
	return s.sent
}

// announce ends the wait of the current or the next round. The caller holds the mutex.
func (s *session) announce() {
	select {
	case <-s.news:
	default:
		close(s.news)
	}
}
