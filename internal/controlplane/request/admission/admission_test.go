package admission

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/store/sqlite"
)

var (
	thing = core.GroupID("g").Resource("Test.Types/things", "one")
	today = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
)

type subject struct {
	Attempt
	visited []Step
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newAdmitter returns an admitter whose store has the resource thing. That has a live operation, unless kind is empty.
func newAdmitter(t *testing.T, kind core.OperationKind) *Admitter {
	ctx, dir := t.Context(), t.TempDir()
	db, err := sqlite.Open(ctx, filepath.Join(dir, "db"), sqlite.Options{})
	must(t, err)
	t.Cleanup(func() { _ = db.Close() })
	key, err := seal.LoadOrCreateKey(filepath.Join(dir, "key"))
	must(t, err)
	m := &Admitter{Store: db, Deadline: time.Hour, Now: func() time.Time { return today }}
	m.Sealer, err = seal.Open(ctx, db, key)
	must(t, err)
	m.Await = func(ctx context.Context, id string) error {
		if op, err := db.Operation(ctx, id); err != nil || !op.State.Terminal() {
			return errors.New("it is still running")
		}
		return nil
	}
	w := store.Write{Now: today, Parents: []core.Resource{{ID: core.ID{Plane: thing.Plane}}, {ID: thing.Scope()}}, Resource: core.Resource{
		ID: thing, Owner: core.Owner{UID: "owner"}, SystemData: core.SystemData{CreatedBy: "ann", CreatedAt: today.Add(-time.Hour)},
	}}
	if kind != "" {
		w.Operation = m.NewOperation(ctx, w.Resource, core.VerbPut, kind, "", "")
	}
	_, err = db.Accept(ctx, w)
	must(t, err)
	return m
}

type refusal struct{}

func (refusal) Commit(context.Context, *core.Operation, func() error) error {
	return core.Errorf(core.CodePlanRefused, "the plan is used up")
}

func TestGeneralSteps(t *testing.T) {
	other := thing.Scope().Resource(thing.Type(), "other")
	for name, c := range map[string]struct {
		step  Step
		live  core.OperationKind
		given Attempt
		code  core.Code
		holds func(*Attempt) bool
	}{
		"Read finds the row and its operation": {step: Read, live: core.KindRefresh, holds: func(a *Attempt) bool {
			return a.Stored.ID.Equal(thing) && a.Live.Kind == core.KindRefresh
		}},
		"Read accepts a missing row": {step: Read, given: Attempt{ID: other}, holds: func(a *Attempt) bool { return a.Stored.ID.IsZero() }},
		"Precondition refuses another entity tag": {
			step: Precondition, given: Attempt{Preconditions: armhttp.Preconditions{IfMatch: "other"}}, code: core.CodePrecondition,
		},
		"SystemData keeps the creator": {
			step: SystemData, given: Attempt{By: core.SystemData{CreatedBy: "bob", LastModifiedBy: "bob"}}, holds: func(a *Attempt) bool {
				d := a.Write.Resource.SystemData
				return d.CreatedBy == "ann" && d.LastModifiedBy == "bob" && d.LastModifiedAt.Equal(today) && a.Write.Expect == a.Stored.ETag
			},
		},
		"SystemData names the creator of a new row": {
			step: SystemData, given: Attempt{ID: other, By: core.SystemData{CreatedBy: "bob"}}, holds: func(a *Attempt) bool {
				return a.Write.Resource.SystemData.CreatedBy == "bob" && a.Write.Resource.SystemData.CreatedAt.Equal(today)
			},
		},
		"Operation creates a write": {step: Operation, given: Attempt{Parent: "parent"}, holds: func(a *Attempt) bool {
			op := a.Write.Operation
			return op.Kind == core.KindWrite && op.Parent == "parent" && a.Write.Resource.State == core.StateAccepted
		}},
		"Operation leaves out a synchronous type": {
			step: Operation, given: Attempt{Synchronous: true}, holds: func(a *Attempt) bool { return a.Write.Operation == nil },
		},
		"Commit stores the row": {step: Commit, holds: func(a *Attempt) bool {
			return a.Result.ETag != "" && a.Result.ETag != a.Stored.ETag
		}},
		"Commit obeys its clearance":                    {step: Commit, given: Attempt{Clearance: refusal{}}, code: core.CodePlanRefused},
		"Commit conflicts with a write":                 {step: Commit, live: core.KindWrite, code: core.CodeConflict},
		"Commit cancels a refresh for the next attempt": {step: Commit, live: core.KindRefresh, code: store.CodeChanged},
		"Commit cancels a repair that does not end":     {step: Commit, live: core.KindRepair, code: store.CodeChanged},
		"Commit cancels nothing for another owner": {
			step: Commit, live: core.KindRefresh, code: core.CodeConflict,
			given: Attempt{Write: store.Write{Resource: core.Resource{Owner: core.Owner{UID: "stranger"}}}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &subject{Attempt: c.given}
			if s.ID.IsZero() {
				s.ID = thing
			}
			err := new(Steps[*subject]).Run(t.Context(), newAdmitter(t, c.live), s, Read, c.step)
			if s.Step != c.step || (err == nil) != (c.code == "") || err != nil && !core.IsCode(err, c.code) {
				t.Fatalf("step %d ended with %v, want step %d and the code %q", s.Step, err, c.step, c.code)
			}
			if c.holds != nil && !c.holds(&s.Attempt) {
				t.Errorf("got %+v", s.Attempt)
			}
		})
	}
}

func TestStepsRunInOrderUntilOneFails(t *testing.T) {
	visit := func(s *subject, _ context.Context) error {
		switch s.visited = append(s.visited, s.Step); s.Step {
		case Retag:
			s.SkipTo(Move)
		case Approval:
			return errors.New("refused")
		}
		return nil
	}
	steps, s := Steps[*subject]{Inputs: visit, Approval: visit, Move: visit, Seal: visit, Retag: visit, Owner: visit}, &subject{}
	s.ID = thing
	err := steps.Run(t.Context(), newAdmitter(t, ""), s, Read, Commit)
	if want := []Step{Owner, Retag, Move, Approval}; err == nil || !slices.Equal(s.visited, want) || !s.Result.ID.IsZero() {
		t.Errorf("got %v after the steps %v, want a refusal after %v and no commit", err, s.visited, want)
	}
}
