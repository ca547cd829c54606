package provider

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// emptyCloud implements no request kind, whereas fullCloud implements them all.
type emptyCloud struct{}

func (emptyCloud) Version() string { return "test 1.2.3" }

type fullCloud struct {
	emptyCloud
	Identities
	SecretAccess
	Buckets
	Credentials
	WrappingKeys
}

func (fullCloud) SecretValues(context.Context, Request, []string) (map[string][]byte, error) {
	return nil, errors.New("not called")
}

var settings = Settings{Provider: "test", Account: "acme", Location: "Here", KMSKey: "k", RotationGrace: time.Hour, Installation: "id"}

func newRequest(kind string, s v1alpha1.Subject, params map[string]string) *v1alpha1.CloudResource {
	yes := true
	secret, _ := strings.CutSuffix(params[v1alpha1.ParamSecretName], v1alpha1.SyncedSecretEnding)
	name, _ := v1alpha1.RequestName(s, kind, secret)
	r := &v1alpha1.CloudResource{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: v1alpha1.Namespace(s.Project), UID: "u", Generation: 1,
			OwnerReferences: []metav1.OwnerReference{
				{APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.AnkkaServiceKind, Name: s.Service, Controller: &yes}}},
		Spec: v1alpha1.CloudResourceSpec{Provider: "test", Kind: kind, Subject: s, Parameters: params},
	}
	if s.Service == "" {
		r.OwnerReferences[0].Kind, r.OwnerReferences[0].Name = v1alpha1.AnkkaProjectKind, s.Project
	}
	if kind == v1alpha1.KindBucketCredential {
		r.Spec.CredentialGeneration = 1
	}
	return r
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestValidateRejectsRequestsOutsideTheirSubject(t *testing.T) {
	service, project := v1alpha1.Subject{Project: "shop", Service: "reports"}, v1alpha1.Subject{Project: "shop"}
	pending := must(v1alpha1.BucketName("acme", "shop", "reports"))
	backup := must(v1alpha1.BackupBucketName("acme", "shop"))
	bucket := func() map[string]string {
		return must(v1alpha1.BucketAsk{Purpose: v1alpha1.PurposeService, Location: "Here", NamePrefix: "acme"}.Parameters())
	}
	credential := map[string]string{
		v1alpha1.ParamBucket: pending, v1alpha1.ParamIdentity: "i", v1alpha1.ParamSecretName: "reports-cloud-storage",
	}
	with := func(m map[string]string, k, v string) map[string]string { m = maps.Clone(m); m[k] = v; return m }
	owned := func(r *v1alpha1.CloudResource, apiVersion, kind, name string) *v1alpha1.CloudResource {
		r.OwnerReferences[0].APIVersion, r.OwnerReferences[0].Kind, r.OwnerReferences[0].Name = apiVersion, kind, name
		return r
	}
	identity := func(account string) *v1alpha1.CloudResource {
		return newRequest(v1alpha1.KindIdentity, service, map[string]string{v1alpha1.ParamServiceAccount: account})
	}
	changed := func(r *v1alpha1.CloudResource, f func(*v1alpha1.CloudResource)) *v1alpha1.CloudResource {
		f(r)
		return r
	}
	sync := func(secret, id string) *v1alpha1.CloudResource {
		return newRequest(v1alpha1.KindSecretSync, project, map[string]string{
			v1alpha1.ParamSecretName: secret + "-cloud-secret", v1alpha1.ParamEntries: "KEY=" + id, v1alpha1.ParamEntryGeneration: "1",
		})
	}
	for name, tc := range map[string]struct {
		r       *v1alpha1.CloudResource
		wantErr string // Empty means that the request is valid.
	}{
		"an identity": {identity("reports"), ""},
		"a bucket":    {newRequest(v1alpha1.KindBucket, service, bucket()), ""},
		"a backup bucket": {newRequest(v1alpha1.KindBucket, project, with(bucket(), v1alpha1.ParamPurpose, "backup")),
			""},
		"a credential":                             {newRequest(v1alpha1.KindBucketCredential, service, credential), ""},
		"a synced secret":                          {sync("stripe", "p_shop_stripe__KEY"), ""},
		"owned by a Recipe":                        {owned(identity("reports"), "radapp.io/v1alpha3", "Recipe", "reports"), ""},
		"workload with a custom ServiceAccount":    {owned(identity("web"), "apps/v1", "Deployment", "reports"), ""},
		"workload with the default ServiceAccount": {owned(identity("default"), "apps/v1", "Deployment", "reports"), "ServiceAccount default"},
		"a service named default": {newRequest(v1alpha1.KindIdentity, v1alpha1.Subject{Project: "shop", Service: "default"},
			map[string]string{v1alpha1.ParamServiceAccount: "default"}), "ServiceAccount default"},
		"unknown kind":                         {newRequest("tomorrow", service, nil), "kind tomorrow is not implemented by test 1.2.3"},
		"service with a custom ServiceAccount": {identity("other"), "ServiceAccount"},
		"no owner": {changed(identity("reports"), func(r *v1alpha1.CloudResource) { r.OwnerReferences = nil }),
			"no owner"},
		"owner is not a controller": {changed(identity("reports"),
			func(r *v1alpha1.CloudResource) { r.OwnerReferences[0].Controller = nil }), "no owner"},
		"owned by another service": {owned(identity("reports"), v1alpha1.GroupVersion.String(),
			v1alpha1.AnkkaServiceKind, "other"), "not controlled by"},
		"owned by another project": {owned(newRequest(v1alpha1.KindIdentity, project, map[string]string{
			v1alpha1.ParamServiceAccount: "shop.database",
		}), v1alpha1.GroupVersion.String(), v1alpha1.AnkkaProjectKind, "other"), "not controlled by"},
		"owned by its project": {newRequest(v1alpha1.KindIdentity, project,
			map[string]string{v1alpha1.ParamServiceAccount: "shop.database"}), ""},
		"owned by a ConfigMap":   {owned(identity("reports"), "v1", "ConfigMap", "reports"), "not controlled by"},
		"another group's Recipe": {owned(identity("reports"), "evil.test/v1", "Recipe", "reports"), "not controlled by"},
		"another project's namespace": {changed(identity("reports"),
			func(r *v1alpha1.CloudResource) { r.Namespace = "ankka-other" }), "namespace"},
		"the platform's namespace": {newRequest(v1alpha1.KindIdentity, v1alpha1.Subject{Project: "platform", Service: "x"},
			map[string]string{v1alpha1.ParamServiceAccount: "x"}), "platform"},
		"wrong name": {changed(identity("reports"),
			func(r *v1alpha1.CloudResource) { r.Name = "reports-x-identity" }), "is named reports-identity"},
		"unknown parameter": {newRequest(v1alpha1.KindBucket, service, with(bucket(), "colour", "blue")), "colour"},
		"another location": {newRequest(v1alpha1.KindBucket, service, with(bucket(), v1alpha1.ParamLocation, "There")),
			"not the installation's location"},
		"another key": {newRequest(v1alpha1.KindBucket, service, with(bucket(), v1alpha1.ParamKMSKey, "other")),
			"another key"},
		"a backup for a service": {newRequest(v1alpha1.KindBucket, service, with(bucket(), v1alpha1.ParamPurpose, "backup")),
			"is not valid for"},
		"changed prefix": {changed(newRequest(v1alpha1.KindBucket, service, with(bucket(), v1alpha1.ParamNamePrefix, "other")),
			func(r *v1alpha1.CloudResource) {
				r.Status.Outputs = map[string]string{v1alpha1.OutputBucket: pending}
			}), "cannot be renamed"},
		"created in another account": {changed(identity("reports"), func(r *v1alpha1.CloudResource) {
			r.Status.Account, r.Status.Location = "old", "Here"
		}), v1alpha1.DetailMoved},
		"created in another location": {changed(identity("reports"), func(r *v1alpha1.CloudResource) {
			r.Status.Account, r.Status.Location = "acme", "There"
		}), v1alpha1.DetailMoved},
		"another service's bucket": {newRequest(v1alpha1.KindBucketCredential, service,
			with(credential, v1alpha1.ParamBucket, must(v1alpha1.BucketName("acme", "shop", "other")))), "bucket does not belong"},
		"another project's bucket": {newRequest(v1alpha1.KindBucketCredential, service,
			with(credential, v1alpha1.ParamBucket, must(v1alpha1.BucketName("acme", "other", "reports")))), "bucket does not belong"},
		"the backup bucket": {newRequest(v1alpha1.KindBucketCredential, service, with(credential, v1alpha1.ParamBucket, backup)),
			v1alpha1.DetailBackupIdentity},
		"another service's Secret": {newRequest(v1alpha1.KindBucketCredential, service,
			with(credential, v1alpha1.ParamSecretName, "other-cloud-storage")), "Secret"},
		"another project's secret":     {sync("stripe", "p_other_stripe__KEY"), "no secret of project"},
		"a synced secret of a service": {sync("stripe", "s_shop_reports_KEY"), "no secret of project"},
		"a service's sync":             {newRequest(v1alpha1.KindSecretSync, service, nil), "a service has no request of kind"},
	} {
		_, err := validate(tc.r, settings, fullCloud{})
		var o *statusError
		if tc.wantErr == "" && err != nil ||
			tc.wantErr != "" && (err == nil || !strings.Contains(err.Error(), tc.wantErr) || !errors.As(err, &o) || !o.final) {
			t.Errorf("%s: got error %v, want %q", name, err, tc.wantErr)
		}
	}
	for _, kind := range v1alpha1.Kinds() {
		_, err := validate(newRequest(kind, service, nil), settings, emptyCloud{})
		if err == nil || !strings.Contains(err.Error(), "is not implemented by test 1.2.3") {
			t.Errorf("%s: got %v, want a not-implemented error", kind, err)
		}
	}
	for n := 1; n <= v1alpha1.MaxNamePrefix; n++ {
		prefix := strings.Repeat("x", n)
		if !isBucketOf(service, must(v1alpha1.BucketName(prefix, "shop", "reports"))) ||
			!isBucketOf(project, must(v1alpha1.BackupBucketName(prefix, "shop"))) {
			t.Errorf("the subject's bucket is not recognized with a prefix of length %d", n)
		}
	}
}

func TestResourceOlderThanRequestIsRecovered(t *testing.T) {
	created := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for name, tc := range map[string]struct {
		thing        Thing
		first        bool
		answered     bool
		wasRecovered bool
		want         bool
	}{
		"created by this call, with a slow cloud clock":        {thing: Thing{Made: true, CreatedAt: created.Add(-time.Hour)}},
		"created after the request, before a crash":            {thing: Thing{CreatedAt: created.Add(time.Second)}},
		"created in the same second, possibly for the request": {thing: Thing{CreatedAt: created}},
		"created in the same second, before any call": {thing: Thing{CreatedAt: created.Add(300 * time.Millisecond)},
			first: true, want: true},
		"created by a first call whose response was lost": {thing: Thing{CreatedAt: created.Add(time.Second)}, first: true},
		"created before the request":                      {thing: Thing{CreatedAt: created.Add(-time.Second)}, want: true},
		"unknown creation time":                           {thing: Thing{}, want: true},
		"previously reported Ready":                       {thing: Thing{CreatedAt: created.Add(-time.Hour)}, answered: true},
		"previously reported Recovered": {thing: Thing{CreatedAt: created.Add(time.Hour)},
			answered: true, wasRecovered: true, want: true},
	} {
		n := &session{obj: &v1alpha1.CloudResource{}, req: Request{CreatedAt: created}, first: tc.first}
		if tc.answered {
			n.obj.Status.Outputs, n.obj.Status.Recovered = map[string]string{"bucket": "b"}, tc.wasRecovered
		}
		if got := n.isRecovered(tc.thing); got != tc.want {
			t.Errorf("%s: recovered = %v, want %v", name, got, tc.want)
		}
	}
}

func TestSecretsAreRedactedFromMessages(t *testing.T) {
	const canary = "wJalrXUtnFEMIbK7MDENGbPxRfiCYzEXAMPLEKEY99"
	known := new(redact.Values)
	known.Add("short-known")
	for _, text := range []string{
		"secret=" + canary, `{"secretKey": "` + canary + `"}`, "Authorization: Bearer " + canary, "https://u:" + canary + "@h/",
		"X-Amz-Signature=" + canary,
		"-----BEGIN RSA PRIVATE KEY-----\n" + canary + "\n-----END RSA PRIVATE KEY-----", "-----BEGIN PRIVATE KEY-----\n" + canary,
		"password: 'p " + canary + "'", "it was " + canary + ", it was",
	} {
		if got := scrub(text); strings.Contains(got, canary) || !strings.Contains(got, redact.Mark) {
			t.Errorf("got %q for %q, want the secret redacted", got, text)
		}
	}
	if got := scrub(known.Text("it was short-known")); strings.Contains(got, "short-known") {
		t.Errorf("got %q, want the known secret redacted", got)
	}
	for _, text := range []string{"permission storage.buckets.create is missing on projects/acme-production",
		"bucket acme-shop-reports-ae7cc739 is held by someone else; a provider never adopts it",
		"service account reports-0123456789abcdef0123456789@acme-production.iam.gserviceaccount.com has 10 keys"} {
		if got := scrub(text); got != text {
			t.Errorf("scrub(%q) = %q, want it unchanged", text, got)
		}
	}
	c := Credential{ID: "id", AccessKey: canary, SecretKey: canary}
	if got := fmt.Sprintf("%v %+v %#v %s", c, c, c, c); strings.Contains(got, canary) {
		t.Errorf("a credential shows its keys: %s", got)
	}
	var b strings.Builder
	slog.New(slog.NewTextHandler(&b, nil)).Info("x", "credential", c)
	if strings.Contains(b.String(), canary) {
		t.Errorf("a credential shows its keys in a log: %s", b.String())
	}
	b.Reset()
	slog.New(slog.NewJSONHandler(&b, nil)).Info("x", "credential", c)
	if strings.Contains(b.String(), canary) {
		t.Errorf("a credential shows its keys in a JSON log: %s", b.String())
	}
}

// liveReader returns one object from Get and panics on any other call.
type liveReader struct {
	client.Client
	live *v1alpha1.CloudResource
	gets int
}

func (l *liveReader) Get(_ context.Context, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	l.gets++
	l.live.DeepCopyInto(o.(*v1alpha1.CloudResource))
	return nil
}

// A stale copy from the watch triggers a reconcile, which reads the fulfilled request from the API server. It
// must neither call the cloud, whose methods are nil here, nor write.
func TestStaleEventCausesNoCallsOrWrites(t *testing.T) {
	stale := newRequest(v1alpha1.KindBucketCredential, v1alpha1.Subject{Project: "shop", Service: "reports"}, map[string]string{
		v1alpha1.ParamBucket: must(v1alpha1.BucketName("acme", "shop", "reports")), v1alpha1.ParamIdentity: "i",
		v1alpha1.ParamSecretName: "reports-cloud-storage"})
	stale.ResourceVersion = "1"
	live := stale.DeepCopy()
	now := metav1.Now()
	live.ResourceVersion = "5"
	live.Status = v1alpha1.CloudResourceStatus{ObservedGeneration: 1, Phase: v1alpha1.PhaseReady, Account: "acme",
		Location: "Here", CredentialGeneration: 1, CheckedAt: &now,
		Credentials: []v1alpha1.CredentialEntry{{ID: "k", Generation: 1, State: v1alpha1.CredentialInPlace, Since: now}}}
	reads := &liveReader{live: live}
	o := Options{Cloud: fullCloud{}, Settings: settings}
	_ = o.complete()
	s := &reconciler{Options: o, live: reads, metrics: processMetrics(),
		retry: workqueue.NewTypedItemExponentialFailureRateLimiter[types.NamespacedName](time.Second, time.Minute),
		stale: workqueue.NewTypedItemExponentialFailureRateLimiter[types.NamespacedName](time.Second, time.Minute)}
	filter := s.eventFilter()
	for range 100 {
		if !filter.Create(event.CreateEvent{Object: stale}) {
			t.Fatal("the create event was filtered out")
		}
		if r, err := s.Reconcile(t.Context(), reqFor(stale)); err != nil || r.RequeueAfter <= 0 {
			t.Fatalf("Reconcile = %+v, %v; want a requeue", r, err)
		}
	}
	if reads.gets != 100 {
		t.Errorf("got %d reads from the API server, want 100", reads.gets)
	}
	// The provider's own status writes trigger no reconcile, but a re-apply does.
	next := live.DeepCopy()
	next.ResourceVersion, next.Status.Detail = "6", "x"
	if filter.Update(event.UpdateEvent{ObjectOld: live, ObjectNew: next}) {
		t.Error("a status change triggered a reconcile")
	}
	next.Labels = map[string]string{"a": "b"}
	if !filter.Update(event.UpdateEvent{ObjectOld: live, ObjectNew: next}) {
		t.Error("a re-apply triggered no reconcile")
	}
	next.Spec.Provider = "other"
	if filter.Update(event.UpdateEvent{ObjectOld: live, ObjectNew: next}) {
		t.Error("another provider's request triggered a reconcile")
	}
}

func reqFor(o client.Object) reconcile.Request {
	return reconcile.Request{NamespacedName: client.ObjectKeyFromObject(o)}
}

func TestOnlyARecipeHasTheSubjectOfARecipe(t *testing.T) {
	subject := v1alpha1.Subject{Project: "shop", Service: v1alpha1.RecipeSubjectName("photos")}
	for kind, version := range map[string]string{
		"Recipe": "radapp.io/v1", "Deployment": "apps/v1", v1alpha1.AnkkaServiceKind: v1alpha1.GroupVersion.String(),
	} {
		r := newRequest(v1alpha1.KindIdentity, subject, must(v1alpha1.IdentityAsk{ServiceAccount: subject.Service}.Parameters()))
		r.OwnerReferences[0].Kind, r.OwnerReferences[0].APIVersion = kind, version
		if _, err := validate(r, settings, fullCloud{}); (err == nil) != (kind == "Recipe") {
			t.Errorf("the request of a %s got the result %v", kind, err)
		}
	}
}
