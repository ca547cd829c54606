package diagnose

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// Problem is a mistake in the annotations of a workload.
type Problem struct{ Reason, Message, NextStep string }

// IgnoredAnnotations finds the mistakes that the controller cannot report, because it never sees them: a misspelled
// prefix, or an annotation in the wrong part of the manifest.
func IgnoredAnnotations(w *workload.Workload) (all []Problem) {
	if radapp.Rendered(w.Annotations) {
		return nil
	}
	if owner := metav1.GetControllerOf(w); owner != nil && owner.Kind == workload.CronJob.Name {
		return nil // The mistake is reported once, for the CronJob.
	}
	template, annotated := w.Template(), w.Kind.Name
	if scheduler := workload.Scheduler(w); scheduler != nil {
		annotated = scheduler.Kind
	}
	places := map[string]map[string]string{"annotation": w.Annotations, "pod annotation": template.Annotations}
	if w.Annotations[radapp.AnnotationOwner] == "" { // Recipes for Radius label their objects with the names of these annotations.
		places["label"], places["pod label"] = ownLabels(w.GetLabels()), ownLabels(template.Labels)
	}
	for where, keys := range places {
		for key := range keys {
			meant := intendedAnnotation(key)
			if _, present := w.Annotations[meant]; meant != "" && !present {
				all = append(all, Problem{"AnnotationIgnored", fmt.Sprintf("the %s %s has no effect", where, key),
					fmt.Sprintf("set %s in the %s's own metadata.annotations", meant, annotated)})
			}
		}
	}
	slices.SortFunc(all, func(a, b Problem) int { return strings.Compare(a.Message, b.Message) })
	return all
}

// ownLabels leaves out the labels with which the recipes of Radial and of Radius say whose resource an object belongs to.
func ownLabels(labels map[string]string) map[string]string {
	if _, ofRecipe := labels[radapp.AnnotationPrefix+"resource"]; ofRecipe {
		labels = maps.Clone(labels)
		delete(labels, radapp.AnnotationApplication)
		delete(labels, radapp.AnnotationEnvironment)
	}
	return labels
}

// intendedAnnotation returns the annotation of Radial that a key equals except for a typo in the prefix, or "".
func intendedAnnotation(key string) string {
	const maxTypos = 2 // With three, dapr.io/enabled would match.
	prefix, name, _ := strings.Cut(key, "/")
	meant := radapp.AnnotationPrefix + name
	known := slices.Contains(workload.Settings, meant) ||
		strings.HasPrefix(meant, radapp.AnnotationConnection) || strings.HasPrefix(meant, radapp.AnnotationUses)
	if known && (prefix == "radial.io" || prefix == "radius.io" || core.Distance(prefix+"/", radapp.AnnotationPrefix, maxTypos) <= maxTypos) {
		return meant
	}
	return ""
}
