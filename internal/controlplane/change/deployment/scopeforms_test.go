//go:build integration

package deployment_test

import (
	"fmt"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// The design of scopes prints two spellings in Bicep, a compiled template, and a template that only deletes. Its JSON has no versions,
// names the provider in "type", and declares an object by an ID with the kind in lower case.
func TestEveryFormOfTheScopeDesignRuns(t *testing.T) {
	t.Parallel()
	arm, cluster := armtest.Start(t), clustertest.Start(t)
	aks := arm.AddProxiedCluster(t, armtest.ClusterID("prod"), cluster.Config)
	p := newPlane(t, withRemoteScopes(arm, cluster.Config))
	want := func(after, names string) {
		t.Helper()
		if got := p.configMaps(); got != names {
			t.Fatalf("after %s the namespace has %q, want %q", after, got, names)
		}
	}

	for _, scope := range []string{"toDeploymentScope(target)", "{\n type: 'AzureResourceManager'\n id: target.id\n }"} {
		source := fmt.Sprintf("param target resource %s\nimport kubernetes as kube {\n scope: %s\n namespace: '%s'\n}%s",
			bicepCluster, scope, p.namespace, bicepConfigMap)
		p.apply("shop", bicepStack(t, map[string]string{"main.bicep": source}, "target", aks.ID()), "succeeded")
		want(scope, "from-bicep")
		p.remove("shop", "", "")
		want("the deletion of the stack", "")
	}

	imports := fmt.Sprintf(`"imports": {"kube": {"type": "Kubernetes", "config": {"scope": {"type": "AzureResourceManager", "id": %q}}}}`,
		aks.ID())
	object := `"import": "kube", "id": "/planes/Kubernetes/import.namespace/` + p.namespace +
		`/type/core%2Fconfigmap/properties.metadata.name/by-id"`
	deletion := body(`{` + imports + `, "resources": {}, "deletedResources": [{` + object + `}]}`)
	var compiled string
	for _, properties := range []string{`{"data": {"a": "b"}}`, `{"metadata": {"name": "by-id"}}`} {
		compiled = `{` + imports + `, "resources": {"settings": {` + object + `, "properties": ` + properties + `}}}`
		p.deploy("create", body(compiled), core.StateSucceeded)
		want("the compiled template", "by-id")
		p.deploy("delete", deletion, core.StateSucceeded)
		want("the template that deletes", "")
	}

	for range 2 {
		p.apply("shop", stackBody(compiled, ""), "succeeded")
		want("the stack of the compiled template", "by-id")
	}
	p.remove("shop", "", "")
	want("the deletion of that stack", "")
}
