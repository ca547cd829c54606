//go:build integration && slow

package main

import (
	"fmt"
	"path/filepath"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/stack/filerecords"
	"github.com/radial-project/radial/internal/engine/stack/local"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// protectedStack is a stack of one ConfigMap, in a namespace of its own, that denies deletions.
type protectedStack struct {
	id        core.ID
	namespace string
	stacks    *local.Stacks
}

const serverUser = "system:serviceaccount:" + installation.Namespace + ":" + installation.ServerAccount

func newProtectedStack(t *testing.T, id core.ID, cfg *rest.Config) protectedStack {
	t.Helper()
	ns := clustertest.Start(t).Namespace(t, id.Name())
	records := filerecords.New(filepath.Join(t.TempDir(), "stacks.json"))
	s := protectedStack{id, ns, local.New(local.Options{Config: cfg, Namespace: ns, Records: records})}
	s.apply(t)
	return s
}

func (s protectedStack) apply(t *testing.T) {
	t.Helper()
	_, err := s.stacks.Apply(t.Context(), s.id, local.Input{
		Unmanage: stack.Delete,
		Deny:     stack.DenySettings{Mode: stack.DenyDelete, Principals: []string{serverUser}},
		Template: fmt.Appendf(nil, `{
			"$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
			"contentVersion": "1.0.0.0", "languageVersion": "2.0",
			"imports": {"k": {"provider": "Kubernetes", "version": "1.0.0", "config": {"namespace": %q}}},
			"resources": {"a": {"import": "k", "type": "core/ConfigMap@v1", "properties": {"metadata": {"name": "a"}}}}}`, s.namespace),
	})
	must(t, err)
}

// wantPolicies checks the number of the stack's policies, and of their bindings.
func (s protectedStack) wantPolicies(t *testing.T, want int) {
	t.Helper()
	var policies admissionv1.ValidatingAdmissionPolicyList
	var bindings admissionv1.ValidatingAdmissionPolicyBindingList
	for _, list := range []kube.ObjectList{&policies, &bindings} {
		must(t, install.admin.List(t.Context(), list, kube.MatchingLabels{radapp.AnnotationOwner: stack.OwnerLabelValue(s.id)}))
	}
	if len(policies.Items) != want || len(bindings.Items) != want {
		t.Fatalf("stack %s has %d policies and %d bindings, want %d of each", s.id, len(policies.Items), len(bindings.Items), want)
	}
}

func (s protectedStack) awaitDeletable(t *testing.T, want bool) {
	t.Helper()
	for _, o := range []kube.Object{
		&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: s.namespace, Name: "a"}},
		&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: s.namespace}},
	} {
		wait.Until(t, fmt.Sprintf("%T is deletable: %t", o, want), func() bool {
			return (install.admin.Delete(t.Context(), o, kube.DryRunAll) == nil) == want
		})
	}
}

func TestUninstallRemovesOnlyTheServersDenyPolicies(t *testing.T) {
	if runToEnd(t, "--remove-deny-policies") == nil {
		t.Error("the controller's own account has access to admission policies")
	}
	admin := clustertest.Start(t).Config
	server := clustertest.WithToken(admin, serverToken(t))
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	clustertest.WriteKubeconfig(t, kubeconfig, server)
	own := newProtectedStack(t, core.GroupID("shop").Resource(stack.Type, "own"), server)
	foreign := newProtectedStack(t, core.GroupID("shop").Resource(stack.Type, "foreign"), admin)
	cli := newProtectedStack(t, local.ID("shop", "cli"), server)
	own.awaitDeletable(t, false)

	must(t, runToEnd(t, "--remove-deny-policies", "--kubeconfig", kubeconfig))
	own.wantPolicies(t, 0)
	own.awaitDeletable(t, true)
	foreign.wantPolicies(t, 2)
	cli.wantPolicies(t, 2)

	// After a new installation, the next update protects the objects again.
	own.apply(t)
	own.wantPolicies(t, 2)

	// A stack can be deleted whether or not its policies still exist.
	must(t, runToEnd(t, "--remove-deny-policies", "--kubeconfig", kubeconfig))
	for _, s := range []protectedStack{own, foreign, cli} {
		_, err := s.stacks.Remove(t.Context(), s.id, local.Input{})
		must(t, err)
	}
}

func serverToken(t *testing.T) string {
	t.Helper()
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: installation.Namespace, Name: installation.ServerAccount}}
	var request authenticationv1.TokenRequest
	must(t, install.admin.SubResource("token").Create(t.Context(), account, &request))
	return request.Status.Token
}
