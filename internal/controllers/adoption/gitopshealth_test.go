//go:build integration && slow

package adoption

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/testenv/gitopstest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// group runs subtests in parallel, each with a system of its own, and returns when all have finished.
func group(t *testing.T, name string, tests map[string]func(*testing.T, *system)) {
	t.Run(name, func(t *testing.T) {
		for name, test := range tests {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t, start(t))
			})
		}
	})
}

func TestArgoCD(t *testing.T) {
	if !gitopstest.Isolated(t, gitopstest.ArgoCDTool) {
		return
	}
	argo := gitopstest.StartArgoCD(t, cluster(t).Cluster)
	app := func(t *testing.T, s *system, serverSide bool) argoApplication {
		return argoApplication{argo.Application(t, s.ns, serverSide), s}
	}
	const hook, wave = "argocd.argoproj.io/hook: PreSync", `argocd.argoproj.io/sync-wave: "-1"`
	group(t, "as installed", map[string]func(*testing.T, *system){
		"waits for holds":         func(t *testing.T, s *system) { s.checkHealth(t, app(t, s, false), "CronJob", "Recipe") },
		"a failed hook stops it":  func(t *testing.T, s *system) { s.checkMigration(t, app(t, s, false), hook, "fail") },
		"a wave waits for a Job":  func(t *testing.T, s *system) { s.checkMigration(t, app(t, s, false), wave, "succeed") },
		"manages all client-side": func(t *testing.T, s *system) { s.checkLifecycle(t, app(t, s, false), false) },
	})
	argo.AddHealthChecks(t)
	group(t, "with health checks", map[string]func(*testing.T, *system){
		"waits for holds":         func(t *testing.T, s *system) { s.checkHealth(t, app(t, s, true)) },
		"a hook precedes a sync":  func(t *testing.T, s *system) { s.checkMigration(t, app(t, s, true), hook, "succeed") },
		"a failed wave stops it":  func(t *testing.T, s *system) { s.checkMigration(t, app(t, s, true), wave, "fail") },
		"manages all server-side": func(t *testing.T, s *system) { s.checkLifecycle(t, app(t, s, true), true) },
		"an outage with a hook":   func(t *testing.T, s *system) { s.checkOutage(t, app(t, s, true), hook) },
		"an outage with a wave":   func(t *testing.T, s *system) { s.checkOutage(t, app(t, s, true), wave) },
	})
}

func TestFlux(t *testing.T) {
	if !gitopstest.Isolated(t, gitopstest.FluxTool) {
		return
	}
	flux := gitopstest.StartFlux(t, cluster(t).Cluster)
	kustomization := func(t *testing.T, s *system) *fluxRelease {
		return &fluxRelease{Release: flux.Kustomization(t, s.ns), system: s}
	}
	group(t, "Kustomization", map[string]func(*testing.T, *system){
		"waits for holds": func(t *testing.T, s *system) { s.checkHealth(t, kustomization(t, s), "CronJob") },
		"waits with health checks": func(t *testing.T, s *system) {
			tool := kustomization(t, s)
			tool.AddHealthChecks(t)
			s.checkHealth(t, tool)
		},
		"manages every kind":      func(t *testing.T, s *system) { s.checkLifecycle(t, kustomization(t, s), true) },
		"takes over from kubectl": func(t *testing.T, s *system) { s.checkTakeover(t, kustomization(t, s)) },
	})
	group(t, "HelmRelease", map[string]func(*testing.T, *system){
		"manages every kind": func(t *testing.T, s *system) {
			s.checkLifecycle(t, &fluxRelease{Release: flux.HelmRelease(t, s.ns), system: s}, true)
		},
		"waits for holds": func(t *testing.T, s *system) {
			release := flux.HelmRelease(t, s.ns)
			release.AddHealthChecks(t)
			ready := release.Sync(t, commit{image: "app:1", recipe: "db"}.manifests(), true)
			if ready.Status != metav1.ConditionFalse {
				t.Fatalf("got %+v without the Recipe, want a failed install", ready)
			}
			if strings.Contains(ready.Message, "would exceed context deadline") {
				t.Skip("Flux reached its timeout in the middle of a read, so it did not name what it waited for")
			}
			if got := kindsIn(ready.Message); !slices.Equal(got, []string{"CronJob", "DaemonSet", "Deployment", "Job", "StatefulSet"}) {
				t.Errorf("Flux waited for %v: %s", got, ready.Message)
			}
		},
		"rolls out once": func(t *testing.T, s *system) {
			release, started := flux.HelmRelease(t, s.ns), s.watchPods(t)
			for version := 1; version <= 2; version++ {
				ready := release.Sync(t, []string{deploymentKind.manifest("", podOfVersion(version)), existingRecipe(version, "")}, true)
				pods := started()
				if ready.Status != metav1.ConditionTrue || len(pods) != version || pods[version-1].host != fmt.Sprint("db", version) {
					t.Fatalf("after release %d, Flux reports %+v and the pods are %v; want one more, with the new data", version, ready, pods)
				}
			}
		},
		"waits for a hook": func(t *testing.T, s *system) {
			ready := flux.HelmRelease(t, s.ns).Sync(t, []string{cronJobKind.manifest("", plainPod), helmHook("post-install")}, true)
			if ready.Status != metav1.ConditionFalse || !strings.Contains(ready.Message, "post-install") {
				t.Errorf("got %+v without the Recipe, want the failure of the hook", ready)
			}
		},
	})
}

// checkHealth checks that a tool waits for exactly the objects that are not done. It cannot judge the kinds in blind,
// and with any of them it does not notice that a running workload has lost its Recipe.
func (s *system) checkHealth(t *testing.T, tool healthJudge, blind ...string) {
	want := func(when string, kinds ...string) {
		t.Helper()
		kinds = slices.DeleteFunc(kinds, func(kind string) bool { return slices.Contains(blind, kind) })
		wait.For(t, fmt.Sprintf("%s, the tool waits for %v", when, kinds), func() error {
			got := tool.unfinished(t)
			return wait.Unless(slices.Equal(got, kinds), "it waits for %v", got)
		})
	}
	sync := func(c commit, reason string, recipes ...string) {
		t.Helper()
		tool.sync(t, c.manifests(recipes...))
		for _, k := range []*workloadKind{deploymentKind, statefulSetKind, daemonSetKind, cronJobKind} {
			s.awaitWorkload(t, k.parse(t, s.ns, "", plainPod), reason)
		}
		wait.Until(t, "the pods are ready", func() bool {
			return !slices.ContainsFunc(s.pods(t), func(p corev1.Pod) bool { return p.Status.Phase == corev1.PodPending })
		})
	}
	first := commit{image: "app:1", recipe: "db"}
	sync(first, radapp.ReasonRecipeNotFound)
	want("without the Recipe", "CronJob", "DaemonSet", "Deployment", "Job", "StatefulSet")
	sync(first, radapp.ReasonReady, "db")
	s.awaitRunningJob(t)
	want("while the Job runs", "Job")
	s.endJob(t, "succeed")
	want("after the Job")
	sync(commit{image: "app:2", recipe: brokenRecipe}, radapp.ReasonRecipeNotReady, "db", brokenRecipe)
	want("with a failed Recipe", "CronJob", "DaemonSet", "Deployment", "Recipe", "StatefulSet")
	second := commit{image: "app:2", recipe: "db"}
	sync(second, radapp.ReasonReady, "db")
	want("after the correction")
	if len(blind) == 0 {
		sync(second, radapp.ReasonRecipeNotFound)
		want("after the Recipe was pruned", "CronJob", "DaemonSet", "Deployment", "StatefulSet")
	}
}

// checkMigration checks that a Job with the given annotation decides whether Argo CD applies the rest.
func (s *system) checkMigration(t *testing.T, app argoApplication, annotation, fate string) {
	job := strings.Replace(jobKind.manifest("backoffLimit: 0,", plainPod), "annotations: {", "annotations: {"+annotation+", ", 1)
	app.StartSync(t, []string{job, "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: after}\n"})
	applied := func() bool {
		return !apierrors.IsNotFound(s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: "after"}, &corev1.ConfigMap{}))
	}
	s.awaitWorkload(t, jobKind.parse(t, s.ns, "", plainPod), radapp.ReasonRecipeNotFound)
	s.create(t, s.recipe("db"))
	s.awaitRunningJob(t)
	if app.Refresh(t); app.Refresh(t).OperationState.Phase != "Running" || applied() {
		t.Fatal("the sync went on while the Job was running")
	}
	s.endJob(t, fate)
	if phase, message := app.AwaitSync(t); (phase == "Succeeded") != (fate == "succeed") || applied() != (fate == "succeed") {
		t.Errorf("the Job was told to %s, and the sync has %s (%s); the rest is applied: %t", fate, phase, message, applied())
	}
}

// checkOutage checks that a Recipe with the given annotation stops no new image while the server is down, and that a sync which
// changes the Recipe waits for the server and then resumes.
func (s *system) checkOutage(t *testing.T, app argoApplication, annotation string) {
	release := func(image, host int) []string {
		recipe := strings.Replace(existingRecipe(host, ""), "{name: db}", "{name: db, annotations: {"+annotation+"}}", 1)
		return []string{recipe, deploymentKind.manifest("", podOfVersion(image))}
	}
	started := s.watchPods(t)
	wantHosts := func(want ...string) {
		t.Helper()
		wait.For(t, fmt.Sprint("pods have started with the hosts ", want), func() error {
			pods := started()
			return wait.Unless(slices.EqualFunc(pods, want, func(p startedPod, host string) bool { return p.host == host }), "got %v", pods)
		})
	}

	app.sync(t, release(1, 1))
	wantHosts("db1")

	s.server.Stop()
	app.sync(t, release(2, 1))
	wantHosts("db1", "db1")

	app.StartSync(t, release(3, 2))
	await(t, s.user, &radapp.RecipeList{}, kube.ObjectKey{Namespace: s.ns, Name: "db"}, "a waiting change", func(r *radapp.Recipe) bool {
		return recipeReason(r) == radapp.ReasonServerUnavailable
	})
	app.Refresh(t)
	if state := app.Refresh(t).OperationState; state.Phase != "Running" {
		t.Fatalf("without the server, the sync has %s: %s", state.Phase, state.Message)
	}

	s.server.Start()
	if phase, message := app.AwaitSync(t); phase != "Succeeded" {
		t.Fatalf("with the server back, the sync has %s: %s", phase, message)
	}
	wait.For(t, "the last image starts on its own database", func() error {
		pods := started()
		i := slices.IndexFunc(pods, func(p startedPod) bool { return p.image == "app:3" })
		return wait.Unless(i >= 0 && pods[i].host == "db2", "got %v", pods)
	})
}

func (s *system) awaitRunningJob(t *testing.T) {
	await(t, s.user, jobKind.newList(), kube.ObjectKey{Namespace: s.ns, Name: "job"}, "a running pod", func(j *batchv1.Job) bool {
		return j.Status.Ready != nil && *j.Status.Ready > 0
	})
}

func (s *system) endJob(t *testing.T, fate string) {
	for _, pod := range s.pods(t, kube.HasLabels{batchv1.JobNameLabel}) {
		s.merge(t, &pod, `{"metadata":{"annotations":{"fakenode/fate":"`+fate+`"}}}`)
	}
}

// helmHook returns a connected Job that succeeds as soon as it is released.
func helmHook(events string) string {
	return strings.NewReplacer("annotations: {", `annotations: {helm.sh/hook: "`+events+`", `,
		"template: {", "template: {metadata: {annotations: {fakenode/fate: succeed}}, ").Replace(jobKind.manifest("", plainPod))
}

func TestGitOpsHelmWaitsForHoldsAndForBrokenUpgrades(t *testing.T) {
	t.Parallel()
	tests := map[string]func(*testing.T, *system){}
	for name, waiter := range helmWaiters {
		for _, k := range kinds {
			tests[name+" "+k.Kind] = func(t *testing.T, s *system) { s.checkHelmWaits(t, waiter(t, s), k) }
		}
	}
	group(t, "each", tests)
}

// wantTimeout installs or upgrades a release that never becomes ready.
func (h helmRelease) wantTimeout(t *testing.T, when string, manifests ...string) {
	t.Helper()
	out, err := h.try(t, append(h.upgrade(t, manifests), "--timeout=3s")...)
	if err == nil || !regexp.MustCompile("deadline|timed out|not ready").MatchString(out) {
		t.Fatalf("%s, got %v, want the wait to fail:\n%s", when, err, out)
	}
}

func (s *system) checkHelmWaits(t *testing.T, helm helmRelease, k *workloadKind) {
	manifest := k.manifest("", plainPod)
	if k == cronJobKind { // Helm cannot wait for its hold, so docs/guides/gitops.md advises a hook.
		helm.wantTimeout(t, "without the Recipe", manifest, helmHook("post-install"))
	} else {
		helm.wantTimeout(t, "without the Recipe", manifest)
	}
	if k.row != workload.Deployment && k.row != workload.StatefulSet { // Helm 3 tolerates one failing pod of a DaemonSet.
		return
	}
	s.create(t, s.recipe("db"))
	s.awaitWorkload(t, k.parse(t, s.ns, "", plainPod), radapp.ReasonReady)
	helm.sync(t, []string{manifest})
	helm.wantTimeout(t, "with pods that crash", strings.Replace(manifest, "{labels:", "{annotations: {fakenode/fate: crash}, labels:", 1))
}
