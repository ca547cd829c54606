package pause

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/records"
	"github.com/radial-project/radial/internal/store/seal"
)

const (
	recordType = "System.Resources/storeMarks"
	recordName = "local"
	// markInterval is the shortest time between two marks of one process.
	markInterval = 200 * time.Millisecond
)

var retryBackoff = core.Backoff{Initial: markInterval, Max: 30 * time.Second}

// IsRecord reports whether id is that of the store's mark.
func IsRecord(id core.ID) bool { return strings.EqualFold(id.Type(), recordType) }

func changesRecord(c store.Change) bool { return IsRecord(c.ID) }

// Options configures a [Service]. Metrics may be nil.
type Options struct {
	Store  store.Store
	Feed   *changefeed.Broker
	Sealer *seal.Sealer
	// Mark names the StoreMark in Cluster, which is the server's own. If it is empty, nothing is compared and nothing pauses.
	Mark, Cluster string
	// Connect reaches a cluster with the server's own rights.
	Connect func(ctx context.Context, cluster string) (dynamic.Interface, error)
	Log     *slog.Logger
	Metrics *telemetry.Metrics
	Now     func() time.Time
}

// Service keeps the marks and says whether Radial is paused. It is safe for concurrent use, also by several processes.
type Service struct {
	o     Options
	table records.Table[state]
	view  *changefeed.Cache[view]
	// markError is why the last attempt to read or write the cluster's mark has failed, or nil.
	markError atomic.Pointer[clusterError]
	resumed   atomic.Pointer[time.Time]
	// written is the mark that this process has last given to the cluster.
	written atomic.Pointer[mark]
}

// view is the stored state, with the comparison that confirms it.
type view struct {
	state
	comparison *comparison
}

// comparison is the first one after a start or a reset of the feed, when the store may have been replaced.
type comparison struct {
	sync.Mutex
	done    bool
	retryAt time.Time
}

// New returns a Service. It reads nothing yet.
func New(o Options) *Service {
	s := &Service{o: o}
	s.table = records.Table[state]{Type: recordType, Noun: "store mark", Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Now: o.Now}
	s.resumed.Store(new(time.Time))
	s.written.Store(new(mark))

	reread := func(ctx context.Context, v view, _ []core.ID) (view, error) {
		stored, err := s.readRecord(ctx)
		if err == nil {
			s.resumed.Store(&stored.Summary.Resumed)
		}
		return view{stored.Summary, v.comparison}, err
	}
	s.view = changefeed.NewCache(o.Feed, changefeed.Source[view]{
		Concerns: changesRecord,
		Load:     func(ctx context.Context) (view, error) { return reread(ctx, view{comparison: &comparison{}}, nil) },
		Update:   reread,
	})
	return s
}

// Status says whether Radial is paused. Once the marks have been compared, it reads nothing until the store's mark changes.
func (s *Service) Status(ctx context.Context) (status arm.Pause, _ error) {
	if s.o.Mark == "" {
		return status, nil
	}
	if err := s.ensureCompared(ctx); err != nil {
		return status, err
	}

	v, err := s.view.Get(ctx)
	if v.Reason != "" {
		status = arm.Pause{Paused: true, Reason: v.Reason, Message: v.message(), Since: v.Since}
	}
	if failure := s.markError.Load(); failure != nil {
		status.MarkError = failure.Error()
	}
	return status, err
}

// ensureCompared makes the first comparison. Its callers repeat one that has failed, because a cluster that comes back brings its
// controller's requests sooner than a retry in the background.
func (s *Service) ensureCompared(ctx context.Context) error {
	v, err := s.view.Get(ctx)
	if err != nil {
		return err
	}
	c := v.comparison
	c.Lock()
	defer c.Unlock()
	started := time.Now()
	if c.done || started.Before(c.retryAt) {
		return nil
	}

	failure, err := s.sync(ctx, false)
	switch {
	case err != nil:
		return err
	case failure == nil || failure.compared:
		c.done = true
	case apierrors.IsForbidden(failure.error):
		c.retryAt = time.Now().Add(retryBackoff.Max)
	default: // A cluster that does not answer delays requests for at most a fifth of the time.
		c.retryAt = time.Now().Add(4 * time.Since(started))
	}
	return nil
}

// Check fails with [core.CodePaused] while Radial is paused.
func (s *Service) Check(ctx context.Context) error {
	status, err := s.Status(ctx)
	if status.Paused {
		return core.Errorf(core.CodePaused, "%s: %s", status.Message, arm.PauseNextStep)
	}
	return err
}

// Resumed returns when the last pause ended, or the zero time. What the store has from before then may be out of date.
func (s *Service) Resumed() time.Time { return *s.resumed.Load() }

// Start compares the marks, and keeps them up to date until ctx is done. The store must have its plane.
func (s *Service) Start(ctx context.Context) {
	if s.o.Mark == "" {
		return
	}
	changes := s.o.Feed.SubscribeFromNow()
	_ = s.ensureCompared(ctx) // Every use repeats it after an error.

	var running task.Group
	running.Supervise(ctx, func(ctx context.Context) { s.keepMarks(ctx, changes) })
	running.Supervise(ctx, s.announce)
}

// isProgress reports whether the loss of a change would matter to a cluster. Heartbeats and other rows of the plane do not count.
func isProgress(c store.Change) bool { return c.Operation != "" || len(c.ID.Scopes) > 0 }

// keepMarks advances the marks after changes. While nothing changes, it sends no request.
func (s *Service) keepMarks(ctx context.Context, changes *changefeed.Subscription) {
	for advance := false; ; {
		s.syncUntilDone(ctx, advance)
		if core.Sleep(ctx, markInterval) != nil {
			return
		}

		var err error
		if advance, err = s.awaitChange(ctx, changes); err != nil {
			return
		}
	}
}

// awaitChange waits until the marks must be compared, and reports whether they must also advance. A stored mark that this process has
// given to the cluster needs no comparison. That of another replica does, because the replica may have died between its two writes.
func (s *Service) awaitChange(ctx context.Context, changes *changefeed.Subscription) (advance bool, _ error) {
	for {
		batch, err := changes.NextMatch(ctx, func(c store.Change) bool { return isProgress(c) || changesRecord(c) })
		if err != nil {
			return false, err
		}
		advance = batch.Reset
		for _, c := range batch.Changes { // A mark covers the changes before it, whichever replica has stored it.
			advance = isProgress(c) || (advance && !changesRecord(c))
		}
		if advance || batch.Reset {
			return advance, nil
		}

		stored, err := s.readRecord(ctx)
		if err != nil { // The comparison retries the read.
			return false, ctx.Err()
		}
		if stored.Summary.Mark != *s.written.Load() {
			return false, nil
		}
	}
}

func (s *Service) syncUntilDone(ctx context.Context, advance bool) {
	for failures := 0; ; failures++ {
		failure, err := s.sync(ctx, advance)
		if failure == nil && err == nil {
			return
		}
		if failure != nil && failures == 0 {
			s.o.Log.Warn("a restored store may go unnoticed; will retry", "error", failure.Error())
		}
		if core.Sleep(ctx, retryBackoff.Delay(failures)) != nil {
			return
		}
	}
}

// announce tells the log, the metrics and the readers of the feed when a pause begins or ends. The reset wakes the workers, and makes
// the controllers reconcile all their objects.
func (s *Service) announce(ctx context.Context) {
	for paused := true; s.await(ctx, paused) == nil; paused = !paused {
		if paused {
			s.o.Log.Error("nothing is provisioned or deleted", "error", s.Check(ctx))
		} else {
			s.o.Log.Info("Radial has resumed")
		}
		s.o.Metrics.SetPaused(paused)
		s.o.Feed.Reset()
	}
}

// await waits until Radial is paused, or until it is not. It fails only when ctx is done.
func (s *Service) await(ctx context.Context, paused bool) error {
	changes := s.o.Feed.SubscribeFromNow()
	for ctx.Err() == nil {
		switch status, err := s.Status(ctx); {
		case err != nil:
			_ = core.Sleep(ctx, time.Second) // The store's outage is reported elsewhere.
		case status.Paused == paused:
			return nil
		default:
			_, _ = changes.NextMatch(ctx, changesRecord) // It fails only with ctx.
		}
	}
	return ctx.Err()
}

// RunUnlessPaused runs background loops until ctx is done. It stops them for a pause, and starts them again afterwards.
func (s *Service) RunUnlessPaused(ctx context.Context, loops ...func(context.Context)) {
	for s.await(ctx, false) == nil {
		active, stop := context.WithCancel(ctx)
		var running task.Group
		for _, loop := range loops {
			running.Supervise(active, loop)
		}

		_ = s.await(ctx, true) // The loops also stop if ctx is done.
		stop()
		running.Wait()
	}
}
