package doctor

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestMain(m *testing.M) {
	core.Version = "0.9.0" // The version of a plain build is compared with no other.
	clustertest.Main(m)
}

const redis = "Applications.Datastores/redisCaches"

// fixture is a real cluster and a real control plane.
type fixture struct {
	*testing.T
	Options
	cluster *clustertest.Cluster
	plane   *servertest.Plane
}

func newFixture(t *testing.T, c *clustertest.Cluster) fixture {
	f := fixture{T: t, cluster: c, plane: servertest.Start(t)}
	template := strings.TrimPrefix(clustertest.RejectingURL(t), "https://") + "/unused:1"
	f.plane.Put(servertest.EnvironmentID("default"), servertest.APIVersion, `{"location": "global", "properties": {
		"compute": {"kind": "kubernetes", "namespace": "default"}, "allowedNamespaces": ["*"],
		"recipes": {"`+redis+`": {"default": {"templateKind": "template", "templatePath": "`+template+`"}}}}}`)
	// The plane's recipes are scripted, and have no source. sources_test.go fetches real ones.
	f.plane.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.HasSuffix(r.URL.Path, "/getMetadata") {
			return false
		}
		_, _ = w.Write([]byte("{}"))
		return true
	})
	api := client.New(f.plane.URL, client.Options{})
	f.Cluster = func() (*rest.Config, error) { return c.Config, nil }
	f.Server = func() (*client.Client, error) { return api, nil }
	f.Namespace = "default"
	return f
}

// step runs a subtest with its own copy of the options. Later steps rely on it to repair what it breaks.
func (f fixture) step(name string, do func(fixture)) {
	if !f.Run(name, func(t *testing.T) { inner := f; inner.T = t; do(inner) }) {
		f.FailNow()
	}
}

func (f fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// execute runs a program against the cluster. args are separated by spaces.
func (f fixture) execute(program, args, stdin string) string {
	f.Helper()
	cmd := exec.CommandContext(f.Context(), proctest.Program(f, program), strings.Fields(args)...)
	cmd.Env = append(os.Environ(), "HOME="+f.TempDir(), "KUBECONFIG="+f.cluster.Kubeconfig)
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	if err != nil {
		f.Fatalf("%s %s: %v\n%s", program, args, err, out)
	}
	return string(out)
}

func (f fixture) kubectl(args string, manifests ...string) string {
	f.Helper()
	return f.execute("kubectl", "-n "+f.Namespace+" "+args, "---\n"+strings.Join(manifests, "\n---\n"))
}

// startController runs the real controller, because the simulated node runs no processes.
func (f fixture) startController(namespace string) (stop func()) {
	dir := f.TempDir()
	token := strings.TrimSpace(f.kubectl("create token radial-controller -n " + namespace))
	clustertest.WriteKubeconfig(f, filepath.Join(dir, "kubeconfig"), clustertest.WithToken(f.cluster.Config, token))
	p, err := proctest.Start(exec.Command(proctest.Program(f, "radial-controller"), "--server", f.plane.URL, "--namespace", namespace,
		"--kubeconfig", filepath.Join(dir, "kubeconfig"), "--leader-elect", "--health-listen=0", "--metrics-listen=0"), filepath.Join(dir, "log"))
	f.must(err)
	f.Cleanup(func() { p.Stop(syscall.SIGKILL, time.Minute) })
	return p.Terminate
}

// expect waits until the findings have exactly the given outline. It polls, because a report cannot be watched.
func (f fixture) expect(want ...string) (report Report) {
	f.Helper()
	slices.Sort(want)
	wait.For(f, fmt.Sprintf("the findings %q", want), func() (err error) {
		if report, err = Run(f.Context(), f.Options); err != nil {
			f.Fatal(err)
		}
		return wait.Unless(slices.Equal(outline(report.Findings), want), "%q\n%s", outline(report.Findings), report.Text())
	})
	for _, finding := range report.Findings {
		if finding.Cause == "" || finding.NextStep == "" {
			f.Errorf("want a cause and a next step in %+v", finding)
		}
	}
	f.Log(report.Text())
	return report
}

func (f fixture) contains(report Report, texts ...string) {
	f.Helper()
	for _, text := range texts {
		if !strings.Contains(report.Text(), text) {
			f.Errorf("want %q in:\n%s", text, report.Text())
		}
	}
}

// outline formats each finding as "Reason:name[consequences]", with a name only for namespaced objects.
func outline(findings []*Finding) (lines []string) {
	for _, f := range findings {
		line := f.Reason
		if f.Object.Namespace != "" {
			line += ":" + f.Object.Name
		}
		if len(f.Consequences) > 0 {
			line += fmt.Sprint(outline(f.Consequences))
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return lines
}

func recipeManifest(name, spec string) string {
	return fmt.Sprintf("{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: %s}, spec: {type: %s, %s}}", name, redis, spec)
}

func workloadManifest(kind, name, annotations, podAnnotations string) string {
	group, restart, spec := "apps", "Always", "selector: {matchLabels: {app: "+name+"}}"
	if strings.HasSuffix(kind, "Job") {
		group, restart, spec = "batch", "Never", "backoffLimit: 0"
	}
	spec += fmt.Sprintf(", template: {metadata: {labels: {app: %s}, annotations: {%s}}, "+
		"spec: {restartPolicy: %s, containers: [{name: main, image: app}]}}", name, podAnnotations, restart)
	if kind == "CronJob" {
		spec = "schedule: '0 0 29 2 *', jobTemplate: {spec: {" + spec + "}}"
	}
	return fmt.Sprintf("{apiVersion: %s/v1, kind: %s, metadata: {name: %s, annotations: {%s}}, spec: {%s}}",
		group, kind, name, annotations, spec)
}

// everyKind returns one workload of each kind, named after its kind.
func everyKind(annotations, podAnnotations string) (manifests []string) {
	for _, kind := range []string{"CronJob", "DaemonSet", "Deployment", "Job", "StatefulSet"} {
		manifests = append(manifests, workloadManifest(kind, strings.ToLower(kind), annotations, podAnnotations))
	}
	return manifests
}

// onEveryKind returns the outline of one finding for each workload of everyKind.
func onEveryKind(reason string) []string {
	return strings.Fields(fmt.Sprintf("%[1]s:cronjob %[1]s:daemonset %[1]s:deployment %[1]s:job %[1]s:statefulset", reason))
}
