package deploymenttemplate

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/flux"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
)

// repositories creates and deletes the DeploymentTemplates that GitRepositories list. It has one worker.
type repositories struct {
	*reconciler
	known map[flux.Ref]*revision
}

// revision is what was found in one artifact of a repository.
type revision struct {
	digest string
	// configured is false if the configuration is missing or broken, or has not been read.
	configured bool
	entries    []entry
	// ignored holds the [ignoredNames] of the configuration.
	ignored map[string]bool
	// failures counts the failed downloads in a row.
	failures int
	// reported holds the messages that were recorded as events.
	reported map[string]bool
}

func (r *reconciler) addRepositories(mgr manager.Manager, sources <-chan event.GenericEvent) error {
	toRepository := handler.EnqueueRequestsFromMapFunc(func(_ context.Context, t kube.Object) []reconcile.Request {
		namespace, name, ok := strings.Cut(t.GetAnnotations()[radapp.AnnotationRepository], "/")
		if !ok || namespace == "" || name == "" || strings.ContainsAny(name, "/%") {
			return nil
		}
		return []reconcile.Request{{NamespacedName: kube.ObjectKey{Namespace: namespace, Name: name}}}
	})
	return ctrl.NewControllerManagedBy(mgr).
		Named("gitrepository").
		WatchesRawSource(source.Channel(sources, &handler.EnqueueRequestForObject{})).
		Watches(&radapp.DeploymentTemplate{}, toRepository, builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		WithOptions(controllerOptions(1)).
		Complete(pairing.Traced(flux.GitRepository, &repositories{r, map[flux.Ref]*revision{}}))
}

// Reconcile makes the DeploymentTemplates of one GitRepository match its configuration. The status of a repository is Flux's,
// so problems become its events.
func (r *repositories) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	ref := flux.Ref{Kind: flux.GitRepository, Namespace: req.Namespace, Name: req.Name}
	s, err := flux.Read(ctx, r.dynamic, ref)
	if err != nil || s.Artifact == nil {
		delete(r.known, ref)
		return reconcile.Result{}, kube.IgnoreNotFound(err)
	}
	rev := r.known[ref]
	if rev == nil || rev.digest != s.Artifact.Digest {
		rev = &revision{digest: s.Artifact.Digest, reported: map[string]bool{}}
		r.known[ref] = rev
		r.read(ctx, s, rev)
	} else if rev.failures > 0 {
		r.read(ctx, s, rev)
	}
	if rev.failures > 0 {
		return reconcile.Result{RequeueAfter: failureBackoff.Delay(rev.failures - 1)}, nil
	}
	if !rev.configured {
		return reconcile.Result{}, nil
	}
	complete := true
	for _, e := range rev.entries {
		err := r.ensure(ctx, ref, e)
		if refusal, ok := errors.AsType[*stop](err); ok {
			complete = false
			r.report(s, rev, refusal)
		} else if err != nil {
			return reconcile.Result{}, err
		}
	}
	if !complete { // The entry that is refused may be the successor of one that is gone.
		return reconcile.Result{RequeueAfter: accessRetry}, nil
	}
	return reconcile.Result{}, r.prune(ctx, s, rev)
}

// read downloads a revision and reads its configuration. Most repositories have none, and are none of Radial's business.
func (r *repositories) read(ctx context.Context, s *flux.Source, rev *revision) {
	files, err := r.download(ctx, s)
	if err != nil {
		if failure, ok := errors.AsType[*stop](err); ok && failure.state == stalled {
			rev.failures = 0
			r.report(s, rev, stall(failure.reason, "cannot look for %s: %s", configName, failure.message))
		} else if rev.failures++; rev.failures == 1 {
			r.Log.Info("cannot look for "+configName+"; retrying", "error", err.Error())
		}
		return
	}
	rev.entries, err = readConfig(files)
	rev.ignored = ignoredNames(files)
	if rev.configured, rev.failures = err == nil, 0; err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.report(s, rev, configError(s.Ref, err))
	}
}

// report records a problem as an event of the repository, once for each revision.
func (r *repositories) report(s *flux.Source, rev *revision, problem *stop) {
	if !rev.reported[problem.message] {
		rev.reported[problem.message] = true
		r.events.Eventf(s.Object, nil, corev1.EventTypeWarning, problem.reason, "Deploy", "%s", core.Truncate(problem.message, maxNote))
		r.Log.Warn("cannot deploy the templates of a repository", "repository", markOf(s.Ref), "error", problem.message)
	}
}

// checkConsent returns a stop unless a repository may deploy with the rights of a namespace: its own, or one that lists it.
func (r *reconciler) checkConsent(ctx context.Context, repository flux.Ref, namespace string) error {
	if namespace == repository.Namespace {
		return nil
	}
	var n corev1.Namespace
	if err := r.live.Get(ctx, kube.ObjectKey{Name: namespace}, &n); kube.IgnoreNotFound(err) != nil {
		return err
	}
	if lists(n.Annotations[radapp.AnnotationRepositories], markOf(repository)) {
		return nil
	}
	s := stall(radapp.ReasonSourceRefused, "namespace %[1]s does not exist, or does not allow %[2]s to deploy into it: a cluster "+
		"administrator can create it, and run `kubectl annotate namespace %[1]s %[3]s=%[4]s`",
		namespace, repository, radapp.AnnotationRepositories, markOf(repository))
	s.after = accessRetry
	return s
}

// ensure creates or updates the DeploymentTemplate of an entry.
func (r *repositories) ensure(ctx context.Context, repository flux.Ref, e entry) error {
	if err := r.checkConsent(ctx, repository, e.Namespace); err != nil {
		return err
	}
	key, t := e.key(), new(radapp.DeploymentTemplate)
	err := r.live.Get(ctx, key, t)
	switch {
	case apierrors.IsNotFound(err):
		err = r.cache.Create(ctx, e.newTemplate(repository), kube.FieldOwner(fieldManager))
	case err != nil:
	case t.Annotations[radapp.AnnotationRepository] != markOf(repository):
		return stall(radapp.ReasonNameConflict, "%s %s exists and does not belong to %s: rename %s, or choose another namespace",
			Kind, key, repository, e.Name)
	default:
		before := t.DeepCopy()
		delete(t.Annotations, radapp.AnnotationUnlisted)
		e.applyTo(t, repository)
		err = r.update(ctx, before, t)
	}
	if apierrors.IsInvalid(err) || apierrors.IsForbidden(err) {
		return stall(radapp.ReasonInvalidConfig, "cannot write the %s for %s: %v", Kind, e.Name, err)
	}
	return err
}

// update writes a DeploymentTemplate if it differs from the state in which it was read.
func (r *repositories) update(ctx context.Context, before, t *radapp.DeploymentTemplate) error {
	if equality.Semantic.DeepEqual(before, t) {
		return nil
	}
	return r.cache.Patch(ctx, t, kube.MergeFromWithOptions(before, kube.MergeFromWithOptimisticLock{}), kube.FieldOwner(fieldManager))
}

// suspended is how a user keeps a DeploymentTemplate that is no longer listed.
const suspended deletion.Keep = "it is suspended"

// misplaced keeps a DeploymentTemplate whose entry may only have slipped out of the list.
const misplaced deletion.Keep = configName + ` names it outside the list "config"`

// prune marks the DeploymentTemplates of a repository whose files it no longer lists. Each deletes itself after its stack, because
// the deletion of an object could not be taken back while that waits for approval.
func (r *repositories) prune(ctx context.Context, s *flux.Source, rev *revision) error {
	repository := s.Ref
	var list radapp.DeploymentTemplateList
	entries := rev.entries
	if err := r.cache.List(ctx, &list, kube.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	for _, t := range list.Items {
		key := kube.ObjectKeyFromObject(&t)
		if !isListed(&t) || sourceOf(&t) != repository || !t.DeletionTimestamp.IsZero() ||
			slices.ContainsFunc(entries, func(e entry) bool { return e.key() == key }) {
			continue
		}
		c := deletion.Candidate{Cause: deletion.Removed, Made: true}
		switch err := r.checkConsent(ctx, repository, t.Namespace); {
		case errors.As(err, new(*stop)):
			c.Keep = deletion.Forbidden
		case err != nil:
			return err
		case slices.ContainsFunc(entries, func(e entry) bool { return e.key().Name == t.Name }):
			c.Keep = deletion.Declared // Its entry has moved to another namespace, where the data does not follow.
		case t.Spec.Suspend:
			c.Keep = suspended
		case rev.ignored[t.Spec.Path]:
			c.Keep = misplaced
			r.report(s, rev, stall(radapp.ReasonInvalidConfig, "%s is neither deployed nor deleted, because %s: move it into the list, or remove it",
				t.Spec.Path, misplaced))
		}
		verdict := deletion.Decide(c)
		r.Log.Info(verdict.Describe(Kind+" "+key.String()), "repository", markOf(repository))
		if verdict.Action != deletion.Delete {
			continue
		}
		marked := t.DeepCopy()
		marked.Annotations[radapp.AnnotationUnlisted] = rev.digest
		if err := r.update(ctx, &t, marked); kube.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}
