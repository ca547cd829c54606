package step

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
)

// notReady precedes the reason for which a run waits for an object, in a line of its log.
const notReady = "not ready: "

// OnlyWaits is the line with which a run says that it has nothing to do but to wait for readiness. It follows the reason for that wait.
const OnlyWaits = "waiting only for objects to become ready"

// UsesRollout is the line with which a run says that an unfinished rollout has changed its recipe.
const UsesRollout = "using the change of an unfinished rollout of the recipe"

// causes maps the words in the reason for a wait to what the run waits for. The first match counts. Kubernetes writes a part of each
// reason, so it has no code.
var causes = []struct{ words, progress string }{
	{"has a node and is starting", "waiting for its pod to start"},
	{"PersistentVolumeClaim", "waiting for the volume"},
	{"persistentvolumeclaim", "waiting for the volume"},
	{"volume node affinity", "waiting for a node that can use the volume"},
	{"it is not scheduled", "waiting for a node that can run its pod"},
	{"cannot pull its image", "waiting for its image, which cannot be pulled"},
	{"resizing the PVCs", "waiting for the volume to grow"},
	{" to grow to ", "waiting for the volume to grow"},
	{"has grown", "waiting for the volume to grow"},
	{"for the Job to complete", "waiting for its Job to complete"},
	{"of an earlier run is still running", "waiting for the Job of an earlier run"},
	{"give the load balancer an address", "waiting for the address of the load balancer"},
	{"waiting for its operator", "waiting for its operator"},
}

// Progress says in a few words what a line of an operation's log means to a person who waits for that operation. It returns "" for a
// line that only records a step or a warning.
func Progress(line string) string {
	_, reason, waits := strings.Cut(line, notReady)
	switch {
	case isWarning(line):
		return ""
	case waits:
		return progressOfWait(reason)
	case strings.HasPrefix(line, "fetching "):
		return "running its recipe"
	case strings.HasPrefix(line, "waiting for "), strings.HasPrefix(line, "stopping the pods "), line == "building the image":
		return line
	}
	return ""
}

// Line is a line of an operation's log. Event is the JSON with which a deployment or a stack reports one of its steps, or nil.
type Line struct {
	Text  string
	Event json.RawMessage
}

// CurrentWait returns the line of a log that says what its run is waiting for, or "". Steps with events run beside each other, so that is
// the latest wait of one that has not ended, or else the start of the latest such step. Any other wait ends with the next line.
func CurrentWait(log []Line) string {
	var running string
	reported, hasContinued := map[string]bool{}, false
	for _, line := range slices.Backward(log) {
		var e struct{ Deployment, Symbol, ID, Operation, State string }
		hasStep := json.Unmarshal(line.Event, &e) == nil && e.Operation != "Stack" // The phases of a stack never report their end.
		step := e.Deployment + "/" + cmp.Or(e.Symbol, e.ID)
		switch {
		case line.Text == OnlyWaits, isWarning(line.Text):
			continue
		case !hasStep && !hasContinued && Progress(line.Text) != "":
			return line.Text
		case !hasStep, reported[step]:
		case e.State == "Running" && Progress(line.Text) != "":
			return line.Text
		case e.State == "Running":
			running = cmp.Or(running, line.Text)
		}
		reported[step], hasContinued = true, true
	}
	return running
}

func isWarning(line string) bool {
	_, reason, _ := strings.Cut(line, notReady)
	return strings.HasPrefix(line, "warning: ") || strings.HasPrefix(reason, "warning: ")
}

func progressOfWait(reason string) string {
	for _, c := range causes {
		if strings.Contains(reason, c.words) {
			return c.progress
		}
	}
	if strings.HasPrefix(reason, "pod ") {
		return "waiting for " + reason
	}
	return reason
}
