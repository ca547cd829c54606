package workload

import (
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Reasons of a [PodProblem]. It can also have any other reason for which a container or the scheduling of a pod waits.
const (
	ReasonCrashing      Reason = "CrashLoopBackOff"
	ReasonExited        Reason = "ContainerExited"
	ReasonOutOfMemory   Reason = "OOMKilled"
	ReasonUnschedulable Reason = "Unschedulable"
)

// PodProblem is why a pod does not run.
type PodProblem struct {
	Reason Reason
	// Failing means that the problem makes the pod's workload fail. That is not so for a pod that waits for a node,
	// nor for one that has ended, because an evicted pod remains after it was replaced.
	Failing bool
	// Detail is Kubernetes' message, which can contain a container's arguments. It is never a termination message.
	Detail string
	// Since is when a pod that is not scheduled began to wait.
	Since time.Time
	// Container is empty if the pod is not scheduled. The other fields describe it.
	Container, Image string
	Restarts         int64
	// ExitCode and ExitReason describe the end of the container's latest run.
	ExitCode   int64
	ExitReason Reason
}

// CannotPull reports whether the container's image cannot be pulled.
func (p *PodProblem) CannotPull() bool { return strings.Contains(string(p.Reason), "Image") }

// String describes the problem in a clause that quotes no message.
func (p *PodProblem) String() string {
	switch {
	case p.Container == "":
		return "it is not scheduled"
	case p.Reason == ReasonExited, p.Reason == ReasonOutOfMemory:
		return fmt.Sprintf("container %s exited with code %d", p.Container, p.ExitCode)
	case p.CannotPull():
		return fmt.Sprintf("container %s cannot pull its image (%s)", p.Container, p.Reason)
	}
	return fmt.Sprintf("container %s cannot start (%s)", p.Container, p.Reason)
}

// ProblemOf returns why a pod does not run, or nil if it runs, starts normally or is being deleted.
func ProblemOf(pod *unstructured.Unstructured) *PodProblem {
	o := fields(pod.Object)
	if o.at("metadata", "deletionTimestamp") != nil {
		return nil
	}
	for _, c := range append(o.objects("status", "initContainerStatuses"), o.objects("status", "containerStatuses")...) {
		if p := containerProblem(c); p != nil {
			phase := o.text("status", "phase")
			p.Container, p.Image, p.Restarts = c.text("name"), c.text("image"), c.number("restartCount")
			p.Failing = phase != "Failed" && phase != "Succeeded"
			return p
		}
	}
	if c := o.condition("PodScheduled", "False"); c != nil {
		since, _ := time.Parse(time.RFC3339, c.text("lastTransitionTime")) // The API server has validated it.
		return &PodProblem{Reason: Reason(c.text("reason")), Detail: c.text("message"), Since: since}
	}
	return nil
}

func containerProblem(c fields) *PodProblem {
	ended := func(state string) *PodProblem {
		return &PodProblem{ExitCode: c.number(state, "terminated", "exitCode"), ExitReason: Reason(c.text(state, "terminated", "reason"))}
	}
	if p := ended("state"); p.ExitCode != 0 || p.ExitReason == ReasonOutOfMemory {
		if p.Reason, p.Detail = ReasonExited, string(p.ExitReason); p.ExitReason == ReasonOutOfMemory {
			p.Reason = ReasonOutOfMemory
		}
		return p
	}
	waiting := c.text("state", "waiting", "reason")
	if waiting == "" || waiting == "ContainerCreating" || waiting == "PodInitializing" {
		return nil
	}
	p := ended("lastState")
	p.Reason, p.Detail = Reason(waiting), c.text("state", "waiting", "message")
	return p
}

// Owns reports whether a pod belongs to an object, or is that object. A selector can also match the pods of other
// workloads, whose messages must not be shown.
func Owns(o, pod *unstructured.Unstructured) bool {
	controller, k := metav1.GetControllerOfNoCopy(pod), KindNamed(o.GetKind())
	switch {
	case pod.GetUID() == o.GetUID():
		return true
	case controller == nil:
		return false
	case k != nil && k.podOwner != "":
		return controller.Kind == k.podOwner && controller.Name == o.GetName()+"-"+pod.GetLabels()["pod-template-hash"]
	}
	return controller.UID == o.GetUID()
}

// Behind returns the kind and the name of the workload on whose behalf an object controls pods, such as the
// Deployment of a ReplicaSet. For any other object, it returns its arguments.
func Behind(kind, name string) (string, string) {
	k := findKind(func(k *Kind) bool { return k.podOwner != "" && k.podOwner == kind })
	if i := strings.LastIndexByte(name, '-'); k != nil && i > 0 {
		return k.Name, name[:i]
	}
	return kind, name
}
