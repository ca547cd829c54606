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
)

// servedTimeout bounds the wait between a definition's Established condition
// and its kind in discovery.
const servedTimeout = 30 * time.Second

// expected holds the namespaces and kinds that a run is about to create in one cluster.
// Templates seldom say that an object depends on its namespace or its definition.
type expected struct {
	// namespaces maps a name to a channel that is closed if its creation fails.
	namespaces sync.Map
	// kinds maps an [expectedKey] to an [expectedKind].
	kinds sync.Map
}

type expectedKind struct {
	name       string // as the definition spells it
	namespaced bool
}

func (t *Target) expected() *expected { return extension.Shared[expected](t.cache, t.c.name) }

// expect notes that the run is going to create o.
func (t *Target) expect(o *unstructured.Unstructured) {
	if gk, k, ok := defines(o); ok {
		t.expected().kinds.Store(gk, k)
	} else if isNamespace(o.GroupVersionKind()) {
		t.expected().namespaces.LoadOrStore(o.GetName(), make(chan struct{}))
	}
}

// doNotExpect ends all waits for o, which could not be created.
func (t *Target) doNotExpect(o *unstructured.Unstructured) {
	if gk, _, ok := defines(o); ok {
		t.expected().kinds.Delete(gk)
	} else if isNamespace(o.GroupVersionKind()) {
		if failed, ok := t.expected().namespaces.LoadAndDelete(o.GetName()); ok {
			close(failed.(chan struct{}))
		}
	}
}

func (t *Target) expectsNamespace(name string) chan struct{} {
	v, _ := t.expected().namespaces.Load(name)
	failed, _ := v.(chan struct{})
	return failed
}

func (t *Target) expectsKind(gvk schema.GroupVersionKind) (expectedKind, bool) {
	v, _ := t.expected().kinds.Load(expectedKey(gvk.Group, gvk.Kind))
	k, ok := v.(expectedKind)
	return k, ok
}

func expectedKey(group, name string) schema.GroupKind {
	return schema.GroupKind{Group: group, Kind: strings.ToLower(name)}
}

func isNamespace(gvk schema.GroupVersionKind) bool { return gvk.Group == "" && gvk.Kind == "Namespace" }

func isDefinition(gvk schema.GroupVersionKind) bool {
	return gvk.Group == "apiextensions.k8s.io" && gvk.Kind == "CustomResourceDefinition"
}

// defines reads the kind of a definition.
func defines(o *unstructured.Unstructured) (schema.GroupKind, expectedKind, bool) {
	group, _, _ := unstructured.NestedString(o.Object, "spec", "group")
	name, _, _ := unstructured.NestedString(o.Object, "spec", "names", "kind")
	scope, _, _ := unstructured.NestedString(o.Object, "spec", "scope")
	return expectedKey(group, name), expectedKind{name: name, namespaced: scope != "Cluster"}, isDefinition(o.GroupVersionKind()) && group != "" && name != ""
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
			if found, k, err = c.lookup(ctx, gvk); err == nil || !isNotServed(err) {
				return err
			}
			if _, ok := t.expectsKind(gvk); !ok {
				return err
			}
			if time.Now().After(deadline) {
				return core.Errorf(extension.CodeNotReady, "cluster %q does not serve the kind %s of %s yet, after %s, though a definition of it was deployed: look at that definition's versions and conditions",
					c.name, gvk.Kind, gvk.GroupVersion(), c.o.ReadyTimeout)
			}
			if err := core.Pause(ctx, discoveryBackoff.Delay(retry)); err != nil {
				return c.fault(ctx, err, "discover", gvk.GroupVersion().String())
			}
		}
	})
	return found, k, err
}

// errNotComing is the cause of the end of a wait for what was not made.
var errNotComing = errors.New("it was not made")

// awaitNamespace waits until a namespace that the same run makes is there and
// can be used; comes is false when that run could not make it.
func (t *Target) awaitNamespace(ctx context.Context, name string, failed <-chan struct{}, hooks extension.WaitHooks) (comes bool, err error) {
	gvk := schema.GroupVersionKind{Version: "v1", Kind: "Namespace"}
	o := &unstructured.Unstructured{Object: map[string]any{}}
	o.SetName(name)
	ctx, cancel := context.WithTimeoutCause(ctx, t.c.o.ReadyTimeout, errNotReadyInTime)
	defer cancel()
	ctx, off := context.WithCancelCause(ctx)
	defer off(nil)
	go func() {
		select {
		case <-failed:
			off(errNotComing)
		case <-ctx.Done():
		}
	}()
	a := addressed{gvk: gvk, kind: kind{resource: "namespaces"}, client: t.c.dynamic.Resource(namespaces), object: o, what: describe(gvk, "", name)}
	err = hooks.Idle(func() error {
		return t.follow(ctx, a, nil, func(seen *unstructured.Unstructured) (bool, error) {
			return seen != nil && seen.GetDeletionTimestamp() == nil, nil
		})
	})
	switch {
	case err != nil && context.Cause(ctx) == errNotComing:
		return false, nil
	case err != nil && context.Cause(ctx) == errNotReadyInTime:
		return false, core.Errorf(extension.CodeNotReady, "cluster %q has no namespace %q yet, after %s, though it was deployed in the same run", t.c.name, name, t.c.o.ReadyTimeout)
	}
	return err == nil, err
}

// served waits until the kinds of a definition that has just become ready are
// found by discovery: its condition comes a moment before that, and an object
// of the kind may be the next thing that a template makes.
func (t *Target) served(ctx context.Context, a addressed, o *unstructured.Unstructured) error {
	if !isDefinition(a.gvk) {
		return nil
	}
	group, _, _ := unstructured.NestedString(o.Object, "spec", "group")
	name, _, _ := unstructured.NestedString(o.Object, "spec", "names", "kind")
	ctx, cancel := context.WithTimeoutCause(ctx, servedTimeout, errNotReadyInTime)
	defer cancel()
	for _, version := range objectsAt(o.Object, "spec", "versions") {
		if version["served"] != true {
			continue
		}
		gvk := schema.GroupVersionKind{Group: group, Version: stringAt(version, "name"), Kind: name}
		for retry := 0; ; retry++ {
			_, _, err := t.c.lookup(ctx, gvk)
			if err == nil {
				break
			}
			if isNotServed(err) {
				err = core.Pause(ctx, discoveryBackoff.Delay(retry))
			}
			if context.Cause(ctx) == errNotReadyInTime {
				return core.Errorf(extension.CodeNotReady, "%s in cluster %q is established, but its kind %s is still not served after %s", a.what, t.c.name, gvk.Kind, servedTimeout)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", a.what, err)
			}
		}
	}
	return nil
}
