// Package audit records authorization decisions. Each decision is one [Record], which contains no bodies and no
// secrets.
//
// # Guarantees
//
//   - [Log.Record] never blocks a request.
//   - No record is lost silently. Records that do not fit into the queue are counted and logged as an error,
//     and the next batch includes a record with their number. A failed batch is retried until the log is
//     closed.
//   - Records reach the sink in the order in which they arrived.
//   - Every string in a record has a length limit, and no single caller can fill the queue.
//
// A [Throttle] in front of the log counts floods of denials instead of recording them, and a [BoundedStore]
// behind it limits the size of the stored log.
package audit

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
)

// Record is one decision.
type Record struct {
	At time.Time `json:"at"`
	// Request is the x-ms-request-id of the response.
	Request string `json:"request"`
	// Principal is "user:name" or "serviceAccount:namespace/name", or empty for an unauthenticated caller.
	// Authentication is the authentication method.
	Principal      string `json:"principal,omitempty"`
	Authentication string `json:"authentication,omitempty"`
	// Source is the address that the request came from.
	Source string `json:"source,omitempty"`
	// Verb is the access that was requested to ID.
	Verb    string `json:"verb"`
	ID      string `json:"id,omitempty"`
	Method  string `json:"method,omitempty"`
	Allowed bool   `json:"allowed"`
	// Reason names the role that allowed the access, or explains the denial.
	Reason string `json:"reason,omitempty"`
	// Lost is the number of lost records, in a record that reports a loss.
	Lost int64 `json:"lost,omitempty"`
	// Count is set in a record that summarizes decisions which a [Throttle]
	// counted. Its reason has the number too.
	Count int64 `json:"count,omitempty"`
}

// verbLost is the verb of a record that reports lost records.
const verbLost = "audit-lost"

// Sink stores records. Append stores all of them or returns an error, after which it may be called again with
// the same records.
type Sink interface {
	Append(ctx context.Context, records []Record) error
}

// Options configures a [Log]. Sink is required.
type Options struct {
	Sink Sink
	// Queue is the capacity of the queue. The default of 16,384 lasts about ten seconds at the highest write
	// rate of a SQLite store.
	Queue int
	// Batch is the maximum number of decisions in one call of the sink. The default is 512.
	Batch int
	// Linger is how long the first record of a batch waits for more. The default is 50 ms.
	Linger time.Duration
	Log    *slog.Logger
	// Retry returns the delay after the n-th consecutive failure of the sink, counting from 1. By default the
	// delay doubles from 100 ms to 10 s.
	Retry func(n int) time.Duration
}

// Log queues records and writes them to a sink in batches.
type Log struct {
	opts    Options
	queue   chan Record
	closing chan struct{}
	done    chan struct{}
	once    sync.Once
	// ctx is canceled when the context of Close is done.
	ctx    context.Context
	cancel context.CancelFunc

	// mu keeps records from entering the queue after it was drained for the
	// last time.
	mu     sync.Mutex
	closed bool
	// queued counts the records in the queue by callerKey.
	queued *share.Usage

	dropped, written, failures atomic.Int64
	// unreported counts the dropped records that no written record has reported yet.
	unreported atomic.Int64
}

// New starts a log. Call Close to flush it.
func New(o Options) *Log {
	o.Queue, o.Batch, o.Linger = cmp.Or(o.Queue, 16384), cmp.Or(o.Batch, 512), cmp.Or(o.Linger, 50*time.Millisecond)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Retry == nil {
		o.Retry = func(n int) time.Duration {
			return core.Backoff{Initial: 100 * time.Millisecond, Max: 10 * time.Second}.Delay(n - 1)
		}
	}
	l := &Log{opts: o, queue: make(chan Record, o.Queue), closing: make(chan struct{}), done: make(chan struct{})}
	l.queued = share.NewUsage("queued audit records", o.Queue)
	l.ctx, l.cancel = context.WithCancel(context.Background())
	task.Essential(l.run)
	return l
}

// Record queues one record. It never blocks.
func (l *Log) Record(r Record) {
	if r.At.IsZero() {
		r.At = time.Now().UTC()
	}
	if l.enqueue(r.sanitize()) {
		return
	}
	l.dropped.Add(1)
	if l.unreported.Add(1) == 1 { // Only the first loss is logged, so that a full queue does not flood the log.
		l.opts.Log.Error("decisions are missing from the audit log: its queue is full because the sink cannot keep up", "queue", l.opts.Queue)
	}
}

// enqueue adds a record to the queue. It reports false if the log is closed, or if the record's caller has used up its share of the queue.
func (l *Log) enqueue(r Record) bool {
	caller := cmp.Or(callerKey(r.Principal), share.Anonymous)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || l.queued.Left(caller) == 0 {
		return false
	}
	l.queued.Add(caller, 1)
	l.queue <- r
	return true
}

// releaseSlot stops counting a dequeued record against its caller, and returns the record.
func (l *Log) releaseSlot(r Record) Record {
	caller := cmp.Or(callerKey(r.Principal), share.Anonymous)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.queued.Add(caller, -1)
	return r
}

// Dropped returns the number of lost records.
func (l *Log) Dropped() int64 { return l.dropped.Load() }

// Written returns the number of records that the sink has stored.
func (l *Log) Written() int64 { return l.written.Load() }

// Close flushes the queue, giving up when ctx is done. The error reports how many records could not be written.
func (l *Log) Close(ctx context.Context) error {
	l.once.Do(func() {
		l.mu.Lock()
		l.closed = true
		l.mu.Unlock()
		close(l.closing)
	})
	stop := context.AfterFunc(ctx, l.cancel)
	defer stop()
	<-l.done
	if n := l.unreported.Load(); n > 0 {
		return fmt.Errorf("%d decisions could not be written to the audit log", n)
	}
	return nil
}

func (l *Log) run() {
	defer close(l.done)
	defer l.cancel()
	for {
		select {
		case r := <-l.queue:
			l.write(l.fillBatch([]Record{l.releaseSlot(r)}))
		case <-l.closing:
			l.drain()
			return
		}
	}
}

// drain writes the remaining records after the log has been closed.
func (l *Log) drain() {
	for {
		batch := l.appendQueued(nil)
		if len(batch) == 0 && l.unreported.Load() == 0 {
			return
		}
		if !l.write(batch) {
			if left := l.appendQueued(nil); len(left) > 0 {
				l.countLost(len(left))
				continue
			}
			return
		}
	}
}

// appendQueued adds queued records to a batch without blocking.
func (l *Log) appendQueued(batch []Record) []Record {
	for len(batch) < l.opts.Batch {
		select {
		case r := <-l.queue:
			batch = append(batch, l.releaseSlot(r))
		default:
			return batch
		}
	}
	return batch
}

// fillBatch adds records to a batch until it is full, Linger has passed or the log is closed.
func (l *Log) fillBatch(batch []Record) []Record {
	timer := time.NewTimer(l.opts.Linger)
	defer timer.Stop()
	for len(batch) < l.opts.Batch {
		select {
		case r := <-l.queue:
			batch = append(batch, l.releaseSlot(r))
		case <-timer.C:
			return batch
		case <-l.closing:
			return l.appendQueued(batch)
		}
	}
	return batch
}

// write passes a batch to the sink, retrying until it succeeds or Close gives up. It returns false if the batch
// was lost.
func (l *Log) write(batch []Record) bool {
	unreported := l.unreported.Load()
	if unreported > 0 {
		batch = append(batch, Record{At: time.Now().UTC(), Verb: verbLost, Lost: unreported,
			Reason: fmt.Sprintf("%d decisions could not be recorded", unreported)})
	}
	for n := 1; ; n++ {
		err := l.opts.Sink.Append(l.ctx, batch)
		if err == nil {
			l.written.Add(int64(len(batch)))
			l.unreported.Add(-unreported)
			return true
		}
		l.failures.Add(1)
		if n == 1 {
			l.opts.Log.Error("cannot write the audit log; retrying", "records", len(batch), "error", err.Error())
		}
		if core.Sleep(l.ctx, l.opts.Retry(n)) != nil {
			if unreported > 0 {
				batch = batch[:len(batch)-1] // The losses that the last record reports are already counted.
			}
			l.countLost(len(batch))
			return false
		}
	}
}

func (l *Log) countLost(n int) {
	l.dropped.Add(int64(n))
	l.unreported.Add(int64(n))
}

// Describe implements [prometheus.Collector].
func (l *Log) Describe(c chan<- *prometheus.Desc) { prometheus.DescribeByCollect(l, c) }

var (
	descWritten  = prometheus.NewDesc("radial_audit_records_total", "Decisions written to the audit log.", nil, nil)
	descDropped  = prometheus.NewDesc("radial_audit_records_lost_total", "Decisions that could not be written to the audit log.", nil, nil)
	descFailures = prometheus.NewDesc("radial_audit_write_failures_total", "Attempts to write to the audit log that failed.", nil, nil)
	descWaiting  = prometheus.NewDesc("radial_audit_queue_records", "Decisions waiting to be written.", nil, nil)
)

// Collect implements [prometheus.Collector].
func (l *Log) Collect(c chan<- prometheus.Metric) {
	c <- prometheus.MustNewConstMetric(descWritten, prometheus.CounterValue, float64(l.written.Load()))
	c <- prometheus.MustNewConstMetric(descDropped, prometheus.CounterValue, float64(l.dropped.Load()))
	c <- prometheus.MustNewConstMetric(descFailures, prometheus.CounterValue, float64(l.failures.Load()))
	c <- prometheus.MustNewConstMetric(descWaiting, prometheus.GaugeValue, float64(len(l.queue)))
}
