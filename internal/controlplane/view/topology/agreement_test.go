//go:build integration

package topology_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestTopologyGraphStreamAndCommandLineAgreeWhilePodsCrash(t *testing.T) {
	f, c := startWithCluster(t)
	// Other tests leave unregistered workloads in the cluster that are members of shop.
	const web, cache = bank + containers + "web", bank + extenders + "cache"
	environment := servertest.EnvironmentID("default")
	c.deploy("redis", "", nil)
	f.provision(cache, created(c.id("local", "apps", "Deployment", "redis")))
	f.put(web, manual("cache", cache), c.deploy("web", "", nil))
	c.kubectl("", "wait", "--for=condition=Available", "deployment", "--all", "--timeout="+wait.Timeout.String())
	read := func() []arm.GraphResource {
		g, err := client.New(f.URL, client.Options{}).Graph(t.Context(), core.MustParseID(environment), servertest.APIVersion, true)
		f.must(err)
		return g.Resources
	}
	describe := func(nodes []arm.GraphResource, id string) string {
		for _, n := range nodes {
			if n.ID == id {
				return strings.TrimSuffix(strings.Replace(n.Health, arm.HealthProvisioned, arm.HealthReady, 1)+": "+n.HealthReason, ": ")
			}
		}
		return ""
	}
	if got := describe(read(), bankApp); got != arm.HealthReady {
		t.Errorf("the first request to a server that watched nothing got %q, want Ready", got)
	}

	v, stream, replica := f.watch(""), f.watchGraph(f.URL, environment), graph.Replica{}
	agree := func(id, health, reason string) {
		t.Helper()
		v.await(fmt.Sprintf("%s to be %s (%s)", id, health, reason), func() bool {
			return v.node(id).OverallHealth == health && strings.Contains(v.node(id).OverallReason, reason)
		})
		want := strings.TrimSuffix(health+": "+v.node(id).OverallReason, ": ")
		for describe(replica.Nodes(), id) != want {
			e, open := <-stream.events
			if !open {
				t.Fatalf("the graph stream ended with %q for %s, want %q: %v", describe(replica.Nodes(), id), id, want, stream.ended)
			}
			replica.Apply(e)
		}
		if got := describe(read(), id); got != want {
			t.Errorf("the graph has %q for %s, want %q", got, id, want)
		}
		command := exec.Command(proctest.Program(t, "radial"), "env", "graph", "default", "-o", "json", "--server", f.URL)
		command.Env = append(os.Environ(), "HOME="+t.TempDir(), "RADIAL_CONTEXT=")
		out, err := command.Output()
		if err != nil {
			t.Fatal(err)
		}
		var printed arm.Graph
		if err := json.Unmarshal(out, &printed); err != nil {
			t.Fatal(err)
		}
		if got := describe(printed.Resources, id); got != want {
			t.Errorf("the command line has %q for %s, want %q", got, id, want)
		}
	}
	why := func(id, want string) {
		t.Helper()
		command := exec.Command(proctest.Program(t, "radial"), "why", id, "--server", f.URL)
		command.Env = append(os.Environ(), "HOME="+t.TempDir(), "RADIAL_CONTEXT=", "KUBECONFIG=")
		if out, err := command.CombinedOutput(); !strings.Contains(string(out), want) || (err == nil) != (want == " is ready") {
			t.Errorf("radial why %s printed (error: %v):\n%s\nwant %q", id, err, out, want)
		}
	}
	agree(web, arm.HealthReady, "")
	why(bankApp, " is ready")
	c.kubectl("", "annotate", "pods", "-l", "app=redis", "--overwrite", "fakenode/fate=crash")
	agree(cache, arm.HealthDegraded, "CrashLoopBackOff")
	agree(web, arm.HealthDegraded, "It uses redis (apps/Deployment)")
	agree(bankApp, arm.HealthFailed, "redis is Failed")
	why(bankApp, "its health is Failed")
	why(bankApp, "redis")
	why(environment, "its health is Failed")
	if n := v.node(web); n.Health != arm.HealthReady || v.node(environment).OverallHealth != arm.HealthFailed {
		t.Errorf("got %+v in %+v, want its own health Ready, and the environment Failed", n, v.node(environment))
	}
	c.kubectl("", "annotate", "pods", "-l", "app=web", "--overwrite", "fakenode/fate=crash")
	agree(web, arm.HealthFailed, "CrashLoopBackOff")
	c.kubectl("", "delete", "pods", "--all")
	agree(bankApp, arm.HealthReady, "")
}
