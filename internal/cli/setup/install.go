// Package setup prepares a cluster and a control plane for use. It is shared by developer mode and `radial
// init`.
package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/kube"
)

// FieldManager is the server-side apply manager of the installed objects.
const FieldManager = "radial-installation"

// establishTimeout limits the wait for the API server to serve a new CRD or enforce a new policy.
const establishTimeout = 30 * time.Second

// Applied is the result of applying one object.
type Applied struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Result is "created", "configured", "unchanged" or "deleted".
	Result string `json:"result"`
}

// Install applies every manifest below root with server-side apply, CRDs before the objects that need them, and
// returns once the CRDs are established. It installs the webhook if the API server has no mutating admission
// policies. It is idempotent.
func Install(ctx context.Context, cfg *rest.Config, root fs.FS) ([]Applied, error) {
	return install(ctx, kube.NewClients(cfg), root, func(ctx context.Context, in installer, o *unstructured.Unstructured) (Applied, error) {
		return in.apply(ctx, o)
	})
}

// InstallDeveloperMode is [Install] for the manifests of developer mode. If the cluster needs the webhook, the API server
// calls it at webhookURL.
func InstallDeveloperMode(ctx context.Context, cfg *rest.Config, webhookURL string) ([]Applied, error) {
	return install(ctx, kube.NewClients(cfg), installation.DeveloperFiles,
		func(ctx context.Context, in installer, o *unstructured.Unstructured) (Applied, error) {
			if o.GetKind() == webhookKind {
				setWebhookURL(o, webhookURL)
			}
			return in.apply(ctx, o)
		})
}

type applyFunc func(context.Context, installer, *unstructured.Unstructured) (Applied, error)

func install(ctx context.Context, clients *kube.Clients, root fs.FS, apply applyFunc) ([]Applied, error) {
	objects, err := readManifests(root)
	if err != nil {
		return nil, err
	}
	disco, err := clients.Discovery()
	if err != nil {
		return nil, err
	}
	dyn, err := clients.Dynamic()
	if err != nil {
		return nil, err
	}
	in := installer{dynamic: dyn, mapper: restmapper.NewDeferredDiscoveryRESTMapper(memory.NewMemCacheClient(disco))}
	if objects, err = in.substituteWebhook(objects); err != nil {
		return nil, fmt.Errorf("cannot discover the APIs of cluster %s: %w", clients.Config.Host, err)
	}
	var all []Applied
	for _, o := range objects {
		done, err := apply(ctx, in, o)
		if err != nil {
			return all, fmt.Errorf("cannot apply %s %s: %w", o.GetKind(), o.GetName(), err)
		}
		all = append(all, done)
		if o.GetKind() == "CustomResourceDefinition" {
			if err := in.awaitEstablished(ctx, o.GetName()); err != nil {
				return all, err
			}
			in.mapper.Reset()
		}
	}
	removed, err := in.removeWebhook(ctx, objects)
	return append(all, removed...), err
}

type installer struct {
	dynamic dynamic.Interface
	mapper  *restmapper.DeferredDiscoveryRESTMapper
}

// get reads an object from the cluster. It returns the client even if the object is not found.
func (in installer) get(ctx context.Context, o *unstructured.Unstructured) (dynamic.ResourceInterface, *unstructured.Unstructured, error) {
	gvk := o.GroupVersionKind()
	mapping, err := in.mapper.RESTMapping(gvk.GroupKind(), gvk.Version)
	if err != nil {
		if meta.IsNoMatchError(err) {
			return nil, nil, fmt.Errorf("the API server does not serve %s: Radial needs Kubernetes 1.32 or newer: %w", gvk, err)
		}
		return nil, nil, err
	}
	var client dynamic.ResourceInterface = in.dynamic.Resource(mapping.Resource)
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace {
		client = in.dynamic.Resource(mapping.Resource).Namespace(o.GetNamespace())
	}
	live, err := client.Get(ctx, o.GetName(), metav1.GetOptions{})
	return client, live, err
}

func (in installer) apply(ctx context.Context, o *unstructured.Unstructured) (Applied, error) {
	done := Applied{Kind: o.GetKind(), Name: o.GetName()}
	client, before, err := in.get(ctx, o)
	if client == nil || ignoreNotFound(err) != nil {
		return done, err
	}
	existed := err == nil
	after, err := client.Apply(ctx, o.GetName(), o, metav1.ApplyOptions{FieldManager: FieldManager, Force: true})
	switch {
	case err != nil:
		return done, err
	case !existed:
		done.Result = "created"
	case before.GetResourceVersion() == after.GetResourceVersion():
		done.Result = "unchanged"
	default:
		done.Result = "configured"
	}
	return done, nil
}

var crds = schema.GroupVersionResource{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}

// awaitEstablished waits until the API server serves the CRD.
func (in installer) awaitEstablished(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, establishTimeout)
	defer cancel()
	err := WatchObject(ctx, in.dynamic.Resource(crds), name, func(_ watch.EventType, o *unstructured.Unstructured) (bool, error) {
		// A new CRD has null conditions, so an error here only means that it is not established yet.
		conditions, _, _ := unstructured.NestedSlice(o.Object, "status", "conditions")
		for _, c := range conditions {
			c, _ := c.(map[string]any)
			if c["type"] == "Established" && c["status"] == "True" {
				return true, nil
			}
		}
		return false, nil
	})
	if err != nil {
		return fmt.Errorf("the API server did not start to serve %s within %s: %w", name, establishTimeout, err)
	}
	return nil
}

// WatchObject calls done with an object and each change of it, until done returns true or an error. It retries every
// failure except a missing right.
func WatchObject(ctx context.Context, client dynamic.ResourceInterface, name string,
	done func(watch.EventType, *unstructured.Unstructured) (bool, error),
) error {
	ctx, refuse := context.WithCancelCause(ctx)
	defer refuse(nil)
	selector := fields.OneTermEqualSelector("metadata.name", name).String()
	lw := &cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			o.FieldSelector = selector
			list, err := client.List(ctx, o)
			if apierrors.IsForbidden(err) {
				refuse(err)
			}
			return list, err
		},
		WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			o.FieldSelector = selector
			return client.Watch(ctx, o)
		},
	}
	_, err := watchtools.UntilWithSync(ctx, lw, &unstructured.Unstructured{}, nil, func(e watch.Event) (bool, error) {
		if o, ok := e.Object.(*unstructured.Unstructured); ok {
			return done(e.Type, o)
		}
		return false, nil
	})
	if cause := context.Cause(ctx); err != nil && apierrors.IsForbidden(cause) {
		return cause
	}
	return err
}

// WaitUntilUsable waits until the API server accepts Recipes without delay and enforces the admission policy. It
// probes with dry runs, because no status reports either.
func WaitUntilUsable(ctx context.Context, cfg *rest.Config) error {
	return awaitUseIn(ctx, kube.NewClients(cfg), installation.Namespace, true)
}

func awaitUseIn(ctx context.Context, clients *kube.Clients, namespace string, hasPolicy bool) error {
	// The probes are never stored, so warnings about them, such as those from Pod Security, are irrelevant.
	dyn, err := clients.WithoutWarnings().Dynamic()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, establishTimeout)
	defer cancel()
	both, ctx := errgroup.WithContext(ctx)
	both.Go(func() error { return awaitRecipesAccepted(ctx, dyn, namespace) })
	if hasPolicy { // A webhook cannot be probed before the controller runs.
		both.Go(func() error { return awaitRolloutsHeld(ctx, dyn, namespace) })
	}
	return both.Wait()
}

// awaitRecipesAccepted waits until the API server accepts Recipes. Shortly after a CRD is established, the API
// server delays create requests by two seconds so that all of its replicas can observe the CRD. The probe
// absorbs that delay in place of the user's first request.
func awaitRecipesAccepted(ctx context.Context, dyn dynamic.Interface, namespace string) error {
	probe := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": radapp.GroupVersion.String(), "kind": "Recipe",
		"metadata": map[string]any{"generateName": "radial-taking-probe-", "namespace": namespace},
		"spec":     map[string]any{"type": "Radial.Probe/none"},
	}}
	client := dyn.Resource(radapp.GroupVersion.WithResource("recipes")).Namespace(namespace)
	return pollUntil(ctx, func() (bool, error) {
		_, err := client.Create(ctx, probe.DeepCopy(), metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		if apierrors.IsNotFound(err) {
			return false, nil // This API server has not observed the CRD yet.
		}
		return err == nil, err
	}, "accept Recipes", "the CRD was established: is one of its replicas stuck?")
}

// awaitRolloutsHeld waits until the API server holds rollouts. A new policy does not take effect immediately,
// and a workload applied before then would start without its environment variables. A new webhook fails its calls
// until the API server has seen its certificate.
func awaitRolloutsHeld(ctx context.Context, dyn dynamic.Interface, namespace string) error {
	var failedCall error
	err := pollUntil(ctx, func() (bool, error) {
		held, err := HoldsRollouts(ctx, dyn, namespace)
		if apierrors.IsInternalError(err) {
			failedCall = err
			return false, nil
		}
		return held, err
	}, "hold rollouts", "the policy was applied: is MutatingAdmissionPolicy disabled?")
	if err != nil && failedCall != nil {
		return fmt.Errorf("the API server cannot hold rollouts: %w", failedCall)
	}
	return err
}

// HoldsRollouts reports whether the API server pauses a new Deployment that has a connection, and refuses a held revision.
// It sends dry runs.
func HoldsRollouts(ctx context.Context, dyn dynamic.Interface, namespace string) (bool, error) {
	probe := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "apps/v1", "kind": "Deployment",
		"metadata": map[string]any{
			"name": "radial-holding-probe", "namespace": namespace,
			"annotations": map[string]any{"radapp.io/connection-probe": "probe"},
		},
		"spec": map[string]any{
			"selector": map[string]any{"matchLabels": map[string]any{"app": "probe"}},
			"template": map[string]any{
				"metadata": map[string]any{"labels": map[string]any{"app": "probe"}},
				"spec":     map[string]any{"containers": []any{map[string]any{"name": "probe", "image": "none"}}},
			},
		},
	}}
	create := func(resource string) (*unstructured.Unstructured, error) {
		client := dyn.Resource(schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: resource}).Namespace(namespace)
		return client.Create(ctx, probe, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	}
	seen, err := create("deployments")
	if err != nil {
		return false, err
	}
	if paused, _, _ := unstructured.NestedBool(seen.Object, "spec", "paused"); !paused {
		return false, nil
	}
	probe.SetKind("ReplicaSet")
	err = unstructured.SetNestedField(probe.Object, "1", "spec", "template", "metadata", "annotations", radapp.AnnotationHeldRevision)
	if err == nil {
		_, err = create("replicasets")
	}
	if err != nil && strings.Contains(err.Error(), "ValidatingAdmissionPolicy '"+installation.HeldRevisions+"'") {
		return true, nil
	}
	return false, err
}

// pollUntil calls check until it returns true or an error, or ctx is done. what and since complete the error
// messages.
func pollUntil(ctx context.Context, check func() (bool, error), what, since string) error {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		done, err := check()
		if ctx.Err() == nil && err != nil {
			return fmt.Errorf("cannot check whether the API server can %s: %w", what, err)
		}
		if done {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the API server still does not %s %s after %s", what, establishTimeout, since)
		case <-tick.C:
		}
	}
}

// applyOrder is the order in which kinds are applied. Other kinds come last.
var applyOrder = []string{
	"Namespace", "CustomResourceDefinition", "ServiceAccount", "ClusterRole", "Role", "ClusterRoleBinding", "RoleBinding",
}

func rank(o *unstructured.Unstructured) int {
	if i := slices.Index(applyOrder, o.GetKind()); i >= 0 {
		return i
	}
	return len(applyOrder)
}

// readManifests reads every YAML file below root except kustomization.yaml, and sorts the objects by
// applyOrder.
func readManifests(root fs.FS) ([]*unstructured.Unstructured, error) {
	var objects []*unstructured.Unstructured
	err := fs.WalkDir(root, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || path.Base(name) == "kustomization.yaml" || !strings.HasSuffix(name, ".yaml") {
			return err
		}
		f, err := root.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()
		for docs := yaml.NewYAMLOrJSONDecoder(f, 4096); ; {
			var o unstructured.Unstructured
			switch err := docs.Decode(&o.Object); {
			case errors.Is(err, io.EOF):
				return nil
			case err != nil:
				return fmt.Errorf("%s: %w", name, err)
			case len(o.Object) > 0:
				objects = append(objects, &o)
			}
		}
	})
	slices.SortStableFunc(objects, func(a, b *unstructured.Unstructured) int { return rank(a) - rank(b) })
	return objects, err
}
