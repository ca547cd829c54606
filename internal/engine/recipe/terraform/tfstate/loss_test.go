package tfstate

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// failingState is a store whose writes fail with the code in failure, if there is one.
type failingState struct {
	recipe.StateStore
	failure atomic.Pointer[core.Code]
}

func (s *failingState) err() error {
	if code := s.failure.Load(); code != nil {
		return core.Errorf(*code, "the write has failed")
	}
	return nil
}

func (s *failingState) Write(ctx context.Context, values map[string][]byte) error {
	if err := s.err(); err != nil {
		return err
	}
	return s.StateStore.Write(ctx, values)
}

// withFailingStore puts a failingState in front of the fixture's state and inventory.
func (f *fixture) withFailingStore() *failingState {
	state, record := &failingState{StateStore: f.run.State}, f.run.Record
	f.run.State, f.run.Record = state, func(ctx context.Context, put []core.Output, drop []core.ID) error {
		if err := state.err(); err != nil {
			return err
		}
		return record(ctx, put, drop)
	}
	return state
}

func (f *fixture) begin() *Session {
	f.Helper()
	s := f.open()
	s.SetConfiguration([]byte("configuration"))
	_, err := s.Begin(f.Context())
	f.check(err)
	return s
}

func TestStateIsStoredAfterAnOutageOfAnyLength(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		store, s := f.withFailingStore(), f.begin()
		store.failure.Store(new(core.CodeUnavailable))
		time.AfterFunc(time.Hour, func() { store.failure.Store(nil) })
		for serial := 1; serial <= 3; serial++ {
			if status := post(s, stateWith(serial)); status != http.StatusOK || store.err() == nil {
				t.Fatalf("write %d got status %d, want it accepted during the outage", serial, status)
			}
		}
		interrupted, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := s.Finish(interrupted, interrupted.Err()); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want only the interruption", err)
		}
		if f.wantSerial(3); f.log != "" {
			t.Errorf("the log is %q, want no warning", f.log)
		}
	})
}

func TestCreationOfAnObjectWaitsOutAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		store, s := f.withFailingStore(), f.begin()
		store.failure.Store(new(core.CodeUnavailable))
		time.AfterFunc(time.Minute, func() { store.failure.Store(nil) })
		f.check(s.Add(t.Context(), extension.Ref{ID: core.KubernetesID("local", "n", "", "Secret", "a")}))
	})
}

func TestRunSaysIfTheStateOfAnEarlierOneIsLost(t *testing.T) {
	failed := errors.New("the program failed")
	for name, c := range map[string]struct {
		end  func(context.Context, *Session)
		lost bool
	}{
		"the program succeeded":  {func(ctx context.Context, s *Session) { _, _ = s.Finish(ctx, nil) }, false},
		"the program failed":     {func(ctx context.Context, s *Session) { _, _ = s.Finish(ctx, failed) }, false},
		"the program was killed": {func(ctx context.Context, s *Session) { s.Killed(); _, _ = s.Finish(ctx, failed) }, true},
		"the worker was killed":  {func(context.Context, *Session) {}, true},
	} {
		for _, next := range []string{"apply", "failure", "deletion"} {
			t.Run(name+" before the next "+next, func(t *testing.T) {
				f := newFixture(t)
				s := f.begin()
				post(s, stateWith(1))
				c.end(t.Context(), s)
				f.log = ""
				var shown string
				switch next {
				case "apply":
					s = f.begin()
					f.finish(s, 2)
					shown = s.Loss()
				case "failure":
					_, err := f.begin().Finish(t.Context(), failed)
					shown = err.Error()
				default:
					_, err := f.delete()
					f.check(err)
					shown = f.log
				}
				const warning = "may be in no state"
				if strings.Contains(f.log, warning) != c.lost || strings.Contains(shown, warning) != c.lost {
					t.Errorf("the log is %q and the result %q, want a warning in both: %t", f.log, shown, c.lost)
				}
				if loss := f.open().Loss(); loss != "" {
					t.Errorf("the run after that warns again: %s", loss)
				}
			})
		}
	}
}

func TestStateOfAWorkerThatWasTakenOverIsRefusedAndNamed(t *testing.T) {
	f := newFixture(t)
	store, s := f.withFailingStore(), f.begin()
	store.failure.Store(new(core.CodeFenced))
	post(s, stateWith(1))
	if _, err := s.Finish(t.Context(), nil); !core.IsCode(err, core.CodeFenced) || !strings.Contains(err.Error(), "lacks terraform_data.x") {
		t.Errorf("got %v, want OperationFenced with the resource that is in no state", err)
	}
}

func TestFirstApplyStartsFromAnEmptyStateInsteadOfNone(t *testing.T) {
	w := httptest.NewRecorder()
	newFixture(t).begin().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/", nil))
	if got := summarize(w.Body.Bytes()); got.Lineage == "" || len(got.Resources) > 0 {
		t.Errorf("got status %d and %q, want an empty state with a lineage", w.Code, w.Body)
	}
}
