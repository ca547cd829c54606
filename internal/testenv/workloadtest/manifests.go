package workloadtest

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/core/workload"
)

// Annotations.
const (
	enabled   = "radapp.io/enabled: 'true'"
	held      = "radapp.io/held: 'true'"
	connected = "radapp.io/connection-db: db"
)

// Update strategies.
const (
	onDelete   = "updateStrategy: {type: OnDelete}"
	partition1 = "updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 1}}"
)

// replicas returns the current status of a Deployment or a StatefulSet.
func replicas(existing, updated, available int) string {
	return fmt.Sprintf("observedGeneration: 2, replicas: %d, updatedReplicas: %d, availableReplicas: %d", existing, updated, available)
}

// nodes returns the current status of a DaemonSet.
func nodes(wanted, updated, available int) string {
	return fmt.Sprintf("observedGeneration: 2, desiredNumberScheduled: %d, updatedNumberScheduled: %d, numberAvailable: %d",
		wanted, updated, available)
}

// earlier turns a current status into that of an earlier spec.
func earlier(status string) string {
	return strings.Replace(status, "observedGeneration: 2", "observedGeneration: 1", 1)
}

func condition(conditionType, status, reason, message string) string {
	return fmt.Sprintf("conditions: [{type: %s, status: '%s', reason: '%s', message: %q, lastTransitionTime: '%s'}]",
		conditionType, status, reason, message, longAgo)
}

func controlledBy(kind, name string) string {
	return fmt.Sprintf("ownerReferences: [{apiVersion: %[3]s, kind: %[1]s, name: %[2]s, uid: %[1]s/%[2]s, controller: true}]",
		kind, name, cmp.Or(workload.OwnerAPIVersion(kind), "apps/v1"))
}

// podOf returns the pod web-1 of the workload of a kind. The pod of a CronJob belongs to the Job nightly.
func podOf(k *workload.Kind, spec, status string) string {
	owner := controlledBy(k.Name, "web")
	switch {
	case k == workload.Deployment:
		owner = controlledBy("ReplicaSet", "web-abc")
	case !k.HasPods():
		owner = controlledBy("Job", "nightly")
	}
	return fmt.Sprintf("{apiVersion: v1, kind: Pod, metadata: {name: web-1, labels: {app: web, pod-template-hash: abc}, %s}, "+
		"spec: {%s}, status: {%s}}", owner, spec, status)
}

// pod returns the pod of a Deployment on a node.
func pod(status string) string { return podOf(workload.Deployment, "nodeName: node", status) }

// job returns a Job of the CronJob that was created in a year.
func job(name string, year int, status string) string {
	return fmt.Sprintf("{apiVersion: batch/v1, kind: Job, metadata: {name: %s, creationTimestamp: '%d-01-01T00:00:00Z', %s}, "+
		"spec: {selector: {matchLabels: {app: web}}}, status: {%s}}", name, year, controlledBy("CronJob", "web"), status)
}

// waiting returns the status of a pod whose container has never run.
func waiting(reason, message string) string {
	return fmt.Sprintf("phase: Pending, containerStatuses: [{name: main, image: 'app:1', state: {waiting: {reason: %s, message: %q}}}]",
		reason, message)
}

// crashing returns the status of a pod whose container keeps ending for a reason.
func crashing(reason string) string {
	return fmt.Sprintf("phase: Running, containerStatuses: [{name: main, restartCount: 4, lastState: {terminated: "+
		"{reason: %s, exitCode: 1, message: %[2]s}}, state: {waiting: {reason: CrashLoopBackOff, message: %[2]s}}}]", reason, Canary)
}

// exited returns the status of a pod in which a container of a list has ended with an error.
func exited(phase, list, container string) string {
	return fmt.Sprintf("phase: %s, %s: [{name: %s, state: {terminated: {reason: Error, exitCode: 3, message: %s}}}]",
		phase, list, container, Canary)
}

// running returns the status of a pod whose container runs, but which is not ready.
func running(containerReady bool) string {
	return fmt.Sprintf("phase: Running, containerStatuses: [{name: main, ready: %t, state: {running: {}}}]", containerReady)
}

// unscheduled returns the pod of a Deployment that the scheduler has not placed.
func unscheduled(spec, reason, message string) string {
	return podOf(workload.Deployment, spec, "phase: Pending, "+condition("PodScheduled", "False", reason, message))
}

// event returns a warning about the object with a uid.
func event(uid, reason, message string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: Event, metadata: {name: %s}, involvedObject: {uid: %s}, type: Warning, reason: %s, "+
		"message: %q}", strings.ToLower(reason), uid, reason, message)
}

// recipe returns a Recipe that is ready, or not ready for a reason.
func recipe(metadata, reason string) string {
	ready := condition("Ready", "False", reason, RecipeMessage)
	if reason == "" {
		ready = condition("Ready", "True", "Ready", "it is provisioned")
	}
	return fmt.Sprintf("{apiVersion: radapp.io/v1alpha3, kind: Recipe, metadata: {generation: 1, %s}, spec: {type: A.B/c}, "+
		"status: {observedGeneration: 1, %s}}", metadata, ready)
}
