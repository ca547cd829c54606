package audit

import (
	"context"
	"errors"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// StoreSink writes records to the control plane's store, where old records expire.
type StoreSink struct{ Store store.Audit }

// Append implements [Sink].
func (s StoreSink) Append(ctx context.Context, records []Record) error {
	rows := make([]store.AuditRecord, len(records))
	for i, r := range records {
		rows[i] = store.AuditRecord{Time: r.At, Principal: r.Principal, Action: sanitizeText(r.action(), maxName), Target: r.ID,
			Allowed: r.Allowed, Reason: r.Reason, Source: r.Source, Request: r.Request}
	}
	return s.Store.AppendAudit(ctx, rows)
}

// action returns the verb, followed by the resource type if the record's id has one.
func (r Record) action() string {
	id, err := core.ParseID(r.ID)
	if err != nil || id.Type() == "" {
		return r.Verb
	}
	return strings.TrimSpace(r.Verb + " " + id.Type())
}

// MultiSink returns a sink that writes to all given sinks. When a batch is retried, the sinks that have already
// stored it are skipped.
func MultiSink(sinks ...Sink) Sink { return &multiSink{sinks: sinks, done: make([]bool, len(sinks))} }

// multiSink is not safe for concurrent use. It serves one log, which appends one batch at a time.
type multiSink struct {
	sinks []Sink
	done  []bool
}

// Append implements [Sink].
func (s *multiSink) Append(ctx context.Context, records []Record) error {
	var errs []error
	for i, sink := range s.sinks {
		if s.done[i] {
			continue
		}
		err := sink.Append(ctx, records)
		s.done[i] = err == nil
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	clear(s.done)
	return nil
}
