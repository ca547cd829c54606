//go:build integration && slow

package conformance

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

// twoKeys is a cloud that allows an identity two keys.
type twoKeys struct{ scripted.Cloud }

func (c twoKeys) IssueCredential(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk) (provider.Credential, error) {
	keys, err := c.ListCredentials(ctx, r, ask)
	if err != nil {
		return provider.Credential{}, err
	}
	if len(keys) >= 2 {
		return provider.Credential{}, provider.Refused("too many keys")
	}
	return c.Cloud.IssueCredential(ctx, r, ask)
}

func TestKeyLimitNeverLocksAServiceOut(t *testing.T) {
	t.Parallel()
	for name, run := range map[string]func(*T){
		"a rotation waits for the oldest key":    rotationAtLimit,
		"leftover keys are retired":              func(t *T) { leftoversAtLimit(t, false) },
		"a leftover key in the Secret is reused": func(t *T) { leftoversAtLimit(t, true) },
		"unknown Secret, then deleted":           func(t *T) { unknownSecretAtLimit(t, true) },
		"unknown Secret, then a key deleted":     func(t *T) { unknownSecretAtLimit(t, false) },
		"restarts do not accumulate keys":        restartsWithImmutableSecret,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, "", func(o *provider.Options) { o.Cloud, o.Recheck = twoKeys{o.Cloud.(scripted.Cloud)}, time.Hour })
			if r := w.runScenario(t.Context(), Scenario{Name: name, Kinds: storageKinds, run: run}); r.Verdict != Passed {
				t.Errorf("%s: %q", r.Verdict, r.Failures)
			}
		})
	}
}

func rotationAtLimit(t *T) {
	c := t.prepareCredential(t.service(t.project(), "reports"))
	t.expectReady(c)
	c.generation, c.annotations = 2, map[string]string{v1alpha1.Group + "/credential-generation-in-use": "1"}
	t.expectReady(c)
	c.generation = 4
	t.apply(c)
	t.await(c, "waiting for the instances", func(o *v1alpha1.CloudResource) bool {
		return o.Status.Phase == v1alpha1.PhaseWaiting &&
			strings.Contains(o.Status.Detail, "directly replaces 2) is not issued yet: too many keys")
	})
	c.annotations = nil
	t.expectReady(c)
	h := t.history(c.namespace())
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, o := range h.states[c.name] {
		if o.Status.Phase == v1alpha1.PhaseFailed {
			t.errorf("the request failed: %s", o.Status.Detail)
		}
	}
}

func leftoversAtLimit(t *T, inSecret bool) {
	c := t.prepareCredential(t.service(t.project(), "reports"))
	a, bucket, name := t.Scripted.Account, c.parameters[v1alpha1.ParamBucket], v1alpha1.StorageSecretName(c.Subject)
	for i := range 2 {
		k, err := a.Do(t.ctx, scripted.Call{Op: scripted.OpIssue, Name: bucket, Identity: c.parameters[v1alpha1.ParamIdentity],
			Request: provider.Request{Subject: c.Subject, Account: t.Settings.Account, Installation: t.Settings.Installation}})
		t.must(err)
		if inSecret && i == 1 {
			t.must(t.Client.Create(t.ctx, &corev1.Secret{
				ObjectMeta: metav1.ObjectMeta{
					Name: name, Namespace: c.namespace(), Annotations: map[string]string{v1alpha1.AnnotationCredentialID: k.ID},
				},
				StringData: map[string]string{v1alpha1.EntryAccessKey: k.AccessKey, v1alpha1.EntrySecretKey: k.SecretKey}}))
		}
	}
	t.expectReady(c)
	t.eventually("one key is left", func() bool { return len(a.Live(c.Project)) == 1 })
	if access, key := keyPair(t.secret(c.namespace(), name)); !a.Reaches(access, key, bucket) {
		t.errorf("the key in the Secret was revoked")
	}
	h := t.history(c.namespace())
	h.mu.Lock()
	defer h.mu.Unlock()
	waited := false
	for _, o := range h.states[c.name] {
		waited = waited || strings.Contains(o.Status.Detail, "an earlier credential will be revoked at 2")
	}
	if waited == inSecret {
		t.errorf("waited for a revocation: %v, want %v", waited, !inSecret)
	}
}

// unknownSecretAtLimit follows one of the two remedies that the refusal names.
func unknownSecretAtLimit(t *T, deleteSecret bool) {
	c := t.prepareCredential(t.service(t.project(), "reports"))
	a := t.Scripted.Account
	call := scripted.Call{Op: scripted.OpIssue, Name: c.parameters[v1alpha1.ParamBucket], Identity: c.parameters[v1alpha1.ParamIdentity],
		Request: provider.Request{Subject: c.Subject, Account: t.Settings.Account, Installation: t.Settings.Installation}}
	for range 2 {
		_, err := a.Do(t.ctx, call)
		t.must(err)
	}
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: v1alpha1.StorageSecretName(c.Subject), Namespace: c.namespace()}}
	t.must(t.Client.Create(t.ctx, secret))
	t.expectReady(c)
	c.generation = 2
	t.expectFailed(c, "delete a key in the cloud that the Secret does not hold, or delete the Secret")
	live := a.Live(c.Project)
	if len(live) != 2 {
		t.fatalf("a key that may be in the Secret was revoked")
	}
	if deleteSecret {
		t.must(t.Client.Delete(t.ctx, secret))
	} else {
		call.Op, call.Name = scripted.OpEnd, live[0]
		_, err := a.Do(t.ctx, call)
		t.must(err)
	}
	t.await(c, "rotated", func(o *v1alpha1.CloudResource) bool {
		return o.Status.CredentialGeneration == 2 && len(o.Status.Credentials) == 1
	})
	if access, key := keyPair(t.secret(c.namespace(), secret.Name)); !a.Reaches(access, key, c.parameters[v1alpha1.ParamBucket]) {
		t.errorf("the key in the Secret does not work")
	}
}

func restartsWithImmutableSecret(t *T) {
	c := t.prepareCredential(t.service(t.project(), "reports"))
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: v1alpha1.StorageSecretName(c.Subject), Namespace: c.namespace()}, Immutable: new(true),
	}
	t.must(t.Client.Create(t.ctx, secret))
	t.expectReady(c)
	c.generation = 2
	t.expectFailed(c, "write Secret")
	for range 3 {
		before := t.Scripted.Account.Live(c.Project)
		t.must(t.Scripted.Restart(t.ctx))
		t.eventually("only the new process's key is live", func() bool {
			live := t.Scripted.Account.Live(c.Project)
			return len(live) == 1 && !slices.Equal(live, before)
		})
	}
	t.must(t.Client.Delete(t.ctx, secret))
	t.await(c, "rotated", func(o *v1alpha1.CloudResource) bool { return o.Status.CredentialGeneration == 2 })
	access, key := keyPair(t.secret(c.namespace(), secret.Name))
	if !t.Scripted.Account.Reaches(access, key, c.parameters[v1alpha1.ParamBucket]) {
		t.errorf("the key in the Secret was revoked")
	}
}
