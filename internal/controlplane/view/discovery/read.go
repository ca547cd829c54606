package discovery

import (
	"context"
	"errors"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/share"
)

const (
	requestTimeout = 15 * time.Second
	// watchSeconds limits one request of a watch, because an API server checks permissions only when a request begins.
	watchSeconds int64 = 300
	pageSize     int64 = 100
)

// selection names the objects of a kind in a namespace, or in the whole cluster if its name is empty. name, if set, selects one.
type selection struct {
	in   core.Namespace
	kind schema.GroupKind
	name string
}

func (s selection) fieldSelector() string {
	if s.name == "" {
		return ""
	}
	return fields.OneTermEqualSelector("metadata.name", s.name).String()
}

// withSlot runs read when the tenant of a namespace has a slot for it.
func (f *Finder) withSlot(ctx context.Context, in core.Namespace, read func() error) error {
	leave, err := f.reads.Enter(share.WithTenant(ctx, share.Namespace(in)), nil)
	if err != nil {
		return err
	}
	defer leave()
	return read()
}

func (f *Finder) connect(ctx context.Context, s selection) (dynamic.ResourceInterface, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client, err := f.o.Connect(ctx, s.in.Cluster, s.kind)
	if err != nil {
		return nil, err
	}
	return client.Namespace(s.in.Name), nil
}

// list passes the selected objects to each, page by page, and returns the version to watch from. The caller holds a slot.
func (f *Finder) list(ctx context.Context, s selection, each func(*unstructured.Unstructured)) (version string, _ error) {
	client, err := f.connect(ctx, s)
	if err != nil {
		return "", err
	}

	options := metav1.ListOptions{Limit: pageSize, FieldSelector: s.fieldSelector()}
	for range kubernetes.MaxPages {
		page, err := readPage(ctx, client, options)
		if isTooLarge(err) && options.Limit > 1 {
			options.Limit /= 10
			continue
		}
		if err != nil {
			return "", err
		}

		for i := range page.Items {
			if s.name == "" || page.Items[i].GetName() == s.name {
				each(&page.Items[i])
			}
		}
		if options.Continue = page.GetContinue(); options.Continue == "" {
			return page.GetResourceVersion(), nil
		}
	}
	return "", kubernetes.ErrTooManyPages
}

// readPage takes nothing from the memory that requests and the lists of health share. The few slots bound its use instead.
func readPage(ctx context.Context, client dynamic.ResourceInterface, options metav1.ListOptions) (*unstructured.UnstructuredList, error) {
	workBudget := budget.Start(ctx, nil)
	defer workBudget.End()
	ctx, cancel := context.WithTimeout(workBudget, requestTimeout)
	defer cancel()
	return client.List(ctx, options)
}

func isTooLarge(err error) bool {
	return errors.Is(err, httpclient.ErrRefused) || core.IsCode(err, core.CodeTooLarge)
}

// opener returns the function that opens a watch of the selected objects.
func (f *Finder) opener(s selection) func(context.Context, metav1.ListOptions) (watch.Interface, error) {
	return func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
		client, err := f.connect(ctx, s)
		if err != nil {
			return nil, err
		}

		options.TimeoutSeconds = new(watchSeconds)
		if s.name != "" {
			options.FieldSelector = s.fieldSelector()
		}
		return client.Watch(ctx, options)
	}
}
