package rollout

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/provisioning/refresh"
	"github.com/radial-project/radial/internal/core"
)

func cache(name string) core.ID {
	return core.MustParseID("/planes/radius/local/resourceGroups/shop/providers/Applications.Datastores/redisCaches/" + name)
}

// caches returns one resource for each letter of names.
func caches(names string) (ids []core.ID) {
	for _, name := range names {
		ids = append(ids, cache(string(name)))
	}
	return ids
}

func inState(state string) *registration.LoadedRollout {
	return &registration.LoadedRollout{Rollout: &registration.Rollout{Rollout: arm.Rollout{State: state}}}
}

func TestEachActionIsAllowedOnlyInItsStates(t *testing.T) {
	actions := []func(*registration.LoadedRollout) error{
		requireFinished, pause, func(r *registration.LoadedRollout) error { _, err := resume(r, false); return err }, undo,
	}
	const conflict, notFound = string(core.CodeConflict), string(core.CodeNotFound)
	// Each row has the state or the error code after starting another rollout, pausing, resuming and undoing.
	for state, want := range map[string][]string{
		"":                    {"", notFound, notFound, notFound},
		arm.RolloutRunning:    {conflict, arm.RolloutPaused, arm.RolloutRunning, arm.RolloutUndoing},
		arm.RolloutPaused:     {conflict, arm.RolloutPaused, arm.RolloutRunning, arm.RolloutUndoing},
		arm.RolloutStopped:    {conflict, arm.RolloutStopped, arm.RolloutRunning, arm.RolloutUndoing},
		arm.RolloutSucceeded:  {arm.RolloutSucceeded, conflict, conflict, conflict},
		arm.RolloutUndoing:    {arm.RolloutUndoing, conflict, conflict, conflict},
		arm.RolloutUndone:     {arm.RolloutUndone, conflict, conflict, conflict},
		arm.RolloutUndoFailed: {arm.RolloutUndoFailed, conflict, conflict, conflict},
		arm.RolloutSuperseded: {arm.RolloutSuperseded, conflict, conflict, conflict},
	} {
		var got []string
		for _, action := range actions {
			r := inState(state)
			if err := action(r); err != nil {
				got = append(got, string(core.CodeOf(err)))
			} else {
				got = append(got, r.State)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("in the state %q the actions give %q, want %q", state, got, want)
		}
	}
}

func TestSupersededRolloutDoesNotBlockTheNextOne(t *testing.T) {
	r := inState(arm.RolloutPaused)
	r.Superseded = true
	if err := requireFinished(r); err != nil {
		t.Errorf("requireFinished: %v, want no error", err)
	}
}

func TestResumeRetriesOrSkipsTheFailedResources(t *testing.T) {
	for name, c := range map[string]struct {
		skipFailed     bool
		retry, current string
		skipped        int
	}{
		"retry": {retry: "ac", current: "abc"},
		"skip":  {skipFailed: true, current: "b", skipped: 2},
	} {
		t.Run(name, func(t *testing.T) {
			r := inState(arm.RolloutStopped)
			r.Current = caches("abc")
			r.Failures = []arm.RolloutFailure{{ID: cache("a").String()}, {ID: "the catalog"}, {ID: cache("c").String()}}
			retry, err := resume(r, c.skipFailed)
			if err != nil || !cmp.Equal(retry, caches(c.retry)) {
				t.Errorf("resume = %v, %v; want to retry %q", retry, err, c.retry)
			}
			want := registration.Rollout{Rollout: arm.Rollout{State: arm.RolloutRunning, Skipped: c.skipped}, Current: caches(c.current)}
			if diff := cmp.Diff(want, *r.Rollout); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestStagesHaveADefaultAndLimits(t *testing.T) {
	for name, c := range map[string]struct{ stages, want []int }{
		"default":         {nil, []int{1, 5, 25}},
		"largest stage":   {[]int{1, maxStageSize}, []int{1, maxStageSize}},
		"empty stage":     {[]int{1, 0}, nil},
		"too large stage": {[]int{maxStageSize + 1}, nil},
		"too many stages": {slices.Repeat([]int{1}, maxStages+1), nil},
	} {
		got, err := stagesOf(arm.RolloutStart{Stages: c.stages})
		if !slices.Equal(got, c.want) || core.IsCode(err, core.CodeInvalidContent) != (c.want == nil) {
			t.Errorf("%s: stagesOf = %v, %v; want %v", name, got, err, c.want)
		}
	}
}

func TestStageEndsWhenAllResourcesAreDoneOrOneFails(t *testing.T) {
	const (
		pending, updated = refresh.ProgressPending, refresh.ProgressUpdated
		failed, skipped  = refresh.ProgressFailed, refresh.ProgressSkipped
	)
	type states = []refresh.ProgressState
	for name, c := range map[string]struct {
		progress states
		ended    bool
		want     arm.Rollout
	}{
		"all updated":   {states{updated, updated}, true, arm.Rollout{State: arm.RolloutRunning, Updated: 3, Skipped: 1}},
		"one skipped":   {states{skipped, updated}, true, arm.Rollout{State: arm.RolloutRunning, Updated: 2, Skipped: 2}},
		"one is behind": {states{pending, updated}, false, arm.Rollout{State: arm.RolloutRunning, Updated: 1, Skipped: 1}},
		"a failure does not wait": {states{pending, failed}, true, arm.Rollout{
			State: arm.RolloutStopped, Updated: 1, Skipped: 1, Failures: []arm.RolloutFailure{{ID: cache("b").String(), Message: "broken"}},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := &registration.Rollout{Rollout: arm.Rollout{State: arm.RolloutRunning, Updated: 1, Skipped: 1}, Current: caches("ab")}
			var stage stageResult
			for i, state := range c.progress {
				messages := map[refresh.ProgressState]string{failed: "broken"}
				stage.add(r.Current[i], refresh.Progress{State: state, Message: messages[state]})
			}
			if ended := endStage(r, stage); ended != c.ended {
				t.Errorf("endStage = %t, want %t", ended, c.ended)
			}
			if diff := cmp.Diff(c.want, r.Rollout); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestUndoIsUndoneOnlyWhenNoResourceIsPendingOrHasFailed(t *testing.T) {
	type states = []refresh.ProgressState
	for name, c := range map[string]struct {
		progress states
		want     string
	}{
		"all are back":                     {states{refresh.ProgressUpdated, refresh.ProgressSkipped}, arm.RolloutUndone},
		"one has failed":                   {states{refresh.ProgressUpdated, refresh.ProgressFailed}, arm.RolloutUndoFailed},
		"a failure does not stop the rest": {states{refresh.ProgressPending, refresh.ProgressFailed}, arm.RolloutUndoing},
	} {
		r := inState(arm.RolloutUndoing)
		var result stageResult
		for i, id := range caches("ab") {
			result.add(id, refresh.Progress{State: c.progress[i]})
		}

		ended := endUndo(r.Rollout, result)
		if r.State != c.want || ended == (c.want == arm.RolloutUndoing) || (len(r.Failures) > 0) != (c.want == arm.RolloutUndoFailed) {
			t.Errorf("%s: got %s with the failures %v, and ended is %t; want %s", name, r.State, r.Failures, ended, c.want)
		}
	}
}

func TestStagesReachEveryUserOnceAndInOrder(t *testing.T) {
	for name, c := range map[string]struct {
		stages []int
		pause  bool
		users  string
		// want has the resources of each stage, or "" for a pause.
		want []string
	}{
		"no users":              {stages: []int{1}},
		"the last size repeats": {stages: []int{1, 2}, users: "abcdef", want: []string{"a", "bc", "de", "f"}},
		"fewer users than size": {stages: []int{5}, users: "ab", want: []string{"ab"}},
		"pauses only between":   {stages: []int{1, 2}, pause: true, users: "abc", want: []string{"a", "", "bc"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := &registration.Rollout{Rollout: arm.Rollout{State: arm.RolloutRunning}, Stages: c.stages, Pause: c.pause}
			var got []string
			for len(got) <= len(c.want) && nextStage(r, caches(c.users)) {
				names := ""
				for _, id := range r.Current {
					names += id.Name()
				}
				if got = append(got, names); (r.State == arm.RolloutPaused) != (names == "") || r.Total != len(c.users) {
					t.Errorf("the stage %q has the state %s and a total of %d", names, r.State, r.Total)
				}
				r.State = arm.RolloutRunning
				endStage(r, stageResult{updated: len(r.Current)})
			}
			if diff := cmp.Diff(c.want, got, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestAStageNamesOnlyTheSkippedResourcesThatNeedAPerson(t *testing.T) {
	r := &registration.Rollout{Current: caches("abc")}
	var stage stageResult
	stage.add(cache("a"), refresh.Progress{State: refresh.ProgressUpdated})
	stage.add(cache("b"), refresh.Progress{State: refresh.ProgressSkipped})
	stage.add(cache("c"), refresh.Progress{State: refresh.ProgressSkipped, Message: "undelete it"})

	if !endStage(r, stage) || r.State == arm.RolloutStopped || r.Skipped != 2 {
		t.Errorf("got %+v, want a finished stage with two skipped resources", r)
	}
	if want := []arm.RolloutFailure{{ID: cache("c").String(), Message: "undelete it"}}; !slices.Equal(r.Skips, want) {
		t.Errorf("got the skips %v, want %v", r.Skips, want)
	}
}
