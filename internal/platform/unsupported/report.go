package unsupported

import (
	"context"
	"log/slog"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/tools/events"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/task"
)

// renewal is how often a source is listed, so that its events are recorded again before Kubernetes discards them.
const renewal = 45 * time.Minute

// retry gives the delay after a failure. Nothing that the controller may watch announces a new CRD or permission.
var retry = core.Backoff{Initial: time.Second, Max: 30 * time.Second}

// Reporter records an event on each annotated object of an unsupported kind. It caches no objects.
type Reporter struct {
	Client metadata.Interface
	Events events.EventRecorder
	Log    *slog.Logger

	mu sync.Mutex
	// reported has the time of each object's last event.
	reported map[types.UID]time.Time
}

// Start runs the reporter until ctx is done.
func (r *Reporter) Start(ctx context.Context) error {
	r.reported = map[types.UID]time.Time{}
	var watches task.Group
	for _, s := range sources {
		watches.Go(func() {
			for failures := 0; ctx.Err() == nil; {
				if err := r.follow(ctx, s); err == nil {
					failures = 0
				} else if failures++; failures == 1 {
					r.Log.Debug("cannot look for annotations on an unsupported kind", "resource", s.GroupResource().String(), "error", err)
				}
				r.forget()
				_ = core.Sleep(ctx, retry.Delay(failures)) // The loop ends with ctx.
			}
		})
	}
	watches.Wait()
	return nil
}

// follow lists a source and watches it until the next renewal.
func (r *Reporter) follow(ctx context.Context, s source) error {
	ctx, cancel := context.WithTimeout(ctx, renewal)
	defer cancel()
	version, err := s.list(ctx, r.Client, metav1.NamespaceAll, r.report)
	if err != nil {
		return err
	}
	for err == nil {
		if version, err = r.watch(ctx, s, version); err == nil {
			err = core.Sleep(ctx, retry.Initial)
		}
	}
	if apierrors.IsForbidden(err) { // The role of an earlier release allows only lists, which are too costly to repeat soon.
		<-ctx.Done()
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// watch reports the changes after a version until the server ends the watch, and returns the last version.
func (r *Reporter) watch(ctx context.Context, s source, version string) (string, error) {
	w, err := r.Client.Resource(s.GroupVersionResource).Watch(ctx, metav1.ListOptions{ResourceVersion: version, AllowWatchBookmarks: true})
	if err != nil {
		return "", err
	}
	defer w.Stop()
	for e := range w.ResultChan() {
		item, ok := e.Object.(*metav1.PartialObjectMetadata)
		if !ok {
			return "", apierrors.FromObject(e.Object)
		}
		version = item.ResourceVersion
		if o, ok := s.subject(item); ok && (e.Type == watch.Added || e.Type == watch.Modified) {
			r.report(o)
		}
	}
	return version, nil
}

func (r *Reporter) report(o Object) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if o.Annotated && time.Since(r.reported[o.UID]) > renewal/2 {
		r.reported[o.UID] = time.Now()
		r.Events.Eventf(&o.ObjectReference, nil, corev1.EventTypeWarning, Reason, "Adopt", "%s; %s", o.Cause(), o.NextStep())
	}
}

// forget discards the times that no longer suppress an event.
func (r *Reporter) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for uid, at := range r.reported {
		if time.Since(at) > renewal/2 {
			delete(r.reported, uid)
		}
	}
}
