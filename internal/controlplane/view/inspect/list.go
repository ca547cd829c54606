package inspect

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/topology"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/ownership"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/task"
)

const (
	// maxObjects limits the objects of one request, and maxPods the pods that are read for one of them.
	maxObjects, maxPods = 500, 500
	// parallelReads limits the concurrent requests of one list, and maxSkipped its entries in Skipped.
	parallelReads, maxSkipped = 8, 10
)

// List returns the objects of an application or a resource, each followed by its pods. Like the topology, it shows their
// names and states to every reader of the resource.
func (s *Service) List(ctx context.Context, id core.ID) (arm.ObjectList, error) {
	list := arm.ObjectList{Objects: []arm.ClusterObject{}}
	all, err := s.objectsWithReaders(ctx, id)
	if err != nil {
		return list, err
	}
	if n := budget.Part(ctx, budget.Limits{Items: maxObjects}).Take(len(all)); n < len(all) {
		all, list.Skipped = all[:n], []string{fmt.Sprintf("all objects after the first %d", n)}
	}
	found, failures := make([][]arm.ClusterObject, len(all)), make([]error, len(all))
	guards, clusters := map[string]extension.Guard{}, map[string]func() (*kubernetes.Target, error){}
	var known entrances
	reads, ctx := task.WithLimit(ctx, parallelReads)
	for i, b := range all {
		name, key := b.Object.Plane.Name, b.Resource.Key()
		if clusters[name] == nil {
			clusters[name] = sync.OnceValues(func() (*kubernetes.Target, error) { return s.Connect(ctx, name) })
		}
		if guards[key] == nil {
			guards[key] = s.guardFor(ctx, b)
		}
		connect, guard := clusters[name], guards[key]
		reads.Go(func() error {
			found[i], failures[i] = describe(ctx, connect, guard, b, &known)
			return cmp.Or(ctx.Err(), budget.From(ctx).Charge(budget.SmallAnswer))
		})
	}
	if err := reads.Wait(); err != nil {
		return list, err
	}
	for i, objects := range found {
		if list.Objects = append(list.Objects, objects...); failures[i] != nil && len(list.Skipped) < maxSkipped {
			list.Skipped = append(list.Skipped, core.AsError(failures[i]).Message)
		}
	}
	list.Skipped = slices.Compact(list.Skipped)

	slices.Sort(known.unread)
	list.UnreadEndpoints = known.unread[:min(len(known.unread), maxSkipped)]
	return list, nil
}

// describe returns an object, if it exists, and its pods. It may return some of them together with an error.
func describe(
	ctx context.Context, connect func() (*kubernetes.Target, error), guard extension.Guard, b topology.OwnedObject, known *entrances,
) ([]arm.ClusterObject, error) {
	o := arm.ClusterObject{
		ID: b.Object.String(), Resource: b.Resource.String(), Cluster: b.Object.Plane.Name, Namespace: b.Namespace, Name: b.Object.Name(),
	}
	if b.IsSecret() {
		o.Kind, o.Denied = "Secret", errSecret.Message
		return []arm.ClusterObject{o}, nil
	}
	cluster, err := connect()
	if err != nil {
		return nil, err
	}
	live, err := readLive(ctx, cluster, b)
	if live == nil {
		return nil, err
	}
	o.Kind, o.UID = live.GetKind(), string(live.GetUID())
	if err := cluster.CheckRead(ctx, guard, b.Kind, b.Namespace, o.Name); err != nil {
		o.Denied = core.AsError(err).Message
	}
	addFacts(&o, live, func() []entrance { return known.around(ctx, cluster, guard, o) })
	if isPod(b.Object) {
		o.Pod = describePod(live, o.ID)
	}
	if o.Pod != nil || b.Namespace == "" || !ownership.MayHavePods(b.Kind.Group, b.Kind.Kind) {
		return []arm.ClusterObject{o}, nil
	}
	return withPods(ctx, cluster, o, live)
}

func withPods(ctx context.Context, cluster *kubernetes.Target, o arm.ClusterObject, live *unstructured.Unstructured) (
	[]arm.ClusterObject, error,
) {
	all, tracer := []arm.ClusterObject{o}, &ownership.Tracer{Cluster: cluster}
	pods, err := cluster.InspectAll(ctx, podKind, o.Namespace, metav1.ListOptions{LabelSelector: ownership.Selector(live), Limit: maxPods})
	if len(pods) >= maxPods {
		pods, err = pods[:maxPods], core.Errorf(core.CodeTooLarge, "the pods of %s %s after the first %d", o.Kind, o.Name, maxPods)
	}
	for i := range pods[:budget.From(ctx).Take(len(pods))] {
		if owner, err := tracer.Owner(ctx, &pods[i], []*unstructured.Unstructured{live}); err != nil {
			return all, err
		} else if owner >= 0 {
			pod := o
			pod.Endpoints, pod.Ports, pod.Variables = nil, nil, nil
			pod.Kind, pod.Name, pod.UID, pod.Pod = podKind.Kind, pods[i].GetName(), string(pods[i].GetUID()), describePod(&pods[i], o.ID)
			pod.ID = core.KubernetesID(o.Cluster, o.Namespace, "", pod.Kind, pod.Name).String()
			all = append(all, pod)
		}
	}
	return all, err
}

// describePod quotes no message of the pod, because a container can write some of them.
func describePod(live *unstructured.Unstructured, owner string) *arm.Pod {
	pod := decode[corev1.Pod](live)
	p := &arm.Pod{Workload: owner, Created: pod.CreationTimestamp.UTC(), Phase: string(pod.Status.Phase), Containers: []arm.PodContainer{}}
	if pod.DeletionTimestamp != nil {
		p.Phase = "Terminating"
	}
	p.Ready = slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
	problem := workload.ProblemOf(live)
	statuses := slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
	for i, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		container := arm.PodContainer{Name: c.Name, Init: i < len(pod.Spec.InitContainers), State: "Pending"}
		if j := slices.IndexFunc(statuses, func(s corev1.ContainerStatus) bool { return s.Name == c.Name }); j >= 0 {
			container.State, container.Restarts = stateOf(statuses[j].State), int(statuses[j].RestartCount)
		}
		if i == len(pod.Spec.InitContainers) || c.Name == pod.Annotations[workload.AnnotationDefaultContainer] {
			p.DefaultContainer = c.Name
		}
		p.Containers = append(p.Containers, container)
	}
	if problem != nil && problem.Failing {
		p.Problem, p.DefaultContainer = problem.String(), cmp.Or(problem.Container, p.DefaultContainer)
	}
	return p
}

func stateOf(s corev1.ContainerState) string {
	switch {
	case s.Running != nil:
		return "Running"
	case s.Terminated != nil:
		return cmp.Or(s.Terminated.Reason, "Terminated")
	case s.Waiting != nil:
		return cmp.Or(s.Waiting.Reason, "Waiting")
	}
	return "Pending"
}
