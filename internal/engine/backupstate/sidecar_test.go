package backupstate

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestAScheduledBackupThatASidecarKeepsRunningSaysSo(t *testing.T) {
	const running, ended = "running: {}", "terminated: {exitCode: 0}"
	const cause = "a backup cannot end: the sidecar proxy keeps the pod of Job run running"
	active := strings.Replace(job("db-backup", "Other", "3T03:00"), "status: {",
		"spec: {template: {spec: {containers: [{name: store}]}}}, status: {", 1)
	for name, c := range map[string]struct {
		store, proxy string
		earlier      manifests
		want         string
	}{
		"while it works":             {store: running, proxy: running},
		"when its work is done":      {store: ended, proxy: running, want: cause},
		"after an earlier deadline":  {store: ended, proxy: running, earlier: manifests{job("db-backup", "Failed", "2T09:00")}, want: cause},
		"when the sidecar ends, too": {store: ended, proxy: ended},
	} {
		pod := fmt.Sprintf(`{kind: Pod, metadata: {ownerReferences: [{uid: run, controller: true}]},
  spec: {containers: [{name: store}, {name: proxy}]},
  status: {containerStatuses: [{name: store, state: {%s}}, {name: proxy, state: {%s}}]}}`, c.store, c.proxy)
		cluster := append(c.earlier, cronJob("db-backup", nightly, succeeded), active, pod)
		objects, err := Read(t.Context(), cluster, Find(outputs(server+" batch/CronJob/db-backup")))
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := Decide(objects, arm.BackupStatus{}, at("3T03:05")); got.Problem.Message != c.want {
			t.Errorf("%s: got %+v, want the message %q", name, got.Problem, c.want)
		}
	}
}
