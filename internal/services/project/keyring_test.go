//go:build integration

package project_test

import (
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// Only owners may see the name of the installation's key, through radial installation. A project shows just the
// keyring's phase.
func TestProjectDoesNotExposeKeyName(t *testing.T) {
	t.Parallel()
	h := start(t, settings())
	_, name := h.createProject()
	var p v1alpha1.AnkkaProject
	if err := h.Admin.Get(t.Context(), client.ObjectKey{Namespace: v1alpha1.Namespace(name), Name: name}, &p); err != nil {
		t.Fatal(err)
	}
	p.Status = v1alpha1.AnkkaProjectStatus{
		ObservedGeneration: p.Generation, Lifecycle: v1alpha1.LifecycleReady,
		Keyring: &v1alpha1.KeyringStatus{Phase: v1alpha1.PhaseReady, Key: "ring/key"},
	}
	if err := ankkatest.Connect(t, h.ConfigFor(t, ankkatest.Operator)).Status().Update(t.Context(), &p); err != nil {
		t.Fatal(err)
	}
	wait.For(t, "the keyring is Ready", func() error {
		a := h.want(200, "bob", "GET", "/projects/"+name, "")
		if strings.Contains(a.raw, "ring/key") {
			t.Fatalf("a member can see the key name: %s", a.raw)
		}
		return wait.Unless(strings.Contains(a.raw, `"keyring":{"phase":"Ready"}`), "%s", a.raw)
	})
	if a := h.want(200, "root", "GET", "/planes/radius/local/resourceGroups/ankka-"+name+"/providers/Radial.Services/projects/"+name+version,
		""); strings.Contains(a.raw, "ring/key") {
		t.Errorf("the resource contains the key name: %s", a.raw)
	}
}
