package adoption

import (
	"context"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

const (
	containerType    = "Applications.Core/containers"
	containerVersion = "2023-10-01-preview"
)

func (p *pass) reference() pairing.Reference {
	return pairing.Reference{
		Cluster: p.r.Cluster, Namespace: p.key.Namespace, Environment: p.intent.Environment, Application: p.intent.Application,
		Defaults: p.session.defaults,
	}
}

// resolveDefaults records the environment and the application that the namespace supplies to a workload that names none.
func (p *pass) resolveDefaults(ctx context.Context) error {
	at := pairing.Position{Resource: p.session.record.Resource}
	if at.Resource != "" && p.intent.Application != "" { // The group of an application that is named by its id says nothing about this.
		at.Environment = parseStatus(p.current).Environment
	}

	defaults, _, err := p.namespace.Defaults(ctx, p.reference(), at)
	if err == nil {
		p.session.defaults = defaults
	}
	return p.reportFailure(ctx, "cannot find the environment", err)
}

// containerID derives the id of the container resource from the annotations. It is zero if they are invalid.
func (p *pass) containerID() core.ID { return p.reference().ResourceID(containerType, p.key.Name) }

// track subscribes to the resources that the workload depends on. Call it before reading them, to miss no change.
func (p *pass) track() {
	s := p.session
	ids := append(p.reference().Candidates(), s.record.IDs(p.containerID())...)
	for _, v := range p.recipes {
		ids = append(ids, v.id, v.reported)
	}
	p.r.Waker.Track(p.r.wakerKey(p.key), s.record.Operation != nil || !s.unreadySince.IsZero(), ids...)
}

// applyContainer creates or updates the container resource. A failure is recorded in the report and the
// reconcile continues.
func (p *pass) applyContainer(ctx context.Context) error {
	if p.outage != nil {
		p.reportServerError(p.outage)
		return nil
	}

	out, err := p.pair(ctx)
	if err != nil {
		p.reportServerError(err)
		return nil
	}
	p.report.requeueWithin(out.RetryAfter)
	switch {
	case out.State != pairing.Failed:
		p.report.updating = out.State == pairing.InProgress
	case out.Err.Code == core.CodeNameConflict:
		p.report.block(radapp.PhraseFailed, radapp.ReasonNameConflict, out.Err.Message)
	case out.Err.Code == arm.CodeGrantRefused:
		p.report.block(radapp.PhraseFailed, radapp.ReasonGrantRefused, out.Err.Message)
	case out.Err.Code == arm.CodeGrantFailed: // The rollout may start if the identity still has all its roles.
		p.report.fail(radapp.PhraseFailed, radapp.ReasonGrantFailed, out.Err.Message)
	case out.Err.Code == core.CodeApprovalRequired:
		p.report.block(radapp.PhraseWaiting, radapp.ReasonWaitingForApproval, out.Err.Message)
	case out.Err.Code == core.CodePlanRejected:
		p.report.block(radapp.PhraseFailed, radapp.ReasonPlanRejected, out.Err.Message)
	case out.Err.Code == core.CodeForbidden:
		p.report.block(radapp.PhraseFailed, radapp.ReasonEnvironmentRefused, out.Err.Message)
	default: // The control plane did not refuse the workload, so its rollout may start.
		p.report.fail(radapp.PhraseFailed, radapp.ReasonContainerFailed, out.Err.Message)
	}
	return nil
}

func (p *pass) pair(ctx context.Context) (pairing.Outcome, error) {
	s := p.session
	parents, err := pairing.FindParents(ctx, p.r.API, p.reference())
	if err == nil && !strings.EqualFold(s.record.Resource, p.containerID().String()) { // A workload holds no data, so it may move.
		err = p.namespace.CheckFixedEnvironment(ctx, parents, "")
	}
	if err != nil {
		return pairing.Outcome{}, err
	}
	p.report.parents = parents
	desired, ok := desiredContainer(p.current, p.r.Cluster, parents, p.recipes, p.uses, s.record.Resource != "")
	if !ok || !p.requestAccess(desired) {
		return pairing.Outcome{State: pairing.InProgress}, nil
	}
	if waits, err := p.awaitsReplacement(ctx, desired); waits || err != nil {
		return pairing.Outcome{State: pairing.InProgress}, err
	}
	if s.record.Resource == "" && !slices.Contains(p.initial.Finalizers, Finalizer) {
		s.liveChecked = true // The finalizer precedes the first PUT, so a new workload has no resource to recognize.
	}
	pairing.RecordIntent(desired, &s.record)
	if !s.liveChecked && s.record.AppliedHash == "" {
		// After a restart, avoid another PUT if the resource already matches or its PUT is still running.
		live, _, err := p.r.API.Get(ctx, desired.ID, desired.APIVersion)
		if err == nil && matchesLive(desired, live) {
			switch op := s.record.Operation; {
			case op != nil && op.OperationKind == pairing.PUT && op.Hash == "":
				op.Hash = desired.Hash()
			case op == nil && client.State(live) == core.StateSucceeded:
				s.record.AppliedHash = desired.Hash()
			}
		}
		s.liveChecked = err == nil || core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeForbidden)
	}
	out, err := p.r.Runner.Apply(ctx, desired, &s.record)
	p.container = out.Resource
	if err == nil && out.State == pairing.Done && !p.postponeRemovals(desired, out) && out.NeedsCleanup {
		out, err = p.r.Runner.Clean(ctx, string(p.current.UID), &s.record)
	}
	if err == nil {
		s.attempts = 0
	}
	return out, err
}

// reportServerError reports a control plane error that is not the outcome of an operation.
func (p *pass) reportServerError(err error) {
	switch e := core.AsError(err); core.CodeOf(err) {
	case core.CodeNotFound: // The change stream requeues the workload when the environment appears.
		p.report.block(radapp.PhraseWaiting, radapp.ReasonEnvironmentNotFound, e.Message)
	case core.CodeConflict:
		p.report.block(radapp.PhraseFailed, radapp.ReasonEnvironmentAmbiguous, e.Message)
	case core.CodeBadRequest:
		p.report.block(radapp.PhraseFailed, radapp.ReasonInvalidAnnotation, e.Message)
	case core.CodeForbidden:
		p.report.block(radapp.PhraseFailed, radapp.ReasonEnvironmentRefused, e.Message)
		p.report.requeueWithin(time.Minute)
	case core.CodeUnauthorized:
		p.retryLater(radapp.ReasonServerUnavailable, unavailableMessage(err))
	default:
		p.outage = err
		p.reportOutage(err)
	}
}

// serverRefusals are the reasons with which the server denies a workload its rollout. An outage lifts none of them.
var serverRefusals = []string{
	radapp.ReasonEnvironmentRefused, radapp.ReasonGrantRefused, radapp.ReasonNameConflict, radapp.ReasonWaitingForApproval,
	radapp.ReasonPlanRejected,
}

// reportOutage lets a workload go ahead without the server if it has all its data. Its container resource is updated later.
func (p *pass) reportOutage(err error) {
	// A rollback restores the annotation of an earlier revision, so the session knows better.
	last := workloadStatus(radapp.ParseDeploymentStatus(map[string]string{radapp.AnnotationStatus: p.session.lastStatus}))
	neverAdopted := len(p.recipes) == 0 && !p.session.paired()
	switch ready := last.ready(); {
	case slices.Contains(serverRefusals, ready.Reason):
		p.report.block(last.Phrase, ready.Reason, ready.Message)
		p.report.requeueWithin(p.session.nextDelay())
	case !p.data.complete, neverAdopted:
		p.retryLater(radapp.ReasonServerUnavailable, unavailableMessage(err))
	default:
		p.continueWithoutServer(err)
	}
}

// continueWithoutServer warns that the server has not confirmed the workload's data, and requeues the workload with backoff.
func (p *pass) continueWithoutServer(err error) {
	if !p.report.withoutServer {
		p.report.withoutServer = true
		p.report.warn(radapp.ConditionConnectionUnconfirmed, unavailableMessage(err))
		p.report.requeueWithin(p.session.nextDelay())
	}
}

// retryLater blocks the rollout after a temporary failure and requeues the workload with backoff.
func (p *pass) retryLater(reason, message string) {
	p.report.block(radapp.PhraseWaiting, reason, message)
	p.report.requeueWithin(p.session.nextDelay())
}

// unavailableMessage returns the same message for every kind of connection failure, so that an outage produces
// one event.
func unavailableMessage(err error) string {
	if paused := core.PauseOf(err); paused != nil {
		return paused.Message
	}
	if core.IsCode(err, core.CodeUnauthorized) {
		return "the Radial server rejects the controller's credential; if the server was replaced, register the cluster again"
	}
	where := ""
	if target := core.AsError(err).Target; target != "" {
		where = " at " + target
	}
	return "cannot reach the Radial server" + where + ": is it running? The controller keeps retrying"
}

// desiredContainer returns the desired state of the container resource. It returns false while a Recipe's id is
// unknown. It also does so if the container exists and a Recipe is missing, so that a brief absence does not
// remove the connection from the graph.
func desiredContainer(
	w *Snapshot, cluster string, p pairing.Parents, recipes []recipeView, uses map[string]any, exists bool,
) (pairing.Desired, bool) {
	connections := map[string]any{}
	maps.Copy(connections, uses)
	for _, v := range recipes {
		switch {
		case !v.id.IsZero():
			connections[v.Name] = map[string]any{"source": v.id.String()}
		case v.recipe != nil || v.reason == radapp.ReasonRecipeNotFound && exists:
			return pairing.Desired{}, false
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
		"resources":            []any{map[string]any{"id": core.KubernetesID(cluster, w.Namespace, w.kind.Group, w.kind.Kind, w.Name).String()}},
	}
	if len(connections) > 0 {
		properties["connections"] = connections
	}
	return pairing.Desired{
		ID: p.Group.Resource(containerType, w.Name), APIVersion: containerVersion, RetryOn: p.ETag,
		Body: arm.Put{
			Resource: arm.Resource{
				Properties: properties,
				Owner:      &arm.Owner{Cluster: cluster, Namespace: w.Namespace, Kind: w.kind.Kind, Name: w.Name, UID: string(w.UID)},
			},
			ImplicitParents: true,
		},
	}, true
}

// matchesLive reports whether a live resource belongs to the workload and has all desired values, in which case
// a restarted controller can skip the PUT.
func matchesLive(d pairing.Desired, live *arm.Resource) bool {
	if live == nil || live.Owner == nil || live.Owner.UID != d.Body.Owner.UID {
		return false
	}
	raw, err := json.Marshal(d.Body.Properties)
	if err != nil {
		return false
	}
	var want map[string]any
	if document.Unmarshal(raw, &want) != nil {
		return false
	}
	// Extra properties are fine, but an extra connection would be a wrong edge in the graph.
	if (live.Properties["connections"] == nil) != (want["connections"] == nil) {
		return false
	}
	if have, ok := live.Properties["connections"].(map[string]any); ok && len(have) != len(want["connections"].(map[string]any)) {
		return false
	}
	// An identity or a role that is no longer wanted must not stay.
	if (want["identity"] != nil || live.Properties["identity"] != nil) &&
		!reflect.DeepEqual([]any{want["identity"], want["connections"]}, []any{live.Properties["identity"], live.Properties["connections"]}) {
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
