package main

import (
	"fmt"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/testenv/realbicep"
)

// tally counts the comparisons of a suite.
type tally struct {
	suite         string
	show          int
	agreed, total int
	// notes counts everything that qualifies the share, such as the inputs that were left out, by description.
	notes map[string]int
}

// record counts a comparison, and prints its difference if there is one.
func (t *tally) record(name, difference string) {
	t.total++
	if difference == "" {
		t.agreed++
	} else if t.total-t.agreed <= t.show {
		fmt.Printf("%s: %s %s\n", t.suite, name, difference)
	}
}

// recordOlder compares a template with that of an older release of Bicep.
func (t *tally) recordOlder(name string, got outcome, want []byte) {
	if got.failure != "" {
		t.record(name, got.failure)
		return
	}
	difference, changes := realbicep.DifferenceFromOlder(got.output, want)
	if t.record(name, difference); difference != "" {
		return
	}
	if len(changes) == 0 {
		t.notes["equal as they are"]++
	}
	for _, change := range changes {
		t.notes["equal but for a later change in Bicep: "+change]++
	}
}

func (t *tally) share() float64 { return 100 * float64(t.agreed) / float64(t.total) }

func (t *tally) String() string {
	text := fmt.Sprintf("%-20s %5d of %5d  %5.1f %%\n", t.suite, t.agreed, t.total, t.share())
	for _, note := range slices.Sorted(maps.Keys(t.notes)) {
		text += fmt.Sprintf("%26d %s\n", t.notes[note], note)
	}
	return text
}
