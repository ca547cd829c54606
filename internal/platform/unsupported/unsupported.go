// Package unsupported finds the objects that run pods but whose kinds Radial does not adopt, so that annotations on
// them are not ignored in silence. It reads only metadata.
package unsupported

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/metadata"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/runtime/task"
)

// Reason is the reason of the event and of the finding about an annotated object.
const Reason = "UnsupportedKind"

// pageSize limits the objects that one list request holds in memory.
const pageSize = 500

// source is a kind whose objects are examined. Pods and ReplicaSets also lead to their controllers, of whatever kind.
type source struct {
	schema.GroupVersionResource
	kind    string
	builtIn bool
}

// sources must agree with the controller's role.
var sources = []source{
	{schema.GroupVersionResource{Version: "v1", Resource: "pods"}, "Pod", true},
	{schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "replicasets"}, "ReplicaSet", true},
	{schema.GroupVersionResource{Group: "argoproj.io", Version: "v1alpha1", Resource: "rollouts"}, "Rollout", false},
	{schema.GroupVersionResource{Group: "serving.knative.dev", Version: "v1", Resource: "services"}, "Service", false},
}

// Object is an object of an unsupported kind.
type Object struct {
	corev1.ObjectReference
	// Annotated means that it, or something that it controls, asks to be adopted or connected.
	Annotated bool
}

// Cause says why the annotations of the object have no effect.
func (o Object) Cause() string {
	return fmt.Sprintf("Radial does not support the kind %s, so it ignores its radapp.io annotations and injects nothing",
		o.GroupVersionKind().GroupKind())
}

// NextStep says how the object's pods can get connection data.
func (o Object) NextStep() string {
	if o.GroupVersionKind().GroupKind() == (schema.GroupKind{Group: "argoproj.io", Kind: "Rollout"}) {
		return "move the pod template and the annotations to a Deployment, and name that in spec.workloadRef"
	}
	return "remove the annotations, set spec.secretName in the Recipe, and refer to that Secret in the pod's spec"
}

// subject returns the unsupported object that an item of the source stands for: its controller, or else itself.
func (s source) subject(item metav1.Object) (Object, bool) {
	o := Object{corev1.ObjectReference{
		APIVersion: s.GroupVersion().String(), Kind: s.kind, Namespace: item.GetNamespace(), Name: item.GetName(), UID: item.GetUID(),
	}, isAnnotated(item.GetAnnotations())}
	if item.GetDeletionTimestamp() != nil {
		return o, false
	}
	owner := metav1.GetControllerOfNoCopy(item)
	if owner == nil || !s.builtIn {
		// A Deployment adopts the ReplicaSets that an earlier one has left, with its annotations and its status.
		return o, item.GetAnnotations()[radapp.AnnotationStatus] == "" || s.kind != "ReplicaSet"
	}
	o.APIVersion, o.Kind, o.Name, o.UID = owner.APIVersion, owner.Kind, owner.Name, owner.UID
	switch kind := o.GroupVersionKind().GroupKind(); kind.String() {
	case "Node":
		return o, false
	case "ReplicaSet.apps": // The ReplicaSet stands for its controller, unless only its template has the annotations.
		return o, o.Annotated && item.GetLabels()["pod-template-hash"] == ""
	default:
		return o, workload.KindOf(kind.Group, kind.Kind) == nil
	}
}

func isAnnotated(annotations map[string]string) bool {
	for key := range annotations {
		if strings.HasPrefix(key, radapp.AnnotationPrefix) {
			in := workload.ParseIntent(annotations)
			return in.Adopted || len(in.Uses) > 0 && !workload.OptedOut(annotations)
		}
	}
	return false
}

// list visits the unsupported objects of a source, and returns the version at which a watch can continue.
func (s source) list(ctx context.Context, c metadata.Interface, namespace string, visit func(Object)) (version string, _ error) {
	for next := ""; ; {
		page, err := c.Resource(s.GroupVersionResource).Namespace(namespace).List(ctx, metav1.ListOptions{Limit: pageSize, Continue: next})
		if err != nil {
			return "", err
		}
		for i := range page.Items {
			if o, ok := s.subject(&page.Items[i]); ok {
				visit(o)
			}
		}
		if next = page.Continue; next == "" {
			return page.ResourceVersion, nil
		}
	}
}

// Find returns the unsupported objects in a namespace, or in all if it is empty. With an error, it returns those that it
// could read. A custom kind that may not be listed is no error, because the cluster then need not even have it.
func Find(ctx context.Context, c metadata.Interface, namespace string) (all []Object, firstErr error) {
	var mu sync.Mutex
	var lists task.Group
	annotated, errs := map[corev1.ObjectReference]bool{}, make([]error, len(sources))
	for i, s := range sources {
		lists.Go(func() {
			_, err := s.list(ctx, c, namespace, func(o Object) {
				mu.Lock()
				defer mu.Unlock()
				annotated[o.ObjectReference] = annotated[o.ObjectReference] || o.Annotated
			})
			if s.builtIn || !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
				errs[i] = err
			}
		})
	}
	lists.Wait()
	for reference, is := range annotated {
		all = append(all, Object{reference, is})
	}
	slices.SortFunc(all, func(a, b Object) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return all, cmp.Or(errs...)
}
