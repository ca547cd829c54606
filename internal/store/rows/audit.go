package rows

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rules"
)

// AppendAudit implements [store.Audit].
func (s *Shared) AppendAudit(ctx context.Context, records []store.AuditRecord) error {
	list, err := auditRows(records, s.Nanos)
	if err != nil || len(records) == 0 {
		return err
	}
	return s.exec(ctx, s.sql.InsertAudit, list)
}

// AuditRecords implements [store.Audit].
func (s *Shared) AuditRecords(ctx context.Context, q store.AuditQuery) (page store.AuditPage, err error) {
	w := &Where{Dialect: s.sql}
	query, err := selectAudit(q, w)
	if err != nil {
		return page, err
	}
	err = s.db.Read(ctx, query, w.Args, addAudit(&page, q.Limit))
	if err != nil {
		return store.AuditPage{}, err
	}
	return page, nil
}

// DeleteAudit implements [store.Audit].
func (s *Shared) DeleteAudit(ctx context.Context, seqs []int64) error {
	if len(seqs) == 0 {
		return nil
	}
	return s.exec(ctx, s.deleteUnlocked("audit", "seq", `seq`+s.sql.InList), s.sql.List(seqs))
}

// auditColumns lists the columns of the audit table, aliased as a.
const auditColumns = `a.seq, a.time, a.principal, a.action, a.target, a.allowed, a.reason, a.source, a.request`

// scanAudit decodes a row of auditColumns.
func scanAudit(sc Scan) (store.AuditRecord, error) {
	var r store.AuditRecord
	var at int64
	err := sc(&r.Seq, &at, &r.Principal, &r.Action, &r.Target, &r.Allowed, &r.Reason, &r.Source, &r.Request)
	r.Time = DecodeTime(at)
	return r, err
}

// auditRows encodes records for [Dialect.InsertAudit], as a JSON array of objects with a one-letter field for
// each column.
func auditRows(records []store.AuditRecord, nanos func(time.Time) int64) (string, error) {
	list := make([]map[string]any, len(records))
	for i, r := range records {
		list[i] = map[string]any{"t": nanos(r.Time), "p": r.Principal, "a": r.Action, "i": r.Target, "k": strings.ToLower(r.Target),
			"l": r.Allowed, "r": r.Reason, "s": r.Source, "q": r.Request}
	}
	b, err := json.Marshal(list)
	if err != nil {
		return "", core.Errorf(core.CodeInternal, "encode audit records: %w", err)
	}
	return string(b), nil
}

// selectAudit builds the query for a page of records, newest first. Records are ordered by their time, even if
// they were inserted late.
func selectAudit(q store.AuditQuery, w *Where) (string, error) {
	if q.Principal != "" {
		w.Add(`a.principal = ?`, q.Principal)
	}
	if q.Target != "" {
		key := strings.TrimSuffix(strings.ToLower(q.Target), "/")
		from, to := rules.KeyRange(key)
		w.Add(`(a.target_key = ? OR a.target_key > ? AND a.target_key < ?)`, key, from, to)
	}
	if q.Refused {
		w.Add(`NOT a.allowed`)
	}
	if !q.From.IsZero() {
		w.Add(`a.time >= ?`, EncodeTime(q.From))
	}
	if q.After != "" { // The token already implies the limit To.
		at, seq, err := parseAuditToken(q.After)
		if err != nil {
			return "", err
		}
		w.Add(`(a.time, a.seq) < (?, ?)`, at, seq)
	} else if !q.To.IsZero() {
		w.Add(`a.time < ?`, EncodeTime(q.To))
	}
	return `SELECT ` + auditColumns + ` FROM audit a` + w.String() + ` ORDER BY a.time DESC, a.seq DESC` + w.Limit(q.Limit), nil
}

// parseAuditToken parses a page token that addAudit produced.
func parseAuditToken(s string) (at, seq int64, err error) {
	a, b, _ := strings.Cut(s, ".")
	at, err1 := strconv.ParseInt(a, 10, 64)
	seq, err2 := strconv.ParseInt(b, 10, 64)
	if cmp.Or(err1, err2) != nil {
		return 0, 0, invalidPageToken(s)
	}
	return at, seq, nil
}

// addAudit returns a callback that adds the rows of selectAudit to a page.
func addAudit(page *store.AuditPage, limit int) func(Scan) error {
	return func(sc Scan) error {
		if limit > 0 && len(page.Records) == limit {
			last := page.Records[limit-1]
			page.Next = fmt.Sprintf("%d.%d", EncodeTime(last.Time), last.Seq)
			return nil
		}
		r, err := scanAudit(sc)
		page.Records = append(page.Records, r)
		return err
	}
}
