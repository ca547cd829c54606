package server_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	wire "github.com/radial-project/radial/api/arm"
)

func TestOneOfManyConcurrentApplicationsOfAPlanSucceeds(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	b := &api{Instance: startInstance(t, Options{ReplicaOf: a.Instance, NoWorkers: true}), t: t}
	// The template changes nothing, so no second preview can tell that it was applied.
	body := props(map[string]any{"template": map[string]any{
		"$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#", "contentVersion": "1.0.0.0",
		"resources": []any{},
	}})
	for round := range 3 {
		id := fmt.Sprint(group, "/providers/Microsoft.Resources/deployments/d", round)
		name := a.want(a.send("POST", version(id+"/whatIf", ucp)+"&savePlan=true", body), 200).prop("plan", "name")
		var applied atomic.Int32
		var all sync.WaitGroup
		for n := range 8 {
			all.Go(func() {
				switch got := []*api{a, b}[n%2].send("POST", version(fmt.Sprint(wire.PlansPath, "/", name, "/apply"), ucp), nil); got.status {
				case 200:
					applied.Add(1)
				case 409:
				default:
					t.Errorf("got %d %s, want success or a conflict", got.status, got.raw)
				}
			})
		}
		if all.Wait(); applied.Load() != 1 {
			t.Fatalf("the plan was applied %d times, want once", applied.Load())
		}
	}
}
