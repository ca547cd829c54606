package rollout

import (
	"fmt"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/provisioning/refresh"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

func TestStageReadsOnlyWhatChangedUntilItEnds(t *testing.T) {
	group := core.GroupID("shop")
	var caches []core.ID
	stored := map[string]refresh.Progress{}
	for i := range 3 {
		caches = append(caches, group.Resource("Applications.Datastores/redisCaches", fmt.Sprint(i)))
		stored[fmt.Sprint(i)] = refresh.Progress{State: refresh.ProgressPending, Running: true}
	}
	changeOf := func(id core.ID) changefeed.Batch { return changefeed.Batch{Changes: []store.Change{{ID: id}}} }
	known := newKnownProgress()
	step := func(batch changefeed.Batch, wantReads string) stageResult {
		t.Helper()
		known.forget(batch)
		reads := ""
		stage, err := known.sumUp(caches, func(id core.ID) (refresh.Progress, error) {
			reads += id.Name()
			return stored[id.Name()], nil
		})
		if err != nil || reads != wantReads {
			t.Fatalf("the stage read %q (%v), want %q", reads, err, wantReads)
		}
		return stage
	}

	step(changefeed.Batch{}, "012")
	stored["0"] = refresh.Progress{State: refresh.ProgressUpdated}
	step(changeOf(caches[0]), "0")
	step(changefeed.Batch{Reset: true}, "012")
	step(changeOf(group.Resource("Applications.Core/environments", "prod")), "012")

	// An approval changes another resource than the one that waits for it.
	stored["1"] = refresh.Progress{State: refresh.ProgressPending, Unapproved: true}
	step(changeOf(caches[1]), "1")
	stored["1"] = refresh.Progress{State: refresh.ProgressUpdated}
	step(changefeed.Batch{}, "1")

	// The change feed has not delivered this failure yet.
	stored["0"] = refresh.Progress{State: refresh.ProgressFailed}
	stored["2"] = refresh.Progress{State: refresh.ProgressUpdated}
	if stage := step(changeOf(caches[2]), "2012"); len(stage.failures) != 1 || stage.updated != 2 || len(known.byKey) != 0 {
		t.Errorf("the stage ended with %+v and %d known resources, want one failure, two updates and none", stage, len(known.byKey))
	}
}

func TestResourceThatAsksForARecheckIsReadWithoutAChange(t *testing.T) {
	known, reads := newKnownProgress(), 0
	for range 2 {
		_, err := known.sumUp(caches("a"), func(core.ID) (refresh.Progress, error) {
			reads++
			return refresh.Progress{State: refresh.ProgressPending, Running: true, Recheck: true}, nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if reads != 2 || !known.recheck {
		t.Errorf("the resource was read %d times, and recheck is %t; want twice and true", reads, known.recheck)
	}
}
