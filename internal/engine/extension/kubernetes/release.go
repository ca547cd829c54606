package kubernetes

import (
	"cmp"
	"context"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// ReleaseTarget is a target with what the installation of a Helm chart needs beyond the deployment engine. The guard of its scope
// applies to every object.
type ReleaseTarget interface {
	extension.Target
	// Capabilities returns what the cluster serves.
	Capabilities(ctx context.Context) (Capabilities, error)
	// Identify returns the reference of an object that the guard allows writing. Its kind need not be served yet, and it has a
	// namespace unless it is cluster-scoped.
	Identify(ctx context.Context, o *unstructured.Unstructured, owner core.ID) (extension.Ref, error)
	// Lookup returns an object, or a list if the name is empty. It returns nil if the object or its kind does not exist.
	Lookup(ctx context.Context, apiVersion, kind, namespace, name string) (map[string]any, error)
	// Await waits for an object that was applied with [extension.Resource].NoWait, and returns it. It waits until the object is
	// ready or, with toEnd, until a Pod has ended.
	Await(ctx context.Context, applied extension.State, toEnd bool, hooks extension.WaitHooks) (map[string]any, error)
}

// ResolveForRelease is like [Resolve], and also accepts the targets of [Offline].
func ResolveForRelease(ctx context.Context, resolver extension.Resolver, scope extension.Scope) (ReleaseTarget, error) {
	return resolveAs[ReleaseTarget](ctx, resolver, nil, scope)
}

// Identify implements [ReleaseTarget].
func (t *Target) Identify(ctx context.Context, o *unstructured.Unstructured, owner core.ID) (extension.Ref, error) {
	gvk := o.GroupVersionKind()
	a := objectHandle{gvk: gvk, object: o, description: describe(gvk, o.GetNamespace(), o.GetName())}
	return t.c.ref(o, owner), t.authorize(ctx, a, extension.Access{Write: true, Object: o.Object})
}

// maxLookedUp limits the objects in a list that a chart looks up.
const maxLookedUp = 500

// Lookup implements [ReleaseTarget].
func (t *Target) Lookup(ctx context.Context, apiVersion, kind, namespace, name string) (map[string]any, error) {
	o := addressed(apiVersion, kind, namespace, name)
	gvk, k, err := t.c.lookup(ctx, o.GroupVersionKind())
	if err != nil {
		return nil, ignoreAbsence(err)
	}
	if !k.namespaced {
		o.SetNamespace("")
	}
	if name != "" {
		s, err := t.Get(ctx, t.c.ref(o, core.ID{}))
		return s.Properties, ignoreAbsence(err)
	}
	a := t.newHandle(gvk, k, o)
	a.description = "the list of " + describe(gvk, o.GetNamespace(), "*")
	if err := t.authorize(ctx, a, extension.Access{}); err != nil {
		return nil, err
	}
	list, err := a.client.List(ctx, metav1.ListOptions{Limit: maxLookedUp})
	if err != nil {
		return nil, ignoreAbsence(t.c.apiError(ctx, err, "read", a.description))
	}
	if list.GetContinue() != "" {
		return nil, core.Errorf(core.CodeInvalidTemplate, "%s has more than %d objects: look one up by its name", a.description, maxLookedUp)
	}
	for i := range list.Items {
		item := &list.Items[i]
		access := extension.Access{Object: item.Object, Foreign: !createdByRadial(item)}
		if err := t.authorize(ctx, t.newHandle(gvk, k, item), access); err != nil {
			return nil, err
		}
		content(item)
	}
	return list.UnstructuredContent(), nil
}

func addressed(apiVersion, kind, namespace, name string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": apiVersion, "kind": kind, "metadata": map[string]any{"namespace": namespace, "name": name},
	}}
}

func ignoreAbsence(err error) error {
	if isNotServed(err) || core.IsCode(err, core.CodeNotFound) {
		return nil
	}
	return err
}

// Await implements [ReleaseTarget]. It sends no request for an object that is ready.
func (t *Target) Await(ctx context.Context, applied extension.State, toEnd bool, hooks extension.WaitHooks) (map[string]any, error) {
	a, err := t.handleForRef(ctx, applied.Ref, extension.Access{})
	if err != nil {
		return nil, err
	}
	a.object, a.hooks, a.toEnd = &unstructured.Unstructured{Object: applied.Properties}, hooks, toEnd
	timeout, err := t.readyTimeout(a)
	if err != nil {
		return nil, err
	}
	ready, err := t.waitReady(ctx, a, a.object, timeout)
	if err != nil {
		return nil, err
	}
	return content(ready), nil
}

// status returns the status for which the handle's object is awaited.
func (a objectHandle) status(o *unstructured.Unstructured) (*status.Result, error) {
	if a.condition != "" {
		o = &unstructured.Unstructured{Object: withCondition(o.Object, a.condition)}
	}
	if !a.toEnd || a.gvk.GroupKind().String() != "Pod" {
		return computeStatus(o)
	}
	switch phase := core.StringAt(o.Object, "status", "phase"); phase {
	case "Succeeded":
		return &status.Result{Status: status.CurrentStatus}, nil
	case "Failed":
		return &status.Result{Status: status.FailedStatus, Message: "its phase is Failed" + exitCodeOf(o)}, nil
	default:
		return &status.Result{Status: status.InProgressStatus, Message: "its phase is " + cmp.Or(phase, "Pending")}, nil
	}
}

// exitCodeOf names the first container of a pod that has failed, if there is one.
func exitCodeOf(pod *unstructured.Unstructured) string {
	for _, c := range objectsAt(pod.Object, "status", "containerStatuses") {
		if code, _, _ := unstructured.NestedInt64(c, "state", "terminated", "exitCode"); code != 0 {
			return ": container " + core.StringAt(c, "name") + " exited with " + strconv.FormatInt(code, 10)
		}
	}
	return ""
}
