package backups

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// history returns the manifests of daily backups from 1 February 2026 on. Each step has a digit for the data, and k or z as in a lineage.
// If the data was restored after a loss, the day of the restored backup follows.
func history(steps string) (log string) {
	for i, step := range strings.Fields(steps) {
		path := fmt.Sprintf("db/2026-02-%02dT00-00-00Z-aaaaaaaa-%s%sbcdf2", i+1, strings.Repeat(step[:1], 8), step[1:2])
		if len(step) > 2 {
			log += fmt.Sprintf("ancestors %s %s\n", path, Server{lostData: true}.ancestryAfter(Parse(log)[step[2]-'1']))
		}
		log += "backup " + path + " 8 digest image /id\n"
	}
	return log
}

func TestTheNextRecoveryFollowsTheRestoredLine(t *testing.T) {
	const asks = 0
	for name, c := range map[string]struct {
		log     string
		wantDay int
	}{
		"a recovery":                               {history("1k 1k 2k2 2k2"), 4},
		"two recoveries":                           {history("1k 2k1 3k2"), 3},
		"a lost volume without an identity":        {history("1k 2k1 2k2 3k3"), 4},
		"a deleted link":                           {strings.Replace(history("1k 2k1 3k2"), "backup db/2026-02-02", "", 1), 3},
		"a backup of the empty replacement":        {history("1k 2z 2k1"), 3},
		"a backup of the migrated replacement":     {history("1k 2k 2k1"), 3},
		"a loss before the first backup":           {history("1k 2z 3z"), 1},
		"a recovery from that":                     {history("1k 2z 3z 3k1"), 4},
		"an empty replacement of the restored one": {history("1k 2k1 3z"), 2},
		"a parent from before lineages":            {first + logOf("bbbbbbbb-22222222k") + ancestorsOfFirstDay, 1},

		"a fresh start":                         {history("1k 2k"), asks},
		"a drill beside production":             {history("1k 1k 2k1"), asks},
		"production after a drill":              {history("1k 2k1 1k"), asks},
		"a drill beside a recovery":             {history("1k 2k1 3k1"), asks},
		"a drill of a drill":                    {history("1k 1k 2k1 3k3"), asks},
		"a drill of restored data":              {history("1k 2k1 2k1 3k2"), asks},
		"a parent that was emptied later":       {history("1k 1z 2k1"), asks},
		"a recovery of a fresh start":           {history("1k 2k 3k2"), asks},
		"a loss with only a migrated successor": {history("1k 2k 3z"), asks},
	} {
		all := Parse(c.log)
		selected, selectErr := Select(all, "")
		filling, fillErr := planFilling(parseOrigin("aaaaaaaa-99999999z"), restores{}, all, "")

		switch {
		case c.wantDay == asks:
			if !strings.Contains(fmt.Sprint(selectErr), "choose one") || !strings.Contains(fmt.Sprint(fillErr), "choose one") {
				t.Errorf("%s: got %v and %v, want two requests to choose", name, selectErr, fillErr)
			}
		case selectErr != nil, fillErr != nil:
			t.Errorf("%s: got %v and %v, want a backup", name, selectErr, fillErr)
		case selected.Time.Day() != c.wantDay, *filling.Backup != selected:
			t.Errorf("%s: got %s and %s, want the backup of day %d", name, selected.Name, filling.Backup.Name, c.wantDay)
		}
	}
}

const ancestorsOfFirstDay = "ancestors db/2026-02-01T00-00-00Z-bbbbbbbb-22222222kbcdf2 2026-01-02T00-00-00Z-aaaaaaaa-x1\n"

func TestOnlyTheRestoreOfLostDataGivesAnAncestry(t *testing.T) {
	if got := (Server{}).ancestryAfter(Parse(history("1k 2k1"))[1]); got != "" {
		t.Errorf("got the ancestry %q without a known loss", got)
	}
}

func TestOnlyDataThatLivesOnIsListedAsAnAncestor(t *testing.T) {
	for steps, want := range map[string]string{
		"1k 1k 2k2":  "ancestor,ancestor,",
		"1k 2z":      "other data,",
		"1k 2k":      "other data,",
		"1k 1k 2k1":  "other data,other data,",
		"1k 2k1 2z1": "other data,other data,",
		"1k 2k1 3z":  "other data,other data,",
	} {
		all := Parse(history(steps))
		MarkKept(all)
		var reasons []string
		for _, b := range all {
			reasons = append(reasons, b.Kept)
		}
		if got := strings.Join(reasons, ","); got != want {
			t.Errorf("%s: got the reasons %q, want %q", steps, got, want)
		}
	}
}

func TestARecoveredDatabaseHasItsData(t *testing.T) {
	f, err := planFilling(parseOrigin(otherData), restores{}, Parse(history("1k 2k1")), "")
	if err != nil {
		t.Fatal(err)
	}
	if f.Result != HasData {
		t.Errorf("got %v, want %s", f, HasData)
	}
}

func TestTheNextRecoveryOfAnArchiveFollowsTheRecoveredFolder(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2026, 5, n, 3, 0, 0, 0, time.UTC) }
	// A step is one day. "a" is a base backup of the folder a, and "a>b" recovers the last one of a into b.
	for steps, want := range map[string]string{
		"a a b a>b b":         "b",
		"a a>b b b>c c":       "c",
		"a b a>b":             "several earlier folders",
		"a b":                 "several earlier folders",
		"a a>b a b":           "several earlier folders",
		"a a>b b a>c c":       "several earlier folders",
		"a a>b b b>c b c c c": "several earlier folders",
	} {
		var all []BaseBackup
		var log string
		last := map[string]int{}
		for i, step := range strings.Fields(steps) {
			if from, to, ok := strings.Cut(step, ">"); ok {
				log += ancestryRecord(dataOf(to), day(i+1), Server{lostData: true}.ancestryAfter(all[last[from]].asDump())) + "\n"
				continue
			}
			last[step] = len(all)
			all = append(all, BaseBackup{Backup{Server: step, Time: day(i + 1), Origin: Origin{Data: dataOf(step)}}})
			addAncestries(all, log)
		}

		f, err := archiveState{Origin: Origin{Data: "new", Empty: true}, folder: "new"}.plan(all, RecoveryPoint{})
		if err == nil {
			if f.Backup.Server != want {
				t.Errorf("%s: got the folder %s, want %s", steps, f.Backup.Server, want)
			}
		} else if len(want) == 1 || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", steps, err, want)
		}
	}
}
