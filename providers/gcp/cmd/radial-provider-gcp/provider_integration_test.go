//go:build integration

package main

import (
	"context"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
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
