package deployment

import (
	"context"
	"encoding/json"
	"reflect"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/kubernetes/pairing"
)

const (
	containerType    = "Applications.Core/containers"
	containerVersion = "2023-10-01-preview"
)

func (p *pass) reference() pairing.Reference {
	return pairing.Reference{
		Cluster: p.r.Cluster, Namespace: p.key.Namespace, Environment: p.intent.Environment, Application: p.intent.Application,
	}
}

// containerID derives the id of the container resource from the annotations. It is zero if they are invalid.
func (p *pass) containerID() core.ID { return p.reference().ResourceID(containerType, p.key.Name) }

// track subscribes to the resources that the workload depends on. Call it before reading them, to miss no change.
func (p *pass) track() {
	s := p.session
	ids := append(p.reference().Candidates(), s.mem.IDs(p.containerID())...)
	for _, v := range p.recipes {
		ids = append(ids, v.id, v.reported)
	}
	p.r.Waker.Track(object(p.key), s.mem.Operation != nil || !s.unready.IsZero(), ids...)
}

// applyContainer creates or updates the container resource. A failure goes into the report and the pass continues.
func (p *pass) applyContainer(ctx context.Context) error {
	out, err := p.pair(ctx)
	if err != nil {
		p.serverFailed(err)
		return nil
	}
	p.report.sooner(out.RetryAfter)
	switch {
	case out.State != pairing.Failed:
		p.report.updating = out.State == pairing.InProgress
	case out.Err.Code == core.CodeNameConflict:
		p.report.block(radapp.PhraseFailed, radapp.ReasonNameConflict, out.Err.Message)
	case out.Err.Code == core.CodeForbidden:
		p.report.block(radapp.PhraseFailed, radapp.ReasonEnvironmentRefused, out.Err.Message)
	default: // The control plane did not refuse the workload, so its rollout may start.
		p.report.fail(radapp.PhraseFailed, reasonContainerFailed, out.Err.Message)
	}
	return nil
}

func (p *pass) pair(ctx context.Context) (pairing.Outcome, error) {
	s := p.session
	parents, err := pairing.FindParents(ctx, p.r.API, p.reference())
	if err != nil {
		return pairing.Outcome{}, err
	}
	p.report.parents = parents
	goal, ok := goalOf(p.current, p.r.Cluster, parents, p.recipes, s.mem.Resource != "")
	if !ok {
		return pairing.Outcome{State: pairing.InProgress}, nil
	}
	pairing.Intend(goal, &s.mem)
	if !s.asked && s.mem.AppliedHash == "" {
		// After a start: what is there already as wanted, or is on its way, is not
		// PUT again.
		live, _, err := p.r.API.Get(ctx, goal.ID, goal.APIVersion)
		if err == nil && covers(goal, live) {
			switch op := s.mem.Operation; {
			case op != nil && op.OperationKind == pairing.PUT && op.Hash == "":
				op.Hash = goal.Hash()
			case op == nil && client.State(live) == core.StateSucceeded:
				s.mem.AppliedHash = goal.Hash()
			}
		}
		s.asked = err == nil || core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeForbidden)
	}
	out, err := p.r.Runner.Apply(ctx, goal, &s.mem)
	if err == nil && out.State == pairing.Done && out.Cleaning {
		out, err = p.r.Runner.Clean(ctx, string(p.current.UID), &s.mem)
	}
	if err == nil {
		s.attempts = 0
	}
	return out, err
}

// serverFailed reports an error of the control plane that is not the outcome of an operation.
func (p *pass) serverFailed(err error) {
	switch e := core.AsError(err); core.CodeOf(err) {
	case core.CodeNotFound: // The change stream requeues the workload when the environment appears.
		p.report.block(radapp.PhraseWaiting, radapp.ReasonEnvironmentNotFound, e.Message)
	case core.CodeConflict:
		p.report.block(radapp.PhraseFailed, radapp.ReasonEnvironmentAmbiguous, e.Message)
	case core.CodeBadRequest:
		p.report.block(radapp.PhraseFailed, reasonInvalid, e.Message)
	case core.CodeForbidden:
		p.report.block(radapp.PhraseFailed, radapp.ReasonEnvironmentRefused, e.Message)
		p.report.sooner(time.Minute)
	default:
		p.retryLater(radapp.ReasonServerUnavailable, unavailable(err))
	}
}

// retryLater blocks the rollout for a temporary failure and requeues the workload with back-off.
func (p *pass) retryLater(reason, message string) {
	p.report.block(radapp.PhraseWaiting, reason, message)
	p.report.sooner(p.session.nextDelay())
}

// unavailable says the same of every way in which no answer comes, so that it
// is one cause.
func unavailable(err error) string {
	where := ""
	if target := core.AsError(err).Target; target != "" {
		where = " at " + target
	}
	return "the Radial server" + where + " gives no answer; is it running? This is tried again by itself"
}

// goalOf is the container resource as it should be. ok is false while it
// cannot be told, because a Recipe's id is not known yet or, for a container
// that exists, a Recipe is missing: its edge is not taken away for a moment's
// absence.
func goalOf(w *Snapshot, cluster string, p pairing.Parents, recipes []recipeView, exists bool) (pairing.Goal, bool) {
	connections := map[string]any{}
	for _, v := range recipes {
		switch {
		case !v.id.IsZero():
			connections[v.Name] = map[string]any{"source": v.id.String()}
		case v.found || v.reason == radapp.ReasonRecipeNotFound && exists:
			return pairing.Goal{}, false
		}
	}
	image := ""
	if cs := w.template.Spec.Containers; len(cs) > 0 {
		image = cs[0].Image
	}
	properties := map[string]any{
		"application":          p.Application.String(),
		"environment":          p.Environment.String(),
		"resourceProvisioning": "manual",
		"container":            map[string]any{"image": image},
		"resources":            []any{map[string]any{"id": core.KubernetesID(cluster, w.Namespace, groupVersion.Group, Kind, w.Name).String()}},
	}
	if len(connections) > 0 {
		properties["connections"] = connections
	}
	return pairing.Goal{
		ID: p.Group.Resource(containerType, w.Name), APIVersion: containerVersion, RetryOn: p.ETag,
		Body: arm.Put{
			Resource: arm.Resource{
				Properties: properties,
				Owner:      &arm.Owner{Cluster: cluster, Namespace: w.Namespace, Kind: Kind, Name: w.Name, UID: string(w.UID)},
			},
			ImplicitParents: true,
		},
	}, true
}

// covers reports whether a live resource is this object's and has every value
// of the goal, so that a controller that has just started need not PUT it.
func covers(g pairing.Goal, live *arm.Resource) bool {
	if live == nil || live.Owner == nil || live.Owner.UID != g.Body.Owner.UID {
		return false
	}
	raw, err := json.Marshal(g.Body.Properties)
	if err != nil {
		return false
	}
	var want map[string]any
	if document.Unmarshal(raw, &want) != nil {
		return false
	}
	// A connection too many is an edge too many.
	if (live.Properties["connections"] == nil) != (want["connections"] == nil) {
		return false
	}
	if have, ok := live.Properties["connections"].(map[string]any); ok && len(have) != len(want["connections"].(map[string]any)) {
		return false
	}
	return subset(want, live.Properties)
}

func subset(want, have any) bool {
	w, ok := want.(map[string]any)
	if !ok {
		return reflect.DeepEqual(want, have)
	}
	h, ok := have.(map[string]any)
	if !ok {
		return false
	}
	for k := range w {
		if !subset(w[k], h[k]) {
			return false
		}
	}
	return true
}
