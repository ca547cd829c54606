//go:build integration && slow

package main

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/providers/gcp/fakegoogle"
)

// runRotation issues and rotates a credential, kills and restarts the provider at crash point kill (never, if
// negative), and checks the account, the Secret and the status. It returns the crash points that were passed.
func runRotation(t *testing.T, kill int) []string {
	s := newHarness(t, fmt.Sprintf("gcp-kill-%d", kill+1), fakegoogle.Options{}, "--key-settles", "100ms")
	s.start()
	p := s.project()
	sub := s.service(p, "reports")
	params := s.provisionStorage(sub)
	identity, bucket := params[v1alpha1.ParamIdentity], params[v1alpha1.ParamBucket]
	s.mu.Lock()
	s.beforeCall = func(c fakegoogle.Call) {
		if c.Op != "storage.hmacKeys.update" && c.Op != "storage.hmacKeys.delete" {
			return
		}
		if access, _ := s.storedKey(sub); access != "" && strings.HasSuffix(c.Path, "/"+access) {
			s.Errorf("%s was called on the key that is in the Secret", c.Op)
		}
	}
	s.mu.Unlock()
	var mu sync.Mutex
	lost := 0
	restarted := make(chan struct{})
	go func() {
		defer close(restarted)
		select {
		case <-s.Died():
			// A response was lost if the newest key is not in the Secret.
			if keys := s.fake.Keys(identity); len(keys) > 0 {
				if access, _ := s.storedKey(sub); keys[len(keys)-1].Access != access {
					mu.Lock()
					lost++
					mu.Unlock()
				}
			}
			s.start()
		case <-t.Context().Done():
		}
	}()
	s.Arm(kill)
	key := s.apply(sub, v1alpha1.KindBucketCredential, "", params, 1)
	s.awaitDone(key)
	first, firstKey := s.storedKey(sub)
	if !s.canAccess(first, firstKey, bucket) {
		t.Errorf("the first key cannot access the bucket")
	}
	s.apply(sub, v1alpha1.KindBucketCredential, "", params, 2)
	r := s.await(key, "at generation 2", func(r *v1alpha1.CloudResource) bool {
		return r.Status.Phase.Done() && r.Status.CredentialGeneration == 2
	})
	second, secondKey := s.storedKey(sub)
	if second == first || !s.canAccess(second, secondKey, bucket) {
		t.Errorf("the second key equals the first or cannot access the bucket")
	}
	due := r.Status.CredentialReportedAt.Add(grace)
	if time.Now().Before(due.Add(-time.Second)) && !s.canAccess(first, firstKey, bucket) {
		t.Errorf("the first key stopped working during the grace period")
	}
	s.eventually("one key is left", func() bool { return len(s.fake.Keys(identity)) == 1 })
	if time.Now().Before(due) {
		t.Errorf("the first key was deleted during the grace period")
	}
	s.await(key, "left with one key in its journal", func(r *v1alpha1.CloudResource) bool {
		return len(r.Status.Credentials) == 1 && r.Status.Credentials[0].State == v1alpha1.CredentialInPlace && r.Status.CredentialGeneration == 2
	})
	if access, secret := s.storedKey(sub); access != second || !s.canAccess(access, secret, bucket) || s.canAccess(first, firstKey, bucket) {
		t.Errorf("the key in the Secret was revoked, or the previous key was not")
	}
	sec := &corev1.Secret{}
	s.must(s.world.Admin.Get(t.Context(), client.ObjectKey{Namespace: v1alpha1.Namespace(p), Name: v1alpha1.StorageSecretName(sub)}, sec))
	if id := sec.Annotations[v1alpha1.AnnotationCredentialID]; strings.Contains(id, second) || id == "" {
		t.Errorf("the Secret's credential ID is %q, want a non-empty ID without the access key", id)
	}
	mu.Lock()
	if want, got := 2+lost, s.fake.Issued(identity); got != want {
		t.Errorf("%d keys were issued, want 2 plus %d for lost responses", got, lost)
	}
	mu.Unlock()
	if kill >= 0 {
		select {
		case <-s.Died():
			<-restarted
		default:
			t.Errorf("the process was never killed: there is no point %d in %q", kill, s.Points())
		}
	}
	s.checkInvariants(p)
	if t.Failed() {
		t.Logf("provider output:\n%s", tail(s.Output.String()))
	}
	return s.Points()
}

// The provider is killed before and after each Google call and each Kubernetes write while it issues, rotates
// and revokes a key. By default every fifth crash point is tested; RADIAL_FAULT=all tests all of them.
func TestKilledProviderCompletesRotation(t *testing.T) {
	t.Parallel()
	step := 5
	if os.Getenv("RADIAL_FAULT") == "all" {
		step = 1
	}
	var points []string
	t.Run("baseline", func(t *testing.T) { points = runRotation(t, -1) })
	if t.Failed() {
		return
	}
	if len(points) < 40 {
		t.Fatalf("got %d crash points, want at least 40: %q", len(points), points)
	}
	t.Run("killed", func(t *testing.T) {
		acquire := newSemaphore()
		for i := 0; i < len(points); i += step {
			t.Run(fmt.Sprintf("%02d %s", i, points[i]), func(t *testing.T) {
				t.Parallel()
				defer acquire()()
				runRotation(t, i)
			})
		}
	})
	t.Logf("%d crash points, tested in steps of %d", len(points), step)
}

// The provider is killed at each call while it creates an identity and a bucket and grants access to secrets
// and the KMS key. Each resource must be created once and become Ready, not Recovered.
func TestKilledProviderCreatesEachResourceOnce(t *testing.T) {
	t.Parallel()
	runProvisioning := func(t *testing.T, kill int) []string {
		s := newHarness(t, fmt.Sprintf("gcp-make-%d", kill+1), fakegoogle.Options{})
		s.start()
		p := s.project()
		sub, db := s.service(p, "reports"), v1alpha1.Subject{Project: p}
		// Only this bucket exists beforehand, so only its request becomes Recovered.
		found := s.service(p, "found")
		name, err := v1alpha1.BucketName("acme", p, "found")
		s.must(err)
		s.fake.PlantBucket(account, name, map[string]any{"timeCreated": "2020-01-01T00:00:00Z", "labels": map[string]any{
			"radial-installation": "under-test", "radial-project": p, "radial-service": "found", "radial-purpose": "service"}})
		restarted := make(chan struct{})
		go func() {
			defer close(restarted)
			select {
			case <-s.Died():
				s.start()
			case <-t.Context().Done():
			}
		}()
		s.Arm(kill)
		id := s.identity(sub)
		buckets := s.bucket(sub, func(a *v1alpha1.BucketAsk) { a.KMSKey, a.CORSOrigins = wrapKey, []string{"*"} })
		old := s.bucket(found, nil)
		dbID := s.identity(db)
		identity, database := s.awaitDone(id), s.awaitDone(dbID)
		access := s.apply(sub, v1alpha1.KindSecretAccess, "",
			map[string]string{v1alpha1.ParamIdentity: identity.Status.Outputs[v1alpha1.OutputIdentity],
				v1alpha1.ParamOwn: v1alpha1.ServiceSecretPrefix(p, "reports"), v1alpha1.ParamRead: v1alpha1.ProjectSecretPrefix(p)}, 0)
		wrap := s.apply(db, v1alpha1.KindWrappingKey, "",
			map[string]string{v1alpha1.ParamIdentity: database.Status.Outputs[v1alpha1.OutputIdentity], v1alpha1.ParamKey: wrapKey}, 0)
		for _, r := range []*v1alpha1.CloudResource{identity, database, s.awaitDone(buckets), s.awaitDone(access), s.awaitDone(wrap)} {
			if r.Status.Phase != v1alpha1.PhaseReady || r.Status.Recovered {
				t.Errorf("%s is %s, want Ready and not recovered", r.Name, r.Status.Phase)
			}
		}
		if r := s.awaitDone(old); r.Status.Phase != v1alpha1.PhaseRecovered || !r.Status.Recovered {
			t.Errorf("the existing bucket is %s, want Recovered", r.Status.Phase)
		}
		email := identity.Status.Outputs[v1alpha1.OutputIdentity]
		if !s.fake.May(email, "secretmanager.versions.add", v1alpha1.ServiceSecretPrefix(p, "reports")+"x") ||
			!s.fake.MayWrap(wrapKey, database.Status.Outputs[v1alpha1.OutputIdentity]) || len(s.fake.ActsAs(email)) != 1 {
			t.Error("the requests are Ready, but a grant is missing")
		}
		// Each resource was created once, even if responses were lost.
		for _, op := range []string{"storage.buckets.create", "iam.serviceAccounts.create"} {
			created := map[string]int{}
			for _, c := range s.fake.Calls(op) {
				if c.Code == 200 {
					created[c.Body]++
				}
			}
			for _, n := range created {
				if n > 1 {
					t.Errorf("%s succeeded %d times, want once", op, n)
				}
			}
		}
		if kill >= 0 {
			select {
			case <-s.Died():
				<-restarted
			default:
				t.Logf("the provider was not killed: this run did not reach crash point %d", kill)
			}
		}
		s.checkInvariants(p)
		return s.Points()
	}
	step := 6
	if os.Getenv("RADIAL_FAULT") == "all" {
		step = 1
	}
	var points []string
	t.Run("baseline", func(t *testing.T) { points = runProvisioning(t, -1) })
	if t.Failed() || len(points) < 30 {
		t.Fatalf("the baseline run failed or has too few crash points: got %d, want at least 30", len(points))
	}
	t.Run("killed", func(t *testing.T) {
		acquire := newSemaphore()
		for i := 0; i < len(points); i += step {
			t.Run(fmt.Sprintf("%02d", i), func(t *testing.T) {
				t.Parallel()
				defer acquire()()
				runProvisioning(t, i)
			})
		}
	})
	t.Logf("%d crash points, tested in steps of %d", len(points), step)
}

// newSemaphore returns a function that acquires one of four slots and returns a function that frees it.
func newSemaphore() func() func() {
	slots := make(chan struct{}, 4)
	return func() func() {
		slots <- struct{}{}
		return func() { <-slots }
	}
}
