package pairing

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// A controller that stops in order leaves a bookmark: its position in the change stream, and the versions of the objects that were up to
// date there. The next one resumes the stream, and skips each object that still has its version and whose resources have not changed. It
// removes the bookmark, so that everything is compared after a kill. So it is after an upgrade, or if the server cannot resume the stream.

const (
	// BookmarkName is the name of the ConfigMap with the bookmark.
	BookmarkName = "radial-controller-bookmark"
	keyBookmark  = "bookmark.json"
	// bookmarkTimeout limits the delay of a start or a stop.
	bookmarkTimeout = 3 * time.Second
	// bookmarkLifetime is how long after a start the objects can be resumed.
	bookmarkLifetime = 5 * time.Minute
)

type bookmark struct {
	Release  string                `json:"release"`
	Position client.StreamPosition `json:"position"`
	// Secrets has the resource version of each object's Secret, by the version of the object.
	Secrets map[string]string `json:"secrets"`
}

// resumption is what is left of the bookmark that a Waker has started from.
type resumption struct {
	secrets map[string]string
	// changed has the keys of the resources that have changed since the bookmark.
	changed map[string]bool
}

// settlement describes an object that is up to date. It is zero while a reconcile has not said so.
type settlement struct{ version, secretVersion string }

// Bookmarks stores the bookmark of a [Waker] in the controller's namespace.
type Bookmarks struct {
	Writer kube.Writer
	// Reader must read from the API server.
	Reader    kube.Reader
	Namespace string
}

func (s *Bookmarks) configMap() *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: s.Namespace, Name: BookmarkName}}
}

// take reads and removes the bookmark. It returns the zero value if there is none.
func (s *Bookmarks) take(ctx context.Context) (b bookmark, _ error) {
	ctx, cancel := context.WithTimeout(ctx, bookmarkTimeout)
	defer cancel()
	stored := s.configMap()
	if err := s.Reader.Get(ctx, kube.ObjectKeyFromObject(stored), stored); err != nil {
		return b, kube.IgnoreNotFound(err)
	}
	if err := s.Writer.Delete(ctx, stored); err != nil {
		return b, err
	}
	if err := json.Unmarshal([]byte(stored.Data[keyBookmark]), &b); err != nil {
		return bookmark{}, fmt.Errorf("cannot decode ConfigMap %s: %w", BookmarkName, err)
	}
	return b, nil
}

// save stores a bookmark, also after ctx is done.
func (s *Bookmarks) save(ctx context.Context, b bookmark) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), bookmarkTimeout)
	defer cancel()
	content, err := json.Marshal(b)
	if err != nil {
		return err
	}
	stored := s.configMap()
	stored.Data = map[string]string{keyBookmark: string(content)}
	return s.Writer.Create(ctx, stored)
}

// openBookmark lets [Waker.Resume] answer, and returns the position from which to watch.
func (w *Waker) openBookmark(ctx context.Context) client.StreamPosition {
	defer close(w.opened)
	if w.Bookmarks == nil {
		return client.StreamPosition{}
	}
	b, err := w.Bookmarks.take(ctx)
	if err != nil {
		w.log.Info("cannot use the bookmark of the last controller, so all workloads are compared", "error", err)
	}
	if b.Release != core.Version {
		return client.StreamPosition{}
	}
	w.log.Info("resuming from the bookmark of the last controller", "workloads", len(b.Secrets))

	w.mu.Lock()
	defer w.mu.Unlock()
	w.resumption, w.position = &resumption{secrets: b.Secrets, changed: map[string]bool{}}, b.Position
	time.AfterFunc(bookmarkLifetime, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.resumption = nil
	})
	return b.Position
}

// leaveBookmark runs after the last change has been received.
func (w *Waker) leaveBookmark(ctx context.Context) {
	w.mu.Lock()
	b := bookmark{Release: core.Version, Position: w.position, Secrets: map[string]string{}}
	for o, s := range w.settled {
		if s.version != "" && w.compared[o] {
			b.Secrets[s.version] = s.secretVersion
		}
	}
	w.mu.Unlock()
	if w.Bookmarks == nil || b.Position.Source == "" || len(b.Secrets) == 0 {
		return
	}
	if err := w.Bookmarks.save(ctx, b); err != nil {
		w.log.Info("cannot leave a bookmark, so the next controller compares all workloads", "error", err)
	}
}

// Settle records that the running reconcile has left an object up to date, unless the object has been requeued meanwhile. version must
// cover all that the reconcile depends on, apart from the tracked resources and the object's Secret.
func (w *Waker) Settle(o Object, version, secretVersion string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, isCurrent := w.settled[o]; isCurrent {
		w.settled[o] = settlement{version, secretVersion}
	}
}

// MayResume reports whether there is a bookmark, and this process has not seen the object yet.
func (w *Waker) MayResume(ctx context.Context, o Object) bool {
	if w.Bookmarks == nil {
		return false
	}
	select {
	case <-w.opened:
	case <-ctx.Done():
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	_, isTracked := w.objects[o]
	return w.resumption != nil && !isTracked
}

// Resume reports whether a tracked object needs no reconcile, because the last controller has settled this version of it. The caller must
// still check that its Secret has the returned version.
func (w *Waker) Resume(o Object, version string) (secretVersion string, resumed bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.resumption == nil {
		return "", false
	}
	for _, key := range w.objects[o].ids {
		if w.resumption.changed[key] {
			return "", false
		}
	}

	if secretVersion, resumed = w.resumption.secrets[version]; resumed {
		w.settled[o] = settlement{version, secretVersion}
		w.readDirectly(o)
	}
	return secretVersion, resumed
}
