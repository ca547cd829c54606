package preview

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/refresh"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/task"
)

// Prediction is the state of one what-if. It is safe for concurrent use.
type Prediction struct {
	s        *Service
	draft    *Draft
	deadline time.Time
	slots    *semaphore.Weighted

	mu sync.Mutex
	// asked counts the questions, and stopped says why there are no more.
	asked   int
	stopped string
	// unfinished is the value of [Whole].Unfinished.
	unfinished error
	// entries holds the newest forecast of each resource, by the key of its ID.
	entries map[string]entry
	// changed holds the resources whose dependents have yet to be checked, by the key of their ID.
	changed map[string]caused
}

// caused is a resource that changes because of cause, which the template writes or deletes. They may be the same.
type caused struct{ id, cause core.ID }

type entry struct {
	caused
	forecast arm.ResourceForecast
}

// Start begins a what-if.
func (s *Service) Start() *Prediction {
	return &Prediction{
		s: s, draft: NewDraft(s.Resources, nil), deadline: time.Now().Add(s.limits().Time),
		slots: semaphore.NewWeighted(parallelism), entries: map[string]entry{}, changed: map[string]caused{},
	}
}

// Provider returns the provider that receives the writes and deletions of the template. It stores nothing.
func (p *Prediction) Provider() *resource.Provider { return p.draft.Provider() }

// Known reports whether the provider returns a resource as the deployment would leave it.
func (p *Prediction) Known(id core.ID) bool {
	row, _ := p.draft.Row(id)
	return !row.Unknown && !row.Estimated && row.Pending == ""
}

// ChangesSecrets reports whether the template changes values of a stored resource that the API hides.
func (p *Prediction) ChangesSecrets(ctx context.Context, id core.ID) bool {
	return p.draft.ChangesSecrets(ctx, id)
}

// DriftLeft describes the drift that the template's write of a resource would leave as it is, or returns "".
func (p *Prediction) DriftLeft(id core.ID) string {
	row, _ := p.draft.Row(id)
	status, err := resource.ReadStatus(row.Resource)
	if err != nil || status.Drift == nil || row.Unknown {
		return ""
	}
	return status.Drift.Warning
}

// Contradictions says which values that the template writes to a resource contradict what the server knows, or returns "".
func (p *Prediction) Contradictions(ctx context.Context, id core.ID) string {
	row, _ := p.draft.Row(id)
	if row.Unknown {
		return ""
	}
	return p.Provider().Contradictions(ctx, row.Resource)
}

// Complete predicts the operation that the last write or deletion of a resource has started.
func (p *Prediction) Complete(ctx context.Context, id core.ID) error {
	row, drafted := p.draft.Row(id)
	if id = row.Resource.ID; row.Pending != "" {
		return p.ask(ctx, Question{ID: id}, id)
	}
	if drafted {
		p.record(ctx, caused{id, id}, p.forecastOf(id))
	}
	return nil
}

// forecastOf returns what has been predicted for a resource so far. The recipe of another resource may have written or deleted it.
func (p *Prediction) forecastOf(id core.ID) arm.ResourceForecast {
	p.mu.Lock()
	defer p.mu.Unlock()
	if e, predicted := p.entries[id.Key()]; predicted {
		return e.forecast
	}
	return arm.ResourceForecast{Effect: arm.EffectNone}
}

// Invalidate records that the template writes a resource with values that are not known yet.
func (p *Prediction) Invalidate(ctx context.Context, id core.ID) error {
	hasOutputs, err := p.draft.Invalidate(ctx, id)
	if err != nil {
		return err
	}
	row, _ := p.draft.Row(id)
	id, forecast := row.Resource.ID, arm.ResourceForecast{Effect: arm.EffectNone}
	if hasOutputs {
		forecast = unknown(id, "what happens to its objects depends on values that are only known during deployment")
	}
	p.record(ctx, caused{id, id}, forecast)
	return nil
}

// ask predicts one operation. One that cannot be predicted is unknown, and no error.
func (p *Prediction) ask(ctx context.Context, q Question, cause core.ID) (err error) {
	if err := p.slots.Acquire(ctx, 1); err != nil {
		return err
	}
	defer p.slots.Release(1)
	reason := p.spend(ctx)
	if reason == "" {
		if q.Rows, err = p.draft.InputsOf(ctx, q.ID); err != nil {
			return err
		}
		var a Answer
		if a, reason = p.send(ctx, q); reason == "" {
			for _, r := range a.Results {
				p.draft.Merge([]Row{r.Row})
				p.record(ctx, caused{r.Row.Resource.ID, cause}, r.Forecast)
			}
			return nil
		}
	}
	if _, err := p.draft.Invalidate(ctx, q.ID); err != nil {
		return err
	}
	p.record(ctx, caused{q.ID, cause}, unknown(q.ID, reason))
	return nil
}

// spend counts a question, or says why it must not be asked.
func (p *Prediction) spend(ctx context.Context) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.asked++; p.asked > p.s.limits().Resources && p.stopped == "" {
		p.stopped = fmt.Sprintf("a what-if previews the recipes of at most %d resources", p.s.limits().Resources)
	}
	if p.stopped == "" && budget.From(ctx).Take(1) == 0 {
		p.stopped = fmt.Sprintf("a request does at most %d units of work", budget.Request.Items)
	}
	return p.stopped
}

// send returns the answer to a question, or the reason why there is none.
func (p *Prediction) send(ctx context.Context, q Question) (Answer, string) {
	ctx, cancel := context.WithDeadline(ctx, p.deadline)
	defer cancel()
	a, err := p.s.Predict(ctx, q)
	for i := 0; err == nil && i < len(a.Results); i++ { // The draft retains the rows.
		err = budget.From(ctx).Charge(len(a.Results[i].Row.Resource.Properties) + len(a.Results[i].Row.Resource.Status))
	}
	if err == nil {
		return a, ""
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	reason := "its recipe cannot be previewed: " + err.Error()
	if ctx.Err() != nil {
		reason = fmt.Sprintf("a what-if previews recipes for at most %s", p.s.limits().Time)
		p.stopped, p.unfinished = reason, p.s.OutOfTime()
	} else if core.IsCode(err, core.CodeUnavailable) {
		p.unfinished = err
	}
	return a, reason
}

// record stores a forecast. That of a resource which the template writes stays with that write, whatever refreshes it later.
func (p *Prediction) record(ctx context.Context, c caused, f arm.ResourceForecast) {
	changes := len(f.Outputs) > 0 || p.draft.Differs(ctx, c.id)
	p.mu.Lock()
	defer p.mu.Unlock()
	if changes {
		p.changed[c.id.Key()] = c
	}
	if before, ok := p.entries[c.id.Key()]; ok && before.cause.Equal(c.id) {
		c = before.caused
	}
	p.entries[c.id.Key()] = entry{c, f}
}

// followRefreshes predicts the refreshes that the changes so far cause, and those that they cause in turn.
func (p *Prediction) followRefreshes(ctx context.Context) error {
	for len(p.changed) > 0 {
		changed := p.changed
		p.changed = map[string]caused{}
		affected := map[string]caused{}
		for _, key := range slices.Sorted(maps.Keys(changed)) {
			if err := p.addDependents(ctx, changed[key], affected); err != nil {
				return err
			}
		}
		group, ctx := task.WithLimit(ctx, parallelism)
		for _, key := range slices.Sorted(maps.Keys(affected)) {
			c := affected[key]
			group.Go(func() error {
				return p.ask(ctx, Question{ID: c.id, Refresh: true, CheckOnly: !p.mayPreview(ctx, c)}, c.cause)
			})
		}
		if err := group.Wait(); err != nil {
			return err
		}
	}
	return nil
}

// addDependents adds the resources with recipes that a change may refresh. A recipe pack affects the members of its environments.
func (p *Prediction) addDependents(ctx context.Context, c caused, affected map[string]caused) error {
	dependents, err := p.draft.Dependents(ctx, c.id)
	if err != nil {
		return err
	}
	for _, id := range dependents {
		row, _ := p.draft.Row(id)
		_, found := affected[id.Key()]
		switch {
		case found || row.Unknown:
		case p.s.Types.Provisioned(id.Type()):
			affected[id.Key()] = caused{id, c.cause}
		case refresh.AffectsEnvironments(c.id.Type()) && core.IsEnvironment(id.Type()):
			if err := p.addDependents(ctx, caused{id, c.cause}, affected); err != nil {
				return err
			}
		}
	}
	return nil
}

// mayPreview reports whether the caller may have the recipe of a refreshed resource previewed, which runs it with that
// resource's secrets. Writers of the resource may, and so may those who govern its recipes, as for `radial recipe what-if`.
func (p *Prediction) mayPreview(ctx context.Context, c caused) bool {
	caller := auth.From(ctx)
	if p.s.Auth == nil || auth.Governs(c.cause.Type()) {
		return true
	}
	if caller == nil {
		return false
	}
	may, err := p.s.Auth.May(ctx, caller.Identity, auth.Access{Verb: auth.Write, ID: c.id})
	return may && err == nil
}
