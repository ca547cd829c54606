//go:build integration && slow

package terraform

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

// configMapsIn returns the names of the ConfigMaps of a namespace, with a star after those that have an owner.
func (f *fixture) configMapsIn(client *clientset.Clientset, namespace string) (names []string) {
	list, err := client.CoreV1().ConfigMaps(namespace).List(f.ctx, metav1.ListOptions{FieldSelector: "metadata.name!=kube-root-ca.crt"})
	check(f.T, err)
	for _, m := range list.Items {
		names = append(names, m.Name+strings.Repeat("*", min(1, len(m.Annotations[kubernetes.OwnerKey]))))
	}
	return names
}

// fates returns the action for each object and address, without the workspace.
func fates(changes []change.Change) (all []string) {
	for _, c := range changes {
		if name := c.ID.Name(); c.ID.IsZero() {
			all = append(all, fmt.Sprint(c.Address, " ", c.Action))
		} else if !strings.HasPrefix(c.ID.Type(), "Terraform.State") {
			all = append(all, fmt.Sprint(name, " ", c.Action))
		}
	}
	return slices.Sorted(slices.Values(all))
}

func (f *fixture) previewFates() []string {
	d, run := f.next()
	preview, err := d.Preview(f.ctx, run)
	check(f.T, err)
	return fates(preview.Changes)
}

func (f *fixture) previewDeletion() []string {
	d, q := f.deletion()
	q.Record = nil
	changes, err := d.PreviewDelete(f.ctx, q)
	check(f.T, err)
	return fates(changes)
}

func TestObjectsThatAModuleGivesUpOrKeepsOutliveIt(t *testing.T) {
	const base = `
variable "namespace" {}
resource "kubernetes_namespace_v1" "own" {
  metadata { name = "${var.namespace}-own" }
}`
	configMap := func(name, annotations string) string {
		return fmt.Sprintf("\nresource \"kubernetes_config_map_v1\" %[1]q {\nmetadata {\nname = %[1]q\nannotations = {%s}\n"+
			"namespace = kubernetes_namespace_v1.own.id\n}\n}", name, annotations)
	}
	f := newFixture(t, base+configMap("forgotten", "")+configMap("kept", `"helm.sh/resource-policy" = "keep"`)+configMap("plain", ""))
	client := f.withCluster()
	own := f.run.Scope.Namespace + "-own"
	f.confine(extension.Unrestricted)
	f.apply()

	f.write("main.tf", base+configMap("plain", "")+"\nremoved {\nfrom = kubernetes_config_map_v1.forgotten\nlifecycle { destroy = false }\n}")
	wantJSON(t, f.previewFates(), []string{"forgotten Retain", "kept Retain", "plain NoChange", own + " NoChange"})
	f.apply()
	f.wantLog("/forgotten because its module gave it up", "/kept because it has the annotation")
	wantJSON(t, f.previewDeletion(), []string{"forgotten Retain", "kept Retain", "plain Delete", own + " Retain"})
	f.destroy()
	f.wantLog("/plain because its owner is being deleted", own+" because deleting it would also delete")
	wantJSON(t, f.configMapsIn(client, own), []string{"forgotten", "kept"})
}

const helmRelease = `
variable "namespace" {}
resource "helm_release" "a" {
  name             = "a"
  chart            = "${path.module}/chart"
  namespace        = "${var.namespace}-helm"
  create_namespace = true
  wait             = false
}`

func TestWhatHelmLeavesStaysForTheNextRelease(t *testing.T) {
	f := newFixture(t, helmRelease)
	client := f.withCluster()
	f.withShippedRole(rbacv1.PolicyRule{
		APIGroups: []string{"apiextensions.k8s.io"}, Resources: []string{"customresourcedefinitions"},
		Verbs: []string{"get", "create", "patch"},
	})
	namespace, group := f.run.Scope.Namespace+"-helm", f.run.Scope.Namespace+".example.com"
	f.confine(extension.Unrestricted)
	f.write("chart/Chart.yaml", "{apiVersion: v2, name: a, version: 1.0.0}")
	f.write("chart/crds/a.yaml", `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: things.`+group+`}
spec: {group: `+group+`, scope: Namespaced, names: {kind: Thing, plural: things},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}`)
	f.write("chart/templates/plain.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: plain}")
	const kept = `apiVersion: v1
kind: ConfigMap
metadata: {name: kept, annotations: {helm.sh/resource-policy: keep}}
data: {key: {{ dig "data" "key" (randAlpha 8) (lookup "v1" "ConfigMap" .Release.Namespace "kept") | quote }} }`
	f.write("chart/templates/kept.yaml", kept)
	key := func() string {
		live, err := client.CoreV1().ConfigMaps(namespace).Get(f.ctx, "kept", metav1.GetOptions{})
		check(t, err)
		return live.Data["key"]
	}
	f.apply()
	first, uninstall := key(), []string{"helm_release.a Delete", "kept Retain", "plain Delete", "sh.helm.release.v1.a.v1 Delete"}
	wantJSON(t, f.previewDeletion(), append(slices.Clone(uninstall), "things."+group+" Retain", namespace+" Retain"))
	f.destroy()
	f.wantLog("/kept because it has the annotation", namespace+" because its module did not destroy it", group+" because its module did not")
	wantJSON(t, f.configMapsIn(client, namespace), []string{"kept"})

	f.write("chart/templates/kept.yaml", kept+"\nimmutable: false") // Helm writes the object only if it differs.
	f.apply()
	wantJSON(t, key(), first)
	wantJSON(t, f.previewFates(), []string{"helm_release.a NoChange"})

	f.write("chart/templates/added.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: added}")
	f.write("chart/Chart.yaml", "{apiVersion: v2, name: a, version: 1.1.0}")
	f.write("main.tf", strings.Replace(helmRelease, "wait ", "values = [\"a: 1\"]\nwait ", 1))
	f.apply()
	wantJSON(t, f.configMapsIn(client, namespace), []string{"added*", "kept*", "plain*"})

	f.write("main.tf", `variable "namespace" {}`)
	wantJSON(t, f.previewFates(), slices.Concat([]string{"added Delete"}, uninstall, []string{"sh.helm.release.v1.a.v2 Delete"}))
	f.apply()
	secrets, err := client.CoreV1().Secrets(namespace).List(f.ctx, metav1.ListOptions{})
	check(t, err)
	wantJSON(t, len(secrets.Items), 0)
	wantJSON(t, f.configMapsIn(client, namespace), []string{"kept*"})
}
