package adoption

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/core/workload"
)

// A hook that must not start gets the condition Failed, which ends its tool's wait. Deleting it would look like a success to Helm.

func isHookFailure(reason workload.Reason) bool {
	return reason == radapp.ReasonHookAbandoned || reason == radapp.ReasonHookCannotConnect
}

// recallHookFailure notes the decision of an earlier pass that the hook never starts, and reports whether there was one.
func (p *pass) recallHookFailure() bool {
	w := p.current
	status := parseStatus(w)
	isCopy := status.ObservedHash != w.observedHash
	if !isHookFailure(status.cause().reason) || (isCopy && !w.finished) {
		return false
	}

	p.facts.hook.failure = status.cause()
	return true
}

// jobStarted reports whether a Job counts a pod or has finished. One that is held by its parallelism has a start time without that.
func (w *Snapshot) jobStarted() bool {
	status := w.object.(*batchv1.Job).Status
	hadPods := status.Active+status.Succeeded+status.Failed+ptr.Deref(status.Terminating, 0) > 0
	return hadPods || w.finished
}

// jobWasSuspended reports whether a Job has ever been suspended without a hold, which may have deleted its pods.
func (w *Snapshot) jobWasSuspended() bool {
	return slices.ContainsFunc(w.object.(*batchv1.Job).Status.Conditions, isSuspension)
}

func isSuspension(c batchv1.JobCondition) bool { return c.Type == batchv1.JobSuspended }

// obstacle says why the hook can never get the right data of a connection, or returns "". It is pure.
func (h hook) obstacle(v recipeView) string {
	gone := v.removed || v.reason == radapp.ReasonRecipeNotFound || (v.recipe != nil && v.recipe.DeletionTimestamp != nil)
	if gone && h.followsDeletion() && v.Valid() {
		return "Recipe " + v.Recipe + " is gone before this post-delete hook; use a pre-delete hook"
	}

	change, inRelease := h.changes[v.key]
	if !inRelease || !h.runsAt("pre") {
		return ""
	}

	if v.recipe == nil {
		return h.newRecipeObstacle(v, change.desired)
	}
	if !change.missingFrom(recipespec.Flatten(v.recipe.Spec)) {
		return ""
	}

	current := digestOfRecipe(v.recipe)
	if v.data.usable() {
		current = v.data.Spec
	}
	after := h.fieldsAfterRelease(v.recipe)
	continues, _ := after[continuesPointer].(string)
	moves := !current.sameDatabase(h.specAfterRelease(v.recipe))
	movesToData := after.HasValues() || (continues != "" && continues != v.recipe.Spec.Continues)

	switch {
	case moves && movesToData:
		return "the release points Recipe " + v.Recipe + " at another database, but only after this hook" + skipHooks
	case moves:
		return "the release points Recipe " + v.Recipe + " at another database, which is empty unless it was used before" +
			"; to move there, request it with a second Recipe and copy the data" + h.undoAdvice()
	case v.data.usable(), !recipeNeedsCorrection(v.recipe):
		return ""
	case v.recipe.Spec.Continues != "" && continues == "" && !after.HasValues():
		return "Recipe " + v.Recipe + " has no data, and without spec.continues it starts empty; radial why recipe/" + v.key.Name +
			" says how to bring the data back; for an empty database, first remove that field with kubectl"
	}
	return "Recipe " + v.Recipe + " has no data, and the release corrects it only after this hook" + skipHooks
}

// skipHooks is advice only for a change that takes no workload from its data to an empty database.
const skipHooks = "; release the Recipe's change on its own with --no-hooks, and then upgrade again"

// newRecipeObstacle is [hook.obstacle] for a Recipe that the release creates with a spec.
func (h hook) newRecipeObstacle(v recipeView, spec recipespec.Flat) string {
	if predecessor, _ := h.predecessorOf(v); predecessor != nil {
		return "Recipe " + v.Recipe + " takes over from Recipe " + predecessor.Name + ", but names another database; " +
			"copy the rest of that Recipe's spec, and change it in a later release"
	}

	late := "the release creates Recipe " + v.Recipe + " only after this hook"
	switch dropped := h.droppedLike(spec); {
	case spec.HasValues(), spec[continuesPointer] != nil:
		return late + skipHooks + ", or run the Job later"
	case h.revision.Operation() == "rollback":
		return late + h.undoAdvice()
	case dropped != "":
		return late + ", and its database is empty unless it had one before; to keep the data of Recipe " + dropped +
			", which the release removes, name that Recipe in spec.continues" + h.undoAdvice()
	case h.revision.Operation() == "install":
		return late + "; run the Job at post-install, or make the Recipe an earlier hook"
	}
	return late + "; add the Recipe in a release of its own before the hook connects to it, or run the Job later"
}

// undoAdvice says how a release whose change may be a revert returns to earlier data.
func (h hook) undoAdvice() string {
	if h.revision.Operation() == "rollback" {
		return "; if radial recovery list or radial resource list --retained still has the earlier data, roll back with --no-hooks"
	}
	return "; to undo an earlier release, run helm rollback"
}

// followsDeletion reports whether the hook runs after the objects of its release were deleted. By then, nothing may lead to a release.
func (h hook) followsDeletion() bool {
	if h.revision.Known() {
		return h.revision.Operation() == "delete" && h.runsAt("post")
	}

	isPostDelete := slices.Contains(h.events, "post-delete") || slices.Contains(h.events, "postdelete")
	return isPostDelete && (!h.byArgo || len(h.events) == 1)
}

// failHook carries out a refusal. The status annotation comes first, so that a new process completes it. Without its held annotation,
// the Job stays suspended for good. Kubernetes may record that suspension before the failure is written.
func (p *pass) failHook(ctx context.Context) error {
	if !isHookFailure(p.decision.reason) || p.current.jobStarted() {
		return nil
	}

	p.report.stalled = false
	status, err := p.writeStatusAndRelease(ctx, false)
	if err != nil {
		return err
	}
	p.sendEvents(status)

	if p.current.marked {
		if err := p.jsonPatch(ctx, []op{{Op: "remove", Path: markPointer}}); err != nil {
			return err
		}
	}

	now := metav1.NewTime(p.r.now())
	job := p.current.object.(*batchv1.Job).DeepCopy()
	job.Status.StartTime = cmp.Or(job.Status.StartTime, &now)
	for _, kind := range []batchv1.JobConditionType{batchv1.JobFailureTarget, batchv1.JobFailed} {
		job.Status.Conditions = append(job.Status.Conditions, batchv1.JobCondition{
			Type: kind, Status: corev1.ConditionTrue, Reason: p.report.reason, Message: shorten(p.report.message),
			LastProbeTime: now, LastTransitionTime: now,
		})
	}
	if err := p.patchStatus(ctx, job); err != nil {
		return fmt.Errorf("cannot mark the hook as failed: %w", err)
	}
	return errWaiting
}
