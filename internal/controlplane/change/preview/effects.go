package preview

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// Effects returns what follows from the write or deletion of a resource, in the form of [arm.ResourceDiff].Effects.
type Effects func(cause core.ID) []arm.ResourceForecast

// Of returns what follows from a change.
func (e Effects) Of(c change.Change) []arm.ResourceForecast {
	if id := c.Resource(); e != nil && !id.IsZero() {
		return e(id)
	}
	return nil
}

// Including returns c, turned into a potential update if the resource itself stays the same but its write has effects.
func (e Effects) Including(c change.Change) change.Change {
	if c.Action == change.None && len(e.Of(c)) > 0 {
		c.Action, c.Certainty, c.Reason = change.Update, change.Potential, change.Effects
	}
	return c
}

// Finish ends a what-if after the template's last write and deletion. The effects are limited to what the caller in ctx may
// read, and redacted with the secrets of ctx.
func (p *Prediction) Finish(ctx context.Context) (Effects, error) {
	if err := p.followRefreshes(ctx); err != nil {
		return nil, err
	}
	return p.effects(ctx, auth.Viewer(ctx)), nil
}

func (p *Prediction) effects(ctx context.Context, visible func(core.ID) bool) Effects {
	byCause := map[string][]arm.ResourceForecast{}
	for _, key := range slices.Sorted(maps.Keys(p.entries)) {
		e := p.entries[key]
		f := withoutUnchanged(ctx, e.forecast)
		own, cause := e.id.Equal(e.cause), e.cause.Key()
		switch {
		case f.Effect == arm.EffectNone, own && f.Effect == arm.EffectDelete && len(f.Objects) == 0 && f.Reason == "":
		case !visible(e.id):
			byCause[cause] = append(byCause[cause], f.Hidden())
		case own:
			byCause[cause] = slices.Insert(byCause[cause], 0, f)
		default:
			byCause[cause] = append(byCause[cause], f)
		}
	}
	return func(cause core.ID) []arm.ResourceForecast {
		row, _ := p.draft.Row(cause)
		return byCause[row.Resource.ID.Key()]
	}
}

// followChange returns the effects on the resources that are refreshed because a proposed recipe changes the outputs of one. rows
// are those of [RefreshPreview]. The caller must govern the recipe set. unfinished reports that time ran out.
func (s *Service) followChange(
	ctx context.Context, recipeSet, id core.ID, rows []Row,
) (_ []arm.ResourceForecast, unfinished bool, _ error) {
	p := s.Start()
	p.draft.Merge(rows)
	p.changed[id.Key()] = caused{id, recipeSet}
	effects, err := p.Finish(ctx)
	if err != nil {
		return nil, false, err
	}
	return effects(recipeSet), p.unfinished != nil, nil
}

// withoutUnchanged returns a forecast with only the objects that change. What is unknown about no particular object becomes
// its reason.
func withoutUnchanged(ctx context.Context, f arm.ResourceForecast) arm.ResourceForecast {
	objects := f.Objects
	f.Objects = nil
	for _, o := range objects {
		o.Address, o.Reason = redact.Text(ctx, o.Address), redact.Text(ctx, o.Reason)
		for i, path := range o.Paths {
			o.Paths[i] = redact.Text(ctx, path)
		}
		switch {
		case o.ID == "" && o.Address == "":
			f.Reason = cmp.Or(f.Reason, o.Reason)
		case o.Action != string(change.None):
			f.Objects = append(f.Objects, o)
		}
	}
	f.Reason = redact.Text(ctx, f.Reason)
	return f
}
