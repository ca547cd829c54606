package twin

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/radial-project/radial/test/promises/oracle"
)

const chart = "testdata/chart"

// values are those of the chart.
type values struct {
	image, size string
	// hooks says when the migration runs. step labels its pod, which never ends by itself if endless is set.
	hooks   string
	step    int
	endless bool
	// recreate selects the Deployment's strategy, and misspelt connects it to a Recipe that does not exist.
	recreate, misspelt bool
	// kind is that of the application. cronjob and growing are as in the step install.
	kind             string
	cronjob, growing bool
}

// flag returns Helm's flag for the values, with or without Radial.
func (v values) flag(radial bool) string {
	return fmt.Sprintf("--set=radial=%t,image=%s,size=%s,hooks=%s,step=%d,endless=%t,recreate=%t,misspelt=%t,kind=%s,cronjob=%t,growing=%t",
		radial, v.image, v.size, strings.ReplaceAll(v.hooks, ",", `\,`), v.step, v.endless, v.recreate, v.misspelt, v.kind, v.cronjob, v.growing)
}

// web names the application for kubectl.
func (v values) web() string { return strings.ToLower(v.kind) + "/web" }

func (v values) crashes() bool { return oracle.Version{Image: v.image}.Crashes() }

// verdict is what a tool has said about a step.
type verdict struct {
	succeeded bool
	message   string
}

func (r *run) install(step Step) {
	r.values = values{
		image: r.newImage("app"), size: cmp.Or(step.size(), "S"), hooks: "post-install,pre-upgrade", recreate: step.has("recreate"),
		kind: "Deployment", cronjob: step.has("cronjob"), growing: step.has("growing"),
	}
	if step.has("statefulset") {
		r.values.kind = "StatefulSet"
	}
	switch {
	case step.has("early"):
		r.values.hooks = "pre-install,pre-upgrade"
	case step.has("late"):
		r.values.hooks = "post-install,post-upgrade"
	}

	tools := map[string]func(*side, Step){"helm3": r.useHelm, "helm4": r.useHelm, "argocd": r.useArgoCD, "flux": r.useFlux}
	for _, s := range r.sides() {
		tools[step.argument()](s, step)
	}
	r.rotate(step)
	r.release(step)
	r.until("the database has a volume", func() bool { return r.look(r.radial).Volume != "" })
}

func (r *run) newImage(name string) string { return fmt.Sprintf("%s:%d", name, len(r.steps)) }

func (r *run) upgrade(step Step) {
	if r.killed != 0 { // Helm upgrades no pending release.
		return
	}

	switch {
	case step.has("image"):
		r.values.image = r.newImage("app")
	case step.has("crash"):
		r.values.image = r.newImage(oracle.CrashingImage)
	}
	r.values.size = cmp.Or(step.size(), r.values.size)
	if step != "upgrade" {
		r.values.misspelt = step.has("misspelt")
	}
	r.release(step)
}

// release deploys the current values on both sides, and compares the verdicts.
func (r *run) release(step Step) {
	r.values.step = len(r.steps)
	waits := !step.has("nowait")
	kills := step.has("killed") || step.has("killed-in-hook")

	if r.down["webhook"] {
		r.bypass(step)
	}

	before := r.look(r.radial)
	verdicts := map[*side]verdict{}
	for _, s := range r.sides() {
		excused := kills || (waits && r.mayFail(s, r.values))
		verdicts[s] = s.deploy(step, r.values)
		if !excused {
			r.mustSucceed(s, verdicts[s])
		}
	}

	// By the exception "No controller", Helm 3 does not wait for kubectl's change to a Deployment that it leaves as it is.
	unwritten := r.steps[0].has("helm3") && before.Template.Image == r.values.image && before.Misspelt == r.values.misspelt
	r.heldByHand = r.heldByHand && unwritten
	r.succeeded = waits && verdicts[r.radial].succeeded && !r.heldByHand
	r.noteRelease(kills)

	if r.values.growing && r.values.size == "M" && !r.day.ServerDown && !r.day.ControllerDown {
		r.until("the volume has grown", r.volumeHasGrown)
	}
}

// mustSucceed ends the history if a step has failed that has no reason to.
func (r *run) mustSucceed(s *side, v verdict) {
	switch {
	case v.succeeded:
	case s == r.twin:
		r.t.Fatalf("the step fails even without Radial: %s", v.message)
	default:
		r.t.Fatal(oracle.Violation{Promise: oracle.BadDays, Text: "the step fails only with Radial: " + v.message})
	}
}

// mayFail reports whether a release that waits has a reason to fail on a side. The test gives up on such a release early.
func (r *run) mayFail(s *side, v values) bool {
	after := r.look(s)
	crashes := v.crashes() && after.Replicas > 0
	if s == r.twin || crashes {
		return crashes
	}

	// All tools but Helm 3 wait for the Recipes themselves, and so does a hook that runs after them.
	awaitsRecipes := !r.steps[0].has("helm3") || r.steps[0].has("late")
	recipeWaits := r.day.Missing(v.size)
	if r.day.ControllerDown || (recipeWaits && awaitsRecipes) {
		return true
	}

	after.Template.Image = v.image
	after.Misspelt = v.misspelt
	recipeUnwritten := after // After a failed release, Helm 3 may leave a custom resource as it is.
	after.Requested = v.size
	return r.day.ExcuseAfter(after) != "" || (r.steps[0].has("helm3") && r.day.ExcuseAfter(recipeUnwritten) != "")
}
