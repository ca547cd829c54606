//go:build integration && slow

package fault

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/fault/plane"
)

// sampledPoints is the number of crash points per scenario that are tested by default.
const sampledPoints = 3

// template creates three objects in sequence: a ConfigMap, a Secret, and a ConfigMap named after the shape
// parameter. Changing the shape therefore creates one object and deletes another.
const template = `{
  "$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
  "languageVersion": "2.0", "contentVersion": "1.0.0.0",
  "parameters": {"context": {"type": "object"}, "shape": {"type": "string", "defaultValue": "round"}},
  "imports": {"kubernetes": {"provider": "Kubernetes", "version": "1.0.0",
    "config": {"namespace": "[parameters('context').runtime.kubernetes.namespace]", "kubeConfig": ""}}},
  "variables": {"name": "[toLower(parameters('context').resource.name)]",
    "labels": {"fault-of": "[toLower(parameters('context').resource.name)]"}},
  "resources": {
    "one": {"import": "kubernetes", "type": "core/ConfigMap@v1", "properties": {
      "metadata": {"name": "[concat(variables('name'), '-one')]", "labels": "[variables('labels')]"},
        "data": {"shape": "[parameters('shape')]"}}},
    "two": {"import": "kubernetes", "type": "core/Secret@v1", "dependsOn": ["one"], "properties": {
      "metadata": {"name": "[concat(variables('name'), '-two')]", "labels": "[variables('labels')]"},
        "stringData": {"password": "hunter2"}}},
    "three": {"import": "kubernetes", "type": "core/ConfigMap@v1", "dependsOn": ["two"], "properties": {
      "metadata": {"name": "[concat(variables('name'), '-', parameters('shape'))]", "labels": "[variables('labels')]"},
        "data": {"shape": "[parameters('shape')]"}}}
  },
  "outputs": {"result": {"type": "object", "value": {"values": {"host": "made.example"}, "secrets": {"token": "hunter3"}}}}
}`

// scenario describes a write to one resource that is interrupted by a crash.
type scenario struct {
	name string
	// path is the collection path of the resource's type.
	path string
	// before is the body of an initial PUT, or "" if the resource does not exist yet.
	before string
	// method and body describe the interrupted request.
	method, body string
	// after lists the name suffixes of the objects that must exist afterwards.
	after []string
}

func recipeBody(n int, shape string) string {
	return fmt.Sprintf(`{"properties":{"n":%d,"password":"hunter1","environment":%q,"application":%q,"recipe":{"parameters":{"shape":%q}}}}`,
		n, plane.Env, plane.App, shape)
}

var (
	inertScenarios = []scenario{
		{name: "PUT of an inert resource", path: plane.Inert, method: http.MethodPut, body: `{"properties":{"n":1}}`},
		{name: "second PUT of an inert resource", path: plane.Inert, before: `{"properties":{"n":1}}`, method: http.MethodPut,
			body: `{"properties":{"n":2}}`},
		{name: "DELETE of an inert resource", path: plane.Inert, before: `{"properties":{"n":1}}`, method: http.MethodDelete},
	}
	recipeScenarios = []scenario{
		{name: "PUT that creates three objects", path: plane.Provisioned, method: http.MethodPut, body: recipeBody(1, "round"),
			after: []string{"one", "round", "two"}},
		{name: "PUT that creates one object and deletes one", path: plane.Provisioned, before: recipeBody(1, "round"),
			method: http.MethodPut, body: recipeBody(2, "square"), after: []string{"one", "square", "two"}},
		{name: "DELETE of three objects", path: plane.Provisioned, before: recipeBody(1, "round"), method: http.MethodDelete},
	}
)

// crashPoint identifies the store write at which the process is killed.
type crashPoint struct {
	at   int
	mode plane.Mode
}

// TestRecoversFromCrashAtAnyWrite kills a control plane with SIGKILL before, during and after each store write
// of a PUT or DELETE, and restarts it on the same store. It checks that:
//   - every operation completes;
//   - an acknowledged request takes effect, and an unacknowledged one can be retried;
//   - every cluster object is recorded in the store at the time of the crash, and none outlives its resource.
func TestRecoversFromCrashAtAnyWrite(t *testing.T) {
	t.Parallel()
	for _, k := range storeKinds() {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			t.Run("inert", func(t *testing.T) {
				t.Parallel()
				b := &crashFixture{base: prepareStore(t, k.fresh(t), "", ""), replicas: k.replicas}
				b.run(t, inertScenarios)
			})
			t.Run("inert and queued", func(t *testing.T) {
				t.Parallel()
				b := &crashFixture{base: prepareStore(t, k.fresh(t), "", ""), replicas: k.replicas, queued: true}
				b.run(t, inertScenarios)
			})
			t.Run("recipe on Kubernetes", func(t *testing.T) {
				t.Parallel()
				c := clustertest.Start(t)
				client, err := kubernetes.NewForConfig(c.Config)
				if err != nil {
					t.Fatal(err)
				}
				file := filepath.Join(t.TempDir(), "recipe.json")
				if err := os.WriteFile(file, []byte(template), 0o600); err != nil {
					t.Fatal(err)
				}
				b := &crashFixture{client: client, namespace: c.Namespace(t, "fault"), replicas: k.replicas}
				h := k.fresh(t)
				h.config.Kubeconfig = c.Kubeconfig
				b.base, b.kubeconfig = prepareStore(t, h, file, b.namespace), c.Kubeconfig
				b.run(t, recipeScenarios)
			})
		})
	}
}

// crashFixture holds the state shared by all crash points for one kind of store and one resource type.
type crashFixture struct {
	base                  testStore // a prepared store that is copied for every point
	replicas              bool
	queued                bool                 // the operations need a separate lease
	client                kubernetes.Interface // nil when no cluster is touched
	namespace, kubeconfig string
}

func (b *crashFixture) run(t *testing.T, scenarios []scenario) {
	rnd := fuzztest.Rand(t)
	for i, p := range scenarios {
		points := b.findCrashPoints(t, p, fmt.Sprintf("calm%d", i))
		if !exhaustive() {
			rnd.Shuffle(len(points), func(i, j int) { points[i], points[j] = points[j], points[i] })
			points = points[:min(sampledPoints, len(points))]
		}
		for _, at := range points {
			t.Run(fmt.Sprintf("%s, %s write %d", p.name, at.mode, at.at), func(t *testing.T) {
				b.crash(t, p, at, fmt.Sprintf("p%d-%d-%s", i, at.at, at.mode))
			})
		}
	}
}

func (b *crashFixture) cloneStore(t *testing.T) testStore {
	h := b.base.clone(t)
	h.config.Kubeconfig, h.config.Queued = b.kubeconfig, b.queued
	// On a shared store, recovery waits for the killed replica's lease to expire.
	h.config.Lease = time.Second
	return h
}

// findCrashPoints runs a scenario without a crash and returns its possible crash points.
func (b *crashFixture) findCrashPoints(t *testing.T, p scenario, name string) []crashPoint {
	t.Helper()
	ctx := wait.Context(t)
	process, client := launch(t, b.cloneStore(t).config)
	defer process.Kill()
	path := p.path + name + plane.Version
	if p.before != "" {
		if err := client.Do(ctx, http.MethodPut, path, p.before); err != nil {
			t.Fatal(err)
		}
	}
	if err := process.Arm(-1, plane.After); err != nil {
		t.Fatal(err)
	}
	if err := client.Do(ctx, p.method, path, p.body); err != nil {
		t.Fatalf("run without a crash: %v", err)
	}
	writes, err := process.Writes()
	if err != nil {
		t.Fatal(err)
	}
	if len(writes) < 2 || slices.Contains(writes, "Lease") != b.queued {
		t.Fatalf("%s: writes = %v, want at least two, with a separate lease only if the operation is queued", p.name, writes)
	}
	b.wantObjects(t, name, p.after)
	if err := client.Do(ctx, http.MethodDelete, path, ""); err != nil {
		t.Fatal(err)
	}
	t.Logf("%s: %s", p.name, strings.Join(writes, ", "))
	var points []crashPoint
	for i, w := range writes {
		if w != "Lease" {
			points = append(points, crashPoint{i, plane.Before}, crashPoint{i, plane.During})
		}
		points = append(points, crashPoint{i, plane.After})
	}
	return points
}

func (b *crashFixture) crash(t *testing.T, p scenario, at crashPoint, name string) {
	ctx := wait.Context(t)
	h := b.cloneStore(t)
	process, client := launch(t, h.config)
	path := p.path + name + plane.Version
	if p.before != "" {
		if err := client.Do(ctx, http.MethodPut, path, p.before); err != nil {
			t.Fatal(err)
		}
	}
	if err := process.Arm(at.at, at.mode); err != nil {
		t.Fatal(err)
	}
	response, err := client.Send(ctx, p.method, path, p.body)
	acknowledged := err == nil
	if acknowledged && response.Operation() == "" {
		t.Fatalf("%s returned %d without an operation: %s", p.method, response.Status, response.Raw)
	}
	finished := make(chan struct{})
	if acknowledged {
		go func() {
			if _, err := client.Await(ctx, response.Operation()); err == nil {
				close(finished)
			}
		}()
	}
	select {
	case <-process.Done():
	case <-finished:
		// The number of output writes depends on batching, so the operation may complete before the crash
		// point. In that case, kill the process now.
		if writes, err := process.Writes(); err == nil && len(writes) <= at.at {
			t.Logf("only %d writes this time", len(writes))
			process.Kill()
		}
	case <-ctx.Done():
		t.Fatal("the process survived its crash point")
	}
	if killed, stderr := process.Killed(); !killed {
		t.Fatalf("the process did not exit with SIGKILL: %s", stderr)
	}
	b.wantRecorded(t, h, p.path, name)

	_, client = launch(t, h.config)
	if acknowledged { // An acknowledged request must complete.
		got, err := client.Await(ctx, response.Operation())
		if err != nil || got.Body.Status != "Succeeded" {
			t.Fatalf("an accepted operation is lost: %v %s", err, got.Raw)
		}
	} else { // The client does not know the outcome, so it retries.
		b.retry(t, client, p.method, path, p.body)
	}
	got, err := client.Send(ctx, http.MethodGet, path, "")
	if err != nil {
		t.Fatal(err)
	}
	if p.method == http.MethodDelete {
		if got.Status != http.StatusNotFound {
			t.Errorf("GET of the deleted resource: got %d %s, want 404", got.Status, got.Raw)
		}
	} else if want := fmt.Sprintf(`"n":%v`, got.Body.Properties["n"]); got.Status != http.StatusOK || !strings.Contains(p.body, want) ||
		got.Body.Properties["provisioningState"] != "Succeeded" {
		t.Errorf("after PUT %s: got %d %s, want those properties and Succeeded", p.body, got.Status, got.Raw)
	}
	b.wantObjects(t, name, p.after)

	if err := client.Do(ctx, http.MethodDelete, path, ""); err != nil {
		t.Errorf("cannot delete the resource after recovery: %v", err)
	}
	b.wantObjects(t, name, nil)
}

// retry repeats a write until it no longer conflicts with a running operation, and waits for it to succeed.
func (b *crashFixture) retry(t *testing.T, client *plane.Client, method, path, body string) {
	t.Helper()
	ctx := wait.Context(t)
	for {
		r, err := client.Send(ctx, method, path, body)
		if err != nil {
			t.Fatal(err)
		}
		if r.Status == http.StatusConflict {
			b.waitForTerminalState(t, client, path)
			continue
		}
		if r.Status >= 300 {
			t.Fatalf("the retried %s returned %d: %s", method, r.Status, r.Raw)
		}
		if link := r.Operation(); link != "" {
			if r, err = client.Await(ctx, link); err != nil || r.Body.Status != "Succeeded" {
				t.Fatalf("the retried %s did not succeed: %v %s", method, err, r.Raw)
			}
		}
		return
	}
}

// waitForTerminalState waits until the resource is in a terminal state or deleted. It polls, like a client that
// has lost its response.
func (b *crashFixture) waitForTerminalState(t *testing.T, client *plane.Client, path string) {
	t.Helper()
	ctx := wait.Context(t)
	wait.For(t, "a terminal state", func() error {
		r, err := client.Send(ctx, http.MethodGet, path, "")
		if err != nil {
			t.Fatalf("poll the resource: %v", err)
		}
		state, _ := r.Body.Properties["provisioningState"].(string)
		return wait.Unless(r.Status == http.StatusNotFound || core.State(state).Terminal(), "%s", state)
	})
}

// objects returns the names of the objects created for a resource, without the resource name prefix.
func (b *crashFixture) objects(t *testing.T, name string) (names []string) {
	t.Helper()
	if b.client == nil {
		return nil
	}
	options := metav1.ListOptions{LabelSelector: "fault-of=" + name}
	maps, err := b.client.CoreV1().ConfigMaps(b.namespace).List(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range maps.Items {
		names = append(names, strings.TrimPrefix(m.Name, name+"-"))
	}
	secrets, err := b.client.CoreV1().Secrets(b.namespace).List(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range secrets.Items {
		names = append(names, strings.TrimPrefix(s.Name, name+"-"))
	}
	slices.Sort(names)
	return names
}

func (b *crashFixture) wantObjects(t *testing.T, name string, want []string) {
	t.Helper()
	if got := b.objects(t, name); !slices.Equal(got, want) && b.client != nil {
		t.Errorf("the objects of %s are %v, want %v", name, got, want)
	}
}

// wantRecorded checks that the store has a record of every existing object. Objects must be recorded before
// they are created.
func (b *crashFixture) wantRecorded(t *testing.T, h testStore, path, name string) {
	t.Helper()
	objects := b.objects(t, name)
	if len(objects) == 0 {
		return
	}
	id, err := core.ParseID(path + name)
	if err != nil {
		t.Fatal(err)
	}
	inspect(t, h, func(s store.Store) {
		outputs, err := s.Outputs(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}
		var known []string
		for _, o := range outputs {
			known = append(known, strings.TrimPrefix(o.ID.Name(), name+"-"))
		}
		for _, o := range objects {
			if !slices.Contains(known, o) {
				t.Errorf("object %s leaked: the store has recorded only %v", o, known)
			}
		}
	})
}
