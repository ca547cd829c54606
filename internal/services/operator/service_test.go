//go:build integration

package operator

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/provider/scripted"
)

// The provider process starts late and is then slow to create the bucket.
func TestServiceGetsItsBucket(t *testing.T) {
	s := newFixture(t, nil)
	start := s.prepareProvider()
	s.account.Script(s.project, scripted.Script{Op: scripted.OpEnsureBucket, Phase: v1alpha1.PhaseWaiting, Text: "the bucket is being made"})
	s.startOperator()
	s.applyService("reports", withStorage)

	// The identity and bucket are requested in parallel. Nothing runs until the provider responds.
	s.waitRequest("reports-identity")
	bucket := s.waitRequest("reports-bucket")
	st := s.waitService("reports", "waiting", func(st v1alpha1.AnkkaServiceStatus) bool { return st.ObjectStorage != nil }).Status
	if st.Lifecycle != v1alpha1.LifecycleUpdateInProgress || st.ObjectStorage.Phase != v1alpha1.PhaseWaiting ||
		st.Detail != "object storage: waiting on the cloud provider for the bucket" {
		t.Errorf("status = %+v, want it to wait for the bucket", st)
	}
	s.assertAbsent(&appsv1.Deployment{}, "reports")
	s.assertAbsent(&v1alpha1.CloudResource{}, "reports-storage-credential")
	if d := cmp.Diff(map[string]string{
		"purpose": "service", "location": "Nowhere-1", "versioning": "false", "softDeleteDays": "0", "corsOrigins": "",
		"kmsKey": "keys/wrap", "namePrefix": "acme", "noncurrentVersionDays": "",
	}, bucket.Spec.Parameters); d != "" {
		t.Error(d)
	}
	owner := metav1.GetControllerOf(bucket)
	if owner == nil || owner.Kind != v1alpha1.AnkkaServiceKind || owner.Name != "reports" || !*owner.BlockOwnerDeletion {
		t.Errorf("request owner = %+v, want the service with blockOwnerDeletion", owner)
	}

	start()
	// The provider's detail appears in the matching status section.
	s.waitService("reports", "with the provider's detail", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.ObjectStorage.Detail == "the bucket is being made" && st.Detail == "object storage: the bucket is being made" &&
			st.Identity.Phase == v1alpha1.PhaseReady
	})
	// The identity is ready, but the bucket is not.
	s.assertAbsent(&v1alpha1.CloudResource{}, "reports-storage-credential")
	s.assertAbsent(&appsv1.Deployment{}, "reports")
	account := waitFor(s, &corev1.ServiceAccountList{}, "reports", "annotated",
		func(a *corev1.ServiceAccount) bool { return len(a.Annotations) > 0 })
	if d := cmp.Diff(map[string]string{"scripted.example/identity": "reports"}, account.Annotations); d != "" {
		t.Errorf("ServiceAccount annotations (-want +got):\n%s", d)
	}

	s.account.Script(s.project)
	service := s.waitReady("reports")
	credential := s.waitRequest("reports-storage-credential")
	name, err := v1alpha1.BucketName("acme", s.project, "reports")
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"bucket": name, "identity": service.Status.Identity.Identity, "secretName": "reports-cloud-storage"}
	if d := cmp.Diff(want, credential.Spec.Parameters); d != "" || credential.Spec.CredentialGeneration != 1 {
		t.Errorf("credential generation = %d, want 1; parameters (-want +got):\n%s", credential.Spec.CredentialGeneration, d)
	}
	os := service.Status.ObjectStorage
	if os.Phase != v1alpha1.PhaseProvisioned || os.Bucket != name || os.Location != "Nowhere-1" || os.Endpoint != scripted.Endpoint ||
		service.Status.Detail != "" {
		t.Errorf("status = %+v, %+v; want a provisioned bucket", service.Status, os)
	}
	// The instances receive the provider's outputs.
	d := get(s, "reports", &appsv1.Deployment{})
	env := envOf(d)
	for v, value := range map[string]string{"ANKKA_S3_ENDPOINT": scripted.Endpoint, "ANKKA_S3_REGION": "Nowhere-1", "ANKKA_S3_BUCKET": name} {
		if env[v].Value != value {
			t.Errorf("%s = %q, want %q", v, env[v].Value, value)
		}
	}
	secret := get(s, "reports-cloud-storage", &corev1.Secret{})
	for _, v := range []string{"ANKKA_S3_ACCESS_KEY", "ANKKA_S3_SECRET_KEY"} {
		ref := env[v].ValueFrom.SecretKeyRef
		if ref.Name != secret.Name || len(secret.Data[ref.Key]) == 0 {
			t.Errorf("%s refers to %v, want an entry of the credential Secret", v, ref)
		}
	}
	if !s.account.Reaches(string(secret.Data["ANKKA_S3_ACCESS_KEY"]), string(secret.Data["ANKKA_S3_SECRET_KEY"]), name) {
		t.Error("the credential has no access to the bucket")
	}
	for _, o := range []any{service, d, credential, bucket, account} {
		raw, err := json.Marshal(o)
		if err != nil {
			t.Fatal(err)
		}
		for key, value := range secret.Data {
			if strings.Contains(string(raw), string(value)) {
				t.Errorf("the value of %s leaked into %T", key, o)
			}
		}
	}
	// The operator has no permission to read the Secret.
	operator := ankkatest.Connect(t, s.w.ConfigFor(t, ankkatest.Operator))
	if err := operator.Get(t.Context(), s.key(secret.Name), &corev1.Secret{}); !apierrors.IsForbidden(err) {
		t.Errorf("get Secret as the operator = %v, want Forbidden", err)
	}
	if d.Spec.Template.Annotations[v1alpha1.AnnotationCredentialGeneration] != "1" || d.Spec.Template.Spec.ServiceAccountName != "reports" {
		t.Errorf("template = %+v, want credential generation 1 and ServiceAccount reports", d.Spec.Template)
	}
}

// Only the watch can trigger this update, because a resync takes hours. `make bench` measures the latency.
func TestLateResponseUpdatesStatusThroughWatch(t *testing.T) {
	s := newFixture(t, func(c *cloud.Settings) { c.AcknowledgementBound = time.Second })
	s.startOperator()
	s.applyService("reports", withStorage)
	s.waitService("reports", "reported as unanswered", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.ObjectStorage != nil && strings.HasPrefix(st.ObjectStorage.Detail, "no provider")
	})
	for _, r := range []string{"reports-identity", "reports-bucket"} {
		s.respond(r, func(st *v1alpha1.CloudResourceStatus) {
			st.Phase, st.Detail = v1alpha1.PhaseWaiting, "it is being made"
		})
	}
	s.waitService("reports", "with the provider's detail", func(st v1alpha1.AnkkaServiceStatus) bool {
		// The age of the detail is appended once the short bound has passed.
		return strings.HasPrefix(st.Detail, "object storage: it is being made")
	})
}

func TestResponseForOldGenerationIsIgnored(t *testing.T) {
	s := newFixture(t, nil)
	s.startOperator()
	s.applyService("reports", withStorage)
	s.respondAll("reports", 1)
	s.waitReady("reports")
	before := get(s, "reports", &appsv1.Deployment{})

	s.applyService("reports", func(spec *v1alpha1.AnkkaServiceSpec) {
		withStorage(spec)
		spec.ObjectStorageVersioning, spec.Image = true, "registry.example.com/reports:2"
	})
	waitFor(s, &v1alpha1.CloudResourceList{}, "reports-bucket", "at generation 2",
		func(r *v1alpha1.CloudResource) bool { return r.Generation == 2 })
	st := s.waitService("reports", "waiting again", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.ObjectStorage.Phase == v1alpha1.PhaseWaiting
	}).Status
	if st.ObjectStorage.Bucket != "" || st.Detail != "object storage: waiting on the provider for generation 2" {
		t.Errorf("status = %+v, %+v; want it to wait for generation 2", st, st.ObjectStorage)
	}
	// The provider writes another response for generation 1.
	s.respond("reports-bucket", func(st *v1alpha1.CloudResourceStatus) {
		st.ObservedGeneration, st.ProviderVersion = 1, "late 1"
		st.Outputs = map[string]string{"bucket": "another", "endpoint": "https://s3.example", "region": "r1"}
	})
	// Wait for a later reconcile to be sure that the previous one has finished.
	s.applyService("reports", func(spec *v1alpha1.AnkkaServiceSpec) {
		withStorage(spec)
		spec.ObjectStorageVersioning, spec.Image, spec.Generation = true, "registry.example.com/reports:2", 3
	})
	s.waitService("reports", "seen", func(st v1alpha1.AnkkaServiceStatus) bool { return st.Generation == 3 })
	if after := get(s, "reports", &appsv1.Deployment{}); after.Generation != before.Generation {
		t.Errorf("the Deployment changed unexpectedly: %s", cmp.Diff(before.Spec, after.Spec))
	}
	if got := s.waitRequest("reports-storage-credential").Spec.Parameters["bucket"]; got != "acme-reports" {
		t.Errorf("the credential request has bucket %q, want acme-reports", got)
	}
	s.respond("reports-bucket", func(st *v1alpha1.CloudResourceStatus) {
		st.Outputs = map[string]string{"bucket": "acme-reports", "endpoint": "https://s3.example", "region": "r1"}
	})
	s.waitDeployment("reports", "replaced", func(d *appsv1.Deployment) bool {
		return d.Spec.Template.Spec.Containers[0].Image == "registry.example.com/reports:2"
	})
}

func TestRotationRollsOutAfterCredentialIsIssued(t *testing.T) {
	s := newFixture(t, nil)
	start := s.prepareProvider()
	stop := start()
	s.startOperator()
	described := func(spec *v1alpha1.AnkkaServiceSpec) { withStorage(spec) }
	s.applyService("reports", described)
	s.waitReady("reports")
	before := get(s, "reports", &appsv1.Deployment{})
	stop()

	raise := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"storageCredentialGeneration":2}}`))
	err := s.admin.Patch(t.Context(), &v1alpha1.AnkkaService{ObjectMeta: metav1.ObjectMeta{Name: "reports", Namespace: s.ns}},
		raise, client.FieldOwner("a-member"))
	if err != nil {
		t.Fatal(err)
	}
	waitFor(s, &v1alpha1.CloudResourceList{}, "reports-storage-credential", "at credential generation 2",
		func(r *v1alpha1.CloudResource) bool { return r.Spec.CredentialGeneration == 2 })
	s.waitService("reports", "waiting for generation 2", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.StorageCredential.Phase == v1alpha1.PhaseWaiting
	})
	// The generation is preserved when the control plane applies the service again.
	if got := s.applyService("reports", described).Spec.StorageCredentialGeneration; got == nil || *got != 2 {
		t.Errorf("credential generation after reapplying = %v, want 2", got)
	}
	// The new credential is requested but not issued yet.
	if g := get(s, "reports", &appsv1.Deployment{}); g.Generation != before.Generation {
		t.Errorf("the template changed before the credential was issued: %s", cmp.Diff(before.Spec.Template, g.Spec.Template))
	}
	start()
	s.waitService("reports", "running with generation 2", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Lifecycle == v1alpha1.LifecycleReady && st.StorageCredential.Generation == 2 && st.StorageCredential.ReportedAt != nil
	})
	after := get(s, "reports", &appsv1.Deployment{})
	want := before.Spec.DeepCopy()
	want.Template.Annotations[v1alpha1.AnnotationCredentialGeneration] = "2"
	if d := cmp.Diff(*want, after.Spec); d != "" {
		t.Errorf("more than the generation changed: %s", d)
	}
	// The rotation created a new ReplicaSet.
	var sets appsv1.ReplicaSetList
	if err := s.admin.List(t.Context(), &sets, client.InNamespace(s.ns)); err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, r := range sets.Items {
		seen[r.Spec.Template.Annotations[v1alpha1.AnnotationCredentialGeneration]] = true
	}
	if d := cmp.Diff(map[string]bool{"1": true, "2": true}, seen); d != "" {
		t.Errorf("ReplicaSets by generation (-want +got):\n%s", d)
	}
	if live := s.account.Live(s.project); len(live) < 1 {
		t.Errorf("live credentials = %v, want at least one", live)
	}
}

func TestCloudRequestsAreNotAccessedWithoutProvider(t *testing.T) {
	s := newFixture(t, func(c *cloud.Settings) { *c = cloud.Settings{Provider: cloud.None} })
	s.startOperator()
	s.applyProject(func(p *v1alpha1.AnkkaProjectSpec) {
		p.Secrets = []v1alpha1.ProjectSecret{{Name: "checkout", Entries: []string{"KEY"}, EntryGeneration: 3}}
		p.Backups, p.Keyring = true, true
	})
	port := int32(9000)
	s.applyService("plain", nil)
	s.applyService("web", func(spec *v1alpha1.AnkkaServiceSpec) { spec.HTTP, spec.Port = true, &port })
	s.applyService("secret", func(spec *v1alpha1.AnkkaServiceSpec) {
		spec.Env = []v1alpha1.EnvVar{{Name: "KEY", SecretName: "checkout", SecretKey: "KEY"}}
	})
	s.applyService("own", func(spec *v1alpha1.AnkkaServiceSpec) {
		spec.Env = []v1alpha1.EnvVar{{Name: "ANKKA_S3_BUCKET", Value: "custom"}}
	})
	s.applyService("bucket", withStorage)
	for _, name := range []string{"plain", "web", "secret", "own"} {
		st := s.waitReady(name).Status
		if st.Identity != nil || st.SecretAccess != nil || st.ProjectSecrets != nil || st.StorageCredential != nil {
			t.Errorf("%s: status = %+v, want no cloud sections", name, st)
		}
	}
	if got := get(s, "own", &v1alpha1.AnkkaService{}).Status.ObjectStorage; got == nil || got.Phase != v1alpha1.PhaseSupplied {
		t.Errorf("object storage = %+v, want Supplied", got)
	}
	s.provisionRecipe("bucket")
	s.waitReady("bucket")
	if ref := envOf(get(s, "secret", &appsv1.Deployment{}))["KEY"].ValueFrom.SecretKeyRef; ref.Name != "checkout" {
		t.Errorf("the variable refers to Secret %s, want checkout", ref.Name)
	}
	waitFor(s, &v1alpha1.AnkkaProjectList{}, s.project, "Ready", func(p *v1alpha1.AnkkaProject) bool {
		return p.Status.Lifecycle == v1alpha1.LifecycleReady
	})
	var list v1alpha1.CloudResourceList
	if err := s.admin.List(t.Context(), &list, client.InNamespace(s.ns)); err != nil || len(list.Items) > 0 {
		t.Errorf("got %d requests (error %v), want none", len(list.Items), err)
	}
	for _, c := range s.audit.all() {
		if strings.Contains(c, "cloudresources") {
			t.Errorf("unexpected call without a provider: %s", c)
		}
	}
}

// The conflicting object is left unchanged, and no cloud request is created.
func TestServiceFailsOnNameConflict(t *testing.T) {
	s := newFixture(t, nil)
	adopted := deploymentOf(s.ns, "reports", "its-own", map[string]string{"radapp.io/enabled": "true"})
	if err := s.admin.Create(t.Context(), adopted); err != nil {
		t.Fatal(err)
	}
	s.startOperator()
	s.applyService("reports", withStorage)
	st := s.waitService("reports", "refused", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Lifecycle == v1alpha1.LifecycleFailed
	}).Status
	if !strings.Contains(st.Detail, "a Deployment with this name already exists") {
		t.Errorf("detail = %q, want a name conflict", st.Detail)
	}
	s.assertAbsent(&v1alpha1.CloudResource{}, "reports-identity")
	s.assertAbsent(&corev1.ServiceAccount{}, "reports")
	if after := get(s, "reports", &appsv1.Deployment{}); after.Generation != adopted.Generation || len(after.Labels) != len(adopted.Labels) {
		t.Errorf("the Deployment was changed: %+v", after.ObjectMeta)
	}
	// Deleting the conflicting object triggers a reconcile.
	if err := s.admin.Delete(t.Context(), adopted); err != nil {
		t.Fatal(err)
	}
	s.waitRequest("reports-identity")

	// A Recipe's request with the service's name is also a conflict.
	recipe := &v1alpha1.CloudResource{
		ObjectMeta: metav1.ObjectMeta{Name: "orders-bucket", Namespace: s.ns, OwnerReferences: []metav1.OwnerReference{
			{APIVersion: "radapp.io/v1alpha3", Kind: "Recipe", Name: "orders", UID: "11111111-2222-3333-4444-555555555555", Controller: new(true)}}},
		Spec: v1alpha1.CloudResourceSpec{Provider: s.settings.Provider, Kind: v1alpha1.KindBucket,
			Subject:    v1alpha1.Subject{Project: s.project, Service: "orders"},
			Parameters: map[string]string{"purpose": "service"}},
	}
	// The owner does not exist, so a finalizer must prevent garbage collection.
	recipe.Finalizers = []string{"example.com/held"}
	if err := s.admin.Create(t.Context(), recipe); err != nil {
		t.Fatal(err)
	}
	s.applyService("orders", withStorage)
	st = s.waitService("orders", "refused", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Lifecycle == v1alpha1.LifecycleFailed
	}).Status
	if !strings.Contains(st.Detail, "already exists") {
		t.Errorf("detail = %q, want a name conflict", st.Detail)
	}
	s.assertAbsent(&v1alpha1.CloudResource{}, "orders-identity")
}

// Creating an AnkkaService directly does not bypass descriptor validation.
func TestServiceWithReservedNamesFails(t *testing.T) {
	s := newFixture(t, nil)
	s.startOperator()
	for name, env := range map[string]v1alpha1.EnvVar{
		"storage": {Name: "KEY", SecretName: "reports-cloud-storage", SecretKey: "ANKKA_S3_SECRET_KEY"},
		"synced":  {Name: "KEY", SecretName: "checkout-cloud-secret", SecretKey: "KEY"},
		"cloud":   {Name: "ANKKA_CLOUD_ACCOUNT", Value: "custom"},
	} {
		s.applyService(name, func(spec *v1alpha1.AnkkaServiceSpec) { spec.Env = []v1alpha1.EnvVar{env} })
		s.waitService(name, "refused", func(st v1alpha1.AnkkaServiceStatus) bool { return st.Lifecycle == v1alpha1.LifecycleFailed })
		s.assertAbsent(&appsv1.Deployment{}, name)
	}
}
