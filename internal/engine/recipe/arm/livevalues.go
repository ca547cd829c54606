package arm

import (
	"slices"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// valueGuard keeps the results of newGuid() from replacing live values of which Radial has no record. A template has no state into which
// those could be read back.
type valueGuard struct {
	*recipe.LiveValues
	inputs recipe.Inputs

	mu    sync.Mutex
	guids []string
}

func newValueGuard(run recipe.Run) *valueGuard {
	return &valueGuard{LiveValues: recipe.NewLiveValues(run), inputs: recipe.InputsOf(run.Parameters, run.Context.Resource.Properties)}
}

func (g *valueGuard) noteGUID(guid string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.guids = append(g.guids, guid)
}

func (g *valueGuard) generation() recipe.Generation {
	g.mu.Lock()
	defer g.mu.Unlock()
	return recipe.Generation{
		Texts:   slices.Clone(g.guids),
		Derives: func(_ extension.Write, v extension.Value) bool { return !g.inputs.Explain(v) },
	}
}

// Check implements [extension.ValueGuard].
func (g *valueGuard) Check(w extension.Write) error {
	generation := g.generation()
	switch err := generation.Refusal(w); {
	case err == nil || len(generation.Texts) == 0:
		return g.LiveValues.Check(w)
	case w.Kind == "Secret":
		return core.Errorf(core.CodeOf(err), "%w. A template preserves the keys that it lists in the annotation %s", err, dataloss.KeepKey)
	default:
		return err
	}
}
