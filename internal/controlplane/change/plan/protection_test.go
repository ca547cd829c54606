package plan

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestARetainedObjectNeedsApprovalIfItMayHoldData(t *testing.T) {
	object := func(group, kind string) string { return core.KubernetesID("local", "shop", group, kind, "a").String() }
	for id, want := range map[string]bool{
		object("", "PersistentVolumeClaim"): true,
		object("apps", "StatefulSet"):       true,
		object("example.test", "Database"):  true,
		"":                                  true,
		object("", "ConfigMap"):             false,
		object("apps", "Deployment"):        false,
		object("batch", "Job"):              false,
	} {
		forecast := arm.ResourceForecast{Objects: []arm.ObjectForecast{{ID: id, Address: "a", Action: "Retain"}}}
		if got := (row{}).destructionOf(forecast); (got != "") != want {
			t.Errorf("%q: got %q, want it to be destructive: %t", id, got, want)
		}
	}
}
