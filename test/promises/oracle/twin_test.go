package oracle

import (
	"fmt"
	"strings"
	"testing"
)

// serving returns a side whose one pod runs an image.
func serving(image string) Side {
	pod := Pod{Version: Version{Image: image, Size: "S", Password: "1"}, Ready: true}
	return Side{Template: pod.Version, Replicas: 1, Available: 1, Pods: []Pod{pod}, Requested: "S", Provisioned: true, Database: "first"}
}

// installed returns a day on which the image old has been installed.
func installed() *Day {
	d := &Day{Password: "1"}
	d.Wrote(serving("old"))
	d.Rest(serving("old"))
	return d
}

func TestOnlyWhatDependsOnMissingDataMayWait(t *testing.T) {
	for name, c := range map[string]struct {
		down string
		// releases has the image and the size of each, and then the Recipe's size if Helm has left another.
		releases []string
		want     Exception
	}{
		"a new image without a server":       {"server", []string{"new S"}, ""},
		"a new size without a server":        {"server", []string{"new M"}, MissingData},
		"a new size":                         {"", []string{"new M"}, ""},
		"a refused size":                     {"", []string{"new XL"}, MissingData},
		"its unchanged retry":                {"", []string{"new XL", "new XL"}, MissingData},
		"a new image after a refused size":   {"", []string{"old XL", "new XL"}, ""},
		"a return to the last delivered one": {"server", []string{"new M", "new S"}, ""},
		"a rollback across a refused size":   {"", []string{"new S", "old XL"}, ""},
		"an unwritten size without data":     {"", []string{"old M", "old XL", "new S XL"}, MissingData},
		"an unwritten size with data":        {"", []string{"old XL", "new S XL"}, ""},
		"a new image without a controller":   {"controller", []string{"new S"}, NoController},
	} {
		d := installed()
		d.ServerDown = c.down == "server"
		d.ControllerDown = c.down == "controller"
		for _, release := range c.releases {
			words := strings.Fields(release)
			now := Side{Template: Version{Image: words[0]}, Declared: words[1], Requested: words[len(words)-1]}
			d.Wrote(now)
			d.Rest(now)
		}

		if got := d.Excuse(); got != c.want {
			t.Errorf("%s: got the exception %q, want %q", name, got, c.want)
		}
	}
}

func TestDayFindsWhatIsWorseThanTheTwin(t *testing.T) {
	migration := Pod{Version: Version{Size: "S"}, Migration: 2}
	twin := serving("new")
	twin.Started = []Pod{migration}

	if found := installed().Check(twin, twin, true); len(found) > 0 {
		t.Errorf("got %v for equal sides", found)
	}

	for want, spoil := range map[string]func(*Day, *Side){
		"does not roll out":           func(_ *Day, s *Side) { s.Held = true },
		"has lost its schedule":       func(_ *Day, s *Side) { s.ScheduleStopped = true },
		"label outlasts a change":     func(_ *Day, s *Side) { s.Labeled = true },
		"0 pods are ready":            func(_ *Day, s *Side) { s.Misspelt, s.Pods = true, nil },
		"the release has succeeded":   func(_ *Day, s *Side) { s.Misspelt, s.Pods = true, serving("old").Pods },
		"reports 2 available pods":    func(_ *Day, s *Side) { s.Available = 2 },
		"the database was deleted":    func(_ *Day, s *Side) { s.Database = "second" },
		"the Recipe is not Ready":     func(_ *Day, s *Side) { s.Provisioned = false },
		"the newest connection data":  func(d *Day, _ *Side) { d.Password = "2" },
		"other connection data":       func(_ *Day, s *Side) { s.Pods[0].Password = "0" },
		"without its variables":       func(_ *Day, s *Side) { s.Started = []Pod{{}} },
		"but its release asks for XL": func(_ *Day, s *Side) { s.Requested, s.Started = "XL", s.Pods },
		"after its release ended":     func(d *Day, s *Side) { d.Abandoned, s.Started = []int{2}, twin.Started },
		"more often than the twin's":  func(_ *Day, s *Side) { s.Started = []Pod{migration, migration} },
	} {
		d, radial := installed(), serving("new")
		spoil(d, &radial)
		d.Wrote(radial)

		if got := fmt.Sprint(d.Check(radial, twin, true)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}
