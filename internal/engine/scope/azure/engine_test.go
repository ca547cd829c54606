//go:build integration && slow

package azure_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// moduleTemplate returns a module that creates a ConfigMap in the cluster whose ID it receives. If depth is
// positive, it passes the ID to a nested module.
func moduleTemplate(depth int, namespace string) string {
	more := ""
	if depth > 0 {
		more = fmt.Sprintf(`,"deeper":{"type":"Microsoft.Resources/deployments","apiVersion":"2022-09-01",
			"name":"[concat('deeper%d-', uniqueString(parameters('aks')))]",
			"properties":{"mode":"Incremental","expressionEvaluationOptions":{"scope":"inner"},
				"parameters":{"aks":{"value":"[parameters('aks')]"}},"template":%s}}`, depth, moduleTemplate(depth-1, namespace))
	}
	return fmt.Sprintf(`{"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
		"contentVersion":"1.0.0.0","languageVersion":"2.0",
		"parameters":{"aks":{"type":"string","metadata":{"resourceType":"Microsoft.ContainerService/managedClusters@2022-04-01"}}},
		"imports":{"k8s":{"provider":"Kubernetes","version":"1.0.0",
			"config":{"scope":{"type":"AzureResourceManager","id":"[parameters('aks')]"},"namespace":"%s"}}},
		"resources":{"c":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"level%d"},"data":{"a":"b"}}}%s},
		"outputs":{"id":{"type":"string","value":"[parameters('aks')]"}}}`, namespace, depth, more)
}

// The test deploys to two clusters at once, and then deletes the resources using only the deployment's result.
func TestClusterIDPassesThroughModules(t *testing.T) {
	b := newFixture(t)
	second := clustertest.Second(t)
	clusters := []*armtest.Cluster{
		b.arm.AddProxiedCluster(t, armtest.ClusterID("one"), clustertest.Start(t).Config),
		b.arm.AddProxiedCluster(t, armtest.ClusterID("two"), second.Config),
	}
	namespace := second.Namespace(t, "modules") // Both clusters use this name.
	var captured bytes.Buffer                   // This collects everything that is stored or reported.
	var mu sync.Mutex
	capture := func(v any) {
		t.Helper()
		mu.Lock()
		defer mu.Unlock()
		if err := json.NewEncoder(&captured).Encode(v); err != nil {
			t.Fatal(err)
		}
	}
	run := func(text string, owner core.ID) (*deploy.Result, error) {
		t.Helper()
		res, err := deploy.New(execution.Local, deploy.EngineOptions{Resolver: b.newResolver()}).Deploy(t.Context(), deploy.Request{
			Name: "d", Template: []byte(text), Scope: core.MustParseID("/planes/radius/local/resourceGroups/g"),
			Settings: applier.Settings{
				Run: "run", Owner: owner,
				Record: func(_ context.Context, put []core.Output, _ []core.ID) error {
					capture(put)
					return nil
				},
				Progress: func(e applier.Event) { capture(e) },
			},
		})
		capture(res)
		if err != nil {
			capture(core.AsError(err))
		}
		return res, err
	}
	module := func(name, id string) string {
		return fmt.Sprintf(`"%s":{"type":"Microsoft.Resources/deployments","apiVersion":"2022-09-01","name":"%s",
			"properties":{"mode":"Incremental",
			"expressionEvaluationOptions":{"scope":"inner"},"parameters":{"aks":{"value":"%s"}},"template":%s}}`, name,
			name, id, moduleTemplate(1, namespace))
	}
	main := fmt.Sprintf(`{"languageVersion":"2.0","contentVersion":"1.0.0.0",
		"imports":{"k8s":{"provider":"Kubernetes","config":{"scope":{"type":"AzureResourceManager","id":"%s"}}}},
		"resources":{"ns":{"import":"k8s","type":"core/Namespace@v1","properties":{"metadata":{"name":"%s"}}},%s,%s}}`,
		clusters[0].ID(), namespace, module("a", clusters[0].ID()), module("b", clusters[1].ID()))
	res, err := run(main, owner)
	if err != nil {
		t.Fatal(err)
	}
	if n := b.posts(); n != 2 {
		t.Errorf("got %d credential requests for two clusters in three levels of modules, want 2: %+v", n, b.arm.Calls())
	}
	if len(res.Resources) != 5 {
		t.Fatalf("got %d resources, want 5: %+v", len(res.Resources), res.Resources)
	}
	for i, c := range []*clustertest.Cluster{clustertest.Start(t), second} {
		for _, level := range []string{"level0", "level1"} {
			if !exists(t, c.Config, namespace, level) {
				t.Errorf("%s is not in cluster %d", level, i+1)
			}
		}
	}

	// Delete with a new engine and rotated credentials.
	imports, deleted := map[string]any{}, []any{}
	for _, c := range clusters {
		c.Rotate(t)
	}
	for i, r := range res.Resources {
		if r.Scope == nil || r.Scope.Type != "AzureResourceManager" || r.Identity == nil || r.Identity.UID == "" || r.Identity.ConfigID == "" {
			t.Fatalf("got resource %+v, want an Azure scope, a UID and a config ID", r)
		}
		alias := fmt.Sprintf("i%d", i)
		imports[alias] = map[string]any{
			"provider": "Kubernetes", "config": map[string]any{"scope": map[string]any{"type": r.Scope.Type, "id": r.Scope.ID}},
		}
		deleted = append(deleted,
			map[string]any{"import": alias, "id": r.ID, "identity": map[string]any{"uid": r.Identity.UID, "configId": r.Identity.ConfigID}})
	}
	text, err := json.Marshal(map[string]any{
		"languageVersion": "2.0", "contentVersion": "1.0.0.0", "imports": imports, "resources": map[string]any{}, "deletedResources": deleted,
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := run(string(text), core.ID{}); err != nil {
		t.Fatalf("delete the resources: %v", err)
	}
	if exists(t, clustertest.Start(t).Config, namespace, "level0") || exists(t, second.Config, namespace, "level1") {
		t.Error("objects still exist after deletion")
	}

	// A failed run leaks no credentials either.
	b.arm.Fail(armtest.Fault{Status: 403, Code: "AuthorizationFailed", Message: "No."})
	if _, err := run(main, owner); err == nil || !strings.Contains(err.Error(), "listClusterAdminCredential") ||
		!strings.Contains(err.Error(), clusters[0].ID()) {
		t.Errorf("got %v, want an error that names the action and the cluster", err)
	}
	b.checkNoSecrets("the stored or reported data", captured.String())
	if !strings.Contains(captured.String(), clusters[0].ID()) {
		t.Error("the captured data lacks the cluster ID, so the check for secrets proves nothing")
	}
}
