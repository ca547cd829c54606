package backupstate

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestOnlyADatabaseWithoutRecipeServerAndBackupsIsALeftover(t *testing.T) {
	for name, c := range map[string]struct {
		objects             manifests
		cluster, lastBackup string
		hasEarlier, want    bool
	}{
		"a trial restore of a lost cluster": {cluster: "local", want: true},
		"with a backup":                     {cluster: "local", lastBackup: "1T01:00"},
		"with only an earlier backup":       {cluster: "local", hasEarlier: true},
		"with its Recipe":                   {cluster: "local", objects: manifests{"{kind: Recipe, metadata: {name: trial}}"}},
		"with its server":                   {cluster: "local", objects: manifests{settings("")}},
		"requested in another cluster":      {cluster: "east"},
	} {
		objects, err := Read(t.Context(), c.objects, Find(outputs(server+" batch/CronJob/db-backup")))
		if err != nil {
			t.Fatal(err)
		}
		status, _ := Decide(objects, arm.BackupStatus{LastBackup: at(c.lastBackup), HasEarlier: c.hasEarlier}, at("2T01:00"))
		owner := core.Owner{Cluster: c.cluster, Namespace: "shop", Kind: "Recipe", Name: "trial"}
		if got := IsLeftover(t.Context(), c.objects, objects.Parts, owner, status); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
