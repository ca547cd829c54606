package cause

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// Workload is what a diagnosis needs to know of any kind of workload.
type Workload struct {
	*metav1.ObjectMeta
	Object   Object
	Template *corev1.PodTemplateSpec
	Selector *metav1.LabelSelector
	// Wanted and Available count pods. Wanted includes the additional pods of a rollout.
	Wanted, Available int32
	// Failure is the reason with which Kubernetes has given up on the workload, if it has.
	Failure string
	// Completed applies to a Job, and LatestJob to a CronJob. The caller of [WorkloadOf] sets LatestJob.
	Completed bool
	LatestJob *Workload

	// paused means that a rollout or a Job does not proceed until it is resumed.
	paused bool
	// outdated means that Kubernetes has not yet applied the current spec to all pods that it will apply it to.
	outdated bool
	// refusal is the message with which the API server has rejected the pods of a Deployment.
	refusal string
}

// WorkloadOf describes a Deployment, StatefulSet, DaemonSet, Job or CronJob.
func WorkloadOf(o runtime.Object) *Workload {
	var w Workload
	switch o := o.(type) {
	case *appsv1.Deployment:
		w = Workload{ObjectMeta: &o.ObjectMeta, Object: Object{Kind: "Deployment"}, Template: &o.Spec.Template, Selector: o.Spec.Selector,
			Wanted: max(ptr.Deref(o.Spec.Replicas, 1), o.Status.Replicas), Available: o.Status.AvailableReplicas, paused: o.Spec.Paused,
			outdated: o.Status.ObservedGeneration == 0 || o.Status.UpdatedReplicas < o.Status.Replicas}
		for _, c := range o.Status.Conditions {
			if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
				w.Failure, w.refusal = c.Reason, c.Message
			} else if c.Reason == "ProgressDeadlineExceeded" {
				w.Failure = c.Reason
			}
		}
	case *appsv1.StatefulSet:
		w = Workload{ObjectMeta: &o.ObjectMeta, Object: Object{Kind: "StatefulSet"}, Template: &o.Spec.Template, Selector: o.Spec.Selector,
			Wanted: ptr.Deref(o.Spec.Replicas, 1), Available: o.Status.AvailableReplicas, outdated: o.Status.ObservedGeneration == 0}
	case *appsv1.DaemonSet:
		w = Workload{ObjectMeta: &o.ObjectMeta, Object: Object{Kind: "DaemonSet"}, Template: &o.Spec.Template, Selector: o.Spec.Selector,
			Wanted: o.Status.DesiredNumberScheduled, Available: o.Status.NumberAvailable, outdated: o.Status.ObservedGeneration == 0}
	case *batchv1.Job:
		w = Workload{ObjectMeta: &o.ObjectMeta, Object: Object{Kind: "Job"}, Template: &o.Spec.Template, Selector: o.Spec.Selector,
			Wanted: o.Status.Active, Available: ptr.Deref(o.Status.Ready, 0), Completed: o.Status.CompletionTime != nil,
			paused: ptr.Deref(o.Spec.Suspend, false)}
		for _, c := range o.Status.Conditions {
			if c.Type == batchv1.JobFailed && c.Status == corev1.ConditionTrue {
				w.Failure = c.Reason
			}
		}
	case *batchv1.CronJob:
		w = Workload{ObjectMeta: &o.ObjectMeta, Object: Object{Kind: "CronJob"}, Template: &o.Spec.JobTemplate.Spec.Template,
			paused: ptr.Deref(o.Spec.Suspend, false)}
	}
	w.Object.Namespace, w.Object.Name = w.Namespace, w.Name
	return &w
}

// decodeWorkload returns nil for an object that is not a workload.
func decodeWorkload(o *object) (*Workload, error) {
	var typed runtime.Object
	var err error
	switch o.GroupVersionKind().GroupKind().String() {
	case "Deployment.apps":
		typed, err = decode[appsv1.Deployment](o)
	case "StatefulSet.apps":
		typed, err = decode[appsv1.StatefulSet](o)
	case "DaemonSet.apps":
		typed, err = decode[appsv1.DaemonSet](o)
	case "Job.batch":
		typed, err = decode[batchv1.Job](o)
	case "CronJob.batch":
		typed, err = decode[batchv1.CronJob](o)
	}
	if typed == nil || err != nil {
		return nil, err
	}
	return WorkloadOf(typed), nil
}

// Connection is a workload's connection to a Recipe.
type Connection struct {
	Name   string
	Recipe Object
}

// Connections returns the workload's connections, sorted by name.
func (w *Workload) Connections() (all []Connection) {
	for _, key := range slices.Sorted(maps.Keys(w.Annotations)) {
		if name, ok := strings.CutPrefix(key, radapp.AnnotationConnection); ok {
			recipe := Object{Kind: "Recipe", Namespace: w.Namespace, Name: strings.TrimSpace(w.Annotations[key])}
			if namespace, name, ok := strings.Cut(recipe.Name, "/"); ok {
				recipe.Namespace, recipe.Name = namespace, name
			}
			all = append(all, Connection{name, recipe})
		}
	}
	return all
}

// ReportsMissing reports whether the message of a workload's condition says that a Recipe was not found. A Recipe of
// another namespace may exist and only refuse the connection.
func ReportsMissing(message string, recipe Object) bool {
	notFound := "Recipe " + recipe.Name + " not found in namespace " + recipe.Namespace
	return strings.Contains(message, notFound+";") || strings.Contains(message, notFound+",")
}

// CreateRecipe returns the next step for a connection to a Recipe that does not exist.
func (w *Workload) CreateRecipe() string {
	return "create the Recipe, or correct the connection; kubectl -n " + w.Namespace + " get recipes lists the existing ones"
}

// Adopted reports whether the workload's annotations request adoption.
func (w *Workload) Adopted() bool {
	enabled := strings.ToLower(w.Annotations[radapp.AnnotationEnabled])
	return enabled == "true" || enabled != "false" && len(w.Connections()) > 0
}

// Held reports whether Radial holds the workload's rollout.
func (w *Workload) Held() bool { return metav1.HasAnnotation(*w.ObjectMeta, radapp.AnnotationHeld) }

// Status returns the status that the controller has written, and its Ready condition. The condition is nil unless the
// status describes the workload as it is now.
func (w *Workload) Status() (radapp.DeploymentStatus, *metav1.Condition) {
	status := radapp.ParseDeploymentStatus(w.Annotations)
	if status.ObservedHash != radapp.ObservedHash(w.Annotations, w.Template) {
		return status, nil
	}
	return status, meta.FindStatusCondition(status.Conditions, radapp.ConditionReady)
}

// Problem is a problem of a workload or a pod.
type Problem struct{ Reason, Message, NextStep string }

// IgnoredAnnotations finds the mistakes that the controller cannot report, because it never sees them: a misspelled
// prefix, or an annotation in the wrong part of the manifest.
func (w *Workload) IgnoredAnnotations() (all []Problem) {
	if owner := metav1.GetControllerOf(w); owner != nil && owner.Kind == "CronJob" {
		return nil // The mistake is reported once, for the CronJob.
	}
	for where, keys := range map[string]map[string]string{
		"annotation": w.Annotations, "label": w.Labels, "pod annotation": w.Template.Annotations, "pod label": w.Template.Labels,
	} {
		for key := range keys {
			if meant := intendedAnnotation(key); meant != "" && !metav1.HasAnnotation(*w.ObjectMeta, meant) {
				all = append(all, Problem{"AnnotationIgnored", fmt.Sprintf("the %s %s has no effect", where, key),
					fmt.Sprintf("set %s in the %s's own metadata.annotations", meant, w.Object.Kind)})
			}
		}
	}
	slices.SortFunc(all, func(a, b Problem) int { return strings.Compare(a.Message, b.Message) })
	return all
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
