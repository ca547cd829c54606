//go:build integration && slow

package adoption

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/doctest"
)

func TestGitOpsHookRunsWithItsReleaseOrNever(t *testing.T) {
	t.Parallel()
	tests := map[string]func(*testing.T, *system){}
	for _, name := range []string{"Helm 3", "Helm 4"} {
		tests[name] = func(t *testing.T, s *system) { s.checkHooks(t, helmWaiters[name](t, s)) }
	}
	group(t, "with", tests)
}

func (s *system) checkHooks(t *testing.T, helm helmRelease) {
	started := s.watchPods(t)
	wantFailedHook := func(reason, text string, runs int) {
		t.Helper()
		job := await(t, s.user, jobKind.newList(), kube.ObjectKey{Namespace: s.ns, Name: "job"}, "a failure", jobFinished)
		c := job.Status.Conditions[len(job.Status.Conditions)-1]
		if c.Type != batchv1.JobFailed || c.Reason != reason || !strings.Contains(c.Message, text) || len(started()) != runs {
			t.Fatalf("got %+v and the pods %v, want %s with %q and %d pods", c, started(), reason, text, runs)
		}
	}
	hook := helmHookWithReleaseLabel("pre-install,pre-upgrade,post-delete")

	helm.wantFailure(t, helm.upgrade(t, []string{hook, existingRecipe(1, "")})...)
	wantFailedHook(radapp.ReasonHookCannotConnect, "creates Recipe db only after this hook; release the Recipe's change on its own", 0)

	helm.run(t, append(helm.upgrade(t, []string{hook, existingRecipe(1, "")}), "--no-hooks")...)
	hook = helmHook("pre-upgrade,post-delete")
	helm.sync(t, []string{hook, existingRecipe(1, ", secretName: db")})

	helm.wantFailure(t, helm.upgrade(t, []string{hook, existingRecipe(2, "")})...)
	wantFailedHook(radapp.ReasonHookCannotConnect, "at another database", 1)

	s.stop()
	helm.wantTimeout(t, "without the controller", hook, existingRecipe(1, ""))
	helm.run(t, "rollback", "app", "3")
	s.startControllers(t)
	wantFailedHook(radapp.ReasonHookAbandoned, "Helm release app", 1)

	helm.wantFailure(t, "uninstall", "app")
	wantFailedHook(radapp.ReasonHookCannotConnect, "post-delete", 1)
}

func TestGitOpsHookOfARenameGetsThePredecessorsData(t *testing.T) {
	t.Parallel()
	tests := map[string]func(*testing.T, *system){}
	for _, name := range []string{"Helm 3", "Helm 4"} {
		tests[name] = func(t *testing.T, s *system) { s.checkHookOfARename(t, helmWaiters[name](t, s)) }
	}
	group(t, "with", tests)
}

func (s *system) checkHookOfARename(t *testing.T, helm helmRelease) {
	started := s.watchPods(t)
	release := func(name, spec string) []string {
		return []string{
			"apiVersion: radapp.io/v1\nkind: Recipe\nmetadata: {name: " + name + "}\n" +
				"spec: {type: Applications.Datastores/redisCaches" + spec + "}\n",
			strings.Replace(helmHookWithReleaseLabel("pre-upgrade,pre-rollback"), "redis: db", "redis: "+name, 1),
		}
	}
	ready := func(name string) *radapp.Recipe {
		return await(t, s.user, &radapp.RecipeList{}, kube.ObjectKey{Namespace: s.ns, Name: name}, "readiness", recipeReady)
	}
	helm.sync(t, release("db", ""))
	resource := ready("db").Status.Resource

	helm.wantFailure(t, helm.upgrade(t, release("orders", ""))...)
	job := await(t, s.user, jobKind.newList(), kube.ObjectKey{Namespace: s.ns, Name: "job"}, "a failure", jobFinished)
	message := job.Status.Conditions[len(job.Status.Conditions)-1].Message
	if !strings.Contains(message, "to keep the data of Recipe db") || strings.Contains(message, "--no-hooks") {
		t.Errorf("got %q, want the advice to continue db", message)
	}

	helm.sync(t, release("orders", ", continues: db"))
	if got := ready("orders").Status.Resource; got != resource || len(started()) != 1 {
		t.Fatalf("got %s and the pods %v, want %s and one run of the hook", got, started(), resource)
	}
	helm.run(t, "rollback", "app", "1")
	if got := ready("db").Status.Resource; got != resource || len(started()) != 2 {
		t.Errorf("got %s and the pods %v after the rollback, want %s and another run of the hook", got, started(), resource)
	}
}

func helmHookWithReleaseLabel(events string) string {
	return strings.Replace(helmHook(events), "name: job,", "name: job, labels: {release: app},", 1)
}

func (h helmRelease) wantFailure(t *testing.T, args ...string) {
	t.Helper()
	out, err := h.try(t, append(args, "--timeout=1m")...)
	if err == nil || strings.Contains(out, "deadline exceeded") || strings.Contains(out, "timed out") {
		t.Fatalf("got %v, want a failure before the timeout:\n%s", err, out)
	}
}

// Kubernetes records the suspension as soon as the hold is gone. It comes first if the controller is slow or is killed at that point.
func TestGitOpsRefusedHookFailsAfterKubernetesHasRecordedItsSuspension(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"Helm 3", "Helm 4"} {
		t.Run(name, func(t *testing.T) {
			s := prepare(t)
			s.checkLateHookFailure(t, helmWaiters[name](t, s))
		})
	}
}

func (s *system) checkLateHookFailure(t *testing.T, helm helmRelease) {
	key := kube.ObjectKey{Namespace: s.ns, Name: "job"}
	s.onRequest = func(r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/jobs/job/status") {
			_ = wait.PollUntilContextCancel(r.Context(), 50*time.Millisecond, true, func(ctx context.Context) (bool, error) {
				var job batchv1.Job
				err := s.user.Get(ctx, key, &job)
				return len(job.Status.Conditions) > 0, err
			})
		}
	}
	s.startControllers(t)

	hook := helmHookWithReleaseLabel("pre-install")
	helm.wantFailure(t, helm.upgrade(t, []string{hook, existingRecipe(1, "")})...)
	conditions := await(t, s.user, jobKind.newList(), key, "a failure", jobFinished).Status.Conditions
	first, last := conditions[0], conditions[len(conditions)-1]
	if first.Type != batchv1.JobSuspended || last.Reason != radapp.ReasonHookCannotConnect || len(s.pods(t)) > 0 {
		t.Errorf("got %+v and %d pods, want a suspension, then the refusal, and no pod", conditions, len(s.pods(t)))
	}
}

func TestGitOpsRollbackOfAHeldChangeToRecreateRestoresTheRollingUpdate(t *testing.T) {
	t.Parallel()
	s := start(t)
	helm := helmWaiters["Helm 3"](t, s)
	helm.sync(t, []string{existingRecipe(1, ""), deploymentKind.manifest("strategy: {type: RollingUpdate},", plainPod)})

	recreating := strings.Replace(deploymentKind.manifest("strategy: {type: Recreate},", plainPod), "redis: db", "redis: missing", 1)
	helm.wantTimeout(t, "without the Recipe", existingRecipe(1, ""), recreating)
	helm.run(t, "rollback", "app", "--wait")
	if w := s.awaitWorkload(t, deploymentKind.parse(t, s.ns, "", plainPod), radapp.ReasonReady); w.recreates() {
		t.Errorf("the strategy of the failed revision has remained: %s", marshal(w.object))
	}
}

func TestGitOpsAbandonedFirstHookDoesNotStartWhenALaterReleaseBringsItsRecipe(t *testing.T) {
	t.Parallel()
	s := start(t)
	helm, manifests := helmWaiters["Helm 4"](t, s), []string{helmHook("pre-install"), existingRecipe(1, "")}
	helm.wantTimeout(t, "before the Recipe", manifests...)
	job := s.awaitWorkload(t, jobKind.parse(t, s.ns, "", plainPod), radapp.ReasonRecipeNotFound).object

	helm.sync(t, manifests)
	ended := await(t, s.user, jobKind.newList(), kube.ObjectKeyFromObject(job), "the Job's end", jobFinished)
	if len(s.pods(t)) > 0 {
		t.Errorf("the hook has run: %+v", ended.Status)
	}
}

func TestGitOpsRecipeThatIsAHookKeepsItsDataThroughAnOutage(t *testing.T) {
	t.Parallel()
	s := start(t)
	helm := helmWaiters["Helm 4"](t, s)
	release := func(version int, size string) []string {
		recipe := "apiVersion: radapp.io/v1\nkind: Recipe\n" +
			"metadata: {name: db, annotations: {helm.sh/hook: 'pre-install,pre-upgrade', helm.sh/hook-weight: '-1'}}\n" +
			"spec: {type: Applications.Datastores/redisCaches, parameters: {size: " + size + "}}\n"
		return []string{recipe, deploymentKind.manifest("", podOfVersion(version))}
	}
	web, hook := deploymentKind.parse(t, s.ns, "", plainPod), helmHook("pre-install,pre-upgrade")
	helm.sync(t, append(release(1, "S"), hook))

	s.server.Stop()
	helm.sync(t, append(release(2, "S"), hook))

	withoutWait := helmRelease{system: s, program: helm.program}
	withoutWait.sync(t, release(3, "M"))
	if w := s.awaitWorkload(t, web, radapp.ReasonServerUnavailable); !w.held() {
		t.Errorf("the rollout has not waited for the change of its release: %s", marshal(w.object))
	}
	helm.run(t, "rollback", "app", "--wait")
	s.wantConnected(t, s.awaitWorkload(t, web, radapp.ReasonReady))
}

func TestGitOpsRecipeThatBecomesAHookAsTheGuideSaysKeepsItsResource(t *testing.T) {
	t.Parallel()
	tests := map[string]func(*testing.T, *system){}
	for _, name := range []string{"Helm 3", "Helm 4 legacy"} {
		tests[name] = func(t *testing.T, s *system) { s.checkRecipeBecomesAHook(t, helmWaiters[name](t, s)) }
	}
	group(t, "with", tests)
}

func (s *system) checkRecipeBecomesAHook(t *testing.T, helm helmRelease) {
	const redis = "Applications.Datastores/redisCaches"
	createdAt := func() time.Time {
		t.Helper()
		resource, _, err := s.api.Get(t.Context(), s.group().Resource(redis, "db"), containerVersion)
		must(t, err)
		var data core.SystemData
		must(t, json.Unmarshal(resource.SystemData, &data))
		return data.CreatedAt
	}

	_, example, _ := strings.Cut(doctest.Section(t, "docs/guides/migrations.md", "If the first pods need the schema"), "```yaml\n")
	example, _, _ = strings.Cut(example, "```")
	asHook := strings.Replace(example, "Radius.Data/postgreSqlDatabases", redis, 1)
	_, spec, _ := strings.Cut(asHook, "spec:")
	ordinary := "apiVersion: radapp.io/v1\nkind: Recipe\nmetadata: {name: db}\nspec:" + spec

	helm.sync(t, []string{ordinary, deploymentKind.manifest("", podOfVersion(1))})
	before := createdAt()

	for version := 2; version <= 3; version++ {
		helm.sync(t, []string{asHook, helmHook("pre-install,pre-upgrade"), deploymentKind.manifest("", podOfVersion(version))})
		must(t, s.user.Get(t.Context(), kube.ObjectKey{Namespace: s.ns, Name: "db"}, &radapp.Recipe{}))
		if after := createdAt(); after.IsZero() || !after.Equal(before) {
			t.Fatalf("revision %d has a resource of %s, want that of %s", version, after, before)
		}
	}
}
