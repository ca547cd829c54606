package worker

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestInventoryWritesOnlyTheDifference(t *testing.T) {
	out := func(name string, s core.OutputState) core.Output {
		return core.Output{ID: core.KubernetesID("local", "n", "", "Secret", name), State: s, Managed: true}
	}
	job := &Job{}
	job.Outputs = []core.Output{out("same", core.OutputCreated), out("made", core.OutputPlanned), out("gone", core.OutputCreated)}
	want := []core.Output{out("same", core.OutputCreated), out("made", core.OutputCreated), out("new", core.OutputCreated)}
	put, drop := NewInventory(job).difference(want, nil)
	if len(put) != 2 || put[0].ID.Name() != "made" || put[1].ID.Name() != "new" {
		t.Errorf("put = %v, want the changed and the new output", put)
	}
	if len(drop) != 1 || drop[0].Name() != "gone" {
		t.Errorf("drop = %v, want only the removed output", drop)
	}
	if _, drop := NewInventory(job).difference(want, func(o core.Output) bool { return o.Managed }); len(drop) > 0 {
		t.Errorf("retained outputs were dropped: %v", drop)
	}
}
