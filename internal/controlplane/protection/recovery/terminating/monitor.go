package terminating

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kubewatch "k8s.io/apimachinery/pkg/watch"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/loop"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

// monitor watches the claims of the clusters that have records, and reports the deleted ones on which pods still run. A volume shows
// nothing of that. While nothing changes, it sends no request and reads nothing.
type monitor struct {
	service *Service
	wake    chan struct{}
	running task.Group
	// stops ends the watch of each cluster.
	stops map[string]context.CancelFunc

	mu sync.Mutex
	// terminating holds the deleted claims of each cluster by their UIDs. A failed watch leaves its last ones.
	terminating map[string]map[string]record.Ref
	// subjects holds the resources that have such a claim or a report, by the keys of their ids.
	subjects map[string]*subject
	// loaded means that subjects has got the reports that were stored before.
	loaded bool
}

// subject is a resource or a stack that the monitor follows.
type subject struct {
	id core.ID
	// claims has the sorted UIDs for which it was examined. current means that neither they nor the resource have changed since.
	claims  []string
	current bool
	// endangered means that its database runs on one of them.
	endangered bool
}

// Monitor keeps the reports up to date until ctx is done.
func (s *Service) Monitor(ctx context.Context) {
	m := &monitor{
		service: s, wake: make(chan struct{}, 1), stops: map[string]context.CancelFunc{},
		terminating: map[string]map[string]record.Ref{}, subjects: map[string]*subject{},
	}
	defer m.running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	changes := s.Feed.SubscribeFromNow()
	m.running.Go(func() {
		for batch, err := changes.Next(ctx); err == nil; batch, err = changes.Next(ctx) {
			m.noteChanges(batch.Reset, batch.Changes)
		}
	})

	for failures := 0; ctx.Err() == nil; {
		var retry <-chan time.Time
		if err := m.pass(ctx); err == nil {
			failures = 0
		} else if ctx.Err() == nil {
			s.Log.Warn("cannot report deleted PVCs; will retry", "error", err.Error())
			retry, failures = time.After(loop.RetryBackoff.Delay(failures)), failures+1
		}

		select {
		case <-ctx.Done():
		case <-m.wake:
		case <-retry:
		}
	}
}

// change edits the state of the monitor, and causes another pass if edit returns true.
func (m *monitor) change(edit func() bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if edit() {
		select {
		case m.wake <- struct{}{}:
		default:
		}
	}
}

func (m *monitor) noteChanges(reset bool, changes []store.Change) {
	m.change(func() bool {
		concerned := reset
		m.loaded = m.loaded && !reset
		for _, c := range changes {
			if s := m.subjects[c.ID.Key()]; s != nil {
				s.current, concerned = false, true
			}
			concerned = concerned || c.ID.Type() == record.Type
		}
		return concerned
	})
}

// pass examines the subjects that are not current.
func (m *monitor) pass(ctx context.Context) (failure error) {
	records, err := m.service.Records.All.Get(ctx)
	if err != nil {
		return err
	}
	m.follow(ctx, records)
	if err := m.loadReports(ctx); err != nil {
		return err
	}

	for _, s := range m.outdated(records) {
		endangered, settled, err := m.examine(ctx, s.id)
		failure = cmp.Or(failure, err)
		m.change(func() bool {
			if err != nil {
				s.current = false
				return false
			}
			s.endangered = endangered
			if settled && s.current && len(s.claims) == 0 {
				delete(m.subjects, s.id.Key())
			}
			return false
		})
	}

	m.change(func() bool {
		endangered := slices.DeleteFunc(slices.Collect(maps.Values(m.subjects)), func(s *subject) bool { return !s.endangered })
		m.service.endangered.Store(int64(len(endangered)))
		return false
	})
	return failure
}

// loadReports adds the resources whose status has a report, because their claims may have gone while no server was watching.
func (m *monitor) loadReports(ctx context.Context) error {
	m.mu.Lock()
	loaded := m.loaded
	m.mu.Unlock()
	if loaded {
		return nil
	}

	all, err := m.service.Reports.Statuses.Get(ctx)
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, r := range all {
		if r.Terminating.Message != "" && m.subjects[key] == nil {
			m.subjects[key] = &subject{id: r.ID}
		}
	}
	for _, s := range m.subjects {
		s.current = false
	}
	m.loaded = err == nil
	return err
}

// outdated matches the deleted claims with their records. It returns the subjects that are not current, and marks them as current.
func (m *monitor) outdated(records map[string]*record.Record) (all []*subject) {
	m.mu.Lock()
	defer m.mu.Unlock()

	matcher := sync.OnceValue(func() record.Matcher { return record.NewMatcher(records) })
	claims := map[string][]string{}
	for _, inCluster := range m.terminating {
		for uid, at := range inCluster {
			if r := matcher().Candidate(uid, at); r != nil {
				key := r.Resource.ID.Key()
				claims[key] = append(claims[key], uid)
				m.subjects[key] = cmp.Or(m.subjects[key], &subject{id: r.Resource.ID})
			}
		}
	}

	for key, s := range m.subjects {
		slices.Sort(claims[key])
		if !s.current || !slices.Equal(s.claims, claims[key]) {
			s.claims, s.current = claims[key], true
			all = append(all, s)
		}
	}
	return all
}

// examine writes the report of a resource into its status. settled is false if that must wait for an operation or has met another write,
// whose end the feed reports.
func (m *monitor) examine(ctx context.Context, id core.ID) (endangered, settled bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, cluster.RequestTimeout)
	defer cancel()
	stored, live, err := m.service.Store.Get(ctx, id)
	if err != nil {
		return false, true, record.IgnoreNotFound(err)
	}
	found, err := m.service.describe(ctx, stored)
	if err != nil {
		return false, false, err
	}

	endangered, status := found.Entry != "", record.StatusOf(stored)
	switch {
	case deployment.IsStack(id), !status.IsProvisioned(), status.PVCTerminating == found.Message:
		return endangered, true, nil
	case live != nil:
		return endangered, false, nil
	}
	err = m.service.Provider.SaveObserved(ctx, stored, func(s *resource.Status) { s.PVCTerminating = found.Message })
	return endangered, err == nil, record.IgnoreRace(err)
}

// follow starts and stops the watches, so that each cluster with a record has one.
func (m *monitor) follow(ctx context.Context, records map[string]*record.Record) {
	wanted := map[string]bool{}
	for _, r := range records {
		for _, at := range r.Namespaces {
			wanted[at.Cluster] = true
		}
	}

	for name := range wanted {
		if m.stops[name] == nil {
			watching, stop := context.WithCancel(share.WithTenant(ctx, share.Namespace(core.Namespace{Cluster: name})))
			m.stops[name] = stop
			m.running.Go(func() { m.watch(watching, name) })
		}
	}
	for name, stop := range m.stops {
		if !wanted[name] {
			stop()
			delete(m.stops, name)
		}
	}
}

func (m *monitor) watch(ctx context.Context, name string) {
	var c *cluster.Connection
	connect := func(ctx context.Context) (err error) {
		if c == nil {
			c, err = cluster.NewConnections(m.service.Resolver).Get(ctx, name)
		}
		return err
	}

	var own map[string]record.Ref
	_ = listwatch.Loop[*unstructured.Unstructured]{ // It ends only with ctx.
		Backoff: loop.WatchBackoff,
		List: func(ctx context.Context) (string, error) {
			if err := connect(ctx); err != nil {
				return "", err
			}
			all, version, err := c.ListTerminating(ctx)
			if err == nil {
				own = all
				m.change(func() bool { m.terminating[name] = own; return true })
			}
			return version, err
		},
		Watch: func(ctx context.Context, options metav1.ListOptions) (kubewatch.Interface, error) {
			if err := connect(ctx); err != nil {
				return nil, err
			}
			return c.In("", cluster.ClaimResource).Watch(ctx, options)
		},
		Changed: func(_ context.Context, u *unstructured.Unstructured, deleted bool) error {
			m.change(func() bool {
				before := len(own)
				if deleted {
					delete(own, string(u.GetUID()))
				} else if u.GetDeletionTimestamp() != nil {
					own[string(u.GetUID())] = c.RefOf(u)
				}
				return len(own) != before
			})
			return nil
		},
		Failed: func(listwatch.Failure) error {
			c = nil
			return nil
		},
	}.Run(ctx)
}
