//go:build integration && slow

package service

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// The test also checks that the operator only patches requests in the project's namespace, and never their
// status.
func TestRepeatedUpdatesAndRestartsIssueOneCredential(t *testing.T) {
	s := newFixture(t, nil)
	start := s.prepareProvider()
	stop := start()
	s.startOperator()
	s.applyService("reports", withStorage)
	s.waitReady("reports")
	for i := range 100 {
		s.applyService("reports", func(spec *v1alpha1.AnkkaServiceSpec) {
			withStorage(spec)
			spec.Generation = int64(i + 2)
		})
		for _, suffix := range []string{"identity", "bucket", "storage-credential"} {
			touch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"touched":"`+strings.Repeat("x", i+1)+`"}}}`))
			err := s.admin.Patch(t.Context(),
				&v1alpha1.CloudResource{ObjectMeta: metav1.ObjectMeta{Name: "reports-" + suffix, Namespace: s.ns}}, touch)
			if err != nil {
				t.Fatal(err)
			}
		}
		if i%33 == 10 {
			s.stop()
			s.startOperator()
		}
		if i%50 == 30 {
			stop()
			stop = start()
		}
	}
	s.waitService("reports", "at the last generation", func(st v1alpha1.AnkkaServiceStatus) bool {
		return st.Generation == 101 && st.Lifecycle == v1alpha1.LifecycleReady
	})
	if n := s.issuedCredentials(); n != 1 {
		t.Errorf("%d credentials were issued, want 1", n)
	}
	if g := s.waitRequest("reports-storage-credential").Generation; g != 1 {
		t.Errorf("request generation = %d, want 1", g)
	}
	if g := get(s, "reports", &appsv1.Deployment{}).Generation; g != 1 {
		t.Errorf("Deployment generation = %d, want 1", g)
	}
	for _, c := range s.audit.all() {
		method, path, _ := strings.Cut(c, " ")
		if !strings.Contains(path, "/cloudresources") || method == "GET" {
			continue
		}
		if method != "PATCH" || strings.HasSuffix(path, "/status") || !strings.Contains(path, "/namespaces/"+s.ns+"/") {
			t.Errorf("unexpected write to a cloud request: %s", c)
		}
	}
}
