package topology

import (
	"fmt"
	"strings"
	"testing"
	"time"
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

func TestGraphReaderSeesAFailedRecipeWithoutAResourceButNotItsMessage(t *testing.T) {
	nobody := func(core.ID) bool { return false }
	outsider := rights{mayRead: nobody, hasNamespace: func(core.Namespace) bool { return false }}
	onCall := outsider
	onCall.graph = true

	id := core.KubernetesID(core.LocalCluster, "shop", "radapp.io", "Recipe", "db")
	n := &node{key: id.Key(), unregistered: &registration{id: id}, overall: Health{arm.HealthFailed, "hunter2 is invalid"}}
	n.full = n.newView(arm.TopologyNode{ID: id.String(), Name: "db", Owner: "Recipe/db"}, failed("hunter2 is invalid"), "")

	if v := onCall.viewOf(n); v == nil || !strings.Contains(string(v.head), "Recipe/db") || strings.Contains(string(v.head), "hunter2") {
		t.Errorf("a GraphReader got %+v, want the name of the Recipe without its message", v)
	}
	if v := outsider.viewOf(n); v != nil {
		t.Errorf("another team got %s, want nothing", v.head)
	}
}

func TestOnlyAGraphReaderSeesTheBackupsOfAnOutline(t *testing.T) {
	last := time.Date(2027, 1, 2, 3, 0, 0, 0, time.UTC)
	problem := arm.BackupProblem{Reason: "BackupFailed", Message: "hunter2 is wrong", NextStep: "read hunter2"}
	db := &node{record: &record{backups: &arm.BackupStatus{Scheduled: true, LastBackup: last, Problem: problem}}}

	got := rights{graph: true}.outlineBackups(db)
	if !got.LastBackup.Equal(last) || got.Problem.Reason != problem.Reason || strings.Contains(fmt.Sprint(got), "hunter2") {
		t.Errorf("a GraphReader got %+v, want the time and the reason without the messages", got)
	}
	if got := (rights{}).outlineBackups(db); got != nil {
		t.Errorf("the other end of a connection got %+v, want nothing", got)
	}
}
