//go:build integration && slow

package rollback

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/testenv/doctest"
	"github.com/radial-project/radial/internal/testenv/gitopstest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// mistakeTimeout is how long a tool waits for a mistaken release. The test itself then waits until Radial has answered it.
const mistakeTimeout = "10s"

// tool deploys the release shop of a team.
type tool struct {
	// install and undo must succeed, whereas the release of a mistake may fail.
	install, mistake, undo func(manifests []string)
	// migrates means that the release has the guide's migration hook and sync waves.
	migrates bool
	// createsFirst means that Radial may see a new Recipe before it can know that an old one is going to be pruned.
	createsFirst bool
	// leavesFailed means that the undoing is a Helm upgrade, which deletes nothing that only a failed revision has created.
	leavesFailed bool
}

func (m *team) useHelm(program string) tool {
	bin := m.File(m.namespace + "/bin")
	writeFile(m.t, m.File(m.namespace+"/chart/Chart.yaml"), "{apiVersion: v2, name: shop, version: 1.0.0}")
	must(m.t, os.Mkdir(bin, 0o700))
	must(m.t, os.Symlink(program, filepath.Join(bin, "helm")))
	m.env = append(m.env, "PATH="+bin+":"+m.File("bin")+":"+os.Getenv("PATH"))

	return tool{
		install: func(manifests []string) { m.mustDo(m.upgrade("shop", manifests)) },
		mistake: func(manifests []string) { m.try(m.upgrade("shop", manifests) + " --timeout " + mistakeTimeout) },
		undo:    m.followReadme,
	}
}

// upgrade writes the team's chart, and returns the command that deploys it as a release.
func (m *team) upgrade(release string, manifests []string) string {
	writeFile(m.t, m.File(m.namespace+"/chart/templates/all.yaml"), strings.Join(manifests, "---\n"))
	return fmt.Sprintf("helm upgrade --install %s %s/chart -n shop --wait", release, m.namespace)
}

func (m *team) try(command string) {
	out, err := m.do(command)
	m.t.Logf("%s: %s (error %v)", command, out, err)
}

// followReadme takes the README's rollback, and for its own example also its other steps. Only Helm prints what the README shows,
// because the database has not been deleted here.
func (m *team) followReadme(manifests []string) {
	m.t.Helper()
	steps := doctest.Steps(doctest.Section(m.t, "README.md", "A rollback brings deleted data back"))
	isRollback := func(s doctest.Step) bool { return strings.HasPrefix(s.Command, "helm rollback") }
	if !slices.ContainsFunc(steps, isRollback) {
		m.t.Fatal("the README no longer has a rollback")
	}

	if !slices.Equal(manifests, readmeExample(m.t)) {
		steps = slices.DeleteFunc(steps, func(s doctest.Step) bool { return !isRollback(s) })
	}
	for _, step := range steps {
		if out := m.mustDo(step.Command); isRollback(step) && !step.Matches(out) {
			m.t.Errorf("%s has printed\n%s\nbut the README shows\n%s", step.Command, out, step.Shown)
		}
	}
}

// useArgoCD makes each release a commit, which Argo CD syncs by itself.
func (m *team) useArgoCD(argo *gitopstest.ArgoCD) tool {
	app := argo.Application(m.t, m.namespace, false)
	app.Automate(m.t)

	sync := func(manifests []string) (phase, message string) {
		revision := app.Commit(m.t, manifests)
		wait.For(m.t, "the end of the sync", func() error {
			state := app.Refresh(m.t).OperationState
			phase, message = state.Phase, state.Message
			return wait.Unless(state.SyncResult.Revision == revision && phase != "Running", "the last sync is %s: %s", phase, message)
		})
		return phase, message
	}
	mustSync := func(manifests []string) {
		if phase, message := sync(manifests); phase != "Succeeded" {
			m.t.Fatalf("the sync has ended as %s: %s", phase, message)
		}
	}
	mistake := func(manifests []string) { m.t.Log(sync(manifests)) }
	return tool{install: mustSync, mistake: mistake, undo: mustSync, migrates: true, createsFirst: true}
}

// useFlux makes each release a new revision of the source of a Kustomization or a HelmRelease.
func (m *team) useFlux(release *gitopstest.Release) tool {
	release.AddHealthChecks(m.t)
	sync := func(manifests []string, timeout string) metav1.Condition {
		release.Configure(m.t, "timeout: "+timeout)
		return release.Sync(m.t, manifests, true)
	}
	mustSync := func(manifests []string) {
		if ready := sync(manifests, wait.Timeout.String()); ready.Status != metav1.ConditionTrue {
			m.t.Fatalf("Flux reports %s: %s", ready.Reason, ready.Message)
		}
	}
	mistake := func(manifests []string) { m.t.Log(sync(manifests, mistakeTimeout).Message) }
	return tool{install: mustSync, mistake: mistake, undo: mustSync}
}
