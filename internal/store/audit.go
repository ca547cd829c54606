package store

import (
	"context"
	"time"

	"github.com/radial-project/radial/api/arm"
)

// Audit keeps who was allowed and refused what. Records are added and,
// when they are old or too many, deleted; nothing changes one.
type Audit interface {
	// AppendAudit adds records, all or none.
	AppendAudit(ctx context.Context, records []AuditRecord) error
	// AuditRecords returns a page, the newest first.
	AuditRecords(ctx context.Context, q AuditQuery) (AuditPage, error)
	// DeleteAudit deletes records by their Seq. Unknown numbers are ignored.
	DeleteAudit(ctx context.Context, seqs []int64) error
}

// AuditRecord is one decision. It never holds a secret.
type AuditRecord = arm.AuditRecord

// AuditQuery selects records. Zero fields do not restrict.
type AuditQuery struct {
	Principal string
	// Target is an id; what was asked at or below it matches, without case.
	Target string
	// Refused leaves out what was allowed.
	Refused bool
	// From is included, To is not.
	From, To time.Time
	Limit    int
	// After is the Next of the page before.
	After string
}

// AuditPage is one page of records; Next is "" on the last.
type AuditPage struct {
	Records []AuditRecord
	Next    string
}
