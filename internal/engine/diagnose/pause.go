package diagnose

import (
	"github.com/radial-project/radial/api/arm"
)

// AddPause makes a pause the next step of an explanation. Any other advice may rest on a store that is out of date.
func AddPause(e *arm.Explanation, pause arm.Pause) {
	if pause.Paused {
		e.NextStep = pause.Message + ": " + arm.PauseNextStep
		e.Commands, e.Plans = []string{arm.PauseCommand}, nil
	}
}
