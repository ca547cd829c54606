//go:build integration && slow

package s3

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/provider"
)

// platform is a whole installation with this provider and a real store. Each program has only the chart's grants. The user ann owns the
// project shop, and bob the project other of another organization. Neither has a role or a kubeconfig.
type platform struct {
	t       *testing.T
	dir     string
	store   *store
	cluster *ankkatest.Env
	env     []string
	url     string
}

func newPlatform(t *testing.T) *platform {
	c := clustertest.Dedicated(t, 1)[0]
	p := &platform{
		t: t, dir: t.TempDir(), store: dedicatedStore(t, true), cluster: &ankkatest.Env{Cluster: c, Admin: ankkatest.Connect(t, c.Config)},
	}
	p.env = append(strings.Fields(`ANKKA_CLOUD_PROVIDER=s3 ANKKA_CLOUD_ACCOUNT=cellar ANKKA_CLOUD_LOCATION=rack ANKKA_CLOUD_KMS_KEY=
		ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND=2m ANKKA_CLOUD_ROTATION_GRACE=1s ANKKA_OBJECT_STORAGE=cloud ANKKA_PROJECT_SECRETS=cluster
		ANKKA_BACKUPS=none ANKKA_KEYRING=local AWS_EC2_METADATA_DISABLED=true`), "ANKKA_OBJECT_STORAGE_NAME_PREFIX="+testPrefix,
		provider.EnvInstallation+"="+testInstallation, envRunProvider+"="+Name, "HOME="+p.dir, "PATH="+os.Getenv("PATH"))
	p.link("chart", "../../charts/radial")
	p.link("album", "testdata/album")
	p.run("helm install radial ./chart -n radial-system --create-namespace --set services.enabled=true " +
		"--set services.platform.cloudProvider=s3,services.platform.cloudAccount=cellar,services.platform.cloudLocation=rack")
	p.run("kubectl wait --for=condition=Established crd --all")

	server := p.start(proctest.Program(t, "radial-server"), ankkatest.ControlPlane,
		"--listen 127.0.0.1:0 --tls-self-made tls --store db --ready-file ready --default-environment "+
			"--roots serviceAccount:default/root --controllers local=serviceAccount:radial-system/radial-controller")
	url, err := server.WaitFor(filepath.Join(p.dir, "ready"), `(https://\S+)`)
	p.must(err)
	p.url = url
	p.write("token", p.run("kubectl -n radial-system create token radial-controller --audience radial"))
	p.start(proctest.Program(t, "radial-controller"), ankkatest.Account{Namespace: "radial-system", Name: "radial-controller"},
		"--health-listen 0 --server-ca-file tls/ca.crt --server-token-file token --server "+url)
	p.start(proctest.Program(t, "radial-operator"), ankkatest.Operator, "--health-listen 0")
	self, err := os.Executable()
	p.must(err)
	p.start(self, ankkatest.Provider, "--health-listen 0 --settle 300ms --region "+testRegion+" --endpoint "+p.store.s3URL+
		" --iam-endpoint "+p.store.iamURL+" --ca-file "+p.store.ca+" --credentials-file "+p.store.key)

	for _, user := range []string{"ann", "bob", "root"} {
		p.signIn(user)
	}
	for user, project := range map[string]string{"ann": "shop", "bob": "other"} {
		p.run("radial organizations create " + user + " --owner serviceAccount:default/" + user)
		p.run(user + " projects create " + project + " -O " + user)
	}
	return p
}

// signIn creates a user, and makes its context the current one.
func (p *platform) signIn(user string) {
	p.run("kubectl -n default create serviceaccount " + user)
	p.write(user, p.run("kubectl -n default create token --audience radial "+user))
	p.run("radial login " + p.url + " --ca-file tls/ca.crt --name " + user + " --token-file " + user)
}

func (p *platform) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *platform) write(name, text string) {
	p.must(os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600))
}

func (p *platform) link(name, target string) {
	target, err := filepath.Abs(target)
	p.must(err)
	p.must(os.Symlink(target, filepath.Join(p.dir, name)))
}

// start runs a program as a ServiceAccount until the test ends.
func (p *platform) start(program string, as ankkatest.Account, flags string) *proctest.Process {
	kubeconfig, log := filepath.Join(p.dir, as.Name), filepath.Join(p.dir, as.Name+".log")
	clustertest.WriteKubeconfig(p.t, kubeconfig, p.cluster.ConfigFor(p.t, as))
	cmd := exec.Command(program, append(strings.Fields(flags), "--kubeconfig", kubeconfig, "--metrics-listen", "0")...)
	cmd.Dir, cmd.Env = p.dir, p.env
	process, err := proctest.Start(cmd, log)
	p.must(err)
	p.t.Cleanup(func() {
		defer process.Terminate()
		if text, err := os.ReadFile(log); err == nil && p.t.Failed() {
			p.t.Logf("the log of %s ends with:\n%s", as.Name, text[max(0, len(text)-3000):])
		}
	})
	return process
}

// try runs a command of helm, kubectl or radial as an administrator, or one of radial as the user whose name takes its place.
func (p *platform) try(line string) (string, error) {
	program, rest, _ := strings.Cut(line, " ")
	kubeconfig := p.cluster.Kubeconfig
	switch program {
	case "kubectl":
		program, rest = "devcluster", line
	case "ann", "bob":
		program, rest = "radial", rest+" --timeout 1m --context "+program
		kubeconfig = filepath.Join(p.dir, "none")
	}
	cmd := exec.CommandContext(p.t.Context(), proctest.Program(p.t, program), strings.Fields(rest)...)
	cmd.Dir, cmd.Env = p.dir, append([]string{"KUBECONFIG=" + kubeconfig}, p.env...)
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (p *platform) run(line string) string {
	p.t.Helper()
	out, err := p.try(line)
	if err != nil {
		state, _ := p.try("kubectl get recipes,cloudresources -A -o wide")
		p.t.Fatalf("%s: %v\n%s\n%s", line, err, out, state)
	}
	return out
}

// expect checks whether a command succeeds, and that it prints a text.
func (p *platform) expect(succeeds bool, line, text string) {
	p.t.Helper()
	if out, err := p.try(line); (err == nil) != succeeds || !strings.Contains(out, text) {
		p.t.Errorf("%s: got %v, want success = %v and %q in:\n%s", line, err, succeeds, text, out)
	}
}

func (p *platform) get(arguments string, into any) {
	p.t.Helper()
	p.must(json.Unmarshal([]byte(p.run("kubectl get -o json "+arguments)), into))
}
