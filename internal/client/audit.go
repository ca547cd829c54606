package client

import (
	"context"
	"strconv"
	"time"

	"github.com/radial-project/radial/api/arm"
)

// auditRecords is where the audit log is read.
const auditRecords = "/planes/radius/local/providers/System.Resources/auditRecords"

// AuditQuery narrows the audit log. Zero fields do not restrict.
type AuditQuery struct {
	// Principal as records have it, such as user:ann.
	Principal string
	// ID is an id: what was asked at or below it.
	ID string
	// Since is included, Until is not.
	Since, Until time.Time
	// Refused leaves out what was allowed.
	Refused bool
	// Limit ends the list early; 0 is all of it.
	Limit int
}

// AuditRecords lists decisions, the newest first.
func (c *Client) AuditRecords(ctx context.Context, q AuditQuery) ([]arm.AuditRecord, error) {
	query := version(apiVersionUCP)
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
	return collect[arm.AuditRecord](ctx, c, auditRecords, query, q.Limit)
}
