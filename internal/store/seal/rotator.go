package seal

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/runtime/task"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Defaults for KeyRotatorOptions, and the rotator's fixed limits.
const (
	defaultHeartbeatInterval = 10 * time.Second
	DefaultMaxAge            = 90 * 24 * time.Hour
	DefaultGrace             = 7 * 24 * time.Hour
	DefaultRate              = 500
	// maxMissedHeartbeats is the number of missed heartbeats after which a replica is considered dead.
	maxMissedHeartbeats = 4
	// deadReplicaRetention is how long the row of a dead replica stays in the store.
	deadReplicaRetention = time.Hour
	// pageSize is how many rows are listed at a time.
	pageSize = 200
	// rewrapInterval is how often the key encryption key is checked for changes.
	rewrapInterval = time.Minute
	// resealConcurrency is how many rows are resealed at a time. It lets a store batch their commits.
	resealConcurrency = 8
)

// RotationStore is the part of the store that a KeyRotator uses.
type RotationStore interface {
	store.Keysets
	store.Attachments
	List(ctx context.Context, q store.Query) (store.Page, error)
}

// KeyRotatorOptions configures a KeyRotator. Store, Sealer, Changed and Name are required.
type KeyRotatorOptions struct {
	Store  RotationStore
	Sealer *Sealer
	// Changed is signalled when the store's keysets change (see changefeed.Broker.Watch and
	// [store.ChangeKeysets]).
	Changed <-chan struct{}
	// Name is unique to this process.
	Name string
	// HeartbeatInterval is how often the replica records that it is alive. A rotation does not wait for a
	// replica that missed four heartbeats. When that replica returns, it reloads the keysets before it opens
	// values that were sealed in the meantime.
	HeartbeatInterval time.Duration
	// MaxAge is the age at which the primary version is rotated automatically. A negative value disables this.
	MaxAge time.Duration
	// Grace is how long a disabled version is retained before it is destroyed, for in-flight requests and
	// disconnected replicas. Older backups do not need it, because they contain their own keysets.
	Grace time.Duration
	// Rate limits the number of rows that are resealed per second.
	Rate int
	Now  func() time.Time
	Log  *slog.Logger
}

// KeyRotator maintains the data keysets on one replica. Every replica loads and acknowledges new versions. The
// oldest live replica is the leader and performs rotations.
//
// A rotation adds a version, waits until every live replica has acknowledged it, promotes it, reseals every row
// that uses an older version, disables the older versions, and destroys them after a grace period. Each step is
// one transaction and the next step is derived from the store alone, so any replica can resume after a crash.
// Two simultaneous leaders are harmless.
type KeyRotator struct {
	opts    KeyRotatorOptions
	started time.Time
	// wake notifies the rotation loop that there may be work.
	wake chan struct{}

	// purged is true if nothing was overwritten since the store was last purged. lastRewrap is when the key
	// encryption key was last checked. Only the rotation loop uses these fields.
	purged     bool
	lastRewrap time.Time

	mu sync.Mutex
	// lastError is the error that was logged last, to suppress repeats.
	lastError string
}

// NewKeyRotator returns a KeyRotator. Call Run to start it.
func NewKeyRotator(o KeyRotatorOptions) *KeyRotator {
	o.HeartbeatInterval = cmp.Or(o.HeartbeatInterval, defaultHeartbeatInterval)
	o.MaxAge = cmp.Or(o.MaxAge, DefaultMaxAge)
	o.Grace = cmp.Or(o.Grace, DefaultGrace)
	o.Rate = cmp.Or(o.Rate, DefaultRate)
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	o.Sealer.log = o.Log
	return &KeyRotator{opts: o, started: o.Now(), wake: make(chan struct{}, 1)}
}

// Run maintains the keysets until ctx is done.
func (k *KeyRotator) Run(ctx context.Context) {
	var driver task.Group
	driver.Supervise(ctx, k.runRotationLoop)
	defer func() {
		driver.Wait()
		ctx, done := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
		defer done()
		_ = k.opts.Store.RemoveReplica(ctx, k.opts.Name) // On failure, the heartbeat expires.
	}()
	heartbeat := time.NewTicker(k.opts.HeartbeatInterval)
	defer heartbeat.Stop()
	for {
		k.logError(k.Acknowledge(ctx))
		select {
		case k.wake <- struct{}{}:
		default:
		}
		select {
		case <-ctx.Done():
			return
		case <-heartbeat.C:
		case <-k.opts.Changed:
		}
	}
}

// Acknowledge loads new versions and reports them in a heartbeat. If loading fails, it reports the versions
// that were already loaded, so that no version is promoted that this replica cannot open.
func (k *KeyRotator) Acknowledge(ctx context.Context) error {
	upTo, loadErr := k.opts.Sealer.Load(ctx)
	return errors.Join(loadErr,
		k.opts.Store.Heartbeat(ctx, store.Replica{Name: k.opts.Name, Started: k.started, Seen: k.opts.Now(), Keyset: upTo}))
}

// logError logs err unless it repeats the previous error.
func (k *KeyRotator) logError(err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	text := ""
	if err != nil && !errors.Is(err, context.Canceled) {
		text = err.Error()
	}
	if text != "" && text != k.lastError {
		k.opts.Log.Warn("cannot maintain the data keysets", "error", text)
	}
	k.lastError = text
}

// runRotationLoop advances rotations whenever this replica is the leader.
func (k *KeyRotator) runRotationLoop(ctx context.Context) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-k.wake:
		case <-timer.C:
		}
		wait := k.opts.HeartbeatInterval * 6
		if leader, err := k.isLeader(ctx); err != nil {
			k.logError(err)
		} else if leader {
			more, err := k.Advance(ctx)
			switch {
			case err != nil:
				k.logError(err)
			case more:
				wait = k.opts.HeartbeatInterval / 10
			}
		}
		timer.Reset(wait)
	}
}

// isLeader reports whether this replica is the oldest live one.
func (k *KeyRotator) isLeader(ctx context.Context) (bool, error) {
	live, err := k.opts.Store.Replicas(ctx, k.liveSince())
	if err != nil || len(live) == 0 {
		return false, err
	}
	oldest := slices.MinFunc(live, func(a, b store.Replica) int {
		return cmp.Or(a.Started.Compare(b.Started), cmp.Compare(a.Name, b.Name))
	})
	return oldest.Name == k.opts.Name, nil
}

func (k *KeyRotator) liveSince() time.Time {
	return k.opts.Now().Add(-maxMissedHeartbeats * k.opts.HeartbeatInterval)
}

// removeDeadReplicas deletes the rows that killed processes left. A replica that was only disconnected adds its
// row again with its next heartbeat.
func (k *KeyRotator) removeDeadReplicas(ctx context.Context) error {
	all, err := k.opts.Store.Replicas(ctx, time.Time{})
	for _, r := range all {
		if err == nil && r.Name != k.opts.Name && k.liveSince().Sub(r.Seen) > deadReplicaRetention {
			err = k.opts.Store.RemoveReplica(ctx, r.Name)
		}
	}
	return err
}

// Rotate starts a rotation by adding a version; the leader performs the remaining steps. It returns Conflict
// while an added version is waiting for promotion.
func (k *KeyRotator) Rotate(ctx context.Context) (store.Keyset, error) {
	wrapped, err := newKeyset(ctx, k.opts.Sealer.kek, k.opts.Sealer.ring.Load())
	if err != nil {
		return store.Keyset{}, err
	}
	added, err := k.opts.Store.AddKeyset(ctx, wrapped, k.opts.Now())
	if err == nil {
		k.opts.Log.Info("added a data keyset version", "version", added.Version)
	}
	return added, err
}

// Advance performs every rotation step that is currently possible, and reports whether further steps are
// pending.
func (k *KeyRotator) Advance(ctx context.Context) (more bool, err error) {
	now := k.opts.Now()
	if now.Sub(k.lastRewrap) >= rewrapInterval {
		k.lastRewrap = now
		k.logError(errors.Join(k.Rewrap(ctx), k.removeDeadReplicas(ctx))) // Neither failure blocks a rotation.
	}
	versions, err := k.opts.Store.Versions(ctx)
	if err != nil {
		return false, err
	}
	var primary, added *store.Keyset
	for i := range versions {
		switch versions[i].State {
		case store.KeysetPrimary:
			primary = &versions[i]
		case store.KeysetAdded:
			added = &versions[i]
		}
	}
	if primary == nil {
		return false, core.Errorf(core.CodeInternal, "the store has no primary data keyset")
	}
	if added == nil && k.opts.MaxAge > 0 && now.Sub(primary.Changed) >= k.opts.MaxAge {
		fresh, err := k.Rotate(ctx)
		if err != nil {
			return true, ignoreCode(err, core.CodeConflict)
		}
		added = &fresh
		if err := k.Acknowledge(ctx); err != nil {
			return true, err
		}
	}
	if added != nil {
		switch err := k.opts.Store.PromoteKeyset(ctx, added.Version, k.liveSince(), now); {
		case core.IsCode(err, core.CodeConflict):
			return true, nil // Some replicas have not loaded it yet.
		case err != nil:
			return true, err
		}
		k.opts.Log.Info("promoted a data keyset version to primary", "version", added.Version)
		primary = added
	}
	if _, err := k.opts.Sealer.Load(ctx); err != nil {
		return true, err
	}
	return k.retire(ctx, versions, primary.Version)
}

// retire reseals the rows that use older versions, disables those versions, and destroys the ones whose grace
// period has passed.
func (k *KeyRotator) retire(ctx context.Context, versions []store.Keyset, primary int64) (more bool, err error) {
	if slices.ContainsFunc(versions, func(v store.Keyset) bool {
		return v.Version != primary && (v.State == store.KeysetRetired || v.State == store.KeysetPrimary)
	}) {
		k.purged = false
		if more, err = k.Reseal(ctx, primary); err != nil || more {
			return true, err
		}
	}
	for _, v := range versions {
		switch {
		case v.Version == primary || v.State == store.KeysetAdded:
		case v.State == store.KeysetDisabled:
			if isDestroyed(v) || k.opts.Now().Sub(v.Changed) < k.opts.Grace {
				continue
			}
			if err := k.opts.Store.Rewrap(ctx, v.Version, []byte{}); err != nil {
				return true, err
			}
			k.opts.Log.Info("destroyed a data keyset version", "version", v.Version)
			k.purged = false
		default:
			switch err := k.opts.Store.DisableKeyset(ctx, v.Version, k.opts.Now()); {
			case core.IsCode(err, core.CodeConflict):
				more = true // A newly written row still uses this version.
			case err != nil:
				return true, err
			default:
				k.opts.Log.Info("disabled a data keyset version", "version", v.Version)
			}
		}
	}
	if p, ok := k.opts.Store.(store.Purger); ok && !more && !k.purged {
		if err := p.Purge(ctx); err != nil {
			return true, err
		}
	}
	k.purged = k.purged || !more
	return more, nil
}

// Reseal makes one pass over the rows that are sealed with a version older than primary, and reports whether
// any remain. It skips rows with an active operation, because their worker relies on the copy that it has read
// and will finish soon.
func (k *KeyRotator) Reseal(ctx context.Context, primary int64) (remaining bool, err error) {
	done := 0
	start := time.Now()
	for page, err := range store.Pages(ctx, k.opts.Store, store.Query{SealedBefore: primary, Limit: pageSize}) {
		if err != nil {
			return true, err
		}
		skipped, err := k.resealPage(ctx, page.Resources)
		done += len(page.Resources) - skipped
		remaining = remaining || skipped > 0
		if err != nil {
			return true, err
		}
		if page.Next == "" {
			break
		}

		pace := time.Duration(len(page.Resources)) * time.Second / time.Duration(k.opts.Rate)
		if core.Sleep(ctx, pace-time.Since(start)) != nil {
			return true, ctx.Err()
		}
		start = time.Now()
	}
	if done > 0 {
		k.opts.Log.Info("re-encrypted resources", "version", primary, "resources", done, "left", remaining)
	}
	return remaining, k.resealAttachments(ctx, primary)
}

func (k *KeyRotator) resealPage(ctx context.Context, rows []core.Resource) (skipped int, err error) {
	var (
		mu    sync.Mutex
		group task.Group
		slots = make(chan struct{}, resealConcurrency)
	)
	for _, r := range rows {
		slots <- struct{}{}
		group.Go(func() {
			defer func() { <-slots }()
			rowErr := task.Catch(func() error { return k.resealRow(ctx, r) })
			mu.Lock()
			defer mu.Unlock()
			switch {
			case rowErr == nil:
			case errors.Is(rowErr, errOperationActive), core.IsCode(rowErr, store.CodeChanged), core.IsCode(rowErr, core.CodeNotFound):
				skipped++
			default:
				skipped++
				err = rowErr
			}
		})
	}
	group.Wait()
	return skipped, err
}

// errOperationActive means that a worker may be using the row.
var errOperationActive = errors.New("the resource has an active operation")

func (k *KeyRotator) resealRow(ctx context.Context, r core.Resource) error {
	if !r.State.Terminal() {
		return errOperationActive
	}
	next, unreadable, err := k.opts.Sealer.reseal(r)
	if err != nil {
		return err
	}
	if unreadable > 0 {
		k.opts.Log.Warn("no key decrypts some values of a resource; leaving them unchanged", "resource", r.ID.String(), "values", unreadable)
	}
	return k.opts.Store.Reseal(ctx, store.ResealRequest{
		ID: r.ID, Expect: r.ETag, Properties: next.Properties, Secrets: next.Secrets, Keyset: next.Keyset, Unreadable: unreadable > 0,
	})
}

// Rewrap wraps every version that still uses a former key encryption key with the current one.
func (k *KeyRotator) Rewrap(ctx context.Context) error {
	kek := k.opts.Sealer.kek
	err := kek.Refresh(ctx)
	versions, listErr := k.opts.Store.Versions(ctx)
	if err = errors.Join(err, listErr); err != nil {
		return err
	}
	for _, v := range versions {
		if isDestroyed(v) {
			continue
		}
		wrapped, wrapErr := rewrap(ctx, v, kek)
		if wrapErr == nil && wrapped != nil {
			if wrapErr = k.opts.Store.Rewrap(ctx, v.Version, wrapped); wrapErr == nil {
				k.opts.Log.Info("re-encrypted a data keyset version with the current key", "version", v.Version, "key", kek.Source())
			}
		}
		if wrapErr != nil && v.State != store.KeysetDisabled {
			err = errors.Join(err, wrapErr)
		}
	}
	return err
}

// Status describes the keysets to API clients.
type Status = arm.Keysets

// VersionStatus describes one version. It contains no key material.
type VersionStatus = arm.KeysetVersion

// Status returns the keyset versions and the replicas that a rotation is waiting for.
func (k *KeyRotator) Status(ctx context.Context) (Status, error) {
	versions, err := k.opts.Store.Versions(ctx)
	if err != nil {
		return Status{}, err
	}
	live, err := k.opts.Store.Replicas(ctx, k.liveSince())
	if err != nil {
		return Status{}, err
	}
	out := Status{Key: k.opts.Sealer.kek.Source()}
	for _, v := range versions {
		state := string(v.State)
		if isDestroyed(v) {
			state = "Destroyed"
		}
		if v.State == store.KeysetAdded {
			for _, r := range live {
				if r.Keyset < v.Version {
					out.Waiting = append(out.Waiting, r.Name)
				}
			}
		}
		out.Versions = append(out.Versions, VersionStatus{Version: v.Version, State: state, Created: v.Created, Changed: v.Changed})
	}
	return out, nil
}

// ignoreCode returns nil if err has the given code, and err otherwise.
func ignoreCode(err error, code core.Code) error {
	if core.IsCode(err, code) {
		return nil
	}
	return err
}
