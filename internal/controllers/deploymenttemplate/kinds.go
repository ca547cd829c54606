package deploymenttemplate

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/metadata"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/flux"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
)

var (
	definitions = schema.GroupVersionResource{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}
	ownKinds    = []schema.GroupVersionResource{
		radapp.GroupVersion.WithResource("deploymenttemplates"), radapp.GroupVersion.WithResource("deploymentresources"),
	}
	// kindBackoff starts when a CRD has changed, because the API server serves its kind a moment later. Its maximum is also
	// the time after which a missing permission is tried again.
	kindBackoff = core.Backoff{Initial: 100 * time.Millisecond, Max: 5 * time.Minute}
)

// kindWatcher watches kinds that the cluster may not serve yet. An informer would stop the manager if its kind stayed absent.
type kindWatcher struct {
	client    metadata.Interface
	discovery discovery.DiscoveryInterface
	log       *slog.Logger
	// changed has a signal for each CRD of interest, by name.
	changed map[string]chan struct{}
}

func newKindWatcher(client metadata.Interface, d discovery.DiscoveryInterface, log *slog.Logger) *kindWatcher {
	w := &kindWatcher{client: client, discovery: d, log: log, changed: map[string]chan struct{}{}}
	all := slices.Clone(ownKinds)
	for _, kind := range flux.Kinds {
		all = append(all, flux.Resource(kind))
	}
	for _, resource := range all {
		w.changed[resource.GroupResource().String()] = make(chan struct{}, 1)
	}
	return w
}

// watchDefinitions signals the changes of CRDs until ctx is done.
func (w *kindWatcher) watchDefinitions(ctx context.Context) {
	follow(ctx, w.loopOf(definitions), func(_, name string) {
		select {
		case w.changed[name] <- struct{}{}:
		default:
		}
	})
}

// awaitOwnKinds returns when the controller can list Radial's kinds of templates, or when ctx is done.
func (w *kindWatcher) awaitOwnKinds(ctx context.Context) {
	for _, resource := range ownKinds {
		loop, logged := w.loopOf(resource), false
		loop.List = func(ctx context.Context) (string, error) {
			err := w.checkOwnKind(ctx, resource)
			if isAbsent(err) && !logged {
				logged = true
				w.log.Info("not deploying DeploymentTemplates until their CRDs and permissions are installed", "reason", err.Error())
			}
			return "", cmp.Or(err, listwatch.ErrDone)
		}
		_ = loop.Run(ctx) // It fails only with ctx.
	}
}

// checkOwnKind also refuses the CRD that Radius has left behind, which would prune the fields that Radial adds.
func (w *kindWatcher) checkOwnKind(ctx context.Context, resource schema.GroupVersionResource) error {
	if _, err := w.client.Resource(resource).List(ctx, metav1.ListOptions{Limit: 1}); err != nil {
		return fmt.Errorf("cannot list %s: %w", resource.GroupResource(), err)
	}
	served, err := w.discovery.ServerResourcesForGroupVersion(resource.GroupVersion().String())
	if err != nil || slices.ContainsFunc(served.APIResources, func(r metav1.APIResource) bool {
		return r.Name == resource.Resource && slices.Contains(r.Categories, "radial")
	}) {
		return err
	}
	return fmt.Errorf("the CRD is not Radial's: %w", apierrors.NewNotFound(definitions.GroupResource(), resource.GroupResource().String()))
}

func isAbsent(err error) bool { return apierrors.IsNotFound(err) || apierrors.IsForbidden(err) }

type kindLoop = listwatch.Loop[*metav1.PartialObjectMetadata]

// loopOf returns a loop that waits for a change of the CRD while a kind is absent.
func (w *kindWatcher) loopOf(resource schema.GroupVersionResource) kindLoop {
	return kindLoop{
		Watch:   w.client.Resource(resource).Watch,
		Backoff: map[listwatch.Reason]core.Backoff{listwatch.NotServed: kindBackoff, listwatch.Forbidden: kindBackoff},
		Wake:    w.changed[resource.GroupResource().String()],
	}
}

// sourceLoop returns the loop for a kind of Flux's sources, in whichever version the cluster serves.
func (w *kindWatcher) sourceLoop(kind string) kindLoop {
	loop := w.loopOf(flux.Resource(kind))
	loop.Watch = func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
		return flux.InAnyVersion(kind, func(resource schema.GroupVersionResource) (watch.Interface, error) {
			return w.client.Resource(resource).Watch(ctx, options)
		})
	}
	return loop
}

// follow reports each object of a kind, and then each change, until ctx is done. It does not list, which the controller may not.
// Between two watches it reports an empty name, because it may miss deletions then.
func follow(ctx context.Context, loop kindLoop, report func(namespace, name string)) {
	watched := false
	loop.List = func(context.Context) (string, error) {
		if watched {
			report("", "")
		}
		watched = false
		return "", nil
	}
	loop.Woken = func(context.Context) error {
		watched = true
		return nil
	}
	loop.Changed = func(_ context.Context, o *metav1.PartialObjectMetadata, _ bool) error {
		report(o.Namespace, o.Name)
		return nil
	}
	_ = loop.Run(ctx) // It ends only with ctx.
}
