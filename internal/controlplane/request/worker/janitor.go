package worker

import (
	"context"
	"log/slog"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Defaults for JanitorOptions.
const (
	defaultExpireInterval = 15 * time.Second
	defaultSweepInterval  = 10 * time.Minute
)

// janitorBatchSize limits the rows per transaction, so that the janitor does not block other writes for long.
const janitorBatchSize = 500

// JanitorStore is the part of the store that RunJanitor uses.
type JanitorStore interface {
	Expire(ctx context.Context, e store.Expiry) ([]core.Operation, error)
	Sweep(ctx context.Context, s store.Sweep) (int, error)
}

// JanitorOptions configures RunJanitor. Store is required.
type JanitorOptions struct {
	Store JanitorStore
	// Operations and Audit are the retention periods of finished operations and of audit records. Zero selects
	// the store's default.
	Operations, Audit time.Duration
	// Expire is the interval between checks for unleased operations that are past their deadline. Sweep is the
	// interval between deletions of old records.
	Expire, Sweep time.Duration
	Log           *slog.Logger
	Now           func() time.Time
}

// RunJanitor cancels waiting operations that are past their deadline and deletes records that are past their
// retention period, until ctx is done. Any number of processes may run it concurrently.
func RunJanitor(ctx context.Context, o JanitorOptions) {
	if o.Operations <= 0 {
		o.Operations = store.DefaultOperationRetention
	}
	if o.Audit <= 0 {
		o.Audit = store.DefaultAuditRetention
	}
	if o.Expire <= 0 {
		o.Expire = defaultExpireInterval
	}
	if o.Sweep <= 0 {
		o.Sweep = defaultSweepInterval
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	expire, sweep := time.NewTicker(o.Expire), time.NewTicker(o.Sweep)
	defer expire.Stop()
	defer sweep.Stop()
	for {
		var err error
		select {
		case <-ctx.Done():
			return
		case <-expire.C:
			err = o.expire(ctx)
		case <-sweep.C:
			err = o.sweep(ctx)
		}
		if err != nil && ctx.Err() == nil {
			o.Log.Warn("cannot clean up the operation history; will retry", "error", err.Error())
		}
	}
}

func (o *JanitorOptions) expire(ctx context.Context) error {
	for {
		expired, err := o.Store.Expire(ctx, store.Expiry{
			Error: core.Errorf(core.CodeCanceled, "the operation passed its deadline before a worker could finish it. "+resumeHint),
			Now:   o.Now(), Limit: janitorBatchSize,
		})
		if err != nil {
			return err
		}
		for _, op := range expired {
			o.Log.Info("operation finished", "operation", op.ID, "resource", op.ResourceID.String(), "state", string(op.State), "error", "deadline")
		}
		if len(expired) < janitorBatchSize {
			return nil
		}
	}
}

func (o *JanitorOptions) sweep(ctx context.Context) error {
	now := o.Now()
	for {
		deleted, err := o.Store.Sweep(ctx, store.Sweep{Operations: now.Add(-o.Operations), Audit: now.Add(-o.Audit), Limit: janitorBatchSize})
		if err != nil || deleted < janitorBatchSize {
			return err
		}
	}
}
