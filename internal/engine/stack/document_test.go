package stack

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestJournalChangesApplyInOrder(t *testing.T) {
	// An entry is written as its name followed by a version.
	entries := func(texts ...string) (list []core.Output) {
		for _, text := range texts {
			list = append(list, core.Output{ID: core.GroupID(text[:1]), LocalID: text})
		}
		return list
	}
	journal := entries("a1", "b1", "c1")
	got := ""
	for _, o := range ApplyChanges(journal,
		JournalChange{Put: entries("b2", "d1")},
		JournalChange{Drop: []core.ID{core.GroupID("a"), core.GroupID("d"), core.GroupID("x")}, Put: entries("a2")},
	) {
		got += o.LocalID
	}
	if got != "b2c1a2" || journal[0].ID.IsZero() || journal[1].LocalID != "b1" {
		t.Errorf("got %s from %v, want b2c1a2 and an unchanged input", got, journal)
	}
}
