package applier

import (
	"context"
	"slices"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestOnlyAWriteResumesStoresAndReports(t *testing.T) {
	given := Settings{
		Run: "run", Park: true, Progress: func(Event) {},
		Record: func(context.Context, []core.Output, []core.ID) error { return nil },
	}

	for name, c := range map[string]struct {
		mode            Mode
		acts, preflight bool
	}{
		"the zero value": {preflight: true},
		"a survey":       {mode: Survey},
		"an estimate":    {mode: Estimate},
		"a validation":   {mode: Validate, preflight: true},
		"a write":        {mode: Write, acts: true},
	} {
		s := given.in(c.mode)
		acts := []bool{s.Run != "", s.Park, s.Progress != nil, s.Record != nil}
		if slices.Contains(acts, !c.acts) || s.Preflight != c.preflight {
			t.Errorf("%s: got Run, Park, Progress and Record %v and Preflight %t, want %t and %t", name, acts, s.Preflight, c.acts, c.preflight)
		}
	}
}
