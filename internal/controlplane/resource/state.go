package resource

import (
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store/seal"
)

// stateOf returns the state of a resource's recipe. Without a leased operation, it is read-only.
func (p *Provider) stateOf(id core.ID, leased *core.Operation) recipe.StateStore {
	state := seal.Attachments{Sealer: p.opts.Sealer, Store: p.opts.Store, Resource: id}
	if leased != nil {
		state.Operation, state.Fence = leased.ID, leased.Fence
	}
	return state
}

// onlyResetsState reports whether a patch does nothing but set [recipe.TagResetState].
func onlyResetsState(patch map[string]any) bool {
	tags, _ := patch["tags"].(map[string]any)
	return len(patch) == 1 && len(tags) == 1 && tags[recipe.TagResetState] != nil
}
