package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// maxAttempts limits the attempts to write an object that other clients create and delete concurrently.
const maxAttempts = 5

// retryBackoff paces an apply that has to be repeated.
var retryBackoff = core.Backoff{Initial: 100 * time.Millisecond, Max: 5 * time.Second}

// Apply implements [extension.Target]. Creating an object takes one request, which fails if the object exists.
// Updating an object that an earlier run of the same owner recorded takes one request, or none if a prefetched
// copy is up to date. In all other cases, Apply reads the object and checks its ownership first.
func (t *Target) Apply(ctx context.Context, r extension.Resource) (extension.State, error) {
	for attempt := 1; ; attempt++ {
		a, err := t.handleForResource(ctx, r, true)
		if err != nil {
			return extension.State{}, err
		}
		sent, err := t.requireDeclared(ctx, a, r)
		if err != nil {
			return extension.State{}, err
		}
		t.markPending(a.object)
		state, err := t.write(ctx, a, r)
		// The kind was cached, but its definition has been deleted since. The next lookup
		// waits for a definition in the same run, or reports that there is none.
		if errors.Is(err, errKindGone) && attempt < maxAttempts && core.Pause(ctx, retryBackoff.Delay(attempt-1)) == nil {
			continue
		}
		if err != nil {
			t.cancelPending(a.object)
		}
		state.Sent = sent
		return state, err
	}
}

func (t *Target) write(ctx context.Context, a objectHandle, r extension.Resource) (extension.State, error) {
	timeout, err := t.readyTimeout(a)
	if err != nil {
		return extension.State{}, err
	}
	if r.NoWait {
		timeout = 0
	}
	if err := a.checkScripts(); err != nil {
		return extension.State{}, err
	}
	if err := t.checkOperator(ctx, a); err != nil {
		return extension.State{}, err
	}
	SetOwner(a.object, r.Owner)

	read, err := t.readForVolumes(ctx, a)
	if err != nil {
		return extension.State{}, err
	}
	if a.withoutClaims, err = t.isNewSetWithoutClaims(ctx, a, r, read); err != nil {
		return extension.State{}, err
	}

	var replaced extension.State // The caller must record a new UID even if the rest fails.
	successor, err := t.prepareVolumes(ctx, a, read)
	if successor != nil {
		read = nil
		replaced.Ref = t.c.ref(successor, r.Owner)
		replaced.Ref.Applied, r.UID = r.Recorded.Applied, replaced.Ref.UID
		if err == nil && r.Record != nil {
			err = r.Record(replaced.Ref)
		}
	}
	if err != nil {
		return replaced, err
	}

	w, err := t.put(ctx, a, r, read)
	if err != nil {
		return replaced, err
	}
	a.guest = isGuest(w.object, a.owner)
	s := extension.State{Ref: t.c.ref(w.object, r.Owner), Unchanged: w.unchanged, Mark: w.mark(), Note: w.note()}
	s.Ref.Applied = a.fingerprintsOf(ctx, w)

	var ready *unstructured.Unstructured
	if err = t.shareScripts(ctx, a, w.object); err == nil {
		err = t.settleClaims(ctx, a, w.object)
	}
	if err == nil {
		ready, err = t.waitReady(ctx, a, w.object, timeout)
	}
	if err == nil {
		err = t.waitServed(ctx, a, ready)
	}
	if err != nil { // The object exists but is not ready. The caller still has to record its UID.
		s.Ref.Applied = mergeFingerprints(s.Ref.Applied, t.lastApplied(a, w.object))
		return extension.State{Ref: s.Ref}, err
	}
	s.Properties = content(ready)
	return s, nil
}

// errStale means that another client has created, changed or deleted the object since it was read, or that it must be read.
var errStale = errors.New("the object was modified concurrently")

// put creates the object, or updates it if the owner may do so. read is the live object if the write has read it already, or nil.
func (t *Target) put(ctx context.Context, a objectHandle, r extension.Resource, read *unstructured.Unstructured) (w written, err error) {
	uid := types.UID(r.UID)
	mayUpdateUnread := !r.Owner.IsZero() && !a.needsLiveValues() && !t.leavesReplicas(a, a.object.Object) && !a.keepsScale()
	live, _ := t.prefetched(ctx, a, uid == "")
	if read == nil {
		live = cmp.Or(live, t.foundUpToDate(a))
	} else if !mayUpdateUnread {
		live = read
	}
	if live != nil && live.GetUID() != uid {
		live = nil
	}
	for range maxAttempts {
		switch {
		case live != nil:
			w, err = t.updateIfChanged(ctx, a, live)
		case uid == "":
			w.object, err = t.create(ctx, a)
		case mayUpdateUnread:
			w, err = t.updateUnread(ctx, a, uid)
		default:
			err = errStale // Read the live object first.
		}
		if errors.Is(err, errStale) {
			if live, err = t.getLive(ctx, a); err == nil {
				w, err = t.updateIfChanged(ctx, a, live)
			}
		}
		if !errors.Is(err, errStale) {
			return w, err
		}
		uid, live = "", nil
	}
	return written{}, core.Errorf(core.CodeConflict, "cannot apply %s in cluster %q: another client keeps changing it, or creating and "+
		"deleting it: find that client, then deploy again", a.description, t.c.name)
}

// create creates the object. It returns errStale if the object already exists.
func (t *Target) create(ctx context.Context, a objectHandle) (*unstructured.Unstructured, error) {
	o := a.object.DeepCopy()
	if err := prepareSecret(o, nil); err != nil {
		return nil, core.Errorf(core.CodeInvalidTemplate, "%s: %w", a.description, err)
	}
	if err := t.checkValues(ctx, a, o, nil); err != nil {
		return nil, err
	}
	o.SetResourceVersion(onlyIfAbsent)
	result, created, err := t.apply(ctx, a, o)
	switch {
	case apierrors.IsConflict(err):
		return nil, errStale
	case err != nil:
		return nil, t.applyError(ctx, err, "apply", a)
	case created:
		return result, nil
	}
	return t.undoMerge(ctx, a, result)
}

// undoMerge handles a create that was merged into an existing object because the API server ignored the
// resource version. Unless the deployment has no owner, it removes the applied fields and returns a conflict.
func (t *Target) undoMerge(ctx context.Context, a objectHandle, result *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	if a.owner.IsZero() {
		return result, nil // A deployment without an owner may modify existing objects.
	}
	empty := &unstructured.Unstructured{Object: map[string]any{}}
	empty.SetGroupVersionKind(a.gvk)
	empty.SetName(result.GetName())
	empty.SetNamespace(result.GetNamespace())
	empty.SetUID(result.GetUID())
	if _, _, err := t.c.apply(ctx, a, empty, false); err != nil {
		return nil, t.c.apiError(ctx, err, "undo the change to", a.description)
	}
	return nil, core.Errorf(core.CodeConflict, "%s in cluster %q was created by another client at the same time and is not "+
		"taken over: %s", a.description, t.c.name, extension.AdviceForOwned(""))
}

// updateIfChanged checks the ownership of the live object, and updates it unless it is up to date. It returns errStale if the object no
// longer exists.
func (t *Target) updateIfChanged(ctx context.Context, a objectHandle, live *unstructured.Unstructured) (written, error) {
	switch {
	case live == nil:
		return written{}, errStale
	case live.GetDeletionTimestamp() != nil:
		return written{}, t.retryAfterDeletion(ctx, a, live.GetUID())
	}
	if err := t.checkOwnership(ctx, a, live, a.owner); err != nil {
		return written{}, err
	}
	a.guest = isGuest(live, a.owner)
	o, err := updateOf(a, live, live.GetUID())
	if err != nil {
		return written{}, err
	}
	if err := t.checkValues(ctx, a, o, live); err != nil {
		return written{}, err
	}
	if isApplied(o, live, a.manager()) {
		return written{object: live, unchanged: true}, nil
	}
	w, err := t.newOverwrite(a, o, live).apply(ctx)
	return w, t.checkUpdate(ctx, a, w.object, err)
}

// updateUnread updates an object that its owner has recorded. The annotation of another owner would cause a field conflict. It returns
// errStale if another manager may be in the way.
func (t *Target) updateUnread(ctx context.Context, a objectHandle, uid types.UID) (w written, _ error) {
	o, err := updateOf(a, nil, uid)
	if err != nil {
		return w, err
	}
	if w.object, _, err = t.apply(ctx, a, o); apierrors.IsInvalid(err) {
		return w, errStale
	}
	if err := t.checkUpdate(ctx, a, w.object, err); err != nil {
		return w, err
	}
	rest := t.newOverwrite(a, o, w.object)
	if rest.removed = rest.leftovers(ctx); len(rest.removed) == 0 {
		return w, nil
	}
	w, err = rest.commit(ctx)
	return w, t.checkUpdate(ctx, a, w.object, err)
}

// updateOf returns what is applied to the object with the given UID. The live object is nil if it was not read.
func updateOf(a objectHandle, live *unstructured.Unstructured, uid types.UID) (*unstructured.Unstructured, error) {
	o := a.object.DeepCopy()
	if err := prepareSecret(o, live); err != nil {
		return nil, core.Errorf(core.CodeInvalidTemplate, "%s: %w", a.description, err)
	}
	o.SetUID(uid) // Update only the instance whose ownership was checked.
	return o, nil
}

// checkUpdate returns the error for the outcome of an update.
func (t *Target) checkUpdate(ctx context.Context, a objectHandle, result *unstructured.Unstructured, err error) error {
	switch {
	case errors.Is(err, errStale), isUIDMismatch(err), apierrors.IsConflict(err):
		return errStale
	case err != nil:
		return t.applyError(ctx, err, "apply", a)
	case result.GetDeletionTimestamp() != nil:
		return t.retryAfterDeletion(ctx, a, result.GetUID())
	}
	return nil
}

// retryAfterDeletion waits until a terminating object is gone and then returns errStale. Changes applied before
// that would be lost.
func (t *Target) retryAfterDeletion(ctx context.Context, a objectHandle, uid types.UID) error {
	if err := t.waitDeleted(ctx, a, nil, uid); err != nil {
		return err
	}
	return errStale
}

// apply applies an object, waiting for its namespace if the same run creates it.
func (t *Target) apply(ctx context.Context, a objectHandle, o *unstructured.Unstructured) (*unstructured.Unstructured, bool, error) {
	for attempt := 1; ; attempt++ {
		var result *unstructured.Unstructured
		var created bool
		err := retryOnPolicyLag(ctx, a.owner, func() (err error) {
			result, created, err = t.c.apply(ctx, a, o, false)
			return err
		})
		if err == nil || attempt == maxAttempts {
			return result, created, err
		}
		ns := a.object.GetNamespace()
		needsNamespace := missingNamespace(err) != "" || apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause)
		var failed chan struct{}
		if needsNamespace && a.kind.namespaced {
			failed = t.pendingNamespace(ns)
		}
		if failed == nil {
			if isNotFound(err) {
				t.c.invalidate(a.gvk.GroupVersion())
			}
			return nil, false, err
		}
		if ok, waitErr := t.awaitNamespace(ctx, ns, failed, a.hooks); waitErr != nil {
			return nil, false, waitErr
		} else if !ok {
			return nil, false, err
		}
	}
}
