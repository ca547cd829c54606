//go:build integration

package deployment_test

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/biceptypes"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

const (
	bicepCluster   = "'Microsoft.ContainerService/managedClusters@2024-02-01'"
	bicepConfigMap = "\nresource settings 'core/ConfigMap@v1' = { metadata: { name: 'from-bicep' } }\n"
)

// bicepStack compiles main.bicep and returns the body of a stack with one parameter.
func bicepStack(t *testing.T, files map[string]string, parameter, value string) string {
	t.Helper()
	host := &bicep.MemoryHost{Files: files, Extensions: map[string]*typeindex.Extension{}}
	for _, name := range []string{"radius", "kubernetes"} {
		host.Extensions[name], _ = biceptypes.Builtin(name) // It never fails.
	}
	result := bicep.Compile(host, "main.bicep")
	if !json.Valid(result.Template) {
		t.Fatalf("cannot compile: %v", result.Diagnostics)
	}
	return stackBody(string(result.Template), fmt.Sprintf(`"parameters":{%q:{"value":%q}}`, parameter, value))
}

func TestBicepScopeWaitsForADeclaredEnvironment(t *testing.T) {
	t.Parallel()
	p := newPlane(t, withRemoteScopes(armtest.Start(t), clustertest.Start(t).Config))
	load := func(ctx context.Context, id core.ID) (core.Resource, error) {
		r, _, err := p.db.Get(ctx, id)
		return r, err
	}
	p.resolver.(*scope.Resolver).Type(scope.TypeRadial, scope.ClusterFinder{Load: load})
	p.apply("shop", bicepStack(t, map[string]string{"main.bicep": `extension radius
extension kubernetes with { scope: toDeploymentScope(staging) }
param namespace string` + bicepConfigMap + `resource staging 'Applications.Core/environments@2023-10-01-preview' = {
  name: 'staging'
  properties: { compute: { kind: 'kubernetes', namespace: namespace } }
}`}, "namespace", p.namespace), "succeeded")
	if got := p.configMaps(); got != "from-bicep" {
		t.Fatalf("the environment's namespace has %q, want from-bicep", got)
	}
	if end := p.remove("shop", "", ""); end.body["status"] != "Succeeded" || p.configMaps() != "" {
		t.Errorf("want the object deleted before its environment: %s", end.raw)
	}
}
