package diagnose

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// maxFindings limits the entries of [arm.Explanation.Findings], and those that [FindingsText] prints.
const maxFindings = 30

// noteSubject collects a resource whose findings matter. Most of them are ready, and so appear in no chain.
func (q *inquiry) noteSubject(id core.ID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.subjects[id.Key()] = id
}

// noteDelegated collects the findings with which the delegate has explained a subject, so that nobody asks for them again.
func (q *inquiry) noteDelegated(id core.ID, findings []arm.Finding) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.subjects, id.Key())
	q.delegated = append(q.delegated, findings...)
}

// askForFindings returns those of one source, or of all if that is empty. It records what has not answered as skipped.
func (q *inquiry) askForFindings(ctx context.Context, source string, subjects ...core.ID) []arm.Finding {
	if q.Findings == nil || len(subjects) == 0 {
		return nil
	}

	// The server may have to give up on a cluster before it answers.
	key := fmt.Sprint("findings ", source, subjects)
	list, err := readWithin(ctx, q, 4*q.timeout, key, func(ctx context.Context) (arm.FindingList, error) {
		return q.Findings(ctx, source, subjects...)
	})
	if err != nil {
		q.skip("what needs attention: " + err.Error())
	}
	for _, u := range list.Unanswered {
		q.skip(DescribeUnanswered(u))
	}
	return list.Value
}

// gatherFindings returns the findings of all that has been examined, the most severe first.
func (q *inquiry) gatherFindings(ctx context.Context) []arm.Finding {
	own := q.askForFindings(ctx, "", slices.Collect(maps.Values(q.subjects))...)
	all := slices.Compact(bySeverity(slices.Concat(own, q.delegated)))
	if more := len(all) - maxFindings; more > 0 {
		q.skip(fmt.Sprintf("%d more findings, which radial doctor -A lists", more))
		return all[:maxFindings]
	}
	return all
}

func bySeverity(findings []arm.Finding) []arm.Finding {
	severities := []string{arm.SeverityError, arm.SeverityWarning, arm.SeverityNote}
	return slices.SortedStableFunc(slices.Values(findings), func(a, b arm.Finding) int {
		return cmp.Or(cmp.Compare(slices.Index(severities, a.Severity), slices.Index(severities, b.Severity)),
			cmp.Compare(a.Subject.ID, b.Subject.ID), cmp.Compare(a.Summary, b.Summary))
	})
}

// isAbout reports whether a finding has the subject and the reason of a cause.
func isAbout(f arm.Finding, c arm.Cause) bool {
	return f.Reason == c.Reason && strings.EqualFold(f.Subject.ID, c.ID)
}

// SubjectObject returns the subject of a finding as its user knows it: as its workload or its Recipe, while it has one.
func SubjectObject(s arm.Subject) Object {
	id, _ := core.ParseID(s.ID) // The server has written it.
	switch {
	case s.ID == "":
		return Object{Kind: "Server", Name: "radial-server"}
	case standsForResource(s.Owner) && !s.Retained:
		return Object{Kind: s.Owner.Kind, Namespace: s.Owner.Namespace, Name: s.Owner.Name}
	}
	return Object{Kind: id.Type(), Name: id.Name()}
}

// DescribeUnanswered says which findings are missing, and why.
func DescribeUnanswered(u arm.Unanswered) string {
	return "the findings of " + u.Source + ": " + u.Message
}

// FindingsText formats findings for a terminal, as one paragraph for each, the most severe first.
func FindingsText(findings []arm.Finding) string {
	titles := map[string]string{arm.SeverityError: "Error", arm.SeverityNote: "Note"}
	var b strings.Builder
	for i, f := range bySeverity(findings) {
		if i == maxFindings {
			fmt.Fprintf(&b, "\nThere are %d more findings: use -o json to see all.\n", len(findings)-i)
			break
		}
		fmt.Fprintf(&b, "\n%s: %s: %s\n", cmp.Or(titles[f.Severity], "Warning"), SubjectObject(f.Subject), bound(f.Summary))
		if f.NextStep != "" {
			fmt.Fprintf(&b, "  What to do: %s\n", bound(f.NextStep))
		}
	}
	return b.String()
}
