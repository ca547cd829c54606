package preview

import (
	"context"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// Whole is all that a prediction has found, whatever its caller may read. It is for saving a plan.
type Whole struct {
	Effects Effects
	// Rows are the resources that are written, deleted or refreshed.
	Rows []Row
	// Forecasts has an entry for each of them whose operation was predicted, with the objects that change.
	Forecasts []arm.ResourceForecast
	// Unfinished is set if an operation is unknown only because time ran out or no worker answered. Another attempt may know more.
	Unfinished error
}

// Whole returns the result of a prediction after [Prediction.Finish], redacted with the secrets of ctx.
func (p *Prediction) Whole(ctx context.Context) Whole {
	w := Whole{Effects: p.effects(ctx, func(core.ID) bool { return true }), Rows: p.draft.Rows(), Unfinished: p.unfinished}
	for _, key := range slices.Sorted(maps.Keys(p.entries)) {
		f := withoutUnchanged(ctx, p.entries[key].forecast)
		f.ID = p.entries[key].id.String()
		w.Forecasts = append(w.Forecasts, f)
	}
	return w
}

// Add puts rows into the draft as if its provider had written them.
func (p *Prediction) Add(rows ...Row) { p.draft.Merge(rows) }

// Changed returns a forecast with only the objects that change, redacted with the secrets of ctx.
func Changed(ctx context.Context, f arm.ResourceForecast) arm.ResourceForecast {
	return withoutUnchanged(ctx, f)
}
