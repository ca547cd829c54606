package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/conformance"
	"github.com/radial-project/radial/providers/gcp/fakegoogle"
)

// shortDelays simulates Google's propagation delays, shortened to fractions of a second.
func shortDelays() fakegoogle.Options {
	return fakegoogle.Options{AccountDelay: 300 * time.Millisecond, KeyDelay: 400 * time.Millisecond, EndDelay: 200 * time.Millisecond,
		DeleteDelay: 400 * time.Millisecond, GrantDelay: 300 * time.Millisecond}
}

// The conformance suite runs against a real provider process, which uses a token with the shipped RBAC
// permissions as it would in a user's cluster. The test is not parallel, because its scenarios already run concurrently.
func TestConformance(t *testing.T) {
	clustertest.Long(t)
	s := newHarness(t, "gcp", shortDelays())
	s.start()
	w := &conformance.World{Client: s.world.Admin, NamePrefix: "acme", Limit: 120 * time.Second, Keep: true,
		Settings: provider.Settings{Provider: "gcp", Account: account, Location: location, KMSKey: wrapKey, RotationGrace: grace}}
	results := conformance.Run(t.Context(), w, conformance.Scenarios())
	text, err := conformance.Report(w, results)
	t.Log("\n" + text)
	if err != nil {
		t.Error(err)
	}
	for _, r := range results {
		t.Run(r.Name, func(t *testing.T) {
			switch {
			case r.Verdict == conformance.Skipped && r.NeedsScript:
				t.Skip(strings.Join(r.Skips, "; "))
			case r.Verdict != conformance.Passed:
				t.Errorf("got verdict %s, want a pass; failures %q, skips %q", r.Verdict, r.Failures, r.Skips)
			}
		})
	}
	if t.Failed() {
		t.Log(tail(s.Output.String()))
	}
	for _, k := range s.fake.AllKeys() {
		if out := s.Output.String() + text; strings.Contains(out, k.Secret) || strings.Contains(out, k.Access) {
			t.Error("a key appears in the provider's logs")
		}
	}
}

func TestForeignAndDeletedRequestsCauseNoCloudCalls(t *testing.T) {
	t.Parallel()
	s := newHarness(t, "gcp-idle", fakegoogle.Options{})
	s.start()
	p := s.project()
	idle := s.service(p, "idle")
	// A request for another provider is ignored.
	name := s.name
	s.name = "somebody-elses"
	s.identity(idle)
	s.name = name
	sub := s.service(p, "reports")
	s.eventually("the provider is serving", func() bool { return strings.Contains(s.Output.String(), `"serving"`) })
	if calls := s.fake.Calls(); len(calls) != 0 {
		t.Fatalf("the cloud was called without a request: %v", calls)
	}
	params := s.provisionStorage(sub)
	key := s.apply(sub, v1alpha1.KindBucketCredential, "", params, 1)
	s.awaitDone(key)
	access, secret := s.storedKey(sub)
	s.fake.Forget()
	for _, k := range []string{"reports-identity", "reports-bucket", "reports-storage-credential"} {
		s.must(s.world.Admin.Delete(t.Context(), &v1alpha1.CloudResource{ObjectMeta: metav1.ObjectMeta{Name: k, Namespace: key.Namespace}}))
	}
	// Wait for a later request, so that the deletions have been processed.
	other := s.awaitDone(s.identity(s.service(p, "other")))
	if other.Status.Phase != v1alpha1.PhaseReady {
		t.Errorf("got phase %s, want Ready", other.Status.Phase)
	}
	for _, c := range s.fake.Calls() {
		if !strings.HasPrefix(c.Op, "iam.serviceAccounts.") || strings.Contains(c.Path, params[v1alpha1.ParamIdentity]) {
			t.Errorf("unexpected call after the requests were deleted: %s %s", c.Op, c.Path)
		}
	}
	if a, k := s.storedKey(sub); a != access || k != secret || !s.canAccess(a, k, params[v1alpha1.ParamBucket]) {
		t.Error("deleting the requests changed the Secret, the key or the bucket")
	}
	s.checkInvariants(p)
}

// The keys from the Secrets are tested against the S3 API.
func TestKeysAccessOnlyTheirOwnBucket(t *testing.T) {
	clustertest.Long(t)
	t.Parallel()
	s := newHarness(t, "gcp-keys", shortDelays())
	s.start()
	p, q := s.project(), s.project()
	subjects := []v1alpha1.Subject{s.service(p, "reports"), s.service(p, "orders"), s.service(q, "reports"), {Project: p}}
	buckets := make([]string, len(subjects))
	var keys []client.ObjectKey
	var params []map[string]string
	for _, sub := range subjects {
		m := s.provisionStorage(sub)
		params = append(params, m)
		keys = append(keys, s.apply(sub, v1alpha1.KindBucketCredential, "", m, 1))
	}
	for i, k := range keys {
		s.awaitDone(k)
		buckets[i] = params[i][v1alpha1.ParamBucket]
	}
	for i, sub := range subjects {
		access, secret := s.storedKey(sub)
		for j, b := range buckets {
			if got := s.canAccess(access, secret, b); got != (i == j) {
				t.Errorf("access with the key of %s to %s = %v, want access to its own bucket only", sub, b, got)
			}
		}
	}
	// A request for another subject's bucket is refused and grants nothing.
	stolen := map[string]string{
		v1alpha1.ParamIdentity: params[1][v1alpha1.ParamIdentity], v1alpha1.ParamBucket: buckets[3],
		v1alpha1.ParamSecretName: params[1][v1alpha1.ParamSecretName],
	}
	k := s.apply(subjects[1], v1alpha1.KindBucketCredential, "", stolen, 1)
	r := s.await(k, "refused", func(r *v1alpha1.CloudResource) bool { return r.Status.Phase == v1alpha1.PhaseFailed })
	if r.Status.Detail != v1alpha1.DetailBackupIdentity {
		t.Errorf("want the backup bucket to be refused: %q", r.Status.Detail)
	}
	access, secret := s.storedKey(subjects[1])
	if s.canAccess(access, secret, buckets[3]) {
		t.Error("a service can access the backup bucket")
	}
	// When the request is deleted and recreated, the Secret already exists, so the second key is revoked.
	first, firstKey := s.storedKey(subjects[0])
	s.must(s.world.Admin.Delete(t.Context(),
		&v1alpha1.CloudResource{ObjectMeta: metav1.ObjectMeta{Name: keys[0].Name, Namespace: keys[0].Namespace}}))
	s.awaitDone(s.apply(subjects[0], v1alpha1.KindBucketCredential, "", params[0], 1))
	identity := params[0][v1alpha1.ParamIdentity]
	s.eventually("the unused key is revoked", func() bool { return len(s.fake.Keys(identity)) == 1 })
	if a, k := s.storedKey(subjects[0]); a != first || k != firstKey || !s.canAccess(a, k, buckets[0]) || s.fake.Issued(identity) != 2 {
		t.Errorf("the Secret and its key must be unchanged; %d keys were issued, want 2", s.fake.Issued(identity))
	}
	for _, k := range s.fake.AllKeys() {
		if k.Email == identity && k.Access != first && s.canAccess(k.Access, k.Secret, buckets[0]) {
			t.Error("the revoked key can still access the bucket")
		}
	}
	s.checkInvariants(p)
	s.checkInvariants(q)
}

// A manually removed grant is restored without a new key, and a failed request recovers once its cause is
// fixed.
func TestRecheckRepairsDriftAndClearsFailures(t *testing.T) {
	clustertest.Long(t)
	t.Parallel()
	s := newHarness(t, "gcp-recheck", fakegoogle.Options{}, "--recheck", "1s")
	s.start()
	p := s.project()
	sub := s.service(p, "reports")
	s.fake.Deny("storage.buckets.create", true)
	b := s.bucket(sub, nil)
	r := s.await(b, "refused", func(r *v1alpha1.CloudResource) bool { return r.Status.Phase == v1alpha1.PhaseFailed })
	if !strings.Contains(r.Status.Detail, "permission storage.buckets.create is missing in account "+account) {
		t.Errorf("got detail %q, want it to name the missing permission", r.Status.Detail)
	}
	s.fake.Deny("storage.buckets.create", false)
	if r = s.awaitDone(b); r.Status.Phase != v1alpha1.PhaseReady {
		t.Errorf("got phase %s, want Ready", r.Status.Phase)
	}
	s.fake.Play(fakegoogle.Fault{Op: "iam.serviceAccounts.create", Lost: true, Times: 1},
		fakegoogle.Fault{Op: "iam.serviceAccounts.setIamPolicy", Code: 503, Times: 1})
	if r := s.awaitDone(s.identity(sub)); r.Status.Phase != v1alpha1.PhaseReady {
		t.Errorf("after a lost response the identity is %s, want Ready", r.Status.Phase)
	}
	params := s.provisionStorage(sub)
	s.awaitDone(s.apply(sub, v1alpha1.KindBucketCredential, "", params, 1))
	access, secret := s.storedKey(sub)
	bucket, identity := params[v1alpha1.ParamBucket], params[v1alpha1.ParamIdentity]
	s.fake.Grant(bucket, "", "serviceAccount:"+identity)
	if s.canAccess(access, secret, bucket) {
		t.Fatal("the removed grant is still in effect")
	}
	s.eventually("the grant is restored", func() bool { return s.canAccess(access, secret, bucket) })
	if n := s.fake.Issued(identity); n != 1 {
		t.Errorf("%d keys were issued, want 1", n)
	}
	// An outage does not clear the outputs of a fulfilled request.
	s.fake.Play(fakegoogle.Fault{Op: "storage.buckets.get", Code: 503})
	n := len(s.fake.Calls("storage.buckets.get"))
	s.eventually("the bucket is rechecked", func() bool { return len(s.fake.Calls("storage.buckets.get")) > n+1 })
	if r := s.awaitDone(b); r.Status.Outputs[v1alpha1.OutputBucket] != bucket {
		t.Errorf("the bucket output changed during the outage (phase %s)", r.Status.Phase)
	}
	s.checkInvariants(p)
}

func TestSyncedSecretFollowsSecretManager(t *testing.T) {
	t.Parallel()
	s := newHarness(t, "gcp-sync", fakegoogle.Options{}, "--sync-interval", "300ms")
	s.start()
	p := s.project()
	sub := v1alpha1.Subject{Project: p}
	id := v1alpha1.ProjectSecretID(p, "stripe", "KEY")
	ask := v1alpha1.SecretSyncAsk{SecretName: v1alpha1.SyncedSecretName("stripe"), Entries: map[string]string{"KEY": id}, EntryGeneration: 7}
	m, err := ask.Parameters()
	s.must(err)
	key := s.apply(sub, v1alpha1.KindSecretSync, "stripe", m, 0)
	s.await(key, "waiting for a value", func(r *v1alpha1.CloudResource) bool {
		return r.Status.Phase == v1alpha1.PhaseWaiting && strings.Contains(r.Status.Detail, "KEY")
	})
	value := func() string {
		sec := &corev1.Secret{}
		_ = s.world.Admin.Get(context.Background(), client.ObjectKey{Namespace: key.Namespace, Name: ask.SecretName}, sec)
		return string(sec.Data["KEY"])
	}
	s.fake.SetSecret(id, []byte("first-value-in-the-account"))
	if r := s.awaitDone(key); r.Status.Outputs[v1alpha1.OutputEntryGeneration] != "7" || value() != "first-value-in-the-account" {
		t.Errorf("unexpected outputs of the synced secret: %v", r.Status.Outputs)
	}
	s.fake.SetSecret(id, []byte("second-value-in-the-account"))
	s.eventually("the Secret has the new value", func() bool { return value() == "second-value-in-the-account" })
	s.checkInvariants(p)
	if out := s.Output.String(); strings.Contains(out, "value-in-the-account") {
		t.Error("a secret value appears in the logs")
	}
}

func TestStartRejectsKeyFilesAndMissingSettings(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key.json")
	if err := os.WriteFile(path, []byte(`{"type":"service_account","private_key":"canary"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		key, value, substr string
		code               int
	}{
		"KeyFile":      {"GOOGLE_APPLICATION_CREDENTIALS", path, "GOOGLE_APPLICATION_CREDENTIALS is set", 2},
		"AnyVariable":  {"SOME_FILE", path, "SOME_FILE points to a service account key file", 2},
		"Installation": {provider.EnvInstallation, "", provider.EnvInstallation, 2},
		"Account":      {"ANKKA_CLOUD_ACCOUNT", "", "ANKKA_CLOUD_ACCOUNT", 2},
	} {
		t.Run(name, func(t *testing.T) {
			vars := map[string]string{"ANKKA_CLOUD_PROVIDER": "gcp", "ANKKA_CLOUD_ACCOUNT": account, "ANKKA_CLOUD_LOCATION": location,
				"ANKKA_CLOUD_KMS_KEY":               "",
				"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND": "2m", "ANKKA_CLOUD_ROTATION_GRACE": "1h", provider.EnvInstallation: "x", "HOME": t.TempDir()}
			vars[c.key] = c.value
			var env []string
			for k, v := range vars {
				t.Setenv(k, v)
				env = append(env, k+"="+v)
			}
			var out clustertest.Buffer
			code := run(t.Context(), "gcp", nil, env, &out, &out)
			if text := out.String(); code != c.code || !strings.Contains(text, c.substr) || strings.Contains(text, "canary") {
				t.Errorf("got exit code %d, want 2 and a message that names the variable but not the key: %s", code, text)
			}
		})
	}
}

// This test runs the scenarios of TestConformance with the command documented in
// docs/guides/write-a-provider.md.
func TestDocumentedConformanceCommandPasses(t *testing.T) {
	if os.Getenv("RADIAL_FAULT") != "all" {
		t.Skip("TestConformance covers these scenarios; set RADIAL_FAULT=all to also run them with the documented command")
	}
	s := newHarness(t, "gcp", shortDelays())
	s.start()
	cmd := exec.CommandContext(t.Context(), "go", "test", "-count=1", "-v", "-run", "^TestExternal$", "./provider/conformance", "-args",
		"-external="+s.world.Kubeconfig, "-name-prefix=acme", "-keep")
	cmd.Dir = "../../../.."
	cmd.Env = append(os.Environ(), "ANKKA_CLOUD_PROVIDER=gcp", "ANKKA_CLOUD_ACCOUNT="+account, "ANKKA_CLOUD_LOCATION="+location,
		"ANKKA_CLOUD_KMS_KEY="+wrapKey)
	out, err := cmd.CombinedOutput()
	text := string(out)
	if err != nil || !strings.Contains(text, " passed, 0 failed, ") || !strings.Contains(text, "--- PASS: TestExternal ") {
		t.Errorf("the conformance command did not pass: %v\n%s\n%s", err, text, tail(s.Output.String()))
	}
	if !strings.Contains(text, "step skipped: needs a scripted account") ||
		!strings.Contains(text, "step skipped: how many credentials were issued") {
		t.Error("the report does not list the skipped steps")
	}
	if len(s.fake.Calls("storage.hmacKeys.create")) < 3 || len(s.fake.Calls("storage.buckets.create")) < 5 {
		t.Error("the suite created too few keys or buckets to have exercised the provider")
	}
}
