package drift

import (
	"context"
	"encoding/json"
	"hash/fnv"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/task"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// minListPause is the least time between two evaluations of one long poll.
const minListPause = 50 * time.Millisecond

// index holds the reports that say something. The first list reads all owners, and each later one only those that have changed.
type index struct {
	mu extension.Mutex
	// changes is nil while all owners must be read.
	changes *changefeed.Subscription
	reports map[string]indexed
}

type indexed struct {
	id     core.ID
	report arm.DriftReport
}

func (x *index) put(r core.Resource) {
	if report := storedReport(r); saysSomething(report) {
		x.reports[r.ID.Key()] = indexed{r.ID, report}
	} else {
		delete(x.reports, r.ID.Key())
	}
}

// Question selects the content of an [arm.DriftList].
type Question struct {
	// Subject is an owner, its application, its environment or its group. It is zero for all owners.
	Subject core.ID
	// Show returns a report as the caller may see it, or false to leave it out.
	Show func(core.ID, arm.DriftReport) (arm.DriftReport, bool)
	// Wait is how long the answer is delayed while it has the revision After.
	After string
	Wait  time.Duration
	// Stopping is closed to end the wait.
	Stopping <-chan struct{}
}

func (q Question) selects(e indexed) bool {
	subject := q.Subject.String()
	return q.Subject.IsZero() || e.id.Equal(q.Subject) || e.id.Scope().Equal(q.Subject) ||
		strings.EqualFold(e.report.Application, subject) || strings.EqualFold(e.report.Environment, subject)
}

// List answers a question.
func (s *Service) List(ctx context.Context, q Question) (arm.DriftList, error) {
	waiting, cancel := context.WithTimeout(ctx, q.Wait)
	defer cancel()
	task.CancelOn(waiting, q.Stopping, cancel)
	for changes := s.o.Feed.SubscribeFromNow(); ; {
		began := time.Now()
		all, err := s.current(ctx)
		if err != nil {
			return arm.DriftList{}, err
		}
		list := arm.DriftList{Value: []arm.DriftReport{}}
		for _, e := range all {
			if !q.selects(e) {
				continue
			}
			if report, ok := q.Show(e.id, e.report); ok {
				list.Value = append(list.Value, report)
			}
		}
		h := fnv.New64a()
		_ = json.NewEncoder(h).Encode(list) // Wire types always encode.
		if list.Revision = strconv.FormatUint(h.Sum64(), 36); list.Revision != q.After {
			return list, nil
		}
		pause := max(4*time.Since(began), minListPause)
		if _, err := changes.Next(waiting); err != nil || core.Sleep(waiting, pause) != nil {
			return list, nil
		}
	}
}

// expired returns a context with which a subscription does not block.
func expired() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}

// current brings the index up to date, and returns its entries ordered by id.
func (s *Service) current(ctx context.Context) (all []indexed, err error) {
	x := &s.index
	if err := x.mu.Lock(ctx); err != nil {
		return nil, err
	}
	defer x.mu.Unlock()
	if err := s.catchUp(context.WithoutCancel(ctx)); err != nil { // A caller who gives up must not waste the work.
		x.changes = nil
		return nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(x.reports)) {
		all = append(all, x.reports[key])
	}
	return all, nil
}

func (s *Service) catchUp(ctx context.Context) error {
	x, changed := &s.index, map[string]core.ID{}
	for x.changes != nil {
		batch, err := x.changes.Next(expired())
		if err != nil {
			break
		}
		if batch.Reset {
			x.changes = nil
		}
		for _, c := range batch.Changes {
			if _, listed := x.reports[c.ID.Key()]; c.Kind == store.ChangeState && (listed || s.owns(c.ID)) {
				changed[c.ID.Key()] = c.ID
			}
		}
	}
	if x.changes == nil {
		return s.readAll(ctx)
	}
	for key, id := range changed {
		r, _, err := s.o.Store.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			delete(x.reports, key)
		} else if err != nil {
			return err
		} else {
			x.put(r)
		}
	}
	return nil
}

func (s *Service) readAll(ctx context.Context) error {
	x := &s.index
	x.changes, x.reports = s.o.Feed.SubscribeFromNow(), map[string]indexed{}
	for _, name := range s.ownerTypes() {
		for q := (store.Query{Type: name, Limit: 500}); ; {
			page, err := s.o.Store.List(ctx, q)
			if err != nil {
				return err
			}
			for _, r := range page.Resources {
				x.put(r)
			}
			if q.After = page.Next; q.After == "" {
				break
			}
		}
	}
	return nil
}

// AwaitRepair returns the report of an owner when the repair in the given one has ended, or when ctx is done.
func (s *Service) AwaitRepair(ctx context.Context, id core.ID, report arm.DriftReport) (arm.DriftReport, error) {
	if report.Repair == nil || report.Repair.State != arm.RepairRunning {
		return report, nil
	}
	_ = s.o.Feed.WaitOperation(ctx, report.Repair.Operation) // The report says whether it is still running.
	r, _, err := s.o.Store.Get(context.WithoutCancel(ctx), id)
	stored := storedReport(r)
	stored.Mode = report.Mode
	return stored, err
}
