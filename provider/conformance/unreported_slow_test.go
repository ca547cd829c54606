//go:build integration && slow

package conformance

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

// Between writing a credential and reporting it, the generation may be raised and the process may crash
// repeatedly.
func TestUnreportedCredentialIsTracked(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "", func(o *provider.Options) { o.Recheck = time.Hour })
	for name, run := range map[string]func(*T){"raised before the report": raisedBeforeReported, "crashed twice": crashedTwice} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if r := w.runScenario(t.Context(), Scenario{Name: name, Kinds: storageKinds, run: run}); r.Verdict != Passed {
				t.Errorf("%s: %q", r.Verdict, r.Failures)
			}
		})
	}
}

// raisedBeforeReported requests a second credential before the cloud accepts the first, which is already in the
// Secret. The provider must rotate it instead of treating the Secret as pre-existing.
func raisedBeforeReported(t *T) {
	s := t.service(t.project(), "reports")
	a, c := t.Scripted.Account, t.prepareCredential(s)
	a.Script(s.Project, scripted.Script{Op: scripted.OpUsable, Phase: v1alpha1.PhaseWaiting, Text: "not accepted yet"})
	t.apply(c)
	t.await(c, "waiting for the cloud to accept the first credential", func(o *v1alpha1.CloudResource) bool {
		return len(o.Status.Credentials) == 1 && o.Status.Credentials[0].State == v1alpha1.CredentialInPlace
	})
	first, _ := keyPair(t.secret(s.namespace(), v1alpha1.StorageSecretName(s.Subject)))
	c.generation = 2
	t.apply(c)
	t.await(c, "waiting for the cloud to accept the second credential", func(o *v1alpha1.CloudResource) bool {
		return len(o.Status.Credentials) == 2 || o.Status.Phase.Done()
	})
	a.Script(s.Project)
	o := t.expectReady(c)
	access, key := keyPair(t.secret(s.namespace(), v1alpha1.StorageSecretName(s.Subject)))
	if o.Status.CredentialGeneration != 2 || access == first || !a.Reaches(access, key, c.parameters[v1alpha1.ParamBucket]) {
		t.fatalf("got generation %d, want 2 with a new, working credential in the Secret", o.Status.CredentialGeneration)
	}
	t.eventually("the first credential is revoked", func() bool { return len(a.Live(s.Project)) == 1 })
	for _, r := range t.Scripted.records(s.Project, "ended") {
		if r.At.Before(o.Status.CredentialReportedAt.Add(t.Settings.RotationGrace)) {
			t.errorf("the first credential, which was in the Secret, was revoked before its grace period expired")
		}
	}
}

// crashedTwice starts from the journal of two crashes: one before a credential was written to the Secret and
// one after.
func crashedTwice(t *T) {
	s := t.service(t.project(), "reports")
	a, c := t.Scripted.Account, t.prepareCredential(s)
	name := v1alpha1.StorageSecretName(s.Subject)
	c.provider = "unknown"
	t.apply(c)
	o := &v1alpha1.CloudResource{}
	t.must(t.Client.Get(t.ctx, client.ObjectKey{Namespace: c.namespace(), Name: c.name}, o))
	now := v1alpha1.ReportTime(time.Now())
	journal := []v1alpha1.CredentialEntry{}
	var last scripted.Answer
	for i := range 2 {
		k, err := a.Do(t.ctx,
			scripted.Call{Op: scripted.OpIssue, Name: c.parameters[v1alpha1.ParamBucket], Identity: c.parameters[v1alpha1.ParamIdentity],
				Request: provider.Request{Subject: s.Subject, Account: t.Settings.Account, Installation: t.Settings.Installation}})
		t.must(err)
		t.secrets = append(t.secrets, k.SecretKey)
		journal = append(journal, v1alpha1.CredentialEntry{ID: k.ID, Generation: 1, State: v1alpha1.CredentialOffered, Since: now})
		if last = k; i == 0 && k.ID == "" {
			t.fatalf("the account issued no credential")
		}
	}
	t.must(t.Client.Create(t.ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Name: name, Namespace: s.namespace(), Annotations: map[string]string{v1alpha1.AnnotationCredentialID: last.ID},
		},
		Data: map[string][]byte{v1alpha1.EntryAccessKey: []byte(last.AccessKey), v1alpha1.EntrySecretKey: []byte(last.SecretKey)}}))
	t.forgeStatus(o, func(st *v1alpha1.CloudResourceStatus) {
		*st = v1alpha1.CloudResourceStatus{ObservedGeneration: o.Generation, Phase: v1alpha1.PhaseWaiting, ProviderVersion: scripted.Version,
			Account: t.Settings.Account, Location: t.Settings.Location, CheckedAt: &now, Credentials: journal}
	})
	c.provider = t.Settings.Provider
	t.expectReady(c)
	t.eventually("the unused credential is revoked", func() bool { return fmt.Sprint(a.Live(s.Project)) == fmt.Sprint([]string{last.ID}) })
	t.await(c, "left with one journal entry", func(o *v1alpha1.CloudResource) bool { return len(o.Status.Credentials) == 1 })
	if got := t.Scripted.records(s.Project, "issued"); len(got) != 2 {
		t.errorf("%d additional credentials were issued, want none", len(got)-2)
	}
}
