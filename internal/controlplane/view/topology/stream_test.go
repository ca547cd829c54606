package topology_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/topology"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestPictureLeadsFromWorkloadToObjectsWithoutProperties(t *testing.T) {
	f := start(t)
	const (
		canary    = "hunter2-canary"
		web, api  = shop + containers + "web", shop + containers + "api"
		cache     = shop + extenders + "cache"
		namespace = "/planes/kubernetes/local/namespaces/shop/providers/"
		secret    = namespace + "core/Secret/cache"
		request   = namespace + "ankka.thinkmorestupidless.com/CloudResource/bucket"
	)
	v := f.watch("")
	result := created(secret, request)
	result.Outputs[0].DependsOn = []core.ID{core.MustParseID(request)}
	result.Definition.Path = "git::https://user:" + canary + "@git.example/cache?sshkey=" + canary
	result.Values, result.Secrets = object{"host": canary}, object{"password": canary}
	f.provision(cache, result)
	f.put(web, manual("cache", cache, "api", "http://user:"+canary+"@api:80"))
	f.put(api, manual("web", web)) // This closes a cycle.
	large := manual()
	large["text"] = strings.Repeat(canary, 1_000_000/len(canary))
	f.put(shop+extenders+"large", large)
	f.Put(shop+"/providers/System.Authorization/roleAssignments/ann", servertest.APIVersion,
		`{"properties":{"principal":{"kind":"user","name":"ann"},"role":"Reader"}}`)

	v.awaitHealth(shop+extenders+"large", arm.HealthReady, "")
	v.awaitEdges(web, connection("cache", cache), connection("api", api))
	v.awaitEdges(api, connection("web", web))
	v.awaitEdges(cache, arm.TopologyEdge{To: cache + "/recipes/current", Kind: arm.EdgeRecipe})
	v.awaitEdges(cache+"/recipes/current",
		arm.TopologyEdge{To: secret, Kind: arm.EdgeOutput}, arm.TopologyEdge{To: request, Kind: arm.EdgeOutput})
	v.awaitEdges(secret, arm.TopologyEdge{To: request, Kind: string(core.EdgeDependency)})
	if n := v.awaitHealth(cache+"/recipes/current", arm.HealthReady, ""); n.Detail != "git::https://git.example/cache" || n.Resource != cache {
		t.Errorf("recipe = %+v, want its path without credentials, and its resource", n)
	}
	layers := map[string]string{
		shopApp: arm.LayerApplication, servertest.EnvironmentID("default"): arm.LayerEnvironment, web: arm.LayerWorkload,
		cache: arm.LayerResource, cache + "/recipes/current": arm.LayerRecipe, secret: arm.LayerObject, request: arm.LayerCloudRequest,
	}
	fresh := f.watch("?application=" + strings.ToUpper(shopApp))
	for id, layer := range layers {
		if n := v.node(id); n.Layer != layer || fresh.has(id) == (layer == arm.LayerEnvironment) {
			t.Errorf("%s has the layer %q, want %q; in the application: %t", id, n.Layer, layer, fresh.has(id))
		}
	}
	for _, stream := range []string{v.received.String(), fresh.received.String(), f.watch("").received.String()} {
		if strings.Contains(stream, canary) || strings.Contains(stream, "roleAssignments") || len(stream) > 100_000 {
			t.Errorf("the stream has a property, a secret or an administrative type: %.2000s", stream)
		}
	}

	f.remove(api)
	v.awaitEdges(web, connection("cache", cache))
	f.Recipes.OnExecute(func(context.Context, recipe.Request) (recipe.Result, error) {
		return recipe.Result{}, errors.New("broken")
	})
	f.put(cache, object{"size": 2})
	v.awaitHealth(cache, arm.HealthFailed, "operation failed")
	v.awaitHealth(cache+"/recipes/current", arm.HealthFailed, "run failed")
	f.remove(cache)
	v.await("the recipe and its objects to be removed",
		func() bool { return !v.has(cache) && !v.has(cache+"/recipes/current") && !v.has(secret) })
}

func TestInvalidFilterIsRefused(t *testing.T) {
	response, err := http.Get(start(t).URL + arm.TopologyPath + "?environment=default")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); response.StatusCode != 400 || !strings.Contains(string(body), "the id of an environment") {
		t.Errorf("got %s: %s, want a refusal that asks for an id", response.Status, body)
	}
}

func TestSnapshotAndChangesEqualFreshSnapshot(t *testing.T) {
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			f, random := start(t), rand.New(rand.NewPCG(seed, 0))
			pick := func(values ...string) string { return values[random.IntN(len(values))] }
			anyResource := func() string { return pick(shop, bank) + pick(extenders, containers) + pick("a", "b", "c") }
			anyObject := func() string {
				return "/planes/kubernetes/local/namespaces/n/providers/core/Secret/" + pick("x", "y", "z")
			}
			queries := []string{"", "?application=" + shopApp, "?application=" + bankApp, "?environment=" + servertest.EnvironmentID("default")}
			var viewers []*viewer
			for _, query := range queries {
				viewers = append(viewers, f.watch(query))
			}
			for round := range 4 {
				for range 15 {
					switch id := anyResource(); {
					case random.IntN(4) == 0:
						f.remove(id)
					case random.IntN(2) == 0 && strings.Contains(id, extenders):
						f.provision(id, created(anyObject(), anyObject()+"2"))
					default:
						properties := manual("id", anyResource(), "url", "http://"+pick("a", "b", "c"))
						properties["resources"] = []object{{"id": anyObject()}}
						f.put(id, properties)
					}
				}
				// The model reads a batch of changes in any order, so only the second of two markers proves that it has all.
				for _, marker := range []string{"first", "second"} {
					for _, group := range []string{shop, bank} {
						id := fmt.Sprint(group, extenders, marker, round)
						f.put(id, manual())
						viewers[0].awaitHealth(id, arm.HealthReady, "")
					}
				}
				other, err := newServer(t, f.options) // Its model is read from the store alone.
				f.must(err)
				url := f.serve(other)
				for i, v := range viewers {
					fresh := watch(t, url, queries[i], "")
					fresh.close()
					v.await(fmt.Sprintf("the stream %q to equal %v", queries[i], fresh.nodes),
						func() bool { return reflect.DeepEqual(v.nodes, fresh.nodes) })
				}
			}
		})
	}
}

func TestNodesPastTheLimitAreOmittedWithWarning(t *testing.T) {
	f := start(t)
	_, handler := f.hub(topology.Options{MaxNodes: 4})
	v := watch(t, f.serve(handler), "", "")
	f.put(shop+extenders+"a", manual())
	v.awaitHealth(shop+extenders+"a", arm.HealthReady, "")
	f.put(shop+extenders+"b", manual())
	v.awaitWarning("more than 4 nodes")
	if len(v.nodes) != 4 {
		t.Errorf("got %d nodes, want 4", len(v.nodes))
	}
	f.remove(shop + extenders + "a")
	v.await("the omitted node to replace the deleted one", func() bool { return v.has(shop+extenders+"b") && len(v.warnings) == 0 })
}

// pipeWriter is a connection without a buffer, so that the server's writes block until the client reads.
type pipeWriter struct {
	*httptest.ResponseRecorder
	pipe io.Writer
}

func (w pipeWriter) Write(p []byte) (int, error) { return w.pipe.Write(p) }

func TestSlowViewerGetsNewSnapshotAndDelaysNobody(t *testing.T) {
	f := start(t)
	_, handler := f.hub(topology.Options{})
	reader, writer := io.Pipe()
	defer reader.Close()
	defer time.AfterFunc(wait.Timeout, func() { reader.Close() }).Stop()
	go handler.ServeHTTP(pipeWriter{httptest.NewRecorder(), writer}, httptest.NewRequestWithContext(t.Context(), "GET", arm.TopologyPath, nil))
	slow, fast := &viewer{t: t, lines: bufio.NewReader(reader)}, watch(t, f.serve(handler), "", "")
	f.must(slow.read())
	for i := range 40 {
		id := fmt.Sprint(shop, extenders, "r", i)
		f.put(id, manual())
		fast.awaitHealth(id, arm.HealthReady, "")
	}
	slow.await("a second snapshot", func() bool { return slow.snapshots == 2 })
	if !reflect.DeepEqual(slow.nodes, fast.nodes) || fast.snapshots != 1 {
		t.Errorf("the slow viewer has %d nodes, want the %d of the fast one, which got %d snapshots",
			len(slow.nodes), len(fast.nodes), fast.snapshots)
	}
}

// observedStore reports the context of each list, and fails reads on request.
type observedStore struct {
	store.Reader
	lists chan context.Context
	down  atomic.Bool
}

func (s *observedStore) List(ctx context.Context, q store.Query) (store.Page, error) {
	s.lists <- ctx
	return s.Reader.List(ctx, q)
}

func (s *observedStore) Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	if s.down.Load() {
		return core.Resource{}, nil, core.Errorf(core.CodeUnavailable, "the store is down")
	}
	return s.Reader.Get(ctx, id)
}

func TestModelIsSharedSurvivesOutageAndEndsAfterLastViewer(t *testing.T) {
	f := start(t)
	observed := &observedStore{Reader: f.options.Store, lists: make(chan context.Context, 10)}
	_, handler := f.hub(topology.Options{Store: observed, Linger: time.Millisecond})
	url := f.serve(handler)
	first, second := watch(t, url, "", ""), watch(t, url, "", "")
	observed.down.Store(true)
	f.put(shop+extenders+"a", manual())
	first.awaitWarning("cannot read its database")
	observed.down.Store(false)
	first.await("the change and no warning", func() bool { return first.has(shop+extenders+"a") && len(first.warnings) == 0 })
	if len(observed.lists) != 1 {
		t.Fatalf("two viewers and a write caused %d lists, want 1", len(observed.lists))
	}
	first.close()
	second.close()
	select {
	case <-(<-observed.lists).Done():
	case <-time.After(wait.Timeout):
		t.Fatal("the model still runs without viewers")
	}
	if !watch(t, url, "", "").has(shop + extenders + "a") {
		t.Error("a later viewer did not get the resource")
	}
}

func TestSummaryHasRecipesAndObjectsOnlyWhileTheyHaveAProblem(t *testing.T) {
	f := start(t)
	const cache, secret = shop + extenders + "cache", "/planes/kubernetes/local/namespaces/shop/providers/core/Secret/cache"
	const run = cache + "/recipes/current"
	f.provision(cache, created(secret))
	v := f.watch("?summary=true")
	v.awaitHealth(cache, arm.HealthReady, "")
	if !v.has(shopApp) || v.has(run) || v.has(secret) {
		t.Errorf("got %v, want the application and its resource without the recipe and the Secret", v.nodes)
	}
	f.Recipes.OnExecute(func(context.Context, recipe.Request) (recipe.Result, error) {
		return recipe.Result{}, core.Errorf(core.CodeRecipeDeployment, "the disk is full")
	})
	f.put(cache, object{"size": "L"})
	v.awaitHealth(run, arm.HealthFailed, "")
	f.provision(cache, created(secret))
	v.await("the mended recipe to leave", func() bool { return v.node(cache).Health == arm.HealthReady && !v.has(run) })
}
