package pvcmonitor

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
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/request/reconcile"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deletedclaim"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/store"
)

// monitor watches the claims of the clusters that have records, and reports the deleted ones on which pods still run. A volume shows
// nothing of that. While nothing changes, it sends no request and reads nothing.
type monitor struct {
	service *Service
	loop    reconcile.Single
	watches listwatch.Set[string, *deletedClaims]
	// subjects holds the resources that have such a claim or a report, by the keys of their ids.
	subjects map[string]*subject
}

// deletedClaims holds the deleted claims of one cluster by their UIDs. A failed watch leaves its last ones.
type deletedClaims struct {
	mu    sync.Mutex
	byUID map[string]record.Ref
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
	m := &monitor{service: s, subjects: map[string]*subject{}}
	m.loop = reconcile.NewSingle(s.Loops, reconcile.SingleSpec{
		Name: "terminating_pvcs", Warning: "cannot report deleted PVCs; will retry",
		Reset: m.loadReports, Concerns: m.concerns, Reconcile: m.reconcile,
	})
	defer m.watches.Close()
	m.loop.Run(ctx)
}

// loadReports adds the resources whose status has a report, because their claims may have gone while no server was watching.
func (m *monitor) loadReports(ctx context.Context) error {
	all, err := m.service.Reports.Statuses.Get(ctx)
	for key, r := range all {
		if r.Terminating && m.subjects[key] == nil {
			m.subjects[key] = &subject{id: r.ID}
		}
	}
	for _, s := range m.subjects {
		s.current = false
	}
	return err
}

func (m *monitor) concerns(c store.Change) bool {
	if s := m.subjects[c.ID.Key()]; s != nil {
		s.current = false
		return true
	}
	return c.ID.Type() == record.Type
}

// reconcile examines the subjects that are not current.
func (m *monitor) reconcile(ctx context.Context) (never time.Time, failure error) {
	records, err := m.service.Records.All.Get(ctx)
	if err != nil {
		return never, err
	}
	m.follow(ctx, records)
	m.matchClaims(records)

	var count int64
	for key, s := range m.subjects {
		if !s.current {
			failure = cmp.Or(failure, m.update(ctx, key, s))
		}
		if s.endangered && m.subjects[key] != nil {
			count++
		}
	}
	m.service.endangered.Store(count)
	return never, failure
}

// matchClaims gives each subject the deleted claims that its records match, and adds the subjects that are new.
func (m *monitor) matchClaims(records map[string]*record.Record) {
	matcher := sync.OnceValue(func() record.Matcher { return record.NewMatcher(records) })
	claims := map[string][]string{}
	for _, inCluster := range m.watches.All() {
		for uid, at := range inCluster.all() {
			if r := matcher().Candidate(uid, at); r != nil {
				key := r.Resource.ID.Key()
				claims[key] = append(claims[key], uid)
				m.subjects[key] = cmp.Or(m.subjects[key], &subject{id: r.Resource.ID})
			}
		}
	}

	for key, s := range m.subjects {
		slices.Sort(claims[key])
		if !slices.Equal(s.claims, claims[key]) {
			s.claims, s.current = claims[key], false
		}
	}
}

// update examines a subject, and drops it once it has neither a deleted claim nor a report.
func (m *monitor) update(ctx context.Context, key string, s *subject) error {
	endangered, settled, err := m.examine(ctx, s.id)
	if err != nil {
		return err
	}

	s.current, s.endangered = true, endangered
	if settled && len(s.claims) == 0 {
		delete(m.subjects, key)
	}
	return nil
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
	found, err := m.service.inspect(ctx, stored)
	if err != nil {
		return false, false, err
	}

	endangered, status := found.entry != "", record.StatusOf(stored)
	message := deletedclaim.Describe(id, found.claims)
	switch {
	case deployment.IsStack(id), !status.IsProvisioned(), status.PVCTerminating == message:
		return endangered, true, nil
	case live != nil:
		return endangered, false, nil
	}
	err = m.service.Provider.SaveObserved(ctx, stored, func(s *resource.Status) { s.PVCTerminating = message })
	return endangered, err == nil, record.IgnoreRace(err)
}

// follow starts and stops the watches, so that each cluster with a record has one.
func (m *monitor) follow(ctx context.Context, records map[string]*record.Record) {
	wanted := map[string]*deletedClaims{}
	for _, r := range records {
		for _, at := range r.Namespaces {
			if wanted[at.Cluster] == nil {
				wanted[at.Cluster] = &deletedClaims{}
			}
		}
	}
	m.watches.Sync(ctx, wanted, m.watch)
}

func (m *monitor) watch(ctx context.Context, name string, claims *deletedClaims) {
	var c *cluster.Connection
	connect := func(ctx context.Context) (err error) {
		if c == nil {
			c, err = cluster.NewConnections(m.service.Resolver).Get(ctx, name)
		}
		return err
	}

	_ = listwatch.Loop[*unstructured.Unstructured]{ // It ends only with ctx.
		Backoff: cluster.WatchBackoff,
		List: func(ctx context.Context) (string, error) {
			if err := connect(ctx); err != nil {
				return "", err
			}
			all, version, err := c.ListTerminating(ctx, "")
			if err == nil {
				claims.replace(all)
				m.loop.Wake()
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
			if claims.note(string(u.GetUID()), c.RefOf(u), u.GetDeletionTimestamp() != nil, deleted) {
				m.loop.Wake()
			}
			return nil
		},
		Failed: func(listwatch.Failure) error {
			c = nil
			return nil
		},
	}.Run(share.WithTenant(ctx, share.Namespace(core.Namespace{Cluster: name})))
}

func (d *deletedClaims) all() map[string]record.Ref {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.byUID)
}

func (d *deletedClaims) replace(all map[string]record.Ref) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.byUID = all
}

// note records the event of a claim, and reports whether it has added or removed one.
func (d *deletedClaims) note(uid string, at record.Ref, terminating, gone bool) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	before := len(d.byUID)
	if gone {
		delete(d.byUID, uid)
	} else if terminating {
		d.byUID[uid] = at
	}
	return len(d.byUID) != before
}
