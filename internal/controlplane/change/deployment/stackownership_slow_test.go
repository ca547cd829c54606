//go:build integration && slow

package deployment_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// The test also checks that the ids of stacks and scopes are case-insensitive.
func TestStackManagesResourcesOfFailedNestedDeployment(t *testing.T) {
	t.Parallel()
	cluster := clustertest.Start(t)
	remote := secondClusterNamespace(t)
	arm := armtest.Start(t)
	aks := arm.AddCluster(t, armtest.ClusterID("prod"), clustertest.Second(t).Config)
	p := newPlane(t, withRemoteScopes(arm, cluster.Config))
	nested := func(id string) string {
		inner := scopedTemplate(`{"type":"AzureResourceManager","id":"`+id+`"}`, remote.namespace, "a", "b")
		bad := strings.Replace(inner, `"resources":{`,
			`"resources":{"bad":{"import":"far","dependsOn":["a","b"],"type":"core/ConfigMap@v1",
				"properties":{"metadata":{"name":"bad"},"data":{"x":["no"]}}},`, 1)
		return `{` + head + `,` + p.k8s() +
			`,"resources":{"here":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"here"}}},
		 "n":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"n",
		 	"properties":{"mode":"Incremental","expressionEvaluationOptions":{"scope":"inner"},"template":` + bad + `}}}}`
	}
	got := p.apply("Shop", stackBody(nested(aks.ID()), ""), "failed")
	if resourceNames(got, "resources") != "here a b" && resourceNames(got, "resources") != "a b here" {
		t.Errorf("stack = %s, want it to manage a, b and here", got.raw)
	}
	uid := remote.uid("a")
	upper := strings.ToUpper(aks.ID())
	got = p.apply("SHOP",
		stackBody(scopedTemplate(`{"type":"AzureResourceManager","id":"`+upper+`"}`, remote.namespace, "a"), ""), "succeeded")
	if remote.configMaps() != "a" || p.configMaps() != "" || remote.uid("a") != uid || resourceNames(got, "resources") != "a" {
		t.Errorf("got local ConfigMaps %q and remote %q (a recreated: %t), want only the original remote a: %s",
			p.configMaps(), remote.configMaps(), remote.uid("a") != uid, got.raw)
	}
	// If Azure denies access to a cluster's credentials, its objects remain and the error is reported.
	arm.Fail(armtest.Fault{ID: aks.ID(), Status: 403, Code: "AuthorizationFailed", Message: "no"})
	got = p.apply("shop", stackBody(p.configMapTemplate("", "here"), ""), "failed")
	if remote.configMaps() != "a" || p.configMaps() != "here" || at(got.body, "properties", "failedResources", 0, "error") == nil ||
		!strings.Contains(got.raw, "listClusterAdminCredential") {
		t.Errorf("got local ConfigMaps %q and remote %q, want here, a and a credentials error: %s", p.configMaps(), remote.configMaps(), got.raw)
	}
	arm.Heal()
	if end := p.remove("sHOP", "", ""); end.body["status"] != "Succeeded" || remote.configMaps() != "" || p.configMaps() != "" {
		t.Errorf("got local ConfigMaps %q and remote %q, want none after a successful deletion: %s", p.configMaps(), remote.configMaps(), end.raw)
	}
}

func (e remoteNamespace) uid(name string) string {
	e.Helper()
	return uidOf(e.T, e.client, e.namespace, name)
}

func uidOf(t *testing.T, c clientset.Interface, namespace, name string) string {
	t.Helper()
	m, err := c.CoreV1().ConfigMaps(namespace).Get(t.Context(), name, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return string(m.UID)
}
