//go:build integration

package kubernetes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

func TestDefinitionThatIsCreatedAgainIsWaitedFor(t *testing.T) {
	b := newFixture(t, Options{})
	group := b.namespace + ".again.example.com"
	definition := b.resource("apiextensions.k8s.io/CustomResourceDefinition", `{"metadata":{"name":"gadgets.`+group+`"},
		"spec":{"group":"`+group+`","scope":"Namespaced","names":{"kind":"Gadget","plural":"gadgets"},
		"versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object"}}}]}}`)
	// Another connection deletes the definition, so the target's cache is stale.
	other, _ := b.recordedTarget(Options{})
	if err := other.Delete(t.Context(), b.apply(definition).Ref); err != nil {
		t.Fatal(err)
	}
	gadget := b.resource(group+"/Gadget", `{"metadata":{"name":"g"}}`)
	for {
		fresh, _ := b.recordedTarget(Options{})
		if _, err := fresh.Preview(t.Context(), gadget); isNotServed(err) {
			break // The API server has noticed the deletion.
		}
	}
	run := b.target.ForRun(&extension.RunCache{}, extension.Unrestricted)
	if _, err := run.Preview(t.Context(), definition); err != nil {
		t.Fatal(err)
	}
	// The definition is created only when the object frees its slot to wait for it.
	gadget.Hooks.OnIdle = func() func() error {
		b.apply(definition)
		return func() error { return nil }
	}
	if _, err := run.Apply(t.Context(), gadget); err != nil {
		t.Error(err)
	}
}

func TestAllocatedNodePortNamesOnlyTheOwnersService(t *testing.T) {
	b := newFixture(t, Options{})
	service := func(name string, port any) extension.Resource {
		return b.resource("core/Service",
			fmt.Sprintf(`{"metadata":{"name":%q},"spec":{"type":"NodePort","ports":[{"port":80,"nodePort":%v}]}}`, name, port))
	}
	port := objectsAt(b.apply(service("former", 0)).Properties, "spec", "ports")[0]["nodePort"]
	_, err := b.target.Apply(t.Context(), service("renamed", port))
	wantError(t, err, core.CodeInvalidTemplate, "held by Service "+b.namespace+"/former")
	_, err = b.target.Apply(t.Context(), withOwner(ownerB, service("renamed", port)))
	if err == nil || strings.Contains(err.Error(), "former") {
		t.Errorf("another owner got %v, want an error that does not name the Service", err)
	}
}
