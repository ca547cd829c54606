package adoption

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	radial "github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
)

// A tombstone is a ConfigMap in the controller's namespace that records a deletion that the control plane has
// not accepted yet. It lets the deletion of a namespace or a `helm uninstall` finish while the server is down.
// That of a deleted workload stays until the resource is gone, because a cloud may refuse to delete its identity and roles.
const (
	// tombstoneLabel marks the record of a deletion that the server has not accepted or finished yet, or that awaits
	// the deletion of a hook Job.
	//
	//radial:label on ConfigMaps in the controller's namespace; by the controller
	tombstoneLabel = "radapp.io/tombstone"
	// tombstoneKind is the kind under which the Waker tracks tombstones.
	tombstoneKind = "Tombstone"

	keyID      = "id"
	keyVersion = "apiVersion"
	keyOwner   = "ownerUid"
	keyObject  = "object" // Its value is the workload's <namespace>/<name>.
	// keyUntilGone is set if the workload was deleted. One that has only opted out may return, and keep its resource.
	keyUntilGone = "untilGone"
	// keyHook is set if the tombstone was written in advance for a hook Job, whose deletion it awaits.
	keyHook = "hook"

	// maxTombstonePause limits the pause before a failed deletion is repeated, which grows with the tombstone's age.
	maxTombstonePause = 5 * time.Minute
)

// deletionMayFail reports whether the resource of a deleted workload has outputs to delete, such as roles.
func (p *pass) deletionMayFail(ctx context.Context, id core.ID) bool {
	if p.stopReason != stopDeleted {
		return false
	}
	r, _, err := p.r.API.Get(ctx, id, containerVersion)
	if err != nil {
		return !core.IsCode(err, core.CodeNotFound)
	}
	status, _ := r.Properties["status"].(map[string]any)
	outputs, _ := status["outputResources"].([]any)
	return slices.ContainsFunc(outputs, func(output any) bool {
		fields, _ := output.(map[string]any)
		return fields["radiusManaged"] == true
	})
}

// writeTombstones creates and queues a tombstone for each id. It is idempotent, because a tombstone's name is
// derived from the id and the workload's UID.
func (p *pass) writeTombstones(ctx context.Context, ids []core.ID) error {
	r, uid := cmp.Or(p.r.parent, p.r), string(p.current.UID)
	for _, id := range ids {
		tombstone := &corev1.ConfigMap{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: r.Namespace, Name: tombstoneName(id, p.current.UID), Labels: map[string]string{tombstoneLabel: "true"},
			},
			Data: map[string]string{keyID: id.String(), keyVersion: containerVersion, keyOwner: uid, keyObject: p.key.String()},
		}
		if p.stopReason != stopOptedOut {
			tombstone.Data[keyUntilGone] = "true"
		}
		if p.stopReason == "" {
			tombstone.Data[keyHook] = "true"
		}
		if err := r.Client.Create(ctx, tombstone); err != nil && !apierrors.IsAlreadyExists(err) {
			return err
		}
		r.queueTombstone(tombstone.Name)
	}
	return nil
}

func tombstoneName(id core.ID, owner types.UID) string {
	sum := sha256.Sum256([]byte(id.Key() + "\x00" + string(owner)))
	return "tombstone-" + hex.EncodeToString(sum[:8])
}

func (r *Reconciler) queueTombstone(name string) {
	r.mu.Lock()
	q := r.tombstones
	r.mu.Unlock()
	if q != nil {
		q.AddRateLimited(reconcile.Request{NamespacedName: client.ObjectKey{Namespace: r.Namespace, Name: name}})
	}
}

// queueTombstones queues the tombstones that an earlier process left.
func (r *Reconciler) queueTombstones(ctx context.Context, q pairing.Queue) {
	var list corev1.ConfigMapList
	read := func() error {
		return r.Reader.List(ctx, &list, client.InNamespace(r.Namespace), client.HasLabels{tombstoneLabel})
	}
	_ = core.Backoff{Initial: time.Second, Max: time.Minute}.Retry(ctx, read, func(err error) bool {
		r.Log.Warn("cannot list deferred deletions", "namespace", r.Namespace, "error", err)
		return true
	}) // It fails only when the controller stops.
	for i := range list.Items {
		q.Add(reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&list.Items[i])})
	}
}

// setupTombstones registers the controller that retries deferred deletions. It does not watch ConfigMaps: tombstones
// are queued when they are written and at start-up.
func (r *Reconciler) setupTombstones(mgr manager.Manager) error {
	queued := source.Func(func(ctx context.Context, q pairing.Queue) error {
		r.mu.Lock()
		r.tombstones = q
		r.mu.Unlock()
		go r.queueTombstones(ctx, q)
		return nil
	})
	return builder.ControllerManagedBy(mgr).Named("tombstone").
		WatchesRawSource(queued).
		WatchesRawSource(r.Waker.Source(tombstoneKind)).
		WithOptions(controller.Options{
			SkipNameValidation: ptr.To(true),
			// A reconnect of the change stream requeues tombstones. This backoff covers a server that is
			// reachable but rejects the deletion.
			RateLimiter: workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](500*time.Millisecond, time.Minute),
		}).
		Complete(pairing.Traced("tombstone", reconcile.Func(r.reconcileTombstone)))
}

// reconcileTombstone requests a deferred deletion. It deletes the tombstone once the control plane has accepted
// the request, unless it has [keyUntilGone], or when the resource no longer exists.
func (r *Reconciler) reconcileTombstone(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	o := pairing.Object{Kind: tombstoneKind, Namespace: req.Namespace, Name: req.Name}
	tombstone := new(corev1.ConfigMap)
	if err := r.Reader.Get(ctx, req.NamespacedName, tombstone); err != nil {
		r.Waker.Forget(o)
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	namespace, name, _ := strings.Cut(tombstone.Data[keyObject], "/")
	if tombstone.Data[keyHook] != "" {
		if exists, err := r.hookExists(ctx, client.ObjectKey{Namespace: namespace, Name: name}, tombstone.Data[keyOwner]); err != nil {
			return reconcile.Result{}, err
		} else if exists {
			return reconcile.Result{RequeueAfter: hookRecheck}, nil
		}
	}
	id, err := core.ParseID(tombstone.Data[keyID])
	if err == nil && id.IsResource() {
		r.Waker.Track(o, true, id)
		ctx := radial.WithNamespace(ctx, core.Namespace{Cluster: r.Cluster, Name: namespace})
		running, err := r.repeatDeletion(ctx, id, tombstone.Data)
		if running && tombstone.Data[keyUntilGone] != "" {
			r.Waker.Forget(o) // Its failure must not start the next attempt at once.
			return reconcile.Result{RequeueAfter: min(max(r.now().Sub(tombstone.CreationTimestamp.Time), time.Second), maxTombstonePause)}, nil
		}
		switch core.CodeOf(err) {
		case "", core.CodeNotFound, core.CodeNameConflict, core.CodeInvalidResourceType:
			// The deletion was accepted, or the resource is gone or has another owner.
		default:
			return reconcile.Result{}, errors.Join(errors.New("deferred deletion failed"), err)
		}
	}
	r.Waker.Forget(o)
	return reconcile.Result{}, client.IgnoreNotFound(r.Client.Delete(ctx, tombstone, client.Preconditions{UID: &tombstone.UID}))
}

// repeatDeletion requests the deletion that a tombstone records, and reports whether it is running. It does not interrupt one that is.
func (r *Reconciler) repeatDeletion(ctx context.Context, id core.ID, data map[string]string) (running bool, _ error) {
	if live, _, err := r.API.Get(ctx, id, data[keyVersion]); err == nil && radial.State(live) == core.StateDeleting {
		return true, nil
	}
	accepted, err := r.Runner.Delete(ctx, id, data[keyVersion], data[keyOwner], deletion.Removed)
	return err == nil && accepted.Token != "", err
}
