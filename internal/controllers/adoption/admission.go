package adoption

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

// This file implements the admission policies of installation/holding.yaml in Go, for clusters that use the webhook.
// Tests run both over the same cases. The rules that serve an outage of the controller are left out, because the webhook shares it.

// Mutate returns the JSON patch that the admission policies apply to a write by anyone but the controller, or nil if
// they change nothing. old and object are the JSON of a workload of the given kind. old is empty for a create.
// For an update of the status, kind ends in "/status".
func Mutate(kind string, old, object []byte) (jsonPatch []byte, err error) {
	kind, isStatus := strings.CutSuffix(kind, "/status")
	k := kindNamed(kind)
	if k == nil {
		return nil, nil
	}
	var before *Snapshot
	w, err := k.decode(object)
	if err == nil && len(old) > 0 {
		before, err = k.decode(old)
	}
	if err != nil {
		return nil, err
	}
	mutate := mutateWorkload
	if isStatus {
		mutate = mutateStatus
	}
	if ops := mutate(before, w); len(ops) > 0 {
		return marshal(ops), nil
	}
	return nil, nil
}

// mutateWorkload combines the policies that admit a write of the workload itself. before is nil for a create.
func mutateWorkload(before, w *Snapshot) (ops []op) {
	if optsOutOfHeldRevision(before, w) {
		return optOutOps(w)
	}
	switch verdict := Admit(false, before, w); {
	case holdsWithoutPause(before, w):
		ops = []op{markOp(w, "true")}
		if w.pause != notPaused {
			ops = append(ops, resumeOp(w))
		}
	case verdict == Hold:
		ops = holdOps(before, w)
	case verdict == Unmark:
		ops = []op{{Op: "remove", Path: markPointer}}
		if w.cannotHold && hasHeldPartition(w.rollingUpdate) { // Kubernetes rejects a partition beside another strategy.
			ops = append(ops, op{Op: "remove", Path: rollingUpdatePath.pointer()})
		}
	}
	if holdsRevision(before, w) {
		ops = append(ops, holdRevisionOps(before, w)...)
	}
	if w.kind == jobKind {
		ops = append(ops, connectJob(before, w)...)
	} else if before != nil {
		ops = append(ops, giveWay(before, w)...)
	}
	return ops
}

// mutateStatus implements the policy held-status.radapp.io, which keeps a held workload from looking finished.
func mutateStatus(old, w *Snapshot) (ops []op) {
	if old == nil || !old.marked || !old.held() {
		return nil
	}
	set := func(field string, value any) {
		ops = append(ops, op{Op: "add", Path: "/status/" + field, Value: value})
	}
	switch o := w.object.(type) {
	case *appsv1.Deployment:
		i := slices.IndexFunc(o.Status.Conditions, func(c appsv1.DeploymentCondition) bool { return c.Type == appsv1.DeploymentProgressing })
		if i >= 0 && old.pause == notPaused {
			ops = append(ops, op{Op: "remove", Path: fieldPath{"status"}.pointer("conditions", i)})
		}
	case *appsv1.DaemonSet:
		if o.Status.ObservedGeneration >= old.Generation {
			set("observedGeneration", old.Generation-1)
		}
	case *appsv1.StatefulSet:
		if o.Status.ObservedGeneration >= old.Generation {
			if set("observedGeneration", old.Generation-1); old.Generation == 1 {
				set("readyReplicas", 0)
				set("availableReplicas", 0)
			}
		}
		// Without replicas, the held revision would become the one from which Kubernetes creates the pods below the partition.
		// Kubernetes also repeats such a write after the generation has changed.
		if current := old.object.(*appsv1.StatefulSet).Status.CurrentRevision; current != "" && current != o.Status.CurrentRevision {
			set("currentRevision", current)
		}
	case *batchv1.Job:
		i := slices.IndexFunc(o.Status.Conditions, isSuspension)
		if i >= 0 && !old.jobWasSuspended() {
			ops = append(ops, op{Op: "remove", Path: fieldPath{"status"}.pointer("conditions", i)})
		}
	}
	return ops
}

func (k *workloadKind) decode(raw []byte) (*Snapshot, error) {
	o := k.newObject()
	if err := json.Unmarshal(raw, o); err != nil {
		return nil, fmt.Errorf("cannot decode the %s: %w", k.Kind, err)
	}
	return observe(o), nil
}

// Verdict is the action that the admission policy takes on a write.
type Verdict string

// Values of Verdict.
const (
	// Leave admits the object unchanged.
	Leave Verdict = "leave"
	// Hold pauses the rollout, or holds its revision, and sets the held annotation.
	Hold Verdict = "hold"
	// Unmark removes a held annotation that does not belong to a hold.
	Unmark Verdict = "unmark"
)

// Admit implements the policy holding.radapp.io and returns its verdict on a write. old is nil for a create.
func Admit(byController bool, old, object *Snapshot) Verdict {
	switch {
	case byController, isExempt(old, object):
		return Leave
	case old != nil && old.zeroParallelism && !invalidStrategy(object):
		return Hold // The user remains in charge of spec.suspend.
	case object.cannotHold, invalidStrategy(object):
		if object.marked {
			return Unmark
		}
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
	case object.kind != jobKind && needsHold(old, object): // Suspending a running Job would delete its pods.
		return Hold
	case marked:
		return Unmark
	}
	return Leave
}

// isExempt mirrors the match conditions of the policy holding.radapp.io that depend on the objects.
func isExempt(old, object *Snapshot) bool {
	hasOrHadConnections := hasConnections(object.Annotations) || (old != nil && hasConnections(old.Annotations))
	return object.DeletionTimestamp != nil || workload.OptedOut(object.Annotations) || radapp.Rendered(object.Annotations) ||
		(old != nil && object.bypassesHold()) || !hasOrHadConnections
}

// declaresPause reports whether a write is a server-side apply that sets the pause field for the first time. Only
// an apply shows that a user wants a value that the field already has, and that value must be true because the
// object is paused. A manager that already set the field, such as a chart with paused: false, cannot be
// distinguished from one that repeats its last apply.
func declaresPause(old, object *Snapshot) bool {
	before := old.appliers(old.kind.pause.managed())
	return slices.ContainsFunc(object.appliers(old.kind.pause.managed()), func(m string) bool { return !slices.Contains(before, m) })
}

// hasConnections mirrors the policy's match condition: the annotations declare a connection and do not opt out.
func hasConnections(annotations map[string]string) bool {
	return !workload.OptedOut(annotations) && hasPrefix(annotations, radapp.AnnotationConnection)
}

// needsHold reports whether a write continues a hold, or changes the pod template or an annotation that the injection depends on.
func needsHold(old, object *Snapshot) bool {
	if old.revisionMark() != "" || !reflect.DeepEqual(old.template, object.template) {
		return true
	}
	relevant := func(annotations map[string]string) map[string]string {
		c := make(map[string]string)
		for k, v := range annotations {
			if strings.HasPrefix(k, radapp.AnnotationConnection) || strings.HasPrefix(k, radapp.AnnotationIAM) ||
				slices.Contains(workload.Settings, k) {
				c[k] = v
			}
		}
		return c
	}
	return !maps.Equal(relevant(old.Annotations), relevant(object.Annotations))
}

// giveWay implements the policy giving-way.radapp.io. It removes injected fields that would make a user's write
// invalid: the stubs of renamed or removed containers, and the Secret reference of a variable for which the user has
// set a value or another source.
func giveWay(old, w *Snapshot) (ops []op) {
	// An empty value shows only in the managed fields, which are decoded only if they are needed.
	applied := sync.OnceValue(func() *fieldpath.Set {
		fields := fieldpath.NewSet()
		for _, m := range w.ManagedFields {
			if m.Manager != FieldManager {
				fields = fields.Union(appliedFields(m))
			}
		}
		return fields
	})
	for _, c := range slices.Backward(w.containers) { // Going backwards keeps the indexes valid.
		if c.Image == "" && len(c.Env) > 0 &&
			slices.ContainsFunc(old.containers, func(o podContainer) bool { return o.Name == c.Name && o.Image != "" }) &&
			!slices.ContainsFunc(c.Env, func(e corev1.EnvVar) bool { return !isInjected(w.Name, e) }) &&
			c.Command == nil && c.Args == nil && c.Ports == nil && c.EnvFrom == nil && c.VolumeMounts == nil {
			ops = append(ops, op{Op: "remove", Path: c.pointer()})
			continue
		}
		for i, e := range c.Env {
			switch from := e.ValueFrom; {
			case !isInjected(w.Name, e):
			case from.ConfigMapKeyRef != nil, from.FieldRef != nil, from.ResourceFieldRef != nil, from.FileKeyRef != nil:
				ops = append(ops, op{Op: "remove", Path: c.pointer("env", i, "valueFrom", "secretKeyRef")})
			case e.Value != "", applied().Has(c.managed("env", byName(e.Name), "value")):
				ops = append(ops, op{Op: "remove", Path: c.pointer("env", i, "valueFrom")})
			}
		}
	}
	return ops
}

// invalidStrategy reports whether Kubernetes rejects the value of the pause field. A hold would hide the mistake.
func invalidStrategy(w *Snapshot) bool {
	if d, ok := w.object.(*appsv1.DaemonSet); ok {
		return w.pause == notPaused && d.Spec.UpdateStrategy.Type != appsv1.RollingUpdateDaemonSetStrategyType
	}
	return w.parallelism() < 0 || w.rollingUpdate != nil && ptr.Deref(w.rollingUpdate.Partition, 0) < 0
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
