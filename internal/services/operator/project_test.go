//go:build integration

package operator

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/provider/scripted"
)

func TestProjectGetsSecretsBackupsAndKey(t *testing.T) {
	s := newFixture(t, func(c *cloud.Settings) { c.ProjectSecrets, c.Backups, c.Keyring = true, true, true })
	start := s.prepareProvider()
	s.account.SetSecret(v1alpha1.ProjectSecretID(s.project, "checkout", "STRIPE_KEY"), []byte("of-the-account"))
	s.startOperator()
	s.applyProject(func(p *v1alpha1.AnkkaProjectSpec) {
		p.Secrets = []v1alpha1.ProjectSecret{{Name: "checkout", Entries: []string{"STRIPE_KEY"}, EntryGeneration: 3}}
		p.Backups, p.Keyring = true, true
	})
	status := func(what string, ok func(v1alpha1.AnkkaProjectStatus) bool) v1alpha1.AnkkaProjectStatus {
		t.Helper()
		return waitFor(s, &v1alpha1.AnkkaProjectList{}, s.project, what, func(p *v1alpha1.AnkkaProject) bool {
			return p.Status.ObservedGeneration == p.Generation && ok(p.Status)
		}).Status
	}
	st := status("waiting", func(st v1alpha1.AnkkaProjectStatus) bool { return st.Backups != nil })
	if st.Lifecycle != v1alpha1.LifecycleUpdateInProgress || st.Backups.Phase != v1alpha1.PhaseWaiting ||
		st.Secrets[0].Phase != v1alpha1.PhaseWaiting || st.Keyring.Phase != v1alpha1.PhaseWaiting {
		t.Errorf("status = %+v, want every section Waiting", st)
	}
	s.assertAbsent(&v1alpha1.CloudResource{}, s.project+".backup-credential")
	s.assertAbsent(&v1alpha1.CloudResource{}, s.project+".wrapping-key")
	start()
	st = status("Ready", func(st v1alpha1.AnkkaProjectStatus) bool { return st.Lifecycle == v1alpha1.LifecycleReady })
	bucket, err := v1alpha1.BackupBucketName("acme", s.project)
	if err != nil {
		t.Fatal(err)
	}
	want := v1alpha1.AnkkaProjectStatus{
		Identity: &v1alpha1.IdentityStatus{Phase: "Ready", Identity: scripted.IdentityOf("acme-test", v1alpha1.Subject{Project: s.project})},
		Secrets:  []v1alpha1.ProjectSecretStatus{{Name: "checkout", Phase: "Ready", SecretName: "checkout-cloud-secret", EntryGeneration: 3}},
		Backups: &v1alpha1.BackupStatus{Phase: v1alpha1.PhaseProvisioned, Bucket: bucket, Endpoint: scripted.Endpoint, Region: "Nowhere-1",
			SecretName: s.project + ".backup-cloud-storage", CredentialGeneration: 1},
		Keyring: &v1alpha1.KeyringStatus{Phase: "Ready", Key: "keys/wrap"},
	}
	got := v1alpha1.AnkkaProjectStatus{Identity: st.Identity, Secrets: st.Secrets, Backups: st.Backups, Keyring: st.Keyring}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("status (-want +got):\n%s", d)
	}
	for suffix, parameters := range map[string]map[string]string{
		"identity": {"serviceAccount": s.project + ".database"},
		"secret-sync.checkout": {"secretName": "checkout-cloud-secret", "entries": "STRIPE_KEY=p_" + s.project + "_checkout__STRIPE_uKEY",
			"entryGeneration": "3"},
		"backup-bucket": {"purpose": "backup", "location": "Nowhere-1", "versioning": "false", "softDeleteDays": "0",
			"corsOrigins": "", "kmsKey": "keys/wrap", "namePrefix": "acme", "noncurrentVersionDays": ""},
		"backup-credential": {"bucket": bucket, "identity": st.Identity.Identity, "secretName": s.project + ".backup-cloud-storage"},
		"wrapping-key":      {"identity": st.Identity.Identity, "key": "keys/wrap"},
	} {
		r := s.waitRequest(s.project + "." + suffix)
		if d := cmp.Diff(parameters, r.Spec.Parameters); d != "" {
			t.Errorf("parameters of %s (-want +got):\n%s", suffix, d)
		}
		if o := metav1.GetControllerOf(r); o == nil || o.Kind != v1alpha1.AnkkaProjectKind || o.Name != s.project {
			t.Errorf("owner of %s = %+v, want the project", suffix, o)
		}
		if d := cmp.Diff(map[string]string{v1alpha1.LabelManagedBy: v1alpha1.ManagedBy, v1alpha1.LabelProject: s.project}, r.Labels); d != "" {
			t.Errorf("labels of %s (-want +got):\n%s", suffix, d)
		}
	}
	// Only the project's database has access to the bucket.
	if d := cmp.Diff([]string{st.Identity.Identity}, s.account.Granted(bucket)); d != "" {
		t.Errorf("granted identities (-want +got):\n%s", d)
	}
	database := get(s, s.project+".database", &corev1.ServiceAccount{})
	if database.Annotations["scripted.example/identity"] != database.Name {
		t.Errorf("ServiceAccount annotations = %v, want the identity binding", database.Annotations)
	}
	if v := string(get(s, "checkout-cloud-secret", &corev1.Secret{}).Data["STRIPE_KEY"]); v != "of-the-account" {
		t.Errorf("synced value = %q, want the value from the cloud account", v)
	}
}

func TestRolloutWaitsForSecrets(t *testing.T) {
	s := newFixture(t, func(c *cloud.Settings) { c.ProjectSecrets = true })
	start := s.prepareProvider()
	s.startOperator()
	secrets := func(generation int64) {
		s.applyProject(func(p *v1alpha1.AnkkaProjectSpec) {
			p.Secrets = []v1alpha1.ProjectSecret{{Name: "checkout", Entries: []string{"STRIPE_KEY"}, EntryGeneration: generation}}
		})
	}
	secrets(1)
	withSecret := func(image string) func(*v1alpha1.AnkkaServiceSpec) {
		return func(spec *v1alpha1.AnkkaServiceSpec) {
			spec.Image = image
			spec.Env = []v1alpha1.EnvVar{{Name: "STRIPE", SecretName: "checkout", SecretKey: "STRIPE_KEY"}}
		}
	}
	s.applyService("reports", withSecret("registry.example.com/reports:1"))
	s.waitRequest("reports-identity")
	st := s.waitService("reports", "waiting", func(st v1alpha1.AnkkaServiceStatus) bool { return st.SecretAccess != nil }).Status
	if st.Lifecycle != v1alpha1.LifecycleUpdateInProgress || st.ObjectStorage != nil || st.ProjectSecrets.Phase != v1alpha1.PhaseWaiting {
		t.Errorf("status = %+v, want it to wait for project secrets", st)
	}
	s.assertAbsent(&appsv1.Deployment{}, "reports")
	start()
	st = s.waitReady("reports").Status
	if st.SecretAccess.Phase != v1alpha1.PhaseReady || st.ProjectSecrets.Phase != v1alpha1.PhaseReady {
		t.Errorf("status = %+v, want secret access and project secrets Ready", st)
	}
	access := s.waitRequest("reports-secret-access")
	if d := cmp.Diff(map[string]string{
		"identity": st.Identity.Identity, "own": "s_" + s.project + "_reports_", "read": "p_" + s.project + "_",
	}, access.Spec.Parameters); d != "" {
		t.Errorf("secret access parameters (-want +got):\n%s", d)
	}
	d := get(s, "reports", &appsv1.Deployment{})
	if ref := envOf(d)["STRIPE"].ValueFrom.SecretKeyRef; ref.Name != "checkout-cloud-secret" || ref.Key != "STRIPE_KEY" {
		t.Errorf("secretKeyRef = %+v, want the synced Secret", ref)
	}
	// A failure to sync a later generation is reported and leaves the instances unchanged.
	const message = "the secret is disabled in the account"
	s.account.Script(s.project, scripted.Script{Op: scripted.OpSecretValues, Phase: v1alpha1.PhaseFailed, Text: message})
	secrets(2)
	st = s.waitService("reports", "Failed", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Lifecycle == v1alpha1.LifecycleFailed
	}).Status
	want := "the cloud provider could not sync the project secret 'checkout': " + message
	if st.ProjectSecrets.Detail != want || st.Detail != "project secrets: "+want {
		t.Errorf("status = %q, %+v; want the provider's error", st.Detail, st.ProjectSecrets)
	}
	s.applyService("reports", withSecret("registry.example.com/reports:2"))
	s.waitService("reports", "still Failed", func(st v1alpha1.AnkkaServiceStatus) bool { return st.Lifecycle == v1alpha1.LifecycleFailed })
	if after := get(s, "reports", &appsv1.Deployment{}); after.Generation != d.Generation {
		t.Errorf("the Deployment changed unexpectedly: %s", cmp.Diff(d.Spec, after.Spec))
	}
	s.account.Script(s.project)
	s.waitDeployment("reports", "replaced", func(d *appsv1.Deployment) bool {
		return strings.HasSuffix(d.Spec.Template.Spec.Containers[0].Image, ":2")
	})
}
