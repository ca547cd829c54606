package adoption

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/identity"
)

// pauseState describes whether a rollout is paused, and by whom. The held annotation proves nothing about the
// connection data, because objects are copied, restored and rolled back with their annotations.
type pauseState string

const (
	notPaused    pauseState = "not paused"
	pausedByHold pauseState = "held"
	// pausedByUser is a pause without the held annotation. The controller never resumes it.
	pausedByUser pauseState = "paused by the user"
)

// Snapshot describes one version of a workload, independent of its kind. It is immutable: a write yields a new
// snapshot.
type Snapshot struct {
	*metav1.ObjectMeta
	kind       *workloadKind
	object     client.Object
	template   *corev1.PodTemplateSpec
	containers []podContainer

	pause pauseState
	// marked means that the held annotation is set. Without a hold it is left over from an earlier hold.
	marked bool
	// rollingUpdate is the strategy of a StatefulSet.
	rollingUpdate *appsv1.RollingUpdateStatefulSetStrategy
	// cannotHold means that a StatefulSet has a strategy without a partition, or that a queue is in charge of a Job.
	cannotHold bool
	// zeroParallelism means that a Job is held by its parallelism instead of a suspension.
	zeroParallelism bool
	// finished means that the workload is a Job that starts no more pods.
	finished bool
	// revisionsComplete means that Kubernetes will create no more revisions of this template or of earlier
	// ones.
	revisionsComplete bool

	// observedHash identifies the template and the user's annotations, see [radapp.ObservedHash].
	observedHash string
	// dataHash identifies the connection data that the template refers to.
	dataHash string
	// injected are the variables that the controller wrote, and secrets the connection Secrets in use.
	injected containerEnv
	secrets  []string
	// userVariables are the names of the other variables that the controller may inject, by container.
	userVariables map[string][]string
}

func newSnapshot(o client.Object, paused bool) *Snapshot {
	kind, metadata, template := partsOf(o)
	w := &Snapshot{
		ObjectMeta: metadata, kind: kind, object: o, template: template, containers: containersOf(template), pause: notPaused,
		observedHash: radapp.ObservedHash(metadata.Annotations, template), dataHash: template.Annotations[connection.HashAnnotation],
		injected: containerEnv{}, secrets: secretsOf(metadata.Name, template), userVariables: map[string][]string{},
	}
	if _, w.marked = w.Annotations[radapp.AnnotationHeld]; paused && w.marked {
		w.pause = pausedByHold
	} else if paused {
		w.pause = pausedByUser
	}
	for i, c := range w.containers {
		w.containers[i].template = kind.template
		for _, e := range c.Env {
			if isInjected(w.Name, e) {
				w.injected.add(c.Name, e.Name, keyOfSecret(secretRef(e).Name, secretRef(e).Key))
			} else if isInjectable(e.Name) {
				w.userVariables[c.Name] = append(w.userVariables[c.Name], e.Name)
			}
		}
	}
	return w
}

// held reports whether Radial holds the rollout, by a pause or by having its revision refused.
func (w *Snapshot) held() bool { return w.pause == pausedByHold || w.revisionMark() != "" }

// isRelevant reports whether a workload has an annotation or the finalizer of Radial. The controller never writes
// to other workloads, nor to those that the control plane renders.
func isRelevant(o client.Object) bool {
	kind, _, template := partsOf(o)
	injected := kind != jobKind && template.Annotations[connection.HashAnnotation] != "" // A Job inherits the hash of its CronJob.
	return !radapp.Rendered(o.GetAnnotations()) && (hasPrefix(o.GetAnnotations(), radapp.AnnotationPrefix) ||
		injected || template.Annotations[radapp.AnnotationHeldRevision] != "" || slices.Contains(o.GetFinalizers(), Finalizer))
}

// hasPrefix reports whether the name of any annotation starts with prefix.
func hasPrefix(annotations map[string]string, prefix string) bool {
	for k := range annotations {
		if strings.HasPrefix(k, prefix) {
			return true
		}
	}
	return false
}

// podContainer is a container with its position in the pod template.
type podContainer struct {
	*corev1.Container
	list  string // "initContainers" or "containers"
	index int
	// template leads to the pod template. It is set in the containers of a Snapshot.
	template fieldPath
}

func containersOf(template *corev1.PodTemplateSpec) (all []podContainer) {
	for i := range template.Spec.InitContainers {
		all = append(all, podContainer{Container: &template.Spec.InitContainers[i], list: "initContainers", index: i})
	}
	for i := range template.Spec.Containers {
		all = append(all, podContainer{Container: &template.Spec.Containers[i], list: "containers", index: i})
	}
	return all
}

// containerEnv maps container names to their injected variables.
type containerEnv map[string][]corev1.EnvVar

func (e containerEnv) add(container, variable string, source corev1.SecretKeySelector) {
	e[container] = append(e[container], corev1.EnvVar{Name: variable, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &source}})
}

func keyOfSecret(secret, key string) corev1.SecretKeySelector {
	return corev1.SecretKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: secret}, Key: key}
}

// isInjectable reports whether the controller may inject a variable with the name.
func isInjectable(name string) bool {
	return strings.HasPrefix(name, "CONNECTION_") || name == identity.ClientIDVariable
}

// isInjected reports whether the controller injected a variable. It checks the Secret reference rather than
// field ownership, which changes when other tools copy the template.
func isInjected(workload string, e corev1.EnvVar) bool {
	ref := secretRef(e)
	return (ref.Key == e.Name && connection.IsSecretName(workload, ref.Name)) || isProviderReference(e)
}

// isCopied reports whether a variable was injected into another workload and copied with its pod template,
// which then still has the hash of that Secret.
func isCopied(workload string, template *corev1.PodTemplateSpec, e corev1.EnvVar) bool {
	ref := secretRef(e)
	original, ok := strings.CutSuffix(ref.Name, connection.SecretName("", template.Annotations[connection.HashAnnotation]))
	return ok && isInjectable(e.Name) && isInjected(original, e) && !isInjected(workload, e)
}

// secretRef returns the Secret key that an env entry refers to, or the zero value.
func secretRef(e corev1.EnvVar) corev1.SecretKeySelector {
	if e.ValueFrom == nil || e.ValueFrom.SecretKeyRef == nil {
		return corev1.SecretKeySelector{}
	}
	return *e.ValueFrom.SecretKeyRef
}

// secretsOf returns the names of the connection Secrets that a template of the
// workload refers to, sorted.
func secretsOf(workload string, template *corev1.PodTemplateSpec) []string {
	var names []string
	for _, c := range containersOf(template) {
		for _, e := range c.Env {
			if name := secretRef(e).Name; connection.IsSecretName(workload, name) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return names
}
