//go:build integration && slow

package rollback

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/testenv/doctest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/promises/oracle"
	"github.com/radial-project/radial/test/replicated"
)

// production is an installation with the environment of docs/operate/production.md.
type production struct {
	*replicated.Installation
	steps  []doctest.Step
	reader oracle.Reader
	teams  int
}

func startProduction(t *testing.T) *production {
	t.Helper()
	p := &production{steps: doctest.Steps(doctest.Section(t, "docs/operate/production.md", "Install for production"))}
	p.Installation = replicated.Start(t, replicated.Options{
		Dir: t.ArtifactDir(), Replicas: 1, LogLevel: "info", Flags: []string{"--default-group"}, // The page's values set it.
	})

	client, err := rest.HTTPClientFor(p.Cluster.Config)
	must(t, err)
	p.reader = oracle.Reader{Client: client, Cluster: p.Cluster.Config.Host}

	must(t, os.MkdirAll(p.File("bin"), 0o700))
	must(t, os.Symlink(proctest.Program(t, "kubectl"), p.File("bin/kubectl")))
	must(t, os.Symlink(p.Executable(t, "radial"), p.File("bin/radial")))
	bucket := httptest.NewTLSServer(http.NotFoundHandler()) // No backup runs on a simulated node.
	t.Cleanup(bucket.Close)

	p.mustRun(t, nil, fmt.Sprintf("radial login %s --ca-file %s --kubeconfig-user", p.URL, p.CAFile()))
	p.mustRun(t, nil, p.printed(t, "radial env create production"))
	p.mustRun(t, nil, strings.ReplaceAll(p.printed(t, "radial backup setup"), "https://s3.example.com", bucket.URL))
	return p
}

// printed returns the command of the page that has a beginning.
func (p *production) printed(t *testing.T, beginning string) string {
	t.Helper()
	i := slices.IndexFunc(p.steps, func(s doctest.Step) bool { return strings.HasPrefix(s.Command, beginning) })
	if i < 0 {
		t.Fatalf("the page on production no longer has the command %q", beginning)
	}
	return p.steps[i].Command
}

// run runs a command in a shell, as an administrator unless env says otherwise.
func (p *production) run(t *testing.T, env []string, command string) (string, error) {
	cmd := exec.CommandContext(wait.Context(t), "sh", "-c", "exec "+command)
	cmd.Dir = p.File("")
	cmd.Env = append([]string{
		"HOME=" + p.File("home"), "KUBECONFIG=" + p.Cluster.Kubeconfig, "PATH=" + p.File("bin") + ":" + os.Getenv("PATH"),
		proctest.FewerCollections,
	}, env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (p *production) mustRun(t *testing.T, env []string, command string) string {
	t.Helper()
	out, err := p.run(t, env, command)
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return out
}

// team is a team of the environment with its namespace.
type team struct {
	*production
	t         *testing.T
	namespace string
	// env makes Helm act as a member.
	env []string
}

// addTeam takes the page's steps for a team. It is not safe for concurrent use.
func (p *production) addTeam(t *testing.T) *team {
	t.Helper()
	p.teams++
	name := fmt.Sprintf("shop%02d", p.teams)
	p.mustRun(t, nil, strings.Replace(p.printed(t, "radial team create billing"), "billing", name, 1))
	p.mustRun(t, nil, strings.Replace(p.printed(t, "kubectl -n billing create serviceaccount"), "billing", name, 1))
	return &team{production: p, t: t, namespace: name, env: []string{"HELM_KUBEASUSER=corp:ann", "HELM_KUBEASGROUPS=corp:billing"}}
}

// do runs a command for the README's namespace in that of the team.
func (m *team) do(command string) (string, error) {
	command = strings.NewReplacer("-n shop", "-n "+m.namespace, "-e default", "-e production").Replace(command)
	return m.run(m.t, m.env, command)
}

func (m *team) mustDo(command string) string {
	m.t.Helper()
	out, err := m.do(command)
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return out
}

func (m *team) look() oracle.Snapshot {
	m.t.Helper()
	now, err := m.reader.Read(m.t.Context(), m.namespace)
	must(m.t, err)
	return now
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path, []byte(content), 0o700))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
