package v1alpha1

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
	"unicode"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// These status messages are part of the protocol.
const (
	// DetailMoved reports that the resource was created under different settings.
	DetailMoved = "made in another account or location"
	// DetailBackupIdentity rejects a backup bucket credential for any identity but the project's database.
	DetailBackupIdentity = "a backup bucket is granted only to its project's database"
	// DetailNoReason replaces the empty detail of a Failed request.
	DetailNoReason = "the provider gave no reason"
)

// DetailNotImplemented returns the message for a kind that the provider does not support.
func DetailNotImplemented(kind, providerVersion string) string {
	return fmt.Sprintf("kind %s is not implemented by %s", Clean(kind), providerVersion)
}

// DetailUnanswered returns the message for a request that no provider acknowledged in time.
func DetailUnanswered(provider string) string {
	return "no provider for " + provider + " has answered"
}

// DetailBehind returns the message for a request whose current generation has no status yet.
func DetailBehind(generation int64) string {
	return fmt.Sprintf("waiting on the provider for generation %d", generation)
}

// MaxDetail is the maximum length of a detail in bytes.
const MaxDetail = 1024

// Clean sanitizes text for use in a status. Runs of whitespace, control and formatting characters and invalid
// UTF-8 become single spaces, and text longer than MaxDetail bytes is truncated with an ellipsis. Clean is
// idempotent.
func Clean(text string) string {
	const mark = "…"
	// Truncate first to limit the work on very long input.
	if len(text) > 4*MaxDetail {
		text = text[:4*MaxDetail] + mark
	}
	var b strings.Builder
	space := false
	for _, r := range text {
		if r == unicode.ReplacementChar || unicode.IsSpace(r) || !unicode.IsPrint(r) {
			space = b.Len() > 0
			continue
		}
		if space {
			b.WriteByte(' ')
			space = false
		}
		b.WriteRune(r)
	}
	s := b.String()
	if len(s) <= MaxDetail {
		return s
	}
	end := 0
	for i := range s {
		if i > MaxDetail-len(mark) {
			break
		}
		end = i
	}
	return strings.TrimRight(s[:end], " ") + mark
}

// ReportTime rounds t up to a whole second, for credentialReportedAt and the journal. These store whole
// seconds, and rounding down would revoke a credential before its grace period expires.
func ReportTime(t time.Time) metav1.Time {
	s := t.Truncate(time.Second)
	if s.Before(t) {
		s = s.Add(time.Second)
	}
	return metav1.NewTime(s.UTC())
}

// AskedAt returns when the current spec was written: the last write by a manager of spec fields, or else the
// creation time. Each generation's acknowledgement timeout starts then.
func AskedAt(r *CloudResource) time.Time {
	t, _ := lastWrite(r, "", "f:spec")
	return t
}

// skew is how far reportedAt may be ahead of its own write. It is rounded up, whereas the API server rounds
// down.
const skew = 2 * time.Second

// SaidAt returns when the provider last changed the phase or detail, or zero if there is no status. It uses
// reportedAt, and falls back to the time of the last status write if reportedAt is missing or later than that
// write. A provider with a fast clock therefore cannot make a status look fresh.
func SaidAt(r *CloudResource) time.Time {
	wrote, known := lastWrite(r, "status", "f:status")
	switch at := r.Status.ReportedAt; {
	case at != nil && known && at.Time.After(wrote.Add(skew)):
		return wrote
	case at != nil:
		return at.Time
	case r.Status.ObservedGeneration == 0:
		return time.Time{}
	}
	return wrote
}

func lastWrite(r *CloudResource, subresource, field string) (last time.Time, known bool) {
	last = r.CreationTimestamp.Time
	for _, m := range r.ManagedFields {
		if m.Subresource != subresource || m.Time == nil || m.FieldsV1 == nil || known && !m.Time.After(last) {
			continue
		}
		var fields map[string]json.RawMessage
		if json.Unmarshal(m.FieldsV1.GetRawBytes(), &fields) != nil {
			continue
		}
		if _, ok := fields[field]; ok {
			last, known = m.Time.Time, true
		}
	}
	if last.Before(r.CreationTimestamp.Time) {
		last = r.CreationTimestamp.Time
	}
	return last, known
}
