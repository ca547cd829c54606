package rules

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store"
)

func TestGraphStopsAtItsBudgetAndWaitsOutsideTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		memory, properties, reading := budget.NewMemory(), make([]byte, 1<<20), false
		read := func(nodes int) (*budget.Budget, error) {
			workBudget := budget.Start(t.Context(), memory)
			workBudget.Assign("eve")
			_, err := BuildGraph(workBudget, func(gb *GraphBuilder) error {
				for reading = true; gb.Len() < nodes && gb.Err() == nil; {
					gb.AddNode(store.Node{ID: fmt.Sprint(gb.Len()), Properties: properties})
				}
				reading = false
				return gb.Err()
			})
			return workBudget, err
		}
		first, err := read(1000)
		if !core.IsCode(err, core.CodeTooLarge) {
			t.Errorf("a graph of a gigabyte: got %v, want a refusal", err)
		}
		second := make(chan error)
		go func() { _, err := read(100); second <- err }()
		if synctest.Wait(); reading {
			t.Error("the second large graph waits while it reads the store")
		}
		if first.End(); <-second != nil {
			t.Error("the second large graph failed after the first had ended")
		}
	})
}
