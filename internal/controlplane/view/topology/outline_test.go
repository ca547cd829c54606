package topology

import (
	"strings"
	"testing"
	"unique"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestClientOfAnOutlineHasTheHealthThatAdministratorsSee(t *testing.T) {
	for name, c := range map[string]struct {
		overall  string
		dangling bool
		layer    string
		want     string
	}{
		"a ready database":                    {overall: arm.HealthReady, want: arm.HealthReady},
		"a database that is being changed":    {overall: arm.HealthProgressing, want: arm.HealthReady},
		"a failed database":                   {overall: arm.HealthFailed, want: arm.HealthDegraded},
		"a database whose pod crashes":        {overall: arm.HealthDegraded, want: arm.HealthDegraded},
		"a workload that is held":             {overall: arm.HealthDegraded, dangling: true, want: arm.HealthReady},
		"an application with a failed member": {overall: arm.HealthFailed, layer: arm.LayerApplication, want: arm.HealthReady},
	} {
		web, nowhere := core.GroupID("orders").Resource("My.Types/things", "web"), unique.Make(filter{})
		db := &node{key: "db", record: &record{}, peers: []core.ID{web}, overall: Health{c.overall, "the password is hunter2"}}
		db.full.subject = &subject{key: "db", name: "db", layer: c.layer, own: health{dangling: c.dangling}, memberOf: nowhere}
		client := &node{key: "web"}
		client.offer(view{subject: &subject{key: "web", own: ready, uses: []string{"db"}, needs: []string{"db"}, memberOf: nowhere}}, &web)

		seen := rights{mayRead: web.Equal}.track([]*node{db, client})
		if got := seen.healthOf("web"); got.Value != c.want || strings.Contains(got.Reason, "hunter2") {
			t.Errorf("%s: its client is %v, want %s without the other team's reason", name, got, c.want)
		}
		if got := seen.healthOf("db"); got != (Health{Value: c.overall}) {
			t.Errorf("%s: it is %v, want %s without a reason", name, got, c.overall)
		}
	}
}
