package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/task"
)

// servedTimeout limits the wait for the kind of an established definition to appear in discovery.
const servedTimeout = 30 * time.Second

// pendingObjects holds the namespaces and kinds that a run is about to create in one cluster. Templates rarely
// declare that an object depends on its namespace or its definition.
type pendingObjects struct {
	// namespaces maps a name to a channel that is closed if its creation fails.
	namespaces sync.Map
	// kinds maps a [pendingKey] to a [pendingKind].
	kinds sync.Map
}

type pendingKind struct {
	name       string // The name is spelled as in the definition.
	namespaced bool
}

func (t *Target) pending() *pendingObjects {
	return extension.Shared[pendingObjects](t.cache, t.c.name)
}

// markPending records that the run is going to create o.
func (t *Target) markPending(o *unstructured.Unstructured) {
	if gk, k, ok := definedKind(o); ok {
		t.pending().kinds.Store(gk, k)
	} else if isNamespace(o.GroupVersionKind()) {
		t.pending().namespaces.LoadOrStore(o.GetName(), make(chan struct{}))
	}
}

// cancelPending cancels all waits for o, which could not be created.
func (t *Target) cancelPending(o *unstructured.Unstructured) {
	if gk, _, ok := definedKind(o); ok {
		t.pending().kinds.Delete(gk)
	} else if isNamespace(o.GroupVersionKind()) {
		if failed, ok := t.pending().namespaces.LoadAndDelete(o.GetName()); ok {
			close(failed.(chan struct{}))
		}
	}
}

func (t *Target) pendingNamespace(name string) chan struct{} {
	v, _ := t.pending().namespaces.Load(name)
	failed, _ := v.(chan struct{})
	return failed
}

func (t *Target) pendingKind(gvk schema.GroupVersionKind) (pendingKind, bool) {
	v, _ := t.pending().kinds.Load(pendingKey(gvk.Group, gvk.Kind))
	k, ok := v.(pendingKind)
	return k, ok
}

func pendingKey(group, name string) schema.GroupKind {
	return schema.GroupKind{Group: group, Kind: strings.ToLower(name)}
}

func isNamespace(gvk schema.GroupVersionKind) bool { return gvk.Group == "" && gvk.Kind == "Namespace" }

func isDefinition(gvk schema.GroupVersionKind) bool {
	return gvk.Group == "apiextensions.k8s.io" && gvk.Kind == "CustomResourceDefinition"
}

// definedKind returns the kind that o defines, or false if o is not a CustomResourceDefinition.
func definedKind(o *unstructured.Unstructured) (schema.GroupKind, pendingKind, bool) {
	group, _, _ := unstructured.NestedString(o.Object, "spec", "group")
	name, _, _ := unstructured.NestedString(o.Object, "spec", "names", "kind")
	scope, _, _ := unstructured.NestedString(o.Object, "spec", "scope")
	return pendingKey(group, name), pendingKind{name: name, namespaced: scope != "Cluster"}, isDefinition(o.GroupVersionKind()) &&
		group != "" && name != ""
}

// discoveryBackoff paces repeated lookups, because discovery cannot be watched.
var discoveryBackoff = core.Backoff{Initial: 20 * time.Millisecond, Max: time.Second}

// awaitKind waits until the cluster serves a kind that the same run defines.
func (t *Target) awaitKind(
	ctx context.Context, gvk schema.GroupVersionKind, hooks extension.WaitHooks,
) (found schema.GroupVersionKind, k kind, err error) {
	c := t.c
	deadline := time.Now().Add(c.o.ReadyTimeout)
	err = hooks.Idle(func() error {
		for retry := 0; ; retry++ {
			var err error
			if found, k, err = c.lookupDeclared(ctx, gvk); err == nil || !isNotServed(err) {
				return err
			}
			if _, ok := t.pendingKind(gvk); !ok {
				return err
			}
			if time.Now().After(deadline) {
				return core.Errorf(extension.CodeNotReady, "cluster %q still does not serve kind %s of %s after %s, "+
					"although its definition was deployed: check the definition's versions and conditions",
					c.name, gvk.Kind, gvk.GroupVersion(), c.o.ReadyTimeout)
			}
			if err := core.Pause(ctx, discoveryBackoff.Delay(retry)); err != nil {
				return c.apiError(ctx, err, "discover", gvk.GroupVersion().String())
			}
		}
	})
	return found, k, err
}

// errCreationFailed cancels the wait for a namespace that could not be created.
var errCreationFailed = errors.New("the namespace could not be created")

// awaitNamespace waits until a namespace that the same run creates is usable. It returns false if the run
// failed to create it.
func (t *Target) awaitNamespace(
	ctx context.Context, name string, failed <-chan struct{}, hooks extension.WaitHooks,
) (exists bool, err error) {
	gvk := schema.GroupVersionKind{Version: "v1", Kind: "Namespace"}
	o := &unstructured.Unstructured{Object: map[string]any{}}
	o.SetName(name)
	ctx, cancel := context.WithTimeoutCause(ctx, t.c.o.ReadyTimeout, errReadyTimeout)
	defer cancel()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	task.CancelOn(ctx, failed, func() { abort(errCreationFailed) })
	a := objectHandle{
		gvk: gvk, kind: kind{resource: "namespaces"}, client: t.c.dynamic.Resource(namespaces), object: o, description: describe(gvk, "", name),
	}
	err = hooks.Idle(func() error {
		return t.watchUntil(ctx, a, nil, func(seen *unstructured.Unstructured) (bool, error) {
			return seen != nil && seen.GetDeletionTimestamp() == nil, nil
		})
	})
	switch {
	case err != nil && context.Cause(ctx) == errCreationFailed:
		return false, nil
	case err != nil && context.Cause(ctx) == errReadyTimeout:
		return false, core.Errorf(extension.CodeNotReady, "cluster %q still has no namespace %q after %s, although the same run deploys it",
			t.c.name, name, t.c.o.ReadyTimeout)
	}
	return err == nil, err
}

// waitServed waits until discovery lists the kind of a definition that just became ready. Discovery lags behind
// the Established condition, and the template may create an object of that kind next.
func (t *Target) waitServed(ctx context.Context, a objectHandle, o *unstructured.Unstructured) error {
	if !isDefinition(a.gvk) {
		return nil
	}
	group, _, _ := unstructured.NestedString(o.Object, "spec", "group")
	name, _, _ := unstructured.NestedString(o.Object, "spec", "names", "kind")
	ctx, cancel := context.WithTimeoutCause(ctx, servedTimeout, errReadyTimeout)
	defer cancel()
	for _, version := range objectsAt(o.Object, "spec", "versions") {
		if version["served"] != true {
			continue
		}
		gvk := schema.GroupVersionKind{Group: group, Version: core.StringAt(version, "name"), Kind: name}
		for retry := 0; ; retry++ {
			_, _, err := t.c.lookup(ctx, gvk)
			if err == nil {
				break
			}
			if isNotServed(err) {
				err = core.Pause(ctx, discoveryBackoff.Delay(retry))
			}
			if context.Cause(ctx) == errReadyTimeout {
				return core.Errorf(extension.CodeNotReady, "%s in cluster %q is established, but its kind %s is still not served after %s",
					a.description, t.c.name, gvk.Kind, servedTimeout)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", a.description, err)
			}
		}
	}
	return nil
}
