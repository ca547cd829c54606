//go:build integration && slow

package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/devtest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestARunAsksTheClusterForItsVolume(t *testing.T) {
	if _, err := proctest.FindProgram("opentofu/bin/tofu"); err == nil {
		t.Setenv("RADIAL_TERRAFORM_PROGRAM", tofutest.Program(t))
		t.Setenv("RADIAL_TERRAFORM_MIRROR", tofutest.Mirror(t))
	}
	i := newInstallation(t)
	for name, test := range map[string]func(site){
		"server": site.testRunAfterDeletedServer, "rollback": site.testRollbackAfterDeleteAll, "repair": site.testRepairAfterDeletedServer,
		"in-use": site.testRunOnDeletedPVC, "twice": site.testRunAfterTwoLosses, "purged": site.testRunAfterPurge,
		"stack": site.testStackAfterDeletedPVC, "orphaned": site.testServerWithoutItsPVCs, "operator": site.testRunAfterDeletedCluster,
		"collected": site.testRunWhileKubernetesDeletesThePVC, "module": site.testModuleAfterDeletedPVC,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(i.newSite(t, name))
		})
	}
}

func TestNoAdviceAndNoRolloutStartsADatabaseEmpty(t *testing.T) {
	i := newInstallation(t)
	for name, test := range map[string]func(site){
		"rollout": site.testRolloutSkipsLostVolume, "choice": site.testChoiceAmongVolumes, "note": site.testExpiryIsANote,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(i.newSite(t, name, noReturns))
		})
	}
}

// deleteClaims deletes a PVC, or "--all", and waits until they are gone. kubectl's own wait never ends if Radial recreates one between its
// two first requests.
func (s site) deleteClaims(which string) {
	s.Helper()
	uids := func(selection ...string) []string {
		return strings.Fields(s.kubectl(append([]string{"get", "pvc", "--no-headers", "-o", "custom-columns=:metadata.uid"}, selection...)...))
	}
	deleted := uids()
	if which != "--all" {
		deleted = uids(which)
	}

	s.kubectl("delete", "pvc", which, "--wait=false")
	wait.Until(s.T, "the PVCs are gone", func() bool {
		return !slices.ContainsFunc(uids(), func(uid string) bool { return slices.Contains(deleted, uid) })
	})
}

// loseClaims deletes all PVCs, whatever their StatefulSet would do with them, and waits until so many volumes are kept.
func (s site) loseClaims(kept int) {
	s.Helper()
	s.deleteClaims("--all")
	s.awaitKept(kept)
}

// replaceVolume gives the running database an empty volume, without a run.
func (s site) replaceVolume(kept int) {
	s.Helper()
	s.kubectl("delete", "pvc", "--all", "--wait=false")
	s.kubectl("delete", "pods", "--all")
	s.awaitKept(kept)
	s.awaitPolicy(1, "Retain")
}

// wantDiagnosis checks that radial why and radial doctor both say some texts about the Recipe db. It returns what radial why says.
func (s site) wantDiagnosis(want ...string) string {
	s.Helper()
	var why devtest.Result
	wait.For(s.T, "the diagnosis", func() error {
		why = s.i.Run(s.T, "why", "recipe/db", "-n", s.name)
		return wait.Unless(why.Code == 1 && strings.Contains(why.Out, want[0]), "got %d: %s%s", why.Code, why.Out, why.Err)
	})
	s.wantText(why.Out, want...)
	s.wantText(s.i.Run(s.T, "doctor", "-n", s.name).Out, want...)
	return why.Out
}

// follow runs the first command of radial that a text quotes.
func (s site) follow(text string) string {
	s.Helper()
	command := regexp.MustCompile("`radial (.*?)`").FindStringSubmatch(text)
	if command == nil {
		s.Fatalf("there is no command in %q", text)
	}
	return s.i.MustRun(s.T, strings.Fields(command[1])...)
}

func (s site) testRunAfterDeletedServer() {
	s.request("db", caches, "parameters: {replicas: 2}", "Ready")
	data := s.write(2, "first")
	s.kubectl("delete", "statefulsets", "--all")
	s.loseClaims(2)
	s.wantDiagnosis("has been deleted, and so has PVC", "radial recovery undelete "+s.entries(1)[0].Name)

	s.request("db", caches, "parameters: {replicas: 2, backupKeep: 9}", "Ready")
	s.wantData(2, data)
	s.awaitEvent("db has its data again")
	s.moves(0)
	s.entries(0)
}

// testRunWhileKubernetesDeletesThePVC has a StatefulSet as 0.7.0 made them, and does not wait for the garbage collector.
func (s site) testRunWhileKubernetesDeletesThePVC() {
	s.request("db", caches, "", "Ready")
	data, set := s.write(1, "first"), strings.TrimSpace(s.kubectl("get", "statefulsets", "-o", "name"))
	s.kubectl("patch", set, "-p", `{"spec": {"persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete", "whenScaled": "Delete"}}}`)
	s.kubectl("wait", "pvc", "--all", "--for=jsonpath={.metadata.ownerReferences[0].kind}=StatefulSet")

	s.kubectl("delete", set, "--wait=false")
	s.i.MustRun(s.T, "resource", "reconcile", "db", "-e", s.name)
	s.wantData(1, data)
	s.awaitEvent("db has its data again")
}

func (s site) testModuleAfterDeletedPVC() {
	tofutest.Program(s)
	s.register("module")
	s.create(extenders)
	data := s.write(1, "first")
	s.loseClaims(1)

	s.radial("resource", "reconcile", "db")
	s.wantData(1, data)
}

func (s site) testRollbackAfterDeleteAll() {
	s.configure("--approval", "Destructive")
	s.release("name=shop")
	s.awaitServing("shop")
	data := s.write(1, "first")
	s.kubectl("delete", "all", "--all")
	s.loseClaims(1)
	s.wantText(s.i.Run(s.T, "doctor", "-n", s.name).Out, "has been deleted, and so has PVC")

	if a := s.helm("rollback", "app", "1"); a.Code != 0 {
		s.Fatalf("helm rollback: %s", a.Err)
	}
	s.awaitServing("shop")
	s.wantData(1, data)
}

func (s site) testRepairAfterDeletedServer() {
	s.request("db", caches, "", "Ready")
	data := s.write(1, "first")
	s.kubectl("delete", "statefulsets", "--all")
	s.loseClaims(1)

	s.i.MustRun(s.T, "drift", "repair", "db", "-e", s.name, "--recreate")
	s.wantData(1, data)
}

func (s site) testServerWithoutItsPVCs() {
	s.request("db", caches, "", "Ready")
	data := s.write(1, "first")
	s.kubectl("delete", "statefulsets", "--all", "--cascade=orphan")
	s.kubectl("delete", "pods", "--all")

	_, nextStep, _ := strings.Cut(s.wantDiagnosis("has been deleted, but not its PVCs", "radial resource reconcile db"), "\nNext: ")
	s.follow(nextStep)
	s.wantData(1, data)
	s.i.MustRun(s.T, "why", "recipe/db", "-n", s.name)
}

func (s site) testRunOnDeletedPVC() {
	s.request("db", caches, "", "Ready")
	data := s.write(1, "first")
	s.kubectl("delete", "pvc", "--all", "--wait=false")

	s.follow(s.request("db", caches, "parameters: {backupKeep: 9}", "UndeletionRefused"))
	s.awaitReason("Ready", "Ready")
	s.wantData(1, data)
}

func (s site) testRunAfterTwoLosses() {
	s.request("db", caches, "", "Ready")
	data := s.write(1, "first")
	s.replaceVolume(1)
	s.kubectl("delete", "statefulsets", "--all")
	s.loseClaims(2)

	refusal := s.request("db", caches, "parameters: {backupKeep: 9}", "UndeletionRefused")
	s.volumes(0)
	s.follow(refusal)
	s.wantData(1, data)
}

func (s site) testRunAfterPurge() {
	s.request("db", caches, "", "Ready")
	s.write(1, "first")
	s.kubectl("delete", "statefulsets", "--all")
	s.loseClaims(1)
	s.purgeAll()
	s.wantDiagnosis("Radial keeps no volume of it", "restore a backup")

	s.request("db", caches, "parameters: {backupKeep: 9}", "Ready")
	s.wantEmpty()
}

func (s site) testStackAfterDeletedPVC() {
	apply := func() { s.applyStack("apply", "-e", s.name) }
	apply()
	data := s.write(1, "first")
	s.loseClaims(1)

	apply()
	s.wantData(1, data)
}

func (s site) testRunAfterDeletedCluster() {
	const group = "postgresql.cnpg.io"
	s = s.i.newOperandSite(s.T, "cloudnativepg", group)
	s.requestOperand()
	s.operate(group, 1, `{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: pg-1, OWNED},
		spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`)
	s.kubectl("patch", "clusters."+group, "pg", "--type=merge", "-p", `{"status": {"currentPrimary": "pg-1", "targetPrimary": "pg-1"}}`)
	data := s.write(1, "first")
	s.i.MustRun(s.T, "resource", "reconcile", "db", "-e", s.name) // The record now has the primary.
	s.kubectl("delete", "clusters."+group, "pg")
	s.loseClaims(1)
	s.wantDiagnosis("its Cluster cloudnativepg/pg has been deleted", "radial recovery undelete")

	s.i.MustRun(s.T, "resource", "reconcile", "db", "-e", s.name)
	s.wantData(1, data)
}

func (s site) testRolloutSkipsLostVolume() {
	s.request("db", caches, "", "Ready")
	data := s.write(1, "first")
	s.kubectl("scale", "statefulsets", "--all", "--replicas=0")
	s.loseClaims(1)
	undelete := "radial recovery undelete " + s.entries(1)[0].Name
	s.wantDiagnosis("has been deleted, so it would start empty", undelete)
	s.wantText(s.i.Run(s.T, "why", "env/"+s.name).Out, undelete)

	const image = "example.invalid/redis:8"
	s.kubectl("delete", "statefulsets", "--all") // A refresh would create it again.
	said := s.i.MustRun(s.T, "recipe", "rollout", caches+"/default", "-e", s.name, "-p", "image="+image)
	s.wantText(said, "1 skipped", "db was skipped", undelete)
	s.i.MustRun(s.T, "resource", "create", caches, "other", "-e", s.name, "-g", s.name) // The registration has been seen by now.
	s.i.MustRun(s.T, "resource", "delete", caches, "other", "-g", s.name, "--yes", "--purge")
	s.volumes(0)

	s.follow(said)
	s.wantData(1, data)
	s.wantText(s.kubectl("get", "statefulsets", "-o", "jsonpath={..image}"), image)
}

func (s site) testChoiceAmongVolumes() {
	s.request("db", caches, "", "Ready")
	data, first := s.write(1, "first"), s.only().Name
	s.replaceVolume(1)
	second := s.only().Name
	s.replaceVolume(2)
	third := s.only().Name

	a := s.i.Run(s.T, s.undeleteCommand()...)
	command := fmt.Sprintf("`radial recovery undelete %s --volume ", s.entries(1)[0].Name)
	s.wantText(a.Err, command+first+"`", command+second+"`")
	if a.Code == 0 || s.only().Name != third {
		s.Fatalf("the undeletion has chosen a volume: %s%s", a.Out, a.Err)
	}

	s.wantText(s.follow(command+first+"`"), "with volume "+first)
	s.wantData(1, data)
	s.entries(2)
	s.i.MustFail(s.T, s.undeleteCommand(), "has several sets of deleted data", "`radial recovery undelete ")
}

func (s site) testExpiryIsANote() {
	s.configure("--recovery-window", "23h")
	s.request("db", caches, "", "Ready")
	s.kubectl("delete", "recipe", "db")
	wait.For(s.T, "the announcement", func() error { return wait.Unless(s.announced(s.name, 1) == "db", "there is none") })

	s.wantText(s.i.MustRun(s.T, "doctor", "-n", s.name), "note: RecoveryEntry")
	s.wantText(s.i.Run(s.T, "recovery", "list", "-e", s.name).Err, "is destroyed within a day")
}
