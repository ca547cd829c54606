// Package audit implements radial audit.
package audit

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial audit.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{Use: "audit", Short: "Inspect the audit log"}
	c.AddCommand(auditList(f))
	return c
}

func auditList(f *cmdutil.Factory) *cobra.Command {
	var q client.AuditQuery
	var since, until string
	var filter resolve.Filter
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List authorization decisions, newest first", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide"),
		Long: `List the control plane's authorization decisions, newest first. This requires the Owner role for the
whole installation.

Decisions appear after a short delay. Repeated refusals are combined into one record per minute,
with the count in the reason. Developer mode does not authorize requests, so its log is empty.

A time is a timestamp (2026-01-31T12:00:00Z) or a duration before now (90m, 24h).`,
		Example: `  radial audit list --since 24h --refused
  radial audit list --principal user:ann --id /planes/radius/local/resourceGroups/shop`,
		RunE: func(c *cobra.Command, _ []string) error {
			if q.Limit < 0 {
				return exit.Usagef("--limit %d is negative", q.Limit)
			}
			if q.ID != "" {
				if _, err := core.ParseID(q.ID); err != nil {
					return exit.Usagef("--id: %w", err)
				}
			}
			now := time.Now()
			var err error
			if q.Since, err = parseTimeFlag("since", since, now); err != nil {
				return err
			}
			if q.Until, err = parseTimeFlag("until", until, now); err != nil {
				return err
			}
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			all, err := listRecords(c.Context(), cp, q, filter)
			if err != nil {
				return err
			}
			t := auditTable(all)
			if q.Limit > 0 && len(all) == q.Limit {
				t.Footer = fmt.Sprintf("Showing the latest %d. Use --limit 0 to list all.", q.Limit)
			}
			return ui.ShowList(f.Term, all, t, "No audit records found.")
		},
	}
	f.ListFlags(c, &filter)
	flags := c.Flags()
	flags.StringVar(&q.Principal, "principal", "", "filter by `principal`, such as user:ann or serviceAccount:namespace/name")
	flags.StringVar(&q.ID, "id", "", "show only requests at or below this resource `id`")
	flags.StringVar(&since, "since", "", "show only decisions made at or after this `time`")
	flags.StringVar(&until, "until", "", "show only decisions made before this `time`")
	flags.BoolVar(&q.Refused, "refused", false, "show only refused requests")
	flags.IntVar(&q.Limit, "limit", 50, "maximum number of records to list (0 for all)")
	return c
}

// listRecords returns the newest records whose targets pass a filter, which the server does not know.
func listRecords(ctx context.Context, cp *cmdutil.ControlPlane, q client.AuditQuery, filter resolve.Filter) ([]arm.AuditRecord, error) {
	concerns, err := cp.Names.Concerns(ctx, filter)
	if err != nil {
		return nil, err
	}

	for limit := q.Limit; ; q.Limit *= 4 {
		all, err := cp.API.AuditRecords(ctx, q)
		complete := q.Limit == 0 || len(all) < q.Limit
		all = slices.DeleteFunc(all, func(r arm.AuditRecord) bool { return !concerns(r.Target) })
		if limit > 0 && len(all) >= limit {
			return all[:limit], err
		}
		if complete {
			return all, err
		}
	}
}

func auditTable(all []arm.AuditRecord) ui.Table {
	t := ui.NewTable("TIME", "PRINCIPAL", "DECISION", "ACTION", "ID", "REASON")
	for _, r := range all {
		decision := "refused"
		if r.Allowed {
			decision = "allowed"
		}
		t.Add(ui.FormatTime(r.Time), r.Principal, decision, r.Action, r.Target, strings.TrimSpace(r.Reason))
	}
	return t
}

// parseTimeFlag parses an RFC 3339 timestamp, or a duration before now.
func parseTimeFlag(flag, v string, now time.Time) (time.Time, error) {
	if v == "" {
		return time.Time{}, nil
	}
	if t, err := time.Parse(time.RFC3339, v); err == nil {
		return t, nil
	}
	if d, err := time.ParseDuration(v); err == nil && d >= 0 {
		return now.Add(-d), nil
	}
	return time.Time{}, exit.Usagef(
		"--%s %q is not a valid time: use a timestamp such as 2026-01-31T12:00:00Z or a duration such as 24h", flag, v)
}
