//go:build integration && slow

package main

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/providers/gcp/fakegoogle"
)

// A request is updated a hundred times while the provider restarts repeatedly.
func TestGracefulRestartsIssueOneKey(t *testing.T) {
	t.Parallel()
	s := newHarness(t, "gcp-restarts", fakegoogle.Options{}, "--key-settles", "100ms")
	s.start()
	sub := s.service(s.project(), "reports")
	params := s.provisionStorage(sub)
	key := s.apply(sub, v1alpha1.KindBucketCredential, "", params, 1)
	for i := range 100 {
		s.must(s.world.Admin.Patch(t.Context(), &v1alpha1.CloudResource{ObjectMeta: metav1.ObjectMeta{Name: key.Name, Namespace: key.Namespace}},
			client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{"test.radapp.io/applied":"%d"}}}`, i))))
		if i%10 == 5 {
			s.Stop(s.T)
			s.start()
		}
	}
	s.awaitDone(key)
	// Wait for a later request, so that the earlier updates have been processed.
	s.awaitDone(s.identity(s.service(sub.Project, "after")))
	if n := s.fake.Issued(params[v1alpha1.ParamIdentity]); n != 1 {
		t.Errorf("%d keys were issued, want 1", n)
	}
	access, secret := s.storedKey(sub)
	if !s.canAccess(access, secret, params[v1alpha1.ParamBucket]) {
		t.Error("the key cannot access the bucket")
	}
}

func TestGoogleErrorsAreTruncatedAndSanitized(t *testing.T) {
	t.Parallel()
	s := newHarness(t, "gcp-hostile", fakegoogle.Options{})
	s.fake.AddHMACKey("GOOG1EHOSTILEHOSTILEHOSTILEHOSTILE", "unused", "nobody@example.com")
	canary := "Canary" + strings.Repeat("x7Q", 20)
	s.fake.Play(fakegoogle.Fault{Op: "storage.buckets.create", Code: 400, Reason: "invalid",
		Message: "Invalid argument \x1b[2J\u202e GOOG1EHOSTILEHOSTILEHOSTILEHOSTILE " + canary +
			" -----BEGIN PRIVATE KEY-----\n" + canary + "\n-----END PRIVATE KEY----- " + strings.Repeat("hostile ", 1<<17)})
	s.start()
	sub := s.service(s.project(), "reports")
	r := s.await(s.bucket(sub, nil), "refused", func(r *v1alpha1.CloudResource) bool { return r.Status.Phase == v1alpha1.PhaseFailed })
	if d := r.Status.Detail; len(d) > v1alpha1.MaxDetail || v1alpha1.Clean(d) != d || !strings.Contains(d, "Invalid argument") {
		t.Errorf("got a detail of %d bytes, want Google's message truncated and sanitized: %.200q", len(d), d)
	}
	if text := r.Status.Detail + s.Output.String(); strings.Contains(text, canary) {
		t.Error("a key-like string appears in the status or the logs")
	}
	s.checkInvariants(sub.Project)
}
