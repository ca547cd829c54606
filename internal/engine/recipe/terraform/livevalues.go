package terraform

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
)

// valueGuard keeps generated values from replacing live ones of which the state knows nothing. The program reveals what it has generated
// only when it ends. So the guard postpones each doubtful write, which fails the apply, and judges it before the next one.
type valueGuard struct {
	*recipe.LiveValues
	state  *tfstate.Session
	inputs func() recipe.Inputs
	// stored holds the generated texts of the state before the run.
	stored []string

	mu sync.Mutex
	// postponed holds the writes that the current apply was refused.
	postponed []extension.Write
	// allowed holds the values of postponed writes that have been found harmless.
	allowed []extension.Value
}

func newValueGuard(run recipe.Run, j *job) *valueGuard {
	return &valueGuard{
		LiveValues: recipe.NewLiveValues(run), state: j.state, stored: tfstate.GeneratedTexts(j.state.State()),
		inputs: sync.OnceValue(func() recipe.Inputs { return append(recipe.InputsOf(j.inputs), j.module.Constants().Texts...) }),
	}
}

// Recorded implements [extension.ValueGuard]. A program may write an object several times.
func (g *valueGuard) Recorded(id core.ID) extension.Ref {
	for _, ref := range g.state.Objects() {
		if ref.ID.Equal(id) && ref.UID != "" {
			return ref
		}
	}
	return g.LiveValues.Recorded(id)
}

// Check implements [extension.ValueGuard].
func (g *valueGuard) Check(w extension.Write) error {
	takesOver := !w.New && g.state.Hidden(w.Object)
	g.mu.Lock()
	defer g.mu.Unlock()
	doubtful := slices.ContainsFunc(w.Values, func(v extension.Value) bool {
		if !v.IsReplaced() || (v.Recorded && !takesOver) || slices.Contains(g.allowed, v) {
			return false
		}
		return v.Desired == "" || slices.Contains(g.stored, v.Desired) || !slices.Contains(g.inputs(), v.Desired)
	})

	if err := g.LiveValues.Check(w); err != nil {
		return err
	}

	// An apply that is going to fail takes nothing else over, because the next one may delete what a failed resource has.
	if !doubtful && (!takesOver || len(g.postponed) == 0) {
		return nil
	}
	g.postponed = append(g.postponed, w)
	return core.Errorf(core.CodeConflict, "Radial has postponed the write, because the module would replace values that its state lacks")
}

func (g *valueGuard) generation() recipe.Generation {
	return recipe.Generation{
		Texts: tfstate.GeneratedTexts(g.state.State()), Stored: g.stored,
		Derives: func(_ extension.Write, v extension.Value) bool { return !g.inputs().Explain(v) },
	}
}

// settle judges the postponed writes of an apply that has ended, and reports whether another one must follow.
func (g *valueGuard) settle(ctx context.Context) (again bool, _ error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	postponed := g.postponed
	if len(postponed) == 0 {
		return false, nil
	}
	g.postponed = nil

	generation := g.generation()
	if replaced, err := g.state.ReplaceGenerated(ctx, g.ReadBack(generation, g.state.FoundValues()...)); replaced || err != nil {
		return err == nil, err
	}
	if err := generation.Refusal(postponed...); err != nil {
		return false, err
	}
	for _, w := range postponed {
		g.allowed = append(g.allowed, w.Values...)
	}
	return true, nil
}

// applyWithLiveValues applies the module until the guard has postponed no write.
func (w *workspace) applyWithLiveValues(ctx context.Context, run recipe.Run, guard *valueGuard) error {
	warnings := w.warnings
	for round := 1; ; round++ {
		failure := w.apply(ctx, run)
		if failure == nil || ctx.Err() != nil || round == recipe.MaxReadBacks {
			return failure
		}
		if again, err := guard.settle(ctx); !again {
			return cmp.Or(err, failure)
		}

		state, _ := tfstate.Parse(w.state.State()) // There may be none.
		redactState(ctx, state)
		w.warnings = warnings
		w.log(ctx, "the module has met objects that its state lacks: applying it again, with the generated values that they have")
	}
}
