package deployment

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/kubernetes/pairing"
)

const (
	// patience is how long a Deployment may be unready before that is written
	// down and told: what is over sooner costs no write.
	patience = time.Second
	// stale is the pause after a write that met a newer object: the cache has
	// it by then.
	stale = 10 * time.Millisecond
	// firstRetry is the first pause after a failed reconcile; it doubles from there.
	firstRetry = 20 * time.Millisecond
	// again is when to look for ReplicaSets that were still to come.
	again = 10 * time.Second
)

// Reconcile brings one Deployment forward: adopted, handed back or let go.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	ctx = client.For(ctx, core.Namespace{Cluster: r.Cluster, Name: req.Namespace})
	d := new(appsv1.Deployment)
	if err := r.Client.Get(ctx, req.NamespacedName, d); err != nil {
		if apierrors.IsNotFound(err) {
			r.forget(req.NamespacedName)
			return reconcile.Result{}, nil
		}
		return reconcile.Result{}, err
	}
	if radapp.Rendered(d.Annotations) { // whatever else its annotations ask for
		r.forget(req.NamespacedName)
		return reconcile.Result{}, nil
	}
	s := r.session(d)
	var wait time.Duration
	var err error
	switch in := ParseIntent(d.Annotations); {
	case d.DeletionTimestamp != nil:
		wait, err = r.letGo(ctx, d, s, in)
		r.reportRemoval(d, s, err)
	case in.Adopted:
		wait, err = r.adopt(ctx, d, s, in)
	case !ours(d) && s.mem.Resource == "" && s.mem.Operation == nil:
		r.forget(req.NamespacedName)
	default:
		wait, err = r.handBack(ctx, d, s, in)
		r.reportRemoval(d, s, err)
	}
	switch {
	case err == nil:
		return reconcile.Result{RequeueAfter: wait}, nil
	case apierrors.IsConflict(err):
		return reconcile.Result{RequeueAfter: stale}, nil
	case apierrors.IsNotFound(err):
		return reconcile.Result{}, nil // gone meanwhile
	}
	return reconcile.Result{}, err
}

// adopt pairs the Deployment and brings its template to hold the data of its
// connections. What it waits for comes as a change of the object, of a Recipe
// or of the control plane; the duration it answers is a deadline, not a poll.
func (r *Reconciler) adopt(ctx context.Context, d *appsv1.Deployment, s *session, in Intent) (time.Duration, error) {
	key := kube.ObjectKeyFromObject(d)
	ref := r.reference(d, in)
	recipes, err := r.recipes(ctx, d, in)
	if err != nil {
		return 0, err
	}
	r.track(key, s, ref, recipes)

	rep := report{}
	if !slices.Contains(d.Finalizers, Finalizer) {
		// Before the first PUT, so that no deletion in between leaks it. What the
		// template holds of ours stays in the set.
		applied, err := r.apply(ctx, d, d.Spec.Template.Annotations[AnnotationHash], present(d))
		if err != nil {
			return r.concludeFailure(ctx, d, s, rep, fmt.Errorf("cannot add the finalizer: %w", err))
		}
		d = applied
	}
	rep.container(r.pair(ctx, d, s, in, ref, recipes))
	data := r.data(ctx, d, s, in, recipes)
	rep.data(data)
	var inj Injection
	if data.complete {
		inj = Plan(d.Name, in, &d.Spec.Template, data.variables, data.hash)
		rep.injection(inj)
	}
	for _, f := range in.Faults {
		rep.warn(ConditionAnnotation, f.Message)
	}

	waited := r.unreadyFor(s, rep)
	written := d
	switch {
	case data.complete && !rep.blocked && !rep.updatingFirst(waited):
		written, err = r.inject(ctx, d, s, in, inj, data.variables, &rep)
	case PauseOf(d) == Free && len(in.Connections) > 0 && !injectedBefore(d.Name, in, &d.Spec.Template):
		written, err = r.holdLate(ctx, d)
	}
	r.track(key, s, ref, recipes) // in flight may have changed
	if err != nil {
		return r.concludeFailure(ctx, d, s, rep, err)
	}
	return r.conclude(ctx, written, s, inj, rep)
}

func (r *Reconciler) reference(d *appsv1.Deployment, in Intent) pairing.Reference {
	return pairing.Reference{Cluster: r.Cluster, Namespace: d.Namespace, Environment: in.Environment, Application: in.Application}
}

// track says what in the control plane concerns the Deployment, before it is
// asked after.
func (r *Reconciler) track(key types.NamespacedName, s *session, ref pairing.Reference, recipes []recipeView) {
	ids := ref.Candidates()
	if group, err := ref.Scope(); err == nil {
		ids = append(ids, containerID(group, key.Name))
	}
	ids = append(ids, pairs(s.mem, core.ID{})...)
	for _, v := range recipes {
		ids = append(ids, v.id, v.reported)
	}
	r.Waker.Track(object(key), s.mem.Operation != nil || !s.unready.IsZero(), ids...)
}

// pair takes one step towards the container resource.
func (r *Reconciler) pair(ctx context.Context, d *appsv1.Deployment, s *session, in Intent, ref pairing.Reference, recipes []recipeView) pairingResult {
	var p pairingResult
	parents, err := pairing.FindParents(ctx, r.API, ref)
	if err != nil {
		return r.unanswered(s, p, err)
	}
	p.parents = parents
	goal, ok := r.goal(d, in, parents, recipes, s.mem.Resource != "")
	if !ok {
		p.state = pairing.InProgress // the ids of its Recipes come first
		return p
	}
	pairing.Intend(goal, &s.mem)
	if !s.asked && s.mem.AppliedHash == "" {
		// After a start: what is there already as wanted, or is on its way, is not
		// PUT again.
		live, _, err := r.API.Get(ctx, goal.ID, goal.APIVersion)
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
	out, err := r.Runner.Apply(ctx, goal, &s.mem)
	if err == nil && out.State == pairing.Done && out.Cleaning {
		out, err = r.Runner.Clean(ctx, string(d.UID), &s.mem)
	}
	if err != nil {
		return r.unanswered(s, p, err)
	}
	s.down, s.attempts = time.Time{}, 0
	p.state, p.wait = out.State, out.RetryAfter
	if out.Err != nil {
		p.reason, p.message = containerReason(out.Err), out.Err.Message
	}
	return p
}

// unanswered sorts the errors that are not the outcome of an operation.
func (r *Reconciler) unanswered(s *session, p pairingResult, err error) pairingResult {
	p.state, p.message = pairing.Failed, core.AsError(err).Message
	switch core.CodeOf(err) {
	case core.CodeNotFound:
		p.reason = ReasonEnvironment // woken when it appears
		p.waiting = true
	case core.CodeConflict:
		p.reason = ReasonAmbiguous
	case core.CodeBadRequest:
		p.reason = ReasonInvalid
	case core.CodeForbidden:
		p.reason = ReasonRefused
		p.wait = time.Minute
	default:
		p.reason, p.waiting = ReasonServerUnavailable, true
		p.message = unavailable(err)
		p.wait = r.backoff(s)
	}
	return p
}

// backoff is the pause until the control plane is asked again when the change
// stream does not wake the Deployment sooner: half a second doubling to a
// minute.
func (r *Reconciler) backoff(s *session) time.Duration {
	if s.down.IsZero() {
		s.down = r.now()
	}
	s.attempts++
	if s.attempts > 7 {
		return time.Minute
	}
	return 500 * time.Millisecond << (s.attempts - 1)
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

func containerReason(err *core.Error) string {
	switch err.Code {
	case core.CodeNameConflict:
		return ReasonNameConflict
	case core.CodeForbidden:
		return ReasonRefused
	}
	return ReasonContainerFailed
}

// connectionData is what the connections of a Deployment carry.
type connectionData struct {
	// complete says that all of it is there.
	complete   bool
	variables  map[string]string
	hash       string
	collisions []connection.Collision
	reason     string
	message    string
	wait       time.Duration
}

// data gathers the values of all connections. One that is missing makes the
// whole incomplete; the message names every one.
func (r *Reconciler) data(ctx context.Context, d *appsv1.Deployment, s *session, in Intent, recipes []recipeView) connectionData {
	if len(in.Connections) == 0 {
		return connectionData{complete: true}
	}
	var out connectionData
	var missing []string
	for _, v := range recipes {
		if v.cause != "" {
			missing = append(missing, v.cause)
			if out.reason == "" || v.reason != ReasonRecipeNotReady {
				out.reason = v.reason
			}
		}
	}
	if len(missing) > 0 {
		out.message = strings.Join(missing, "; ")
		return out
	}
	values := make(map[string]map[string]any, len(recipes))
	for _, v := range recipes {
		carried, err := r.values(ctx, v)
		if err != nil {
			out.reason, out.message = ReasonConnectionFailed, fmt.Sprintf("connection %s: %s", v.Name, core.AsError(err).Message)
			if core.IsCode(err, core.CodeUnavailable) {
				out.reason, out.message = ReasonServerUnavailable, unavailable(err)
			}
			out.wait = r.backoff(s)
			return out
		}
		values[v.Name] = carried
	}
	key, err := r.hashKey(ctx)
	if err != nil {
		out.reason, out.message, out.wait = ReasonConnectionFailed, core.AsError(err).Message, r.backoff(s)
		return out
	}
	out.variables, out.collisions = connection.Merge(values)
	out.hash = connection.Hash(key, d.Namespace+"/"+d.Name, out.variables)
	out.complete = true
	return out
}
