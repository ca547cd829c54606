//go:build integration && slow

package operate

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/podtest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// issuerAddress takes the place of sso.example.com, because pods resolve only the names of Services. It is on the node.
const issuerAddress = "10.244.7.1:9443"

// company is what a team has before it installs Radial: a cluster, a registry with a login, a private CA and nginx.
type company struct {
	*testing.T
	// dir is the administrator's folder, which imitates a clone.
	dir string
	env []string
	// examples replaces the addresses in the pages that cannot be used as they are.
	examples *strings.Replacer
	// forward is the second terminal, in which kubectl forwards a port.
	forward *proctest.Process
	clients []*client
}

// newCompany changes the mounts and the network of the process, which must be isolated.
func newCompany(t *testing.T) *company {
	hub := ocitest.Registry(t, "")
	podtest.PushImage(t, hub, "postgres:17")
	podtest.PushImage(t, hub, "redis:7.4")

	c := &company{T: t, dir: t.TempDir()}
	clone, err := filepath.Abs("../..")
	c.must(err)
	c.env = append(os.Environ(), "CLONE="+clone, "CHART=charts/radial", "WORKER=0",
		"PATH="+c.dir+"/bin:"+filepath.Dir(proctest.Program(t, "radial"))+":"+os.Getenv("PATH"),
		"DOCKER_CONFIG="+ocitest.DockerConfig(t, "registry.example.com"),
		"REGISTRY_USER="+ocitest.Username, "REGISTRY_PASSWORD="+ocitest.Password,
		"HOME="+c.dir, "BUILD_HOME="+os.Getenv("HOME"), "XDG_CONFIG_HOME=", "RADIAL_DIR=", "RADIAL_SERVER=", "RADIAL_CONTEXT=",
		"SSL_CERT_FILE=", "NO_PROXY=*", "no_proxy=*")
	c.run(`ln -s "$CLONE"/{charts,examples,test/operate/testdata} . && mkdir bin && ln -s "$(type -P devcluster)" bin/kubectl`)
	c.run(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=company -keyout company.key -out company.crt \
		-addext 'subjectAltName=DNS:*.example.com,IP:10.244.7.1'
		mount --bind company.crt /etc/ssl/certs/ca-certificates.crt
		echo 127.0.0.1 localhost "$(hostname)" registry.example.com radial.example.com >hosts
		mount --bind hosts /etc/hosts`)

	cluster := clustertest.RealNode(t, "--registry-mirror", "docker.io=http://"+hub)
	c.env = append(c.env, "KUBECONFIG="+cluster.Kubeconfig)
	c.examples = strings.NewReplacer("sso.example.com", issuerAddress, "https://cluster.example.com", cluster.Config.Host)
	c.run("ip route add default dev devcluster0") // Without a route, nginx cannot connect to the address of a Service.
	c.startNginx(ocitest.Private(t), hub)

	t.Cleanup(func() {
		c.stopForwarding()
		if t.Failed() {
			_, _ = c.try(`kubectl get pods,pv -A; kubectl get events -A --field-selector type=Warning | tail -n 30
				for pod in $(kubectl -n radial-system get pods -o name); do kubectl -n radial-system logs --tail 20 $pod || :; done`)
		}
	})
	return c
}

func (c *company) startNginx(registry, hub string) {
	c.run("sed -e s/REGISTRY/" + registry + "/ -e s/HUB/" + hub + "/ testdata/nginx.conf >nginx.conf")
	log := c.path("nginx.log")
	nginx, err := proctest.Start(exec.Command("nginx", "-e", "stderr", "-p", c.dir, "-c", c.path("nginx.conf")), log)
	c.must(err)
	c.Cleanup(nginx.Terminate)
	_, err = nginx.WaitFor(log, "start worker process")
	c.must(err)
}

func (c *company) path(name string) string { return filepath.Join(c.dir, name) }

func (c *company) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}
