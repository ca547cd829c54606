package deployment

import (
	"context"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/whatif"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
)

// draftAPI implements [deploy.Draft] with the permissions of a caller.
type draftAPI struct {
	*claimingAPI
	*whatif.Prediction
}

func (s *Service) newDraft(actor Actor) draftAPI {
	return s.draftIn(s.o.WhatIf.Start(), actor)
}

func (s *Service) draftIn(prediction *whatif.Prediction, actor Actor) draftAPI {
	return draftAPI{s.resourcesIn(prediction.Provider(), actor), prediction}
}

// Put implements [deploy.ResourceAPI]. It requires no claim, because a stack makes none for a preview.
func (d draftAPI) Put(ctx context.Context, id core.ID, version string, body map[string]any, patch bool) (map[string]any, string, error) {
	return d.claimingAPI.ResourceAPI.Put(ctx, id, version, body, patch)
}

// addEffects adds what follows from a change. Its reason then mentions deletions, for clients that do not show effects.
func addEffects(diff *arm.ResourceDiff, c change.Change, effects whatif.Effects) {
	diff.Effects = effects.Of(c)
	loses := func(f arm.ResourceForecast) bool { return f.DataLoss }
	if diff.Reason == "" && c.Action != change.Delete && slices.ContainsFunc(diff.Effects, loses) {
		diff.Reason = "objects are deleted or replaced as a result"
	}
}
