package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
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
		slices.SortFunc(jobs, func(a, b *workload) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
		latest := map[types.UID]*workload{}
		for _, job := range jobs {
			if owner := metav1.GetControllerOf(job); owner != nil {
				latest[owner.UID] = job
			}
		}
		for _, cronJob := range cronJobs {
			cronJob.latestJob = latest[cronJob.UID]
		}
		e.checkWorkloads(ctx, append(jobs, cronJobs...))
	})
}

func listWorkloads[L runtime.Object](ctx context.Context, e *examination, check string,
	list func(context.Context, metav1.ListOptions) (L, error),
) (all []*workload) {
	e.recordError(check, eachItem(ctx, list, func(o runtime.Object) error {
		all = append(all, workloadOf(o))
		return nil
	}))
	return all
}

func (e *examination) checkWorkloads(ctx context.Context, workloads []*workload) {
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
func (e *examination) checkWorkload(ctx context.Context, w *workload) {
	owner := w.Annotations[radapp.AnnotationOwner]
	if w.DeletionTimestamp != nil {
		if w.adopted() || owner != "" || slices.Contains(w.Finalizers, "radapp.io/deployment-finalizer") {
			e.add(e.stuckDeletion(w.object, w.ObjectMeta))
		}
		return
	}
	if w.completed {
		return
	}
	if !radapp.Rendered(w.Annotations) {
		e.checkIgnoredAnnotations(w)
		if f := e.adoptionProblem(w); f != nil {
			if w.held() {
				f.Cause = "its rollout is held: " + f.Cause
			}
			e.add(*f)
			return
		}
	}
	if !w.adopted() && owner == "" {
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
func (e *examination) adoptionProblem(w *workload) *Finding {
	status := radapp.ParseDeploymentStatus(w.Annotations)
	ready := meta.FindStatusCondition(status.Conditions, radapp.ConditionReady)
	if ready == nil || status.ObservedHash != radapp.ObservedHash(w.Annotations, w.template) {
		if w.adopted() || w.held() {
			return new(e.notReconciled(w.object, w.ObjectMeta))
		}
		return nil
	}
	for _, c := range status.Conditions {
		if c.Reason != ready.Reason {
			f := e.conditionProblem(w.object, c, "")
			f.Severity = Warning
			e.add(f)
		}
	}
	if ready.Status == metav1.ConditionTrue {
		if w.held() {
			return new(e.notReconciled(w.object, w.ObjectMeta))
		}
		return nil
	}
	f := e.conditionProblem(w.object, *ready, w.Annotations["radapp.io/environment"])
	switch f.Reason {
	case radapp.ReasonRecipeNotFound:
		f.NextStep = "create the Recipe, or correct the connection; kubectl -n " + w.Namespace + " get recipes lists the existing ones"
		f.inferred = w.missingRecipe(f)
	case "RecipeNotReady":
		for _, recipe := range w.recipes() {
			f.needs = append(f.needs, dependency(recipe.String()))
		}
		f.needs = append(f.needs, needsController)
	}
	return &f
}

// missingRecipe returns the first Recipe of the workload's own namespace that f reports as not found, or nil. A Recipe
// of another namespace may exist and only refuse the connection.
func (w *workload) missingRecipe(f Finding) *Finding {
	for _, recipe := range w.recipes() {
		if recipe.Namespace == w.Namespace && strings.Contains(f.Cause, "Recipe "+recipe.Name+" not found in namespace "+w.Namespace+";") {
			return &Finding{Severity: Error, Reason: f.Reason, Object: recipe, Cause: "it does not exist", NextStep: f.NextStep,
				breaks: dependency(recipe.String())}
		}
	}
	return nil
}

// recipes returns the Recipes that the workload connects to.
func (w *workload) recipes() (all []Object) {
	for _, key := range slices.Sorted(maps.Keys(w.Annotations)) {
		if strings.HasPrefix(key, radapp.AnnotationConnection) {
			recipe := Object{Kind: "Recipe", Namespace: w.Namespace, Name: strings.TrimSpace(w.Annotations[key])}
			if namespace, name, ok := strings.Cut(recipe.Name, "/"); ok {
				recipe.Namespace, recipe.Name = namespace, name
			}
			all = append(all, recipe)
		}
	}
	return all
}

func (w *workload) adopted() bool {
	enabled := strings.ToLower(w.Annotations[radapp.AnnotationEnabled])
	return enabled == "true" || enabled != "false" && len(w.recipes()) > 0
}

func (w *workload) held() bool { return metav1.HasAnnotation(*w.ObjectMeta, radapp.AnnotationHeld) }

// checkIgnoredAnnotations finds the mistakes that the controller cannot report, because it never sees them: a
// misspelled prefix, or an annotation in the wrong part of the manifest.
func (e *examination) checkIgnoredAnnotations(w *workload) {
	if owner := metav1.GetControllerOf(w); owner != nil && owner.Kind == "CronJob" {
		return // The mistake is reported once, for the CronJob.
	}
	for where, keys := range map[string]map[string]string{
		"annotation": w.Annotations, "label": w.Labels, "pod annotation": w.template.Annotations, "pod label": w.template.Labels,
	} {
		for key := range keys {
			if meant := intendedAnnotation(key); meant != "" && !metav1.HasAnnotation(*w.ObjectMeta, meant) {
				e.add(Finding{Severity: Warning, Reason: "AnnotationIgnored", Object: w.object,
					Cause:    fmt.Sprintf("the %s %s has no effect", where, key),
					NextStep: fmt.Sprintf("set %s in the %s's own metadata.annotations", meant, w.object.Kind)})
			}
		}
	}
}

// intendedAnnotation returns the annotation of Radial that a key equals except for a typo in the prefix, or "".
func intendedAnnotation(key string) string {
	const maxTypos = 2 // With three, dapr.io/enabled would match.
	prefix, name, _ := strings.Cut(key, "/")
	known := slices.Contains([]string{"enabled", "application", "environment", "containers"}, name) ||
		strings.HasPrefix(name, "connection-") || strings.HasPrefix(name, "uses-")
	if known && (prefix == "radial.io" || prefix == "radius.io" || core.Distance(prefix+"/", radapp.AnnotationPrefix, maxTypos) <= maxTypos) {
		return radapp.AnnotationPrefix + name
	}
	return ""
}
