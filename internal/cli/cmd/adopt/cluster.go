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
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/platform/unsupported"
)

const (
	adoptFieldManager = "radial-adopt"
	// adoptConcurrency is the number of requests that radial adopt sends at once.
	adoptConcurrency = 8
)

// adoptCluster reads and writes one namespace with the user's permissions.
type adoptCluster struct {
	client    dynamic.Interface
	metadata  metadata.Interface
	namespace string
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
	if c.namespace, err = k.SelectedNamespace(); err != nil {
		return nil, err
	}
	if c.metadata, err = clients.Metadata(); err != nil {
		return nil, err
	}
	c.client, err = clients.Dynamic()
	return c, err
}

func (c *adoptCluster) objects(kind string) dynamic.ResourceInterface {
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
	return c.client.Resource(resource).Namespace(c.namespace)
}

// listPermitted lists the objects of a kind. If the user may not, it records the consequence and returns none.
func listPermitted[T any](ctx context.Context, c *adoptCluster, kind, selector, consequence string) ([]T, error) {
	list, err := c.objects(kind).List(ctx, metav1.ListOptions{LabelSelector: selector})
	if apierrors.IsForbidden(err) {
		c.unread = append(c.unread, fmt.Sprintf("you may not list %ss, so %s", kind, consequence))
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("cannot list the %ss of namespace %s: %w", kind, c.namespace, err)
	}
	items := make([]T, len(list.Items))
	for i, item := range list.Items {
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(item.Object, &items[i]); err != nil {
			return nil, fmt.Errorf("cannot decode %s %s: %w", kind, item.GetName(), err)
		}
	}
	return items, nil
}

// read returns the workloads, Services and Recipes of the namespace.
func (c *adoptCluster) read(ctx context.Context) (ns adopt.Namespace, err error) {
	ns.Name = c.namespace
	if ns.Workloads, err = c.readWorkloads(ctx); err != nil {
		return ns, err
	}

	switch live, err := c.objects("Namespace").Get(ctx, c.namespace, metav1.GetOptions{}); {
	case apierrors.IsNotFound(err):
		return ns, core.Errorf(core.CodeNotFound, "namespace %s does not exist (use -n to select another)", c.namespace)
	case apierrors.IsForbidden(err): // The members of a team may read their namespace.
	case err != nil:
		return ns, fmt.Errorf("cannot read namespace %s: %w", c.namespace, err)
	case live.GetLabels()[access.TeamKey] != "":
		ns.TeamApplication = cmp.Or(strings.TrimSpace(live.GetAnnotations()[radapp.AnnotationDefaultApplication]), ns.Name)
	}

	if ns.Services, err = listPermitted[corev1.Service](ctx, c, "Service", "", "connections between workloads are missing"); err != nil {
		return ns, err
	}
	ns.Recipes, err = listPermitted[radapp.Recipe](ctx, c, "Recipe", "", "a proposed Recipe may already exist")
	if c.notInstalled = apierrors.IsNotFound(err); c.notInstalled {
		c.unread, err = append(c.unread, "the cluster serves no Recipes; install Radial before you apply the proposal"), nil
	}
	return ns, err
}

func (c *adoptCluster) readWorkloads(ctx context.Context) (all []adopt.Workload, err error) {
	for _, kind := range workload.Kinds {
		items, err := listPermitted[unstructured.Unstructured](ctx, c, kind.Name, "", "they are not adopted")
		if err != nil {
			return nil, err
		}
		for i := range items {
			all = append(all, adopt.WorkloadOf(workload.Of(&items[i])))
		}
	}
	if len(c.unread) == len(workload.Kinds) {
		return nil, fmt.Errorf("you may not list any workloads in namespace %s: ask for that permission, or select another with -n", c.namespace)
	}
	return all, nil
}

// unsupportedNotes describes the objects that run pods but cannot be adopted. Failing to read them stops nothing.
func (c *adoptCluster) unsupportedNotes(ctx context.Context) (notes []string) {
	found, err := unsupported.Find(ctx, c.metadata, c.namespace)
	if apierrors.IsForbidden(err) {
		c.unread = append(c.unread, "you may not list Pods or ReplicaSets, so workloads of unsupported kinds may go unmentioned")
	} else if err != nil {
		c.unread = append(c.unread, "workloads of unsupported kinds may go unmentioned: "+err.Error())
	}
	for _, o := range found {
		note := fmt.Sprintf("%s %s is skipped because Radial does not support the kind %s", o.Kind, o.Name, o.GroupVersionKind().GroupKind())
		if o.Annotated {
			note += ", and its radapp.io annotations have no effect; " + o.NextStep()
		}
		notes = append(notes, note)
	}
	return notes
}

// readData reads, by name, the Secrets and ConfigMaps that the selected workloads refer to.
func (c *adoptCluster) readData(ctx context.Context, ns *adopt.Namespace, o adopt.Options) error {
	wanted := map[adopt.Object]bool{}
	for _, w := range ns.Workloads {
		if o.Selects(w) {
			for _, object := range w.References() {
				wanted[object] = true
			}
		}
	}
	ns.Data = map[adopt.Object]map[string]string{}
	var mu sync.Mutex
	var requests errgroup.Group
	requests.SetLimit(adoptConcurrency)
	for object := range wanted {
		requests.Go(func() error {
			data, err := c.content(ctx, object)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case apierrors.IsForbidden(err):
				c.unread = append(c.unread, fmt.Sprintf("you may not get %s, so connections that it configures are guessed or missing", object))
				return nil
			case apierrors.IsNotFound(err):
				c.unread = append(c.unread, fmt.Sprintf("a workload refers to %s, which does not exist", object))
			case err != nil:
				return fmt.Errorf("cannot read %s: %w", object, err)
			}
			ns.Data[object] = data
			return nil
		})
	}
	return requests.Wait()
}

func (c *adoptCluster) content(ctx context.Context, o adopt.Object) (map[string]string, error) {
	u, err := c.objects(o.Kind).Get(ctx, o.Name, metav1.GetOptions{})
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
func (c *adoptCluster) releaseSources(ctx context.Context, release string) (map[adopt.Object]string, error) {
	records, err := listPermitted[corev1.Secret](ctx, c, "Secret", "owner=helm,status=deployed,name="+release,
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
			object := &unstructured.Unstructured{Object: r.Manifest(c.namespace)}
			_, err := c.objects("Recipe").Create(ctx, object, metav1.CreateOptions{FieldManager: adoptFieldManager})
			if record("create Recipe "+r.Name, err); err != nil {
				p.Disconnect(r)
			}
		} else if object := (adopt.Object{Kind: "Recipe", Name: r.Name}); len(r.Missing) > 0 {
			record("annotate "+object.String(), c.annotate(ctx, object, r.Missing))
		}
	}
	var requests errgroup.Group
	requests.SetLimit(adoptConcurrency)
	for _, a := range p.Workloads {
		if len(a.Missing) > 0 {
			requests.Go(func() error {
				record("annotate "+a.Object.String(), c.annotate(ctx, a.Object, a.Missing))
				return nil
			})
		}
	}
	_ = requests.Wait() // Errors are in failures.
	slices.Sort(failures)
	return changed, failures
}

func (c *adoptCluster) annotate(ctx context.Context, o adopt.Object, annotations map[string]string) error {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": annotations}})
	if err == nil {
		_, err = c.objects(o.Kind).Patch(ctx, o.Name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: adoptFieldManager})
	}
	return err
}
