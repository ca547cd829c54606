package deploy

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
)

func givenConfigMap(name, value string, dependsOn ...string) applier.Object {
	return applier.Object{Name: name, Type: "core/ConfigMap", APIVersion: "v1", DependsOn: dependsOn, Body: map[string]any{
		"metadata": map[string]any{"name": name}, "data": map[string]any{"value": value},
	}}
}

func (s *fixture) applyItems(items ...applier.Object) (*applier.Result, error) {
	q := applier.Request{Settings: s.base.Settings, Objects: items}
	q.Previous = s.j.previous()
	return s.e.Apply(s.Context(), q)
}

func TestItemsAreNotEvaluated(t *testing.T) {
	const text = "[fail('value')]"
	s := newFixture(t)
	given := givenConfigMap("a'][fail('name')]['", text)
	given.Read = true
	res, err := s.applyItems(given)
	if err != nil {
		t.Fatal(err)
	}
	if got := core.StringAt(res.States[given.Name].Properties, "data", "value"); got != text {
		t.Errorf("the object has the value %q, want %q", got, text)
	}
}

// Earlier releases applied charts, containers and grants as templates, and their runs must continue.
func TestItemsResumeTheJournalOfATemplate(t *testing.T) {
	text := templateJSON(`"resources":{` + cm("a", `{"value":"1"}`, "") + `,` + cm("b", `{"value":"2"}`, `"dependsOn":["a"]`) + `}`)
	items := []applier.Object{givenConfigMap("b", "2", "a"), givenConfigMap("a", "1")}
	items[1].Read = true
	whole, resumed := newFixture(t), newFixture(t)
	whole.base.Owner, resumed.base.Owner = owner, owner
	want := whole.mustDeploy(text)

	ctx, kill := context.WithCancelCause(t.Context())
	resumed.backend.before = func(call string) error {
		if call == "apply main/ns/b" {
			kill(errKilled)
			return errKilled
		}
		return nil
	}
	if _, err := resumed.e.Deploy(ctx, resumed.request(text)); !errors.Is(err, errKilled) {
		t.Fatalf("got %v, want the kill", err)
	}
	resumed.backend.before = nil
	resumed.backend.drainLog()
	got, err := resumed.applyItems(items...)
	if err != nil {
		t.Fatal(err)
	}
	if calls := resumed.backend.calls("apply"); !slices.Equal(calls, []string{"apply main/ns/b"}) {
		t.Errorf("got the calls %v, want only b applied", calls)
	}
	if got, want := string(mustJSON(got.Journal)), string(mustJSON(want.Journal)); got != want {
		t.Errorf("got the journal\n%s\nwant\n%s", got, want)
	}
	if value := core.StringAt(got.States["a"].Properties, "data", "value"); value != "1" {
		t.Errorf("the state of a has the value %q, want that which the first attempt wrote", value)
	}
}

func TestObjectsOfARecipeShareACommitAfterTheirPlan(t *testing.T) {
	const hook = applier.HookPrefix + "b"
	for name, c := range map[string]struct {
		kind, second string
		want         []int
	}{
		"a recipe":             {"template", "b", []int{3, 3}},
		"a recipe with a hook": {"helm", hook, []int{3, 2, 1}},
		"a stack":              {"", "b", []int{3, 1, 1, 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newFixture(t)
			s.base.Owner, s.base.Kind = owner, c.kind
			s.backend.before = func(call string) error {
				if !strings.HasPrefix(call, "apply") {
					return nil
				}
				if len(s.j.previous()) != 3 {
					t.Errorf("%s: %s precedes the commit of the plan", name, call)
				}
				time.Sleep(time.Millisecond)
				return nil
			}

			second := givenConfigMap("b", "", "a")
			second.Name = c.second
			if _, err := s.applyItems(givenConfigMap("a", ""), second, givenConfigMap("c", "", c.second)); err != nil {
				t.Fatal(err)
			}
			var entries []int
			for _, commit := range s.j.commits {
				entries = append(entries, len(strings.Fields(commit)))
			}
			if !slices.Equal(entries, c.want) {
				t.Errorf("%s: got the commits %q, want %v entries in them", name, s.j.commits, c.want)
			}
		})
	}
}

func TestFailedItemSkipsItsDependents(t *testing.T) {
	s := newFixture(t)
	s.backend.before = func(call string) error {
		if call == "apply main/ns/a" {
			return core.Errorf(core.CodeForbidden, "refused")
		}
		return nil
	}
	_, err := s.applyItems(givenConfigMap("a", ""), givenConfigMap("b", "", "a"), givenConfigMap("c", ""))
	const want = "resource a (core/ConfigMap): refused; skipped as a result: b"
	if !core.IsCode(err, applier.CodeFailed) || !strings.Contains(err.Error(), want) || s.backend.names() != "main/ns/c" {
		t.Errorf("got %v and the objects %q, want %q and only c", err, s.backend.names(), want)
	}
}
