package preview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

const (
	previewParallelism = 8
	// A page starts no further preview after pageTime, because proxies end long requests.
	pageTime = 10 * time.Second
	pageSize = 1000
	// previewTimeout limits the preview of one resource.
	previewTimeout = 5 * time.Minute
)

// Page is one page of a preview.
type Page struct {
	arm.RecipeForecast
	// Unfinished means that an effect is unknown only because its preview ran out of time.
	Unfinished bool `json:"unfinished,omitempty"`
	// Nested has the resources that the recipe writes or deletes, by the ID of the resource for which it does. A plan must cover each,
	// because each has an operation of its own.
	Nested map[string][]arm.ResourceForecast `json:"nested,omitempty"`
}

// Add appends the next page.
func (p *Page) Add(next Page) {
	p.Resources, p.Unfinished = append(p.Resources, next.Resources...), p.Unfinished || next.Unfinished
	if p.Nested == nil {
		p.Nested = map[string][]arm.ResourceForecast{}
	}
	maps.Copy(p.Nested, next.Nested)
}

// RecipeChange predicts the effect of a proposal on the resources that use the recipe, starting at offset. It writes nothing.
func (s *Service) RecipeChange(ctx context.Context, proposal registration.Proposal, offset int) (page Page, err error) {
	users, err := s.Registrations.UsersOf(ctx, proposal.RecipeSet, proposal.Change.RecipeRef)
	if err != nil {
		return page, err
	}
	users = users[min(offset, len(users)):]
	if page, err = s.RecipeChangeOf(ctx, proposal, users); len(page.Resources) < len(users) {
		page.NextOffset = offset + len(page.Resources)
	}
	return page, err
}

// RecipeChangeOf predicts the effect of a proposal on as many of the first users as fit a page, and at least on one.
func (s *Service) RecipeChangeOf(ctx context.Context, proposal registration.Proposal, users []core.ID) (page Page, err error) {
	var batch extension.RunCache
	results := make([]Page, min(len(users), pageSize))
	group, ctx := task.WithLimit(ctx, previewParallelism)
	count := 0
	for end := s.Now().Add(pageTime); count < len(results) && (count == 0 || s.Now().Before(end)); count++ {
		i := count
		group.Go(func() (err error) {
			results[i], err = s.previewResource(ctx, users[i], proposal, &batch)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return page, err
	}
	page.Resources = make([]arm.ResourceForecast, 0, count)
	for _, result := range results[:count] {
		page.Add(result)
	}
	failCollisions(page.Resources)
	return page, nil
}

// previewResource returns a page with the effect on one resource. A predicted failure is not an error.
func (s *Service) previewResource(
	parent context.Context, id core.ID, proposal registration.Proposal, batch *extension.RunCache,
) (page Page, err error) {
	part := budget.Part(parent, budget.Limits{})
	defer part.End()
	ctx, cancel := context.WithTimeout(part, previewTimeout)
	defer cancel()
	ctx, secrets := redact.With(ctx)
	ctx, outage := store.WatchOutages(ctx)
	preview, err := s.previewRefresh(ctx, id, proposal, batch)
	s.ExplainUndo(ctx, id, preview.Changes)
	var nested []arm.ResourceForecast
	for _, o := range preview.Nested {
		s.ExplainUndo(ctx, o.Row.Resource.ID, o.Changes)
		nested = append(nested, forecastOf(ctx, o))
		preview.Changes = append(preview.Changes, changesInside(o)...)
		preview.Abandons = append(preview.Abandons, o.Abandons...)
		for _, name := range o.Withdrawn {
			preview.Withdrawn = append(preview.Withdrawn, o.Row.Resource.ID.Name()+"/"+name)
		}
	}
	out := forecast(ctx, preview)
	if err == nil && len(preview.Rows) > 0 {
		out.Dependents, page.Unfinished, err = s.followChange(ctx, proposal.RecipeSet, id, preview.Rows)
	}
	switch err = cmp.Or(outage(), err); {
	case err == nil:
		if len(nested) > 0 {
			page.Nested = map[string][]arm.ResourceForecast{id.String(): nested}
		}
		if slices.ContainsFunc(out.Dependents, func(f arm.ResourceForecast) bool { return f.DataLoss }) {
			out.Effect, out.DataLoss = arm.EffectReplace, true
		}
	case parent.Err() != nil, core.IsCode(err, core.CodeUnavailable):
		return page, secrets.Error(err)
	case ctx.Err() != nil:
		page.Unfinished = true
		out = arm.ResourceForecast{Effect: arm.EffectUnknown, Reason: fmt.Sprintf("the preview did not finish within %s", previewTimeout)}
	case errors.Is(err, recipe.ErrNoPreview), part.Refusal() != nil:
		out = arm.ResourceForecast{Effect: arm.EffectUnknown, Reason: err.Error()}
	default:
		out = arm.ResourceForecast{Effect: arm.EffectFail, Reason: err.Error()}
	}
	out.ID, out.Reason = id.String(), secrets.Text(out.Reason)
	page.Resources = []arm.ResourceForecast{out}
	return page, nil
}

// changesInside returns the changes of a nested resource as its parent's forecast shows them, with addresses such as "NAME/ADDRESS".
func changesInside(o Outcome) (changes []change.Change) {
	for _, c := range o.Changes {
		if c.Action != change.None {
			c.Address = strings.TrimSuffix(o.Row.Resource.ID.Name()+"/"+c.Address, "/")
			changes = append(changes, c)
		}
	}
	return changes
}

func (s *Service) previewRefresh(
	ctx context.Context, id core.ID, proposal registration.Proposal, batch *extension.RunCache,
) (RefreshPreview, error) {
	leave, err := s.Previews.Enter(ctx, nil)
	if err != nil {
		return RefreshPreview{}, err
	}
	defer leave()
	return s.previewProposal(ctx, id, proposal, batch)
}

// forecastOf converts the outcome of an operation, and redacts it with the secrets of ctx.
func forecastOf(ctx context.Context, o Outcome) arm.ResourceForecast {
	f := forecast(ctx, o.RefreshPreview)
	f.Refused = o.Refused
	if f.ID = o.Row.Resource.ID.String(); o.Row.Deleted {
		f.Effect = arm.EffectDelete
	}
	return f
}

// forecast converts a preview, and redacts it with the secrets of ctx. The effect on the resource is that of its most severe change.
func forecast(ctx context.Context, preview RefreshPreview) arm.ResourceForecast {
	switch {
	case preview.Skipped != "":
		return arm.ResourceForecast{Effect: arm.EffectSkip, Reason: preview.Skipped}
	case preview.Unchanged:
		return arm.ResourceForecast{Effect: arm.EffectNone, Reason: "its template and parameters stay the same"}
	}
	redactAll := func(texts []string) (out []string) {
		for _, text := range texts {
			out = append(out, redact.Text(ctx, text))
		}
		return out
	}
	out := arm.ResourceForecast{Effect: arm.EffectNone, Digest: preview.Digest, Outputs: redactAll(preview.Outputs)}
	out.Withdrawn, out.Conflict = redactAll(preview.Withdrawn), preview.Conflict
	out.Abandons = preview.Abandons // They name only ids, which are public.
	has := map[change.Action]bool{}
	var harmless []arm.ObjectForecast // They come last, so that the first deletion in the list is one that loses something.
	for _, c := range preview.Changes {
		has[c.Action], out.DataLoss = true, out.DataLoss || c.LosesData()
		o := arm.ObjectForecast{
			Address: redact.Text(ctx, c.Address), Action: string(c.Action), Paths: redactAll(c.Paths), Reason: redact.Text(ctx, c.Detail),
			Undo: c.Undo,
		}
		if !c.ID.IsZero() {
			o.ID = c.ID.String() // IDs are public in a resource's status, even though secret URLs contain their names.
		}
		if identity := c.Affected.Identity; identity != nil && c.Action.Destroys() && !c.Spent {
			o.UID = identity.UID
		}
		if c.Action.Destroys() && !c.LosesData() {
			harmless = append(harmless, o)
		} else {
			out.Objects = append(out.Objects, o)
		}
	}
	switch out.Objects = append(out.Objects, harmless...); {
	case out.DataLoss, has[change.Retain], len(out.Abandons) > 0:
		out.Effect = arm.EffectReplace
	case has[change.Unknown]:
		out.Effect = arm.EffectUnknown
	case has[change.Create], has[change.Update], len(harmless) > 0, len(preview.Outputs) > 0, len(preview.Withdrawn) > 0:
		out.Effect = arm.EffectUpdate
	}
	return out
}

// failCollisions marks the resources that would create the same object as an earlier one, which no single preview shows.
func failCollisions(resources []arm.ResourceForecast) {
	created := map[string]bool{}
	for i, r := range resources {
		for _, o := range r.Objects {
			if o.ID == "" || o.Action != string(change.Create) {
				continue
			}
			if created[o.ID] {
				resources[i] = arm.ResourceForecast{ID: r.ID, Effect: arm.EffectFail,
					Reason: "the recipe creates " + o.ID + " for another resource too: derive its name from context.resource.id"}
			}
			created[o.ID] = true
		}
	}
}
