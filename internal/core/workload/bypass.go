package workload

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/connection"
)

// CanBypass reports whether [radapp.LabelBypassHold] would have an effect, for which the pod template must have its variables.
func (w *Workload) CanBypass() bool {
	if w.Kind.Runs == ToCompletion || !w.Intent.Adopted {
		return false
	}

	pod := w.Template().Spec
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		for _, e := range c.Env {
			if from := e.ValueFrom; from != nil && from.SecretKeyRef != nil && connection.IsSecretName(w.GetName(), from.SecretKeyRef.Name) {
				return true
			}
		}
	}
	return false
}

// BypassPatch returns a patch that sets [radapp.LabelBypassHold] on a held workload, and ends its hold. Unlike the label alone, it needs
// neither an admission policy nor the controller.
func (w *Workload) BypassPatch() string {
	patch := map[string]any{}
	set := func(value any, path ...string) {
		_ = unstructured.SetNestedField(patch, value, path...) // No path leads through another's value.
	}
	set("true", "metadata", "labels", radapp.LabelBypassHold)

	if mark, marked := w.Annotations[radapp.AnnotationHeld]; marked {
		set(nil, "metadata", "annotations", radapp.AnnotationHeld)
		set(nil, w.Kind.Pause...)
		if partition, err := strconv.ParseInt(mark, 10, 32); err == nil && w.Kind == StatefulSet {
			set(partition, w.Kind.Pause...)
		}
	}

	if mark := w.Template().Annotations[radapp.AnnotationHeldRevision]; mark != "" {
		set(nil, slices.Concat(w.Kind.Template, []string{"metadata", "annotations", radapp.AnnotationHeldRevision})...)
		if strings.HasSuffix(mark, "-Recreate") {
			set(map[string]any{"type": "Recreate", "rollingUpdate": nil}, "spec", "strategy")
		}
	}

	text, _ := json.Marshal(patch) // It has only plain data.
	return string(text)
}
