package seal

import (
	"context"
	"testing"
	"time"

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

func TestRowsOfKilledReplicasAreRemoved(t *testing.T) {
	h := newHouse(t)
	for name, silent := range map[string]time.Duration{"killed": 2 * time.Hour, "slow": time.Minute} {
		if err := h.Heartbeat(t.Context(), store.Replica{Name: name, Seen: h.now.Add(-silent)}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := h.keeper("a", h.sealer(), nil).Advance(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left, err := h.Replicas(t.Context(), time.Time{}); err != nil || len(left) != 1 || left[0].Name != "slow" {
		t.Errorf("replicas are %v (%v), want only the slow one", left, err)
	}
}
