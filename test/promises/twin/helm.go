package twin

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// These match Helm's debug output. A wait for one resource is that for a hook.
var (
	helmWaits = regexp.MustCompile(`beginning wait for [2-9] resources with|waiting for resources" count=[2-9]`)
	helmError = regexp.MustCompile(`(?m)^Error: .*(\n.*)?`)
)

// helmState is what a history knows about its two releases.
type helmState struct {
	helmProgram string
	// good has the releases that have worked, and target is the one to which the current step rolls back.
	good   []goodRelease
	target goodRelease
	// killed is the number of the step whose Helm was killed, until the next rollback.
	killed int
	// edited is set once kubectl has taken over a field of the chart.
	edited bool
}

type goodRelease struct {
	values
	revisions map[*side]int
}

func (r *run) useHelm(s *side, install Step) {
	r.helmProgram = proctest.Program(r.t, "helm")
	if install.has("helm3") {
		r.helmProgram = clustertest.Helm3(r.t)
	}

	s.deploy = func(step Step, v values) verdict {
		if step.verb() == "rollback" {
			return r.helmRollback(s, step)
		}
		return r.helmUpgrade(s, step, v)
	}
}

func (r *run) rollback(step Step) {
	if r.helmProgram == "" {
		return
	}

	last := len(r.good) - 1
	if last > 0 && r.good[last].step == r.values.step {
		last--
	}
	r.target = r.good[last]
	r.values = r.target.values
	r.release(step)
}

// noteRelease remembers whether the current step's release is pending, or one to return to.
func (r *run) noteRelease(killed bool) {
	if r.killed != 0 {
		r.noteEnd(r.killed)
		r.killed = 0
	}
	if killed {
		r.killed = len(r.steps)
		return
	}

	flawed := r.values.crashes() || r.values.misspelt || r.day.Missing(r.values.size)
	if !r.succeeded || flawed {
		return
	}

	good := goodRelease{values: r.values, revisions: map[*side]int{}}
	for _, s := range r.sides() {
		secrets, err := r.Admin.CoreV1().Secrets(s.namespace).List(r.t.Context(), metav1.ListOptions{LabelSelector: "status=deployed"})
		r.must(err)
		for _, secret := range secrets.Items {
			good.revisions[s] = max(good.revisions[s], number(secret.Labels["version"]))
		}
	}
	r.good = append(r.good, good)
}

// noteEnd tells the oracle if the release of a step has ended while its migration is held. With a running controller, the two
// may happen at the same moment, and either order is right.
func (r *run) noteEnd(step int) {
	if r.day.ControllerDown && r.hookExists(r.radial, step) {
		r.day.Abandoned = append(r.day.Abandoned, step)
	}
}

func (r *run) hookExists(s *side, step int) bool {
	job, err := r.Admin.BatchV1().Jobs(s.namespace).Get(r.t.Context(), "migrate", metav1.GetOptions{})
	r.must(client.IgnoreNotFound(err))
	return number(job.Spec.Template.Labels["step"]) == step
}

// helmRollback needs no interruption: the chart has no hook for it, so its timeout begins after its writes.
func (r *run) helmRollback(s *side, step Step) verdict {
	timeout := r.patience
	if r.mayFail(s, r.target.values) {
		timeout = linger
	}
	return r.startHelm(s, step, timeout, "rollback", "app", fmt.Sprint(r.target.revisions[s])).end()
}

// helmUpgrade interrupts a release that may fail once it is waiting, which Helm records as it does a timeout. With a short
// timeout instead, the speed of the machine would decide whether the release gets past its hook.
func (r *run) helmUpgrade(s *side, step Step, v values) verdict {
	hookFirst := strings.Contains(v.hooks, "pre-upgrade")
	hookHeld := s == r.radial && r.day.ControllerDown
	mayFail := r.mayFail(s, v)
	v.endless = step.has("killed-in-hook") && hookFirst
	args := []string{"upgrade", "--install", "app", chart, v.flag(s == r.radial), "--history-max=0", "--disable-openapi-validation"}

	if v.endless {
		return r.killInHook(s, r.startHelm(s, step, r.patience, args...), hookHeld)
	}

	if hookHeld && hookFirst { // The team gives up, and releases without the migration.
		h := r.startHelm(s, step, r.patience, args...)
		h.await("its hook", func() bool { return r.hookExists(s, v.step) })
		h.signal(syscall.SIGTERM, 0)
		r.noteEnd(v.step)
	}

	// A last hook needs the new connection data, and whether it begins before a kill is a race.
	kills := step.has("killed") || step.has("killed-in-hook")
	lastHookWaits := s == r.radial && step.has("nowait") && r.day.Missing(v.size)
	if hookHeld || (!hookFirst && (kills || lastHookWaits)) {
		args = append(args, "--no-hooks")
	}

	h := r.startHelm(s, step, r.patience, args...)
	if step.has("nowait") || (!mayFail && !kills) {
		return h.end()
	}

	h.await("its wait", func() bool { return helmWaits.MatchString(h.output.String()) })
	if kills {
		return h.signal(syscall.SIGKILL, 0)
	}
	return h.signal(syscall.SIGTERM, linger)
}

// killInHook kills Helm during the migration, which must then run to its end.
func (r *run) killInHook(s *side, h *helmProcess, held bool) verdict {
	step := len(r.steps)
	if held {
		h.await("its hook", func() bool { return r.hookExists(s, step) })
		return h.signal(syscall.SIGKILL, 0)
	}

	selector := fmt.Sprint("step=", step)
	h.await("the start of its migration", func() bool { return len(r.pods(s, selector)) > 0 })
	result := h.signal(syscall.SIGKILL, 0)

	r.simulate(s, r.pods(s, selector), "succeed")
	r.until("the migration of a killed Helm has completed", func() bool {
		job, err := r.Admin.BatchV1().Jobs(s.namespace).Get(r.t.Context(), "migrate", metav1.GetOptions{})
		return err == nil && job.Status.Succeeded > 0
	})
	return result
}

// helmProcess is a running Helm.
type helmProcess struct {
	run     *run
	side    *side
	process *os.Process
	output  proctest.Buffer
	// done is closed when err has the result.
	done chan struct{}
	err  error
}

func (r *run) startHelm(s *side, step Step, timeout time.Duration, args ...string) *helmProcess {
	args = append(slices.Clone(args), "--namespace="+s.namespace, "--timeout="+timeout.String(), "--debug")
	if !step.has("nowait") {
		args = append(args, "--wait")
	}
	if r.edited && r.steps[0].has("helm4") {
		args = append(args, "--force-conflicts")
	}
	r.record("helm %s", strings.Join(args, " "))

	h := &helmProcess{run: r, side: s, done: make(chan struct{})}
	cmd := r.command(r.t.Context(), r.helmProgram, args...)
	cmd.Stderr = &h.output
	r.must(cmd.Start())

	h.process = cmd.Process
	go func() {
		h.err = cmd.Wait()
		close(h.done)
	}()
	return h
}

// await waits until Helm has come to a point, which even a release that may fail must reach.
func (h *helmProcess) await(point string, reached func() bool) {
	for ended := false; !reached(); {
		if ended {
			h.run.mustSucceed(h.side, verdict{message: "Helm has ended before " + point + ": " + h.end().message})
		}

		select {
		case <-h.done:
			ended = true
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// signal sends a signal unless Helm ends within a time, and returns its verdict.
func (h *helmProcess) signal(signal os.Signal, after time.Duration) verdict {
	select {
	case <-h.done:
	case <-time.After(after):
		h.run.record("#   Helm is %s.", signal)
		_ = h.process.Signal(signal) // It may have ended meanwhile.
	}
	return h.end()
}

func (h *helmProcess) end() verdict {
	<-h.done
	if h.err == nil {
		return verdict{succeeded: true}
	}

	message := fmt.Sprintf("%v %s", h.err, strings.Join(strings.Fields(helmError.FindString(h.output.String())), " "))
	h.run.record("#   %s", message)
	return verdict{message: message}
}
