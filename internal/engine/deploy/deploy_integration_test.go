//go:build integration

package deploy

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestMain(m *testing.M) { clustertest.Engine.Main(m) }

func newLoggingFixture(t *testing.T) *loggingFixture {
	t.Helper()
	c := clustertest.Start(t)
	t.Parallel()
	cluster, err := kubernetes.New("local", c.Config, kubernetes.Options{})
	if err != nil {
		t.Fatal(err)
	}
	client, err := clientset.NewForConfig(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	return &loggingFixture{T: t, namespace: c.Namespace(t, "deploy"), cluster: cluster, client: client}
}

func (b *loggingFixture) run(text string) (*Result, error) {
	b.Helper()
	return New(execution.Local, EngineOptions{Resolver: b}).Deploy(b.Context(), b.request(text))
}

// delete deletes everything in the inventory.
func (b *loggingFixture) delete() error {
	waiting, err := New(execution.Local, EngineOptions{Resolver: b}).Remove(b.Context(), applier.RemoveRequest{
		Cause: deletion.OwnerDeleted, Outputs: slices.Clone(b.inventory), Record: b.record,
	})
	if waiting {
		b.Error("Delete is waiting although there are no control plane resources")
	}
	return err
}

// chain is a template of ConfigMaps in which c depends on b, b depends on a, and d is independent.
const chain = `{"contentVersion":"1.0.0.0","languageVersion":"2.0",
 "imports":{"k":{"provider":"Kubernetes","version":"1.0.0"}},
 "resources":{
  "c":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"c"},"data":{"uid":"[reference('b').metadata.uid]"}}},
  "b":{"import":"k","type":"core/ConfigMap@v1","dependsOn":["a"],"properties":{"metadata":{"name":"b"},"data":{"v":"1"}}},
  "a":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"a"},"data":{"v":"1"}}},
  "d":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"d"},"data":{"v":"1"}}}}}`

func mustIndex(t *testing.T, log []string, entry string) int {
	t.Helper()
	i := slices.Index(log, entry)
	if i < 0 {
		t.Fatalf("%q is not in the log:\n%s", entry, strings.Join(log, "\n"))
	}
	return i
}

func TestDeployAndDeleteFollowDependencyOrder(t *testing.T) {
	b := newLoggingFixture(t)
	d, err := b.run(chain)
	if err != nil {
		t.Fatal(err)
	}
	log := b.drainLog()
	if log[0] != "record c=Planned b=Planned a=Planned d=Planned" {
		t.Errorf("got first call %q, want one commit that records all resources as planned", log[0])
	}
	if mustIndex(t, log, "applied a") > mustIndex(t, log, "apply b") || mustIndex(t, log, "applied b") > mustIndex(t, log, "apply c") {
		t.Errorf("want a, b and c applied in order, got:\n%s", strings.Join(log, "\n"))
	}
	if len(d.Journal) != 4 {
		t.Fatalf("got %d journal entries, want 4", len(d.Journal))
	}
	for _, o := range b.inventory {
		var h applier.Handle
		if err := json.Unmarshal(o.Handle, &h); err != nil || h.Ref.UID == "" || h.Kind != "template" ||
			o.State != core.OutputCreated || !o.Managed {
			t.Errorf("%s: got state %s and handle %s, want a created, managed output with UID and kind", o.ID, o.State, o.Handle)
		}
	}
	c, err := b.client.CoreV1().ConfigMaps(b.namespace).Get(t.Context(), "c", metav1.GetOptions{})
	if err != nil || c.Data["uid"] == "" {
		t.Errorf("got data %v, %v; want the UID of b", c.Data, err)
	}

	// A second run does not reset the entries to planned.
	if _, err := b.run(chain); err != nil {
		t.Fatal(err)
	}
	if log := b.drainLog(); log[0] != "record c=Made" || strings.Contains(strings.Join(log, " "), "=Planned") {
		t.Errorf("second run: got calls %q, want the first entry recorded first, and none as planned", log)
	}

	if err := b.delete(); err != nil {
		t.Fatal(err)
	}
	log = b.drainLog()
	if mustIndex(t, log, "deleted c") > mustIndex(t, log, "delete b") || mustIndex(t, log, "deleted b") > mustIndex(t, log, "delete a") {
		t.Errorf("want dependents deleted first, got:\n%s", strings.Join(log, "\n"))
	}
	if len(b.inventory) != 0 {
		t.Errorf("got inventory %v, want it empty", b.inventory)
	}
	left, err := b.client.CoreV1().ConfigMaps(b.namespace).List(t.Context(), metav1.ListOptions{LabelSelector: kubernetes.OwnerKey})
	if err != nil || len(left.Items) != 0 {
		t.Errorf("got %d objects in the cluster, %v; want none", len(left.Items), err)
	}
}

func TestFailureSkipsOnlyDependents(t *testing.T) {
	b := newLoggingFixture(t)
	b.failOn = func(entry string) error {
		if entry == "apply b" {
			return errors.New("quota exceeded")
		}
		return nil
	}
	_, err := b.run(chain)
	if !core.IsCode(err, applier.CodeFailed) ||
		!strings.Contains(err.Error(), "resource b (core/ConfigMap): quota exceeded; skipped as a result: c") {
		t.Fatalf("got %v, want b failed and c skipped", err)
	}
	if details := core.AsError(err).Details; len(details) != 1 || details[0].Target != "b" {
		t.Errorf("got details %+v, want one for b", details)
	}
	log := b.drainLog()
	mustIndex(t, log, "applied a")
	mustIndex(t, log, "applied d") // d does not depend on b.
	if slices.Contains(log, "apply c") {
		t.Error("c was applied although b failed")
	}
	// A failed run retains all entries.
	if len(b.inventory) != 4 {
		t.Errorf("the inventory has %d outputs, want all 4", len(b.inventory))
	}
	// Entries that were planned but never created can be deleted too.
	b.failOn = nil
	if err := b.delete(); err != nil {
		t.Fatal(err)
	}
	if len(b.inventory) != 0 {
		t.Errorf("got inventory %v, want it empty", b.inventory)
	}
}

// If an outcome cannot be recorded because the lease was lost, the run fails. The planned entries are enough to
// delete the created objects.
func TestDeployStopsWhenJournalWriteFails(t *testing.T) {
	b := newLoggingFixture(t)
	lost := core.Errorf(core.CodeFenced, "another worker holds the lease")
	b.failOn = func(entry string) error {
		if strings.HasPrefix(entry, "record") && strings.Contains(entry, "=Made") {
			return lost
		}
		return nil
	}
	if _, err := b.run(chain); !core.IsCode(err, core.CodeFenced) {
		t.Fatalf("got %v, want a fencing error", err)
	}
	b.failOn = nil
	for i := range b.inventory { // Reset the entries to their planned state.
		var h applier.Handle
		if err := json.Unmarshal(b.inventory[i].Handle, &h); err != nil {
			t.Fatal(err)
		}
		h.Ref.UID = ""
		b.inventory[i].Handle = mustJSON(h)
		b.inventory[i].State = core.OutputPlanned
	}
	if err := b.delete(); err != nil {
		t.Fatal(err)
	}
	left, err := b.client.CoreV1().ConfigMaps(b.namespace).List(t.Context(), metav1.ListOptions{LabelSelector: kubernetes.OwnerKey})
	if err != nil || len(left.Items) != 0 {
		t.Errorf("got %d objects in the cluster, %v; want none", len(left.Items), err)
	}
}

func TestFailedDeleteRetainsDependencies(t *testing.T) {
	b := newLoggingFixture(t)
	if _, err := b.run(chain); err != nil {
		t.Fatal(err)
	}
	b.failOn = func(entry string) error {
		if entry == "delete b" {
			return errors.New("denied")
		}
		return nil
	}
	err := b.delete()
	if !core.IsCode(err, applier.CodeDeleteFailed) || !strings.Contains(err.Error(), "ConfigMap/b was not deleted: denied") {
		t.Errorf("got %v, want the deletion of b to fail", err)
	}
	var left []string
	for _, o := range b.inventory {
		left = append(left, o.ID.Name())
	}
	slices.Sort(left)
	if got := strings.Join(left, " "); got != "a b" {
		t.Errorf("got inventory %s, want b and its dependency a", got)
	}
}

func TestInvalidRecipeIsRejectedBeforeAnyWrite(t *testing.T) {
	b := newLoggingFixture(t)
	kube := `"contentVersion":"1.0.0.0","languageVersion":"2.0","imports":{"k":{"provider":"Kubernetes"%s}}`
	for name, c := range map[string]struct{ text, want string }{
		"duplicate object": {fmt.Sprintf("{"+kube, "") + `,"resources":{
			"x":{"import":"k","type":"core/Secret@v1","properties":{"metadata":{"name":"s"}}},
			"y":{"import":"k","type":"core/Secret@v1","properties":{"metadata":{"name":"s"}}}}}`, "x and y are the same object"},
		"credentials": {fmt.Sprintf("{"+kube, `,"config":{"kubeConfig":"apiVersion: v1"}`) + `,"resources":{
			"x":{"import":"k","type":"core/Secret@v1","properties":{"metadata":{"name":"s"}}}}}`, `import "k" sets a kubeConfig`},
		"control plane resource": {`{"contentVersion":"1.0.0.0","resources":[{"type":"A.B/c","apiVersion":"1","name":"n"}]}`,
			"no control plane is available"},
		"dry run failure": {fmt.Sprintf("{"+kube, "") + `,"resources":{
			"x":{"import":"k","type":"core/Secret@v1","properties":{"metadata":{"name":"s"}}},
			"y":{"import":"k","type":"core/Service@v1","properties":{"metadata":{"name":"s"},"spec":{"ports":[{"port":0}]}}}}}`,
			"spec.ports[0].port"},
	} {
		_, err := b.run(c.text)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want an error with %q", name, err, c.want)
		}
		if log := b.drainLog(); len(log) > 0 {
			t.Errorf("%s: got calls %v, want none", name, log)
		}
	}
}

func TestExistingResourceIsOnlyRead(t *testing.T) {
	b := newLoggingFixture(t)
	text := `{"contentVersion":"1.0.0.0","languageVersion":"2.0","imports":{"k":{"provider":"Kubernetes"}},"resources":{
	 "ca":{"existing":true,"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"kube-root-ca.crt"}}},
	 "none":{"existing":true,"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"missing"}}},
	 "x":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"x"},"data":{"n":"[reference('%s').metadata.name]"}}}}}`
	// Wait for the controller manager to create this ConfigMap in the new namespace.
	w, err := b.client.CoreV1().ConfigMaps(b.namespace).Watch(t.Context(), metav1.ListOptions{FieldSelector: "metadata.name=kube-root-ca.crt"})
	if err != nil {
		t.Fatal(err)
	}
	<-w.ResultChan()
	w.Stop()
	d, err := b.run(fmt.Sprintf(text, "ca"))
	if err != nil {
		t.Fatal(err)
	}
	if len(d.Journal) != 1 || d.Journal[0].LocalID != "x" {
		t.Errorf("got journal %v, want only x", d.Journal)
	}
	if _, err := b.run(fmt.Sprintf(text, "none")); err == nil || !strings.Contains(err.Error(), "missing does not exist") {
		t.Errorf("got %v, want an error for the missing resource", err)
	}
}
