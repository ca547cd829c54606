package twin

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/promises/oracle"
)

// side is one of the two installations of the chart.
type side struct {
	namespace string
	// deploy releases the chart with the history's tool.
	deploy func(Step, values) verdict
}

// run is one history in progress.
type run struct {
	*Suite
	t            *testing.T
	turn         chan struct{}
	radial, twin *side
	day          oracle.Day

	// steps are those that have begun, so their count is the number of the current one.
	steps      History
	transcript strings.Builder
	// values are those of the last release, and succeeded is set if that is the current step and has waited successfully with Radial.
	values    values
	succeeded bool
	// goodImages have run on both sides, the oldest first.
	goodImages []string
	// heldByHand is set if kubectl has begun the hold of a healthy Deployment while the controller is down, until Helm writes it.
	heldByHand bool
	// labeled is set if the team has set the emergency label during the current outage.
	labeled bool
	helmState
}

func (s *Suite) newRun(t *testing.T, turn chan struct{}) *run {
	return &run{
		Suite: s, t: t, turn: turn,
		radial: &side{namespace: s.Cluster.Namespace(t, "radial")}, twin: &side{namespace: s.Cluster.Namespace(t, "twin")},
	}
}

// sides returns the twin first, whose result says what to expect with Radial.
func (r *run) sides() []*side { return []*side{r.twin, r.radial} }

// play runs a history until it ends or breaks a promise.
func (r *run) play(h History) {
	defer r.report()
	verbs := map[string]func(Step){
		"install": r.install, "upgrade": r.upgrade, "rollback": r.rollback, "undo": r.undo, "hotfix": r.hotfix, "restart": r.restart,
		"scale": r.scale, "rotate": r.rotate, "crash-pods": r.crashPods, "bypass": r.bypass, "stop": r.outage, "start": r.outage,
	}

	for _, step := range h {
		r.steps = append(r.steps, step)
		r.succeeded = false
		r.record("# Step %d at %s: %s", len(r.steps), time.Now().Format(time.TimeOnly), step)

		r.take(step, verbs[step.verb()])
	}

	r.record("# The history has ended.")
	time.Sleep(linger)
	r.rest()
}

// take runs a step and checks what follows. An outage needs no lane, because it waits for all other histories.
func (r *run) take(step Step, verb func(Step)) {
	if !step.isOutage() {
		r.busy <- struct{}{}
		defer func() { <-r.busy }()
	}

	verb(step)
	r.rest()
}

// outage waits until the other histories of the batch have reached the same step, and the suite has taken it.
func (r *run) outage(step Step) {
	r.turn <- struct{}{}
	<-r.turn

	r.day.ServerDown = r.down["server"]
	r.day.ControllerDown = r.down["controller"]
	r.heldByHand = r.heldByHand && r.day.ControllerDown
	if step.verb() == "start" {
		time.Sleep(linger)
		r.endBypass()
	}
}

// rest waits until the twin has settled and the oracle accepts the side with Radial.
func (r *run) rest() {
	if uninstalled := r.steps[0].has("uninstall") && r.look(r.twin).Template.Image == ""; uninstalled {
		r.until("the release with Radial is gone too", func() bool {
			left := r.look(r.radial)
			return len(left.Pods) == 0 && left.Database == "" && left.Requested == ""
		})
		r.day.Uninstalled()
		return
	}
	r.day.Wrote(r.look(r.radial))

	var radial oracle.Side
	r.eventually(func() error {
		twin := r.look(r.twin)
		if twin.Busy || !twin.RolledOut() {
			return fmt.Errorf("the twin does not settle: %+v", twin)
		}

		radial = r.look(r.radial)
		return asError(r.day.Check(radial, twin, r.succeeded))
	})
	r.day.Rest(radial)
	r.record("#   The template is %v, %d pods are ready, and the exception is %q.", radial.Template, radial.Ready(), r.day.Excuse())

	works := r.day.Excuse() == "" && !radial.Template.Crashes() && radial.Replicas > 0
	if works && !slices.Contains(r.goodImages, radial.Template.Image) {
		r.goodImages = append(r.goodImages, radial.Template.Image)
	}
}

func asError(found []oracle.Violation) (err error) {
	for _, v := range found {
		err = errors.Join(err, errors.New(v.String()))
	}
	return err
}

// eventually polls until there is no error. It pauses for longer than [wait.For], because many histories poll at once.
func (r *run) eventually(check func() error) {
	deadline := time.Now().Add(r.patience)
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		err := check()
		if err == nil || time.Now().After(deadline) {
			r.must(err)
			return
		}
		time.Sleep(pause)
	}
}

// until polls until something has happened.
func (r *run) until(what string, done func() bool) {
	r.eventually(func() error { return wait.Unless(done(), "timed out waiting until %s", what) })
}

func (r *run) must(err error) {
	if err != nil {
		r.t.Fatal(err)
	}
}

// record adds a line to the transcript.
func (r *run) record(format string, args ...any) { fmt.Fprintf(&r.transcript, format+"\n", args...) }

// report stores the transcript. After a failure, it also shows it, and stores the objects of the side with Radial.
func (r *run) report() {
	file := r.File(path.Base(r.t.Name()) + ".txt")
	if r.t.Failed() {
		r.t.Logf("the history, up to its failure:\n%s\n%s\nwith Radial: %+v\nThe objects are in %s.",
			r.steps, &r.transcript, r.look(r.radial), file)
		r.kubectl(r.radial, "get", "deployments,statefulsets,cronjobs,recipes,jobs", "--output=yaml", "--show-managed-fields")
		r.kubectl(r.radial, "get", "replicasets,pods,secrets,events", "--output=wide")
	}
	r.must(os.WriteFile(file, []byte(r.transcript.String()), 0o600))
}
