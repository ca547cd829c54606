package doctor

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/cause"
)

func (e *examination) startWorkloadChecks(ctx context.Context) {
	apps, batch := e.kube.AppsV1(), e.kube.BatchV1()
	e.checks.Go(func() {
		e.checkWorkloads(ctx, listWorkloads(ctx, e, "Deployments", apps.Deployments(e.Namespace).List))
	})
	e.checks.Go(func() {
		e.checkWorkloads(ctx, listWorkloads(ctx, e, "StatefulSets", apps.StatefulSets(e.Namespace).List))
	})
	e.checks.Go(func() { e.checkWorkloads(ctx, listWorkloads(ctx, e, "DaemonSets", apps.DaemonSets(e.Namespace).List)) })
	e.checks.Go(func() {
		jobs := listWorkloads(ctx, e, "Jobs", batch.Jobs(e.Namespace).List)
		cronJobs := listWorkloads(ctx, e, "CronJobs", batch.CronJobs(e.Namespace).List)
		slices.SortFunc(jobs, func(a, b *cause.Workload) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
		latest := map[types.UID]*cause.Workload{}
		for _, job := range jobs {
			if owner := metav1.GetControllerOf(job); owner != nil {
				latest[owner.UID] = job
			}
		}
		for _, cronJob := range cronJobs {
			cronJob.LatestJob = latest[cronJob.UID]
		}
		e.checkWorkloads(ctx, append(jobs, cronJobs...))
	})
}

func listWorkloads[L runtime.Object](ctx context.Context, e *examination, check string,
	list func(context.Context, metav1.ListOptions) (L, error),
) (all []*cause.Workload) {
	e.recordError(check, eachItem(ctx, list, func(o runtime.Object) error {
		all = append(all, cause.WorkloadOf(o))
		return nil
	}))
	return all
}

func (e *examination) checkWorkloads(ctx context.Context, workloads []*cause.Workload) {
	var group errgroup.Group
	group.SetLimit(parallelRequests)
	for _, w := range workloads {
		group.Go(func() error {
			e.checkWorkload(ctx, w)
			return nil
		})
	}
	_ = group.Wait() // The checks record their own errors.
}

// checkWorkload examines a workload that Radial has adopted or created, or that a user has tried to annotate.
func (e *examination) checkWorkload(ctx context.Context, w *cause.Workload) {
	owner := w.Annotations[radapp.AnnotationOwner]
	if w.DeletionTimestamp != nil {
		if w.Adopted() || owner != "" || slices.Contains(w.Finalizers, "radapp.io/deployment-finalizer") {
			e.add(e.stuckDeletion(w.Object, w.ObjectMeta))
		}
		return
	}
	if w.Completed {
		return
	}
	if !radapp.Rendered(w.Annotations) {
		for _, p := range w.IgnoredAnnotations() {
			e.add(Finding{Severity: Warning, Reason: p.Reason, Object: w.Object, Cause: p.Message, NextStep: p.NextStep})
		}
		if f := e.adoptionProblem(w); f != nil {
			if w.Held() {
				f.Cause = "its rollout is held: " + f.Cause
			}
			e.add(*f)
			return
		}
	}
	if !w.Adopted() && owner == "" {
		return
	}
	if f := e.rolloutProblem(ctx, w); f != nil {
		if owner != "" {
			f.breaks = resourceDependency(owner)
		}
		e.add(*f)
	}
}

// adoptionProblem returns the reason why a workload is not connected and released, or nil. It also reports the warnings
// in the workload's status.
func (e *examination) adoptionProblem(w *cause.Workload) *Finding {
	status, ready := w.Status()
	if ready == nil {
		if w.Adopted() || w.Held() {
			return new(e.notReconciled(w.Object, w.ObjectMeta))
		}
		return nil
	}
	for _, c := range status.Conditions {
		if c.Reason != ready.Reason {
			f := e.conditionProblem(w.Object, c, "")
			f.Severity = Warning
			e.add(f)
		}
	}
	if ready.Status == metav1.ConditionTrue {
		if w.Held() {
			return new(e.notReconciled(w.Object, w.ObjectMeta))
		}
		return nil
	}
	f := e.conditionProblem(w.Object, *ready, w.Annotations["radapp.io/environment"])
	switch f.Reason {
	case radapp.ReasonRecipeNotFound:
		f.NextStep = w.CreateRecipe()
		f.inferred = missingRecipe(w, f)
	case "RecipeNotReady":
		for _, c := range w.Connections() {
			f.needs = append(f.needs, dependency(c.Recipe.String()))
		}
		f.needs = append(f.needs, needsController)
	}
	return &f
}

// missingRecipe returns the first Recipe of the workload's own namespace that f reports as not found, or nil. A Recipe
// of another namespace may exist and only refuse the connection.
func missingRecipe(w *cause.Workload, f Finding) *Finding {
	for _, c := range w.Connections() {
		if recipe := c.Recipe; recipe.Namespace == w.Namespace && cause.ReportsMissing(f.Cause, recipe) {
			return &Finding{Severity: Error, Reason: f.Reason, Object: recipe, Cause: "it does not exist", NextStep: f.NextStep,
				breaks: dependency(recipe.String())}
		}
	}
	return nil
}
