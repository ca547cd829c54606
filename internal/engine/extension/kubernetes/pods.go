package kubernetes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	watchtools "k8s.io/client-go/tools/watch"

	"github.com/radial-project/radial/internal/core"
)

const (
	// podWatchDelay avoids a second watch for workloads that become ready immediately.
	podWatchDelay = 250 * time.Millisecond
	// maxPodProblems limits the problems that one wait tracks and reports.
	maxPodProblems = 20
	// maxPodMessage is the longest message that is quoted, in bytes. A longer one is
	// left out, not cut, because a part of a secret would escape redaction.
	maxPodMessage = 2048
)

var podResource = schema.GroupVersionResource{Version: "v1", Resource: "pods"}

// podProblems collects the reasons why a workload's pods are not running.
type podProblems struct {
	workload *unstructured.Unstructured
	byPod    map[string]string
	reported map[string]bool
}

// watchPods reports why a workload's pods are not running, which its own status does not show. The returned
// function stops the watch and returns a current problem, or "" if there is none or reading pods is forbidden.
func (t *Target) watchPods(ctx context.Context, workload *unstructured.Unstructured, report func(string)) (stop func() string) {
	options, ok := podSelector(workload)
	if !ok {
		return func() string { return "" }
	}
	p := podProblems{workload: workload, byPod: map[string]string{}, reported: map[string]bool{}}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		backoff := core.Backoff{Initial: podWatchDelay, Max: 10 * time.Second}
		for attempt := 0; core.Pause(ctx, backoff.Delay(attempt)) == nil; attempt++ {
			w, err := t.c.dynamic.Resource(podResource).Namespace(workload.GetNamespace()).Watch(ctx, options)
			if apierrors.IsForbidden(err) {
				return
			}
			if err != nil {
				continue
			}
			clear(p.byPod) // A new watch begins with all existing pods.
			// The condition is never met, so this returns when the watch breaks or ctx is done.
			_, _ = watchtools.UntilWithoutRetry(ctx, w, func(event watch.Event) (bool, error) {
				p.observe(event, report)
				return false, nil
			})
		}
	})
	return func() string {
		cancel()
		wg.Wait()
		if len(p.byPod) == 0 {
			return ""
		}
		return slices.Min(slices.Collect(maps.Values(p.byPod)))
	}
}

func (p *podProblems) observe(event watch.Event, report func(string)) {
	pod, ok := event.Object.(*unstructured.Unstructured)
	if !ok || !BelongsTo(pod, p.workload) {
		return
	}
	delete(p.byPod, pod.GetName())
	reason, message := podProblem(pod.Object)
	if reason == "" || event.Type == watch.Deleted || pod.GetDeletionTimestamp() != nil || len(p.byPod) >= maxPodProblems {
		return
	}
	text := fmt.Sprintf("pod %s: %s", pod.GetName(), reason)
	if message != "" && len(message) <= maxPodMessage {
		text += ": " + message
	}
	p.byPod[pod.GetName()] = text
	if !p.reported[reason] && len(p.reported) < maxPodProblems {
		p.reported[reason] = true
		report(text)
	}
}

// podSelector selects the pods of a workload. It returns false for other objects.
func podSelector(o *unstructured.Unstructured) (metav1.ListOptions, bool) {
	switch o.GroupVersionKind().GroupKind().String() {
	case "Pod":
		return metav1.ListOptions{FieldSelector: fields.OneTermEqualSelector("metadata.name", o.GetName()).String()}, true
	case "Deployment.apps", "StatefulSet.apps", "DaemonSet.apps", "ReplicaSet.apps", "Job.batch":
		var selector metav1.LabelSelector
		raw, found, _ := unstructured.NestedMap(o.Object, "spec", "selector")
		if found && runtime.DefaultUnstructuredConverter.FromUnstructured(raw, &selector) == nil {
			return metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(&selector)}, true
		}
	}
	return metav1.ListOptions{}, false
}

// BelongsTo reports whether the workload owns a pod. A selector can also match other workloads' pods, whose
// messages must not be shown.
func BelongsTo(pod, workload *unstructured.Unstructured) bool {
	owner := metav1.GetControllerOf(pod)
	switch {
	case pod.GetUID() == workload.GetUID():
		return true
	case owner == nil:
		return false
	case workload.GetKind() == "Deployment":
		return owner.Kind == "ReplicaSet" && owner.Name == workload.GetName()+"-"+pod.GetLabels()["pod-template-hash"]
	}
	return owner.UID == workload.GetUID()
}

// podProblem returns why a pod is not running, or "" if it is starting normally. Termination messages are never
// quoted, because they can contain program output.
func podProblem(pod map[string]any) (reason, message string) {
	for _, c := range append(objectsAt(pod, "status", "initContainerStatuses"), objectsAt(pod, "status", "containerStatuses")...) {
		name := core.StringAt(c, "name")
		if code, _, _ := unstructured.NestedInt64(c, "state", "terminated", "exitCode"); code != 0 {
			return fmt.Sprintf("container %s exited with code %d", name, code), core.StringAt(c, "state", "terminated", "reason")
		}
		waiting := core.StringAt(c, "state", "waiting", "reason")
		if waiting == "" || waiting == "ContainerCreating" || waiting == "PodInitializing" {
			continue
		}
		verb := "start"
		if strings.Contains(waiting, "Image") {
			verb = "pull its image"
		}
		return fmt.Sprintf("container %s cannot %s (%s)", name, verb, waiting), core.StringAt(c, "state", "waiting", "message")
	}
	for _, c := range objectsAt(pod, "status", "conditions") {
		if c["type"] == "PodScheduled" && c["status"] == "False" {
			return "it is not scheduled", core.StringAt(c, "message")
		}
	}
	return "", ""
}
