//go:build integration

package chart

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/engine/scope"
)

func TestMemberClustersAreConfiguredAndMounted(t *testing.T) {
	t.Parallel()
	var server, config *unstructured.Unstructured
	for _, o := range render(t, "radial-system", `
server:
  memberClusters:
    - {name: east, kubeconfigSecret: east-kubeconfig}
  allowPrivateAddresses: [10.1.0.0/16]
  azure: {scopes: [/subscriptions/1111], workloadIdentity: true}
`) {
		switch o.GetKind() + "/" + o.GetName() {
		case "Deployment/radial-server":
			server = o
		case "ConfigMap/radial-server":
			config = o
		}
	}
	text, _, err := unstructured.NestedString(config.Object, "data", "config.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var parsed struct {
		MemberCluster []string `json:"memberCluster"`
		AzureScopes   []string `json:"azureScopes"`
		Allowed       []string `json:"allowPrivateAddresses"`
	}
	if err := yaml.Unmarshal([]byte(text), &parsed); err != nil {
		t.Fatal(err)
	}
	if len(parsed.MemberCluster) != 1 || len(parsed.AzureScopes) != 1 || len(parsed.Allowed) != 1 {
		t.Fatalf("config = %+v, want one entry in each list\n%s", parsed, text)
	}
	name, path, err := scope.ParseMember(parsed.MemberCluster[0])
	if err != nil || name != "east" {
		t.Fatalf("member cluster = %q, %v, want east", name, err)
	}
	raw, err := yaml.Marshal(server.Object)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"mountPath: " + strings.TrimSuffix(path, "/kubeconfig"), "secretName: east-kubeconfig", `azure.workload.identity/use: "true"`,
	} {
		if !strings.Contains(string(raw), want) {
			t.Errorf("no %q in the pod", want)
		}
	}
}

func TestMemberManifestMatchesInstallation(t *testing.T) {
	t.Parallel()
	want, err := os.ReadFile("../../installation/member/calls.yaml")
	if err != nil {
		t.Fatal(err)
	}
	objects := render(t, "radial-system", `{cluster: east, server: {enabled: false},
  controller: {server: {url: "https://a", joinSecret: j}}}`)
	for _, o := range parse(t, string(want)) {
		if !reflect.DeepEqual(o, find(t, objects, o.GetKind(), o.GetName())) {
			t.Errorf("the chart's %s %s differs from installation/member: run `make chart-files`", o.GetKind(), o.GetName())
		}
	}
}
