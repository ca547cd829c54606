//go:build integration && slow

package operator

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// The control plane writes two of the six requests, and starts no pod until the provider has answered both.
func TestConnectionGrantsAccessThroughTheProvider(t *testing.T) {
	s := newFixture(t, nil)
	startProvider := s.prepareProvider()
	s.startOperator()
	r := s.startControlPlane()
	put := func(id core.ID, properties map[string]any, owner *arm.Owner) (wait func() error) {
		t.Helper()
		a, err := r.api.Put(t.Context(), id, servertest.APIVersion, arm.Put{Resource: arm.Resource{Properties: properties, Owner: owner}})
		if err != nil {
			t.Fatal(err)
		}
		return func() error { return r.api.Wait(t.Context(), a.Token) }
	}
	secrets := core.GroupID("default").Resource("Applications.Core/extenders", "secrets")
	if err := put(secrets, map[string]any{"environment": r.env, "resourceProvisioning": "manual"}, nil)(); err != nil {
		t.Fatal(err)
	}
	properties := map[string]any{
		"application": r.application(), "container": map[string]any{"image": "registry.example.com/web:1"},
		"connections": map[string]any{"secrets": map[string]any{
			"source": secrets.String(), "iam": map[string]any{"kind": arm.GrantProvider, "roles": []string{identity.SecretAccess}},
		}},
	}
	if err := put(r.id("web"), properties, nil)(); err == nil || !strings.Contains(err.Error(), "--allow-role 'secret-access'") {
		t.Fatalf("got %v, want the command that allows the role", err)
	}
	put(core.MustParseID(r.env), map[string]any{
		"compute": map[string]any{"kind": "kubernetes", "namespace": s.ns}, "allowedNamespaces": []string{s.ns},
		"allowedRoles": []arm.AllowedRole{{Role: identity.SecretAccess}},
	}, nil)

	done := put(r.id("web"), properties, nil)
	s.waitRequest("web-identity")
	if d := get(s, "web", &appsv1.Deployment{}); !d.Spec.Paused || d.Status.Replicas > 0 {
		t.Fatalf("paused = %v with %d pods, want none before the provider has answered", d.Spec.Paused, d.Status.Replicas)
	}
	startProvider()
	if err := done(); err != nil {
		t.Fatal(err)
	}
	d, access := get(s, "web", &appsv1.Deployment{}), get(s, "web-secret-access", &v1alpha1.CloudResource{})
	if d.Spec.Paused || !access.Status.Phase.Done() || !metav1.IsControlledBy(access, d) ||
		get(s, "web", &corev1.ServiceAccount{}).Annotations["scripted.example/identity"] != "web" {
		t.Errorf("paused = %v and the request is %+v; want a running Deployment with a bound ServiceAccount", d.Spec.Paused, access.Status)
	}

	// An adopted Deployment that already has the operator's identity keeps it.
	worker := deploymentOf(s.ns, "worker", "runner", identityAnnotations)
	s.create(newServiceAccount(s.ns, "runner"), worker)
	report, _ := s.waitReport("worker", reasonReady)
	properties["resourceProvisioning"], properties["identity"] = "manual", map[string]any{"kind": "systemAssigned", "serviceAccount": "runner"}
	owner := &arm.Owner{Cluster: core.LocalCluster, Namespace: s.ns, Kind: "Deployment", Name: "worker", UID: string(worker.UID)}
	if err := put(r.id("worker"), properties, owner)(); err != nil {
		t.Fatal(err)
	}
	live, _, err := r.api.Get(t.Context(), r.id("worker"), servertest.APIVersion)
	if id := identity.StatusOf(live).Identity; err != nil || id == nil || id.ID != report.Identity || len(id.Grants) != 1 {
		t.Errorf("got %+v, %v; want the identity %s with one role", id, err, report.Identity)
	}
	var requests v1alpha1.CloudResourceList
	if err := s.admin.List(t.Context(), &requests, client.InNamespace(s.ns)); err != nil || len(requests.Items) != 4 {
		t.Errorf("got %d requests, %v; want identity and secret-access for each workload", len(requests.Items), err)
	}
}
