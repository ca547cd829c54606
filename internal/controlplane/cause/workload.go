package cause

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// symptoms are the reasons that a failing dependency often causes. The dependency is reported in their place.
var symptoms = map[string]bool{
	reasonCrashing: true, reasonExited: true, reasonProbe: true, reasonNotReady: true, reasonJobRunning: true,
	"BackoffLimitExceeded": true, "DeadlineExceeded": true,
}

const reasonJobRunning = "JobRunning"

// examineWorkload reports, in this order: why the controller holds a workload, a problem of its pods that no
// dependency can cause, a failing dependency, and any other problem of its pods.
func (q *inquiry) examineWorkload(ctx context.Context, p path, l link, w *Workload) *link {
	status, ready := w.Status()
	adopted := w.Adopted() && !radapp.Rendered(w.Annotations)
	var connections []*link
	var paired, rollout *link
	own := l // The parallel steps must not share l, which followPaired changes.
	parallel(func() { rollout = q.examineRollout(ctx, own, w) }, func() {
		if adopted {
			connections = each(w.Connections(), func(c Connection) *link { return q.examineConnection(ctx, p, own.object, w, c, ready) })
		}
	}, func() {
		if adopted && status.Container != "" {
			paired = q.followPaired(ctx, p, &l, status.Container)
		}
	})
	rollout.ID, rollout.operation = l.ID, l.operation
	dependency := firstFailing(connections...)
	switch {
	case w.DeletionTimestamp != nil:
		return deleting(l, w)
	case w.Completed:
		return rollout
	case ready == nil && (adopted || w.Held()), ready != nil && ready.Status == metav1.ConditionTrue && w.Held():
		return notReconciled(l, w.ObjectMeta)
	case ready != nil && ready.Status != metav1.ConditionTrue:
		return adoptionProblem(l, w, *ready, connections, paired)
	case rollout.failing() && !symptoms[rollout.root().Reason]:
		return rollout
	case dependency == nil && paired.failing() && paired.Reason != ReasonNotFound:
		dependency = paired
	}
	if dependency != nil {
		return l.because("DependencyNotReady", rollout.Message+", and something that it uses is not ready", dependency)
	}
	if ignored := w.IgnoredAnnotations(); len(ignored) > 0 && !radapp.Rendered(w.Annotations) {
		return l.fails(ignored[0].Reason, ignored[0].Message, ignored[0].NextStep)
	}
	return rollout
}

// examineConnection trusts the controller's report of a missing Recipe, which reveals nothing about other namespaces.
func (q *inquiry) examineConnection(ctx context.Context, p path, o *object, w *Workload, c Connection, ready *metav1.Condition) *link {
	if len(validation.IsDNS1123Subdomain(c.Recipe.Name))+len(validation.IsDNS1123Label(c.Recipe.Namespace)) > 0 {
		return link{}.isReady("") // The workload's condition reports the invalid annotation.
	}
	id := core.KubernetesID(o.id.Plane.Name, c.Recipe.Namespace, radapp.GroupVersion.Group, c.Recipe.Kind, c.Recipe.Name)
	if ready == nil || !ReportsMissing(ready.Message, c.Recipe) {
		return connection(c.Name, q.follow(ctx, p, id))
	}
	recipe := q.linkTo(id)
	recipe.ID = ""
	if c.Recipe.Namespace == w.Namespace {
		return connection(c.Name, recipe.fails(radapp.ReasonRecipeNotFound, "it does not exist", w.CreateRecipe()))
	}
	return connection(c.Name, recipe.fails(radapp.ReasonRecipeNotFound,
		"it does not exist, or it does not allow connections from namespace "+w.Namespace,
		"correct the connection, or ask the Recipe's owner to add "+w.Namespace+" to its spec.allowedNamespaces"))
}

// adoptionProblem explains a false Ready condition. The message of a condition about Recipes quotes their own
// messages, so those are shown only if no Recipe is hidden from the caller.
func adoptionProblem(l link, w *Workload, c metav1.Condition, connections []*link, paired *link) *link {
	prefix := ""
	if w.Held() {
		prefix = "its rollout is held: "
	}
	cause := firstFailing(connections...)
	hidden := slices.IndexFunc(connections, func(c *link) bool { return c.root().hidden })
	if cause == nil && hidden >= 0 {
		cause = connections[hidden]
	}
	switch {
	case (c.Reason == radapp.ReasonRecipeNotFound || c.Reason == "RecipeNotReady") && cause != nil:
		return l.because(c.Reason, prefix+"it waits for a connection", cause)
	case c.Reason == "ConnectionFailed" && cause.failing():
		return l.because(c.Reason, prefix+"the data of a connection cannot be read", cause)
	case provisioningReasons[c.Reason] && paired.failing() && paired.Reason != ReasonNotFound:
		return l.because(c.Reason, prefix+"its resource is not ready", paired)
	}
	if before, _, quotes := strings.Cut(c.Message, " is not Ready: "); quotes && hidden >= 0 {
		c.Message = before + " is not Ready"
	}
	problem := conditionProblem(l, c, w.Annotations["radapp.io/environment"])
	problem.Message = prefix + problem.Message
	return problem
}

// examineRollout returns the state of a workload's pods.
func (q *inquiry) examineRollout(ctx context.Context, l link, w *Workload) *link {
	summary := fmt.Sprintf("%d of %d pods are available", w.Available, w.Wanted)
	switch kind := w.Object.Kind; {
	case kind == "CronJob":
		return q.examineCronJob(ctx, l, w)
	case w.Completed:
		return l.isReady("it has completed")
	case kind == "Job" && w.Failure != "":
		summary = "it has failed with " + w.Failure
	case kind == "Job":
		summary = "it has not completed"
	case w.Failure == "" && !w.outdated && w.Available >= w.Wanted:
		return l.isReady(summary)
	}
	if w.Held() {
		return l.fails("Held", "its rollout is held", runDoctor) // The condition gives the reason, so the pods are not read.
	}
	reason := cmp.Or(w.Failure, "PodsUnavailable")
	var pod, refusal *link
	parallel(func() { pod = q.worstPod(ctx, l.object, w) }, func() { refusal = q.refusedPods(ctx, l, w) })
	switch {
	case pod != nil && pod.root().Reason != reasonStarting:
		return l.because(reason, summary, pod)
	case refusal != nil && (w.refusal != "" || pod == nil && w.Available < max(w.Wanted, 1) && w.Failure == "" && !w.paused):
		return l.because(reason, summary, refusal)
	case pod != nil:
		return l.because(reason, summary, pod)
	case w.Failure != "":
		return l.fails(w.Failure, "it has failed with "+w.Failure, w.ReadLogs())
	case w.paused:
		return paused(l, w)
	case w.Object.Kind == "Job":
		return l.fails(reasonJobRunning, summary, "wait for it, or follow its log: "+w.Object.Kubectl("logs -f"))
	}
	return l.fails(reason, summary, "wait for the rollout: "+w.Object.Kubectl("rollout status"))
}

// ReadLogs returns the next step for a failed workload whose pods show no cause.
func (w *Workload) ReadLogs() string {
	return "run " + w.Object.Kubectl("logs") + " and kubectl -n " + w.Namespace + " events --types=Warning"
}

func paused(l link, w *Workload) *link {
	if w.Object.Kind == "Deployment" {
		return l.fails("PausedByUser", "its rollout is paused", "run "+w.Object.Kubectl("rollout resume"))
	}
	return l.fails("Suspended", "it is suspended", "run "+w.Object.Kubectl("patch")+` -p '{"spec":{"suspend":false}}'`)
}

// examineCronJob judges a CronJob by its latest Job, which may still be running.
func (q *inquiry) examineCronJob(ctx context.Context, l link, w *Workload) *link {
	if w.paused {
		return paused(l, w)
	}
	jobs := slices.DeleteFunc(q.list(ctx, l.object, "batch", "Job", metav1.ListOptions{}), func(job *object) bool {
		return !metav1.IsControlledBy(job, w)
	})
	if len(jobs) == 0 {
		return l.isReady("it has no Job at present")
	}
	latest := slices.MaxFunc(jobs, func(a, b *object) int { return a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time) })
	jobLink := q.linkTo(latest.id)
	jobLink.object = latest
	job, err := decodeWorkload(latest)
	if err != nil {
		return q.unknown(jobLink, err)
	}
	state := q.examineRollout(ctx, jobLink, job)
	if reason := state.root().Reason; state.ready || reason == reasonJobRunning || reason == reasonStarting {
		return l.isReady("its latest Job " + job.Name + " has no problem")
	}
	return l.because("JobNotReady", "its latest Job has a problem", state)
}

// refusedPods returns the reason why the API server has rejected a workload's pods, or nil.
func (q *inquiry) refusedPods(ctx context.Context, l link, w *Workload) *link {
	message := quote("FailedCreate", w.refusal)
	if w.refusal == "" {
		e := q.latestEvent(ctx, l.object, "FailedCreate", "SuccessfulCreate")
		if e == nil || e.Reason != "FailedCreate" {
			return nil
		}
		message = e.Message
	}
	next := "kubectl -n " + w.Namespace + " events --types=Warning"
	for _, r := range refusals {
		if r.pattern().MatchString(message) {
			return eventLink(l.object).fails(r.reason, "its pods are rejected: "+message, r.nextStep)
		}
	}
	return eventLink(l.object).fails("FailedCreate", "the API server rejects its pods", "read the reason: "+next)
}
