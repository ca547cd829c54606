package inspect

// This file reads the revisions of workloads: those of a Deployment from its ReplicaSets, and the others from ControllerRevisions.

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/topology"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/ownership"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/task"
)

const (
	// maxWorkloads limits the workloads of one request. maxStored and maxRevisions apply to each of them.
	maxWorkloads = 100
	maxStored    = 200
	maxRevisions = 20

	// Kubernetes gives a ReplicaSet its latest revision and, after a rollback to it, its earlier ones in ascending order.
	annotationRevision = "deployment.kubernetes.io/revision"
	annotationEarlier  = "deployment.kubernetes.io/revision-history"
)

// storedTemplate is one revision of a workload. A rollback has no time, and restores is then the earlier number, if that is recorded.
type storedTemplate struct {
	number, restores int
	created          time.Time
	template         *corev1.PodTemplateSpec
}

// Revisions returns the latest revisions of an adopted workload, or of those in an application. Every reader of a resource sees their
// images. The names of variables are a part of the workload's settings, so only those see them who may read its YAML.
func (s *Service) Revisions(ctx context.Context, id core.ID) (arm.RevisionList, error) {
	list := arm.RevisionList{Revisions: []arm.Revision{}}
	all, err := s.objectsWithReaders(ctx, id)
	if err != nil {
		return list, err
	}
	all = slices.DeleteFunc(all, func(b topology.OwnedObject) bool {
		return !b.IsOwner() || !workload.HasRevisions(b.Kind.Kind)
	})
	if len(all) > maxWorkloads {
		all, list.Skipped = all[:maxWorkloads], []string{fmt.Sprintf("the revisions of all workloads after the first %d", maxWorkloads)}
	}

	found, failures := make([][]arm.Revision, len(all)), make([]error, len(all))
	reads, ctx := task.WithLimit(ctx, parallelReads)
	for i, b := range all {
		reads.Go(func() error {
			found[i], failures[i] = s.readRevisions(ctx, b)
			return cmp.Or(ctx.Err(), budget.From(ctx).Charge(budget.SmallAnswer))
		})
	}
	if err := reads.Wait(); err != nil {
		return list, err
	}

	for i, b := range all {
		list.Revisions = append(list.Revisions, found[i]...)
		if failures[i] != nil && len(list.Skipped) < maxSkipped {
			list.Skipped = append(list.Skipped,
				fmt.Sprintf("the revisions of %s %s/%s: %s", b.Kind.Kind, b.Namespace, b.Object.Name(), core.AsError(failures[i]).Message))
		}
	}
	return list, nil
}

func (s *Service) readRevisions(ctx context.Context, b topology.OwnedObject) ([]arm.Revision, error) {
	cluster, err := s.Connect(ctx, b.Object.Plane.Name)
	if err != nil {
		return nil, err
	}
	live, err := readLive(ctx, cluster, b)
	if live == nil {
		return nil, err
	}

	kind, read := "ControllerRevision", fromControllerRevisions
	if b.Kind.Kind == workload.Deployment.Name {
		kind, read = "ReplicaSet", fromReplicaSets
	}
	options := metav1.ListOptions{LabelSelector: ownership.Selector(live), Limit: maxStored + 1}
	listed, err := cluster.InspectAll(ctx, schema.GroupKind{Group: "apps", Kind: kind}, b.Namespace, options)
	if err != nil {
		return nil, err
	}
	if len(listed) > maxStored { // The page is ordered by name, so it may lack any revision.
		return nil, core.Errorf(core.CodeTooLarge, "it has more than %d %ss: lower its revisionHistoryLimit", maxStored, kind)
	}
	listed = slices.DeleteFunc(listed, func(u unstructured.Unstructured) bool { return !metav1.IsControlledBy(&u, live) })

	mayInspect := cluster.CheckRead(ctx, s.guardFor(ctx, b), b.Kind, b.Namespace, live.GetName()) == nil
	revisions := revisionsOf(live.GetName(), read(listed))
	for i := range revisions {
		r := &revisions[i]
		r.Resource, r.Owner = b.Resource.String(), b.Kind.Kind+" "+b.Namespace+"/"+live.GetName()
		if !mayInspect {
			r.OmittedVariables += len(r.Variables)
			r.Variables = nil
		}
	}
	return revisions, nil
}

// revisionsOf compares each of the latest revisions of a workload with the one before it, in descending order.
func revisionsOf(name string, all []storedTemplate) (revisions []arm.Revision) {
	slices.SortFunc(all, func(a, b storedTemplate) int { return cmp.Compare(b.number, a.number) })
	for i := range min(len(all)-1, maxRevisions) {
		after, before := all[i], all[i+1]
		r := compareTemplates(name, before.template, after.template)
		r.Number, r.Previous = after.number, before.number
		r.Restores, r.Created = after.restores, after.created
		revisions = append(revisions, r)
	}
	return revisions
}

func fromReplicaSets(objects []unstructured.Unstructured) (all []storedTemplate) {
	for i := range objects {
		set := decode[appsv1.ReplicaSet](&objects[i])
		next := storedTemplate{created: set.CreationTimestamp.UTC(), template: &set.Spec.Template}
		for _, number := range numbersOf(set) {
			next.number = number
			all = append(all, next)
			next.restores, next.created = number, time.Time{}
		}
	}
	return all
}

// controllerRevision is one of a StatefulSet or a DaemonSet, whose data is a patch with the pod template.
type controllerRevision struct {
	Revision int `json:"revision"`
	Data     struct {
		Spec struct {
			Template corev1.PodTemplateSpec `json:"template"`
		} `json:"spec"`
	} `json:"data"`
}

// fromControllerRevisions recognizes a rollback by its age, because Kubernetes only gives the earlier object the next number.
func fromControllerRevisions(objects []unstructured.Unstructured) (all []storedTemplate) {
	for i := range objects {
		r := decode[controllerRevision](&objects[i])
		all = append(all, storedTemplate{number: r.Revision, created: objects[i].GetCreationTimestamp().UTC(), template: &r.Data.Spec.Template})
	}
	slices.SortFunc(all, func(a, b storedTemplate) int { return cmp.Compare(a.number, b.number) })

	var newest time.Time
	for i := range all {
		if all[i].created.Before(newest) {
			all[i].created = time.Time{}
		} else {
			newest = all[i].created
		}
	}
	return all
}

// numbersOf returns the latest revisions that a ReplicaSet has had, in ascending order.
func numbersOf(set *appsv1.ReplicaSet) (numbers []int) {
	texts := strings.Split(set.Annotations[annotationEarlier]+","+set.Annotations[annotationRevision], ",")
	for _, text := range texts[max(len(texts)-maxRevisions-2, 0):] {
		if number, _ := strconv.Atoi(text); number > 0 { // Anything else is no revision.
			numbers = append(numbers, number)
		}
	}
	return numbers
}
