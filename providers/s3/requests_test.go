//go:build integration && slow

package s3

import (
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// These tests inspect the real store to check behaviour that the conformance suite can verify only with a
// scripted account.

// requestCredential requests a credential generation and waits until it is fulfilled.
func (s *harness) requestCredential(
	sub v1alpha1.Subject, ownerRef metav1.OwnerReference, ask v1alpha1.CredentialAsk, generation int64,
) *v1alpha1.CloudResource {
	s.t.Helper()
	params, err := ask.Parameters()
	name := s.apply(sub, ownerRef, v1alpha1.KindBucketCredential, generation, nil, params, err)
	return s.await(sub, name, "fulfilled", func(o *v1alpha1.CloudResource) bool {
		return isDone(o) && o.Spec.CredentialGeneration == generation && o.Status.CredentialGeneration >= generation
	})
}

// eventually polls a condition, because the store cannot be watched.
func (s *harness) eventually(what string, condition func() bool) {
	s.t.Helper()
	wait.For(s.t, what, func() error { return wait.Unless(condition(), "the provider logged\n%s", s.Output.String()) })
}

func TestOnlyRequestedResourcesAreCreated(t *testing.T) {
	t.Parallel()
	s := newHarness(t, "s3-unasked", -1)
	s.start()
	sub, ownerRef := s.service()
	// Submit a request for another provider, then wait for a later request for this provider.
	p, err := v1alpha1.IdentityAsk{ServiceAccount: sub.Service}.Parameters()
	providerName := s.name
	s.name = "somebody-elses"
	s.apply(sub, ownerRef, v1alpha1.KindIdentity, 0, nil, p, err)
	s.name = providerName
	requested, requestedOwner := s.service()
	p, err = v1alpha1.IdentityAsk{ServiceAccount: requested.Service}.Parameters()
	s.await(requested, s.apply(requested, requestedOwner, v1alpha1.KindIdentity, 0, nil, p, err), "fulfilled", isDone)
	for _, x := range []struct {
		sub          v1alpha1.Subject
		wantIdentity bool
	}{{sub, false}, {requested, true}} {
		r := newRequest("reports")
		r.Subject = x.sub
		_, err := s.store.IAM(s.store.root).GetUser(t.Context(), &iam.GetUserInput{UserName: aws.String(identityName(r))})
		if created := err == nil; created != x.wantIdentity {
			t.Errorf("%s: identity exists = %v (error: %v), want the opposite", x.sub, created, err)
		}
		name, err := v1alpha1.BucketName(testPrefix, x.sub.Project, x.sub.Service)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.store.S3(s.store.root).HeadBucket(t.Context(), &s3.HeadBucketInput{Bucket: &name}); err == nil {
			t.Errorf("bucket %s exists but was never requested", name)
		}
	}
}

func TestExistingSecretIsNotOverwritten(t *testing.T) {
	t.Parallel()
	s := newHarness(t, "s3-there", -1)
	s.start()
	sub, ownerRef := s.service()
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: v1alpha1.StorageSecretName(sub), Namespace: v1alpha1.Namespace(sub.Project)},
		Data: map[string][]byte{v1alpha1.EntryAccessKey: []byte("of-before"), v1alpha1.EntrySecretKey: []byte("of-before-too")}}
	if err := s.world.Admin.Create(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	ask := s.provisionStorage(sub, ownerRef)
	o := s.requestCredential(sub, ownerRef, ask, 1)
	if o.Status.Outputs[v1alpha1.OutputSecretName] != secret.Name {
		t.Errorf("unexpected status for an existing Secret: %+v", o.Status)
	}
	if _, access, key := s.secret(sub); access != "of-before" || key != "of-before-too" {
		t.Error("the existing Secret was modified")
	}
	s.eventually("the unused credential is revoked", func() bool { return len(s.credentialUsers(sub, ask.Identity)) == 0 })
	if s.keysCreated != 1 {
		t.Errorf("%d keys were created, want 1", s.keysCreated)
	}
}

func TestRecheckRestoresDeletedPolicy(t *testing.T) {
	t.Parallel()
	s := newHarness(t, "s3-recheck", -1)
	s.start("--recheck", "1s")
	sub, ownerRef := s.service()
	ask := s.provisionStorage(sub, ownerRef)
	s.requestCredential(sub, ownerRef, ask, 1)
	id, access, key := s.secret(sub)
	_, err := s.store.IAM(s.store.root).DeleteUserPolicy(t.Context(),
		&iam.DeleteUserPolicyInput{UserName: &id, PolicyName: aws.String(policyName)})
	if err != nil {
		t.Fatal(err)
	}
	s.eventually("the deleted policy is restored", func() bool { return s.store.checkAccess(t.Context(), access, key, ask.Bucket) == nil })
	if got := s.credentialUsers(sub, ask.Identity); s.keysCreated != 1 || len(got) != 1 {
		t.Errorf("%d keys were created and the store has %v, want one key", s.keysCreated, got)
	}
}

// Three rotations within one grace period leave four valid credentials, more than the keys that one user can
// have. Each old credential is revoked when it is due.
func TestOverlappingRotationsRevokeEachKeyWhenDue(t *testing.T) {
	t.Parallel()
	s := newHarness(t, "s3-rotations", -1)
	s.grace = 6 * time.Second
	s.start()
	sub, ownerRef := s.service()
	ask := s.provisionStorage(sub, ownerRef)
	type pair struct{ id, access, key string }
	var all []pair
	due := map[string]time.Time{}
	for g := int64(1); g <= 4; g++ {
		o := s.requestCredential(sub, ownerRef, ask, g)
		if g > 1 {
			due[all[g-2].id] = o.Status.CredentialReportedAt.Add(s.grace)
		}
		var p pair
		p.id, p.access, p.key = s.secret(sub)
		all = append(all, p)
	}
	for i, p := range all {
		if err := s.store.checkAccess(t.Context(), p.access, p.key, ask.Bucket); err != nil && time.Now().Before(due[p.id]) {
			t.Errorf("credential %d does not work during its grace period: %v", i+1, err)
		}
	}
	// A new process must revoke the credentials that the old one retired.
	s.Stop(t)
	s.start()
	s.eventually("one credential is left", func() bool { return len(s.credentialUsers(sub, ask.Identity)) == 1 })
	s.mu.Lock()
	for id, at := range due {
		if ended := s.revokedAt[id]; ended.IsZero() || ended.Before(at) {
			t.Errorf("credential %s was due at %v but revoked at %v", id, at, ended)
		}
	}
	s.mu.Unlock()
	for i, p := range all {
		err := s.store.checkAccess(t.Context(), p.access, p.key, ask.Bucket)
		if last := i == len(all)-1; last && err != nil || !last && !hasCode(err, "InvalidAccessKeyId") {
			t.Errorf("credential %d: got %v, want only the last credential to be valid", i+1, err)
		}
	}
	s.checkNoLeaks(all[0].key, all[3].key)
}

func TestLostResponsesLeaveOneCredential(t *testing.T) {
	t.Parallel()
	for _, action := range []string{"CreateUser", "PutUserPolicy", "CreateAccessKey"} {
		t.Run(action, func(t *testing.T) {
			s := newHarness(t, "s3-lost-"+map[string]string{"CreateUser": "user", "PutUserPolicy": "policy", "CreateAccessKey": "key"}[action], -1)
			s.start()
			sub, ownerRef := s.service()
			ask := s.provisionStorage(sub, ownerRef)
			s.mu.Lock()
			s.dropResponses = map[string]int{action: 1}
			s.mu.Unlock()
			s.requestCredential(sub, ownerRef, ask, 1)
			id, access, key := s.secret(sub)
			s.eventually("only the credential in the Secret is left", func() bool {
				got := s.credentialUsers(sub, ask.Identity)
				return len(got) == 1 && got[id] == 1
			})
			want := 1
			if action == "CreateAccessKey" {
				want = 2
			}
			s.mu.Lock()
			if s.dropResponses[action] != 0 || s.keysCreated != want {
				t.Errorf("%d keys were created, want %d; %d responses remain to be dropped, want 0", s.keysCreated, want, s.dropResponses[action])
			}
			s.mu.Unlock()
			if err := s.store.checkAccess(t.Context(), access, key, ask.Bucket); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestRequestWaitsForUnreachableStore(t *testing.T) {
	t.Parallel()
	s := newHarness(t, "s3-away", -1)
	address := freePort()
	s.s3 = "http://" + address
	s.start("--retry-max", "300ms")
	sub, ownerRef := s.service()
	p, err := v1alpha1.BucketAsk{Purpose: v1alpha1.PurposeService, Location: "Rack 4, Cellar", NamePrefix: testPrefix}.Parameters()
	name := s.apply(sub, ownerRef, v1alpha1.KindBucket, 0, nil, p, err)
	o := s.await(sub, name, "waiting for the unreachable store", func(o *v1alpha1.CloudResource) bool {
		return o.Status.Phase == v1alpha1.PhaseWaiting && o.Status.Detail == "the object store at "+address+" cannot be reached"
	})
	if o.Status.ObservedGeneration != o.Generation {
		t.Error("the request is not acknowledged")
	}
	// Serve the store at the same address.
	target, err := url.Parse(s.store.s3URL)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	back := &http.Server{ReadHeaderTimeout: time.Second,
		Handler: &httputil.ReverseProxy{Transport: s.store.transport, Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Host = r.In.Host
		}}}
	go func() { _ = back.Serve(l) }()
	t.Cleanup(func() { _ = back.Close() })
	s.await(sub, name, "fulfilled after the outage", isDone)
}
