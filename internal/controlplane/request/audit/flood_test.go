package audit

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/sqlite"
)

func TestEveryStringOfARecordIsTruncated(t *testing.T) {
	t.Parallel()
	for _, unit := range []string{"a", "€", "😀", "\x00", "\xff", "\x1b[2J"} {
		var r Record
		fields := reflect.ValueOf(&r).Elem()
		for i := range fields.NumField() {
			if f := fields.Field(i); f.Kind() == reflect.String {
				f.SetString(strings.Repeat(unit, 5000))
			}
		}
		s := &fakeSink{}
		l := New(Options{Sink: s})
		l.Record(r)
		if err := l.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		r = s.records[0]
		for i := range fields.NumField() {
			text, ok := fields.Field(i).Interface().(string)
			if ok && (len(text) > maxID || !strings.HasSuffix(text, "…") || !utf8.ValidString(text) ||
				strings.ContainsFunc(text, unicode.IsControl)) {
				t.Errorf("%s filled with %q was recorded as %q, want it truncated and printable", fields.Type().Field(i).Name, unit, text)
			}
		}
	}
}

func TestThrottleCountsFloodsAndRecordsOtherCallers(t *testing.T) {
	t.Parallel()
	const requests = 2000
	for name, c := range map[string]struct {
		record func(n string) Record
		want   int
	}{
		"equal refusals":     {func(n string) Record { return Record{Principal: "user:eve", Request: n} }, 2},
		"different refusals": {func(n string) Record { return Record{Principal: "user:eve", ID: n} }, callerBudget + 1},
		"discovery":          {func(string) Record { return Record{Principal: "user:eve", Verb: verbDiscover, Allowed: true} }, callerBudget + 1},
		"many accounts":      {func(n string) Record { return Record{Principal: "serviceAccount:eve/" + n} }, callerBudget + 1},
		"one source":         {func(n string) Record { return Record{Source: "192.0.2.1", Reason: n} }, sourceBudget + 1},
		"one IPv6 network":   {func(n string) Record { return Record{Source: "2001:db8::" + n} }, sourceBudget + 1},
		"many sources":       {func(n string) Record { return Record{Source: "2001:db8:" + n + "::1"} }, maxSenders + sourceBudget + 1},
		"allowed writes":     {func(string) Record { return Record{Principal: "user:eve", Verb: "write", Allowed: true} }, requests},
	} {
		t.Run(name, func(t *testing.T) {
			var got []Record
			throttle := NewThrottle(func(r Record) { got = append(got, r) })
			for range 2 { // The budget is reset for every window.
				got = nil
				for i := range requests {
					throttle.Record(c.record(fmt.Sprint(i)))
				}
				other := Record{Principal: "user:ann", Source: "192.0.2.1"}
				throttle.Record(other)
				throttle.Flush()
				var decisions int64
				for _, r := range got {
					decisions += max(r.Count, 1)
					if r.Count > 0 && !strings.Contains(r.Reason, fmt.Sprint(r.Count)) {
						t.Errorf("the reason %q lacks the count %d", r.Reason, r.Count)
					}
				}
				if len(got) != c.want+1 || decisions != requests+1 || !slices.Contains(got, other) {
					t.Errorf("got %d records for %d decisions, want %d for %d with the other caller's", len(got), decisions, c.want+1, requests+1)
				}
			}
		})
	}
}

func TestOneCallerCannotFillTheQueue(t *testing.T) {
	t.Parallel()
	s := &fakeSink{gate: make(chan struct{})}
	l := New(Options{Sink: s, Queue: 40, Batch: 1})
	for range 100 {
		l.Record(Record{Principal: "user:eve"})
	}
	l.Record(Record{Principal: "user:ann"})
	close(s.gate)
	if err := l.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(s.records, func(r Record) bool { return r.Principal == "user:ann" }) || l.queued.Free() != 40 {
		t.Errorf("the other caller's record is missing, or records still count as queued: %v", l.queued)
	}
}

func TestFloodEvictsOnlyItsOwnRecords(t *testing.T) {
	t.Parallel()
	db, err := sqlite.Open(t.Context(), filepath.Join(t.TempDir(), "radial.db"), sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	const limit = 200_000 // more than one page
	bounded := NewBoundedStore(db, limit, slog.New(slog.DiscardHandler))
	now := time.Now()
	write := func(n int, principal, action string) {
		now = now.Add(time.Second)
		r := store.AuditRecord{Time: now, Principal: principal, Action: action, Allowed: true}
		if err := bounded.AppendAudit(t.Context(), slices.Repeat([]store.AuditRecord{r}, n)); err != nil {
			t.Fatal(err)
		}
	}
	write(50, "user:ann", "read")
	write(3, "user:eve", "delete")
	for range 50 {
		write(100, "user:eve", "read")
	}
	bounded.Close()
	page, err := db.AuditRecords(t.Context(), store.AuditQuery{})
	if err != nil {
		t.Fatal(err)
	}
	var size int64
	left := map[string]int{}
	for _, r := range page.Records {
		size += storedBytes(r)
		left[r.Principal+" "+r.Action]++
	}
	if size < limit*8/10 || size > limit*12/10 || left["user:ann read"] != 50 || left["user:eve delete"] != 3 ||
		!page.Records[0].Time.Equal(now) {
		t.Errorf("got %d bytes, want about %d with only eve's oldest reads deleted: %v", size, limit, left)
	}
}
