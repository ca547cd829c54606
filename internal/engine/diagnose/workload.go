package diagnose

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// symptoms are the reasons that a failing dependency often causes. The dependency is reported in their place.
var symptoms = map[string]bool{
	string(workload.ReasonCrashing): true, string(workload.ReasonExited): true, reasonProbe: true, reasonNotReady: true,
	reasonJobRunning: true, "BackoffLimitExceeded": true, "DeadlineExceeded": true,
}

const (
	reasonJobRunning  = string(workload.ReasonJobRunning)
	reasonJobNotReady = "JobNotReady"
)

// ObjectOf names a workload.
func ObjectOf(w *workload.Workload) Object {
	return Object{Kind: w.Kind.Name, Namespace: w.GetNamespace(), Name: w.GetName()}
}

// examineWorkload reports, in this order: why the controller holds a workload, a problem of its pods that no
// dependency can cause, a failing connection, any other problem of its pods, and a failing target of radapp.io/uses-. Such a target
// is only a possible cause of the pods' problem, because nothing shows that they need it.
func (q *inquiry) examineWorkload(ctx context.Context, p path, l link, w *workload.Workload) *link {
	a := w.Assess()
	var connections, used []*link
	var paired, rollout, restore *link
	own := l // The parallel steps must not share l, which followPaired changes.
	q.parallel(func() { rollout = q.examineRollout(ctx, own, w) }, func() {
		connections = each(q, afford(q, w.Intent.Connections), func(c workload.Connection) *link {
			return q.examineConnection(ctx, p, own.object, c, a)
		})
	}, func() {
		if w.Intent.Adopted {
			used = q.followUses(ctx, p, own.object, w.Intent.Uses)
		}
	}, func() {
		if !w.Intent.Adopted || a.Status.Container == "" {
			return
		}
		if a.Stage != workload.InAdoption || !q.isPairedHidden(ctx, a.Status.Container) {
			paired = q.followPaired(ctx, p, &l, a.Status.Container)
		}
	}, func() { restore = q.awaitedRestore(ctx, own.object, &w.Template().Spec) })
	rollout.ID, rollout.operation, rollout.resource = l.ID, l.operation, l.resource
	dependency := firstFailing(connections...)
	if rollout.failing() {
		dependency = cmp.Or(dependency, restore)
	}
	switch {
	case a.State == workload.Deleting:
		return deleting(l, w)
	case a.Reason == workload.ReasonCompleted:
		return rollout
	case a.Reason == workload.ReasonNotReconciled:
		return notReconciled(l, w)
	case a.Stage == workload.InAdoption:
		return adoptionProblem(l, w, a, connections, paired)
	case rollout.failing() && !symptoms[rollout.root().Reason]:
		return rollout
	}

	if firstFailing(used...) == nil && failsByUse(paired, w.Intent.Uses) {
		used = append(used, paired.cause)
	}
	if dependency == nil && firstFailing(used...) != nil {
		if rollout.failing() && rollout.root().Reason != reasonJobRunning {
			rollout.unexplained, rollout.used = true, used
			return rollout
		}
		dependency = firstFailing(used...)
	}
	if dependency == nil && paired.failing() && paired.Reason != ReasonNotFound {
		dependency = paired
	}
	if dependency != nil {
		return l.because(reasonDependencyNotReady, despiteDependency(rollout, a), dependency)
	}
	if ignored := IgnoredAnnotations(w); len(ignored) > 0 {
		return l.fails(ignored[0].Reason, ignored[0].Message, ignored[0].NextStep)
	}
	rollout.unexplained = rollout.failing()
	return rollout
}

// failsByUse reports whether the resource of a workload fails because of the target of a radapp.io/uses- annotation. Only that resource
// leads to a target in another namespace, and it may reach one before the limits of the inquiry do.
func failsByUse(paired *link, uses []workload.Connection) bool {
	if !paired.failing() || paired.Reason != reasonDependencyNotReady || paired.cause == nil {
		return false
	}
	return paired.cause.Kind == kindConnection && slices.ContainsFunc(uses, func(c workload.Connection) bool {
		return c.Name == paired.cause.Name
	})
}

// despiteDependency describes a workload that uses something which is not ready.
func despiteDependency(rollout *link, a workload.Assessment) string {
	c := meta.FindStatusCondition(a.Status.Conditions, radapp.ConditionConnectionUnconfirmed)
	if rollout.ready && c != nil && c.Reason == radapp.ReasonRolledBack {
		return "its pods are back: " + c.Message
	}
	if root := rollout.root(); rollout.failing() && root != rollout {
		return fmt.Sprintf("%s, and %s reports %s while something that it uses is not ready", rollout.Message, Describe(root.Cause), root.Reason)
	}
	return rollout.Message + ", and something that it uses is not ready"
}

// examineConnection trusts the controller's report of a missing Recipe, which reveals nothing about other namespaces.
func (q *inquiry) examineConnection(ctx context.Context, p path, o *object, c workload.Connection, a workload.Assessment) *link {
	if !c.Valid() {
		return link{}.isReady("") // The workload's condition reports the invalid annotation.
	}
	from, key := o.GetNamespace(), c.Key(o.GetNamespace())
	id := core.KubernetesID(o.id.Plane.Name, key.Namespace, radapp.GroupVersion.Group, "Recipe", key.Name)
	if !slices.Contains(a.Blockers, workload.Blocker{Connection: c, Reason: radapp.ReasonRecipeNotFound}) {
		// The status may be one that does not name the missing Recipe.
		target := q.follow(ctx, p, id)
		if target.Reason == ReasonNotFound && meta.FindStatusCondition(a.Status.Conditions, radapp.ReasonDeletionPending) != nil {
			return link{}.isReady("") // The paired resource leads to what the Recipe has left.
		}
		if target.Reason != ReasonNotFound || a.Reason != radapp.ReasonRecipeNotFound {
			return connection(c.Name, target)
		}
	}
	recipe := q.linkTo(id)
	recipe.ID = ""
	if key.Namespace == from {
		return connection(c.Name, recipe.fails(radapp.ReasonRecipeNotFound, "it does not exist", CreateRecipe(from)))
	}
	return connection(c.Name, recipe.fails(radapp.ReasonRecipeNotFound,
		"it does not exist, or it does not allow connections from namespace "+from,
		"correct the connection, or ask the Recipe's owner to add "+from+" to its spec.allowedNamespaces"))
}

// CreateRecipe returns the next step for a connection to a Recipe that does not exist in a namespace.
func CreateRecipe(namespace string) string { return createRecipe(namespace).text }

func createRecipe(namespace string) advice {
	return suggest("create the Recipe, or correct the connection; ", "kubectl -n "+namespace+" get recipes").
		followedBy(" lists the existing ones")
}

// HeldPrefix returns the words that precede the reason why a workload is not released, if its rollout is held.
func HeldPrefix(w *workload.Workload) string { return sentence(heldSummary(w), "", "") }

func heldSummary(w *workload.Workload) string {
	pods, _, _ := unstructured.NestedInt64(w.Object, "status", "replicas")
	switch {
	case !w.Held():
		return ""
	case pods > 0 && w.Rollout.Available == 0:
		return "none of its pods is available, and its rollout is held"
	}
	return "its rollout is held"
}

// adoptionProblem explains a false Ready condition. Its message can quote the messages of Recipes, so it is shown
// only if no Recipe is hidden from the caller.
func adoptionProblem(l link, w *workload.Workload, a workload.Assessment, connections []*link, paired *link) *link {
	c, prefix, cause := *a.Condition, HeldPrefix(w), firstFailing(connections...)
	if hidden := slices.IndexFunc(connections, func(c *link) bool { return c.root().hidden }); hidden >= 0 {
		c.Message, cause = a.Message, cmp.Or(cause, connections[hidden])
	}
	switch {
	case (c.Reason == radapp.ReasonRecipeNotFound || c.Reason == radapp.ReasonRecipeNotReady) && cause != nil:
		return l.because(c.Reason, prefix+"it waits for a connection", cause)
	case c.Reason == radapp.ReasonConnectionFailed && cause.failing():
		return l.because(c.Reason, prefix+"the data of a connection cannot be read", cause)
	case provisioningReasons[c.Reason] && paired.failing() && paired.Reason != ReasonNotFound:
		return l.leavesToResource(c.Reason, heldSummary(w), "", paired)
	}
	problem := conditionProblem(l, c, cmp.Or(w.Intent.Environment, a.Status.Defaults.Environment))
	if problem.Message = prefix + problem.Message; c.Reason == radapp.ReasonRecipeNotFound {
		problem.nextStep = createRecipe(w.GetNamespace())
	}
	return problem
}

// examineRollout returns the state of a workload's pods.
func (q *inquiry) examineRollout(ctx context.Context, l link, w *workload.Workload) *link {
	r := w.Rollout
	switch {
	case w.Kind.Runs == workload.OnSchedule && r.Reason == workload.ReasonReady:
		return q.examineLatestJob(ctx, l, w)
	case w.Stopped():
		return l.isStopped()
	case r.State == workload.Ready:
		return l.isReady(r.Message)
	case r.State == workload.Deleting:
		return deleting(l, w)
	case r.Reason == workload.ReasonHeld: // The condition gives the reason, so the pods are not read.
		return l.failsWith(string(r.Reason), r.Message, askDoctor)
	}
	var pods []*unstructured.Unstructured
	var pod, refusal *link
	q.parallel(func() {
		owned := q.podsOf(ctx, l.object)
		for _, o := range owned {
			pods = append(pods, o.Unstructured)
		}
		pod = q.worstPod(ctx, w, owned)
		adviseRebuild(w, owned, pod)
	}, func() { refusal = q.refusedPods(ctx, l, r) })
	refused, reason := r.Reason == workload.ReasonPodsRefused, string(workload.ReasonPodsUnavailable)
	if l.broken = refused || w.Assess(pods...).State == workload.Failed; refused || r.State == workload.Failed {
		reason = string(r.Reason)
	}
	switch {
	case pod != nil && pod.root().Reason != reasonStarting:
		return l.because(reason, r.Message, pod)
	case refusal != nil && (r.Refusal != "" || pod == nil && r.Available < max(r.Wanted, 1) && r.State == workload.Progressing):
		return l.because(reason, r.Message, refusal)
	case pod != nil:
		return l.because(reason, r.Message, pod)
	}
	return l.failsWith(string(r.Reason), r.Message, rolloutStep(w))
}

// rolloutStep returns the next step for a workload whose pods show no cause.
func rolloutStep(w *workload.Workload) advice {
	switch r, o := w.Rollout, ObjectOf(w); {
	case r.State == workload.Failed:
		logs, events := o.Kubectl("logs"), listWarnings(o.Namespace)
		return advice{"run " + logs + " and " + events, []string{logs, events}}
	case r.Reason == workload.ReasonPaused:
		return suggest("run ", o.Kubectl("rollout resume"))
	case r.Reason == workload.ReasonSuspended:
		return suggest("run ", o.Kubectl("patch")+` -p '{"spec":{"suspend":false}}'`)
	case r.Reason == workload.ReasonJobRunning:
		return suggest("wait for it, or follow its log: ", o.Kubectl("logs -f"))
	default:
		return suggest("wait for the rollout: ", o.Kubectl("rollout status"))
	}
}

func listWarnings(namespace string) string {
	return "kubectl -n " + namespace + " events --types=Warning"
}

// examineLatestJob judges a CronJob by its latest Job, which may still be running.
func (q *inquiry) examineLatestJob(ctx context.Context, l link, w *workload.Workload) *link {
	jobs := slices.DeleteFunc(q.list(ctx, l.object, workload.Job.Group, workload.Job.Name, metav1.ListOptions{}), func(job *object) bool {
		return !metav1.IsControlledBy(job, w) || job.GetDeletionTimestamp() != nil
	})
	if len(jobs) == 0 {
		return l.isReady("it has no Job at present")
	}
	latest := slices.MaxFunc(jobs, func(a, b *object) int { return a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time) })
	jobLink := q.linkTo(latest.id)
	jobLink.object = latest
	state := q.examineRollout(ctx, jobLink, workload.Of(latest.Unstructured))
	if reason := state.root().Reason; state.ready || reason == reasonJobRunning || reason == reasonStarting {
		return l.isReady("its latest Job " + latest.GetName() + " has no problem")
	}
	return l.because(reasonJobNotReady, "its latest Job has a problem", state)
}

// refusedPods returns the reason why the API server has rejected a workload's pods, or nil.
func (q *inquiry) refusedPods(ctx context.Context, l link, r workload.Rollout) *link {
	const reason = string(workload.ReasonPodsRefused)
	message := quote(reason, r.Refusal)
	if r.Refusal == "" {
		e := q.latestEvent(ctx, l.object, reason, "SuccessfulCreate")
		if e == nil || e.Reason != reason {
			return nil
		}
		message = e.Message
	}
	for _, known := range refusals {
		if known.pattern().MatchString(message) {
			return eventLink(l.object).fails(known.reason, "its pods are rejected: "+message, known.nextStep)
		}
	}
	return eventLink(l.object).failsWith(reason, "the API server rejects its pods", suggest("read the reason: ", listWarnings(l.Namespace)))
}
