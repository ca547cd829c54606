package cause

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

const (
	reasonCrashing = "CrashLoopBackOff"
	reasonExited   = "ContainerExited"
	reasonProbe    = "ProbeFailed"
	reasonNotReady = "PodNotReady"
	reasonStarting = "PodStarting"
	// examinedPods is the number of a workload's pods whose claims and events are read.
	examinedPods = 3
)

// PodProblem returns why a pod cannot be scheduled or a container cannot start, or nil. It does not report a pod that
// has been unschedulable since a time that isRecent accepts. It quotes the reasons that Kubernetes gives but not its
// messages, which can contain a container's arguments and output.
func PodProblem(pod *corev1.Pod, isRecent func(time.Time) bool) *Problem {
	p, _ := podProblem(pod, isRecent)
	return p
}

// podProblem also returns the container that has the problem, if there is one.
func podProblem(pod *corev1.Pod, isRecent func(time.Time) bool) (*Problem, *corev1.ContainerStatus) {
	if pod.DeletionTimestamp != nil {
		return nil, nil
	}
	object := podObject(pod)
	for _, c := range pod.Status.Conditions {
		if c.Reason == corev1.PodReasonUnschedulable && !isRecent(c.LastTransitionTime.Time) {
			return &Problem{c.Reason, "pod " + pod.Name + " cannot be scheduled", object.readEvents()}, nil
		}
	}
	for _, c := range containers(pod) {
		container := "container " + c.Name + " of pod " + pod.Name
		switch reason := ptr.Deref(c.State.Waiting, corev1.ContainerStateWaiting{}).Reason; reason {
		case "", "ContainerCreating", "PodInitializing":
		case reasonCrashing:
			return &Problem{reason, container + " keeps crashing", readLog(pod, c.Name) + " --previous"}, &c
		case "ErrImagePull", "ImagePullBackOff", "InvalidImageName":
			return &Problem{reason, container + " cannot pull its image",
				"check the image name and the pull secrets: " + object.Kubectl("describe")}, &c
		default:
			return &Problem{reason, container + " cannot start: " + reason, object.readEvents()}, &c
		}
	}
	return nil, nil
}

func podObject(pod *corev1.Pod) Object {
	return Object{Kind: "Pod", Namespace: pod.Namespace, Name: pod.Name}
}

func containers(pod *corev1.Pod) []corev1.ContainerStatus {
	return slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
}

func readLog(pod *corev1.Pod, container string) string {
	return "read its log: " + podObject(pod).Kubectl("logs") + " -c " + container
}

func never(time.Time) bool { return false }

// worstPod returns the state of the pod that best explains why a workload is not ready, or nil if all pods are ready.
func (q *inquiry) worstPod(ctx context.Context, o *object, w *Workload) *link {
	type candidate struct {
		*object
		rank int
	}
	var candidates []candidate
	for _, item := range q.list(ctx, o, "", "Pod", metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(w.Selector)}) {
		pod, err := decode[corev1.Pod](item)
		if err != nil || !kubernetes.BelongsTo(item.Unstructured, o.Unstructured) || pod.DeletionTimestamp != nil || isPodReady(pod) {
			continue
		}
		rank := 1
		if PodProblem(pod, never) != nil {
			rank = 0
		} else if pod.Status.Phase == corev1.PodFailed && w.Object.Kind != "Job" {
			rank = 2 // Such a pod may have been replaced long ago.
		}
		candidates = append(candidates, candidate{item, rank})
	}
	slices.SortFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), b.GetCreationTimestamp().Compare(a.GetCreationTimestamp().Time),
			cmp.Compare(a.GetName(), b.GetName()))
	})
	links := each(candidates[:min(len(candidates), examinedPods)], func(c candidate) *link { return q.examinePod(ctx, c.object) })
	for i, l := range links {
		if l.failing() && l.root().Reason != reasonStarting && candidates[i].rank < 2 {
			return l
		}
	}
	return firstFailing(links...)
}

func isPodReady(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || podCondition(pod, corev1.PodReady).Status == corev1.ConditionTrue
}

func podCondition(pod *corev1.Pod, t corev1.PodConditionType) corev1.PodCondition {
	if i := slices.IndexFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == t }); i >= 0 {
		return pod.Status.Conditions[i]
	}
	return corev1.PodCondition{}
}

func (q *inquiry) examinePod(ctx context.Context, o *object) *link {
	l := q.linkTo(o.id)
	l.Kind, l.object = o.GetKind(), o
	pod, err := decode[corev1.Pod](o)
	switch {
	case err != nil:
		return q.unknown(l, err)
	case isPodReady(pod):
		return l.isReady("its phase is " + string(pod.Status.Phase))
	case pod.Status.Phase == corev1.PodFailed && pod.Status.Reason != "":
		return l.fails(pod.Status.Reason, cmp.Or(quote(pod.Status.Reason, pod.Status.Message), "its node has stopped it"),
			"check its resource requests and its node: "+podObject(pod).Kubectl("describe"))
	}
	p, container := podProblem(pod, never)
	if container != nil {
		return q.waitingContainer(ctx, l, pod, *p, container)
	}
	if p != nil {
		return q.unschedulable(ctx, l, pod)
	}
	for _, c := range containers(pod) {
		if end := c.State.Terminated; end != nil && end.Reason == "OOMKilled" {
			return outOfMemory(l, c.Name)
		} else if end != nil && end.ExitCode != 0 {
			return l.fails(reasonExited, fmt.Sprintf("container %s exited with code %d", c.Name, end.ExitCode), readLog(pod, c.Name))
		}
	}
	return q.unreadyPod(ctx, l, pod)
}

func outOfMemory(l link, container string) *link {
	return l.fails("OOMKilled", "container "+container+" was killed because it ran out of memory",
		"raise resources.limits.memory of container "+container+", or reduce its use of memory")
}

// waitingContainer adds the details to the problem of a container that does not run.
func (q *inquiry) waitingContainer(ctx context.Context, l link, pod *corev1.Pod, p Problem, c *corev1.ContainerStatus) *link {
	message := strings.Replace(p.Message, " of pod "+pod.Name, "", 1)
	last := ptr.Deref(c.LastTerminationState.Terminated, corev1.ContainerStateTerminated{})
	switch detail := quote(p.Reason, c.State.Waiting.Message); {
	case p.Reason == reasonCrashing && last.Reason == "OOMKilled":
		return outOfMemory(l, c.Name)
	case p.Reason == reasonCrashing && last.Reason == "StartError":
		return l.fails(last.Reason, "the command of container "+c.Name+" cannot be run",
			"check the container's command against its image: "+podObject(pod).Kubectl("describe"))
	case p.Reason == reasonCrashing:
		message += fmt.Sprintf(" (exit code %d, %d restarts)", last.ExitCode, c.RestartCount)
		if e := q.latestEvent(ctx, l.object, "Killing"); e != nil && strings.Contains(e.Message, "probe") {
			return l.because(p.Reason, message, failedProbe(l.object, pod, e.Message))
		}
	case strings.Contains(p.Reason, "Image"):
		message += " " + c.Image
	case detail != "":
		message, p.NextStep = "container "+c.Name+" cannot start: "+detail, "provide what the message names, or correct the pod template"
	}
	return l.fails(p.Reason, message, p.NextStep)
}

func failedProbe(o *object, pod *corev1.Pod, message string) *link {
	return eventLink(o).fails(reasonProbe, cmp.Or(message, "a probe fails"),
		"check the probe's port, path and delay, and read the log: "+podObject(pod).Kubectl("logs"))
}

// unschedulable leads to a claim that is not bound, if the pod has one.
func (q *inquiry) unschedulable(ctx context.Context, l link, pod *corev1.Pod) *link {
	reason, message := corev1.PodReasonUnschedulable, "it cannot be scheduled"
	claims := each(pod.Spec.Volumes, func(v corev1.Volume) *link {
		if v.PersistentVolumeClaim == nil {
			return nil
		}
		return q.examine(ctx, nil, l.object.sibling("", "PersistentVolumeClaim", v.PersistentVolumeClaim.ClaimName))
	})
	if claim := firstFailing(claims...); claim != nil {
		return l.because(reason, message, claim)
	}
	detail, next := quote("FailedScheduling", podCondition(pod, corev1.PodScheduled).Message), podObject(pod).readEvents()
	switch {
	case strings.Contains(detail, "Insufficient"):
		next = "lower the pod's resource requests, or add capacity to the cluster"
	case strings.Contains(detail, "affinity") || strings.Contains(detail, "taint"):
		next = "correct the pod's node selector, affinity or tolerations, or add a node that matches them"
	}
	return l.fails(reason, strings.TrimSuffix(message+": "+detail, ": "), next)
}

// unreadyPod explains a pod whose containers report no problem, by its gates and its events.
func (q *inquiry) unreadyPod(ctx context.Context, l link, pod *corev1.Pod) *link {
	describe := podObject(pod).readEvents()
	if gates := pod.Spec.SchedulingGates; len(gates) > 0 {
		return l.fails(corev1.PodReasonSchedulingGated, "it waits for the scheduling gate "+gates[0].Name,
			"check the controller that removes this gate")
	}
	if pod.Status.Phase != corev1.PodRunning {
		e := q.latestEvent(ctx, l.object, "FailedMount", "FailedAttachVolume", "FailedCreatePodSandBox", "Pulling", "Started")
		if e == nil || e.Type != corev1.EventTypeWarning {
			return l.fails(reasonStarting, "it has been starting for "+age(pod.CreationTimestamp.Time).String(), "wait; if this lasts, "+describe)
		}
		if e.Message != "" {
			describe = "provide what the message names, or correct the pod template"
		}
		return l.because(reasonStarting, "it cannot start", eventLink(l.object).fails(e.Reason,
			cmp.Or(e.Message, "the node cannot prepare the pod's volumes or network"), describe))
	}
	for _, c := range pod.Status.ContainerStatuses {
		if c.Ready {
			continue
		}
		message := "container " + c.Name + " runs but is not ready"
		if e := q.latestEvent(ctx, l.object, "Unhealthy"); e != nil {
			return l.because(reasonNotReady, message, failedProbe(l.object, pod, e.Message))
		}
		return l.fails(reasonNotReady, message, readLog(pod, c.Name))
	}
	for _, gate := range pod.Spec.ReadinessGates {
		if podCondition(pod, gate.ConditionType).Status != corev1.ConditionTrue {
			return l.fails("ReadinessGated", "it waits for the readiness gate "+string(gate.ConditionType),
				"check the controller that sets this condition")
		}
	}
	return l.fails("NodeNotReady", "its containers were ready, but node "+pod.Spec.NodeName+" no longer reports on them",
		"check the node: kubectl describe node/"+pod.Spec.NodeName)
}
