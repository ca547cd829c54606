package backups

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestARecoveryTakesAnotherFolderOnlyByChoice(t *testing.T) {
	const prefix = "g.ledger.db.app.17."
	backup := func(folder string, day int, system, status string) string {
		file := fmt.Sprintf("./%s%s/base/2026050%dT030000/backup.info:", prefix, folder, day)
		return fmt.Sprintf("%send_time=2026-05-0%d 03:00:01.5+00:00\n%[1]sstatus=%[3]s\n%[1]ssystemid=%[4]s\n", file, day, status, system)
	}
	old := backup("old", 2, "1", "DONE") + backup("old", 3, "1", "DONE") + backup("old", 4, "1", "FAILED")
	undeleted, empty := old+backup("new", 5, "1", "DONE"), old+backup("new", 5, "2", "DONE")
	noon := func(day int) RecoveryPoint {
		return RecoveryPoint{Time: time.Date(2026, 5, day, 12, 0, 0, 0, time.UTC)}
	}

	for name, c := range map[string]struct {
		log, current string
		point        RecoveryPoint
		want         string
	}{
		"a deleted resource":          {log: old, want: "old/20260503"},
		"the same data":               {log: undeleted, current: prefix + "new", want: "new/20260505"},
		"the copy of a drill":         {log: undeleted, want: "choose one with --folder"},
		"an empty successor":          {log: empty, current: prefix + "new", want: "choose one with --folder"},
		"no backup in its own folder": {log: old, current: prefix + "new", want: "choose one with --folder"},
		"a time before the loss":      {empty, prefix + "new", noon(2), "old/20260502"},
		"a time before all backups":   {old, "", noon(1), "is 2026-05-02T03:00:02Z"},
		"a folder":                    {empty, prefix + "new", RecoveryPoint{Folder: prefix + "old"}, "old/20260503"},
		"a backup":                    {empty, prefix + "new", RecoveryPoint{Backup: "20260502"}, "old/20260502"},
		"a failed backup":             {old, "", RecoveryPoint{Backup: "20260504"}, "no such base backup"},
	} {
		b, err := c.point.Select(parseBaseBackups(c.log), c.current)
		if got := fmt.Sprint(b.Path(), err); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestOnlyAnEmptyDatabaseIsFilledFromAnEarlierFolder(t *testing.T) {
	// Each word of folders is the backup of one day, and ends with the number of its data. The database writes to new2.
	for name, c := range map[string]struct {
		folders       string
		empty, filled bool
		point         RecoveryPoint
		want          string
	}{
		"a lost cluster":           {folders: "old1 old1 new2", empty: true, want: "Restored old1/2"},
		"a day":                    {"old1 old1 drill3", true, false, RecoveryPoint{Backup: "2026-05-01"}, "Restored old1/1"},
		"a day without a backup":   {"old1", true, false, RecoveryPoint{Backup: "2026-05-09"}, "no earlier folder has"},
		"a loss after a drill":     {folders: "old1 drill3", empty: true, want: "several earlier folders"},
		"a chosen folder":          {"old1 drill3", true, false, RecoveryPoint{Folder: "old1"}, "Restored old1/1"},
		"a new database":           {folders: "new2", empty: true, want: "Skipped"},
		"an emptied successor":     {folders: "old1 new2", empty: true, filled: true, want: "empty again"},
		"a repetition":             {"old1 new2", false, true, RecoveryPoint{Folder: "old1"}, "HasData"},
		"an undeleted database":    {folders: "old2", want: "HasData"},
		"production after a drill": {folders: "new2 drill3", want: "HasData"},
		"a faster client":          {folders: "old1 new2", want: "--folder old1"},
	} {
		var all []BaseBackup
		for i, folder := range strings.Fields(c.folders) {
			b := Backup{Server: folder, Name: fmt.Sprint(i + 1), Time: time.Date(2026, 5, i+1, 3, 0, 0, 0, time.UTC)}
			b.Data = folder[len(folder)-1:]
			all = append(all, BaseBackup{Backup: b})
		}

		f, err := archiveState{Origin: Origin{Data: "2", Empty: c.empty}, folder: "new2", filled: c.filled}.plan(all, c.point)
		got := fmt.Sprint(err, " ", f.Result)
		if f.Backup != nil {
			got += " " + f.Backup.Path()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
