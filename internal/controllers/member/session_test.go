package member

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/platform/multiplex"
)

// startSession returns a session that has one watch, and the receipt of its first report.
func startSession(t *testing.T) (*sessions, *watch, string) {
	all := newSessions(t.Context(), nil, new(sync.WaitGroup))
	s, _ := all.begin(multiplex.Round{Session: "a", Number: 1}, func(error) {})
	s.watches[1] = &watch{all: all, session: s, id: 1}
	return all, s.watches[1], all.report(t.Context(), s).Receipt
}

func TestBookmarkWaitsForTheNextReport(t *testing.T) {
	for kind, want := range map[string]bool{"BOOKMARK": false, "ADDED": true} {
		all, w, _ := startSession(t)
		version := w.forward(t.Context(), strings.NewReader(`{"type":"`+kind+`","object":{"metadata":{"resourceVersion":"7"}}}`), "1")
		urgent := false
		select {
		case <-w.session.news:
			urgent = true
		default:
		}
		if parts := all.report(t.Context(), w.session).Parts; urgent != want || version != "7" || len(parts) != 1 {
			t.Errorf("%s: got urgent %v, version %q and the parts %v, want %v, 7 and the event", kind, urgent, version, parts, want)
		}
	}
}

func TestReportIsRepeatedUntilItsReceiptArrives(t *testing.T) {
	all, w, first := startSession(t)
	round := func(session string, number int64, receipt string) (context.Context, *multiplex.Report) {
		ctx, supersede := context.WithCancelCause(t.Context())
		_, report := all.begin(multiplex.Round{Session: session, Number: number, Receipt: receipt}, supersede)
		return ctx, report
	}
	withdrawn, _ := round("a", 2, first)
	current, _ := round("a", 3, first)
	if all.report(withdrawn, w.session) != nil {
		t.Error("a superseded round got a report")
	}
	lost := all.report(current, w.session)
	round("b", 9, "") // Another replica has its own session.
	if _, late := round("a", 1, ""); late == nil || late.Receipt != "" {
		t.Errorf("a late first round got %v, want a report without a receipt", late)
	}
	if _, again := round("a", 4, first); again != lost {
		t.Errorf("got %v, want the lost report %v", again, lost)
	}
	if _, next := round("a", 5, lost.Receipt); next != nil {
		t.Errorf("got %v after its receipt, want a round that waits", next)
	}
	if _, other := round("a", 6, "of another agent"); other == nil || other.Receipt != "" {
		t.Errorf("got %v for an unknown receipt, want a report without a receipt", other)
	}
}

func TestEventThatExceedsAReportContinuesInTheNext(t *testing.T) {
	all, w, _ := startSession(t)
	w.add(true, func(p *multiplex.Part) { p.Data, p.End = make([]byte, maxReportBytes+1), true })
	first, second := all.report(t.Context(), w.session), all.report(t.Context(), w.session)
	if size := len(first.Encode()); size > arm.MaxCallBytes || first.Parts[0].End || len(second.Parts[0].Data) != 1 || !second.Parts[0].End {
		t.Errorf("got %d bytes and then %+v, want what fits into an answer, and then the last byte with the end", size, second)
	}
}
