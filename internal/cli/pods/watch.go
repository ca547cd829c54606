package pods

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/ownership"
	"github.com/radial-project/radial/internal/platform/listwatch"
)

var retryBackoff = core.Backoff{Initial: 100 * time.Millisecond, Max: 5 * time.Second}

// Selection is some of the pods of a namespace.
type Selection struct {
	Namespace string
	// Labels and Fields are selectors, which may be empty. If there are Owners, a pod must also belong to one of them.
	Labels, Fields string
	Owners         []*unstructured.Unstructured
}

// Select returns the selection of the pods of some owners for each of their namespaces.
func Select(owners ...*unstructured.Unstructured) (all []Selection) {
	for _, o := range owners {
		if isService(o) { // It owns no pods, and is a subject only by itself.
			all = append(all, Selection{Namespace: o.GetNamespace(), Labels: serviceSelector(o)})
		} else if i := slices.IndexFunc(all, func(s Selection) bool { return s.Namespace == o.GetNamespace() }); i >= 0 {
			all[i].Labels, all[i].Owners = "", append(all[i].Owners, o)
		} else {
			all = append(all, Selection{Namespace: o.GetNamespace(), Labels: ownership.Selector(o), Owners: []*unstructured.Unstructured{o}})
		}
	}
	return all
}

// podSet holds the pods of a selection by name, as of a resource version.
type podSet struct {
	Selection
	cluster *Cluster
	pods    map[string]*corev1.Pod
	version string
}

// list returns the pods of a selection.
func (c *Cluster) list(ctx context.Context, s Selection) (*podSet, error) {
	set := &podSet{Selection: s, cluster: c, pods: map[string]*corev1.Pod{}}
	list, err := c.podsIn(s.Namespace).List(ctx, metav1.ListOptions{LabelSelector: s.Labels, FieldSelector: s.Fields})
	if err != nil {
		return nil, Explain(err, "list", "pods", s.Namespace)
	}
	for i := range list.Items {
		if err := set.put(ctx, &list.Items[i]); err != nil {
			return nil, err
		}
	}
	set.version = list.GetResourceVersion()
	return set, nil
}

func (c *Cluster) podsIn(namespace string) dynamic.ResourceInterface {
	return c.Dynamic.Resource(corev1.SchemeGroupVersion.WithResource("pods")).Namespace(namespace)
}

func (s *podSet) put(ctx context.Context, live *unstructured.Unstructured) error {
	if len(s.Owners) > 0 {
		if i, err := s.cluster.tracer.Owner(ctx, live, s.Owners); i < 0 {
			delete(s.pods, live.GetName())
			return err
		}
	}
	s.pods[live.GetName()] = new(corev1.Pod)
	return runtime.DefaultUnstructuredConverter.FromUnstructured(live.Object, s.pods[live.GetName()])
}

// sorted returns the pods, the oldest first.
func (s *podSet) sorted() []*corev1.Pod {
	return slices.SortedFunc(maps.Values(s.pods), func(a, b *corev1.Pod) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name))
	})
}

// watch calls changed with the pods of a selection, and again after each change. It survives outages, and returns when
// the context is done or a right is missing.
func (c *Cluster) watch(ctx context.Context, s Selection, changed func([]*corev1.Pod)) error {
	var set *podSet
	return listwatch.Loop[*unstructured.Unstructured]{
		List: func(ctx context.Context) (_ string, err error) {
			if set, err = c.list(ctx, s); err != nil {
				return "", err
			}
			changed(set.sorted())
			return set.version, nil
		},
		Watch: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			options.LabelSelector, options.FieldSelector = s.Labels, s.Fields
			w, err := c.podsIn(s.Namespace).Watch(ctx, options)
			return w, Explain(err, "watch", "pods", s.Namespace)
		},
		Changed: func(ctx context.Context, live *unstructured.Unstructured, deleted bool) error {
			if deleted {
				delete(set.pods, live.GetName())
			} else if err := set.put(ctx, live); err != nil {
				return err
			}
			changed(set.sorted())
			return nil
		},
		Failed: func(f listwatch.Failure) error {
			if core.IsCode(f.Err, core.CodeForbidden) {
				return f.Err
			}
			if !f.Repeated {
				c.Notify("Warning: " + f.Err.Error() + ". Reconnecting.")
			}
			return nil
		},
	}.Run(ctx)
}
