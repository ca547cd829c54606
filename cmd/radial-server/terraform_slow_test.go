//go:build integration && slow

package main

import (
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/testenv/tofutest"
)

func TestTerraformRecipeRunsInARegisteredCluster(t *testing.T) {
	flags := tofutest.ServerFlags(t)
	c := startRegisteredCluster(t)
	c.startWorkers(append(flags, "--terraform-concurrency", "1")...)
	c.startAgent()
	module := tofutest.Module(t, `
variable "context" {}
resource "kubernetes_manifest" "a" {
  manifest = { apiVersion = "v1", kind = "ConfigMap", metadata = { name = "a", namespace = var.context.runtime.kubernetes.namespace } }
}`)
	c.must(200, "PUT", eastEnvironment+ucp, `{"properties":{"compute":{"kind":"kubernetes","cluster":"east","namespace":"`+c.namespace+`"},
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"terraform","templatePath":"`+module+`"}}}}}`)
	thing, maps := group+"/providers/Applications.Core/extenders/thing"+ucp, c.kube.CoreV1().ConfigMaps(c.namespace)
	c.await(c.must(201, "PUT", thing, `{"properties":{"environment":"`+eastEnvironment+`"}}`), "Succeeded")
	if _, err := maps.Get(t.Context(), "a", metav1.GetOptions{}); err != nil {
		t.Fatal(err)
	}
	c.await(c.must(202, "DELETE", thing, ""), "Succeeded")
	if _, err := maps.Get(t.Context(), "a", metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		t.Errorf("after the deletion: got %v, want NotFound", err)
	}
}
