package application

import (
	"context"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
)

func TestRefuseFilesRejectsOnlyFileTemplates(t *testing.T) {
	called := false
	kinds := map[string]resource.Kind{
		strings.ToLower(TypeEnvironment): {Check: func(context.Context, resource.Subject) error { called = true; return nil }},
		strings.ToLower(typePack):        {},
	}
	RefuseFiles(kinds)
	recipe := func(path string) map[string]any {
		return map[string]any{"templateKind": "template", "templatePath": path}
	}
	environment := func(paths ...string) resource.Subject {
		recipes := map[string]any{}
		for i, p := range paths {
			recipes[string(rune('a'+i))] = recipe(p)
		}
		return resource.Subject{Properties: map[string]any{"recipes": map[string]any{"My.Company/queues": recipes}}}
	}
	check := func(kind string, s resource.Subject) error { return kinds[strings.ToLower(kind)].Check(t.Context(), s) }

	if err := check(TypeEnvironment, environment("registry.example.com/r:1")); err != nil || !called {
		t.Errorf("registry template: error = %v, original check called = %t; want nil, true", err, called)
	}
	if err := check(TypeEnvironment, resource.Subject{Properties: map[string]any{}}); err != nil {
		t.Errorf("no recipes: error = %v, want nil", err)
	}
	err := check(TypeEnvironment, environment("file:///a.json", "registry.example.com/r:1", "FILE:///c.json"))
	e := core.AsError(err)
	if !core.IsCode(err, core.CodeInvalidContent) || len(e.Details) != 2 ||
		e.Target != "properties.recipes.My.Company/queues.a.templatePath" || !strings.Contains(e.Message, "--recipe-registry") {
		t.Errorf("two file templates: got %v, target %q, %d details; want the first as target and 2 details", err, e.Target, len(e.Details))
	}
	pack := resource.Subject{
		Properties: map[string]any{
			"recipes": map[string]any{"My.Company/queues": map[string]any{"kind": "template", "source": "file:///a.json"}},
		},
	}
	if err := check(typePack, pack); !core.IsCode(err, core.CodeInvalidContent) {
		t.Errorf("recipe pack: error = %v, want invalid content", err)
	}
}
