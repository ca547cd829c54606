// Package recordstest is the conformance suite for implementations of [stack.Records].
package recordstest

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/stack"
)

// Run runs the suite. The open function returns two views of the same empty store, as two processes would have.
func Run(t *testing.T, open func(t *testing.T) (first, second stack.Records)) {
	for name, test := range map[string]func(t *testing.T, first, second stack.Records){
		"saved records are visible to other processes":                testPersistence,
		"a locked stack rejects a second update and names the holder": testLock,
		"a removed stack is not found or listed":                      testRemoval,
		"an unused session leaves no record":                          testUnusedSession,
	} {
		t.Run(name, func(t *testing.T) {
			first, second := open(t)
			test(t, first, second)
		})
	}
}

var id = core.GroupID("g").Resource(stack.Type, "Shop.1")
var other = core.GroupID("g").Resource(stack.Type, "shop-1")

func row(name, text string) core.Output {
	return core.Output{
		ID: core.KubernetesID("local", "ns", "", "ConfigMap", name), LocalID: name, State: core.OutputCreated, Handle: json.RawMessage(text),
	}
}

func mustOpen(t *testing.T, r stack.Records, id core.ID) stack.Session {
	t.Helper()
	s, err := r.Open(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func testPersistence(t *testing.T, first, second stack.Records) {
	if _, err := first.Read(t.Context(), id); !core.IsCode(err, core.CodeNotFound) || !strings.Contains(err.Error(), "Shop.1") {
		t.Fatalf("Read of a missing stack = %v, want NotFound with its name", err)
	}
	s := mustOpen(t, first, id)
	if got := s.Record(); !got.ID.Equal(id) || got.State != "" || len(s.Journal()) != 0 {
		t.Fatalf("record of a new stack = %+v, want only an id and an empty journal", got)
	}
	must(t, s.SaveOutputs(t.Context(), []core.Output{row("a", `{"run":"1"}`), row("b", `{"run":"1"}`)}, nil))
	must(t, s.SaveOutputs(t.Context(), []core.Output{row("b", `{"run":"2"}`), row("c", `{"run":"2"}`)}, []core.ID{row("a", "").ID}))
	want := stack.Record{ID: id, Unmanage: stack.Detach, State: stack.StateSucceeded, Resources: []stack.Managed{{
		Affected: deploy.Affected{
			Scope: &deploy.Scope{Type: "Cluster", ID: "local"}, ID: "/planes/Kubernetes/x/y", Identity: &deploy.Identity{ConfigID: "c", UID: "u"},
			DependsOn: []string{"x"},
		},
		Status: stack.StatusManaged,
	}}}
	must(t, s.Save(t.Context(), want))
	got, err := second.Read(t.Context(), id)
	must(t, err)
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
	must(t, s.Close())
	s = mustOpen(t, second, id)
	journal := s.Journal()
	if len(journal) != 2 || journal[0].LocalID != "b" || !strings.Contains(string(journal[0].Handle), "2") ||
		journal[1].LocalID != "c" || !reflect.DeepEqual(s.Record(), want) {
		t.Fatalf("got journal %+v and record %+v, want entries b and c of run 2 and the saved record", journal, s.Record())
	}
	must(t, s.Close())
}

func testLock(t *testing.T, first, second stack.Records) {
	s := mustOpen(t, first, id)
	if _, err := second.Open(t.Context(), id); !core.IsCode(err, core.CodeConflict) || !strings.Contains(err.Error(), "process ") ||
		!strings.Contains(err.Error(), "Shop.1") {
		t.Fatalf("second Open = %v, want a Conflict that names the holder and the stack", err)
	}
	must(t, s.Save(t.Context(), stack.Record{ID: id, State: stack.StateDeploying}))
	if _, err := second.Open(t.Context(), id); !core.IsCode(err, core.CodeConflict) {
		t.Fatalf("second Open after Save = %v, want Conflict", err)
	}
	must(t, s.Close())
	s = mustOpen(t, second, id)
	if s.Record().State != stack.StateDeploying {
		t.Fatalf("record = %+v, want state deploying", s.Record())
	}
	must(t, s.Close())
}

func testRemoval(t *testing.T, first, second stack.Records) {
	for _, id := range []core.ID{id, other} {
		s := mustOpen(t, first, id)
		must(t, s.Save(t.Context(), stack.Record{ID: id, State: stack.StateSucceeded}))
		must(t, s.Close())
	}
	list, err := second.List(t.Context())
	must(t, err)
	if len(list) != 2 || list[0].ID.Name() != "shop-1" || list[1].ID.Name() != "Shop.1" {
		t.Fatalf("List = %+v, want shop-1 and Shop.1", list)
	}
	s := mustOpen(t, second, id)
	must(t, s.Remove(t.Context()))
	must(t, s.Close())
	if _, err := first.Read(t.Context(), id); !core.IsCode(err, core.CodeNotFound) {
		t.Fatalf("Read after Remove = %v, want NotFound", err)
	}
	if list, err = first.List(t.Context()); err != nil || len(list) != 1 || !list[0].ID.Equal(other) {
		t.Fatalf("List = %+v, %v, want only shop-1", list, err)
	}
}

func testUnusedSession(t *testing.T, first, _ stack.Records) {
	must(t, mustOpen(t, first, id).Close())
	if list, err := first.List(t.Context()); err != nil || len(list) != 0 {
		t.Fatalf("List = %+v, %v, want no records", list, err)
	}
}
