//go:build integration && slow

package deploymenttemplate

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// These parts of TestController cover resources that pass from one template to the next, and deletions that are taken back.

// watchMaps returns a function that checks that the ConfigMaps are still the same objects.
func (n *tenant) watchMaps(names ...string) (wantSame func()) {
	uids := func() (all string) {
		for _, name := range names {
			var m corev1.ConfigMap
			must(n.t, n.admin.Get(n.t.Context(), kube.ObjectKey{Namespace: n.ns, Name: name}, &m))
			all += string(m.UID)
		}
		return all
	}
	before := uids()
	return func() {
		n.t.Helper()
		if uids() != before {
			n.t.Fatalf("one of the ConfigMaps %s was made again", names)
		}
	}
}

// commit publishes files, and waits until templates are Ready with them.
func (n *tenant) commit(all files, templates ...string) {
	n.t.Helper()
	_, revision := n.publish(all)
	for _, name := range templates {
		n.await(name, radapp.ReasonReady, revision)
	}
}

func testMoveInOneCommit(n *tenant) {
	n.template("app", fromApp+", path: app.bicep")
	n.template("data", fromApp+", path: data.bicep")
	n.commit(files{"app.bicep": configMaps("a", "b", "gone"), "data.bicep": configMaps("c")}, "app", "data")
	wantSame := n.watchMaps("a", "b", "c")

	n.publish(files{"app.bicep": configMaps("a"), "data.bicep": configMaps("b", "c") + "typo"})
	n.await("app", radapp.ReasonWaitingForSuccessor, "data may declare")
	n.commit(files{"app.bicep": configMaps("a"), "data.bicep": configMaps("b", "c")}, "app", "data")
	wantSame()
	n.wantMaps("a=1 b=1 c=1")

	n.commit(files{"app.bicep": configMaps("b", "c"), "data.bicep": configMaps("a")}, "app", "data")
	wantSame()

	n.commit(files{"app.bicep": configMaps("b", "c"), "data.bicep": configMaps("a", "b")}, "app")
	n.await("data", radapp.ReasonWaitingForOwner, "handed over")
	n.commit(files{"app.bicep": configMaps("c"), "data.bicep": configMaps("a", "b")}, "app", "data")
	wantSame()

	split := files{"app.bicep": configMaps("c"), "data.bicep": configMaps("a"), "cache.bicep": configMaps("b"),
		"deploy/all.yaml": "kind: Namespace\n---\nkind: DeploymentTemplate\nmetadata: {name: cache}\n"}
	n.publish(split)
	n.await("data", radapp.ReasonWaitingForSuccessor, "cache may declare")
	n.template("cache", fromApp+", path: cache.bicep")
	n.commit(split, "data", "cache")
	wantSame()
}

func testRename(n *tenant) {
	old := n.template("old", "%s", inline(""))
	n.await("old", radapp.ReasonReady, "")
	n.template("new", "%s", inline(""))
	wantSame := n.watchMaps("a")
	must(n.t, n.admin.Delete(n.t.Context(), old))
	n.awaitGone("old")
	n.await("new", radapp.ReasonReady, "")
	wantSame()

	n.commit(files{configName: "config:" + n.entry("shop"), "shop.bicep": configMaps("b")}, "shop.bicep")
	wantSame = n.watchMaps("b")
	moved := entry{Name: "apps/shop.bicep"}.key().Name
	n.commit(files{configName: "config:" + n.entry("apps/shop"), "apps/shop.bicep": configMaps("b")}, moved)
	n.awaitGone("shop.bicep")
	wantSame()

	listed := n.await(moved, radapp.ReasonReady, "")
	must(n.t, n.admin.Delete(n.t.Context(), listed))
	wait.Until(n.t, "the listed template to return", func() bool { return n.await(moved, radapp.ReasonReady, "").UID != listed.UID })
	wantSame()
}

func testRestoredEntry(n *tenant) {
	listed := files{configName: "config:" + n.entry("db"), "db.bicep": extender("'" + n.environment(`"approval": "Destructive"`) + "'")}
	n.commit(listed, "db.bicep")
	for _, rejected := range []bool{false, true} {
		n.publish(files{configName: "config: []"})
		if plan := n.awaitPlanOf("db.bicep"); rejected {
			n.decide(plan, false)
			if got := n.await("db.bicep", radapp.ReasonPlanRejected, ""); !strings.Contains(got.Status.Conditions[0].Message, "restore the entry") {
				n.t.Errorf("the conditions are %v, want the way to keep the resources", got.Status.Conditions)
			}
		}
		n.commit(listed, "db.bicep")
		if n.wantSize("1"); len(n.waitingPlans()) > 0 {
			n.t.Fatal("the deletion still waits after its entry has returned")
		}
	}
}
