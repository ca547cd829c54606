package doctor

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestAnEnvironmentWithoutKeepDataGetsANoteAndIsNoProblem(t *testing.T) {
	for keepData, want := range map[any]bool{nil: false, false: true, true: false} {
		properties := map[string]any{"recovery": map[string]any{"keepData": keepData}}
		e := &examination{environments: []arm.Resource{{Name: "staging", Properties: properties}}}
		e.noteKeepData()

		text := e.report.Text()
		if strings.Contains(text, "keepData is false in 1 environment (staging)") != want || !strings.Contains(text, "No problems found.") {
			t.Errorf("with keepData %v, got %q, want no problem, and a note: %t", keepData, text, want)
		}
	}
}

func TestExpiringDataIsAWarningOnlyWhereDataIsKept(t *testing.T) {
	for name, c := range map[string]struct {
		entry           arm.DeletedResource
		warnings, notes int
	}{
		"with keepData":        {entry: arm.DeletedResource{ExpiresSoon: true, Expiring: true}, warnings: 1},
		"without keepData":     {entry: arm.DeletedResource{ExpiresSoon: true}, notes: 1},
		"on an earlier day":    {},
		"of another namespace": {entry: arm.DeletedResource{ExpiresSoon: true, Owner: &arm.Owner{Namespace: "blog"}}},
	} {
		e := &examination{Options: Options{Namespace: "shop"}}
		c.entry.Name = "0123"
		e.announceExpiry(c.entry)

		named := strings.Contains(e.report.Text(), "radial recovery undelete 0123")
		if len(e.report.Findings) != c.warnings || len(e.report.Notes) != c.notes || named != (c.warnings+c.notes > 0) {
			t.Errorf("%s: got %q, want %d warnings and %d notes", name, e.report.Text(), c.warnings, c.notes)
		}
	}
}

func TestNobodyIsToldToLetTheOnlyDataOfADatabaseExpire(t *testing.T) {
	e := &examination{listed: []arm.Finding{{Entry: "0123"}}}
	e.announceExpiry(arm.DeletedResource{Name: "0123", Expiring: true})
	if text := e.report.Findings[0].NextStep; strings.Contains(text, "purge") || !strings.Contains(text, "radial recovery undelete 0123") {
		t.Errorf("got %q, want only the undeletion", text)
	}
}
