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

// Verdict is what admission does to a write.
type Verdict string

// Verdicts.
const (
	// Leave the object as it was written.
	Leave Verdict = "leave"
	// Hold: set paused and the mark, or keep them.
	Hold Verdict = "hold"
	// Unmark: take a mark away that stands for no hold of ours.
	Unmark Verdict = "unmark"
)

// Admit decides on the write of a Deployment; old is nil for a create.
func Admit(byController bool, old, object *Snapshot) Verdict {
	switch {
	case byController, object.DeletionTimestamp != nil, switchedOff(object.Annotations), radapp.Rendered(object.Annotations):
		return Leave
	case !connects(object.Annotations) && (old == nil || !connects(old.Annotations)):
		return Leave
	}
	paused, marked := object.pause != notPaused, object.marked
	if old == nil {
		if paused && !marked {
			return Leave // created paused: the user's
		}
		return Hold
	}
	switch old.pause {
	case pausedByHold:
		if paused && marked && declaresPause(old, object) {
			return Unmark // the user's from now on
		}
		// Whatever this write says of pause and mark: a resume by hand, an
		// apply that knows neither, a replace with an old file. What it changed
		// is seen before it rolls.
		return Hold
	case pausedByUser:
		switch {
		case paused && marked:
			return Unmark // a copied mark does not make the user's pause ours
		case paused:
			return Leave
		default:
			return Hold // resumed: what gathered during the pause rolls now
		}
	}
	switch {
	case paused && !marked:
		return Leave // paused in this very write
	case paused && old.marked:
		return Unmark // paused by the user under a stale mark
	case paused:
		return Hold // a held object's copy brings both
	case changed(old, object):
		return Hold
	case marked:
		return Unmark
	}
	return Leave
}

// declaresPause reports whether a write is a server-side apply that begins to
// declare the pause. Only an apply says what its user wants of a field that is
// as wanted already; that it declares true follows from the object being
// paused. One that declared it before, such as a chart with paused: false,
// cannot be told apart from one that repeats itself.
func declaresPause(old, object *Snapshot) bool {
	before := old.appliers(pausePath.managed())
	return slices.ContainsFunc(object.appliers(pausePath.managed()), func(m string) bool { return !slices.Contains(before, m) })
}

// connects is the policy's match condition: the annotations declare a connection and do not opt out.
func connects(annotations map[string]string) bool {
	return !switchedOff(annotations) && hasPrefix(annotations, radapp.AnnotationConnection)
}

// settings are the annotations beside the connections whose change is held.
var settings = []string{radapp.AnnotationEnabled, annotationApplication, annotationEnvironment, annotationContainers}

// changed reports whether a write touches what a rollout depends on.
func changed(old, object *Snapshot) bool {
	if !reflect.DeepEqual(old.template, object.template) {
		return true
	}
	concerns := func(annotations map[string]string) map[string]string {
		c := make(map[string]string)
		for k, v := range annotations {
			if strings.HasPrefix(k, radapp.AnnotationConnection) || slices.Contains(settings, k) {
				c[k] = v
			}
		}
		return c
	}
	return !maps.Equal(concerns(old.Annotations), concerns(object.Annotations))
}

// GiveWay repairs, as admission does, what our fields would spoil in a write by
// another: stubs of containers that the write renamed or removed go, and a
// value or another source set on an injected variable replaces the reference to
// the connection Secret. It returns the template as admitted.
func GiveWay(old, object *Snapshot) corev1.PodTemplateSpec {
	template := *object.template.DeepCopy()
	had := make(map[string]bool)
	for _, c := range old.containers {
		if c.Image != "" {
			had[c.Name] = true
		}
	}
	repair := func(list string, cs []corev1.Container) []corev1.Container {
		cs = slices.DeleteFunc(cs, func(c corev1.Container) bool {
			return c.Image == "" && had[c.Name] && len(c.Env) > 0 &&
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
