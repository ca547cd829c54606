//go:build integration

package azure_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// Objects that wait for their namespace must free their concurrency slots, or the namespace could never be
// created.
func TestWaitingForNamespaceDoesNotDeadlock(t *testing.T) {
	b := newFixture(t)
	aks := b.arm.AddProxiedCluster(t, armtest.ClusterID("c"), clustertest.Start(t).Config)
	ns := fmt.Sprintf(`"ns":{"import":"k8s","type":"core/Namespace@v1","properties":{"metadata":{"name":"%s-late"}}}`, b.namespace)
	resources := []string{ns} // The reversal below moves it to the middle.
	for i := range 20 {
		resources = append(resources,
			fmt.Sprintf(`"c%d":{"import":"k8s","type":"core/ConfigMap@v1",
				"properties":{"metadata":{"name":"c%d","namespace":"%s-late"}}}`,
				i, i, b.namespace))
	}
	slices.Reverse(resources[:10])
	res, err := deploy.New(execution.Local, deploy.EngineOptions{Resolver: b.newResolver(), Parallel: 1}).Deploy(t.Context(), deploy.Request{
		Name: "d", Started: time.Unix(1, 0), Scope: core.MustParseID("/planes/radius/local/resourceGroups/g"),
		Template: fmt.Appendf(nil,
			`{"languageVersion":"2.0","contentVersion":"1.0.0.0",
				"imports":{"k8s":{"provider":"Kubernetes","config":{"scope":{"type":"AzureResourceManager","id":"%s"}}}},
				"resources":{%s}}`,
			aks.ID(), strings.Join(resources, ",")),
		Settings: applier.Settings{Run: "run", Owner: owner},
	})
	if err != nil || len(res.Resources) != 21 {
		t.Fatalf("got error %v and result %+v, want 21 resources", err, res)
	}
}
