//go:build integration

package topology_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// adopt applies a Deployment with some fields of its container, and its Service, and registers it with an id.
func (f *fixture) adopt(c cluster, clusterName, id, container string, connections ...string) {
	f.t.Helper()
	name := core.MustParseID(id).Name()
	c.kubectl(fmt.Sprintf(`apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s, annotations: {radapp.io/enabled: "true"}}
spec:
  selector: {matchLabels: {app: %[1]s}}
  template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: main, image: registry.invalid/web, %[2]s}]}}
`, name, container), "apply", "-f", "-")
	c.kubectl("", "create", "service", "clusterip", name, "--tcp", "80")

	d, err := c.kube.AppsV1().Deployments(c.namespace).Get(f.t.Context(), name, metav1.GetOptions{})
	f.must(err)
	status := fmt.Sprintf(`{"observedHash": %q, "container": %q, "conditions": [{"type": "Ready", "status": "True"}]}`,
		radapp.ObservedHash(d.Annotations, &d.Spec.Template), id)
	c.kubectl("", "annotate", "deployment", name, radapp.AnnotationStatus+"="+status)

	owner := arm.Owner{Cluster: clusterName, Namespace: c.namespace, Kind: "Deployment", Name: name, UID: string(d.UID)}
	f.put(id, manual(connections...), owner)
}

func found(to, place string) arm.TopologyEdge {
	return arm.TopologyEdge{To: to, Kind: arm.EdgeFound, FoundIn: place}
}

func (f *fixture) radial(args ...string) string { return f.radialAt(f.URL, args...) }

func (f *fixture) radialAt(server string, args ...string) string {
	command := exec.Command(proctest.Program(f.t, "radial"), append(args, "--server", server)...)
	command.Env = append(os.Environ(), "HOME="+f.t.TempDir(), "RADIAL_CONTEXT=", "KUBECONFIG=")
	out, _ := command.CombinedOutput() // The callers look for a text.
	return string(out)
}

func outboundOf(nodes []arm.GraphResource, id string) (edges []arm.TopologyEdge) {
	for _, n := range nodes {
		for _, c := range n.Connections {
			if n.ID == id && c.Direction == graph.Outbound {
				edges = append(edges, arm.TopologyEdge{To: c.ID, Kind: c.Kind, Name: c.Name, FoundIn: c.FoundIn, Shared: c.Shared})
			}
		}
	}
	return edges
}

func TestFoundEdgesFollowTheClusterInEveryViewAndChangeNoHealth(t *testing.T) {
	f, here := startWithCluster(t)
	there := startCluster(t)
	config := here.as("radial-system", "radial-server")
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			isOtherConfigMap := strings.Contains(r.URL.Path, "configmaps") && r.URL.Query().Get("fieldSelector") != "metadata.name=settings"
			if strings.Contains(r.URL.Path, "secrets") || isOtherConfigMap || r.Method != http.MethodGet {
				t.Errorf("the server sent %s %s", r.Method, r.URL)
			}
			return next.RoundTrip(r)
		})
	})
	f.connect(core.LocalCluster, config)

	const web, ledger = shop + containers + "web", bank + containers + "ledger"
	const vault, audit = bank + containers + "vault", bank + containers + "audit"
	for _, id := range []string{ledger, vault, audit} {
		f.adopt(there, "local", id, "")
	}
	f.adopt(here, "local", web, `env: [{name: LEDGER_ADDR, value: "ledger.`+there.namespace+`:80"}],
    envFrom: [{configMapRef: {name: settings, optional: true}}, {secretRef: {name: keys, optional: true}}]`,
		"audit", "workload://audit."+there.namespace)

	plain, v := f.watch(""), f.watch("?found=true")
	stream := f.watchGraph(f.URL, shopApp)
	api, replica := client.New(f.URL, client.Options{}), graph.Replica{}
	agree := func(want ...arm.TopologyEdge) {
		t.Helper()
		want = append([]arm.TopologyEdge{connection("audit", audit)}, want...)
		v.awaitEdges(web, want...)
		for !slices.Equal(outboundOf(replica.Nodes(), web), want) {
			e, open := <-stream.events
			if !open {
				t.Fatalf("the graph stream ended with %v, want %v: %v", outboundOf(replica.Nodes(), web), want, stream.ended)
			}
			replica.Apply(e)
		}
		for _, root := range []string{shopApp, servertest.EnvironmentID("default"), plane} {
			g, err := api.Graph(t.Context(), core.MustParseID(root), servertest.APIVersion, true)
			f.must(err)
			if got := outboundOf(g.Resources, web); !slices.Equal(got, want) {
				t.Errorf("the graph of %s has %v, want %v", root, got, want)
			}
		}
	}
	toLedger := found(ledger, "variable LEDGER_ADDR")
	agree(toLedger)

	here.kubectl("", "create", "configmap", "settings", "--from-literal=VAULT_URL=http://alias", "--from-literal=PAY_HOST=pay.example")
	here.kubectl("", "create", "service", "externalname", "alias", "--external-name", "vault."+there.namespace+".svc.cluster.local")
	agree(toLedger, found(vault, "variable VAULT_URL from ConfigMap settings"))
	const unread = "Radial does not read Secret keys"
	if out := f.radial("show", web); !strings.Contains(out, "pay.example") || !strings.Contains(out, "web: "+unread) {
		t.Errorf("radial show printed:\n%s\nwant the external host, and the Secret as the only gap", out)
	}
	if out := f.radial("graph", shopApp); !strings.Contains(out, unread) || !strings.Contains(out, "radial adopt -n "+here.namespace) {
		t.Errorf("radial graph printed:\n%s\nwant the Secret and the command that reads it", out)
	}
	here.kubectl("{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, spec: {type: A.B/c, secretName: keys}}", "apply", "-f", "-")
	v.await("no word about a Recipe's Secret", func() bool { return v.node(web).Incomplete == "" })
	here.kubectl("", "delete", "recipe", "db")
	v.await("the Secret again", func() bool { return strings.Contains(v.node(web).Incomplete, unread) })

	// Without the parameter, only the declared edge appears.
	plain.awaitEdges(web, connection("audit", audit))
	g, err := api.Graph(t.Context(), core.MustParseID(plane), servertest.APIVersion, false)
	f.must(err)
	if got := outboundOf(g.Resources, web); len(got) != 1 || strings.Contains(plain.received.String(), arm.EdgeFound) {
		t.Errorf("got %v and the stream %s, want no found edge", got, &plain.received)
	}

	for _, c := range []cluster{here, there} {
		c.kubectl("", "wait", "--for=condition=Available", "deployment", "--all", "--timeout="+wait.Timeout.String())
	}
	there.kubectl("", "annotate", "pods", "--all", "--overwrite", "fakenode/fate=crash")
	for _, id := range []string{ledger, vault, audit} {
		v.awaitHealth(id, arm.HealthFailed, "CrashLoopBackOff")
	}
	if n := v.awaitHealth(web, arm.HealthReady, ""); n.OverallHealth != arm.HealthReady {
		t.Errorf("got %+v, want Ready beside failed targets", n)
	}
	if out := f.radial("why", web); !strings.Contains(out, " is ready") || strings.Contains(out, "Possible") {
		t.Errorf("radial why printed:\n%s\nwant that it is ready", out)
	}

	here.kubectl("", "annotate", "pods", "--all", "--overwrite", "fakenode/fate=crash")
	v.awaitHealth(web, arm.HealthFailed, "CrashLoopBackOff")
	cause := "Deployment " + there.namespace + "/ledger: variable LEDGER_ADDR has its address, and it is Failed"
	if out := f.radial("why", web); !strings.Contains(out, cause) {
		t.Errorf("radial why printed:\n%s\nwant the possible cause %q", out, cause)
	}

	here.kubectl("", "delete", "configmap", "settings")
	agree(toLedger)
	here.kubectl("", "set", "env", "deployment/web", "LEDGER_ADDR-")
	agree()
}

func TestEdgesAreFoundInAMemberClusterWithTheRolesOfItsNamespaces(t *testing.T) {
	f, here := start(t), startCluster(t)
	there := startCluster(t)
	grant := func(c cluster) {
		c.kubectl("", "create", "rolebinding", "calls", "--clusterrole", "radial-calls", "--serviceaccount", here.namespace+":default")
	}
	grant(here)
	f.connect("east", here.as(here.namespace, "default"))

	const web, api = shop + containers + "web", shop + containers + "api"
	const ledger = bank + containers + "ledger"
	f.adopt(here, "east", api, "")
	f.adopt(there, "east", ledger, "")
	f.adopt(here, "east", web, "args: ['--api=http://api', '--ledger=http://ledger."+there.namespace+".svc']")

	const place = "an argument of container main"
	v := f.watch("?found=true")
	v.awaitEdges(web, found(api, place))
	if out := f.radial("show", web); !strings.Contains(out, "is incomplete") {
		t.Errorf("radial show printed:\n%s\nwant that its list is incomplete", out)
	}

	grant(there)
	v.awaitEdges(web, found(api, place), found(ledger, place))
	v.await("a complete list", func() bool { return v.node(web).Incomplete == "" })
}
