package applier

import (
	"context"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/runtime/task"
)

// Record updates the inventory in one commit: it inserts or replaces put and removes drop.
type Record func(ctx context.Context, put []core.Output, drop []core.ID) error

// flushTimeout limits each write after a run is canceled. Operations that were in flight must still be
// recorded.
const flushTimeout = 5 * time.Second

// A run that has made promptCommits commits collects the changes that nobody waits for during batchDelay, so that a large run does
// not pay a commit for every object. As on a slow disk, the attempt after a kill repeats the writes that were not recorded.
const (
	promptCommits = 32
	batchDelay    = 25 * time.Millisecond
)

// lazyDelay is how long a change of [recorder.putLazily] waits for others.
const lazyDelay = 500 * time.Millisecond

// recorder writes journal changes in batches.
type recorder struct {
	in   chan journalChange
	done chan struct{}
	err  error // valid once done is closed
}

type journalChange struct {
	put  []core.Output
	drop []core.ID
	// ack, if set, receives the result of the write.
	ack chan error
	// lazy means that the change may wait for lazyDelay.
	lazy bool
}

// startRecorder starts a recorder. If a commit fails, failed is called once and nothing more is written. A nil
// record discards all changes.
func startRecorder(ctx context.Context, record Record, failed func(error)) *recorder {
	r := &recorder{in: make(chan journalChange, 64), done: make(chan struct{})}
	task.Essential(func() {
		defer close(r.done)
		commits := 0
		for c := range r.in {
			commits++
			all, acks := r.collect(c, commits > promptCommits)
			redact.Names(ctx, all.put)
			if r.err == nil && record != nil {
				if r.err = task.Catch(func() error { return writeBatch(ctx, record, all) }); r.err != nil {
					failed(r.err)
				}
			}
			for _, ack := range acks {
				ack <- r.err
			}
		}
	})
	return r
}

// collect returns c with the changes that have arrived after it, and the channels of those who wait for them. It waits for more
// while all are lazy, and with linger until somebody waits for it.
func (r *recorder) collect(c journalChange, linger bool) (all journalChange, acks []chan error) {
	due := time.NewTimer(lazyDelay)
	defer due.Stop()
	allLazy := true
	for more := true; more; {
		all.put, all.drop = append(all.put, c.put...), append(all.drop, c.drop...)
		if c.ack != nil {
			acks = append(acks, c.ack)
		}
		if allLazy && !c.lazy {
			allLazy = false
			due.Reset(batchDelay)
		}

		awaitsMore := allLazy || (linger && len(acks) == 0)
		if len(r.in) == 0 && !awaitsMore {
			break
		}
		select {
		case c, more = <-r.in:
		case <-due.C:
			more = false
		}
	}
	return all, acks
}

// writeBatch records c even if ctx is done. This is safe because the store rejects writes from a run that has
// lost its lease.
func writeBatch(ctx context.Context, record Record, c journalChange) error {
	if ctx.Err() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), flushTimeout)
		defer cancel()
		return record(ctx, c.put, c.drop)
	}
	err := record(ctx, c.put, c.drop)
	if err != nil && ctx.Err() != nil { // ctx was canceled during the write.
		return writeBatch(ctx, record, c)
	}
	return err
}

func (r *recorder) put(outs ...core.Output) { r.in <- journalChange{put: outs} }
func (r *recorder) drop(id core.ID)         { r.in <- journalChange{drop: []core.ID{id}} }

// putLazily is put for an entry whose loss in a kill only repeats a write. It shares the commit of the changes that follow it.
func (r *recorder) putLazily(out core.Output) {
	r.in <- journalChange{put: []core.Output{out}, lazy: true}
}

// commit writes outs and waits for the result.
func (r *recorder) commit(outs []core.Output) error {
	ack := make(chan error, 1)
	r.in <- journalChange{put: outs, ack: ack}
	return <-ack
}

// close flushes pending changes and returns the error of the failed commit, if any.
func (r *recorder) close() error {
	close(r.in)
	<-r.done
	return r.err
}
