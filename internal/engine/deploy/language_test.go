package deploy

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

func TestDeploySupportsAllTemplateForms(t *testing.T) {
	classic := func(resources, more string) string {
		return `{"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
			"contentVersion":"1.0.0.0","resources":[` + resources + `]` + more + `}`
	}
	for name, c := range map[string]struct{ text, own, objects, output string }{
		"resource array with references by name and ID": {
			text: classic(`{"type":"Test.X/things","apiVersion":"1","name":"b","dependsOn":["[resourceId('Test.X/things','a')]"],
				"properties":{"from":"[reference('a').v]","full":"[reference('a','1','Full').name]"}},
				{"type":"Test.X/things","apiVersion":"1","name":"a","properties":{"v":"7"}},
				{"type":"Test.X/sync","apiVersion":"1","name":"off","condition":false}`,
				`,"outputs":{"o":{"type":"string","value":"[concat(reference('b').from,reference('b').full)]"}}`),
			own: "a b", output: "7a"},
		"nested and top-level child resources": {
			text: classic(`{"type":"Test.X/sync","apiVersion":"1","name":"p","resources":[{"type":"kids","apiVersion":"1",
				"name":"in","dependsOn":["p"],"properties":{}}]},
				{"type":"Test.X/sync/kids","apiVersion":"1","name":"p/out","dependsOn":["[resourceId('Test.X/sync','p')]"]}`, ""),
			own: "p in out"},
		"nested deployment with outer scope": {
			text: classic(`{"type":"Test.X/sync","apiVersion":"1","name":"a","properties":{"v":"7"}},
				{"type":"Microsoft.Resources/deployments","apiVersion":"2021-04-01","name":"n","dependsOn":["a"],
				"properties":{"mode":"Incremental","template":{"contentVersion":"1.0.0.0",
				"resources":[{"type":"Test.X/sync","apiVersion":"1","name":"[variables('n')]",
				"properties":{"w":"[reference('a').v]"}}],"outputs":{"w":{"type":"string","value":"[variables('n')]"}}}}}`,
				`,"variables":{"n":"inner"},"outputs":{"o":{"type":"string","value":"[reference('n').outputs.w.value]"}}`),
			own: "a inner", output: "inner"},
		"linked": {
			text: classic(`{"type":"Microsoft.Resources/deployments","apiVersion":"2021-04-01","name":"l","properties":{
				"mode":"Incremental","templateLink":{"uri":"https://example.com/t/one.json"},"parameters":{"n":{"value":"x"}}}}`,
				`,"outputs":{"o":{"type":"string","value":"[reference('l').outputs.o.value]"}}`),
			own: "x-two", output: "two of x"},
		"loops over modules": {
			text: templateJSON(`"resources":{"m":{"copy":{"name":"m","count":3},"type":"Microsoft.Resources/deployments",
				"apiVersion":"2025-04-01","name":"[format('m{0}', copyIndex())]",
				"properties":{"expressionEvaluationOptions":{"scope":"inner"},
				"parameters":{"n":{"value":"[copyIndex()]"}},"template":` +
				templateJSON(`"parameters":{"n":{"type":"int"}},"resources":{"c":{"import":"k","type":"core/ConfigMap@v1",
					"properties":{"metadata":{"name":"[format('c{0}', parameters('n'))]"}}}},
				"outputs":{"n":{"type":"int","value":"[mul(parameters('n'),10)]"}}`) +
				`}}},"outputs":{"o":{"type":"string",
					"value":"[join(map(references('m'), lambda('d', string(lambdaVariables('d').outputs.n.value))), ',')]"}}`),
			objects: "c0 c1 c2", output: "0,10,20"},
		"resources of a loop read by index": {
			text: templateJSON(`"resources":{"r":{"copy":{"name":"r","count":2},"import":"k","type":"core/ConfigMap@v1",
				"properties":{"metadata":{"name":"[format('r{0}', copyIndex())]"},"data":{"v":"[string(copyIndex(5))]"}}}},
				"outputs":{"o":{"type":"string","value":"[reference('r[1]').data.v]"}}`),
			objects: "r0 r1", output: "6"},
		"user functions, variables and types": {
			text: templateJSON(`"definitions":{"name":{"type":"string","minLength":2}},
				"parameters":{"n":{"$ref":"#/definitions/name","defaultValue":"ab"}},
				"functions":[{"namespace":"f","members":{"twice":{"parameters":[{"name":"x","type":"string"}],
				"output":{"type":"string","value":"[concat(parameters('x'),parameters('x'))]"}}}}],
				"variables":{"copy":[{"name":"l","count":2,"input":"[copyIndex('l')]"}]},"resources":{` +
				cm("c", `{"v":"[f.twice(parameters('n'))]","l":"[string(variables('l'))]"}`, "") +
				`},"outputs":{"o":{"type":"string","value":"[concat(reference('c').data.v, reference('c').data.l)]"}}`),
			objects: "c", output: "abab[0,1]"},
		"extensions with configurations": {
			text: `{"contentVersion":"1.0.0.0","languageVersion":"2.2-experimental","extensions":{"k":{"name":"Kubernetes",
				"version":"1.0.0","config":{"namespace":{"type":"string","defaultValue":"other"}}}},
				"resources":{"c":{"extension":"k","type":"core/ConfigMap","apiVersion":"v1",
				"properties":{"metadata":{"name":"c"}}}},"outputs":{"o":{"type":"string","value":"[reference('c').metadata.name]"}}}`,
			objects: "c", output: "c"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			s.e.opts.Link = func(_ context.Context, l template.Link) ([]byte, error) {
				switch l.URI {
				case "https://example.com/t/one.json":
					return []byte(`{"contentVersion":"1.0.0.0","parameters":{"n":{"type":"string"}},"resources":[{
						"type":"Microsoft.Resources/deployments","apiVersion":"2021-04-01","name":"two","properties":{"mode":"Incremental",
						"templateLink":{"relativePath":"two.json"},"parameters":{"n":{"value":"[parameters('n')]"}}}}],
						"outputs":{"o":{"type":"string","value":"[reference('two').outputs.o.value]"}}}`), nil
				case "https://example.com/t/two.json":
					return []byte(`{"contentVersion":"1.0.0.0","parameters":{"n":{"type":"string"}},
						"resources":[{"type":"Test.X/sync","apiVersion":"1","name":"[concat(parameters('n'),'-two')]"}],
						"outputs":{"o":{"type":"string","value":"[concat('two of ',parameters('n'))]"}}}`), nil
				}
				return nil, core.Errorf(core.CodeNotFound, "no template at %s", l.URI)
			}
			res := s.mustDeploy(c.text)
			var own, objects []string
			for _, a := range res.Resources {
				name := a.ID[strings.LastIndex(a.ID, "/")+1:]
				if a.Scope == nil {
					own = append(own, name)
				} else {
					objects = append(objects, name)
				}
			}
			if got := strings.Join(own, " "); got != c.own {
				t.Errorf("got control plane resources %q, want %q", got, c.own)
			}
			if got := strings.Join(objects, " "); got != c.objects {
				t.Errorf("got objects %q, want %q", got, c.objects)
			}
			if c.output != "" && (len(res.Outputs) != 1 || fmt.Sprint(res.Outputs[0].Value) != c.output) {
				t.Errorf("got outputs %v, want %q", res.Outputs, c.output)
			}
		})
	}
}

// lateIDTarget differs from the Kubernetes target: it assigns IDs on creation, does not support previews, and
// declares parts of its configuration secret.
type lateIDTarget struct {
	extension.Unsupported
	created map[string]bool
}

func (o *lateIDTarget) Identify(ctx context.Context, r extension.Resource) (extension.State, error) {
	return o.Preview(ctx, r)
}

func (o *lateIDTarget) Preview(context.Context, extension.Resource) (extension.State, error) {
	return extension.State{}, core.Errorf(extension.CodePreviewNotSupported, "previews are not supported")
}

func (o *lateIDTarget) Apply(_ context.Context, r extension.Resource) (extension.State, error) {
	name := fmt.Sprint(r.Properties["name"])
	o.created[name] = true
	ids := mustJSON(map[string]any{"serial": "no-" + name})
	return extension.State{Ref: extension.Ref{
		ID: extension.ResourceID("Odd", "here", r.Type, ids), Type: r.Type, Identifiers: ids, UID: name, ConfigID: "here",
	},
		Properties: map[string]any{"name": name, "serial": "no-" + name}, Secret: []string{"/token", "/deep/key"}}, nil
}

func (o *lateIDTarget) Get(_ context.Context, ref extension.Ref) (extension.State, error) {
	return extension.State{}, core.Errorf(core.CodeNotFound, "%s not found", ref.Identifiers)
}

func (o *lateIDTarget) Delete(_ context.Context, ref extension.Ref) error {
	delete(o.created, ref.UID)
	return nil
}

func (o *lateIDTarget) ConfigID(context.Context) (string, error) { return "", nil }

func (*lateIDTarget) Examine(_ context.Context, ref extension.Ref, _ extension.Inquiry) (extension.Finding, error) {
	return extension.Unexamined(ref), nil
}

type resolverFunc func(s extension.Scope, secrets extension.Secrets) (extension.Target, error)

func (r resolverFunc) Resolve(
	_ context.Context, _ *extension.RunCache, s extension.Scope, secrets extension.Secrets,
) (extension.Target, error) {
	return r(s, secrets)
}

// A resource whose ID is assigned on creation is recorded in advance, recognized by the next attempt, and
// deleted by the reference that its target returned.
func TestResourcesWithTargetAssignedIDsAreTracked(t *testing.T) {
	s := newFixture(t)
	target := &lateIDTarget{created: map[string]bool{}}
	var given []extension.Secrets
	s.e.useResolver(resolverFunc(func(sc extension.Scope, secrets extension.Secrets) (extension.Target, error) {
		given = append(given, secrets)
		return target, nil
	}))
	q := s.request(`{"contentVersion":"1.0.0.0","languageVersion":"2.0","parameters":{"pw":{"type":"securestring"}},
	 "imports":{"odd":{"provider":"Odd","version":"2.0.0","config":{"url":"https://x","token":"abc-not-for-keeping",
	 "deep":{"key":"def-not-for-keeping","n":1},"pw":"[parameters('pw')]"}}},
	 "resources":{"a":{"import":"odd","type":"Things/one","properties":{"name":"a"}},"b":{"import":"odd","type":"Things/one",
	 "properties":{"name":"[reference('a').serial]"}}}}`)
	q.Parameters = map[string]any{"pw": "ghi-not-for-keeping"}
	res, err := s.e.Deploy(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	if symbols(res.Resources) != "a b" || !target.created["a"] || !target.created["no-a"] {
		t.Fatalf("reported %q and created %v, want both resources", symbols(res.Resources), target.created)
	}
	if given[0]["pw"] != "ghi-not-for-keeping" {
		t.Errorf("the resolver got secrets %v, want pw", given)
	}
	if a := res.Resources[0]; string(a.Identifiers) != `{"serial":"no-a"}` ||
		!strings.HasPrefix(a.Output, "/planes/extensions/Odd/places/") || a.Identity.ConfigID != "here" ||
		fmt.Sprint(a.Config) != "map[deep:map[n:1] url:https://x]" {
		t.Errorf("got %+v, want the target's identifiers and a configuration without secrets", a)
	}
	for _, text := range []string{string(mustJSON(s.j.previous())), string(mustJSON(res))} {
		if strings.Contains(text, "not-for-keeping") {
			t.Errorf("a secret was stored: %s", text)
		}
	}
	if len(s.j.previous()) != 2 {
		t.Errorf("got journal %v, want 2 entries", s.j.previous())
	}
	// Another attempt of the run creates nothing, and a new run reuses the entries.
	last := target.created
	target.created = map[string]bool{}
	q.Previous = s.j.previous()
	if _, err := s.e.Deploy(t.Context(), q); err == nil || len(target.created) > 0 {
		t.Errorf("created %v with error %v, want nothing created and an error", target.created, err) // Get always fails, so a cannot be read.
	}
	target.created = last
	q.Run, q.Previous = "run-2", s.j.previous()
	if _, err := s.e.Deploy(t.Context(), q); err != nil || len(s.j.previous()) != 2 {
		t.Errorf("got %v and journal %v, want success and 2 entries", err, s.j.previous())
	}
	if _, err := s.e.Remove(t.Context(), applier.RemoveRequest{
		Cause: deletion.OwnerDeleted, Outputs: s.j.previous(), Record: s.j.record,
	}); err != nil || len(target.created) > 0 {
		t.Errorf("got resources %v, %v; want everything deleted", target.created, err)
	}
}

func TestRecipesOfResourcesWithLongNamesDeploy(t *testing.T) {
	nameInTemplate := func(name string) any {
		s := newFixture(t)
		s.base.ID, s.base.Name = core.ID{}, name
		return s.mustDeploy(templateJSON(`"resources":{},"outputs":{"o":{"type":"string","value":"[deployment().name]"}}`)).Outputs[0].Value
	}
	longest := "recipe-" + strings.Repeat("a", 57)
	if got := nameInTemplate(longest); got != longest {
		t.Errorf("got %v, want a name within the limit unchanged", got)
	}
	first, again, other := nameInTemplate(longest+"a"), nameInTemplate(longest+"a"), nameInTemplate(longest+"b")
	if first != again || first == other {
		t.Errorf("shortened names must be stable and distinct: %v, %v, %v", first, again, other)
	}
}
