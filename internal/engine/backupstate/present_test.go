package backupstate

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestOnlyTheRunsOfThePresentDataCount(t *testing.T) {
	backups, proofs := cronJob("db-backup", nightly, succeeded), cronJob("db-verify", "schedule: 0 5 * * *", "lastSuccessfulTime: @2T05:10")
	restoredAt := func(short string) string {
		return settings("radapp.io/restore-finished: '2026-05-0" + short + ":00Z 1a2b3c4d'")
	}
	for name, c := range map[string]struct {
		more                manifests
		data                Data
		previous            arm.BackupStatus
		backup, proof, fail string
	}{
		"the first data":               {backup: "2T03:05", proof: "2T05:10"},
		"an empty replacement":         {data: Data{at("2T01:00"), true}},
		"an accepted replacement":      {data: Data{Since: at("2T01:00")}, backup: "2T03:05", proof: "2T05:10"},
		"data that has returned since": {data: Data{Since: at("2T06:00")}},
		"a restore before the runs":    {more: manifests{restoredAt("2T01:00")}, backup: "2T03:05", proof: "2T05:10"},
		"a restore after them":         {more: manifests{restoredAt("2T06:00")}},
		"a proof of an earlier backup": {more: manifests{restoredAt("2T04:00")}},
		"a backup after such a proof": {
			data: Data{Since: at("2T04:00")}, more: manifests{settings("radapp.io/last-backup: @2T06:00")}, backup: "2T06:00",
		},
		"a backup after a proof that counts": {
			data: Data{Since: at("2T01:00")}, more: manifests{settings("radapp.io/last-backup: @2T06:00")},
			previous: arm.BackupStatus{LastBackup: at("2T06:00"), LastProof: at("2T05:10")}, backup: "2T06:00", proof: "2T05:10",
		},
		"a failure on the replacement": {
			data: Data{at("2T01:00"), true}, more: manifests{job("db-backup", "Failed", "2T06:00")}, fail: "BackupFailed",
		},
	} {
		parts := Find(outputs(server + " batch/CronJob/db-backup batch/CronJob/db-verify"))
		objects, err := Read(t.Context(), append(c.more, backups, proofs), parts)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		objects.Data = c.data

		got, _ := Decide(objects, c.previous, at("2T09:00"))
		if got.LastBackup != at(c.backup) || got.LastProof != at(c.proof) || got.Problem.Reason != c.fail || !got.HasBackups() {
			t.Errorf("%s: got %+v, want a backup of %q, a proof of %q and the problem %q", name, got, c.backup, c.proof, c.fail)
		}
	}
}

func TestAStatusRemembersThatABucketHasBackups(t *testing.T) {
	const inBucket, onClaim = "{bucket: 'https://s3.example.test/b', claim: db-backup}", "{claim: db-backup}"
	status := arm.BackupStatus{LastBackup: at("1T01:00"), Location: arm.BackupsInBucket}
	for _, step := range []struct{ when, settings, want string }{
		{"in a new cluster", "", arm.BackupsInBucket},
		{"after the first run there", inBucket, arm.BackupsInBucket},
		{"without the bucket", onClaim, arm.BackupsInCluster},
	} {
		var cluster manifests
		if step.settings != "" {
			cluster = manifests{"{kind: ConfigMap, metadata: {name: db-backup}, data: " + step.settings + "}", cronJob("db-backup", nightly, "")}
		}
		objects, err := Read(t.Context(), cluster, Find(outputs(server+" batch/CronJob/db-backup")))
		if err != nil {
			t.Fatal(err)
		}
		if status, _ = Decide(objects, status, at("1T13:00")); !status.HasBackups() || status.Location != step.want {
			t.Errorf("%s: got %+v, want backups in %q", step.when, status, step.want)
		}
	}
}
