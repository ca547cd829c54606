package backups

import (
	"fmt"
	"strings"
	"testing"
)

// These are origins as the names of backups have them. The restart is between the first backup of logOf and the second.
const (
	oldData     = "aaaaaaaa-11111111k"
	oldEmpty    = "aaaaaaaa-11111111z"
	otherData   = "aaaaaaaa-22222222k"
	otherEmpty  = "aaaaaaaa-22222222z"
	unknownData = "aaaaaaaa-"
	firstRun    = "aaaaaaaa-33333333s60000000"
	secondRun   = "aaaaaaaa-33333333s697f4040"
)

// logOf returns the manifests of daily backups from 1 February 2026 on.
func logOf(origins ...string) (log string) {
	for i, origin := range origins {
		log += fmt.Sprintf("backup db/2026-02-%02dT00-00-00Z-%sbcdf2 8 digest image /id\n", i+1, origin)
	}
	return log
}

func TestTheListSaysWhyABackupIsKept(t *testing.T) {
	for want, log := range map[string]string{
		",,":                       logOf(oldEmpty, oldData, oldData),
		"unknown data,other data,": logOf(unknownData, oldData, otherData),
		"other data,":              logOf(oldData, oldEmpty),
		",unknown data":            logOf(oldData, unknownData),
		"perhaps other data,,":     logOf(firstRun, secondRun, secondRun),
		",":                        strings.Replace(logOf(firstRun, secondRun), "bcdf2", "bcdf2manual", 1),
	} {
		all := Parse(log)
		MarkKept(all)
		var reasons []string
		for _, b := range all {
			reasons = append(reasons, b.Kept)
		}
		if got := strings.Join(reasons, ","); got != want {
			t.Errorf("got the reasons %q, want %q for\n%s", got, want, log)
		}
	}
}

func TestOnlyAnEmptyDatabaseIsFilled(t *testing.T) {
	for name, c := range map[string]struct {
		present, log, prefix string
		last                 restores
		want                 string
	}{
		"a lost disk":              {present: otherEmpty, log: logOf(oldData, oldData), want: "data of backup 2026-02-02"},
		"the schedule was faster":  {present: otherEmpty, log: logOf(oldData, otherEmpty), want: "data of backup 2026-02-01"},
		"backups of an old recipe": {present: otherEmpty, log: logOf(unknownData), want: "Restored"},
		"backups of a drill":       {present: otherEmpty, log: logOf(oldData, otherData), want: "choose one with --backup"},
		"a chosen day":             {present: otherEmpty, log: logOf(oldData, otherData), prefix: "2026-02-01", want: "backup 2026-02-01"},
		"a day without a backup":   {present: otherEmpty, log: logOf(oldData), prefix: "2025", want: "no backup with data starts"},
		"only empty backups":       {present: otherEmpty, log: logOf(oldEmpty), want: "Skipped"},
		"a healthy database":       {present: oldData, log: logOf(unknownData, oldData), want: "HasData"},
		"a client was faster":      {present: otherData, log: logOf(oldData, otherData), want: "--in-place --backup 2026-02-01"},
		"a second loss":            {present: otherData, log: logOf(oldData), last: restores{"1", "2", "11111111"}, want: "--in-place"},
		"production after a drill": {present: oldData, log: logOf(oldData, otherData), want: "HasData"},
		"a repeated command":       {present: otherData, log: logOf(oldData), last: restores{"1", "2", "22222222"}, want: "HasData"},
		"an unfinished restore":    {present: otherData, log: logOf(oldData), last: restores{begun: "3"}, want: "has not finished"},

		"Redis that has kept running": {present: firstRun, log: logOf(firstRun), want: "HasData"},
		"Redis that has restarted":    {present: secondRun, log: logOf(firstRun), want: "Unknown"},
		"Redis with a later backup":   {present: secondRun, log: logOf(firstRun, secondRun), want: "--in-place --backup 2026-02-01"},
		"Redis with an old recipe":    {present: secondRun, log: logOf(unknownData), want: "Unknown"},
		"Redis that was restored": {
			present: secondRun, log: logOf(firstRun), last: restores{"1", "2026-02-03T00:00:00Z", "33333333"}, want: "HasData",
		},
		"Redis that was lost after its restore": {
			present: secondRun, log: logOf(oldData), last: restores{"1", "2026-02-01T01:00:00Z", "33333333"}, want: "Unknown",
		},
	} {
		f, err := planFilling(parseOrigin(c.present), c.last, Parse(c.log), c.prefix)
		got := string(f.Result) + " " + f.Message
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q in it", name, got, c.want)
		}
	}
}

func TestOnlyADatabaseWithAllItsDataEndsItsHold(t *testing.T) {
	for name, c := range map[string]struct {
		present, log string
		last         restores
		want         bool
	}{
		"a restore":                        {present: otherEmpty, log: logOf(oldData), want: true},
		"an interrupted command's restore": {present: otherData, log: logOf(oldData), last: restores{"1", "2", "22222222"}, want: true},
		"lost data that was empty":         {present: otherEmpty, log: logOf(oldEmpty, otherEmpty), want: true},
		"a mistyped prefix":                {present: otherEmpty},
		"a mistyped prefix and a schedule": {present: otherEmpty, log: logOf(otherEmpty)},
		"Redis with keys of a client":      {present: secondRun, log: logOf(firstRun)},
	} {
		f, err := planFilling(parseOrigin(c.present), c.last, Parse(c.log), "")
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if f.Whole != c.want {
			t.Errorf("%s: got %+v, want the hold to end: %t", name, f, c.want)
		}
	}
}
