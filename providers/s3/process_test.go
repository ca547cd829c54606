//go:build integration && slow

package s3

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/conformance"
)

// unimplemented lists the request kinds that the provider does not support.
var unimplemented = []string{v1alpha1.KindSecretAccess, v1alpha1.KindSecretSync, v1alpha1.KindWrappingKey}

// The conformance suite runs against a real provider process, object store and API server, with the shipped
// RBAC permissions. The test is not parallel, because its scenarios already run concurrently.
func TestConformance(t *testing.T) {
	s := newHarness(t, Name, -1)
	// Bypass the proxy and connect to the store over TLS.
	s.start("--recheck", "2s", "--endpoint", s.store.s3URL, "--iam-endpoint", s.store.iamURL, "--ca-file", s.store.ca)
	w := &conformance.World{Client: s.world.Admin, NamePrefix: testPrefix, Unimplemented: unimplemented, Limit: 60 * time.Second, Keep: true,
		Settings: provider.Settings{Provider: Name, Account: "cellar", Location: "Rack 4, Cellar", RotationGrace: s.grace}}
	results := conformance.Run(t.Context(), w, conformance.Scenarios())
	text, err := conformance.Report(w, results)
	t.Log("\n" + text)
	if err != nil {
		t.Error(err)
	}
	for _, r := range results {
		switch r.Verdict {
		case conformance.Passed:
		case conformance.Skipped:
			if !r.NeedsScript {
				t.Errorf("%s was skipped unexpectedly", r.Name)
			}
		case conformance.NotImplemented:
		default:
			t.Errorf("%s: got verdict %s, want a pass: %q", r.Name, r.Verdict, r.Failures)
		}
	}
	if t.Failed() {
		t.Log(s.Output.String())
	}
	s.checkNoLeaks()
}

// This test runs the suite as documented: with go test, a kubeconfig and the installation's variables. It
// repeats TestConformance, so it runs only with RADIAL_FAULT=all.
func TestDocumentedConformanceCommandPasses(t *testing.T) {
	if os.Getenv("RADIAL_FAULT") != "all" {
		t.Skip("TestConformance covers these scenarios; set RADIAL_FAULT=all to also run them with the documented command")
	}
	s := newHarness(t, "s3-external", -1)
	s.start("--recheck", "2s")
	suite := func(env ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "go", "test", "-v", "-count=1", "-run", "^TestExternal$", "./provider/conformance", "-args",
			"-external="+s.world.Kubeconfig, "-unimplemented="+strings.Join(unimplemented, ","), "-name-prefix="+testPrefix, "-limit=60s", "-keep")
		cmd.Dir = filepath.Join("..", "..")
		cmd.Env = append(os.Environ(), env...)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	text, err := suite("ANKKA_CLOUD_PROVIDER="+s.name, "ANKKA_CLOUD_ACCOUNT=cellar", "ANKKA_CLOUD_LOCATION=Rack 4, Cellar")
	if err != nil || !strings.Contains(text, " passed, 0 failed") {
		t.Errorf("the conformance command did not pass: %v\n%s", err, text)
	}
	t.Log(text)
	if text, err := suite("ANKKA_CLOUD_PROVIDER="+s.name, "ANKKA_CLOUD_LOCATION=Rack 4, Cellar"); err == nil ||
		!strings.Contains(text, "ANKKA_CLOUD_ACCOUNT") {
		t.Errorf("got %v, want a failure that names the missing ANKKA_CLOUD_ACCOUNT\n%s", err, text)
	}
}

// checkNoLeaks fails the test if the provider's output contains one of the values, its own secret key or the
// store's root key.
func (s *harness) checkNoLeaks(values ...string) {
	s.t.Helper()
	text := s.Output.String()
	for _, v := range append(values, s.store.providerSecret, s.store.root.SecretAccessKey) {
		if v != "" && strings.Contains(text, v) {
			s.t.Errorf("a key appears in the provider's output")
		}
	}
}

// credentialUsers queries the store for an identity's credential users and returns the number of keys of each.
func (s *harness) credentialUsers(sub v1alpha1.Subject, identity string) map[string]int {
	s.t.Helper()
	api := s.store.IAM(s.store.root)
	r := provider.Request{Installation: testInstallation, Subject: sub}
	out, err := api.ListUsers(s.t.Context(), &iam.ListUsersInput{PathPrefix: aws.String(identityPath(r, identity))})
	users := map[string]int{}
	if err != nil {
		s.t.Error(err)
		return users
	}
	for _, u := range out.Users {
		if *u.UserName == identity {
			continue
		}
		keys, err := api.ListAccessKeys(s.t.Context(), &iam.ListAccessKeysInput{UserName: u.UserName})
		if hasCode(err, "NoSuchEntity") {
			continue
		}
		if err != nil {
			s.t.Error(err)
			continue
		}
		users[*u.UserName] = len(keys.AccessKeyMetadata)
	}
	return users
}

// A request is applied a hundred times while the provider restarts repeatedly.
func TestGracefulRestartsIssueOneCredential(t *testing.T) {
	t.Parallel()
	s := newHarness(t, "s3-reapplied", -1)
	s.start()
	sub, ownerRef := s.service()
	ask := s.provisionStorage(sub, ownerRef)
	params, err := ask.Parameters()
	var name string
	for i := range 100 {
		name = s.apply(sub, ownerRef, v1alpha1.KindBucketCredential, 1, map[string]any{"applied": fmt.Sprint(i)}, params, err)
		if i%20 == 10 {
			s.Stop(t)
			s.start()
		}
	}
	s.await(sub, name, "fulfilled", func(o *v1alpha1.CloudResource) bool { return isDone(o) && o.Annotations["applied"] == "99" })
	// Wait for a later request, so that the earlier updates have been processed.
	after, laterOwner := s.service()
	s.provisionStorage(after, laterOwner)
	id, access, key := s.secret(sub)
	if got := s.credentialUsers(sub, ask.Identity); s.keysCreated != 1 || len(got) != 1 || got[id] != 1 {
		t.Errorf("%d keys were created and the store has %v, want only the key in the Secret", s.keysCreated, got)
	}
	if err := s.store.checkAccess(t.Context(), access, key, ask.Bucket); err != nil {
		t.Errorf("using the credential in the Secret: %v", err)
	}
	s.checkNoLeaks(key)
}

// runRotation issues and rotates a credential, kills and restarts the provider at the harness's crash point,
// and checks the result. It returns the crash points that were passed.
func (s *harness) runRotation() []string {
	t := s.t
	t.Helper()
	s.start()
	sub, ownerRef := s.service()
	ask := s.provisionStorage(sub, ownerRef)
	params, perr := ask.Parameters()
	lost := make(chan bool, 1)
	s.Arm(s.kill)
	go func() {
		select {
		case <-s.Died():
			// A key is lost if it was created but never reached the Secret.
			id, _, _ := s.secret(sub)
			keyLost := false
			for user, keys := range s.credentialUsers(sub, ask.Identity) {
				keyLost = keyLost || keys > 0 && user != id && !s.isInJournal(sub, user)
			}
			lost <- keyLost
			s.start()
		case <-t.Context().Done():
		}
	}()
	name := s.apply(sub, ownerRef, v1alpha1.KindBucketCredential, 1, nil, params, perr)
	s.await(sub, name, "fulfilled", isDone)
	firstID, firstAccess, firstKey := s.secret(sub)
	if err := s.store.checkAccess(t.Context(), firstAccess, firstKey, ask.Bucket); err != nil {
		t.Errorf("the first credential does not work: %v", err)
	}
	s.apply(sub, ownerRef, v1alpha1.KindBucketCredential, 2, nil, params, perr)
	o := s.await(sub, name, "fulfilled", func(o *v1alpha1.CloudResource) bool { return isDone(o) && o.Status.CredentialGeneration == 2 })
	due := o.Status.CredentialReportedAt.Add(s.grace)
	id, access, key := s.secret(sub)
	if id == firstID || access == firstAccess {
		t.Errorf("the credential did not change after the rotation")
	}
	s.await(sub, name, "left with one credential in its journal", func(o *v1alpha1.CloudResource) bool {
		return len(o.Status.Credentials) == 1 && o.Status.Credentials[0].State == v1alpha1.CredentialInPlace && o.Status.CredentialGeneration == 2
	})
	if err := s.store.checkAccess(t.Context(), access, key, ask.Bucket); err != nil {
		t.Errorf("the current credential does not work: %v", err)
	}
	if err := s.store.checkAccess(t.Context(), firstAccess, firstKey, ask.Bucket); !hasCode(err, "InvalidAccessKeyId") {
		t.Errorf("previous credential: got %v, want InvalidAccessKeyId", err)
	}
	if got := s.credentialUsers(sub, ask.Identity); len(got) != 1 || got[id] != 1 {
		t.Errorf("the store has %v, want only the Secret's credential %s", got, id)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if at := s.revokedAt[firstID]; !at.IsZero() && at.Before(due) {
		t.Errorf("the previous credential was revoked %s before the end of its grace period", due.Sub(at))
	}
	want := 2
	if s.kill >= 0 {
		select {
		case keyLost := <-lost:
			if keyLost {
				want++
			}
		default:
			t.Errorf("the process was never killed: there is no point %d in %q", s.kill, s.Points())
		}
	}
	if s.keysCreated != want {
		t.Errorf("%d keys were created for two generations, want %d", s.keysCreated, want)
	}
	s.checkNoLeaks(key, firstKey)
	if t.Failed() {
		t.Logf("provider output:\n%s", s.Output.String())
	}
	return s.Points()
}

// isInJournal reports whether the journal lists a user as current or retiring, in which case its key is not
// lost.
func (s *harness) isInJournal(sub v1alpha1.Subject, user string) bool {
	name, err := v1alpha1.RequestName(sub, v1alpha1.KindBucketCredential, "")
	o := &v1alpha1.CloudResource{}
	if err := errors.Join(err,
		s.world.Admin.Get(s.t.Context(), client.ObjectKey{Namespace: v1alpha1.Namespace(sub.Project), Name: name}, o)); err != nil {
		s.t.Error(err)
	}
	return slices.ContainsFunc(o.Status.Credentials, func(e v1alpha1.CredentialEntry) bool {
		return e.ID == user && (e.State == v1alpha1.CredentialRetiring || e.State == v1alpha1.CredentialInPlace)
	})
}

// The provider is killed before and after store calls and Kubernetes writes while it issues, rotates and
// revokes a credential. By default a sample of the crash points is tested; RADIAL_FAULT=all tests all of them.
func TestKilledProviderCompletesRotation(t *testing.T) {
	t.Parallel()
	var points []string
	t.Run("baseline", func(t *testing.T) { points = newHarness(t, "s3-undisturbed", -1).runRotation() })
	if t.Failed() {
		return
	}
	if len(points) < 40 {
		t.Fatalf("got %d crash points, want at least 40: %q", len(points), points)
	}
	t.Logf("%d crash points: %q", len(points), points)
	t.Run("killed", func(t *testing.T) {
		slots := make(chan struct{}, 3)
		for i, what := range points {
			sample := i%9 == 3 || strings.HasPrefix(what, "after store CreateAccessKey") || what == "before cluster POST secrets"
			if os.Getenv("RADIAL_FAULT") != "all" && !sample {
				continue
			}
			t.Run(fmt.Sprintf("%02d %s", i, what), func(t *testing.T) {
				t.Parallel()
				slots <- struct{}{}
				defer func() { <-slots }()
				newHarness(t, fmt.Sprintf("s3-killed-%d", i), i).runRotation()
			})
		}
	})
}
