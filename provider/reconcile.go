package provider

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/runtime/redact"
)

const (
	// preClaimTimeout limits the cloud calls made before a request is acknowledged, so that a slow cloud is not
	// mistaken for a missing provider.
	preClaimTimeout = 15 * time.Second
	// maxConflicts is the number of immediate attempts of a status write that conflicts.
	maxConflicts = 10
	// minRedactedKeyLength is the length below which a KMS key name is not redacted, because it could match
	// ordinary words.
	minRedactedKeyLength = 6
	// staleRetryDelay is the initial delay before rereading a request that changed concurrently.
	staleRetryDelay = 50 * time.Millisecond
)

// errStale means that the request has changed since it was read.
var errStale = errors.New("the request was modified concurrently")

// session is the state of one reconcile of one request.
type session struct {
	*reconciler
	log *slog.Logger
	// obj is the live request. It is read when the session starts and refreshed by each write.
	obj *v1alpha1.CloudResource
	req Request
	// secrets contains the values to redact from this session's messages.
	secrets *redact.Values
	// superseded is true if the spec has changed since the session started.
	superseded bool
	// first is true if the request was unclaimed when it was read, so no earlier session has created anything
	// for it.
	first bool
}

func (n *session) key() types.NamespacedName {
	return types.NamespacedName{Namespace: n.obj.Namespace, Name: n.obj.Name}
}

// Reconcile reconciles one request and schedules its next check.
func (s *reconciler) Reconcile(ctx context.Context, q reconcile.Request) (reconcile.Result, error) {
	log := s.Log.With("namespace", q.Namespace, "request", q.Name)
	obj := &v1alpha1.CloudResource{}
	switch err := s.live.Get(ctx, q.NamespacedName, obj); {
	case apierrors.IsNotFound(err):
		s.forget(q.NamespacedName, "")
		return reconcile.Result{}, nil
	case err != nil:
		if ctx.Err() == nil {
			log.Warn("cannot read the request", "error", scrub(err.Error()))
		}
		return reconcile.Result{RequeueAfter: s.retry.When(q.NamespacedName)}, nil
	}
	if obj.Spec.Provider != s.Settings.Provider || !obj.DeletionTimestamp.IsZero() {
		// Deleting a request deletes nothing in the cloud or the cluster.
		s.forget(q.NamespacedName, obj.UID)
		return reconcile.Result{}, nil
	}
	n := &session{reconciler: s, log: log.With("kind", kindLabel(obj.Spec.Kind)), obj: obj, secrets: new(redact.Values), req: Request{
		Installation: s.Settings.Installation, Subject: obj.Spec.Subject, Namespace: obj.Namespace,
		Account: s.Settings.Account, Location: s.Settings.Location, KMSKey: s.Settings.KMSKey,
		CreatedAt: obj.CreationTimestamp.Time,
	}, first: obj.Status.Phase == ""}
	after, err := n.run(ctx)
	if err == nil {
		s.retry.Forget(q.NamespacedName)
		s.stale.Forget(q.NamespacedName)
		return reconcile.Result{RequeueAfter: after}, nil
	}
	return reconcile.Result{RequeueAfter: n.handleError(ctx, err)}, nil
}

// run fulfils or rechecks the request and returns the requeue delay.
func (n *session) run(ctx context.Context) (time.Duration, error) {
	ask, err := validate(n.obj, n.Settings, n.Cloud)
	if err != nil {
		return 0, err
	}
	switch a := ask.(type) {
	case v1alpha1.CredentialAsk:
		return n.reconcileCredential(ctx, a)
	case v1alpha1.SecretSyncAsk:
		return n.reconcileSecretSync(ctx, a)
	}
	if n.isFulfilled() {
		if wait := n.untilRecheck(); wait > 0 {
			return wait, nil
		}
	} else if err := n.claim(ctx); err != nil {
		return 0, err
	}
	outputs, recovered, err := n.ensure(ctx, ask)
	if err != nil {
		return 0, err
	}
	return n.Recheck, n.reportReady(ctx, outputs, recovered)
}

// ensure fulfils the request kinds that need a single step. It returns the outputs and whether the resource was
// recovered.
func (n *session) ensure(ctx context.Context, ask any) (map[string]string, bool, error) {
	switch a := ask.(type) {
	case v1alpha1.IdentityAsk:
		var thing Thing
		answer, err := callValue(ctx, n, "ensure_identity", func(ctx context.Context) (answer v1alpha1.IdentityAnswer, err error) {
			answer, thing, err = n.Cloud.(Identities).EnsureIdentity(ctx, n.req, a)
			return answer, err
		})
		if err != nil {
			return nil, false, err
		}
		return n.outputs(answer.Outputs, thing)
	case v1alpha1.BucketAsk:
		return n.ensureBucket(ctx, a)
	case v1alpha1.SecretAccessAsk:
		if err := n.verifyIdentity(ctx, a.Identity); err != nil {
			return nil, false, err
		}
		return nil, false, n.call(ctx, "ensure_secret_access", func(ctx context.Context) error {
			return n.Cloud.(SecretAccess).EnsureSecretAccess(ctx, n.req, a)
		})
	case v1alpha1.WrappingKeyAsk:
		if err := n.verifyIdentity(ctx, a.Identity); err != nil {
			return nil, false, err
		}
		if err := n.call(ctx, "ensure_wrapping_key", func(ctx context.Context) error {
			return n.Cloud.(WrappingKeys).EnsureWrappingKey(ctx, n.req, a)
		}); err != nil {
			return nil, false, err
		}
		return n.outputs(v1alpha1.WrappingKeyAnswer{Key: a.Key}.Outputs, Thing{Made: true})
	}
	return nil, false, fmt.Errorf("unsupported request type %T", ask)
}

func (n *session) ensureBucket(ctx context.Context, a v1alpha1.BucketAsk) (map[string]string, bool, error) {
	name, err := v1alpha1.BucketNameFor(a.NamePrefix, n.obj.Spec.Subject, a.Purpose)
	if err != nil {
		return nil, false, invalid("%v", err)
	}
	// If a reported bucket has disappeared, recreating it empty would hide the loss of its objects.
	if existing := n.obj.Status.Outputs[v1alpha1.OutputBucket]; existing != "" {
		switch owns, err := n.ownsBucket(ctx, existing); {
		case err != nil:
			return nil, false, err
		case !owns:
			return nil, false, Refused("bucket %s of %s no longer exists or has another owner; the provider will not recreate it",
				existing, n.obj.Spec.Subject)
		}
	}
	var thing Thing
	answer, err := callValue(ctx, n, "ensure_bucket", func(ctx context.Context) (answer v1alpha1.BucketAnswer, err error) {
		answer, thing, err = n.Cloud.(Buckets).EnsureBucket(ctx, n.req, BucketAsk{BucketAsk: a, Name: name})
		return answer, err
	})
	if err != nil {
		return nil, false, err
	}
	if answer.Bucket != name {
		return nil, false, errors.New("the cloud returned a bucket with a different name")
	}
	return n.outputs(answer.Outputs, thing)
}

func (n *session) outputs(format func() (map[string]string, error), t Thing) (map[string]string, bool, error) {
	o, err := format()
	if err != nil {
		return nil, false, fmt.Errorf("cannot encode the cloud's response as outputs: %w", err)
	}
	return o, n.isRecovered(t), nil
}

// isRecovered reports whether the resource existed before the request. Once reported, the result never changes.
// Request timestamps have whole seconds, so a resource from the same second counts as recovered unless an
// earlier session may have created it.
func (n *session) isRecovered(t Thing) bool {
	switch {
	case len(n.obj.Status.Outputs) > 0:
		return n.obj.Status.Recovered
	case t.Made:
		return false
	case n.first && t.CreatedAt.Before(n.req.CreatedAt.Add(time.Second)):
		return true
	}
	return t.CreatedAt.IsZero() || t.CreatedAt.Before(n.req.CreatedAt)
}

func (n *session) verifyIdentity(ctx context.Context, identity string) error {
	owns, err := callValue(ctx, n, "owns_identity", func(ctx context.Context) (bool, error) {
		return n.Cloud.(Identities).OwnsIdentity(ctx, n.req, identity)
	})
	switch {
	case err != nil:
		return err
	case !owns && n.obj.Spec.Subject.Service == "" && n.obj.Spec.Kind == v1alpha1.KindBucketCredential:
		return Refused("%s", v1alpha1.DetailBackupIdentity)
	case !owns:
		return Refused("the identity does not belong to %s", n.obj.Spec.Subject)
	}
	return nil
}

func (n *session) ownsBucket(ctx context.Context, bucket string) (bool, error) {
	return callValue(ctx, n, "owns_bucket", func(ctx context.Context) (bool, error) {
		return n.Cloud.(Buckets).OwnsBucket(ctx, n.req, bucket)
	})
}

// isFulfilled reports whether the current generation is Ready or Recovered.
func (n *session) isFulfilled() bool {
	return n.obj.Status.ObservedGeneration == n.obj.Generation && n.obj.Status.Phase.Done()
}

// isClaimed reports whether the current generation has a phase.
func (n *session) isClaimed() bool {
	return n.obj.Status.ObservedGeneration == n.obj.Generation && n.obj.Status.Phase != ""
}

// claim marks the request as in progress before anything is created. A process with a stale read fails here,
// and the account and location are recorded before any resource exists in them.
func (n *session) claim(ctx context.Context) error {
	if n.isClaimed() && n.obj.Status.Account != "" {
		return nil
	}
	return n.writeStatus(ctx, func(st *v1alpha1.CloudResourceStatus) {
		n.setAccountAndLocation(st)
		st.Phase, st.Detail = v1alpha1.PhaseWaiting, progressDetail(n.obj.Spec.Kind)
	})
}

func (n *session) setAccountAndLocation(st *v1alpha1.CloudResourceStatus) {
	st.Account, st.Location = n.Settings.Account, n.Settings.Location
}

// progressDetail returns the status detail of a newly claimed request.
func progressDetail(kind string) string {
	return map[string]string{
		v1alpha1.KindIdentity:         "creating the identity",
		v1alpha1.KindSecretAccess:     "granting access to the secrets",
		v1alpha1.KindSecretSync:       "reading secrets from the account",
		v1alpha1.KindBucket:           "creating the bucket",
		v1alpha1.KindBucketCredential: "issuing the credential",
		v1alpha1.KindWrappingKey:      "granting access to the key",
	}[kind]
}

// reportReady writes a Ready or Recovered status.
func (n *session) reportReady(ctx context.Context, outputs map[string]string, recovered bool) error {
	return n.writeStatus(ctx, func(st *v1alpha1.CloudResourceStatus) {
		n.setReady(st, outputs, recovered)
	})
}

func (n *session) setReady(st *v1alpha1.CloudResourceStatus, outputs map[string]string, recovered bool) {
	n.setAccountAndLocation(st)
	st.Phase, st.Detail, st.Recovered, st.Outputs = v1alpha1.PhaseReady, "", recovered, outputs
	if recovered {
		st.Phase, st.Detail = v1alpha1.PhaseRecovered, "the resource already existed"
	}
	now := v1alpha1.ReportTime(n.Now())
	st.CheckedAt = &now
}

// writeStatus updates the status if it has changed, conditional on the resourceVersion. It returns errStale if
// the request was deleted, its spec changed or another process wrote its status.
func (n *session) writeStatus(ctx context.Context, change func(*v1alpha1.CloudResourceStatus)) error {
	return n.update(ctx, false, func(st *v1alpha1.CloudResourceStatus) {
		before := *st
		st.ObservedGeneration, st.ProviderVersion = n.obj.Generation, n.Cloud.Version()
		change(st)
		st.Detail = v1alpha1.Clean(n.secrets.Text(st.Detail))
		if st.Phase != before.Phase || st.Detail != before.Detail {
			now := v1alpha1.ReportTime(n.Now())
			st.ReportedAt = &now
		}
	})
}

// writeJournal updates only the journal. Unlike writeStatus it succeeds after a spec change, because an issued
// credential must always be recorded. The session is then superseded and must not report a result.
func (n *session) writeJournal(ctx context.Context, j journal) error {
	return n.update(ctx, true, func(st *v1alpha1.CloudResourceStatus) { st.Credentials = slices.Clone(j) })
}

func (n *session) update(ctx context.Context, journalOnly bool, change func(*v1alpha1.CloudResourceStatus)) error {
	read := n.obj
	for tries := 1; ; tries++ {
		next := read.DeepCopy()
		change(&next.Status)
		if equality.Semantic.DeepEqual(read.Status, next.Status) {
			return nil
		}
		err := n.live.Status().Update(ctx, next)
		switch {
		case apierrors.IsNotFound(err):
			return errStale
		case apierrors.IsConflict(err) && tries < maxConflicts:
			// Another provider process would have changed the status. A conflict over labels or other metadata
			// is retried.
			live, err := n.reread(ctx)
			if err != nil {
				return err
			}
			if !live.DeletionTimestamp.IsZero() || live.Generation != n.obj.Generation && !journalOnly {
				return errStale
			}
			read = live
			continue
		case err != nil:
			return &apiError{"update the status", err}
		}
		if st := next.Status; st.Phase != n.obj.Status.Phase || st.ObservedGeneration != n.obj.Status.ObservedGeneration {
			n.metrics.answers.WithLabelValues(kindLabel(n.obj.Spec.Kind), string(st.Phase)).Inc()
			n.log.Info("answered", "generation", st.ObservedGeneration, "phase", st.Phase, "detail", st.Detail)
		}
		n.superseded = n.superseded || next.Generation != n.obj.Generation
		n.obj = next
		return nil
	}
}

// reread reads the request again. It returns errStale if the request is gone or another process has changed its status.
func (n *session) reread(ctx context.Context) (*v1alpha1.CloudResource, error) {
	live := &v1alpha1.CloudResource{}
	switch err := n.live.Get(ctx, n.key(), live); {
	case apierrors.IsNotFound(err):
		return nil, errStale
	case err != nil:
		return nil, &apiError{"read the request again", err}
	case live.UID != n.obj.UID || !equality.Semantic.DeepEqual(live.Status, n.obj.Status):
		return nil, errStale
	}
	return live, nil
}

// apiError is an error from the Kubernetes API server rather than the cloud.
type apiError struct {
	action string
	err    error
}

func (e *apiError) Error() string { return e.action + ": " + e.err.Error() }
func (e *apiError) Unwrap() error { return e.err }

// isRejected reports whether the API server refused a write for a reason that a
// retry does not change.
func isRejected(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || apierrors.IsRequestEntityTooLargeError(err)
}

// handleError reports err in the status and returns the retry delay.
func (n *session) handleError(ctx context.Context, err error) time.Duration {
	key := n.key()
	var o *statusError
	var api *apiError
	switch {
	case errors.Is(err, errStale):
		return n.stale.When(key)
	case ctx.Err() != nil:
		// The process is shutting down, and its successor will retry.
		return 0
	case errors.Is(err, ErrMoved):
		o = &statusError{phase: v1alpha1.PhaseFailed, text: v1alpha1.DetailMoved}
	case errors.As(err, &o):
	case errors.As(err, &api):
		// Transient cluster errors are only logged. A permanent rejection is also reported in the status,
		// because an administrator must fix it.
		n.log.Warn("Kubernetes API request failed", "error", scrub(n.secrets.Text(err.Error())))
		if !isRejected(api.err) {
			return n.retryDelay(key)
		}
		o = &statusError{phase: v1alpha1.PhaseFailed, text: "the cluster refuses to " + scrub(n.secrets.Text(err.Error()))}
	default:
		text := scrub(n.secrets.Text(err.Error()))
		n.log.Warn("cloud call failed", "error", text)
		o = &statusError{phase: v1alpha1.PhaseWaiting, text: "cloud call failed and will be retried: " + text}
	}
	after := n.Recheck
	if !o.final {
		after = n.retryDelay(key)
	}
	if n.isFulfilled() && o.phase == v1alpha1.PhaseWaiting {
		// A fulfilled request stays fulfilled while the cloud is unavailable.
		n.log.Warn("cannot recheck the request", "reason", v1alpha1.Clean(redactedDetail(n, o)))
		return after
	}
	if err := n.writeStatus(ctx, func(st *v1alpha1.CloudResourceStatus) {
		st.Phase, st.Detail = o.phase, redactedDetail(n, o)
	}); err != nil {
		if errors.Is(err, errStale) {
			return n.stale.When(key)
		}
		n.log.Warn("cannot update the status", "error", scrub(err.Error()))
		return n.retryDelay(key)
	}
	return after
}

// retryDelay returns the backoff after an error. For a synced Secret it never exceeds the sync interval,
// however long the outage lasts.
func (n *session) retryDelay(key types.NamespacedName) time.Duration {
	after := n.untilNextRevocation(n.retry.When(key), n.Now())
	if n.obj.Spec.Kind == v1alpha1.KindSecretSync {
		after = min(after, n.jitter(n.SyncInterval))
	}
	return after
}

func redactedDetail(n *session, o *statusError) string {
	if o.final {
		return o.text
	}
	text := n.secrets.Text(o.text)
	if key := n.Settings.KMSKey; len(key) >= minRedactedKeyLength {
		// The cloud may quote the key's name, which project members should not see.
		text = strings.ReplaceAll(text, key, "[the installation's key]")
	}
	text = scrubObvious(text)
	if text != "" {
		return text
	}
	return v1alpha1.DetailNoReason
}

// untilRecheck returns the time until a fulfilled request is checked again. It is jittered and counted from the
// time in the status, so that a restart does not recheck all requests at once.
func (n *session) untilRecheck() time.Duration {
	at := n.obj.Status.CheckedAt
	if at == nil {
		return 0
	}
	// Setting the clock back must not postpone the recheck.
	return min(at.Add(n.jitter(n.Recheck)).Sub(n.Now()), n.Recheck)
}

func (n *session) jitter(d time.Duration) time.Duration {
	h := fnv.New32a()
	_, _ = h.Write([]byte(n.obj.UID))
	return d - time.Duration(h.Sum32()%1000)*d/10000
}

// reconcileSecretSync copies secrets from the cloud account to a Secret and returns the requeue delay.
func (n *session) reconcileSecretSync(ctx context.Context, ask v1alpha1.SecretSyncAsk) (time.Duration, error) {
	interval := n.jitter(n.SyncInterval)
	if n.isFulfilled() {
		if wait := n.synced.get(n.obj.UID).Add(interval).Sub(n.Now()); wait > 0 {
			return wait, nil
		}
	} else if err := n.claim(ctx); err != nil {
		return 0, err
	}
	ids := slices.Sorted(maps.Values(ask.Entries))
	values, err := callValue(ctx, n, "secret_values", func(ctx context.Context) (map[string][]byte, error) {
		return n.Cloud.(SecretValues).SecretValues(ctx, n.req, slices.Compact(ids))
	})
	if err != nil {
		return 0, err
	}
	data := map[string][]byte{}
	var missing []string
	for _, name := range slices.Sorted(maps.Keys(ask.Entries)) {
		v, ok := values[ask.Entries[name]]
		if !ok {
			missing = append(missing, name)
			continue
		}
		n.secrets.Add(string(v))
		data[name] = v
	}
	if len(missing) > 0 {
		return 0, Waiting("the account has no value yet for %s", strings.Join(missing, ", "))
	}
	at := secretRef{n.obj.Namespace, ask.SecretName, n.obj.Spec.Subject}
	if err := n.syncSecret(ctx, at, data); err != nil {
		return 0, at.writeError(err)
	}
	n.synced.set(n.obj.UID, n.Now())
	if n.isFulfilled() && n.untilRecheck() > 0 {
		return interval, nil
	}
	return interval, n.reportReady(ctx, map[string]string{v1alpha1.OutputEntryGeneration: v1alpha1.FormatNumber(ask.EntryGeneration)}, false)
}

func (n *session) syncSecret(ctx context.Context, at secretRef, data map[string][]byte) error {
	if len(n.obj.Status.Outputs) > 0 {
		if err := n.writer.replaceData(ctx, at, data); !apierrors.IsNotFound(err) {
			return err
		}
	}
	err := n.writer.create(ctx, at, nil, data)
	if apierrors.IsAlreadyExists(err) {
		return n.writer.replaceData(ctx, at, data)
	}
	return err
}
