//go:build integration && slow

package recipes_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/testenv/podtest"
)

func TestMongoDBRefusesABackupOfANewerFormat(t *testing.T) {
	db := startBackedUp(t, podtest.New(t), "mongodb", "db", nil, values{"backupClaim": "backups"})
	b := db.backUp("a")
	folder := filepath.Join(db.c.Claim("backups"), b.Server)
	if format, _ := os.ReadFile(filepath.Join(folder, b.Name, "FORMAT")); string(format) != "1\n" {
		t.Errorf("the backup has the format %q, want 1", format)
	}

	newer := db.asReleased(b, "2001-01-01T00-00-00Z", 1) // It has no digest, which the new file would change.
	if err := os.WriteFile(filepath.Join(folder, newer.Name, "FORMAT"), []byte("2\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	db.client(db.product.change)

	wantRefusal := func(log string, err error) {
		t.Helper()
		if err == nil {
			t.Errorf("the pod has succeeded:\n%s", log)
		}
		if !strings.Contains(log, "has format 2, but this version of the recipe reads only format 1") {
			t.Errorf("the log does not name the format:\n%s", log)
		}
	}
	wantRefusal(db.verify(newer))
	wantRefusal(db.c.RunPod("restore", db.RestorePod(db.Location(backups.Location{}), newer)))
	db.mustRead("after the refusal", "second second")

	// This recipe publishes no pod for a verification, so the command brings its own scripts.
	template := releasedTemplate(t, "0.8.0", "mongodb")
	released := startTemplate(t, db.c, template, "mongodb", "released", nil, values{"backupClaim": "backups"})
	wantRefusal(released.verify(newer))
}

// The documents fill several pieces of the compression, and are older than the rule of their collection.
func TestMongoDBExportsItsVerifiedDataOnlyInASmallPod(t *testing.T) {
	for memory, wantExports := range map[string]int{"512Mi": 1, "2Gi": 0} {
		t.Run(memory, func(t *testing.T) {
			parameters := values{"backupClaim": "backups", "resources": values{"requests": values{"memory": memory}}}
			db := loaded{startBackedUp(t, podtest.New(t), "mongodb", "db", nil, parameters), loadScripts["mongodb"]}
			db.do(`fill_collection 1 20000; run 'db.runCommand({ collMod: "orders1", validator: { customer: { $lt: 0 } } })'`)
			const digest = `mongoexport --quiet --uri "$1" -c orders1 --sort '{_id: 1}' | sha256sum`
			want, b := db.client(digest), db.backUp("a")
			db.client(db.product.change)
			restorePod := func(b backups.Backup) corev1.PodTemplateSpec {
				return db.RestorePod(db.Location(backups.Location{}), b)
			}

			if _, err := db.c.RunPod("restore", restorePod(db.asReleased(b, "2001-01-01T00-00-00Z", 0.9))); err == nil {
				t.Error("the restore of a backup that is cut short succeeded")
			}
			db.mustRead("after a failed restore", "second second")

			log := db.mustRestore(restorePod(b), "loading the databases")
			if got := strings.Count(log, "progress: exporting"); got != wantExports {
				t.Errorf("the restore has exported the data %d times, want %d", got, wantExports)
			}
			db.mustRead("after the restore", "")
			if got := db.client(digest); got != want {
				t.Errorf("the documents have the digest %s, want %s", got, want)
			}
		})
	}
}

// The pod is large, so its throwaway server still runs while it overwrites.
func TestMongoDBOutlastsAKilledRestore(t *testing.T) {
	parameters := values{"backupClaim": "backups", "resources": values{"requests": values{"memory": "2Gi"}}}
	db := startBackedUp(t, podtest.New(t), "mongodb", "db", nil, parameters)
	db.client(db.product.seed)
	b, location := db.backUp("a"), db.Location(backups.Location{})
	db.client(db.product.change)
	killAt := func(prelude string) {
		template := db.RestorePod(location, b)
		script := &template.Spec.Containers[0].Args[3]
		*script = prelude + "\n" + *script
		db.startRestore(template, "held\n").Kill()
	}

	killAt(`export BEFORE_OVERWRITE='echo held; sleep 600'`)
	db.mustRead("after a kill before the overwrite", db.product.wantAfterChanges)

	killAt(`mongorestore() { [[ $1 != --host=* ]] || { echo held; sleep 600; }; command mongorestore "$@"; }`)
	db.run("restore", db.RestorePod(location, b))
	db.mustRead("after a kill in the last load, and another restore", db.product.wantSeeded)
}
