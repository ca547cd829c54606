//go:build integration && slow

package soak

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

func TestLedgerAllowsOnlyWhatMayHaveHappened(t *testing.T) {
	expected := func(s state) facts {
		f := facts{}
		for i := range s.parts {
			f[fmt.Sprint("ConfigMap ", i)] = strconv.Itoa(s.serial)
		}
		return f
	}
	type write struct {
		state
		acknowledged bool
	}
	first, second, small, large := state{1, 2}, state{2, 2}, state{2, 1}, state{3, 2}
	for name, c := range map[string]struct {
		writes []write
		seen   state
		// uid is that of the second ConfigMap, which was "old" in the first state.
		uid, want string
	}{
		"an acknowledged write is there":         {[]write{{second, true}}, second, "old", ""},
		"an acknowledged write is lost":          {[]write{{second, true}}, first, "old", `is "1", want "2"`},
		"an unacknowledged write has happened":   {[]write{{second, false}}, second, "old", ""},
		"an unacknowledged write has not":        {[]write{{second, false}}, first, "old", ""},
		"an earlier write replaces a later one":  {[]write{{second, false}, {large, true}}, second, "old", `is "2", want "3"`},
		"a removed object remains":               {[]write{{small, true}}, second, "old", "should not exist"},
		"everything is gone without a deletion":  {nil, state{}, "", "is missing"},
		"an object was replaced":                 {[]write{{second, true}}, second, "new", "nobody deleted it"},
		"an object may have been removed before": {[]write{{small, false}, {large, true}}, large, "new", ""},
	} {
		l := newLedger(expected)
		l.record(first, true)
		must(t, l.check(observation{expected(first), facts{"ConfigMap 1": "old"}}))
		for _, w := range c.writes {
			l.record(w.state, w.acknowledged)
		}
		err := l.check(observation{expected(c.seen), facts{"ConfigMap 1": c.uid}})
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
