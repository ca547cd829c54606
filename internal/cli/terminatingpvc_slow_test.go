//go:build integration && slow

package cli_test

import (
	"encoding/json"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// deletedPVC is a company whose team shop, with the member ann, has a Redis with two replicas. bob is of another team, and eve approves.
type deletedPVC struct {
	company
	server *exec.Cmd
	// metrics is the address of the server's metrics, and set the name of the StatefulSet.
	metrics, set string
}

const undeleteAsAnn = "recovery undelete db -g production-shop --context ann"

func newDeletedPVC(t *testing.T) *deletedPVC {
	d := &deletedPVC{company: newCompany(t, "ann", "bob", "eve")}
	d.metrics = proctest.FreeAddress(t)
	d.configure = append(d.configure, func(server *exec.Cmd) {
		d.server = server
		server.Args = append(server.Args, "--listen", strings.TrimPrefix(d.address, "https://"), "--metrics-listen", d.metrics, "--lease", "5s")
	})
	d.restartServer()

	d.run(createTeam("shop", "ann"))
	d.run(createTeam("billing", "bob"))
	d.run("role assign serviceAccount:eve/default Approver")
	wait.For(t, "the rights of the member", func() error {
		_, err := d.kubectl("ann", strings.Replace(teamRecipe, "secretName", "parameters: {replicas: 2}, secretName", 1), "apply -f - -n shop")
		return err
	})
	d.run("wait recipe/db -n shop --kubeconfig ann --context ann")
	d.set = d.asAnn("get statefulsets -o jsonpath={.items[0].metadata.name}")
	return d
}

func (d *deletedPVC) restartServer() {
	d.stopServer()
	d.startServer()
	d.t.Cleanup(d.stopServer)
	d.url = "" // Commands use a context.
}

func (d *deletedPVC) asAnn(line string) string {
	d.t.Helper()
	return d.mustKubectl("ann", "", "-n shop "+line)
}

// awaitReport waits until the Recipe's condition has a text, or is absent if that is empty, and the metric of the alert has a value.
func (d *deletedPVC) awaitReport(text, databases string) {
	d.t.Helper()
	wait.For(d.t, "the condition PVCTerminating", func() error {
		got := d.asAnn(`get recipe db -o jsonpath={.status.conditions[?(@.type=="PVCTerminating")].message}`)
		return wait.Unless(strings.Contains(got, text) && (got == "") == (text == ""), "got %q, want %q", got, text)
	})
	wait.For(d.t, "the metric", func() error {
		response, err := http.Get("http://" + d.metrics + "/metrics")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		all, _ := io.ReadAll(response.Body) // An incomplete answer lacks the line.
		return wait.Unless(strings.Contains(string(all), "\nradial_terminating_pvc_databases "+databases+"\n"), "it is not %s", databases)
	})
}

func (d *deletedPVC) pods() string {
	return d.asAnn("get pods -o jsonpath={.items[*].metadata['uid','deletionTimestamp']}")
}

func (d *deletedPVC) checkStillRuns(pods, after string) {
	d.t.Helper()
	if d.pods() != pods || d.asAnn("get statefulset "+d.set+" -o jsonpath={.spec.replicas}") != "2" {
		d.t.Fatalf("the database was stopped after %s", after)
	}
}

// data identifies the volumes and the password.
func (d *deletedPVC) data() string {
	return d.asAnn("get pvc -o jsonpath={.items[*].spec.volumeName}") +
		d.asAnn("get secret db "+d.set+" -o jsonpath={.items[*].data.password}")
}

// rebuildReplica follows the advice for the deleted PVC of a replica.
func (d *deletedPVC) rebuildReplica() {
	pods := d.pods()
	d.asAnn("delete pvc data-" + d.set + "-1 --wait=false")
	d.awaitReport("`kubectl -n shop delete pod "+d.set+"-1`", "0")
	d.refuses(4, undeleteAsAnn, "was not restarted: .* It is a replica")
	d.checkStillRuns(pods, "the deletion of a replica's PVC")

	d.asAnn("delete pod " + d.set + "-1")
	d.awaitReport("", "0")
	wait.For(d.t, "the replica's new volume is protected", func() error {
		got := d.mustKubectl("root", "", `get pv -o jsonpath={.items[?(@.status.phase=="Bound")].spec.persistentVolumeReclaimPolicy}`)
		return wait.Unless(got == "Retain Retain", "the bound volumes have the policies %q", got)
	})
	d.asAnn("wait pod/" + d.set + "-1 --for condition=Ready")
}

// checkReports checks that every command tells the member of the deleted PVC, and that none tells the other team.
func (d *deletedPVC) checkReports() {
	command := "radial " + strings.TrimSuffix(undeleteAsAnn, " --context ann")
	d.awaitReport(command, "1")
	for _, line := range []string{"why recipe/db -n shop", "why app/shop -e production", "doctor -n shop", "recovery list"} {
		for person, want := range map[string]bool{"ann": true, "bob": false} {
			said, _ := d.command(line+" --context "+person, "KUBECONFIG="+person).CombinedOutput() // The other team's command may fail.
			if strings.Contains(string(said), command) != want {
				d.t.Errorf("radial %s names the command for %s: %t, want %t\n%s", line, person, !want, want, said)
			}
		}
	}
}

func TestMemberMendsADeletedPVCWithOneCommandThatOutlastsAKill(t *testing.T) {
	d := newDeletedPVC(t)
	d.rebuildReplica()
	claim := "data-" + d.set + "-0"
	pods, data := d.pods(), d.data()
	d.asAnn(`patch pvc ` + claim + ` --type json -p [{"op":"add","path":"/metadata/finalizers/-","value":"example.test/slow"}]`)
	d.asAnn("delete pvc " + claim + " --wait=false")
	d.checkReports()

	volume := d.asAnn("get pvc " + claim + " -o jsonpath={.spec.volumeName}")
	entry := d.mustKubectl("root", "", "get pv "+volume+` -o jsonpath={.metadata.labels.radapp\.io/recovery-record}`)
	d.refuses(4, "recovery undelete db -g production-shop --context bob", "may not see it")
	d.refuses(4, "recovery undelete "+entry+" --context bob", "may not see it")
	d.checkStillRuns(pods, "the request of another team")

	replica := d.asAnn("get pvc data-" + d.set + "-1 -o jsonpath={.spec.volumeName}")
	d.mustKubectl("root", "", "patch pv "+replica+` -p {"spec":{"persistentVolumeReclaimPolicy":"Delete"}}`)
	d.mustKubectl("root", "", "wait pv/"+replica+" --for jsonpath={.spec.persistentVolumeReclaimPolicy}=Retain")

	d.run("env update production --approval All")
	p := d.start(undeleteAsAnn)
	p.err.await("the database restarts(?s:.*)approval")
	d.checkStillRuns(pods, "a request without approval")
	d.run("plan approve " + d.run("plan list -o name") + " --context eve")

	wait.Until(t, "the pods have stopped", func() bool { return d.pods() == "" })
	_ = d.server.Process.Kill()
	d.asAnn(`patch pvc ` + claim + ` --type merge -p {"metadata":{"finalizers":null}}`)
	d.restartServer()
	p.exits(0)

	d.awaitReport("", "0")
	d.run("wait recipe/db -n shop --kubeconfig ann --context ann")
	ready := d.asAnn("get sts " + d.set + " -o jsonpath={.status.readyReplicas},{.spec.persistentVolumeClaimRetentionPolicy.whenScaled}")
	if got := d.data(); got != data || ready != "2,Retain" {
		t.Errorf("the volumes or the password have changed: %t; the StatefulSet has %s, want 2,Retain", got != data, ready)
	}
	var moves []arm.Abandonment
	if err := json.Unmarshal([]byte(d.run("recovery abandoned -o json")), &moves); err != nil {
		t.Fatal(err)
	}
	if len(moves) > 0 {
		t.Errorf("the restart is reported as a move: %+v", moves)
	}
}
