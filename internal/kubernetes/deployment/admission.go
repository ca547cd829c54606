package deployment

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"github.com/radial-project/radial/api/radapp"
)

// This file is the Go model of the admission policies in installation/holding.yaml. The controller does not call
// it. A test runs the model and the policies over the same cases.

// Verdict is the action that the admission policy takes on a write.
type Verdict string

// Values of Verdict.
const (
	// Leave admits the object unchanged.
	Leave Verdict = "leave"
	// Hold pauses the rollout and sets the held annotation.
	Hold Verdict = "hold"
	// Unmark removes a held annotation that does not belong to a hold.
	Unmark Verdict = "unmark"
)

// Admit models the policy holding.radapp.io and returns its verdict on a write. old is nil for a create.
func Admit(byController bool, old, object *Snapshot) Verdict {
	switch {
	case byController, object.DeletionTimestamp != nil, optedOut(object.Annotations), radapp.Rendered(object.Annotations):
		return Leave
	case !hasConnections(object.Annotations) && (old == nil || !hasConnections(old.Annotations)):
		return Leave
	}
	paused, marked := object.pause != notPaused, object.marked
	if old == nil {
		if paused && !marked {
			return Leave // The user created it paused.
		}
		return Hold
	}
	switch old.pause {
	case pausedByHold:
		if paused && marked && declaresPause(old, object) {
			return Unmark // The user takes over the pause.
		}
		// The hold survives a manual resume, an apply without these fields and a replace with an old manifest,
		// so that the controller sees every change before it rolls out.
		return Hold
	case pausedByUser:
		switch {
		case paused && marked:
			return Unmark // A copied annotation does not turn the user's pause into a hold.
		case paused:
			return Leave
		default:
			return Hold // Resuming rolls out the changes made during the pause.
		}
	}
	switch {
	case paused && !marked:
		return Leave // The user pauses it in this write.
	case paused && old.marked:
		return Unmark // The user pauses it, and the annotation is stale.
	case paused:
		return Hold // It is a copy of a held object.
	case affectsRollout(old, object):
		return Hold
	case marked:
		return Unmark
	}
	return Leave
}

// declaresPause reports whether a write is a server-side apply that sets spec.paused for the first time. Only
// an apply shows that a user wants a value that the field already has, and that value must be true because the
// object is paused. A manager that already set the field, such as a chart with paused: false, cannot be
// distinguished from one that repeats its last apply.
func declaresPause(old, object *Snapshot) bool {
	before := old.appliers(pausePath.managed())
	return slices.ContainsFunc(object.appliers(pausePath.managed()), func(m string) bool { return !slices.Contains(before, m) })
}

// hasConnections mirrors the policy's match condition: the annotations declare a connection and do not opt out.
func hasConnections(annotations map[string]string) bool {
	return !optedOut(annotations) && hasPrefix(annotations, radapp.AnnotationConnection)
}

// rolloutAnnotations are the annotations, other than connections, whose change triggers a hold.
var rolloutAnnotations = []string{radapp.AnnotationEnabled, annotationApplication, annotationEnvironment, annotationContainers}

// affectsRollout reports whether a write changes the pod template or an annotation that the injection depends
// on.
func affectsRollout(old, object *Snapshot) bool {
	if !reflect.DeepEqual(old.template, object.template) {
		return true
	}
	relevant := func(annotations map[string]string) map[string]string {
		c := make(map[string]string)
		for k, v := range annotations {
			if strings.HasPrefix(k, radapp.AnnotationConnection) || slices.Contains(rolloutAnnotations, k) {
				c[k] = v
			}
		}
		return c
	}
	return !maps.Equal(relevant(old.Annotations), relevant(object.Annotations))
}

// GiveWay models the policy giving-way.radapp.io and returns the admitted template. The policy removes injected
// fields that would make a user's write invalid: the stubs of renamed or removed containers, and the Secret
// reference of a variable for which the user has set a value or another source.
func GiveWay(old, object *Snapshot) corev1.PodTemplateSpec {
	template := *object.template.DeepCopy()
	hadImage := make(map[string]bool)
	for _, c := range old.containers {
		if c.Image != "" {
			hadImage[c.Name] = true
		}
	}
	repair := func(list string, cs []corev1.Container) []corev1.Container {
		cs = slices.DeleteFunc(cs, func(c corev1.Container) bool {
			return c.Image == "" && hadImage[c.Name] && len(c.Env) > 0 &&
				!slices.ContainsFunc(c.Env, func(e corev1.EnvVar) bool { return !isInjected(object.Name, e) }) &&
				c.Command == nil && c.Args == nil && c.Ports == nil && c.EnvFrom == nil && c.VolumeMounts == nil
		})
		for i := range cs {
			for j, e := range cs[i].Env {
				switch from := e.ValueFrom; {
				case !isInjected(object.Name, e):
				case from.ConfigMapKeyRef != nil, from.FieldRef != nil, from.ResourceFieldRef != nil, from.FileKeyRef != nil:
					from.SecretKeyRef = nil
				case e.Value != "", len(object.appliers(containerPath(list, cs[i].Name, "env", byName(e.Name), "value"))) > 0:
					// An empty value shows only in the managed fields.
					cs[i].Env[j].ValueFrom = nil
				}
			}
		}
		return cs
	}
	template.Spec.Containers = repair("containers", template.Spec.Containers)
	template.Spec.InitContainers = repair("initContainers", template.Spec.InitContainers)
	return template
}

// appliers returns the managers whose server-side apply declares a field.
func (w *Snapshot) appliers(field fieldpath.Path) (managers []string) {
	for _, m := range w.ManagedFields {
		if appliedFields(m).Has(field) {
			managers = append(managers, m.Manager)
		}
	}
	return managers
}
