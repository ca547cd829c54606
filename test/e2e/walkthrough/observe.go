package walkthrough

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/tools/cache"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

var (
	recipes      = schema.GroupVersionResource{Group: "radapp.io", Version: "v1alpha3", Resource: "recipes"}
	deployments  = schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "deployments"}
	replicaSets  = schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "replicasets"}
	pods         = schema.GroupVersionResource{Version: "v1", Resource: "pods"}
	secrets      = schema.GroupVersionResource{Version: "v1", Resource: "secrets"}
	services     = schema.GroupVersionResource{Version: "v1", Resource: "services"}
	statefulSets = schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "statefulsets"}
	claims       = schema.GroupVersionResource{Version: "v1", Resource: "persistentvolumeclaims"}
	allKinds     = []schema.GroupVersionResource{recipes, deployments, statefulSets, replicaSets, pods, secrets, services, claims}
)

// heldAnnotation marks a workload whose rollout is held.
const heldAnnotation = "radapp.io/held"

// apiVersion is the API version of the built-in types.
const apiVersion = "2023-10-01-preview"

// observer signals every change in the namespace and in the control plane. It also records every ReplicaSet and
// pod that it sees, including those that are deleted later.
type observer struct {
	changed chan struct{}

	mu      sync.Mutex
	created map[string]creation // keyed by UID
	held    bool                // The Deployment was seen with Radial's hold annotation.
}

// creation describes a ReplicaSet or a pod at the time it was created.
type creation struct {
	kind, name, owner string
	// connected reports whether the object was created with the connection's environment variable.
	connected bool
}

// observe starts an observer that runs until ctx is canceled.
func (w *Walk) observe(ctx context.Context) *observer {
	o := &observer{changed: make(chan struct{}, 1), created: map[string]creation{}}
	factory := dynamicinformer.NewFilteredDynamicSharedInformerFactory(w.dynamic, 0, w.Namespace, nil)
	for _, gvr := range allKinds {
		_, err := factory.ForResource(gvr).Informer().AddEventHandler(cache.ResourceEventHandlerFuncs{
			AddFunc:    func(obj any) { o.record(obj); o.wake() },
			UpdateFunc: func(_, obj any) { o.record(obj); o.wake() },
			DeleteFunc: func(any) { o.wake() },
		})
		if err != nil {
			panic(err) // AddEventHandler fails only on a stopped informer.
		}
	}
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	go func() {
		_ = w.radial.Watch(ctx, func(arm.Change) { o.wake() }, client.WatchOptions{}) // Watch only returns ctx's error.
	}()
	return o
}

func (o *observer) wake() {
	select {
	case o.changed <- struct{}{}:
	default: // A signal is already pending.
	}
}

func (o *observer) record(obj any) {
	u, ok := obj.(*unstructured.Unstructured)
	if !ok {
		return
	}
	if u.GetKind() == "Deployment" && u.GetName() == Release {
		_, marked := u.GetAnnotations()[heldAnnotation]
		o.mu.Lock()
		defer o.mu.Unlock()
		o.held = o.held || marked
		return
	}
	if u.GetKind() != "ReplicaSet" && u.GetKind() != "Pod" {
		return
	}
	b := creation{kind: u.GetKind(), name: u.GetName()}
	if ref := metav1.GetControllerOf(u); ref != nil {
		b.owner = ref.Kind + "/" + ref.Name
	}
	path := []string{"spec", "containers"}
	if b.kind == "ReplicaSet" {
		path = []string{"spec", "template", "spec", "containers"}
	}
	containers, _, _ := unstructured.NestedSlice(u.Object, path...)
	for _, c := range containers {
		c, _ := c.(map[string]any)
		env, _ := c["env"].([]any)
		for _, e := range env {
			e, _ := e.(map[string]any)
			b.connected = b.connected || e["name"] == Connection
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, known := o.created[string(u.GetUID())]; !known { // Record the initial state and ignore later updates.
		o.created[string(u.GetUID())] = b
	}
}

// creations returns every ReplicaSet and pod ever created for the Deployment. It first waits until the observer
// has seen all that currently exist.
func (w *Walk) creations(ctx context.Context) (map[string]creation, error) {
	out := map[string]creation{}
	err := w.waitFor(ctx, "the watch to report all ReplicaSets and pods", func(ctx context.Context) (string, error) {
		for _, gvr := range []schema.GroupVersionResource{replicaSets, pods} {
			list, err := w.dynamic.Resource(gvr).Namespace(w.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "app=" + Release})
			if err != nil {
				return "", err
			}
			for _, u := range list.Items {
				if !w.observer.has(string(u.GetUID())) {
					return u.GetKind() + " " + u.GetName(), nil
				}
			}
		}
		return "", nil
	})
	w.observer.mu.Lock()
	defer w.observer.mu.Unlock()
	for uid, b := range w.observer.created {
		if b.owner == "Deployment/"+Release || strings.HasPrefix(b.owner, "ReplicaSet/"+Release+"-") {
			out[uid] = b
		}
	}
	return out, err
}

func (o *observer) has(uid string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, ok := o.created[uid]
	return ok
}

// reset discards everything that the observer has recorded.
func (o *observer) reset() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.created, o.held = map[string]creation{}, false
}

// resetHeld discards the record of a held rollout.
func (o *observer) resetHeld() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.held = false
}

// wasHeld reports whether a rollout of the Deployment was held since the last reset.
func (o *observer) wasHeld() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.held
}

// waitFor calls missing after every change until it returns "". Any other result describes the unmet condition
// and is included in the timeout error.
func (w *Walk) waitFor(ctx context.Context, what string, missing func(context.Context) (string, error)) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	last := ""
	for {
		m, err := missing(ctx)
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("timed out waiting for %s after %s: %s", what, waitTimeout, last)
		case err != nil:
			return fmt.Errorf("waiting for %s: %w", what, err)
		case m == "":
			return nil
		}
		last = m
		select {
		case <-w.observer.changed:
		case <-ctx.Done():
		}
	}
}

// deployment returns the website's Deployment.
func (w *Walk) deployment(ctx context.Context) (*appsv1.Deployment, error) {
	return w.kube.AppsV1().Deployments(w.Namespace).Get(ctx, Release, metav1.GetOptions{})
}

// waitForRollout waits until the Deployment is not held and all its pods are up to date and available. If
// extraCheck is not nil, it must also return "".
func (w *Walk) waitForRollout(ctx context.Context, extraCheck func(*appsv1.Deployment) string) (*appsv1.Deployment, error) {
	var d *appsv1.Deployment
	err := w.waitFor(ctx, "the rollout", func(ctx context.Context) (_ string, err error) {
		if d, err = w.deployment(ctx); err != nil {
			return "", err
		}
		s := d.Status
		switch {
		case d.Spec.Paused || metav1.HasAnnotation(d.ObjectMeta, heldAnnotation):
			return "the Deployment is held: " + d.Annotations["radapp.io/status"], nil
		case s.ObservedGeneration < d.Generation:
			return "the Deployment controller has not observed the latest generation", nil
		case s.UpdatedReplicas < *d.Spec.Replicas || s.AvailableReplicas < s.UpdatedReplicas || s.Replicas > s.UpdatedReplicas:
			return fmt.Sprintf("%d of %d pods updated, %d available, %d total", s.UpdatedReplicas, *d.Spec.Replicas,
				s.AvailableReplicas, s.Replicas), nil
		case extraCheck != nil:
			return extraCheck(d), nil
		}
		return "", nil
	})
	return d, err
}

// adoptionPending returns "" if Radial reports the Deployment as ready, and otherwise describes its status.
func adoptionPending(d *appsv1.Deployment) string {
	var s struct {
		Phrase string `json:"phrase"`
	}
	raw := d.Annotations["radapp.io/status"]
	if json.Unmarshal([]byte(raw), &s) != nil || s.Phrase != "Ready" {
		return "Radial does not report the Deployment as ready: " + raw
	}
	return ""
}

// waitForRecipe waits until the Recipe is Ready at its current generation.
func (w *Walk) waitForRecipe(ctx context.Context) error {
	return w.waitFor(ctx, "the Recipe", func(ctx context.Context) (string, error) {
		u, err := w.dynamic.Resource(recipes).Namespace(w.Namespace).Get(ctx, Recipe, metav1.GetOptions{})
		if err != nil {
			return "", err
		}
		conditions, _, _ := unstructured.NestedSlice(u.Object, "status", "conditions")
		observed, _, _ := unstructured.NestedInt64(u.Object, "status", "observedGeneration")
		for _, c := range conditions {
			c, _ := c.(map[string]any)
			if c["type"] == "Ready" && c["status"] == "True" && observed == u.GetGeneration() {
				return "", nil
			}
		}
		return fmt.Sprintf("conditions are %v", conditions), nil
	})
}

// replicaSetUIDs lists the ReplicaSets of the Deployment.
func (w *Walk) replicaSetUIDs(ctx context.Context) ([]string, error) {
	list, err := w.kube.AppsV1().ReplicaSets(w.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "app=" + Release})
	if err != nil {
		return nil, err
	}
	var uids []string
	for _, rs := range list.Items {
		uids = append(uids, string(rs.UID))
	}
	slices.Sort(uids)
	return uids, nil
}

func templateJSON(d *appsv1.Deployment) (string, error) {
	b, err := json.Marshal(d.Spec.Template)
	return string(b), err
}

// checkWorkloadUnchanged verifies that the pod template and the ReplicaSets still match the baseline.
func (w *Walk) checkWorkloadUnchanged(ctx context.Context) error {
	d, err := w.deployment(ctx)
	if err != nil {
		return err
	}
	template, err := templateJSON(d)
	if err != nil {
		return err
	}
	if template != w.baseline.template {
		return checkFailed("the pod template has changed:\n  before %s\n  now    %s", w.baseline.template, template)
	}
	uids, err := w.replicaSetUIDs(ctx)
	if err != nil {
		return err
	}
	if !slices.Equal(uids, w.baseline.replicaSets) {
		return checkFailed("the ReplicaSets have changed: before %v, now %v", w.baseline.replicaSets, uids)
	}
	w.reportCheck("nothing restarted: the pod template and the ReplicaSet are unchanged")
	return nil
}

// secretKeys returns the sorted keys of a Secret, which unlike its values are safe to print.
func secretKeys(s *corev1.Secret) []string {
	return slices.Sorted(maps.Keys(s.Data))
}

// findEnvVar returns the named environment variable of the website's container, or nil.
func findEnvVar(d *appsv1.Deployment, name string) *corev1.EnvVar {
	for _, c := range d.Spec.Template.Spec.Containers {
		for _, e := range c.Env {
			if e.Name == name {
				return &e
			}
		}
	}
	return nil
}

// application returns the walkthrough's application, or nil if it does not exist.
func (w *Walk) application(ctx context.Context) (*arm.Resource, error) {
	all, err := w.radial.List(ctx, "/planes/radius/local/providers/Applications.Core/applications", apiVersion)
	if err != nil {
		return nil, err
	}
	for _, a := range all {
		if a.Name == w.Namespace {
			return &a, nil
		}
	}
	return nil, nil
}

// graph reads the application's graph.
func (w *Walk) graph(ctx context.Context) (arm.Graph, error) {
	var g arm.Graph
	app, err := w.application(ctx)
	if err != nil {
		return g, err
	}
	if app == nil {
		return g, checkFailed("application %q not found", w.Namespace)
	}
	id, err := core.ParseID(app.ID)
	if err != nil {
		return g, err
	}
	return g, w.radial.Action(ctx, id, "getGraph", apiVersion, nil, &g)
}

func findNode(g arm.Graph, name string) *arm.GraphResource {
	for _, r := range g.Resources {
		if r.Name == name {
			return &r
		}
	}
	return nil
}

// leftovers lists the objects in the namespace, except those that Kubernetes creates itself.
func (w *Walk) leftovers(ctx context.Context) ([]string, error) {
	var left []string
	for _, gvr := range allKinds {
		list, err := w.dynamic.Resource(gvr).Namespace(w.Namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return nil, err
		}
		for _, u := range list.Items {
			if one := u.GetKind() + " " + u.GetName(); one != "Service kubernetes" { // created by the API server
				left = append(left, one)
			}
		}
	}
	slices.Sort(left)
	return left, nil
}

func since(t time.Time) string { return fmt.Sprintf("%.2f s", time.Since(t).Seconds()) }
