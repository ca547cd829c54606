package backups

import (
	"strings"
	"testing"
	"time"
)

const (
	released    = "backup db/2026-01-01T00-00-00Z 8 - - -\n"
	first       = "backup db/2026-01-02T00-00-00Z-aaaaaaaa-x1 8 digest redis:7 /an id\n"
	second      = "backup db/2026-01-02T03-00-00Z-aaaaaaaa-x2 8 digest redis:7 /an id\n"
	ofSuccessor = "backup db/2026-01-03T00-00-00Z-bbbbbbbb-x3 8 digest redis:7 /an id\n"
)

func TestParseReadsOnlyManifests(t *testing.T) {
	all := Parse(first + "a warning\nbackup ../2026-01-01T00-00-00Z 8 - - -\nbackup db/../x 8 - - -\n" + released)
	want := Backup{
		Name: "2026-01-02T00-00-00Z-aaaaaaaa-x1", Server: "db", Time: time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC),
		Bytes: 8192, Resource: "/an id", Image: "redis:7", Origin: Origin{owner: "aaaaaaaa"},
	}
	if len(all) != 2 || all[0].Resource != "" || all[1] != want {
		t.Errorf("got %v, want a backup without a resource and then %v", all, want)
	}
}

func TestSelect(t *testing.T) {
	for name, c := range map[string]struct{ log, prefix, want string }{
		"the newest":                  {second + released + first, "", "-x2"},
		"none":                        {"", "", "there is no backup"},
		"a resource created again":    {first + ofSuccessor, "", "choose one with --backup"},
		"an upgraded recipe":          {first + logOf(oldData), "", oldData},
		"a new database":              {logOf(oldEmpty, oldData), "", oldData},
		"a restart of Redis":          {logOf(firstRun, secondRun), "", secondRun},
		"a lost disk":                 {logOf(oldData, otherData), "", "different volumes"},
		"an emptied database":         {first + logOf(oldEmpty), "", "an empty database"},
		"an empty replacement":        {logOf(oldData, otherEmpty), "", oldData},
		"only empty backups":          {logOf(oldEmpty, otherEmpty), "", otherEmpty},
		"a day":                       {first + ofSuccessor, "2026-01-02", "-x1"},
		"a path":                      {first + released, "db/2026-01-01T00-00-00Z", "2026-01-01T00-00-00Z"},
		"a day with several backups":  {first + second, "2026-01-02", "-x2"},
		"a month with different data": {logOf(oldData, otherData), "2026-02", "different volumes"},
		"a backup that is not listed": {first, "2025", "does not exist"},
	} {
		b, err := Select(Parse(c.log), c.prefix)
		got := b.Name
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q in it", name, got, c.want)
		}
	}
}

func TestSelectOnlyDoesNotGuess(t *testing.T) {
	if b, err := SelectOnly(Parse(first+second), "2026-01-02"); err == nil {
		t.Errorf("got %s, want an error for a day with two backups", b.Name)
	}
}
