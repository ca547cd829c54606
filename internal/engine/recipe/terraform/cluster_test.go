//go:build integration && slow

package terraform

import (
	"bytes"
	"context"
	"os"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/yaml"
	clientset "k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
)

type namespaceGuard struct{ allowed string }

func (g *namespaceGuard) Check(_ context.Context, a extension.Access) error {
	if a.Namespace != g.allowed {
		return core.Errorf(core.CodeForbidden, "the namespace is not granted")
	}
	return nil
}

// withCluster confines the fixture to a new namespace, which it passes as a parameter.
func (f *fixture) withCluster() *clientset.Clientset {
	c := clustertest.Start(f.T)
	f.connect(c.Config)
	f.run.Scope.Namespace = c.Namespace(f.T, "tofu")
	f.run.Parameters = object{"namespace": f.run.Scope.Namespace}
	f.confine(&namespaceGuard{f.run.Scope.Namespace})
	return clientset.NewForConfigOrDie(c.Config)
}

func (f *fixture) connect(config *rest.Config) {
	f.options.Resolver = scope.NewResolver(map[string]scope.Connect{core.LocalCluster: func(context.Context) (*kubernetes.Cluster, error) {
		return kubernetes.New(core.LocalCluster, config, kubernetes.Options{})
	}})
}

// withShippedRole limits the driver to the server's role, which cannot list Secrets, and to further rules.
func (f *fixture) withShippedRole(further ...rbacv1.PolicyRule) {
	manifest, err := os.ReadFile("../../../../installation/server.yaml")
	check(f.T, err)
	var role rbacv1.ClusterRole
	check(f.T, yaml.NewYAMLToJSONDecoder(bytes.NewReader(manifest)).Decode(&role))
	f.connect(clustertest.Start(f.T).WithRules(f.T, append(role.Rules, further...)...))
}

const configMaps = `
variable "namespace" {}
variable "maps" {}
resource "kubernetes_config_map_v1" "map" {
  for_each = var.maps
  metadata {
    name      = each.value.name
    namespace = var.namespace
    labels    = try(each.value.labels, {})
  }
}
resource "kubernetes_manifest" "map" {
  manifest = {
    apiVersion = "v1", kind = "ConfigMap", metadata = { name = "manifest", namespace = var.namespace }
    data       = { name = var.maps.renamed.name }
  }
}`

func TestKubernetesObjectsChangeAsPreviewed(t *testing.T) {
	f := newFixture(t, configMaps)
	client := f.withCluster().CoreV1().ConfigMaps(f.run.Scope.Namespace)
	owned := func() (names []string) {
		list, err := client.List(f.ctx, metav1.ListOptions{LabelSelector: kubernetes.OwnerKey})
		check(t, err)
		for _, m := range list.Items {
			names = append(names, m.Name+m.Labels["tier"]+m.Data["name"])
		}
		return names
	}
	named := func(name string) object { return object{"name": name} }
	f.run.Parameters["maps"] = object{"same": named("a"), "changed": named("b"), "renamed": named("c"), "removed": named("d")}
	f.apply()
	f.run.Parameters["maps"] = object{
		"same": named("a"), "changed": object{"name": "b", "labels": object{"tier": "2"}}, "renamed": named("e"), "added": named("f"),
	}
	got := object{}
	for _, c := range f.preview() {
		_, recorded := f.inventory[c.ID.Key()]
		got[c.ID.Name()] = []any{c.Action, recorded}
	}
	wantJSON(t, got, map[string][]any{
		"a": {change.None, true}, "b": {change.Update, true}, "c": {change.Replace, true},
		"d": {change.Delete, true}, "f": {change.Create, false}, "manifest": {change.Update, true},
	})
	wantJSON(t, owned(), []string{"a", "b", "c", "d", "manifestc"})
	wantJSON(t, len(f.apply().Outputs), 6) // The state is an output too.
	wantJSON(t, owned(), []string{"a", "b2", "e", "f", "manifeste"})
	f.destroy()
	wantJSON(t, owned(), nil)
}

func TestGuardConfinesAProviderThatTheEnvironmentConfigures(t *testing.T) {
	f := newFixture(t, "")
	f.withCluster()
	f.configure(object{"terraform": object{"providers": object{"kubernetes": []any{object{"alias": "second"}}}}})
	f.run.Definition.Path = tofutest.Module(t, `
terraform {
  required_providers {
    kubernetes = { source = "hashicorp/kubernetes", configuration_aliases = [kubernetes.second] }
  }
}
variable "namespace" {}
resource "kubernetes_secret_v1" "a" {
  provider = kubernetes.second
  metadata { name = "a" }
}`)
	_, err := f.execute()
	wantError(t, err, core.CodeRecipeDeployment, "the namespace is not granted")
}
