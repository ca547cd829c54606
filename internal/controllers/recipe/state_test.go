package recipe

import (
	"testing"
	"time"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
)

func TestNothingRemainsOfARecipeWhoseDeletionHasEnded(t *testing.T) {
	r, repeated := &reconciler{Options: Options{Waker: pairing.NewWaker(nil, nil)}}, time.Now()
	r.states.update("a", func(s *state) {
		*s = state{written: "1", isVerified: true, outageRetries: 2, secret: &secretHistory{}, repeatedDeletion: repeated}
	})

	r.forget(pairing.Object{}, "a")
	if got := r.states.get("a"); got != (state{repeatedDeletion: repeated}) {
		t.Errorf("while its deletion is pending: got %+v, want only the time of the last attempt", got)
	}
	r.states.update("a", func(s *state) { s.repeatedDeletion = time.Time{} })
	if len(r.states.byUID) > 0 {
		t.Errorf("got %+v, want nothing", r.states.byUID)
	}
}

func TestAnotherErrorIsNotReportedAsAPermanentFailure(t *testing.T) {
	p := &pass{recipe: &radapp.Recipe{}}
	p.setAsideFailure() // A Recipe need not have a record.

	p.recipe.Status.Pairing = &radapp.Pairing{Failure: &radapp.Failure{Message: "invalid", Permanent: true}}
	p.setAsideFailure()
	if got := *p.recipe.Status.Pairing.Failure; got != (radapp.Failure{Message: "invalid"}) {
		t.Errorf("got %+v, want the same failure, but not as permanent", got)
	}
}
