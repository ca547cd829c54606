package deploy

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/template"
)

// A preview is the real run with a dry run in place of each write (simulate.go) and each deletion (preview_removal.go). Unless it
// estimates, it also evaluates partially: what only a real write returns is unknown (preview_partial.go and preview_state.go).

// Draft is a control plane that stores nothing. Its reads see its own writes, and it predicts what follows from them.
type Draft interface {
	ResourceAPI
	// Complete predicts the operation of the last write or deletion of a resource.
	Complete(ctx context.Context, id core.ID) error
	// Invalidate records that a resource is written with values that are not known yet.
	Invalidate(ctx context.Context, id core.ID) error
	// Known reports whether reading a resource returns what the deployment would read.
	Known(id core.ID) bool
	// Explain returns a change of a resource with what its properties do not show: that it moves, or that a secret value changes.
	Explain(ctx context.Context, c change.Change) change.Change
}

// previewState is the state of a run that only predicts. It is guarded by run.mu.
type previewState struct {
	// written holds the nodes that have their prediction, by [Affected.Key].
	written map[string]*node
	// inexact reports that a real write could do or return more than its dry run. refused reports that a dry run has failed.
	inexact, refused bool
	removals         []change.Change
}

// Preview predicts a deployment from the live state of its targets and the control plane, and returns the result with its Changes.
// It only reads and performs dry runs. Its errors are those of Deploy, as far as they can be known.
//
// Expressions read the predicted state of other resources: all of it for a resource that stays as it is, and otherwise the
// values that are certain. A resource in a scope that does not exist yet is created, and so is one in a missing namespace, with
// that reason. The resources of [Request].Previous that are no longer in the template are ignored. The data of Kubernetes Secrets
// and values derived from secure parameters are redacted: the result only shows that they change.
//
// See [Request].Estimate for the previews of recipes.
func (e *Engine) Preview(ctx context.Context, q Request) (*Result, error) {
	ctx, err := e.execution.Enter(ctx)
	if err != nil {
		return nil, err
	}
	r, err := e.startPreview(ctx, q)
	if err != nil {
		return nil, err
	}
	res, err := r.execute(ctx)
	if q.Estimate {
		res.Changes, res.Inconclusive = r.changes(), err != nil && r.previewState.inexact && !r.previewState.refused
		return res, err
	}
	if err != nil {
		return nil, err
	}
	missing, err := r.missingNamespaces(ctx)
	for n, detail := range missing {
		if c := n.predicted.change; c.Action == change.Create {
			c.Reason, c.Detail = change.Refused, detail
		}
	}
	r.forgetMovedScopes()
	changes := r.changes()
	res.Changes = append(changes, leftovers(changes, q.Previous)...)
	slices.SortStableFunc(res.Changes, func(a, b change.Change) int {
		return cmp.Or(compareIDs(a.Affected, b.Affected), cmp.Compare(a.Affected.Symbol, b.Affected.Symbol))
	})
	for i := range res.Changes {
		redactChange(ctx, &res.Changes[i])
	}
	return res, err
}

// startPreview returns the run that predicts a request.
func (e *Engine) startPreview(ctx context.Context, q Request) (*run, error) {
	q.Preflight, q.Park, q.Run, q.Record, q.Begin, q.Progress = !q.Estimate && !q.IdentifyOnly, false, "", nil, nil, nil
	dry := *e
	dry.opts.Sleep = func(context.Context, time.Duration) error { return nil }
	r, err := dry.start(ctx, q)
	if err == nil {
		r.previewState, r.partial = &previewState{written: map[string]*node{}}, !q.Estimate
	}
	return r, err
}

// changes returns the changes of the items, each followed by its consequences, and then those of the removals.
func (r *run) changes() (all []change.Change) {
	for _, it := range r.items() {
		p := &it.predicted
		if p.change == nil || it.entry != nil && !it.representsEntry() {
			continue
		}
		after := p.after
		if after == nil {
			after = p.stated
		}
		all = append(all, it.combinedChange().WithConsequences(it.ref.ID, p.before, after)...)
	}
	return append(all, r.previewState.removals...)
}

// noteInexact records that a real write could do or return more than its dry run.
func (r *run) noteInexact() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.previewState.inexact = true
}

// leftovers returns a change for each resource of an earlier deployment that is certainly no longer in the template.
func leftovers(changes []change.Change, previous []core.Output) (left []change.Change) {
	planned := map[string]bool{}
	var unidentified []change.Change
	for _, c := range changes {
		if planned[c.Affected.Key()] = true; c.Unidentified {
			unidentified = append(unidentified, c)
		}
	}
	for _, a := range JournalAffected(previous) {
		if a.ID != "" && !planned[a.Key()] && !slices.ContainsFunc(unidentified, func(c change.Change) bool { return c.MayBe(a) }) {
			left = append(left, change.Change{
				Affected: a, Action: change.Ignore, Reason: change.Leftover,
				Detail: "created by an earlier deployment with this name; it is no longer in the template and will not be deleted",
			})
		}
	}
	return left
}

// forgetMovedScopes makes the resources unknown whose scope is an environment that the deployment gives another cluster or
// namespace. Their targets were resolved with the stored environment.
func (r *run) forgetMovedScopes() {
	changed := map[string][]PropertyChange{}
	r.root.walk(func(n *node) {
		if p := n.predicted; p.change != nil && !p.change.Resource().IsZero() && n.writesResource() {
			changed[p.change.ID.Key()] = p.change.Delta
		}
	})
	r.root.walk(func(n *node) {
		c := n.predicted.change
		if c == nil || n.dest == nil || n.dest.scope.Type != template.ScopeRadial {
			return
		}
		moves := func(p PropertyChange) bool {
			return strings.HasSuffix(p.Path, ".cluster") || strings.HasSuffix(p.Path, ".namespace") && n.dest.scope.Namespace == ""
		}
		if !slices.ContainsFunc(changed[strings.ToLower(n.dest.scope.ID)], moves) {
			return
		}
		named := Affected{Type: c.Affected.Type, APIVersion: c.Affected.APIVersion, Symbol: c.Affected.Symbol}
		*c = change.Change{Affected: named, Action: c.Action, Reason: c.Reason, Unidentified: true}
		if !n.res.Existing {
			c.Set(change.Unknown, change.UnknownValue, "the deployment changes the cluster or the namespace of its scope")
		}
	})
}
