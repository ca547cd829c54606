package adoption

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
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

	var defaults radapp.NamespaceDefaults
	var err error
	if to := p.current.Annotations[workload.AnnotationMoveTo]; to != "" && p.intent.Environment == "" && !p.intent.Connected() {
		defaults, err = p.namespace.DefaultsIn(ctx, p.reference(), to)
	} else {
		defaults, _, err = p.namespace.Defaults(ctx, p.reference(), at)
	}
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
	if s.record.Operation != nil || !s.paired() { // The event of the first PUT may arrive before its response.
		p.r.Waker.AwaitOperation(p.r.wakerKey(p.key), p.containerID())
	}
}

// applyContainer creates or updates the container resource. A failure is a fact for the decision, so the reconcile continues.
func (p *pass) applyContainer(ctx context.Context) error {
	if p.outage != nil {
		p.noteServerError(p.outage)
		return nil
	}

	out, err := p.pair(ctx)
	if err != nil {
		p.noteServerError(err)
		return nil
	}

	p.report.requeueWithin(out.RetryAfter)
	p.report.updating = out.State == pairing.InProgress
	if out.State == pairing.Failed {
		p.facts.server.failure = out.Err
	}
	return nil
}

// awaitsTeam reports whether a new workload must not join the default environment yet, because its Recipes will go to that of its team.
// It asks only for a workload that waits for a Recipe anyway.
func (p *pass) awaitsTeam(ctx context.Context) (bool, error) {
	unplaced := func(v recipeView) bool { return v.recipe == nil || v.recipe.Status.Resource == "" }
	if p.session.record.Resource != "" || !slices.ContainsFunc(p.recipes, unplaced) {
		return false, nil
	}
	missed, err := p.namespace.MissedTeam(ctx, p.r.API, p.reference())
	return missed != nil && !missed.UsesDefault, err
}

func (p *pass) pair(ctx context.Context) (pairing.Outcome, error) {
	s := p.session
	if waits, err := p.awaitsTeam(ctx); waits || err != nil {
		return pairing.Outcome{State: pairing.InProgress}, err
	}
	parents, err := pairing.FindParents(ctx, p.r.API, p.reference())
	err = p.namespace.ExplainRefusal(ctx, p.reference(), err)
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

// noteServerError records a control plane error that is not the outcome of an operation.
func (p *pass) noteServerError(err error) {
	// A rollback restores the annotation of an earlier revision, so the session knows better.
	last := workloadStatus(radapp.ParseDeploymentStatus(map[string]string{radapp.AnnotationStatus: p.session.lastStatus}))
	server := &p.facts.server
	server.err = cmp.Or(server.err, err)
	server.paired, server.reported = p.session.paired(), last.cause()

	answers := []core.Code{core.CodeNotFound, core.CodeConflict, core.CodeBadRequest, core.CodeForbidden, core.CodeUnauthorized}
	if !slices.Contains(answers, core.CodeOf(err)) {
		p.outage = err
	}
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
