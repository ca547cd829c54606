package adoption

import (
	"context"
	"errors"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	radial "github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/helmstorage"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

const (
	// unreadyGrace is how long a workload may be unready before that is reported, so that short waits cost no write.
	unreadyGrace = time.Second
	// conflictRetryDelay gives the cache time to receive the newer object after a conflict.
	conflictRetryDelay = 10 * time.Millisecond
	// firstRetry is the first delay after a failed reconcile; it doubles from there.
	firstRetry = 20 * time.Millisecond
	// revisionRetryDelay is when to look again for revisions that Kubernetes had not created yet.
	revisionRetryDelay = 10 * time.Second
)

// serverBackoff spaces out calls to a failing control plane, unless the change stream requeues the workload sooner.
var serverBackoff = core.Backoff{Initial: 500 * time.Millisecond, Max: time.Minute}

// pass holds the state of one reconcile of a workload.
type pass struct {
	r         *Reconciler
	key       types.NamespacedName
	namespace pairing.Namespace
	session   *session
	intent    workload.Intent
	// initial is the workload before this pass changed its template. current follows every read and write.
	initial, current *Snapshot
	// stopReason is empty while the workload is managed.
	stopReason stopReason

	// outage is the error with which the server has failed to answer. The pass then sends it no more requests.
	outage error
	// container is the workload's resource, if the pass has read it.
	container *arm.Resource

	recipes   []recipeView
	uses      map[string]any
	data      connectionData
	access    access
	variables map[string]string
	injection injection
	// secretVersion is the resource version of the injection's Secret.
	secretVersion string

	facts    facts
	decision decision
	plan     writePlan
	report   report
}

type step struct {
	name string
	do   func(*pass, context.Context) error
}

// A pass runs one of these lists in order, until a step returns an error. The steps before the decision gather its facts, and those
// after it carry it out.
var (
	manageSteps = []step{
		{"bypass", (*pass).followBypass},
		{"defaults", (*pass).resolveDefaults},
		{"recipes", (*pass).findRecipes},
		{"upgrade", (*pass).readUpgradeHold},
		{"finalizer", (*pass).addFinalizer},
		{"past", (*pass).readPast},
		{"data", (*pass).readConnections},
		{"access", (*pass).planAccess},
		{"container", (*pass).applyContainer},
		{"abandoned data", (*pass).reportAbandonment},
		{"grants", (*pass).readGrants},
		{"connections", (*pass).planInjection},
		{"helm", (*pass).readHelmRelease},
		{"decision", (*pass).decide},
		{"skipped approval", (*pass).reportSkippedApproval},
		{"rollback target", (*pass).findRollbackTarget},
		{"hold", (*pass).holdMissedRollout},
		{"account", (*pass).bindAccount},
		{"secret", (*pass).applySecret},
		{"template", (*pass).applyTemplate},
		{"old secrets", (*pass).retireOldSecrets},
		{"strategy", (*pass).dropRevertedRecreate},
		{"release", (*pass).releaseAndReport},
		{"held replicas", (*pass).maintainHeldReplicas},
		{"old grants", (*pass).retireGrants},
	}
	jobSteps = []step{
		{"defaults", (*pass).resolveDefaults},
		{"recipes", (*pass).findRecipes},
		{"upgrade", (*pass).readUpgradeHold},
		{"hook release", (*pass).findHook},
		{"predecessors", (*pass).followPredecessors},
		{"data", (*pass).readConnections},
		{"access", (*pass).planAccess},
		{"finalizer", (*pass).guardJobDeletion},
		{"container", (*pass).applyContainer},
		{"template", (*pass).checkJobContainers},
		{"grants", (*pass).readGrants},
		{"connections", (*pass).planInjection},
		{"helm", (*pass).readHelmRelease},
		{"decision", (*pass).decide},
		{"hook failure", (*pass).failHook},
		{"account", (*pass).bindAccount},
		{"label", (*pass).labelJob},
		{"secret", (*pass).applyJobSecret},
		{"release", (*pass).releaseAndReport},
		{"old grants", (*pass).retireGrants},
	}
	stopSteps = []step{
		{"defaults", (*pass).resolveDefaults},
		{"container", (*pass).removeContainer},
		{"account", (*pass).releaseAccount},
		{"shared secrets", (*pass).shareSecrets},
		{"fields", (*pass).removeFields},
		{"secrets", (*pass).removeSecrets},
	}
)

var (
	// errWaiting stops a reconcile without a failure. A watch or the report's requeueAfter triggers the next
	// one.
	errWaiting = errors.New("waiting")
	// errStale stops a reconcile whose snapshot is outdated.
	errStale = errors.New("the workload changed since it was read")
)

// Reconcile advances one workload as far as it can without blocking.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	ctx = radial.WithNamespace(ctx, core.Namespace{Cluster: r.Cluster, Name: req.Namespace})
	o, err := r.latest(ctx, req.NamespacedName)
	if apierrors.IsNotFound(err) || radapp.Rendered(o.GetAnnotations()) {
		r.forget(req.NamespacedName)
		return reconcile.Result{}, nil
	} else if err != nil {
		return reconcile.Result{}, err
	}
	w := observe(o)
	p := &pass{r: r, key: req.NamespacedName, session: r.session(o), intent: workload.ParseIntent(w.Annotations), initial: w, current: w}
	p.namespace = pairing.Namespace{Reader: r.Reader, Name: req.Namespace}
	if release := helmstorage.ReleaseOf(w); release.Name != "" {
		history := r.helmHistory(release)
		history.Resume(p.session.helmRevision)
		if len(p.intent.Connections) > 0 {
			history.Note(w)
		}
	}
	if p.resumeFromBookmark(ctx) {
		return reconcile.Result{}, nil
	}
	return r.Waker.Reconcile(ctx, r.wakerKey(p.key), func() []arm.BatchRead { return p.plannedReads(ctx) }, p.reconcile)
}

// plannedReads returns the requests that confirm a Ready workload, and none for a workload that is known to need work.
func (p *pass) plannedReads(ctx context.Context) []arm.BatchRead {
	w, trial := p.current, *p
	if w.DeletionTimestamp != nil || !p.intent.Adopted || w.held() || !w.reportedReady() ||
		w.bypassesHold() || p.session.record.Operation != nil || p.containerID().IsZero() || trial.findRecipes(ctx) != nil {
		return nil
	}
	namespace := core.Namespace{Cluster: p.r.Cluster, Name: p.key.Namespace}
	reads := append(p.reference().Reads(), radial.GetRead(namespace, p.containerID(), containerVersion))
	for _, v := range trial.recipes {
		if v.cause != "" || unconfirmedPassword(v.recipe) != "" {
			return nil
		}
		reads = append(reads, radial.GetRead(namespace, v.id, v.version), radial.SecretsRead(namespace, v.id, v.version))
	}
	return reads
}

// reconcile runs the steps that the workload needs.
func (p *pass) reconcile(ctx context.Context) (_ reconcile.Result, err error) {
	switch w := p.current; {
	case w.DeletionTimestamp != nil:
		err = p.stopManaging(ctx, stopDeleted)
	case p.intent.Adopted && w.kind == jobKind:
		err = p.run(ctx, jobSteps)
	case p.intent.Adopted:
		if err = p.run(ctx, manageSteps); err == nil {
			p.settle(ctx)
		}
	case isRelevant(w.object) || p.session.paired() || len(p.session.unusedSecrets) > 0:
		err = p.stopManaging(ctx, stopOptedOut)
	default:
		p.r.forget(p.key)
	}
	switch {
	case err == nil, errors.Is(err, errWaiting):
		return reconcile.Result{RequeueAfter: p.report.requeueAfter}, nil
	case apierrors.IsConflict(err), errors.Is(err, errStale):
		return reconcile.Result{RequeueAfter: conflictRetryDelay}, nil
	}
	return reconcile.Result{}, client.IgnoreNotFound(err)
}

func (p *pass) run(ctx context.Context, steps []step) error {
	for _, s := range steps {
		if err := s.do(p, ctx); err != nil {
			p.r.Log.Debug("step stopped the reconcile", "kind", p.r.kind.Kind, "workload", p.key.String(), "step", s.name)
			return err
		}
	}
	return nil
}

// addFinalizer runs before the container resource is created, so that a deletion in between cannot leak it.
func (p *pass) addFinalizer(ctx context.Context) error {
	if slices.Contains(p.current.Finalizers, Finalizer) {
		return nil
	}
	if p.current.dataHash == "" && len(p.current.injected) == 0 {
		return p.reportFailure(ctx, "cannot add the finalizer", p.patchFinalizer(ctx))
	}
	return p.reportFailure(ctx, "cannot add the finalizer", p.apply(ctx, p.current.dataHash, p.current.injected, p.current.hasInjectedLabel()))
}

// decide turns what the earlier steps found into the decision that the later steps carry out.
func (p *pass) decide(context.Context) error {
	if p.current.held() != p.facts.held {
		return errStale
	}

	p.decision = decide(p.facts)
	if p.facts.stalled = p.detectStall(); p.facts.stalled { // How long a cause has lasted is known only once the cause is.
		p.decision = decide(p.facts)
	}
	p.reportDecision()

	p.plan = planWrites(p.decision, p.current, p.intent, p.injection, &p.report, p.session.unreadyFor(&p.report, p.r.now()))
	p.track() // An operation may have started or finished.
	return nil
}

// read reads the workload from the API server, with the managedFields that the cache drops.
func (p *pass) read(ctx context.Context) error {
	o := p.r.kind.newObject()
	err := p.r.Reader.Get(ctx, p.key, o)
	if err == nil {
		p.current = observe(o)
	}
	return err
}

// refresh is like read, but returns errStale if the template or the user's annotations have changed.
func (p *pass) refresh(ctx context.Context) error {
	before := p.current
	if err := p.read(ctx); err != nil {
		return err
	}
	if p.current.supersedes(before) {
		return errStale
	}
	return nil
}

// supersedes reports whether the decisions that were made for an earlier snapshot no longer apply.
func (w *Snapshot) supersedes(before *Snapshot) bool {
	trimmed := !isRelevant(before.object) // The cache has no template to compare with.
	return w.UID != before.UID || w.DeletionTimestamp != nil || !trimmed && w.observedHash != before.observedHash
}

// patch writes to the workload and observes the result.
func (p *pass) patch(ctx context.Context, kind types.PatchType, body any, options ...client.PatchOption) error {
	o := p.r.kind.newObject()
	o.SetNamespace(p.key.Namespace)
	o.SetName(p.key.Name)
	err := p.r.Client.Patch(ctx, o, client.RawPatch(kind, marshal(body)), append(options, client.FieldOwner(FieldManager))...)
	if err == nil {
		p.current, p.session.writtenVersion = observe(o), o.GetResourceVersion()
	}
	return err
}

// patchStatus writes the status of a changed copy of the workload. It fails with a conflict if the snapshot is outdated.
func (p *pass) patchStatus(ctx context.Context, changed client.Object) error {
	patch := client.MergeFromWithOptions(p.current.object, client.MergeFromWithOptimisticLock{})
	err := p.r.Client.Status().Patch(ctx, changed, patch, client.FieldOwner(FieldManager))
	if err == nil {
		p.current, p.session.writtenVersion = observe(changed), changed.GetResourceVersion()
	}
	return err
}

// jsonPatch sends the operations, if there are any. It fails with a conflict if the snapshot is outdated.
func (p *pass) jsonPatch(ctx context.Context, ops []op) error {
	if len(ops) == 0 {
		return nil
	}
	unchanged := op{Op: "replace", Path: "/metadata/resourceVersion", Value: p.current.ResourceVersion}
	return p.patch(ctx, types.JSONPatchType, append([]op{unchanged}, ops...))
}
