//go:build integration

package main

import (
	"fmt"
	"sync/atomic"

	clientset "k8s.io/client-go/kubernetes"
)

// killPoint selects the request at which the server is killed. It never gets the response.
type killPoint struct {
	method, path string
	// delivered means that the request takes effect.
	delivered bool
}

const (
	stateEnvironment = group + "/providers/Radius.Core/environments/e"
	stateResource    = group + "/providers/Applications.Core/extenders/db"
	stateVersion     = "?api-version=2025-08-01-preview"
	// stateModule creates ConfigMaps that hold a generated value. It calls a module at the URL %s.
	stateModule = `
variable "context" { type = any }
variable "names" { type = set(string) }
module "nested" { source = "%s/nested.zip" }
resource "terraform_data" "generated" {}
resource "kubernetes_config_map_v1" "map" {
  for_each = var.names
  metadata {
    name      = each.key
    namespace = var.context.runtime.kubernetes.namespace
    labels    = { test = "state" }
  }
  data = { value = terraform_data.generated.id }
}`
)

// stateFixture is a server whose requests to the cluster and for modules pass through the test.
type stateFixture struct {
	*process
	dir, namespace, module, owner string
	flags                         []string
	kube                          *clientset.Clientset
	armed                         atomic.Pointer[killPoint]
	reached                       chan struct{}
}

func (f *stateFixture) register(kind, source string) {
	f.must(200, "PUT", group+"/providers/Radius.Core/recipePacks/p"+stateVersion,
		fmt.Sprintf(`{"properties":{"recipes":{"Applications.Core/extenders":{"kind":%q,"source":%q}}}}`, kind, source))
}
