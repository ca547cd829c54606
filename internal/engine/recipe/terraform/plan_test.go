package terraform

import (
	"fmt"
	"testing"
)

func TestPlanListsTheClaimsOfAStatefulSetThatIsScaledDown(t *testing.T) {
	for kind, attributes := range map[string]string{
		"kubernetes_stateful_set_v1": `{"metadata":[{"name":"db","namespace":"ns"}],"spec":[{"replicas":"%d",
			"persistent_volume_claim_retention_policy":[{"when_scaled":"Delete"}],"volume_claim_template":[{"metadata":[{"name":"data"}]}]}]}`,
		"kubernetes_manifest": `{"manifest":{"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":"db","namespace":"ns"},
			"spec":{"replicas":%d,"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"},
			"volumeClaimTemplates":[{"metadata":{"name":"data"}}]}}}`,
	} {
		plan, err := readPlan(fmt.Appendf(nil, `{"resource_changes":[{"mode":"managed","type":%q,"change":{"actions":["update"],
			"before":`+attributes+`,"after":`+attributes+`}}]}`, kind, 2, 1), "local", "")
		var got string
		for _, c := range plan.Changes {
			got += fmt.Sprintf("%s %s; ", c.Action, c.ID.Name())
		}
		if want := "Update db; Delete data-db-1; "; err != nil || got != want {
			t.Errorf("%s: got %q and %v, want %q", kind, got, err, want)
		}
	}
}
