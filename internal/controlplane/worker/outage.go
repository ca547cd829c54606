package worker

import (
	"context"
	"errors"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// errOutage ends the context of a controller whose call to the store met an outage.
var errOutage = errors.New("the store is unavailable")

const (
	// maxReloadPause bounds the pause between two attempts to reach the store.
	maxReloadPause = 500 * time.Millisecond
	// maxRerunPause bounds the pause between two runs of a controller while the store
	// answers but refuses the controller's writes, as on a full disk.
	maxRerunPause = 10 * time.Second
)

// callThroughOutages runs the controller, and runs it again under the same lease
// whenever an outage of the store interrupts it. To the controller that looks like a
// shutdown and a restart, except that credentials held in memory are still there.
func (p *Pool) callThroughOutages(ctx context.Context, job *Job) (Outcome, error) {
	if job.Operation.Crashes >= suspectAfter {
		p.o.Log.Warn("operation runs in isolation because its worker died repeatedly", "operation", job.Operation.ID,
			"resource", job.Operation.ResourceID.String(), "crashes", job.Operation.Crashes)
	}
	ctx, err := job.activity.start(ctx)
	if err != nil {
		return Outcome{}, err
	}
	if p.o.Reader == nil {
		return p.call(ctx, job)
	}
	backoff := core.Backoff{Initial: minPause, Max: maxRerunPause}
	for rerun := 0; ; rerun++ {
		run, cancel := context.WithCancelCause(ctx)
		outcome, err := p.call(store.OnOutage(run, func(error) { cancel(errOutage) }), job)
		cancel(nil)
		if outcome.Failure != nil && errors.Is(context.Cause(ctx), errLeaseLost) {
			return Outcome{}, errLeaseLost // The failure may be that of a call to a store that hangs.
		}
		if err == nil && outcome.Failure == nil || !errors.Is(context.Cause(run), errOutage) {
			return outcome, err
		}
		p.o.Log.Warn("the store is unavailable; the operation continues when it is back", "operation", job.Operation.ID)
		job.Say("The store was unavailable; continuing from what was recorded.")
		if err := p.awaitStore(ctx, job, backoff.Delay(rerun)); err != nil {
			return Outcome{}, err
		}
	}
}

// awaitStore pauses, and then reloads the job as soon as the store answers.
func (p *Pool) awaitStore(ctx context.Context, job *Job, pause time.Duration) error {
	backoff := core.Backoff{Initial: pause, Max: maxReloadPause}
	for retry := 1; ; retry++ {
		if err := core.Pause(ctx, pause); err != nil {
			return err
		}
		if err := p.reload(ctx, job); !core.IsCode(err, core.CodeUnavailable) {
			return err
		}
		pause = backoff.Delay(retry)
	}
}

// reload checks that the job is still leased and reads what its last run recorded.
func (p *Pool) reload(ctx context.Context, job *Job) (err error) {
	op := &job.Operation
	if err := p.o.Queue.Renew(ctx, op.ID, op.Fence, p.o.Now().Add(p.o.Lease)); err != nil {
		return err
	}
	if job.Resource, _, err = p.o.Reader.Get(ctx, op.ResourceID); err != nil {
		return err
	}
	job.Outputs, err = p.o.Reader.Outputs(ctx, op.ResourceID)
	return err
}
