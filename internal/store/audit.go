package store

import (
	"context"
	"time"

	"github.com/radial-project/radial/api/arm"
)

// Audit stores authorization decisions. Records are immutable; they are deleted when they are too old or too
// many.
type Audit interface {
	// AppendAudit adds records atomically.
	AppendAudit(ctx context.Context, records []AuditRecord) error
	// AuditRecords returns a page of records, newest first.
	AuditRecords(ctx context.Context, q AuditQuery) (AuditPage, error)
	// DeleteAudit deletes records by their Seq. Unknown numbers are ignored.
	DeleteAudit(ctx context.Context, seqs []int64) error
}

// AuditRecord is one authorization decision. It never contains a secret.
type AuditRecord = arm.AuditRecord

// AuditQuery selects audit records. Zero fields match everything.
type AuditQuery struct {
	Principal string
	// Target selects requests for this id or any id below it, ignoring case.
	Target string
	// Refused selects only denied requests.
	Refused bool
	// From is inclusive and To is exclusive.
	From, To time.Time
	Limit    int
	// After is the Next token of the previous page.
	After string
}

// AuditPage is one page of audit records. Next is empty on the last page.
type AuditPage struct {
	Records []AuditRecord
	Next    string
}
