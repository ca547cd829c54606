//go:build integration && slow

package rollback

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// This file rolls back releases whose image fails, in the environment with approval.

// ordinary is a release of an application, its nightly Job and its database.
type ordinary struct {
	tag, parameters string
	// annotations are those of the Recipe.
	annotations string
}

func (o ordinary) manifests() []string {
	fate := ""
	if o.tag == "broken" {
		fate = "fakenode/fate: crash"
	}
	return []string{
		fmt.Sprintf(`{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: shop-db, annotations: {%s}},
  spec: {type: Radius.Data/postgreSqlDatabases, parameters: {%s}}}
`, o.annotations, o.parameters),
		fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: shop-web, annotations: {radapp.io/connection-db: shop-db}},
  spec: {selector: {matchLabels: {app: shop}}, template: {metadata: {labels: {app: shop}, annotations: {%s}},
    spec: {containers: [{name: web, image: "example.test/web:%s"}]}}}}
`, fate, o.tag),
		fmt.Sprintf(`{apiVersion: batch/v1, kind: CronJob, metadata: {name: shop-nightly, annotations: {radapp.io/connection-db: shop-db}},
  spec: {schedule: "0 0 29 2 *", jobTemplate: {spec: {template: {spec: {restartPolicy: Never,
    containers: [{name: nightly, image: "example.test/web:%s"}]}}}}}}
`, o.tag),
	}
}

func TestRollbackOfAFailedImageNeedsNoApproval(t *testing.T) {
	p := startProduction(t)
	for name, helm := range map[string]string{"helm3": clustertest.Helm3(t), "helm4": proctest.Program(t, "helm")} {
		t.Run(name, func(t *testing.T) {
			m := p.addTeam(t)
			t.Parallel()
			m.rollBackFailedImage(m.useHelm(helm), ordinary{tag: "broken", parameters: "replicas: 2"})
		})
	}
}

// Without its resource policy, Helm would delete the Recipe that has become a hook, sooner or later than the image rolls out. The test does
// so afterwards, and the rollback then creates a Recipe that has never had data.
func TestRollbackOfAHookWithAFailedImageNeedsNoApproval(t *testing.T) {
	m := startProduction(t).addTeam(t)
	hook := ordinary{tag: "broken", annotations: "helm.sh/hook: pre-upgrade, helm.sh/resource-policy: keep"}
	m.rollBackFailedImage(m.useHelm(proctest.Program(t, "helm")), hook)
}

func (m *team) rollBackFailedImage(helm tool, bad ordinary) {
	helm.install(ordinary{tag: "good"}.manifests())
	m.awaitImages("good")
	helm.mistake(bad.manifests())
	m.awaitImages("broken", "good")
	m.awaitAnswers()
	if bad.annotations != "" {
		m.mustDo("kubectl -n shop delete recipe shop-db")
	}
	before := m.look()

	m.try("helm rollback shop 1 -n shop --wait --timeout " + mistakeTimeout)
	m.awaitImages("good")
	wait.For(m.t, "the schedule of the CronJob", func() error {
		job := m.mustDo("kubectl -n shop get cronjob shop-nightly -o jsonpath='{.spec.suspend} {..containers[0].image}'")
		return wait.Unless(job == "false example.test/web:good", "got %s", job)
	})
	if reason := m.awaitAnswers()["shop-db"]; reason != "WaitingForApproval" {
		m.t.Errorf("the change of the Recipe has the reason %s, and must wait for its approval", reason)
	}
	m.checkNoEmptyDatabase(before, false)
	wait.For(m.t, "the explanation", func() error {
		why, _ := m.do("radial why deployment/shop-web -n shop") // It fails, because the Recipe waits.
		return wait.Unless(strings.Contains(why, "its pods are back") && strings.Contains(why, "plan"), "got %s", why)
	})
}

// awaitImages waits until the application's pods have exactly some tags, which are sorted, and one pod is ready.
func (m *team) awaitImages(tags ...string) {
	m.t.Helper()
	wait.For(m.t, fmt.Sprint("pods with the tags ", tags), func() error {
		images := m.mustDo("kubectl -n shop get pods -l app=shop -o jsonpath='{.items[*].spec.containers[0].image}'")
		got := slices.Compact(slices.Sorted(slices.Values(strings.Fields(strings.ReplaceAll(images, "example.test/web:", "")))))
		ready := m.mustDo("kubectl -n shop get deployment shop-web -o jsonpath='{.status.readyReplicas}'")
		return wait.Unless(slices.Equal(got, tags) && ready != "", "got %v, of which %q are ready", got, ready)
	})
}

func TestDoctorIsQuietAfterTheRollbackOfAFailedHook(t *testing.T) {
	m := startProduction(t).addTeam(t)
	helm := m.useHelm(proctest.Program(t, "helm"))
	withHook := func(c chart) []string {
		return append(c.manifests(false), fmt.Sprintf(`{apiVersion: batch/v1, kind: Job,
  metadata: {name: shop-migrate, annotations: {helm.sh/hook: "post-install,pre-upgrade", radapp.io/connection-db: shop-%s}},
  spec: {template: {metadata: {annotations: {fakenode/fate: succeed}},
    spec: {restartPolicy: Never, containers: [{name: migrate, image: example.test/web}]}}}}
`, c.db))
	}
	renamed := shop
	edits["renamed-recipe"](&renamed)
	doctorSays := func(text string) bool {
		report, _ := m.do("radial doctor -n shop") // The installation of the tests has findings of its own.
		t.Log(report)
		return strings.Contains(report, text)
	}

	helm.install(withHook(shop))
	m.try(m.upgrade("shop", withHook(renamed)))
	if !doctorSays("spec.continues") {
		t.Error("doctor does not explain the hook that has stopped the upgrade")
	}

	m.mustDo("helm rollback shop 1 -n shop --wait")
	if doctorSays("spec.continues") || !doctorSays("no longer deployed") {
		t.Error("after the rollback, doctor must only note the hook, and not advise the mistaken change")
	}
}
