//go:build integration

package cli_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// newAuthenticatedSession starts a server with a cluster, services and authentication. The current context has root
// access, and the context member has no role. Both are ServiceAccounts in the returned namespace.
func newAuthenticatedSession(t *testing.T, cluster *ankkatest.Env) (s *session, namespace string) {
	t.Parallel()
	s, namespace = &session{t: t, dir: t.TempDir()}, cluster.Namespace(t, "completion")
	kubeconfig := filepath.Join(s.dir, "kubeconfig")
	clustertest.WriteKubeconfig(t, kubeconfig, cluster.Config)
	s.configure = append(s.configure, func(server *exec.Cmd) {
		server.Args = append(server.Args, "--developer-mode=false", "--kubeconfig", kubeconfig, "--metrics-listen", "0",
			"--tls-self-made", filepath.Join(s.dir, "tls"), "--roots", "serviceAccount:"+namespace+"/root",
			"--member-chart", "oci://registry.example.com/charts/radial:1.2.3")
		server.Env = append(os.Environ(), "ANKKA_CLOUD_PROVIDER=gcp", "ANKKA_CLOUD_ACCOUNT=acme", "ANKKA_CLOUD_LOCATION=eu",
			"ANKKA_CLOUD_KMS_KEY=", "ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND=2m", "ANKKA_CLOUD_ROTATION_GRACE=1h", "ANKKA_OBJECT_STORAGE=cloud",
			"ANKKA_PROJECT_SECRETS=cluster", "ANKKA_BACKUPS=none", "ANKKA_KEYRING=local", "ANKKA_OBJECT_STORAGE_NAME_PREFIX=acme")
	})
	s.startServer()
	t.Cleanup(s.stopServer)
	for _, name := range []string{"member", "root"} {
		if err := cluster.Admin.Create(t.Context(), &corev1.ServiceAccount{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
		}); err != nil {
			t.Fatal(err)
		}
		s.run("login " + s.url + " --name " + name + " --ca-file tls/ca.crt --kubeconfig kubeconfig --account " + namespace + "/" + name)
	}
	s.url = "" // Commands use the current context.
	return s, namespace
}

func TestServicesClustersAndWorkloadsAreWatchedAndCompleted(t *testing.T) {
	cluster := ankkatest.Start(t)
	s, namespace := newAuthenticatedSession(t, cluster)
	clusters := s.start("cluster list -w")
	clusters.err.await("no registered clusters")
	if out := s.run("cluster register east"); !strings.Contains(out, "radial 'oci://registry.example.com/charts/radial' --version '1.2.3' ") {
		t.Errorf("the command does not name the server's chart:\n%s", out)
	}
	clusters.out.await(`^east +Pending`)

	s.write("web.yaml", "name: web\nservice:\n  image: registry.example.com/web:1\n")
	s.run("organizations create acme")
	projects := s.start("projects list -w")
	projects.err.await("no projects")
	s.run("projects create store -O acme")
	projects.out.await(`^store `)

	list := s.start("services list -p store -w -o wide")
	list.err.await("no services")
	s.run("services apply -f web.yaml -p store")
	list.out.await(`RESTARTS.*\nweb `)

	// A member without a role can watch one service, and the list.
	s.run("organizations members add acme serviceAccount:" + namespace + "/member")
	ofMember := s.start("services list -p store -w --context member")
	ofMember.out.await(`^web +\S+ +\S+ +1 `)
	get := s.start(`services get web -p store --context member -w -o jsonpath={.paused}{"\n"}`)
	get.out.await("^false")
	s.run("services pause web -p store")
	get.out.await("^true")
	ofMember.out.await(`^web +\S+ +\S+ +2 `)

	job := &batchv1.CronJob{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "report"}}
	job.Spec.Schedule = "@yearly"
	job.Spec.JobTemplate.Spec.Template.Spec = corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{{Name: "main", Image: "registry.example.com/report:1"}},
	}
	if err := cluster.Admin.Create(t.Context(), job); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"organizations list -o name":         "acme",
		"projects list -o name":              "store",
		"services list -p store -o name":     "web",
		"__complete projects list -O a":      "acme",
		"__complete services list -p s":      "store",
		"__complete services get -p store w": "web",
		"__complete cluster show e":          "east",
		"__complete why -p store service/":   "service/web",
		"__complete wait --kubeconfig kubeconfig -n " + namespace[:len(namespace)-1]: namespace,
		"__complete wait --kubeconfig kubeconfig -n " + namespace + " cronjob/":      "cronjob/report",
		"__complete why --kubeconfig kubeconfig -n " + namespace + " cronjob/r":      "cronjob/report",
	} {
		if got, _, _ := strings.Cut(s.run(line), "\n"); got != want {
			t.Errorf("radial %s printed %q, want %q", line, got, want)
		}
	}

	s.run("services delete web -p store --yes")
	list.out.await(`^web +Deleted `)
	get.out.await("^true")
	s.run("cluster remove east --yes")
	clusters.out.await(`^east +Deleted`)
}
