package seal

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/store"
)

// resealRecorder remembers the last row that was resealed.
type resealRecorder struct {
	store.Store
	last store.Resealing
}

func (r *resealRecorder) Reseal(_ context.Context, row store.Resealing) error {
	r.last = row
	return nil
}

func TestResealingReportsUnreadableValues(t *testing.T) {
	h := newHouse(t)
	s, recorder := h.sealer(), &resealRecorder{Store: h.Store}
	r := row(t, s, 0)
	for i, want := range []bool{false, true} {
		r.ID = rowID(i) // Values open only under the id that they were sealed for.
		if err := h.keeper("a", s, recorder).resealRow(t.Context(), r); err != nil || recorder.last.Unreadable != want {
			t.Errorf("unreadable: %t (%v), want %t", recorder.last.Unreadable, err, want)
		}
	}
}
