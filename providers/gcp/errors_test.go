package gcp

import (
	"testing"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/providers/gcp/fakegoogle"
)

func TestDeletedPolicyMemberIsRetried(t *testing.T) {
	b := newBench(t, fakegoogle.Options{})
	r := b.request("shop", "reports")
	ask := b.credential(r)
	b.clock.add(time.Hour)
	for op, call := range map[string]func() error{
		"storage.buckets.setIamPolicy":     func() error { return b.cloud.EnsureBucketAccess(t.Context(), r, ask) },
		"cloudkms.cryptoKeys.setIamPolicy": func() error { return b.cloud.grantKeyToStorageAgent(t.Context(), testKey) },
		"resourcemanager.projects.setIamPolicy": func() error {
			return b.cloud.EnsureSecretAccess(t.Context(), r, v1alpha1.SecretAccessAsk{Identity: ask.Identity, Read: []string{"p_shop_"}})
		},
	} {
		for message, phase := range map[string]v1alpha1.Phase{
			"Service account old@example.com does not exist.": v1alpha1.PhaseWaiting,
			"User ann@example.com does not exist.":            v1alpha1.PhaseWaiting,
			"Role roles/typo does not exist.":                 v1alpha1.PhaseFailed,
		} {
			b.fake.Play(fakegoogle.Fault{Op: op, Code: 400, Reason: "badRequest", Message: message, Times: 1})
			b.wantPhase(call(), phase, message)
		}
	}
}

func TestFullQuotaIsNotARateLimit(t *testing.T) {
	b := newBench(t, fakegoogle.Options{})
	create := func(message string) error {
		b.fake.Play(fakegoogle.Fault{Op: "iam.serviceAccounts.create", Code: 429, Reason: "rateLimitExceeded", Message: message, Times: 1})
		_, _, err := b.cloud.EnsureIdentity(t.Context(), b.request("shop", "reports"), v1alpha1.IdentityAsk{ServiceAccount: "reports"})
		return err
	}
	b.wantPhase(create("Maximum number of service accounts on project reached."), v1alpha1.PhaseFailed, "raise the quota")
	b.wantPhase(create("Too many requests per minute."), v1alpha1.PhaseWaiting, "rate limiting")
}

func TestKeyThatStaysRefusedNamesGrantAndPolicy(t *testing.T) {
	b := newBench(t, fakegoogle.Options{})
	r := b.request("shop", "reports")
	ask, issued := b.credential(r), b.clock.Now()
	key, err := b.cloud.IssueCredential(t.Context(), r, ask)
	if err != nil {
		t.Fatal(err)
	}
	for _, phase := range []v1alpha1.Phase{v1alpha1.PhaseWaiting, v1alpha1.PhaseFailed} {
		b.clock.add(10 * time.Minute)
		b.wantPhase(b.cloud.CredentialUsable(t.Context(), r, ask, key, issued), phase, roleObjectUser, "storage.restrictAuthTypes")
	}
}

func TestReservedBucketNameSaysWhatToRename(t *testing.T) {
	b := newBench(t, fakegoogle.Options{})
	for project, service := range map[string]string{"shop": "google-ads", "g00gle": "reports"} {
		r := b.request(project, service)
		_, _, err := b.cloud.EnsureBucket(t.Context(), r, b.bucketParams(r))
		b.wantPhase(err, v1alpha1.PhaseFailed, "rename the service or project")
	}
	ask := b.bucketParams(b.request("shop", "googol"))
	if err := checkBucket(ask); err != nil {
		t.Error(err)
	}
	ask.NamePrefix, ask.Name = "goog", "goog-shop-reports"
	b.wantPhase(checkBucket(ask), v1alpha1.PhaseFailed, "objectStorageNamePrefix")
}
