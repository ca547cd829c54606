//go:build integration && slow

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const pausedApplication = `
apiVersion: radapp.io/v1alpha3
kind: Recipe
metadata: {name: db}
spec: {type: Applications.Core/extenders, environment: shop}
`

const pausedWorkload = `
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations: {radapp.io/environment: newer, radapp.io/connection-db: db}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: example.invalid/web:1}]
`

func TestRestoredStorePausesUntilItIsResumed(t *testing.T) {
	i := newInstallation(t)
	kubeconfig := "--kubeconfig=" + i.Kubeconfig()
	shop, stacks := i.newSite(t, "shop"), i.newSite(t, "stacks")
	apply := func(stack, withCache string) []string {
		return []string{"stack", "apply", stack, "-f", "testdata/pause/stack.bicep", "-p", "withCache=" + withCache,
			"-e", "stacks", "-g", "stacks"}
	}
	diff := func() arm.StoreDiff { return decode[arm.StoreDiff](t, i.MustRun(t, "store", "diff", "-o", "json")) }
	shop.register("chart")
	i.Kubectl(t, pausedApplication, "-n", "shop", "apply", "-f", "-")
	shop.kubectl("wait", "--for=condition=Ready", "recipe/db", "--timeout=2m")
	i.MustRun(t, apply("former", "true")...)

	file, backup := filepath.Join(i.Dir, "radial.db"), filepath.Join(t.TempDir(), "backup")
	i.MustRun(t, "dev", "stop")
	i.MustRun(t, "server", "backup", "--store", "sqlite:"+file, "--to", backup)
	i.MustRun(t, "dev", "start", "--detach")
	if got := diff(); got.Paused || got.MarkError != "" || len(got.Differences)+len(got.Unchecked) > 0 {
		t.Fatalf("after a restart: %+v", got)
	}

	// The backup lacks a recipe with another claim, a handover, and a whole application.
	shop.register("chart", "-p", "replicas=1")
	wait.Until(t, "the claim is replaced", func() bool { return shop.volumes(1)["data-server-0"] != nil })
	i.MustFail(t, apply("successor", "true"), "waits for")
	i.MustRun(t, apply("former", "false")...)
	i.MustRun(t, apply("successor", "true")...)
	newer := i.newSite(t, "newer")
	newer.applyRecipe()
	i.Kubectl(t, pausedWorkload, "-n", "newer", "apply", "-f", "-")
	i.MustRun(t, "wait", "deployment/web", "-n", "newer", kubeconfig)
	data := map[site]map[string]string{}
	for _, s := range []site{shop, stacks, newer} {
		data[s] = s.write(1, "rows")
	}
	entry := shop.entries(1)[0].Name
	lost := strings.TrimSpace(shop.kubectl("get", "pv", "-l", "radapp.io/recovery-lost", "-o", "name"))

	i.MustRun(t, "dev", "stop")
	files, _ := filepath.Glob(file + "*")
	for _, name := range files {
		shop.check(os.Remove(name))
	}
	i.MustRun(t, "server", "restore", "--from", backup, "--store", "sqlite:"+file)
	i.MustRun(t, "dev", "start", "--detach")
	const overdue = "2020-01-01T00:00:00Z"
	shop.kubectl("annotate", lost, "--overwrite", "radapp.io/recovery-deadline="+overdue)

	// A release goes on, and everything else is refused.
	newer.kubectl("wait", "--for=condition=Paused", "recipe/db", "--timeout=2m")
	newer.kubectl("wait", "--for=condition=Ready", "recipe/db", "--timeout=0")
	newer.kubectl("set", "image", "deployment/web", "web=example.invalid/web:2")
	newer.kubectl("rollout", "status", "deployment/web", "--timeout=2m")
	for _, args := range [][]string{
		apply("former", "false"),
		{"stack", "delete", "former", "-g", "stacks", "--yes"},
		{"resource", "create", caches, "other", "-e", "shop"},
		{"resource", "rotate-password", "db", "-e", "shop", "--dry-run", kubeconfig},
		{"recovery", "purge", entry, "--yes"},
		{"why", "recipe/db", "-n", "newer", kubeconfig},
		{"doctor", "-A", kubeconfig},
	} {
		a := i.Run(t, args...)
		shop.wantText(a.Out+a.Err, "its database is older than the cluster", "radial store resume")
	}
	shop.wantText(i.MustRun(t, "recovery", "list", "-e", "shop"), entry)
	shop.wantText(i.MustRun(t, "store", "diff"), "Recipe newer/db", "StatefulSet shop/server", "NotInStore (data at risk)", "Expired")
	i.MustFail(t, []string{"store", "resume"}, "data is at risk", "--force")

	shop.register("chart", "-p", "replicas=1")
	i.MustRun(t, "env", "create", "newer", "--from", "default", "--allow-namespace", "newer")
	shop.wantText(shop.kubectl("get", lost), "Retain")
	i.MustRun(t, "store", "resume", "--force")

	// The window has ended during the pause, so the expiry is announced first.
	deadline := func() string {
		return shop.kubectl("get", lost, "--ignore-not-found", "-o", `jsonpath={.metadata.annotations.radapp\.io/recovery-deadline}`)
	}
	wait.For(t, "the window is extended", func() error {
		got := deadline()
		return wait.Unless(got != overdue, "the deadline is %s", got)
	})
	shop.wantText(shop.kubectl("get", lost), "Retain")

	// A Recipe that is not ready might want the volume back, which would extend the window again. The controller may report the
	// reconcile after it has ended, so the window ends as often as it is extended.
	i.MustRun(t, "resource", "reconcile", "db", "-e", "shop")
	i.MustRun(t, "wait", "recipe/db", "-n", "shop", kubeconfig)
	wait.For(t, "the volume is purged", func() error {
		got := deadline()
		if got != "" && got != overdue {
			shop.kubectl("annotate", lost, "--overwrite", "radapp.io/recovery-deadline="+overdue)
		}
		return wait.Unless(got == "", "the deadline is %s: %s", got, i.MustRun(t, "recovery", "list", "-e", "shop", "-o", "json"))
	})
	shop.kubectl("wait", "--for=delete", lost, "--timeout=2m")

	shop.wantText(i.MustRun(t, apply("former", "false")...), "0 deleted, 1 detached")
	i.MustRun(t, apply("successor", "true")...)
	wait.For(t, "the store has caught up", func() error {
		got := diff()
		return wait.Unless(!got.Paused && len(got.Differences) == 0, "got %+v", got)
	})
	for s, want := range data {
		s.wantData(1, want)
	}
	if got := shop.kubectl("get", "recipes", "-A", "-o", "yaml"); strings.Contains(got, "Paused") {
		t.Errorf("a Recipe still has the condition:\n%s", got)
	}

	// Only the first update of a restored stack keeps what has left it.
	i.MustFail(t, apply("former", "true"), "waits for")
	i.MustRun(t, apply("successor", "false")...)
	i.MustRun(t, apply("former", "true")...)
	i.MustRun(t, apply("former", "false")...)
	stacks.volumes(0)
}
