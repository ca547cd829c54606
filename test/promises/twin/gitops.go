package twin

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// fluxTimeout is that of a release that may fail. Flux cannot be interrupted, and looks at the workloads every five seconds.
const fluxTimeout = 20 * time.Second

// remediations has the settings of a HelmRelease for a failure. None retries by itself, which could hide that failure.
var remediations = map[string]string{
	"rollback":  "install: {remediation: {remediateLastFailure: true}}, upgrade: {remediation: {remediateLastFailure: true}}",
	"uninstall": "upgrade: {remediation: {strategy: uninstall, remediateLastFailure: true}}",
	"retry":     "upgrade: {strategy: {name: RetryOnFailure, retryInterval: 1h}}",
}

// render returns the chart's manifests, with its hooks.
func (r *run) render(s *side, v values) []string {
	out, err := r.command(wait.Context(r.t), proctest.Program(r.t, "helm"), "template", "app", chart, v.flag(s == r.radial)).Output()
	r.must(err)
	return []string{string(out)}
}

// useArgoCD makes each release a commit, which Argo CD syncs by itself. It syncs none that changes only a hook.
func (r *run) useArgoCD(s *side, _ Step) {
	if r.ArgoCD == nil {
		r.t.Fatal("a history with Argo CD belongs in testdata/argocd")
	}
	app := r.ArgoCD.Application(r.t, s.namespace, false)
	app.Automate(r.t)

	s.deploy = func(_ Step, v values) (result verdict) {
		mayFail := r.mayFail(s, v)
		revision := app.Commit(r.t, r.render(s, v))

		r.eventually(func() error {
			state := app.Refresh(r.t).OperationState
			if state.SyncResult.Revision != revision {
				return fmt.Errorf("the commit is not taken in %s; the earlier sync is %s: %s", s.namespace, state.Phase, state.Message)
			}

			result = verdict{succeeded: state.Phase == "Succeeded", message: state.Phase + ": " + state.Message}
			seen := r.look(s)
			written := seen.Template.Image == v.image && (s == r.twin || seen.Requested == v.size)
			return wait.Unless(state.Phase != "Running" || (mayFail && written), "the sync in %s is %s", s.namespace, result.message)
		})
		r.record("# Argo CD in %s: %s", s.namespace, result.message)
		return result
	}
}

// useFlux makes each release a new version of a HelmRelease's chart.
func (r *run) useFlux(s *side, install Step) {
	if r.Flux == nil {
		r.t.Fatal("a history with Flux belongs in testdata/flux")
	}
	release := r.Flux.HelmRelease(r.t, s.namespace)
	release.Configure(r.t, remediations[install.words()[2]])
	if s == r.radial {
		release.AddHealthChecks(r.t)
	}

	s.deploy = func(step Step, v values) verdict {
		if step.has("renamed") {
			release.Configure(r.t, fmt.Sprint("releaseName: app-", v.step))
			r.day.Uninstalled()
		}

		timeout := r.patience
		if r.mayFail(s, v) {
			timeout = fluxTimeout
		}
		release.Configure(r.t, fmt.Sprint("timeout: ", timeout))

		ready := release.Sync(r.t, r.render(s, v), true)
		r.record("# Flux in %s: %s: %s", s.namespace, ready.Reason, ready.Message)
		if ready.Status != metav1.ConditionTrue && !install.has("retry") {
			release.AwaitStalled(r.t)
		}
		if s == r.twin && ready.Status != metav1.ConditionTrue && install.has("uninstall") {
			r.day.Uninstalled() // Flux may have installed it again since.
		}
		return verdict{succeeded: ready.Status == metav1.ConditionTrue, message: ready.Message}
	}
}
