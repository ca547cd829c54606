package recovery

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kubewatch "k8s.io/apimachinery/pkg/watch"

	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

const (
	// requestTimeout limits the work on one volume or one resource, so that one cluster cannot hold up the others for long.
	requestTimeout = 30 * time.Second
	// holdInterval is how often the operation that holds a volume is looked up.
	holdInterval = 10 * time.Second
)

var (
	retryBackoff = core.Backoff{Initial: 200 * time.Millisecond, Max: time.Minute}
	watchBackoff = map[listwatch.Reason]core.Backoff{
		listwatch.Outage: retryBackoff, listwatch.Forbidden: {Initial: time.Second, Max: 5 * time.Minute},
	}
)

// reconciler follows the volumes of the clusters that have records. It protects those that are bound after their run, starts and ends
// the windows of released ones, and follows changes of settings. While nothing changes, it sends no request and reads nothing.
type reconciler struct {
	*Service
	wake    chan struct{}
	running task.Group

	// mu guards the watches with their volumes, and settings.
	mu      sync.Mutex
	watches map[string]*watch
	// settings caches [Service.settingsFor] by the record's environment, until any environment changes.
	settings map[string]recoverywindow.Settings

	// rejected holds the reasons for which volumes were found not to be covered, by their names, so that each is checked once.
	rejected map[string]string
	// named holds the records that a volume named in the last pass, with the id of their resource.
	named map[string]core.ID
	// observed says of the bound claims that no record listed, by their UIDs, whether their resource has been looked at.
	observed map[string]bool
	// offered holds the unrecorded volumes for which each operand was last examined, and primaries the functions that end their watches.
	offered   map[string]map[string]string
	primaries map[string]context.CancelFunc
}

// watch holds the volumes of one cluster.
type watch struct {
	stop context.CancelFunc
	// cluster and volumes are nil until the volumes have been listed, and after a failure.
	cluster *cluster
	volumes map[string]reclaim.Volume
}

// Run keeps the volumes until ctx is done. Every process with workers runs it.
func (s *Service) Run(ctx context.Context) {
	if s.o.Resolver == nil {
		<-ctx.Done()
		return
	}
	k := &reconciler{Service: s, wake: make(chan struct{}, 1), watches: map[string]*watch{}, settings: map[string]recoverywindow.Settings{}}
	k.primaries = map[string]context.CancelFunc{}
	defer k.running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	k.running.Supervise(ctx, k.followStore)
	k.running.Supervise(ctx, s.adoptAll)
	k.running.Supervise(ctx, s.sweepDaily)
	k.running.Supervise(ctx, s.expireDeferred)
	k.running.Supervise(ctx, s.followDepartures)
	k.running.Supervise(ctx, s.followOrphans)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for failures := 0; ; {
		select {
		case <-ctx.Done():
			return
		case <-k.wake:
		case <-timer.C:
		}
		next, err := k.pass(ctx)
		if err == nil {
			failures = 0
		} else if ctx.Err() == nil {
			s.o.Log.Warn("cannot update the volumes in the recovery window; will retry", "error", err.Error())
			next, failures = earliest(next, s.o.Now().Add(retryBackoff.Delay(failures))), failures+1
		}
		if timer.Stop(); !next.IsZero() {
			timer.Reset(next.Sub(s.o.Now()))
		}
	}
}

// earliest returns the earlier of two times, of which zero means never.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

func (k *reconciler) signal() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

func (k *reconciler) followStore(ctx context.Context) {
	changes := k.o.Feed.SubscribeFromNow()
	changesSettings := func(c store.Change) bool { return c.Kind == store.ChangeReset || core.IsEnvironment(c.ID.Type()) }
	for reset := true; ; {
		if reset {
			k.forgetSettings()
		}
		k.signal()
		batch, err := changes.NextMatch(ctx, func(c store.Change) bool { return changesSettings(c) || c.ID.Type() == recordType })
		if err != nil {
			return
		}
		reset = batch.Reset || slices.ContainsFunc(batch.Changes, changesSettings)
	}
}

func (k *reconciler) forgetSettings() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.settings = map[string]recoverywindow.Settings{}
}

// cachedSettings is [Service.settingsFor] with the reconciler's cache.
func (k *reconciler) cachedSettings(ctx context.Context, r *record) (recoverywindow.Settings, error) {
	if r == nil {
		return k.settingsFor(ctx, r)
	}
	k.mu.Lock()
	cache := k.settings // A change during the read discards the result with this map.
	k.mu.Unlock()
	settings, cached := cache[r.Environment.key()]
	if !cached {
		var err error
		if settings, err = k.settingsFor(ctx, r); err != nil {
			return settings, err
		}
		cache[r.Environment.key()] = settings
	}
	return settings, nil
}

// follow watches the server's own cluster and those of the records, and returns the volumes that the watches have.
func (k *reconciler) follow(ctx context.Context, records map[string]*record) (all []placedVolume, connected *clusters) {
	wanted := map[string]bool{k.o.Cluster: true}
	for _, r := range records {
		for _, s := range r.Sites {
			wanted[s.Cluster] = true
		}
	}
	connected = k.newClusters()
	k.mu.Lock()
	defer k.mu.Unlock()
	for name := range wanted {
		if k.watches[name] == nil {
			watching, stop := context.WithCancel(ctx)
			w := &watch{stop: stop}
			k.watches[name] = w
			k.running.Go(func() { k.watch(share.WithTenant(watching, share.Namespace(core.Namespace{Cluster: name})), name, w) })
		}
	}
	for name, w := range k.watches {
		if !wanted[name] {
			w.stop()
			delete(k.watches, name)
		} else if w.cluster != nil {
			connected.open[name] = w.cluster
			for _, v := range w.volumes {
				all = append(all, placedVolume{v, name})
			}
		}
	}
	return all, connected
}

func (k *reconciler) watch(ctx context.Context, name string, w *watch) {
	var c *cluster
	connect := func(ctx context.Context) (err error) {
		if c == nil {
			c, err = k.newClusters().get(ctx, name)
		}
		return err
	}
	change := func(edit func()) {
		k.mu.Lock()
		defer k.mu.Unlock()
		edit()
		k.signal()
	}
	first := true
	_ = listwatch.Loop[*unstructured.Unstructured]{ // It ends only with ctx.
		Backoff: watchBackoff,
		List: func(ctx context.Context) (string, error) {
			if err := connect(ctx); err != nil {
				return "", err
			}
			all, version, err := c.volumes.Select(ctx, "")
			if err == nil {
				change(func() { w.cluster, w.volumes, first = c, byName(all, first), false })
			}
			return version, err
		},
		Watch: func(ctx context.Context, options metav1.ListOptions) (kubewatch.Interface, error) {
			if err := connect(ctx); err != nil {
				return nil, err
			}
			return c.volumes.Watch(ctx, options)
		},
		Changed: func(_ context.Context, u *unstructured.Unstructured, deleted bool) error {
			change(func() {
				if w.volumes[u.GetName()] = reclaim.Of(u); deleted {
					delete(w.volumes, u.GetName())
				}
			})
			return nil
		},
		Failed: func(listwatch.Failure) error {
			k.mu.Lock()
			defer k.mu.Unlock()
			c, w.cluster, w.volumes = nil, nil, nil
			return nil
		},
	}.Run(ctx)
}

// byName indexes volumes by name. first is true for the first list of a process. That list ignores the marks of bound volumes that are no
// longer protected, so that a new installation protects them again. Later lists keep the marks, so that a process that is being uninstalled
// does not.
func byName(all []reclaim.Volume, first bool) map[string]reclaim.Volume {
	volumes := make(map[string]reclaim.Volume, len(all))
	for _, v := range all {
		if first && v.Bound && v.Marked() && !v.Protected() {
			v.Marks = reclaim.Marks{}
		}
		volumes[v.Name] = v
	}
	return volumes
}

// pass brings all volumes into the state that they should have, and returns when it must run again at the latest.
func (k *reconciler) pass(ctx context.Context) (next time.Time, failure error) {
	records, err := k.records.Get(ctx)
	if err != nil {
		return next, err
	}
	volumes, connected := k.follow(ctx, records)
	d, err := k.decide(ctx, records, volumes, connected)
	if err == nil && d.unprotects { // The feed of a shared store may lag behind a change of the settings.
		k.forgetSettings()
		d, err = k.decide(ctx, records, volumes, connected)
	}
	if err != nil {
		return next, err
	}
	k.o.Metrics.SetRecoverable(d.count, d.bytes, len(d.usage.overLimit()), d.usage.largestUsers(d.bytesByRecord))
	unreachable := map[string]bool{}
	for _, u := range d.updates {
		if unreachable[u.read.cluster] {
			continue
		}
		if err := k.write(ctx, connected.open[u.read.cluster], u); err != nil {
			failure, unreachable[u.read.cluster] = cmp.Or(failure, err), errors.Is(err, context.DeadlineExceeded)
		}
	}

	failure = cmp.Or(failure, k.followOperands(ctx, records, volumes, connected))
	again, err := k.observeClaims(ctx, records, volumes)
	return earliest(d.next, again), cmp.Or(failure, d.failure, err, k.collectUnnamed(ctx, records, volumes))
}

func (k *reconciler) write(ctx context.Context, c *cluster, u update) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	written, err := c.volumes.Write(ctx, u.read.Volume, u.next)
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) { // The watch reports the change.
		return nil
	} else if err != nil {
		return c.failed(err, "change volume %s", u.read.Name)
	}
	if u.reason != "" {
		k.o.Log.Info("purged a volume", "volume", u.read.Name, "cluster", c.name, "resource", u.read.Marks.Resource, "reason", u.reason)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if w := k.watches[c.name]; w != nil && w.volumes[written.Name].Version == u.read.Version {
		w.volumes[written.Name] = written
	}
	return nil
}

// collectUnnamed deletes the records that have lost their last volume, unless they are still needed.
func (k *reconciler) collectUnnamed(ctx context.Context, records map[string]*record, volumes []placedVolume) (failure error) {
	named := map[string]core.ID{}
	for _, v := range volumes {
		if r := records[v.Marks.Record]; r != nil && v.Protected() {
			named[r.name] = r.Resource.ID
		}
	}
	for _, name := range slices.Sorted(maps.Keys(k.named)) {
		if _, still := named[name]; !still && records[name] != nil {
			failure = cmp.Or(failure, k.collectOf(ctx, k.named[name])) // The daily sweep repeats it after a failure.
		}
	}
	k.named = named
	return failure
}
