package conformance

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/provider/scripted"
)

func credentialScenarios() []Scenario {
	return []Scenario{
		{Name: "a credential is offered once, however often it is asked for", run: checkIssuedOnce,
			Rules: []string{sectionJournal, sectionPermissions}, Kinds: storageKinds},
		{Name: "a Secret that is there is left as it is", run: checkExistingSecret,
			Rules: []string{sectionJournal}, Kinds: storageKinds},
		{Name: "a raised generation rotates the credential", run: checkRotation,
			Rules: []string{sectionRotation}, Kinds: storageKinds},
		{Name: "a provider that restarts still ends the credential before", run: checkRestart,
			Rules: []string{sectionRotation, sectionJournal}, Kinds: storageKinds, NeedsScript: true},
		{Name: "grants that were taken away by hand come back, and nothing is issued", run: checkGrantsRestored,
			Rules: []string{sectionOwnership}, Kinds: storageKinds, NeedsScript: true},
		{Name: "what an older request left over is ended, and what is in the Secret is not", run: checkRecreatedRequest,
			Rules: []string{sectionJournal}, Kinds: storageKinds, NeedsScript: true},
		{Name: "an answer of the cloud that was lost leaves no credential over", run: checkLostResponse,
			Rules: []string{sectionJournal}, Kinds: storageKinds, NeedsScript: true},
	}
}

// reapplies is the number of times that a request is reapplied.
const reapplies = 100

func checkIssuedOnce(t *T) {
	s := t.service(t.project(), "reports")
	c := t.prepareCredential(s)
	o := t.expectReady(c)
	if got := o.Status.Outputs[v1alpha1.OutputSecretName]; got != v1alpha1.StorageSecretName(s.Subject) {
		t.errorf("the outputs name the wrong Secret, %q", got)
	}
	sec := t.secret(s.namespace(), v1alpha1.StorageSecretName(s.Subject))
	access, key := keyPair(sec)
	switch {
	case access == "" || key == "":
		t.fatalf("the Secret does not contain %s and %s", v1alpha1.EntryAccessKey, v1alpha1.EntrySecretKey)
	case len(sec.OwnerReferences) > 0:
		t.errorf("the Secret has an owner and would be deleted with it")
	}
	if o.Status.CredentialGeneration != 1 || o.Status.CredentialReportedAt == nil {
		t.errorf("got generation %d reported at %v, want generation 1 and a time", o.Status.CredentialGeneration, o.Status.CredentialReportedAt)
	}
	// Every apply causes a watch event.
	for i := range reapplies {
		c.annotations = map[string]string{"conformance.radapp.io/applied": fmt.Sprint(i)}
		t.apply(c)
	}
	// Once a later request is fulfilled, the provider has received those events.
	t.expectReady(t.identity(t.service(s.Project, "after")))
	t.awaitReapplied(c)
	if a, k := keyPair(t.secret(s.namespace(), v1alpha1.StorageSecretName(s.Subject))); a != access || k != key {
		t.errorf("the Secret has changed")
	}
	if sc, ok := t.scriptedOrSkip("how many credentials were issued"); ok {
		if got := sc.records(s.Project, "issued"); len(got) != 1 {
			t.errorf("%d credentials were issued for one request", len(got))
		}
		if !sc.Account.Reaches(access, key, c.parameters[v1alpha1.ParamBucket]) {
			t.errorf("the credential in the Secret cannot access the bucket")
		}
	}
}

func checkExistingSecret(t *T) {
	s := t.service(t.project(), "reports")
	name := v1alpha1.StorageSecretName(s.Subject)
	t.must(t.Client.Create(t.ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: s.namespace()},
		Data: map[string][]byte{
			v1alpha1.EntryAccessKey: []byte("existing-access-key"), v1alpha1.EntrySecretKey: []byte("existing-secret-key"),
			"UNRELATED": []byte("an-unrelated-value"),
		}}))
	c := t.prepareCredential(s)
	o := t.expectReady(c)
	if o.Status.Phase != v1alpha1.PhaseReady || o.Status.Outputs[v1alpha1.OutputSecretName] != name {
		t.errorf("got %s with Secret %q, want Ready with the existing Secret", o.Status.Phase, o.Status.Outputs[v1alpha1.OutputSecretName])
	}
	if a, k := keyPair(t.secret(s.namespace(), name)); a != "existing-access-key" || k != "existing-secret-key" {
		t.errorf("the existing Secret was overwritten")
	}
	if sc, ok := t.scriptedOrSkip("that the unused credential is revoked"); ok {
		issued := sc.records(s.Project, "issued")
		t.eventually("the unused credential is revoked", func() bool { return len(sc.Account.Live(s.Project)) == 0 })
		if len(issued) > 1 {
			t.errorf("%d credentials were issued, want at most 1", len(issued))
		}
	}
	// A rotation replaces the credential and preserves the other entries.
	c.generation = 2
	if o = t.expectReady(c); o.Status.CredentialGeneration != 2 {
		t.errorf("got generation %d, want 2", o.Status.CredentialGeneration)
	}
	sec := t.secret(s.namespace(), name)
	if a, k := keyPair(sec); a == "existing-access-key" || k == "existing-secret-key" || a == "" || k == "" ||
		string(sec.Data["UNRELATED"]) != "an-unrelated-value" {
		t.errorf("the rotation did not replace the credential or removed other entries")
	}
}

func checkRotation(t *T) {
	s := t.service(t.project(), "reports")
	name := v1alpha1.StorageSecretName(s.Subject)
	c := t.prepareCredential(s)
	bucket := c.parameters[v1alpha1.ParamBucket]
	t.expectReady(c)
	before := t.secret(s.namespace(), name)
	oldAccess, oldKey := keyPair(before)
	c.generation = 2
	o := t.expectReady(c)
	after := t.secret(s.namespace(), name)
	access, key := keyPair(after)
	switch {
	case o.Status.CredentialGeneration != 2 || o.Status.CredentialReportedAt == nil:
		t.fatalf("got generation %d reported at %v, want generation 2 and a time", o.Status.CredentialGeneration, o.Status.CredentialReportedAt)
	case after == nil || before == nil || after.UID != before.UID:
		t.fatalf("the Secret was deleted or recreated")
	case access == oldAccess || key == oldKey:
		t.errorf("the Secret still contains the previous credential")
	}
	sc, ok := t.scriptedOrSkip("when the previous credential was revoked")
	if !ok {
		return
	}
	if !sc.Account.Reaches(access, key, bucket) {
		t.errorf("the new credential cannot access the bucket")
	}
	issued := sc.records(s.Project, "issued")
	if len(issued) != 2 {
		t.fatalf("%d credentials were issued for two generations", len(issued))
	}
	due := o.Status.CredentialReportedAt.Add(t.Settings.RotationGrace)
	var ended []scripted.Record
	t.eventuallyBy("the previous credential is revoked", due.Add(t.Limit), func() bool {
		ended = sc.records(s.Project, "ended")
		return len(ended) > 0
	})
	if len(ended) != 1 || ended[0].ID != issued[0].ID {
		t.fatalf("%d credentials were revoked, want only the previous one", len(ended))
	}
	if ended[0].At.Before(due) {
		t.errorf("the previous credential was revoked %s before its grace period expired", due.Sub(ended[0].At).Round(time.Millisecond))
	}
	if !sc.Account.Reaches(access, key, bucket) || sc.Account.Reaches(oldAccess, oldKey, bucket) {
		t.errorf("the credential in the Secret cannot access the bucket, or the previous one still can")
	}
}

func checkRestart(t *T) {
	s := t.service(t.project(), "reports")
	c := t.prepareCredential(s)
	t.expectReady(c)
	first := t.Scripted.Account.Live(s.Project)
	c.generation = 2
	o := t.expectReady(c)
	t.must(t.Scripted.Restart(t.ctx))
	due := o.Status.CredentialReportedAt.Add(t.Settings.RotationGrace)
	t.eventuallyBy("the previous credential is revoked", due.Add(t.Limit), func() bool { return len(t.Scripted.Account.Live(s.Project)) == 1 })
	ended := t.Scripted.records(s.Project, "ended")
	if len(ended) != 1 || len(first) != 1 || ended[0].ID != first[0] {
		t.fatalf("%d credentials were revoked, want only the previous one", len(ended))
	}
	if ended[0].At.Before(due) {
		t.errorf("the previous credential was revoked before its grace period expired")
	}
	t.await(c, "left with one journal entry", func(o *v1alpha1.CloudResource) bool { return len(o.Status.Credentials) == 1 })
}

func checkGrantsRestored(t *T) {
	s := t.service(t.project(), "reports")
	c := t.prepareCredential(s)
	t.expectReady(c)
	bucket := c.parameters[v1alpha1.ParamBucket]
	t.Scripted.Account.Revoke(bucket)
	t.eventually("the grant is restored", func() bool { return len(t.Scripted.Account.Granted(bucket)) == 1 })
	// Fulfilled requests stay fulfilled during a cloud outage.
	a := t.Scripted.Account
	a.Script(s.Project, scripted.Script{Op: scripted.OpEnsureBucketAccess, Phase: v1alpha1.PhaseWaiting, Text: "out of order"},
		scripted.Script{Op: scripted.OpEnsureBucket, Text: "out of order"})
	a.Revoke(bucket)
	before := len(t.Scripted.records(s.Project, "call"))
	t.eventually("several cloud calls have failed", func() bool {
		return len(t.Scripted.records(s.Project, "call")) > before+6
	})
	a.Script(s.Project)
	t.eventually("the grant is restored", func() bool { return len(a.Granted(bucket)) == 1 })
	h := t.history(s.namespace())
	h.mu.Lock()
	defer h.mu.Unlock()
	for name, states := range h.states {
		done := false
		for _, o := range states {
			if done && !o.Status.Phase.Done() {
				t.errorf("%s stopped being ready: %s", name, o.Status.Detail)
			}
			done = done || o.Status.Phase.Done()
		}
	}
	if got := t.Scripted.records(s.Project, "issued"); len(got) != 1 {
		t.errorf("%d credentials were issued, want 1", len(got))
	}
}

// checkRecreatedRequest deletes and recreates a request during a grace period. The new request knows the
// credentials only from the cloud's list.
func checkRecreatedRequest(t *T) {
	s := t.service(t.project(), "reports")
	name, a := v1alpha1.StorageSecretName(s.Subject), t.Scripted.Account
	c := t.prepareCredential(s)
	bucket := c.parameters[v1alpha1.ParamBucket]
	t.expectReady(c)
	c.generation = 2
	t.expectReady(c)
	access, key := keyPair(t.secret(s.namespace(), name))
	t.deleteRequests(c)
	t.expectReady(c)
	if x, y := keyPair(t.secret(s.namespace(), name)); x != access || y != key || !a.Reaches(access, key, bucket) {
		t.fatalf("the credential in the Secret was replaced or revoked")
	}
	t.eventually("the credential retired by the older request is revoked", func() bool { return len(a.Live(s.Project)) == 1 })
	if !a.Reaches(access, key, bucket) {
		t.fatalf("the credential in the Secret was revoked")
	}
	c.generation = 3
	t.expectReady(c)
	newAccess, newKey := keyPair(t.secret(s.namespace(), name))
	t.eventually("the older request's credential is revoked", func() bool { return len(a.Live(s.Project)) == 1 })
	if newAccess == access || !a.Reaches(newAccess, newKey, bucket) || a.Reaches(access, key, bucket) {
		t.errorf("the credential in the Secret was revoked, or the previous one was not")
	}
}

func checkLostResponse(t *T) {
	p := t.project()
	s := t.service(p, "reports")
	c := t.prepareCredential(s)
	t.Scripted.Account.Script(p, scripted.Script{Op: scripted.OpIssue, Times: 1, Lost: true})
	t.expectReady(c)
	t.eventually("one credential is left", func() bool { return len(t.Scripted.Account.Live(p)) == 1 })
	access, key := keyPair(t.secret(s.namespace(), v1alpha1.StorageSecretName(s.Subject)))
	if !t.Scripted.Account.Reaches(access, key, c.parameters[v1alpha1.ParamBucket]) {
		t.errorf("the credential in the Secret was revoked")
	}
	if got := t.Scripted.records(p, "issued"); len(got) != 2 {
		t.errorf("%d credentials were issued after one lost response, want 2", len(got))
	}
}

// eventually polls a condition that cannot be watched, such as the state of the account.
func (t *T) eventually(what string, cond func() bool) {
	t.eventuallyBy(what, time.Now().Add(t.Limit), cond)
}

func (t *T) eventuallyBy(what string, end time.Time, cond func() bool) {
	for !cond() {
		if time.Now().After(end) {
			t.fatalf("timed out waiting until %s", what)
		}
		if core.Sleep(t.ctx, 20*time.Millisecond) != nil {
			t.fatalf("cancelled while waiting until %s", what)
		}
	}
	t.steps++
}

// awaitReapplied waits until the last applied version of a request is seen with a fulfilled status.
func (t *T) awaitReapplied(r *request) {
	t.await(r, "still fulfilled", func(o *v1alpha1.CloudResource) bool {
		return o.Annotations["conformance.radapp.io/applied"] == r.annotations["conformance.radapp.io/applied"] && o.Status.Phase.Done()
	})
}

// forgeStatus writes a request's status, which normally only the provider does.
func (t *T) forgeStatus(o *v1alpha1.CloudResource, change func(*v1alpha1.CloudResourceStatus)) {
	if t.forged == nil {
		t.forged = map[string]bool{}
	}
	t.forged[o.Name] = true
	for {
		live := &v1alpha1.CloudResource{}
		t.must(t.Client.Get(t.ctx, client.ObjectKeyFromObject(o), live))
		change(&live.Status)
		err := t.Client.Status().Update(t.ctx, live)
		if apierrors.IsConflict(err) {
			continue
		}
		t.must(err)
		return
	}
}

// deleteRequests deletes requests, as garbage collection would after their owner's deletion.
func (t *T) deleteRequests(requests ...*request) {
	for _, r := range requests {
		t.must(t.Client.Delete(t.ctx, &v1alpha1.CloudResource{ObjectMeta: metav1.ObjectMeta{Name: r.name, Namespace: r.namespace()}}))
	}
	for _, r := range requests {
		t.eventually("request "+r.name+" is gone", func() bool {
			err := t.Client.Get(t.ctx, client.ObjectKey{Namespace: r.namespace(), Name: r.name}, &v1alpha1.CloudResource{})
			return apierrors.IsNotFound(err)
		})
	}
}
