//go:build integration

package e2e

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/test/e2e/walkthrough"
)

// TestWalkthrough runs the same steps as the demo and checks the result of each.
func TestWalkthrough(t *testing.T) {
	i := newInstallation(t)
	charts, err := filepath.Abs("../../examples/demo")
	if err != nil {
		t.Fatal(err)
	}
	w := &walkthrough.Walk{Bin: i.bin, Dir: i.dir, Charts: charts, Namespace: "demo", Reporter: walkthrough.Log(t.Log)}
	if err := w.Connect(t.Context()); err != nil {
		t.Fatal(err)
	}
	for n, s := range walkthrough.Steps() {
		ok := t.Run(fmt.Sprintf("%d %s", n+1, s.Title), func(t *testing.T) {
			w.Reporter = walkthrough.Log(t.Log)
			if err := s.Do(t.Context(), w); err != nil {
				t.Fatalf("walkthrough failed: %v%s", err, i.logs())
			}
		})
		if !ok {
			t.FailNow() // Each step depends on the previous ones.
		}
	}

	t.Run("also works in the default namespace", func(t *testing.T) {
		w := &walkthrough.Walk{Bin: i.bin, Dir: i.dir, Charts: charts, Namespace: "default", Reporter: walkthrough.Log(t.Log)}
		if err := w.Connect(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := w.RunFreshInstall(t.Context()); err != nil {
			t.Fatalf("walkthrough failed: %v%s", err, i.logs())
		}
	})
	t.Run("one command deploys the Bicep example", i.testBicepExample)
	t.Run("a Recipe with a type of the first Radius releases works", i.testOlderType)
	t.Run("radial doctor finds only the faults that are added", i.testDoctor)
}

// testOlderType requests a Redis as Radius' first examples did, with a type of Applications.Link.
func (i installation) testOlderType(t *testing.T) {
	i.kubectl(t, `{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db},
  spec: {type: Applications.Link/redisCaches, secretName: older}}`, "create", "-n", "default", "-f", "-")
	i.kubectl(t, "", "wait", "recipe/db", "-n", "default", "--for=condition=Ready", "--timeout=3m")
	if url := i.kubectl(t, "", "get", "secret/older", "-n", "default", "-o", "jsonpath={.data.url}"); url == "" {
		t.Error("the Secret has no url")
	}
	i.kubectl(t, "", "delete", "recipe/db", "-n", "default")
}
