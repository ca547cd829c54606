package diagnose

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core/workload"
)

const (
	reasonProbe    = "ProbeFailed"
	reasonNotReady = "PodNotReady"
	reasonStarting = "PodStarting"
	// examinedPods is the number of a workload's pods whose claims and events are read.
	examinedPods = 3
)

func podObject(pod *corev1.Pod) Object {
	return Object{Kind: "Pod", Namespace: pod.Namespace, Name: pod.Name}
}

func readLog(pod *corev1.Pod, container string, flags ...string) advice {
	words := append([]string{podObject(pod).Kubectl("logs"), "-c", container}, flags...)
	return suggest("read its log: ", strings.Join(words, " "))
}

// podsOf lists the pods that a workload owns.
func (q *inquiry) podsOf(ctx context.Context, o *object) []*object {
	selector, ok := workload.PodSelector(o.Unstructured)
	if !ok {
		return nil
	}
	return slices.DeleteFunc(q.list(ctx, o, "", "Pod", metav1.ListOptions{LabelSelector: selector}), func(pod *object) bool {
		return !workload.Owns(o.Unstructured, pod.Unstructured)
	})
}

// worstPod returns the state of the pod that best explains why a workload is not ready, or nil if all pods are ready.
func (q *inquiry) worstPod(ctx context.Context, w *workload.Workload, pods []*object) *link {
	type candidate struct {
		*object
		rank int
	}
	var candidates []candidate
	for _, item := range pods {
		pod, err := decode[corev1.Pod](item)
		if err != nil || pod.DeletionTimestamp != nil || isPodReady(pod) {
			continue
		}
		rank := 1
		if p := workload.ProblemOf(item.Unstructured); p != nil && (p.Failing || p.Reason == workload.ReasonUnschedulable) {
			rank = 0
		} else if pod.Status.Phase == corev1.PodFailed && w.Kind.Runs != workload.ToCompletion {
			rank = 2 // Such a pod may have been replaced long ago.
		}
		candidates = append(candidates, candidate{item, rank})
	}
	slices.SortFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), b.GetCreationTimestamp().Compare(a.GetCreationTimestamp().Time),
			cmp.Compare(a.GetName(), b.GetName()))
	})
	links := each(q, candidates[:min(len(candidates), examinedPods)], func(c candidate) *link { return q.examinePod(ctx, c.object) })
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
		return l.failsWith(pod.Status.Reason, cmp.Or(quote(pod.Status.Reason, pod.Status.Message), "its node has stopped it"),
			suggest("check its resource requests and its node: ", podObject(pod).Kubectl("describe")))
	}
	switch p := workload.ProblemOf(o.Unstructured); {
	case p == nil:
	case p.Container != "":
		return q.examineContainer(ctx, l, pod, p)
	case p.Reason == workload.ReasonUnschedulable:
		l.unscheduled = p.Since
		return q.unschedulable(ctx, l, pod, p)
	}
	return q.unreadyPod(ctx, l, pod)
}

// examineContainer adds the details and the next step to the problem of a container that does not run.
func (q *inquiry) examineContainer(ctx context.Context, l link, pod *corev1.Pod, p *workload.PodProblem) *link {
	reason, container := string(p.Reason), "container "+p.Container
	crashing := p.Reason == workload.ReasonCrashing
	switch detail := quote(reason, p.Detail); {
	case p.Reason == workload.ReasonOutOfMemory, crashing && p.ExitReason == workload.ReasonOutOfMemory:
		return l.fails(string(workload.ReasonOutOfMemory), container+" was killed because it ran out of memory",
			"raise resources.limits.memory of "+container+", or reduce its use of memory")
	case p.Reason == workload.ReasonExited:
		return l.failsWith(reason, p.String(), readLog(pod, p.Container))
	case crashing && p.ExitReason == "StartError":
		return l.failsWith(string(p.ExitReason), "the command of "+container+" cannot be run",
			suggest("check the container's command against its image: ", podObject(pod).Kubectl("describe")))
	case crashing:
		message := fmt.Sprintf("%s keeps crashing (exit code %d, %d restarts)", container, p.ExitCode, p.Restarts)
		if e := q.latestEvent(ctx, l.object, "Killing"); e != nil && strings.Contains(e.Message, "probe") {
			return l.because(reason, message, failedProbe(l.object, pod, e.Message))
		}
		return l.failsWith(reason, message, readLog(pod, p.Container, "--previous"))
	case p.CannotPull():
		return l.failsWith(reason, container+" cannot pull its image "+p.Image,
			suggest("check the image name and the pull secrets: ", podObject(pod).Kubectl("describe")))
	case detail != "":
		if writer := q.awaitedSecret(ctx, l.object, p.Detail); writer != nil {
			return l.because(reason, container+" cannot start: "+detail, writer)
		}
		return l.fails(reason, container+" cannot start: "+detail, "provide what the message names, or correct the pod template")
	}
	return l.failsWith(reason, container+" cannot start: "+reason, podObject(pod).readEvents())
}

func failedProbe(o *object, pod *corev1.Pod, message string) *link {
	return eventLink(o).failsWith(reasonProbe, cmp.Or(message, "a probe fails"),
		suggest("check the probe's port, path and delay, and read the log: ", podObject(pod).Kubectl("logs")))
}

// unschedulable leads to a claim that is not bound, if the pod has one.
func (q *inquiry) unschedulable(ctx context.Context, l link, pod *corev1.Pod, p *workload.PodProblem) *link {
	reason, message := string(p.Reason), "it cannot be scheduled"
	claims := each(q, pod.Spec.Volumes, func(v corev1.Volume) *link {
		if v.PersistentVolumeClaim == nil {
			return nil
		}
		return q.examine(ctx, nil, l.object.sibling("", "PersistentVolumeClaim", v.PersistentVolumeClaim.ClaimName))
	})
	if claim := firstFailing(claims...); claim != nil {
		return l.because(reason, message, claim)
	}
	detail, next := quote("FailedScheduling", p.Detail), podObject(pod).readEvents()
	switch {
	case strings.Contains(detail, "Insufficient"):
		next = advice{text: "lower the pod's resource requests, or add capacity to the cluster"}
	case strings.Contains(detail, "affinity") || strings.Contains(detail, "taint"):
		next = advice{text: "correct the pod's node selector, affinity or tolerations, or add a node that matches them"}
	}
	return l.failsWith(reason, strings.TrimSuffix(message+": "+detail, ": "), next)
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
			return l.failsWith(reasonStarting, "it has been starting for "+age(pod.CreationTimestamp.Time).String(),
				describe.after("wait; if this lasts, "))
		}
		if name, ok := q.createdConfigMap(ctx, l.object, e.Message); ok {
			return l.fails(reasonStarting, "it has waited for ConfigMap "+name+", which exists now", "wait; the node tries again within two minutes")
		}
		if writer := q.awaitedSecret(ctx, l.object, e.Message); writer != nil {
			return l.because(reasonStarting, "it cannot start: "+e.Message, writer)
		}
		if e.Message != "" {
			describe = advice{text: "provide what the message names, or correct the pod template"}
		}
		return l.because(reasonStarting, "it cannot start", eventLink(l.object).failsWith(e.Reason,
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
		return l.failsWith(reasonNotReady, message, readLog(pod, c.Name))
	}
	for _, gate := range pod.Spec.ReadinessGates {
		if podCondition(pod, gate.ConditionType).Status != corev1.ConditionTrue {
			return l.fails("ReadinessGated", "it waits for the readiness gate "+string(gate.ConditionType),
				"check the controller that sets this condition")
		}
	}
	return l.failsWith("NodeNotReady", "its containers were ready, but node "+pod.Spec.NodeName+" no longer reports on them",
		suggest("check the node: ", "kubectl describe node/"+pod.Spec.NodeName))
}

// createdConfigMap returns the ConfigMap that a pod's event calls missing, and whether it has been created since.
func (q *inquiry) createdConfigMap(ctx context.Context, pod *object, message string) (name string, exists bool) {
	if _, err := fmt.Sscanf(message, "configmap %q not found", &name); err != nil {
		return "", false
	}
	_, err := q.get(ctx, pod.sibling("", "ConfigMap", name))
	return name, err == nil
}
