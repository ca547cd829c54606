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
