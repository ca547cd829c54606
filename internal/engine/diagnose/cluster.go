package diagnose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/extension"
)

// maxListed limits the items of a list, such as the pods of a workload.
const maxListed = 1000

// object is a Kubernetes object and the id with which it was read.
type object struct {
	*unstructured.Unstructured
	id core.ID
}

// sibling returns the id of an object in the same cluster and namespace.
func (o *object) sibling(group, kind, name string) core.ID {
	return core.KubernetesID(o.id.Plane.Name, o.GetNamespace(), group, kind, name)
}

// decode converts an object to its Go type.
func decode[T any](o *object) (*T, error) {
	typed := new(T)
	if runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, typed) != nil {
		return nil, fmt.Errorf("it does not have the fields of a %s", o.GetKind()) // The converter's error may quote a value.
	}
	return typed, nil
}

func isObject(id core.ID) bool {
	return strings.EqualFold(id.Plane.Type, "kubernetes") && len(id.Types) == 1
}

func namespaceOf(id core.ID) string {
	if len(id.Scopes) == 0 {
		return ""
	}
	return id.Scopes[0].Name
}

func groupKind(id core.ID) schema.GroupKind {
	return schema.GroupKind{Group: id.APIGroup(), Kind: id.Types[0].Type}
}

func isForbidden(err error) bool {
	return apierrors.IsForbidden(err) || core.IsCode(err, core.CodeForbidden)
}

func isNotFound(err error) bool {
	return apierrors.IsNotFound(err) || core.IsCode(err, core.CodeNotFound) || errors.Is(err, extension.ErrNotServed)
}

// clusterName returns the name of an object's cluster, or "" for the cluster of Kubeconfig while its name is unknown.
func (q *inquiry) clusterName(id core.ID) string {
	q.mu.Lock()
	defer q.mu.Unlock()
	return cmp.Or(id.Plane.Name, q.kubeconfigCluster)
}

// key identifies a resource or an object. It does not change when the name of the cluster of Kubeconfig becomes known.
func (q *inquiry) key(id core.ID) string {
	if isObject(id) && q.inKubeconfig(id) {
		id.Plane.Name = ""
	}
	return id.Key()
}

func (q *inquiry) inKubeconfig(id core.ID) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.Kubeconfig != nil && (id.Plane.Name == "" || strings.EqualFold(id.Plane.Name, q.kubeconfigCluster))
}

// identifyKubeconfig learns the name of the cluster of Kubeconfig, if that cluster contains the owner of a resource.
func (q *inquiry) identifyKubeconfig(ctx context.Context, wanted arm.Owner) {
	id := workload.OwnerID(core.Owner(wanted))
	if id.Plane.Name = ""; q.Kubeconfig == nil || q.clusterName(id) != "" {
		return
	}
	if o, err := q.get(ctx, id); err == nil && string(o.GetUID()) == wanted.UID {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.kubeconfigCluster = wanted.Cluster
	}
}

var errOtherCluster = errors.New("it is not known to be in the selected cluster")

func (q *inquiry) target(ctx context.Context, id core.ID) (Cluster, error) {
	switch {
	case q.inKubeconfig(id):
		return q.Kubeconfig()
	case q.Cluster == nil:
		return nil, errOtherCluster
	}
	return read(ctx, q, "cluster "+id.Plane.Name, func(ctx context.Context) (Cluster, error) {
		return q.Cluster(ctx, id.Plane.Name)
	})
}

// get reads an object.
func (q *inquiry) get(ctx context.Context, id core.ID) (*object, error) {
	t, err := q.target(ctx, id)
	if err != nil {
		return nil, err
	}
	u, err := read(ctx, q, "get "+q.key(id), func(ctx context.Context) (*unstructured.Unstructured, error) {
		return t.Inspect(ctx, groupKind(id), namespaceOf(id), id.Name())
	})
	return &object{u, id}, err
}

// list reads objects of a kind in the namespace of near. If that fails, it records what it has skipped.
func (q *inquiry) list(ctx context.Context, near *object, group, kind string, options metav1.ListOptions) []*object {
	all, err := q.tryList(ctx, near, group, kind, options)
	what := fmt.Sprintf("the %ss of namespace %s: ", kind, near.GetNamespace())
	if isForbidden(err) {
		q.skip(what + "permission to list them is missing")
	} else if err != nil {
		q.skip(what + err.Error())
	}
	return all
}

func (q *inquiry) tryList(ctx context.Context, near *object, group, kind string, options metav1.ListOptions) (all []*object, _ error) {
	options.Limit = maxListed
	collection := near.sibling(group, kind, "")
	t, err := q.target(ctx, collection)
	var items []unstructured.Unstructured
	if err == nil {
		key := fmt.Sprint("list ", q.key(collection), " ", options.LabelSelector, " ", options.FieldSelector)
		items, err = read(ctx, q, key, func(ctx context.Context) ([]unstructured.Unstructured, error) {
			return t.InspectAll(ctx, groupKind(collection), near.GetNamespace(), options)
		})
	}
	for i := range items[:min(len(items), maxListed)] { // A cluster may ignore the limit.
		all = append(all, &object{&items[i], near.sibling(group, kind, items[i].GetName())})
	}
	return all, err
}

// delegate has another party explain an object that could not be read because of err.
func (q *inquiry) delegate(ctx context.Context, l link, id core.ID, err error) *link {
	if id.Plane.Name = q.clusterName(id); q.Delegate == nil || id.Plane.Name == "" {
		return q.unknown(l, err)
	}
	e, err := q.askDelegate(ctx, id)
	switch {
	case err != nil:
		return q.unknown(l, err)
	case len(e.Chain) == 0:
		return q.unknown(l, errors.New("the server's explanation is empty"))
	}
	for _, what := range e.Skipped {
		q.skip(what)
	}
	q.noteDelegated(id, e.Findings)
	q.noteWarnings(e.Warnings)
	q.noteBackups(e.Backups...)
	first := &link{Cause: e.Chain[0], ready: e.Ready, operation: e.Operation, events: e.Events}
	first.possibleCauses = e.PossibleCauses
	first.stopped = e.Ready && first.Message == messageStopped
	for _, c := range e.Chain[1:] {
		first.root().cause = &link{Cause: c}
	}
	root := first.root()
	root.nextStep = advice{e.NextStep, e.Commands}
	root.plans, root.rollout = e.Plans, e.Rollout
	return first
}

// askDelegate allows for the requests that the delegate may have to give up on, one after another, before it can say why.
func (q *inquiry) askDelegate(ctx context.Context, id core.ID) (arm.Explanation, error) {
	return readWithin(ctx, q, 4*q.timeout, "delegate "+id.Key(), func(ctx context.Context) (arm.Explanation, error) {
		return q.Delegate(ctx, id)
	})
}
