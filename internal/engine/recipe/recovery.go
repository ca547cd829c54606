package recipe

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// GeneratedState is the name in a [StateStore] under which a driver keeps the passwords that it has generated.
const GeneratedState = "generated"

// DefaultRecovery has the methods of a [Driver] that keeps its generated values in [GeneratedState] or in Secrets.
type DefaultRecovery struct{}

// SaveGenerated implements [Driver].
func (DefaultRecovery) SaveGenerated(ctx context.Context, state StateStore, _ []core.Output) (map[string][]byte, error) {
	value, err := state.Read(ctx, GeneratedState)
	if err != nil || value == nil {
		return nil, err
	}
	return map[string][]byte{GeneratedState: value}, nil
}

// RestoreGenerated implements [Driver].
func (DefaultRecovery) RestoreGenerated(ctx context.Context, state StateStore, values map[string][]byte) error {
	return state.Write(ctx, values)
}

// Workspaces implements [Driver].
func (DefaultRecovery) Workspaces() Workspaces { return nil }

// Generated holds the values that each driver has saved, by the kind of its recipes.
type Generated = map[string]map[string][]byte

// Recoverer is what the recovery of data asks of all drivers. [Engine] implements it, and describes the methods.
type Recoverer interface {
	SaveGenerated(ctx context.Context, owner core.ID, state StateStore, outputs []core.Output) (Generated, error)
	RestoreGenerated(ctx context.Context, owner core.ID, state StateStore, saved Generated) error
	OutsideData(ctx context.Context, r Request) ([]OutsideData, error)
	Continues(ctx context.Context, r Request, data OutsideData) (bool, error)
}

// SaveGenerated returns the generated values of the drivers that have outputs in the inventory of a resource.
func (e *Engine) SaveGenerated(ctx context.Context, owner core.ID, state StateStore, outputs []core.Output) (Generated, error) {
	var kinds []string
	for _, o := range outputs {
		if kind := recordedKind(o); !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}

	all := Generated{}
	for _, kind := range kinds {
		driver, unknown := e.deleter(kind, owner.Type())
		if unknown != nil {
			continue
		}

		values, err := driver.SaveGenerated(ctx, state, outputs)
		alreadyLost := core.IsCode(err, core.CodeInvalidContent) // The state cannot be decrypted.
		if err != nil && !alreadyLost {
			return nil, err
		}
		if len(values) > 0 {
			all[kind] = values
		}
	}
	return all, nil
}

// RestoreGenerated gives each driver the values that it has saved. It skips the kinds that the engine cannot run.
func (e *Engine) RestoreGenerated(ctx context.Context, owner core.ID, state StateStore, saved Generated) error {
	for kind, values := range saved {
		driver, unknown := e.deleter(kind, owner.Type())
		if unknown != nil {
			continue
		}
		if err := driver.RestoreGenerated(ctx, state, values); err != nil {
			return err
		}
	}
	return nil
}

// recordedKind returns the kind of the recipe that has created an output, or "".
func recordedKind(o core.Output) string {
	var h handle
	if json.Unmarshal(o.Handle, &h) != nil {
		return ""
	}
	return strings.ToLower(h.Kind)
}
