package provider

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// conflictingClient rejects every status write with a conflict.
type conflictingClient struct {
	liveReader
	writes int
}

func (c *conflictingClient) Status() client.SubResourceWriter {
	return &conflictingWriter{writes: &c.writes}
}

type conflictingWriter struct {
	client.SubResourceWriter
	writes *int
}

func (r *conflictingWriter) Update(context.Context, client.Object, ...client.SubResourceUpdateOption) error {
	*r.writes++
	return apierrors.NewConflict(schema.GroupResource{Resource: "cloudresources"}, "x", errors.New("it was changed"))
}

// acceptingClient accepts every status write.
type acceptingClient struct{ liveReader }

func (*acceptingClient) Status() client.SubResourceWriter { return acceptingWriter{} }

type acceptingWriter struct{ client.SubResourceWriter }

func (acceptingWriter) Update(context.Context, client.Object, ...client.SubResourceUpdateOption) error {
	return nil
}

// issuer issues one immediately usable credential and records revocations.
type issuer struct {
	Credentials
	revoked []string
}

func (*issuer) IssueCredential(context.Context, Request, v1alpha1.CredentialAsk) (Credential, error) {
	return Credential{ID: "k1", AccessKey: "an-access-key", SecretKey: "a-secret-key"}, nil
}

func (i *issuer) EndCredential(_ context.Context, _ Request, _ v1alpha1.CredentialAsk, id string) error {
	i.revoked = append(i.revoked, id)
	return nil
}

func (*issuer) CredentialUsable(context.Context, Request, v1alpha1.CredentialAsk, Credential, time.Time) error {
	return nil
}

type issuingCloud struct {
	emptyCloud
	Identities
	Buckets
	*issuer
}

func newSession(read *v1alpha1.CloudResource, live client.Client, cloud Cloud, log *slog.Logger) *session {
	o := Options{Cloud: cloud, Settings: settings, Log: log}
	_ = o.complete()
	limiter := func() workqueue.TypedRateLimiter[types.NamespacedName] {
		return workqueue.NewTypedItemExponentialFailureRateLimiter[types.NamespacedName](time.Second, time.Minute)
	}
	return &session{reconciler: &reconciler{Options: o, live: live, metrics: processMetrics(), retry: limiter(), stale: limiter()},
		log: o.Log, obj: read, secrets: new(redact.Values), req: Request{CreatedAt: read.CreationTimestamp.Time}}
}

// A new credential is revoked immediately if it cannot be journalled because the request was recreated, is
// being deleted or is handled by another process.
func TestCredentialIsRevokedIfJournalIsStale(t *testing.T) {
	read := newRequest(v1alpha1.KindBucketCredential, v1alpha1.Subject{Project: "shop", Service: "reports"}, nil)
	for name, change := range map[string]func(*v1alpha1.CloudResource){
		"recreated":                  func(r *v1alpha1.CloudResource) { r.UID = "another" },
		"terminating":                func(r *v1alpha1.CloudResource) { r.DeletionTimestamp = new(metav1.Now()) },
		"handled by another process": func(r *v1alpha1.CloudResource) { r.Status.Phase = v1alpha1.PhaseWaiting },
	} {
		live := read.DeepCopy()
		change(live)
		cloud := &issuer{}
		n := newSession(read.DeepCopy(), &conflictingClient{liveReader: liveReader{live: live}}, issuingCloud{issuer: cloud}, nil)
		_, err := n.offer(t.Context(), v1alpha1.CredentialAsk{}, new(journal), 1)
		if !errors.Is(err, errStale) || !slices.Equal(cloud.revoked, []string{"k1"}) || n.pending.get(read.UID) != nil {
			t.Errorf("%s: got %v and revoked %v; want errStale and k1 revoked", name, err, cloud.revoked)
		}
	}
}

// A terminating request causes no writes and no calls to the cloud, whose methods are nil here.
func TestTerminatingRequestIsIgnored(t *testing.T) {
	live := newRequest(v1alpha1.KindBucketCredential, v1alpha1.Subject{Project: "shop", Service: "reports"}, map[string]string{
		v1alpha1.ParamBucket: must(v1alpha1.BucketName("acme", "shop", "reports")), v1alpha1.ParamIdentity: "i",
		v1alpha1.ParamSecretName: "reports-cloud-storage"})
	now := metav1.Now()
	live.DeletionTimestamp, live.Finalizers = &now, []string{"test/held"}
	live.Status.Credentials = []v1alpha1.CredentialEntry{
		{ID: "k", Generation: 1, State: v1alpha1.CredentialRetiring, Since: metav1.NewTime(now.Add(-24 * time.Hour))},
	}
	reads := &liveReader{live: live}
	n := newSession(live, reads, fullCloud{}, nil)
	if r, err := n.Reconcile(t.Context(), reqFor(live)); err != nil || r.RequeueAfter != 0 || reads.gets != 1 {
		t.Errorf("Reconcile = %+v, %v after %d reads; want one read and no requeue", r, err, reads.gets)
	}
}

// A panic in a cloud call is a transient error, and its value appears in neither the error nor the log.
func TestPanicBecomesTransientError(t *testing.T) {
	const canary = "wJalrXUtnFEMIbK7MDENGbPxRfiCYzEXAMPLEKEY99"
	var log bytes.Buffer
	n := newSession(newRequest(v1alpha1.KindIdentity, v1alpha1.Subject{Project: "shop", Service: "reports"}, nil), nil, fullCloud{},
		slog.New(slog.NewJSONHandler(&log, nil)))
	err := n.call(t.Context(), "end_credential", func(context.Context) error { panic("the key was " + canary) })
	if err == nil || PhaseOf(err) != "" || strings.Contains(err.Error(), canary) {
		t.Errorf("got %v, want a transient error without the panic value", err)
	}
	if strings.Contains(log.String(), canary) || !strings.Contains(log.String(), t.Name()) {
		t.Errorf("the log contains the panic value or lacks the stack:\n%s", &log)
	}
}

// Both known secrets and strings that are obviously secrets are redacted.
func TestStatusDetailIsRedacted(t *testing.T) {
	const canary = "wJalrXUtnFEMIbK7MDENGbPxRfiCYzEXAMPLEKEY99"
	n := newSession(newRequest(v1alpha1.KindIdentity, v1alpha1.Subject{Project: "shop", Service: "reports"}, nil), nil, fullCloud{}, nil)
	n.secrets.Add("a-value-in-use")
	for _, err := range []error{
		Waiting("it said %s", canary), Refused("go to https://u:%s@h/ with a-value-in-use", canary), Refused("a-value-in-use"),
	} {
		var o *statusError
		errors.As(err, &o)
		if got := redactedDetail(n, o); strings.Contains(got, canary) || strings.Contains(got, "a-value-in-use") || got == "" {
			t.Errorf("got %q for %q, want the secrets redacted", got, err)
		}
	}
	var o *statusError
	n.Settings.KMSKey = "projects/acme/locations/here/keyRings/ring/cryptoKeys/wrap"
	errors.As(Refused("Cloud KMS key %s is disabled", n.Settings.KMSKey), &o)
	if got := redactedDetail(n, o); got != "Cloud KMS key [the installation's key] is disabled" {
		t.Errorf("got detail %q, want the key name redacted", got)
	}
	errors.As(Refused(""), &o)
	if got := redactedDetail(n, o); got != v1alpha1.DetailNoReason {
		t.Errorf("got detail %q for an empty message, want the default", got)
	}
}

// If every write conflicts, the request is requeued instead of retried in a tight loop.
func TestConflictRetriesAreLimited(t *testing.T) {
	read := newRequest(v1alpha1.KindIdentity, v1alpha1.Subject{Project: "shop", Service: "reports"}, nil)
	api := &conflictingClient{liveReader: liveReader{live: read}}
	n := newSession(read.DeepCopy(), api, fullCloud{}, nil)
	err := n.claim(t.Context())
	var apiErr *apiError
	if !errors.As(err, &apiErr) || api.writes > 20 {
		t.Errorf("got %v after %d writes, want an apiError after at most 20", err, api.writes)
	}
	if after := n.handleError(t.Context(), err); after <= 0 {
		t.Errorf("got retry delay %s, want a positive one", after)
	}
}

// A credential's grace period starts when its successor is reported, however long the successor has been in the
// Secret.
func TestGraceStartsWhenSuccessorIsReported(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 5e8, time.UTC)
	read := newRequest(v1alpha1.KindBucketCredential, v1alpha1.Subject{Project: "shop", Service: "reports"}, nil)
	long := metav1.NewTime(now.Add(-1000 * time.Hour))
	read.Spec.CredentialGeneration, read.Status.CredentialGeneration = 2, 1
	n := newSession(read, &acceptingClient{}, issuingCloud{issuer: &issuer{}}, nil)
	n.Now = func() time.Time { return now }
	j := journal{{ID: "of an older request", State: v1alpha1.CredentialOffered, Since: long},
		{ID: "k1", Generation: 1, State: v1alpha1.CredentialInPlace, Since: long},
		{ID: "k2", Generation: 2, State: v1alpha1.CredentialInPlace, Since: long}}
	if err := n.report(t.Context(), v1alpha1.CredentialAsk{SecretName: "s"}, j, "k2"); err != nil {
		t.Fatal(err)
	}
	st, want := n.obj.Status, metav1.NewTime(now.Add(5e8))
	if st.CredentialGeneration != 2 || !st.CredentialReportedAt.Equal(&want) {
		t.Errorf("got generation %d reported at %s, want 2 at the next full second", st.CredentialGeneration, st.CredentialReportedAt)
	}
	for _, e := range st.Credentials {
		if e.ID != "k2" && (e.State != v1alpha1.CredentialRetiring || !e.Since.Equal(&want)) ||
			e.ID == "k2" && e.State != v1alpha1.CredentialInPlace {
			t.Errorf("%s is %s since %s; the report was at %s", e.ID, e.State, e.Since, want)
		}
	}
}

// A Secret with unexpected content is not overwritten if another process has handled the request, because that
// process wrote it.
func TestConcurrentlyWrittenSecretIsNotOverwritten(t *testing.T) {
	var merged atomic.Int64
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Content-Type") != string(types.JSONPatchType) {
			merged.Add(1)
			return
		}
		status := apierrors.NewGenericServerResponse(http.StatusUnprocessableEntity, "patch", schema.GroupResource{Resource: "secrets"},
			"s", "the test failed", 0, true).Status()
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusUnprocessableEntity)
		_ = json.NewEncoder(w).Encode(status)
	}))
	defer api.Close()
	read := newRequest(v1alpha1.KindBucketCredential, v1alpha1.Subject{Project: "shop", Service: "reports"}, nil)
	read.Status.CredentialGeneration = 1
	live := read.DeepCopy()
	n := newSession(read, &acceptingClient{liveReader{live: live}}, issuingCloud{issuer: &issuer{}}, nil)
	var err error
	if n.writer, err = newSecretWriter(&rest.Config{Host: api.URL}, api.Client()); err != nil {
		t.Fatal(err)
	}
	j := journal{{ID: "k1", Generation: 1, State: v1alpha1.CredentialInPlace}, {ID: "k2", Generation: 2, State: v1alpha1.CredentialOffered}}
	at := secretRef{namespace: "ankka-shop", name: "reports-cloud-storage", subject: read.Spec.Subject}
	write := func() (bool, error) {
		return n.writeSecret(t.Context(), at, j, Credential{ID: "k2", AccessKey: "an-access-key", SecretKey: "a-secret-key"})
	}
	live.Status.Phase = v1alpha1.PhaseReady
	if _, err := write(); !errors.Is(err, errStale) || merged.Load() != 0 {
		t.Errorf("got %v and %d overwrites, want errStale and none", err, merged.Load())
	}
	// Without another process the Secret must have been edited manually, and a raised generation overwrites it.
	live.Status = *read.Status.DeepCopy()
	if written, err := write(); err != nil || !written || merged.Load() != 1 {
		t.Errorf("got %v, %v and %d overwrites; want true, nil and 1", written, err, merged.Load())
	}
}

// Another process has written its offer k2 to the Secret, and has not journalled that yet. It will then mark k3 as unused and revoke it,
// so k3 must stay out of the Secret.
func TestOfferOfAnotherProcessIsNotReplaced(t *testing.T) {
	var replaced atomic.Int64
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var ops []patchOp
		if err := json.NewDecoder(r.Body).Decode(&ops); err == nil && ops[0] != testCredentialID("k2") {
			w.WriteHeader(http.StatusUnprocessableEntity)
		} else if len(ops) != 1 {
			replaced.Add(1)
		}
	}))
	defer api.Close()
	offers := journal{
		{ID: "k2", Generation: 2, State: v1alpha1.CredentialOffered}, {ID: "k3", Generation: 2, State: v1alpha1.CredentialOffered},
	}
	for name, j := range map[string]journal{
		"after a known credential":    append(journal{{ID: "k1", Generation: 1, State: v1alpha1.CredentialInPlace}}, offers...),
		"after an unknown credential": offers,
	} {
		read := newRequest(v1alpha1.KindBucketCredential, v1alpha1.Subject{Project: "shop", Service: "reports"}, nil)
		read.Status.CredentialGeneration, read.Status.Credentials = 1, j
		n := newSession(read, &acceptingClient{liveReader{live: read.DeepCopy()}}, issuingCloud{issuer: &issuer{}}, nil)
		n.writer = must(newSecretWriter(&rest.Config{Host: api.URL}, api.Client()))
		at := secretRef{namespace: "ankka-shop", name: "reports-cloud-storage", subject: read.Spec.Subject}
		_, err := n.writeSecret(t.Context(), at, j, Credential{ID: "k3", AccessKey: "an-access-key", SecretKey: "a-secret-key"})
		if writes := replaced.Swap(0); !errors.Is(err, errStale) || writes != 0 {
			t.Errorf("%s: got %v and %d writes, want errStale and none", name, err, writes)
		}
	}
}

// During a long outage, secret syncs are retried at least once per sync interval, while other requests back off
// further.
func TestSyncBackoffIsCappedAtInterval(t *testing.T) {
	project := v1alpha1.Subject{Project: "shop"}
	for kind, maxDelay := range map[string]time.Duration{v1alpha1.KindSecretSync: 30 * time.Second, v1alpha1.KindWrappingKey: time.Minute} {
		n := newSession(newRequest(kind, project, nil), &acceptingClient{}, fullCloud{}, nil)
		for range 20 {
			if after := n.handleError(t.Context(), errors.New("the cloud is unavailable")); after <= 0 || after > maxDelay {
				t.Fatalf("%s: retry delay %s is out of range", kind, after)
			} else if kind == v1alpha1.KindWrappingKey && after == maxDelay {
				break
			}
		}
	}
}
