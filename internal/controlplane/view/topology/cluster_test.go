//go:build integration

package topology_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/member"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/relay"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/wait"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestObjectsShowTheirLiveStateAndSecretsAreNotRead(t *testing.T) {
	f, c := startWithCluster(t)
	config := c.as("radial-system", "radial-server")
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			if strings.Contains(r.URL.Path, "secrets") || r.Method != http.MethodGet {
				t.Errorf("the server sent %s %s", r.Method, r.URL)
			}
			return next.RoundTrip(r)
		})
	})
	f.connect("local", config)
	redis, secret := c.id("local", "apps", "Deployment", "redis"), c.id("local", "", "Secret", "redis")
	c.deploy("redis", "", nil)
	f.provision(shop+extenders+"cache", created(redis, secret))
	v := f.watch("?application=" + shopApp)
	v.awaitHealth(secret, arm.HealthReady, "")
	if n := v.awaitHealth(redis, arm.HealthReady, ""); n.Detail != "1/1 pods" || n.Cluster != "local" || n.Namespace != c.namespace {
		t.Errorf("got %+v, want its pods, cluster and namespace", n)
	}

	c.kubectl("", "annotate", "pods", "--all", "--overwrite", "fakenode/fate=crash")
	v.awaitHealth(redis, arm.HealthFailed, "CrashLoopBackOff")
	c.kubectl("", "delete", "pods", "--all")
	v.awaitHealth(redis, arm.HealthReady, "")
	c.kubectl("", "delete", "deployment", "redis")
	v.awaitHealth(redis, arm.HealthFailed, "does not exist")
	if len(v.warnings) > 0 {
		t.Errorf("the installed role caused the warnings %q", v.warnings)
	}
}

func TestResourceShowsTheImagesThatItsWorkloadRuns(t *testing.T) {
	f, c := startWithCluster(t)
	const web, lister = shop + extenders + "web", shop + extenders + "lister"
	deployment := c.id("local", "apps", "Deployment", "web")
	c.deploy("web", "", nil)
	f.provision(web, created(deployment))
	listed := created(deployment)
	listed.Outputs[0].Managed = false
	f.provision(lister, listed)
	v := f.watch("?application=" + shopApp + "&summary=true")
	awaitImages := func(want string) {
		v.await("the images "+want, func() bool { return fmt.Sprint(v.node(web).Images) == want })
	}
	c.kubectl("", "rollout", "status", "deployment/web")
	awaitImages("[{main registry.invalid/web false []}]")

	c.kubectl("", "rollout", "pause", "deployment/web")
	c.kubectl("", "set", "image", "deployment/web", "main=registry.invalid/web:2")
	awaitImages("[{main registry.invalid/web:2 false [registry.invalid/web]}]")
	c.kubectl("", "rollout", "resume", "deployment/web")
	awaitImages("[{main registry.invalid/web:2 false []}]")
	if n := v.node(lister); n.ID == "" || n.Images != nil {
		t.Errorf("got %+v, want no images for a resource that only lists the workload", n)
	}
}

func TestEventChangesRevision(t *testing.T) {
	f, c := startWithCluster(t)
	settings := c.id("local", "", "ConfigMap", "settings")
	c.kubectl("", "create", "configmap", "settings")
	f.provision(shop+extenders+"cache", created(settings))
	v := f.watch("")
	before := v.awaitHealth(settings, arm.HealthReady, "").Revision
	changed := make(chan error)
	go func() {
		var err error
		for err == nil && v.node(settings).Revision == before {
			err = v.read()
		}
		changed <- err
	}()
	// Nothing signals that the watch of events has started, so the event is repeated.
	for {
		c.kubectl(`{"apiVersion":"v1","kind":"Event","metadata":{"generateName":"e"},"involvedObject":{"apiVersion":"v1",
			"kind":"ConfigMap","name":"settings","namespace":"`+c.namespace+`"}}`, "create", "-f", "-")
		select {
		case err := <-changed:
			f.must(err)
			return
		case <-time.After(time.Second):
		}
	}
}

// reconcile writes the status with which the controller would report a reason for the current version of a Deployment.
func (c cluster) reconcile(name, reason string) {
	c.t.Helper()
	var o unstructured.Unstructured
	if err := o.UnmarshalJSON([]byte(c.kubectl("", "get", "deployment", name, "-o", "json"))); err != nil {
		c.t.Fatal(err)
	}
	ready := metav1.Condition{Type: radapp.ConditionReady, Status: metav1.ConditionFalse, Reason: reason}
	if reason == radapp.ReasonReady {
		ready.Status = metav1.ConditionTrue
	}
	status, _ := json.Marshal(radapp.DeploymentStatus{Application: shopApp, Conditions: []metav1.Condition{ready},
		ObservedHash: radapp.ObservedHash(o.GetAnnotations(), workload.Of(&o).Template())})
	c.kubectl("", "annotate", "deployment", name, "--overwrite", radapp.AnnotationStatus+"="+string(status))
}

func TestHeldWorkloadHasAnEdgeToTheRecipeThatItWaitsFor(t *testing.T) {
	f, c := startWithCluster(t)
	const web = shop + containers + "web"
	const queue, earlier = shop + extenders + "queue", shop + extenders + "earlier"
	recipe := c.id("local", "radapp.io", "Recipe", "queue")
	uid := c.kubectl(`{"apiVersion":"radapp.io/v1alpha3","kind":"Recipe","metadata":{"name":"queue"},
		"spec":{"type":"Applications.Core/extenders"}}`, "apply", "-f", "-", "-o", "jsonpath={.metadata.uid}")
	owner := c.deploy("web", "", map[string]string{radapp.AnnotationConnection + "jobs": "queue", radapp.AnnotationHeld: "true"})
	v := f.watch("?application=" + shopApp)

	// The controller connects a workload to the resource of a Recipe even if the server refuses that resource.
	f.put(web, manual("jobs", queue), owner)
	v.awaitEdges(web, connection("jobs", recipe))
	v.awaitHealth(recipe, arm.HealthProgressing, "not processed")

	// The pods still use the Recipe that the annotation named before.
	f.put(earlier, manual())
	f.put(web, manual("jobs", earlier), owner)
	v.awaitEdges(web, connection("jobs", earlier), connection("jobs", recipe))

	f.put(queue, manual(), arm.Owner{Cluster: "local", Namespace: c.namespace, Kind: "Recipe", Name: "queue", UID: uid})
	f.put(web, manual("jobs", queue), owner)
	v.awaitEdges(web, connection("jobs", queue))
}

func TestWorkloadsAndRecipesAppearBeforeAndAfterRegistration(t *testing.T) {
	f, c := startWithCluster(t)
	const web, cache = shop + containers + "web", shop + extenders + "cache"
	deployment, recipe := c.id("local", "apps", "Deployment", "web"), c.id("local", "radapp.io", "Recipe", "cache")
	v := f.watch("?application=" + shopApp)
	annotations := map[string]string{
		radapp.AnnotationConnection + "redis": "cache", "radapp.io/uses-db": "postgres://user:hunter2@db", radapp.AnnotationHeld: "true",
	}
	owner := c.deploy("web", "", annotations)
	c.reconcile("web", radapp.ReasonRecipeNotFound)
	n := v.awaitHealth(deployment, arm.HealthProgressing, "held: connection redis: Recipe cache does not exist")
	if n.Layer != arm.LayerWorkload || n.Resource != "" || n.OverallHealth != arm.HealthDegraded {
		t.Errorf("got %+v, want a degraded workload without a resource", n)
	}
	v.awaitEdges(deployment, connection("redis", recipe))

	f.put(web, manual(), owner)
	v.await("the resource to replace the Deployment", func() bool { return v.node(web).Owner == "Deployment/web" && !v.has(deployment) })
	v.awaitEdges(web, connection("redis", recipe))
	uid := c.kubectl(`{"apiVersion":"radapp.io/v1alpha3","kind":"Recipe","metadata":{"name":"cache"},
		"spec":{"type":"Applications.Core/extenders"}}`, "apply", "-f", "-", "-o", "jsonpath={.metadata.uid}")
	v.awaitHealth(recipe, arm.HealthProgressing, "not processed")
	report := func(status, reason string) {
		c.kubectl("", "patch", "recipe", "cache", "--subresource=status", "--type=merge", "-p", fmt.Sprintf(`{"status":{"observedGeneration":1,
			"conditions":[{"type":"Ready","status":%q,"reason":%q,"message":"the disk is full","lastTransitionTime":"2026-01-01T00:00:00Z"}]}}`,
			status, reason))
	}
	report("False", radapp.ReasonProvisioningFailed)
	v.awaitHealth(recipe, arm.HealthFailed, "the disk is full")

	f.put(cache, manual(), arm.Owner{Cluster: "local", Namespace: c.namespace, Kind: "Recipe", Name: "cache", UID: uid})
	v.awaitEdges(web, connection("redis", cache))
	v.awaitHealth(cache, arm.HealthFailed, "the disk is full")
	report("True", radapp.ReasonReady)
	v.awaitHealth(cache, arm.HealthReady, "")
	c.deploy("web", "", map[string]string{radapp.AnnotationEnabled: "true"})
	c.reconcile("web", radapp.ReasonReady)
	v.awaitHealth(web, arm.HealthReady, "")

	c.kubectl("", "delete", "deployment", "web")
	c.deploy("web", "crash", nil) // An object with the same name is not the owner.
	v.awaitHealth(web, arm.HealthFailed, "no longer exists")
	if v.has(recipe) || strings.Contains(v.received.String(), "hunter2") {
		t.Errorf("the stream has the registered Recipe or an invalid annotation: %s", &v.received)
	}
}

func TestUnreachableClusterAndMissingPermissionWarnAndHeal(t *testing.T) {
	f, c := startWithCluster(t)
	var reachable atomic.Bool
	config := c.as(c.namespace, "default")
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			if !reachable.Load() {
				return nil, errors.New("no route to host")
			}
			return next.RoundTrip(r)
		})
	})
	f.connect("west", config)
	settings := c.id("west", "", "ConfigMap", "settings")
	c.kubectl("", "create", "configmap", "settings")
	f.provision(shop+extenders+"cache", created(settings))
	v := f.watch("?application=" + shopApp)
	v.awaitWarning("cannot read from cluster west")
	v.awaitHealth(settings, arm.HealthUnknown, "cluster west")
	if other := f.watch("?application=" + bankApp); len(other.warnings) > 0 {
		t.Errorf("a viewer without nodes in the cluster got the warnings %q", other.warnings)
	}
	reachable.Store(true)
	v.awaitWarning("may not watch configmap objects in namespace " + c.namespace)
	c.kubectl("", "create", "rolebinding", "calls", "--clusterrole=radial-calls", "--serviceaccount="+c.namespace+":default")
	v.awaitHealth(settings, arm.HealthReady, "")
	if len(v.warnings) > 0 {
		t.Errorf("got the warnings %q after the permission was granted", v.warnings)
	}
}

// register makes a cluster available to the control plane through its agent.
func (f *fixture) register(name string) {
	// The test runs only the agent of the controller, so this takes the place of the heartbeats.
	connected := []byte(`{"lastSeen": "` + time.Now().Add(time.Hour).Format(time.RFC3339) + `"}`)
	_, err := f.options.Store.Accept(f.t.Context(), store.Write{Resource: core.Resource{ID: auth.ClusterID(name), Properties: connected}})
	f.must(err)
	calls := relay.Relay{Store: f.options.Store, Feed: f.options.Feed, Sealer: f.options.Sealer, Now: time.Now, Watches: &relay.Watches{}}
	f.registered.Store(name, calls.Config(name, wait.Timeout))
}

func (f *fixture) startAgent(name string, account *rest.Config) {
	a, err := member.NewAgent(name, client.New(f.URL, client.Options{}), account, slog.New(slog.DiscardHandler))
	f.must(err)
	var running sync.WaitGroup
	running.Go(func() { _ = a.Start(f.t.Context()) })
	f.t.Cleanup(running.Wait)
}

func TestRegisteredClusterIsWatchedThroughTheRelay(t *testing.T) {
	f, c := startWithCluster(t)
	f.register("east")
	c.kubectl("", "create", "rolebinding", "calls", "--clusterrole=radial-calls", "--serviceaccount=radial-system:radial-calls")
	owner := c.deploy("web", "", nil)
	owner.Cluster = "east"
	const web = shop + containers + "web"
	f.put(web, manual(), owner)
	v := f.watch("") // The snapshot does not wait for the cluster, whose agent is not running yet.
	v.awaitHealth(web, arm.HealthUnknown, "")

	f.startAgent("east", c.as("radial-system", "radial-calls"))
	v.awaitHealth(web, arm.HealthReady, "")
	c.kubectl("", "annotate", "pods", "--all", "--overwrite", "fakenode/fate=crash")
	v.awaitHealth(web, arm.HealthFailed, "CrashLoopBackOff")
	c.deploy("new", "", map[string]string{radapp.AnnotationEnabled: "true"})
	c.reconcile("new", radapp.ReasonReady)
	v.awaitHealth(c.id("east", "apps", "Deployment", "new"), arm.HealthProgressing, "not registered")
	if len(v.warnings) > 0 {
		t.Errorf("the installed role caused the warnings %q", v.warnings)
	}
}
