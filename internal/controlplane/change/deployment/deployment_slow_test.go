//go:build integration && slow

package deployment_test

import (
	"testing"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// A nested deployment is addressed by its name, not by its symbolic name.
func TestNestedDeploymentReportsProgress(t *testing.T) {
	p := newPlane(t)
	release, began := make(chan struct{}), make(chan struct{}, 1)
	p.recipes.execute = blockingRecipe(began, release)
	link := p.begin("outer",
		body(`{`+head+`,"resources":{"module":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"within",
			"properties":{"mode":"Incremental",
	 "expressionEvaluationOptions":{"scope":"inner"},"template":{`+head+`,"resources":{
	  "cache":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview","name":"nested","properties":{"environment":"`+
			group+`/providers/Applications.Core/environments/default"}}}}}}}}`))
	<-began
	within := func() map[string]any { return p.must(200, "GET", deployments+"/within/operations"+version, "").body }
	wait.Until(p, "the nested deployment lists a running operation", func() bool {
		ops := within()
		return at(ops, "value", 0, "properties", "targetResource", "symbolicName") == "cache" &&
			at(ops, "value", 0, "properties", "provisioningState") == "Running"
	})
	close(release)
	p.await(link)
	if ops := within(); at(ops, "value", 0, "properties", "provisioningState") != "Succeeded" {
		t.Errorf("nested operations = %v, want Succeeded", ops)
	}
}
