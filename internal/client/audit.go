package client

import (
	"context"
	"strconv"
	"time"

	"github.com/radial-project/radial/api/arm"
)

// auditRecordsPath is the path of the audit log.
const auditRecordsPath = "/planes/radius/local/providers/System.Resources/auditRecords"

// AuditQuery filters the audit log. Zero fields match everything.
type AuditQuery struct {
	// Principal selects the records of one caller, such as user:ann.
	Principal string
	// ID selects requests for this resource id or any id below it.
	ID string
	// Since is inclusive and Until is exclusive.
	Since, Until time.Time
	// Refused selects only denied requests.
	Refused bool
	// Limit is the maximum number of records. Zero means no limit.
	Limit int
}

// AuditRecords lists authorization decisions, newest first.
func (c *Client) AuditRecords(ctx context.Context, q AuditQuery) ([]arm.AuditRecord, error) {
	query := versionQuery(apiVersionUCP)
	for name, v := range map[string]string{"principal": q.Principal, "id": q.ID} {
		if v != "" {
			query.Set(name, v)
		}
	}
	for name, t := range map[string]time.Time{"since": q.Since, "until": q.Until} {
		if !t.IsZero() {
			query.Set(name, t.UTC().Format(time.RFC3339Nano))
		}
	}
	if q.Refused {
		query.Set("refused", "true")
	}
	if q.Limit > 0 {
		query.Set("top", strconv.Itoa(min(q.Limit, 1000)))
	}
	return collect[arm.AuditRecord](ctx, c, auditRecordsPath, query, q.Limit)
}
