package workload

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
)

// Workload is one version of an object of one of the [Kinds].
type Workload struct {
	*unstructured.Unstructured
	Kind        *Kind
	Annotations map[string]string
	Intent      Intent
	Rollout     Rollout
}

// Of describes an object, or returns nil if it is not a workload. The caller must not change the object afterwards.
func Of(o *unstructured.Unstructured) *Workload {
	gvk := o.GroupVersionKind()
	if k := KindOf(gvk.Group, gvk.Kind); k != nil {
		return k.describe(o)
	}
	return nil
}

// FromTyped describes an object of the kind that is given as its Go type, such as *appsv1.Deployment.
func (k *Kind) FromTyped(o runtime.Object) *Workload {
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		panic(fmt.Sprintf("workload: cannot convert a %T: %v", o, err)) // Unreachable: the types of Kubernetes convert.
	}
	u := &unstructured.Unstructured{Object: content}
	u.SetGroupVersionKind(k.GroupVersionKind())
	return k.describe(u)
}

func (k *Kind) describe(o *unstructured.Unstructured) *Workload {
	w := &Workload{Unstructured: o, Kind: k, Annotations: o.GetAnnotations()}
	w.Intent, w.Rollout = ParseIntent(w.Annotations), k.rollout(o.Object, w.Held())
	return w
}

// Held reports whether Radial holds the rollout, or has yet to remove the annotation of an earlier hold.
func (w *Workload) Held() bool {
	_, held := w.Annotations[radapp.AnnotationHeld]
	return held || w.Kind.revisionHeld(w.Object)
}

// Stopped reports whether the workload is scaled to zero and has no pod left. Such a workload is ready.
func (w *Workload) Stopped() bool {
	isScalable := w.Kind == Deployment || w.Kind == StatefulSet
	return isScalable && w.Rollout.State == Ready && w.Rollout.Wanted == 0
}

// revisionHeld reports whether the API server refuses to create a revision of an object's pod template.
func (k *Kind) revisionHeld(o fields) bool {
	return k.Runs == Continuously && o.text("spec", "template", "metadata", "annotations", radapp.AnnotationHeldRevision) != ""
}

// Template decodes the pod template. It is empty if the object has none that the API server would accept.
func (w *Workload) Template() *corev1.PodTemplateSpec {
	var template corev1.PodTemplateSpec
	content, _ := fields(w.Object).at(w.Kind.Template...).(map[string]any)
	if runtime.DefaultUnstructuredConverter.FromUnstructured(content, &template) != nil {
		return &corev1.PodTemplateSpec{}
	}
	return &template
}

// PodSelector returns the label selector of the pods of a workload or a ReplicaSet, and false if it has none.
func PodSelector(o *unstructured.Unstructured) (string, bool) {
	var selector metav1.LabelSelector
	content, found := fields(o.Object).at("spec", "selector").(map[string]any)
	if !found || runtime.DefaultUnstructuredConverter.FromUnstructured(content, &selector) != nil {
		return "", false
	}
	return metav1.FormatLabelSelector(&selector), true
}
