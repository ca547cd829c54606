package adopt

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/metadata"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/adopt"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/address"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/platform/unsupported"
)

const (
	adoptFieldManager = "radial-adopt"
	// adoptConcurrency is the number of requests that radial adopt sends at once.
	adoptConcurrency = 8
)

// adoptCluster reads and writes a cluster with the user's permissions.
type adoptCluster struct {
	client   dynamic.Interface
	metadata metadata.Interface
	// unread describes what could not be read. notInstalled is set if the cluster does not serve Recipes.
	unread       []string
	notInstalled bool
}

func newAdoptCluster(k *cmdutil.KubernetesFlags) (*adoptCluster, error) {
	clients, err := k.Clients("adopt from")
	if err != nil {
		return nil, err
	}
	c := &adoptCluster{}
	if c.metadata, err = clients.Metadata(); err != nil {
		return nil, err
	}
	c.client, err = clients.Dynamic()
	return c, err
}

func (c *adoptCluster) objects(kind, namespace string) dynamic.ResourceInterface {
	resource := schema.GroupVersionResource{Version: "v1", Resource: strings.ToLower(kind) + "s"}
	if k := workload.KindNamed(kind); k != nil {
		resource = k.GroupVersionResource()
	}
	switch kind {
	case "Recipe":
		resource = cmdutil.RecipesGVR
	case "Namespace":
		return c.client.Resource(resource)
	}
	return c.client.Resource(resource).Namespace(namespace)
}

// listPermitted lists the objects of a kind in one namespace or in all. If the user may not, it records the consequence and returns nil.
func listPermitted[T any](ctx context.Context, c *adoptCluster, kind, namespace, selector, consequence string) ([]T, error) {
	items, err := kube.ListAs[T](ctx, c.objects(kind, namespace), selector)
	if apierrors.IsForbidden(err) {
		c.unread = append(c.unread, fmt.Sprintf("you may not list %ss, so %s", kind, consequence))
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("cannot list the %ss of %s: %w", kind, describeScope(namespace), err)
	}
	return items, nil
}

func describeScope(namespace string) string {
	if namespace == metav1.NamespaceAll {
		return "all namespaces"
	}
	return "namespace " + namespace
}

// read returns the workloads, Services and Recipes of a namespace.
func (c *adoptCluster) read(ctx context.Context, name string) (adopt.Namespace, error) {
	ns, err := c.readObjects(ctx, name)
	if err != nil {
		return ns, err
	}

	switch live, err := c.objects("Namespace", "").Get(ctx, name, metav1.GetOptions{}); {
	case apierrors.IsNotFound(err):
		return ns, core.Errorf(core.CodeNotFound, "namespace %s does not exist (use -n to select another)", name)
	case apierrors.IsForbidden(err): // The members of a team may read their namespace.
	case err != nil:
		return ns, fmt.Errorf("cannot read namespace %s: %w", name, err)
	default:
		ns.PinnedEnvironment = pinnedEnvironment(live)
		if live.GetLabels()[access.TeamKey] != "" {
			ns.TeamApplication = suppliedApplication(live)
		}
	}
	return ns, nil
}

// readAll returns the cluster's namespaces, sorted by name, and their workloads, Services and Recipes.
func (c *adoptCluster) readAll(ctx context.Context) ([]corev1.Namespace, map[string]adopt.Namespace, error) {
	namespaces, err := kube.ListAs[corev1.Namespace](ctx, c.objects("Namespace", ""), "")
	if err != nil {
		return nil, nil, fmt.Errorf("cannot list the namespaces, so select one with -n: %w", err)
	}
	slices.SortFunc(namespaces, func(a, b corev1.Namespace) int { return cmp.Compare(a.Name, b.Name) })

	mixed, err := c.readObjects(ctx, metav1.NamespaceAll)
	return namespaces, byNamespace(mixed), err
}

// byNamespace divides the objects of several namespaces.
func byNamespace(mixed adopt.Namespace) map[string]adopt.Namespace {
	all := map[string]adopt.Namespace{}
	add := func(name string, change func(*adopt.Namespace)) {
		ns := all[name]
		ns.Name, ns.Incomplete = name, mixed.Incomplete
		change(&ns)
		all[name] = ns
	}

	for _, w := range mixed.Workloads {
		add(w.Namespace, func(ns *adopt.Namespace) { ns.Workloads = append(ns.Workloads, w) })
	}
	for _, s := range mixed.Services {
		add(s.Namespace, func(ns *adopt.Namespace) { ns.Services = append(ns.Services, s) })
	}
	for _, r := range mixed.Recipes {
		add(r.Namespace, func(ns *adopt.Namespace) { ns.Recipes = append(ns.Recipes, r) })
	}
	return all
}

// readObjects returns the objects of one namespace or of all.
func (c *adoptCluster) readObjects(ctx context.Context, name string) (ns adopt.Namespace, err error) {
	ns.Name = name
	for _, kind := range workload.Kinds {
		items, err := listPermitted[unstructured.Unstructured](ctx, c, kind.Name, name, "", "they are not adopted")
		if err != nil {
			return ns, err
		}
		for i := range items {
			ns.Workloads = append(ns.Workloads, adopt.WorkloadOf(workload.Of(&items[i])))
		}
	}
	if len(c.unread) == len(workload.Kinds) {
		return ns, fmt.Errorf("you may not list any workloads in %s: ask for that permission, or select another with -n", describeScope(name))
	}

	ns.Services, err = listPermitted[corev1.Service](ctx, c, "Service", name, "", "connections between workloads are missing")
	if err != nil {
		return ns, err
	}
	ns.Incomplete = len(c.unread) > 0

	ns.Recipes, err = listPermitted[radapp.Recipe](ctx, c, "Recipe", name, "", "a proposed Recipe may already exist")
	if c.notInstalled = apierrors.IsNotFound(err); c.notInstalled {
		c.unread, err = append(c.unread, "the cluster serves no Recipes; install Radial before you apply the proposal"), nil
	}
	return ns, err
}

// readNeighbors reads the Services of all namespaces, and the other objects of those that a namespace's addresses lead to. Most members of
// a team may read none of them, so a note names only an address that is affected.
func (c *adoptCluster) readNeighbors(ctx context.Context, ns *adopt.Namespace, o adopt.Options) error {
	services, err := kube.ListAs[corev1.Service](ctx, c.objects("Service", metav1.NamespaceAll), "")
	if apierrors.IsForbidden(err) {
		ns.NeighborsUnknown = true
		return nil
	} else if err != nil {
		return fmt.Errorf("cannot list the Services of other namespaces: %w", err)
	}
	ns.Neighbors = byNamespace(adopt.Namespace{Services: services})
	delete(ns.Neighbors, ns.Name)

	for _, name := range ns.Reaches(o) {
		reader := &adoptCluster{client: c.client}
		other, err := reader.readObjects(ctx, name)
		if err != nil {
			c.unread = append(c.unread, "the targets of some addresses are unknown: "+err.Error())
			ns.NeighborsUnknown = true
		}
		if other.Incomplete {
			ns.NeighborsUnknown = true
		}
		other.Services = ns.Neighbors[name].Services
		ns.Neighbors[name] = other
	}
	return ctx.Err()
}

// unsupportedNotes describes the objects that run pods but cannot be adopted, by namespace. Failing to read them stops nothing.
func (c *adoptCluster) unsupportedNotes(ctx context.Context, namespace string) map[string][]string {
	found, err := unsupported.Find(ctx, c.metadata, namespace)
	if apierrors.IsForbidden(err) {
		c.unread = append(c.unread, "you may not list Pods or ReplicaSets, so workloads of unsupported kinds may go unmentioned")
	} else if err != nil {
		c.unread = append(c.unread, "workloads of unsupported kinds may go unmentioned: "+err.Error())
	}

	notes := map[string][]string{}
	for _, o := range found {
		note := fmt.Sprintf("%s %s is skipped because Radial does not support the kind %s", o.Kind, o.Name, o.GroupVersionKind().GroupKind())
		if o.Annotated {
			note += ", and its radapp.io annotations have no effect; " + o.NextStep()
		}
		notes[o.Namespace] = append(notes[o.Namespace], note)
	}
	return notes
}

// readData reads, by name, the Secrets and ConfigMaps that the selected workloads refer to. It also tries the ConfigMaps of the
// others, which say whether settings are shared.
func (c *adoptCluster) readData(ctx context.Context, ns *adopt.Namespace, o adopt.Options) error {
	needed := map[adopt.Object]bool{}
	for _, w := range ns.Workloads {
		for _, object := range w.References() {
			if o.Selects(w) || object.Kind == address.KindConfigMap {
				needed[object] = needed[object] || o.Selects(w)
			}
		}
	}
	ns.Data = map[adopt.Object]map[string]string{}
	var mu sync.Mutex
	var requests errgroup.Group
	requests.SetLimit(adoptConcurrency)
	for object, isNeeded := range needed {
		requests.Go(func() error {
			data, err := c.content(ctx, ns.Name, object)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case !isNeeded && (apierrors.IsForbidden(err) || apierrors.IsNotFound(err)):
				return nil
			case apierrors.IsForbidden(err):
				c.unread = append(c.unread,
					fmt.Sprintf("you may not get %s of namespace %s, so connections that it configures are guessed or missing", object, ns.Name))
				return nil
			case apierrors.IsNotFound(err):
				c.unread = append(c.unread, fmt.Sprintf("a workload of namespace %s refers to %s, which does not exist", ns.Name, object))
			case err != nil:
				return fmt.Errorf("cannot read %s of namespace %s: %w", object, ns.Name, err)
			}
			ns.Data[object] = data
			return nil
		})
	}
	return requests.Wait()
}

func (c *adoptCluster) content(ctx context.Context, namespace string, o adopt.Object) (map[string]string, error) {
	u, err := c.objects(o.Kind, namespace).Get(ctx, o.Name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	data, _, err := unstructured.NestedStringMap(u.Object, "data")
	if err != nil || o.Kind != "Secret" {
		return data, err
	}
	var secret corev1.Secret
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &secret)
	for key, value := range secret.Data {
		data[key] = string(value)
	}
	return data, err
}

// releaseSources returns the template of each object of a Helm release, or nil if Helm's record is not available.
func (c *adoptCluster) releaseSources(ctx context.Context, namespace, release string) (map[adopt.Object]string, error) {
	records, err := listPermitted[corev1.Secret](ctx, c, "Secret", namespace, "owner=helm,status=deployed,name="+release,
		"templates are matched by name instead of by Helm's release record")
	if len(records) == 0 {
		return nil, err
	}
	return adopt.ReleaseSources(string(records[0].Data["release"])), nil
}

// write creates the missing Recipes and adds the missing annotations. It continues after a failure, and returns the
// number of changed objects and a message for each failure.
func (c *adoptCluster) write(ctx context.Context, p *adopt.Proposal) (changed int, failures []string) {
	var mu sync.Mutex
	record := func(action string, err error) {
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			failures = append(failures, fmt.Sprintf("cannot %s: %v", action, err))
		} else {
			changed++
		}
	}
	for _, r := range p.Recipes {
		if !r.Exists {
			object := &unstructured.Unstructured{Object: r.Manifest(p.Namespace)}
			_, err := c.objects("Recipe", p.Namespace).Create(ctx, object, metav1.CreateOptions{FieldManager: adoptFieldManager})
			if record("create Recipe "+r.Name, err); err != nil {
				p.Disconnect(r)
			}
		} else if object := (adopt.Object{Kind: "Recipe", Name: r.Name}); len(r.Missing) > 0 {
			record("annotate "+object.String(), c.annotate(ctx, p.Namespace, object, r.Missing))
		}
	}
	var requests errgroup.Group
	requests.SetLimit(adoptConcurrency)
	for _, a := range p.Workloads {
		if len(a.Missing) > 0 {
			requests.Go(func() error {
				record("annotate "+a.Object.String(), c.annotate(ctx, p.Namespace, a.Object, a.Missing))
				return nil
			})
		}
	}
	_ = requests.Wait() // Errors are in failures.
	slices.Sort(failures)
	return changed, failures
}

func (c *adoptCluster) annotate(ctx context.Context, namespace string, o adopt.Object, annotations map[string]string) error {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": annotations}})
	if err == nil {
		options := metav1.PatchOptions{FieldManager: adoptFieldManager}
		_, err = c.objects(o.Kind, namespace).Patch(ctx, o.Name, types.MergePatchType, patch, options)
	}
	return err
}
