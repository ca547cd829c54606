// Package window starts and ends the recovery windows of volumes, and purges them.
package window

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kubewatch "k8s.io/apimachinery/pkg/watch"

	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/abandoned"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/loop"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/permission"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/protect"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// Service follows and purges volumes. Cluster is the server's own.
type Service struct {
	Records     *record.Store
	Permissions *permission.Checker
	Protection  *protect.Service
	Reports     *abandoned.Service

	Store    store.Store
	Feed     *changefeed.Broker
	Provider *resource.Provider
	Resolver extension.Resolver
	Log      *slog.Logger
	Metrics  *telemetry.Metrics
	Now      func() time.Time
	Cluster  string

	// released holds the released volumes of the last pass, by the names of their records.
	released atomic.Pointer[map[string][]record.Volume]
}

// holdInterval is how often the operation that holds a volume is looked up.
const holdInterval = 10 * time.Second

// reconciler follows the volumes of the clusters that have records. It protects those that are bound after their run, starts and ends
// the windows of released ones, and follows changes of settings. While nothing changes, it sends no request and reads nothing.
type reconciler struct {
	service *Service
	wake    chan struct{}
	running task.Group

	// mu guards the watches with their volumes, and settings.
	mu      sync.Mutex
	watches map[string]*watch
	// settings caches [record.Store.SettingsFor] by the record's environment, until any environment changes.
	settings map[string]recoverywindow.Settings

	// rejected holds the reasons for which volumes were found not to be covered, by their names, so that each is checked once.
	rejected map[string]string
	// seenInTime says of the released volumes, by their keys, whether this process has seen them before their deadline.
	seenInTime map[string]bool
	// named holds the records that a volume named in the last pass, with the id of their resource.
	named map[string]core.ID
	// observed says of the bound claims that no record listed, by their UIDs, whether their resource has been looked at.
	observed map[string]bool
	// offered holds the unrecorded volumes for which each custom resource was last examined, and primaries the functions that end their
	// watches.
	offered   map[string]map[string]string
	primaries map[string]context.CancelFunc
}

// watch holds the volumes of one cluster.
type watch struct {
	stop context.CancelFunc
	// cluster and volumes are nil until the volumes have been listed, and after a failure.
	cluster *cluster.Connection
	volumes map[string]reclaim.Volume
}

// FollowVolumes keeps the volumes until ctx is done.
func (s *Service) FollowVolumes(ctx context.Context) {
	k := &reconciler{service: s, wake: make(chan struct{}, 1), watches: map[string]*watch{}}
	k.settings = map[string]recoverywindow.Settings{}
	k.primaries = map[string]context.CancelFunc{}
	defer k.running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	k.running.Supervise(ctx, k.followStore)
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
			s.Log.Warn("cannot update the volumes in the recovery window; will retry", "error", err.Error())
			next, failures = loop.Earliest(next, s.Now().Add(loop.RetryBackoff.Delay(failures))), failures+1
		}
		if timer.Stop(); !next.IsZero() {
			timer.Reset(next.Sub(s.Now()))
		}
	}
}

func (k *reconciler) signal() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

func (k *reconciler) followStore(ctx context.Context) {
	changes := k.service.Feed.SubscribeFromNow()
	changesSettings := func(c store.Change) bool { return c.Kind == store.ChangeReset || core.IsEnvironment(c.ID.Type()) }
	for reset := true; ; {
		if reset {
			k.forgetSettings()
		}
		k.signal()
		batch, err := changes.NextMatch(ctx, func(c store.Change) bool { return changesSettings(c) || c.ID.Type() == record.Type })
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

// cachedSettings is [record.Store.SettingsFor] with the reconciler's cache.
func (k *reconciler) cachedSettings(ctx context.Context, r *record.Record) (recoverywindow.Settings, error) {
	if r == nil {
		return k.service.Records.SettingsFor(ctx, r)
	}
	k.mu.Lock()
	cache := k.settings // A change during the read discards the result with this map.
	k.mu.Unlock()
	settings, cached := cache[r.Environment.Key()]
	if !cached {
		var err error
		if settings, err = k.service.Records.SettingsFor(ctx, r); err != nil {
			return settings, err
		}
		cache[r.Environment.Key()] = settings
	}
	return settings, nil
}

// follow watches the server's own cluster and those of the records, and returns the volumes that the watches have.
func (k *reconciler) follow(ctx context.Context, records map[string]*record.Record) (all []record.Volume, connected *cluster.Connections) {
	wanted := map[string]bool{k.service.Cluster: true}
	for _, r := range records {
		for _, s := range r.Namespaces {
			wanted[s.Cluster] = true
		}
	}
	connected = cluster.NewConnections(k.service.Resolver)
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
			connected.Open[name] = w.cluster
			for _, v := range w.volumes {
				all = append(all, record.Volume{Volume: v, Cluster: name})
			}
		}
	}
	return all, connected
}

func (k *reconciler) watch(ctx context.Context, name string, w *watch) {
	var c *cluster.Connection
	connect := func(ctx context.Context) (err error) {
		if c == nil {
			c, err = cluster.NewConnections(k.service.Resolver).Get(ctx, name)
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
		Backoff: loop.WatchBackoff,
		List: func(ctx context.Context) (string, error) {
			if err := connect(ctx); err != nil {
				return "", err
			}
			all, version, err := c.Volumes.Select(ctx, "")
			if err == nil {
				change(func() { w.cluster, w.volumes, first = c, byName(all, first), false })
			}
			return version, err
		},
		Watch: func(ctx context.Context, options metav1.ListOptions) (kubewatch.Interface, error) {
			if err := connect(ctx); err != nil {
				return nil, err
			}
			return c.Volumes.Watch(ctx, options)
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
	records, err := k.service.Records.All.Get(ctx)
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
	k.noteReleased(volumes, d.now)
	k.service.Metrics.SetRecoverable(d.count, d.bytes, len(d.usage.OverLimit()), d.usage.largestUsers(d.bytesByRecord))
	unreachable := map[string]bool{}
	for _, u := range d.updates {
		if unreachable[u.read.Cluster] {
			continue
		}
		if err := k.write(ctx, connected.Open[u.read.Cluster], u); err != nil {
			failure, unreachable[u.read.Cluster] = cmp.Or(failure, err), errors.Is(err, context.DeadlineExceeded)
		}
	}

	failure = cmp.Or(failure, k.followOperators(ctx, records, volumes, connected))
	again, err := k.observeClaims(ctx, records, volumes)
	return loop.Earliest(d.next, again), cmp.Or(failure, d.failure, err, k.collectUnnamed(ctx, records, volumes))
}

func (k *reconciler) write(ctx context.Context, c *cluster.Connection, u update) error {
	ctx, cancel := context.WithTimeout(ctx, cluster.RequestTimeout)
	defer cancel()
	written, err := c.Volumes.Write(ctx, u.read.Volume, u.next)
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) { // The watch reports the change.
		return nil
	} else if err != nil {
		return c.Failed(err, "change volume %s", u.read.Name)
	}
	if u.reason != "" {
		k.service.Log.Info("purged a volume", "volume", u.read.Name, "cluster", c.Name, "resource", u.read.Marks.Resource, "reason", u.reason)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if w := k.watches[c.Name]; w != nil && w.volumes[written.Name].Version == u.read.Version {
		w.volumes[written.Name] = written
	}
	return nil
}

// collectUnnamed deletes the records that have lost their last volume, unless they are still needed.
func (k *reconciler) collectUnnamed(ctx context.Context, records map[string]*record.Record, volumes []record.Volume) (failure error) {
	named := map[string]core.ID{}
	for _, v := range volumes {
		if r := records[v.Marks.Record]; r != nil && v.Protected() {
			named[r.Name] = r.Resource.ID
		}
	}
	for _, name := range slices.Sorted(maps.Keys(k.named)) {
		if _, still := named[name]; !still && records[name] != nil {
			failure = cmp.Or(failure, k.service.Protection.CollectOf(ctx, k.named[name])) // The daily sweep repeats it after a failure.
		}
	}
	k.named = named
	return failure
}
