//go:build integration && slow

package chart

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// The same commands run in every cluster, so all names are equal.
const (
	createShop = `kubectl create namespace shop
		echo '{"apiVersion": "radapp.io/v1", "kind": "Recipe", "metadata": {"name": "db"},
			"spec": {"type": "Radius.Data/postgreSqlDatabases", "secretName": "db"}}' | kubectl -n shop create -f -`
	createWeb = `kubectl create deployment web --image web --dry-run=client -o yaml |
		kubectl annotate --local -f - -o yaml radapp.io/enabled=true radapp.io/connection-db=db | kubectl -n shop create -f -`
	awaitDatabase = `kubectl -n shop wait recipe/db --for condition=Ready --timeout 2m >/dev/null || ! kubectl -n shop get recipe -o yaml
		kubectl -n shop get secret db -o 'jsonpath={.data.password}'`
	awaitRefusal = `kubectl -n shop wait recipe/db --timeout 2m -o 'jsonpath={.status}' \
		--for 'jsonpath={.status.conditions[?(@.type=="Ready")].reason}=ServerUnavailable'`
	awaitWeb = `kubectl -n shop wait deployment/web --for 'jsonpath={.status.readyReplicas}=1' --timeout 2m -o yaml`
)

// in runs a script against one cluster.
func (s terminal) in(c *clustertest.Cluster, script string, wanted ...string) string {
	s.Helper()
	return s.run("export KUBECONFIG="+c.Kubeconfig+"\n"+script, wanted...)
}

// startController runs the controller with the arguments and the account of the installed Deployment.
func (s terminal) startController(c *clustertest.Cluster) *process {
	args := s.in(c, "kubectl -n radial-system get deployment radial-controller -o 'jsonpath={..containers[0].args[*]}'")
	if strings.Contains(args, "--webhook-listen") {
		listen := proctest.FreeAddress(s.T)
		redirectWebhook(s.T, c, listen)
		args += " --webhook-listen=" + listen
	}
	account := kubeconfig(s.Context(), s.T, kubernetes.NewForConfigOrDie(c.Config), c.Config, "radial-system", "radial-controller")
	return launch(s.T, proctest.Program(s.T, "radial-controller"), nil, append(strings.Fields(args),
		"--kubeconfig", account, "--health-listen=0", "--metrics-listen=0", "--leader-elect=false", "--log-level=debug")...)
}

// startCentralServer starts a server that has no kubeconfig, signs in with a certificate and runs radial init.
func (s terminal) startCentralServer(prepared *clustertest.Cluster) *process {
	registry, health := ocitest.Registry(s.T, ""), proctest.FreeAddress(s.T)
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	s.must(err)
	certificate, err := cert.NewSelfSignedCACert(cert.Config{CommonName: "admin"}, key)
	s.must(err)
	admin := &rest.Config{Host: prepared.Config.Host}
	admin.CertData, err = cert.EncodeCertificates(certificate)
	s.must(err)
	admin.KeyData, err = keyutil.MarshalPrivateKeyToPEM(key)
	s.must(err)
	s.must(cert.WriteCert(s.path("clients.crt"), admin.CertData))
	clustertest.WriteKubeconfig(s.T, s.path("kubeconfig"), admin)
	server := launch(s.T, proctest.Program(s.T, "radial-server"), nil, "--listen", s.listen, "--metrics-listen", health, "--log-level=debug",
		"--store=sqlite:"+s.path("db"), "--key-file", s.path("key"), "--tls-self-made", s.path("tls"),
		"--client-ca-file", s.path("clients.crt"), "--roots=user:admin", "--allow-private-addresses", registry)
	server.waitForOK(s.T, http.DefaultClient, "http://"+health+"/readyz")
	s.run("radial login https://" + s.listen + " --ca-file tls/ca.crt --kubeconfig-user --kubeconfig " + s.path("kubeconfig"))
	s.in(prepared, "radial init --plain-http --recipe-registry "+registry+"/radial")
	return server
}

// recoverInMember deletes the Recipe db, and brings its volume back through the cluster's controller.
func (s terminal) recoverInMember(c *clustertest.Cluster) {
	const volume = "kubectl -n shop get pvc -o 'jsonpath={..volumeName}'"
	before := s.in(c, volume, "pvc-")
	s.in(c, "kubectl -n shop delete recipe db --timeout 2m")
	s.in(c, "radial recovery undelete db -g west-default-shop\n"+volume, before)
}

func TestThreeClustersShareAServerBehindAFailingProxy(t *testing.T) {
	clusters, s := clustertest.Dedicated(t, 3), newShell(t)
	east, west, third := clusters[0], clusters[1], clusters[2]
	processes, proxy := []*process{s.startCentralServer(east)}, startProxy(t, s.listen)
	var commands string
	register := func(args string) string {
		command := s.run("radial cluster register " + args + " --url https://" + proxy.address + " 2>/dev/null")
		commands += command
		return command
	}
	join := func(c *clustertest.Cluster, command string) *process {
		s.in(c, command, "radial cluster show")
		processes = append(processes, s.startController(c))
		return processes[len(processes)-1]
	}

	t.Log("Two clusters join and provision while the proxy cuts every connection after a few responses.")
	proxy.set(false, 4<<10)
	joinEast := register("east")
	join(east, joinEast)
	join(west, register("west"))
	s.in(east, createShop)
	s.in(west, createShop)
	eastPassword, westPassword := s.in(east, awaitDatabase), s.in(west, awaitDatabase)
	if eastPassword == westPassword || proxy.cuts.Load() == 0 {
		t.Fatalf("want different databases and cut connections; the proxy cut %d", proxy.cuts.Load())
	}
	s.in(west, "! "+joinEast, "already has another name")

	t.Log("A second cluster named east is refused, and then joins under its own name during an outage.")
	duplicate := join(third, joinEast)
	s.in(third, createShop+"\n"+awaitRefusal, "another cluster has already joined")
	duplicate.stop()
	s.in(third, "helm -n radial-system uninstall radial --no-hooks")
	proxy.set(true, 0)
	north := join(third, register("north"))
	for _, c := range clusters {
		s.in(c, createWeb)
	}
	s.in(east, "kubectl -n shop get deployment web -o yaml", "paused: true")
	s.in(west, "kubectl -n shop get deployment web -o yaml", "paused: true") // Its Kubernetes release needs the webhook.
	s.run("radial cluster show north", "Pending")
	proxy.set(false, 4<<10)
	for _, c := range clusters {
		s.in(c, awaitWeb, "CONNECTION_DB_")
	}
	if s.in(east, awaitDatabase) != eastPassword || s.in(west, awaitDatabase) != westPassword {
		t.Error("a database was replaced")
	}
	s.run("radial cluster list | grep -c Connected", "3")
	s.in(east, `for n in shop default radial-system; do
		kubectl auth can-i get secrets -n $n --as system:serviceaccount:radial-system:radial-calls || true; done`, "yes\nno\nno")

	t.Log("radial why does not mistake the objects of one cluster for their namesakes in another.")
	proxy.set(false, 0)
	s.in(west, `kubectl -n shop annotate pods -l '!app' fakenode/fate=crash
		kubectl -n shop wait statefulset --all --for 'jsonpath={.status.availableReplicas}=0' --timeout 2m`)
	s.in(west, "! radial why deployment/web -n shop", "Connection db", "CrashLoopBackOff")
	s.in(east, "radial why deployment/web -n shop", "is ready")
	s.in(east, `for attempt in $(seq 60); do # The server reaches west only after its controller has reconnected.
		answer=$(radial why postgreSqlDatabases/db -g west-default-shop) || break; sleep 1; done; echo "$answer"`, "CrashLoopBackOff")
	proxy.set(false, 4<<10)

	t.Log("A cluster can be removed once its namespace is deleted.")
	s.run("! radial cluster remove north --yes", "would be orphaned", "north-default-shop")
	s.in(third, "kubectl delete namespace shop --timeout 2m")
	s.run("radial cluster remove north --yes", "is removed")
	north.stop()

	t.Log("The emptied cluster takes the name of west, as a rebuilt cluster would.")
	s.in(third, "helm -n radial-system uninstall radial --no-hooks")
	join(third, register("west --replace"))
	s.in(third, createShop+"\n"+awaitDatabase+"\nkubectl -n shop get services -o name", "service/")
	s.recoverInMember(third)
	s.in(west, "kubectl -n shop get services -o name", "service/")

	for _, token := range regexp.MustCompile(`joinToken=(\w+)`).FindAllStringSubmatch(commands, -1) {
		for _, p := range processes {
			if log := p.String(); strings.Contains(log, token[1]) || strings.Contains(log, "radial-cluster.") {
				t.Error("a token is in a log")
			}
		}
	}
}
