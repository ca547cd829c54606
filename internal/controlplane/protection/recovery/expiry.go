package recovery

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// This file ends the windows of the entries with data outside the cluster.

// announcement is how long before an expiry an alert announces it.
const announcement = 24 * time.Hour

var expiryBackoff = core.Backoff{Initial: 5 * time.Second, Max: time.Hour}

// These are the reasons for which an entry does not expire. They are worded to follow "because".
const (
	keptForReport  = "a move away from it is still reported: see `radial recovery abandoned`"
	keptForRestore = "it comes from a restored backup of Radial's database, and may be in use again"
	keptWindowOff  = "the recovery window is off"
)

// reviewTime returns when an open report extends a deadline. That is early enough that no acknowledgement destroys data unannounced.
func reviewTime(deadline time.Time, window time.Duration) time.Time {
	return deadline.Add(-min(announcement, window/2))
}

// keptBecause returns why an entry does not expire at present, or "".
func (s *Service) keptBecause(ctx context.Context, entry *record) (string, error) {
	settings, err := s.settingsFor(ctx, entry)
	switch resumed := s.o.Resources.Resumed; {
	case err != nil, entry.Deferred.Forgotten:
		return "", err
	case entry.row.Restored(), resumed != nil && entry.Written.Before(resumed()):
		return keptForRestore, nil
	case settings.Window == 0:
		return keptWindowOff, nil
	}

	if reported, err := s.isReported(ctx, entry, entry.Deferred.members()); !reported {
		return "", err
	}
	return keptForReport, nil
}

// checkMayExpire is the last check of an expiry. Its operation may come from a backup, or have waited for long.
func (s *Service) checkMayExpire(ctx context.Context, entry *record) error {
	reason, err := s.keptBecause(ctx, entry)
	if err != nil {
		return err
	}
	for _, at := range entry.Sites {
		if in, err := s.newClusters().get(ctx, at.Cluster); err == nil && at.ConfigID != "" && in.configID != at.ConfigID {
			reason = keptForRestore
		}
	}
	if reason != "" {
		return core.Errorf(core.CodeDeletionRefused, "%s is not destroyed, because %s", entry.Deferred, reason)
	}

	now, err := s.get(ctx, entry.Resource.ID)
	outputs, outputsErr := s.o.Store.Outputs(ctx, entry.Resource.ID)
	switch {
	case err != nil, ignoreNotFound(outputsErr) != nil:
		return cmp.Or(err, outputsErr)
	case slices.ContainsFunc(outputs, func(o core.Output) bool { return o.ID.Equal(entry.Deferred.Objects[0].Output) }):
		return sharedError(entry, now.ID, "has run the same recipe without it, as release 0.5.0 does")
	case now.State == core.StateSucceeded:
		return nil
	case !now.ID.IsZero():
		return sharedError(entry, now.ID, "is not provisioned, and may be waiting for it")
	}

	users, err := s.o.Store.Dependents(ctx, store.DependentsQuery{Of: entry.Resource.ID, Limit: 1})
	if users.Count > 0 {
		return sharedError(entry, users.IDs[0], "still connects to it")
	}
	return err
}

// expireDeferred follows the entries until ctx is done.
func (s *Service) expireDeferred(ctx context.Context) {
	concerns := func(c store.Change) bool { return isDeferred(c.ID) || core.IsEnvironment(c.ID.Type()) }
	noted := -1
	s.repeat(ctx, "end the windows of data outside the cluster", concerns, func(changefeed.Batch) (next time.Time, _ error) {
		entries, failure := s.deferred.Get(ctx)
		if failure != nil {
			return next, failure
		}

		running := 0
		for _, entry := range entries {
			if !entry.Deferred.Forgotten {
				running++
			}
			again, err := s.expire(ctx, entry)
			next, failure = earliest(next, again), cmp.Or(failure, err)
		}

		if running != noted {
			if err := s.o.NoteRunning(ctx, running); err != nil {
				return next, err
			}
			noted = running
		}
		return next, failure
	})
}

// repeat calls pass now, after each change that concerns it, and at the time that it returns unless that is zero.
func (s *Service) repeat(
	ctx context.Context, what string, concerns func(store.Change) bool, pass func(changefeed.Batch) (time.Time, error),
) {
	var batch changefeed.Batch
	changes := s.o.Feed.SubscribeFromNow()
	for failures := 0; ctx.Err() == nil; {
		next, err := pass(batch)
		if err == nil {
			failures = 0
		} else if ctx.Err() == nil {
			s.o.Log.Warn("cannot "+what+"; will retry", "error", err.Error())
			next, failures = earliest(next, s.o.Now().Add(retryBackoff.Delay(failures))), failures+1
		}

		delay := time.Duration(math.MaxInt64)
		if !next.IsZero() {
			delay = next.Sub(s.o.Now())
		}
		waiting, cancel := context.WithTimeout(ctx, delay)
		batch, _ = changes.NextMatch(waiting, func(c store.Change) bool { return c.Kind == store.ChangeReset || concerns(c) })
		cancel()
	}
}

// expire takes the next step for a cached entry, and returns when to look at it again. A write causes another look by itself.
func (s *Service) expire(ctx context.Context, cached *record) (next time.Time, _ error) {
	d, now := cached.Deferred, s.o.Now().UTC()
	if review := reviewTime(d.Deadline, cached.Window); now.Before(review) {
		return review, nil
	}
	due := d.Deadline
	if retry := d.Attempted.Add(expiryBackoff.Delay(max(d.Attempts-1, 0))); !d.Forgotten && retry.After(due) {
		due = retry
	}

	reason, err := s.keptBecause(ctx, cached)
	switch {
	case err != nil, reason != "" && reason != keptForReport:
		return next, err
	case reason == "" && now.Before(due):
		return due, nil
	}

	entry, err := s.read(ctx, cached.name)
	switch {
	case entry == nil, entry.row.ETag != cached.row.ETag:
	case d.Forgotten:
		err = s.deferredTable.Remove(ctx, entry.row)
	case reason == keptForReport:
		err = s.amendDeferred(ctx, entry, func(d *deferredDeletion) { d.Deadline = now.Add(entry.Window) })
	default:
		if err = s.amendDeferred(ctx, entry, func(d *deferredDeletion) { d.Attempts, d.Attempted = d.Attempts+1, now }); err == nil {
			_, err = s.startDestruction(ctx, entry, core.KindExpire, "")
		}
	}
	return next, ignoreRace(err)
}

// ignoreRace drops the error of a write that has met another write or an operation. The feed reports those.
func ignoreRace(err error) error {
	if core.IsCode(err, store.CodeChanged) || core.IsCode(err, core.CodeConflict) {
		return nil
	}
	return ignoreNotFound(err)
}
