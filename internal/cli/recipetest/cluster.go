package recipetest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/dynamic"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/restmapper"

	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
)

const (
	// testLabel marks what a test of a recipe has created.
	//
	//radial:label on namespaces, and the pods and Secrets of seed and verify steps; by `radial recipe test`
	testLabel      = "radapp.io/recipe-test"
	requestTimeout = 30 * time.Second
	cleanupTimeout = 10 * time.Minute
)

// Cluster is a cluster in which cases run.
type Cluster struct {
	client   clientset.Interface
	dynamic  dynamic.Interface
	mapper   meta.ResettableRESTMapper
	resolver extension.Resolver
	wait     time.Duration
	// simulated is true if the cluster has a node that only pretends to run containers.
	simulated bool
}

// Connect checks that a cluster is reachable. wait limits the wait for each object and for each seed or verify step.
func Connect(ctx context.Context, clients *kube.Clients, wait time.Duration) (*Cluster, error) {
	clients = clients.WithoutWarnings() // The search for leftovers also lists deprecated kinds.
	config := clients.Config
	client, err := clients.Typed()
	if err != nil {
		return nil, err
	}
	c := &Cluster{
		client: client, wait: wait, mapper: restmapper.NewDeferredDiscoveryRESTMapper(memory.NewMemCacheClient(client.Discovery())),
		resolver: scope.NewResolver(map[string]scope.Connect{core.LocalCluster: func(context.Context) (*kubernetes.Cluster, error) {
			return kubernetes.New(core.LocalCluster, config, kubernetes.Options{ReadyTimeout: wait, DeleteTimeout: max(wait, time.Minute)})
		}}),
	}
	if c.dynamic, err = clients.Dynamic(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	nodes, err := client.CoreV1().Nodes().List(ctx, metav1.ListOptions{LabelSelector: "devcluster/fake-node"})
	if err != nil && !apierrors.IsForbidden(err) {
		return nil, core.Errorf(core.CodeUnavailable, "cannot reach the cluster at %s: is it running? %w", config.Host, err)
	}
	c.simulated = err == nil && len(nodes.Items) > 0
	return c, nil
}

func generatedMeta(prefix string) metav1.ObjectMeta {
	return metav1.ObjectMeta{GenerateName: prefix + "-", Labels: map[string]string{testLabel: "true"}}
}

// createNamespace cannot be interrupted, because the cleanup needs the generated name.
func (c *Cluster) createNamespace(ctx context.Context) (string, error) {
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	n, err := c.client.CoreV1().Namespaces().Create(limited,
		&corev1.Namespace{ObjectMeta: generatedMeta(offlineNamespace)}, metav1.CreateOptions{})
	if err != nil {
		return "", fmt.Errorf("cannot create a namespace for the test: %w", err)
	}
	if c.simulated {
		go c.bindClaims(ctx, n)
	}
	return n.Name, nil
}

// get returns an object, or nil if it does not exist. If ready is set, it waits until the object is ready.
func (c *Cluster) get(ctx context.Context, id core.ID, ready bool) (*object, error) {
	kind := schema.GroupKind{Group: id.APIGroup(), Kind: id.Types[0].Type}
	mapping, err := c.mapper.RESTMapping(kind)
	if meta.IsNoMatchError(err) { // The recipe may have defined the kind.
		c.mapper.Reset()
		if mapping, err = c.mapper.RESTMapping(kind); meta.IsNoMatchError(err) {
			return nil, nil
		}
	}
	if err != nil {
		return nil, err
	}
	namespace := ""
	if len(id.Scopes) > 0 && mapping.Scope.Name() == meta.RESTScopeNameNamespace {
		namespace = id.Scopes[0].Name
	}
	objects := c.dynamic.Resource(mapping.Resource).Namespace(namespace)
	o, err := objects.Get(ctx, id.Name(), metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil || !ready || kind.Kind == "PersistentVolumeClaim" { // A claim may stay unbound until a pod uses it.
		return o, err
	}
	return c.await(ctx, objects, o, kubernetes.Ready)
}

// await watches an object until done accepts it, and returns its last state.
func (c *Cluster) await(
	ctx context.Context, objects dynamic.ResourceInterface, o *object, done func(*object) (bool, string),
) (*object, error) {
	ok, reason := done(o)
	if ok {
		return o, nil
	}
	limited, cancel := context.WithTimeout(ctx, c.wait)
	defer cancel()
	err := setup.WatchObject(limited, objects, o.GetName(), func(_ watch.EventType, latest *object) (bool, error) {
		o = latest.DeepCopy()
		ok, reason = done(o)
		return ok, nil
	})
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("timed out waiting for %s after %s (--wait): %s", describe(o), c.wait, reason)
	}
	return o, err
}

// list returns the objects of all kinds in a namespace, except those of seed and verify steps.
func (c *Cluster) list(ctx context.Context, namespace string) (all []object, _ error) {
	lists, err := c.client.Discovery().ServerPreferredNamespacedResources()
	if err != nil && !discovery.IsGroupDiscoveryFailedError(err) {
		return nil, err
	}
	resources, err := discovery.GroupVersionResources(
		discovery.FilteredBy(discovery.SupportsAllVerbs{Verbs: []string{"list", "delete"}}, lists))
	if err != nil {
		return nil, err
	}
	for resource := range resources {
		if resource.Resource == "events" || resource.Resource == "endpoints" {
			continue // Kubernetes deletes them later, although they have no owner.
		}
		list, err := c.dynamic.Resource(resource).Namespace(namespace).List(ctx, metav1.ListOptions{LabelSelector: "!" + testLabel})
		if err == nil {
			all = append(all, list.Items...)
		} else if !apierrors.IsNotFound(err) {
			return nil, err
		}
	}
	return all, nil
}

// cleanUp deletes the resource as the server would, reports what that leaves behind, and deletes the namespace.
func (in *instance) cleanUp(ctx context.Context) error {
	ctx, secrets := in.withSecrets(ctx)
	limited, cancel := context.WithTimeout(ctx, max(in.Cluster.wait, cleanupTimeout))
	defer cancel()
	err := in.engine(in.file.Recipe, in.test.Parameters).Delete(limited, in.request())
	if err == nil {
		err = in.checkLeftovers(limited)
	}
	ctx, cancel = context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if e := in.Cluster.client.CoreV1().Namespaces().Delete(ctx, in.namespace, metav1.DeleteOptions{}); e != nil && !apierrors.IsNotFound(e) {
		err = errors.Join(err, fmt.Errorf("cannot clean up: %w; run kubectl delete namespace %s", e, in.namespace))
	}
	if err != nil {
		return errors.New(secrets.Text(errorText(err)))
	}
	return nil
}

func (in *instance) checkLeftovers(ctx context.Context) error {
	objects, err := in.Cluster.list(ctx, in.namespace)
	if err != nil {
		return err
	}
	for _, id := range in.created { // These may be outside the namespace.
		o, err := in.Cluster.get(ctx, id, false)
		if err != nil {
			return err
		}
		if o != nil {
			objects = append(objects, *o)
		}
	}
	allowed := append([]string{"ServiceAccount/default", "ConfigMap/kube-root-ca.crt"}, in.test.Expect.Retained...)
	for _, fields := range in.test.Existing {
		allowed = append(allowed, describe(&object{Object: fields}))
	}
	left := map[string]bool{}
	for _, o := range objects {
		collected := o.GetDeletionTimestamp() != nil || len(o.GetOwnerReferences()) > 0
		if !collected && !slices.Contains(allowed, o.GetKind()) && !slices.Contains(allowed, describe(&o)) {
			left[describe(&o)] = true
		}
	}
	if len(left) > 0 {
		return fmt.Errorf("the deletion left %s; if that is intended, list them in expect.retained",
			strings.Join(slices.Sorted(maps.Keys(left)), ", "))
	}
	return nil
}
