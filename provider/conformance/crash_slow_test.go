//go:build integration && slow

package conformance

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
	"github.com/radial-project/radial/internal/testenv/fuzztest"
	"github.com/radial-project/radial/provider/scripted"
)

// issueAndRotate requests and rotates a credential, kills the process at the configured point and checks the
// final state. It returns the crash points that were passed.
func (s *harness) issueAndRotate(t *testing.T) []string {
	s.start()
	x := &T{World: s.world, ctx: t.Context()}
	var mu sync.Mutex // guards lost
	var lost int
	x.do(func(x *T) {
		svc := x.service(x.project(), "reports")
		c := x.prepareCredential(svc)
		name := v1alpha1.StorageSecretName(svc.Subject)
		s.Arm(s.kill)
		restarted := make(chan struct{})
		go func() {
			select {
			case <-s.Died():
				if s.DropResponseOnly {
					// The process keeps its memory, so a credential is lost only with the cloud's response.
					mu.Lock()
					if s.Points()[s.kill] == "after cloud "+scripted.OpIssue {
						lost++
					}
					mu.Unlock()
					close(restarted)
					return
				}
				// The last issued credential is lost if it is not in the Secret.
				sec := &corev1.Secret{}
				_ = s.world.Client.Get(t.Context(), client.ObjectKey{Namespace: svc.namespace(), Name: name}, sec)
				issued := s.account.Records()
				for i := len(issued) - 1; i >= 0; i-- {
					if issued[i].Event == "issued" {
						if issued[i].ID != sec.Annotations[v1alpha1.AnnotationCredentialID] {
							mu.Lock()
							lost++
							mu.Unlock()
						}
						break
					}
				}
				s.start()
				close(restarted)
			case <-t.Context().Done():
			}
		}()
		if s.kill < 0 {
			close(restarted)
		}
		x.expectReady(c)
		sec := x.secret(svc.namespace(), name)
		firstAccess, firstKey := keyPair(sec)
		firstID := sec.Annotations[v1alpha1.AnnotationCredentialID]
		bucket := c.parameters[v1alpha1.ParamBucket]
		if !s.account.Reaches(firstAccess, firstKey, bucket) {
			t.Errorf("the first credential cannot access the bucket")
		}
		c.generation = 2
		o := x.expectReady(c)
		access, key := keyPair(x.secret(svc.namespace(), name))
		if access == firstAccess || !s.account.Reaches(access, key, bucket) {
			t.Errorf("the second credential equals the first or cannot access the bucket")
		}
		due := o.Status.CredentialReportedAt.Add(testGrace)
		x.eventuallyBy("one credential is left", due.Add(s.world.Limit), func() bool { return len(s.account.Live(svc.Project)) == 1 })
		x.await(c, "left with one journal entry", func(o *v1alpha1.CloudResource) bool {
			return len(o.Status.Credentials) == 1 && o.Status.Credentials[0].State == v1alpha1.CredentialInPlace &&
				o.Status.CredentialGeneration == 2
		})
		if !s.account.Reaches(access, key, bucket) || s.account.Reaches(firstAccess, firstKey, bucket) {
			t.Errorf("the credential in the Secret was revoked, or the previous one was not")
		}
		// The last crash point may come after the last visible effect.
		select {
		case <-restarted:
		case <-time.After(s.world.Limit):
			t.Fatalf("the process was never killed: there is no point %d in %q", s.kill, s.Points())
		}
		records := s.account.Records()
		issued, first := 0, firstID
		for _, r := range records {
			switch r.Event {
			case "issued":
				issued++
			case "ended":
				if r.ID == first && r.At.Before(due) {
					t.Errorf("the first credential was revoked before its grace period expired")
				}
			}
		}
		mu.Lock()
		defer mu.Unlock()
		if want := 2 + lost; issued != want {
			t.Errorf("%d credentials were issued, want 2 plus the %d that were lost", issued, lost)
		}
		text := s.Output.String()
		for _, v := range x.secrets {
			if strings.Contains(text, v) {
				t.Errorf("the provider's output contains a key")
			}
		}
	})
	x.do((*T).finish)
	for _, f := range x.failures {
		t.Error(f)
	}
	if t.Failed() {
		t.Logf("provider output:\n%s", s.Output.String())
	}
	return s.Points()
}

// exhaustive reports whether to test every crash point instead of a sample.
func exhaustive() bool { return os.Getenv("RADIAL_FAULT") == "all" }

// sample picks n random points whose name starts with prefix, or all of them in an exhaustive run.
func sample(t *testing.T, points []string, prefix string, n int) []int {
	t.Helper()
	var out []int
	for i, what := range points {
		if strings.HasPrefix(what, prefix) {
			out = append(out, i)
		}
	}
	if exhaustive() {
		return out
	}
	t.Logf("sampling %d of %d points; RADIAL_FAULT=all selects all", min(n, len(out)), len(out))
	fuzztest.Rand(t).Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out[:min(n, len(out))]
}

// slots limits the number of concurrent runs.
var slots = make(chan struct{}, 4)

// baseline caches the crash points of a run without faults.
var baseline struct {
	sync.Mutex
	points []string
}

func crashPoints(t *testing.T) []string {
	t.Helper()
	baseline.Lock()
	defer baseline.Unlock()
	if baseline.points == nil {
		points := newHarness(t, -1).issueAndRotate(t)
		if t.Failed() {
			t.FailNow()
		}
		if len(points) < 30 {
			t.Fatalf("got %d crash points, want at least 30: %q", len(points), points)
		}
		baseline.points = points
	}
	return baseline.points
}

// The provider is killed before or after a cloud call or API write while it issues, rotates and revokes.
// RADIAL_FAULT=all tests every such point.
func TestRotationSurvivesCrashes(t *testing.T) {
	t.Parallel()
	points := crashPoints(t)
	for _, i := range sample(t, points, "", 6) {
		t.Run(fmt.Sprintf("%02d %s", i, points[i]), func(t *testing.T) {
			t.Parallel()
			slots <- struct{}{}
			defer func() { <-slots }()
			newHarness(t, i).issueAndRotate(t)
		})
	}
}

// If a response is lost but the process survives, an extra credential is issued only when the lost response
// contained one.
func TestRotationSurvivesLostResponses(t *testing.T) {
	t.Parallel()
	points := crashPoints(t)
	for _, i := range sample(t, points, "after ", 3) {
		t.Run(fmt.Sprintf("%02d %s", i, points[i]), func(t *testing.T) {
			t.Parallel()
			slots <- struct{}{}
			defer func() { <-slots }()
			s := newHarness(t, i)
			s.DropResponseOnly, s.name = true, fmt.Sprintf("lose-%d", i)
			s.world.Settings.Provider = s.name
			s.issueAndRotate(t)
		})
	}
}

// A request that is applied 100 times across graceful restarts gets one credential.
func TestGracefulRestartsIssueOneCredential(t *testing.T) {
	t.Parallel()
	s := newHarness(t, -1)
	s.start()
	x := &T{World: s.world, ctx: t.Context()}
	x.do(func(x *T) {
		svc := x.service(x.project(), "reports")
		c := x.prepareCredential(svc)
		x.apply(c)
		for i := range reapplies {
			c.annotations = map[string]string{"conformance.radapp.io/applied": fmt.Sprint(i)}
			x.apply(c)
			if i%10 == 5 {
				s.Stop(t)
				s.start()
			}
		}
		x.expectReady(c)
		// Once a later request is fulfilled, the provider has received the earlier events.
		x.expectReady(x.identity(x.service(svc.Project, "after")))
		issued := 0
		for _, r := range s.account.Records() {
			if r.Event == "issued" {
				issued++
			}
		}
		if issued != 1 {
			t.Errorf("%d credentials were issued, want 1", issued)
		}
	})
	for _, f := range x.failures {
		t.Error(f)
	}
}

// Two providers that overlap, as in a faulty rollout, leave only the credential that is in the Secret.
func TestConcurrentProvidersLeaveOneCredential(t *testing.T) {
	t.Parallel()
	s := newHarness(t, -1)
	s.start()
	s.start()
	x := &T{World: s.world, ctx: t.Context()}
	x.do(func(x *T) {
		p := x.project()
		var all []*request
		for i := range 8 {
			all = append(all, x.prepareCredential(x.service(p, fmt.Sprintf("reports%d", i))))
		}
		for generation := int64(1); generation <= 3; generation++ {
			for _, c := range all {
				c.generation = generation
				x.apply(c)
			}
			for _, c := range all {
				if o := x.awaitResult(c); o.Status.CredentialGeneration != generation {
					t.Errorf("%s is at generation %d, want %d", c.name, o.Status.CredentialGeneration, generation)
				}
			}
		}
		x.eventually("one credential for each service is left", func() bool { return len(s.account.Live(p)) == len(all) })
		for _, c := range all {
			access, key := keyPair(x.secret(c.namespace(), v1alpha1.StorageSecretName(c.Subject)))
			if !s.account.Reaches(access, key, c.parameters[v1alpha1.ParamBucket]) {
				t.Errorf("the credential of %s was revoked", c.name)
			}
		}
	})
	for _, f := range x.failures {
		t.Error(f)
	}
}
