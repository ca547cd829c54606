package deployment

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
)

// draftAPI implements [deploy.Draft] with the permissions of a caller.
type draftAPI struct {
	*claimingAPI
	*preview.Prediction
	// moves holds a sentence about each resource that the request moves, by its key.
	moves map[string]string
}

func (s *Service) newDraft(a *request, actor Actor) draftAPI {
	d := s.draftIn(s.o.WhatIf.Start(), actor)
	d.moves = a.moves
	return d
}

func (s *Service) draftIn(prediction *preview.Prediction, actor Actor) draftAPI {
	return draftAPI{claimingAPI: s.resourcesIn(prediction.Provider(), actor), Prediction: prediction}
}

// Put implements [deploy.ResourceAPI]. It requires no claim, because a stack makes none for a preview.
func (d draftAPI) Put(ctx context.Context, id core.ID, version string, body map[string]any, patch bool) (map[string]any, string, error) {
	return d.claimingAPI.ResourceAPI.Put(ctx, id, version, body, patch)
}

// Explain implements [deploy.Draft].
func (d draftAPI) Explain(ctx context.Context, c change.Change) change.Change {
	if c.Action == change.None && d.ChangesSecrets(ctx, c.ID) {
		c.Set(change.Update, change.HiddenValue, "a secret value changes")
	}
	if text := d.moves[d.Canonical(c.ID).Key()]; text != "" && (c.Action == change.None || c.Action == change.Update) {
		c.Set(change.Move, c.Reason, strings.TrimSuffix(text+"; "+c.Detail, "; "))
	}
	if c.Action == change.None && c.Detail == "" {
		c.Detail = d.DriftLeft(c.ID)
	}
	if text := d.Contradictions(ctx, c.ID); text != "" {
		c.Detail = strings.TrimPrefix(c.Detail+"; warning: "+text, "; ")
	}
	return c
}

// addEffects adds what follows from a change. Its reason then mentions deletions, for clients that do not show effects.
func addEffects(diff *arm.ResourceDiff, c change.Change, effects preview.Effects) {
	diff.Effects = effects.Of(c)
	loses := func(f arm.ResourceForecast) bool { return f.DataLoss }
	if diff.Reason == "" && c.Action != change.Delete && slices.ContainsFunc(diff.Effects, loses) {
		diff.Reason = "objects are deleted or replaced as a result"
	}
}
