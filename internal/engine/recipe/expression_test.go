package recipe

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestExpandEvaluatesContextExpressions(t *testing.T) {
	t.Parallel()
	c := Context{
		Resource: ContextResource{ID: "/planes/x", Name: "db", Type: "Radius.Data/things",
			Properties:  map[string]any{"port": 6379, "bytes": 4e6, "size": "M", "list": []any{1}, "none": nil},
			Connections: map[string]ContextConnection{"cache": {Name: "c", Properties: map[string]any{"host": "h"}}}},
		Application: ContextRef{Name: "app"},
		Runtime:     ContextRuntime{Kubernetes: &ContextKubernetes{Namespace: "ns"}},
	}
	for name, test := range map[string]struct{ value, want, wantErr string }{
		"string":              {value: `"{{context.resource.name}}"`, want: `"db"`},
		"number":              {value: `" {{ context.resource.properties.port }} "`, want: `6379`},
		"array":               {value: `"{{context.resource.properties.list}}"`, want: `[1]`},
		"interpolation":       {value: `"{{context.application.name}}-{{context.resource.properties.port}}!"`, want: `"app-6379!"`},
		"interpolated number": {value: `"{{context.resource.properties.bytes}}B"`, want: `"4000000B"`},
		"nested":              {value: `{"a":["{{context.runtime.kubernetes.namespace}}"],"b":1}`, want: `{"a":["ns"],"b":1}`},
		"connection property": {value: `"{{context.resource.connections.cache.properties.host}}"`, want: `"h"`},
		"nested conditional": {value: `"{{context.resource.properties.size == \"S\" ? \"small\" : ` +
			`context.resource.properties.size == \"M\" ? \"medium\" : \"large\"}}"`, want: `"medium"`},
		"condition on null":   {value: `"{{context.resource.properties.tier == \"S\" ? \"small\" : \"large\"}}"`, want: `"large"`},
		"missing property":    {value: `"{{context.resource.properties.tier}}"`},
		"null property":       {value: `"{{context.resource.properties.none}}"`},
		"missing parent":      {value: `"{{context.resource.properties.tier.name}}"`},
		"no expression":       {value: `"{{ is text"`, want: `"{{ is text"`},
		"Helm's braces":       {value: `"{{ .Release.Name }}-{{- include \"a\" . }}"`, want: `"{{ .Release.Name }}-{{- include \"a\" . }}"`},
		"Helm's quoted text":  {value: `"{{ \"a\" | quote }}{{context.resource.name}}"`, want: `"{{ \"a\" | quote }}db"`},
		"inside other braces": {value: `"{{ f {{context.resource.name}} }} {{{context.resource.name}}}"`, want: `"{{ f db }} {db}"`},
		"escaped braces":      {value: `"{{\"{{\"}}context.a}}"`, want: `"{{context.a}}"`},
		"misspelt context":    {value: `"{{contxt.resource.name}}"`, wantErr: `unknown field "contxt"`},
		"unknown field": {value: `"{{context.resource.nam}}"`,
			wantErr: `the parameter "p": {{context.resource.nam}}: unknown field "nam" in "context.resource.nam" ` +
				`(available: connections, id, name, properties, type)`},
		"unknown connection":  {value: `"{{context.resource.connections.db.id}}"`, wantErr: `unknown field "db"`},
		"interpolated null":   {value: `"a-{{context.resource.properties.tier}}"`, wantErr: "cannot interpolate a null value"},
		"field of a string":   {value: `"{{context.resource.name.x}}"`, wantErr: "its parent is not an object"},
		"missing else branch": {value: `"{{context.resource.name == \"x\" ? \"y\"}}"`, wantErr: `expected ":"`},
		"trailing input":      {value: `"{{context.resource.name context}}"`, wantErr: `unexpected "context"`},
	} {
		var v any
		if err := json.Unmarshal([]byte(test.value), &v); err != nil {
			t.Fatal(err)
		}
		got, err := ExpandParameters(map[string]any{"p": v}, c)
		switch {
		case test.wantErr != "":
			if core.CodeOf(err) != core.CodeRecipeInvalid || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("%s: got %v, want an error with %q", name, err, test.wantErr)
			}
		case err != nil:
			t.Errorf("%s: unexpected error: %v", name, err)
		case test.want == "":
			if _, ok := got["p"]; ok {
				t.Errorf("%s: got %v, want the parameter omitted", name, got["p"])
			}
		default:
			if raw, _ := json.Marshal(got["p"]); string(raw) != test.want {
				t.Errorf("%s: got %s, want %s", name, raw, test.want)
			}
		}
	}
}

func TestEveryPartOfTheContextIsAPlaceholder(t *testing.T) {
	c := Context{
		Resource: ContextResource{Properties: map[string]any{"a": "b"}, Connections: map[string]ContextConnection{"db": {}}},
		Runtime:  ContextRuntime{Kubernetes: &ContextKubernetes{Owner: &ContextOwner{UID: "1"}}},
		Azure:    &ContextAzure{ResourceNameHash: "2"}, AWS: &ContextAWS{Region: "north"},
	}
	var visit func(path string, want any)
	visit = func(path string, want any) {
		if fields, ok := want.(map[string]any); ok {
			for name, inner := range fields {
				visit(path+"."+name, inner)
			}
		} else if got, err := ExpandParameters(map[string]any{"p": "{{" + path + "}}"}, c); err != nil || got["p"] != want {
			t.Errorf("%s: got %v, %v; want %v", path, got, err, want)
		}
	}
	visit("context", asJSON(c))
}

func TestRecipeWithAContextKeepsBracesThatAreNoValidPlaceholder(t *testing.T) {
	got, err := ExpandValid(map[string]any{"p": `{{context.resource.name}} {{context.user}} {{"a"}}`},
		Context{Resource: ContextResource{Name: "db"}})
	if want := `db {{context.user}} {{"a"}}`; err != nil || got["p"] != want {
		t.Errorf("got %v, %v; want %s", got, err, want)
	}
}

func checkBraces(t *testing.T, text string) {
	got, err := ExpandParameters(map[string]any{"p": text}, Context{})
	if !strings.ContainsAny(text, `"cC.`) && (err != nil || got["p"] != text) {
		t.Errorf("%q became %v, %v", text, got, err)
	}
}

func TestTextWithoutPlaceholdersIsUnchanged(t *testing.T) {
	pieces, random := []string{"{", "{{", "}", "}}", " ", "a", `"`, "context.resource.name"}, rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		text := ""
		for range random.IntN(8) {
			text += pieces[random.IntN(len(pieces))]
		}
		checkBraces(t, text)
	}
}

func FuzzPlaceholders(f *testing.F) {
	f.Add(`{{ a {{"{{"}} {{context.resource.name}}`)
	f.Fuzz(checkBraces)
}

func TestExpandLeavesSuppliedParametersUnchanged(t *testing.T) {
	const text = "{{context.resource.name}}"
	got, err := ExpandParameters(map[string]any{"registered": text, "supplied": text},
		Context{Resource: ContextResource{Name: "db"}}, "supplied")
	if err != nil || got["registered"] != "db" || got["supplied"] != text {
		t.Errorf("got %v, %v; want only the registered parameter expanded", got, err)
	}
}

func TestExpandRejectsOversizedResults(t *testing.T) {
	c := Context{Resource: ContextResource{Name: strings.Repeat("x", 1<<20)}}
	_, err := ExpandParameters(map[string]any{"p": strings.Repeat("{{context.resource.name}}", 10)}, c)
	if !core.IsCode(err, core.CodeRecipeInvalid) {
		t.Errorf("got %v, want an invalid recipe error", err)
	}
}

func TestMistakesInPlaceholdersOfTheContextAreNeverPassedOn(t *testing.T) {
	for name, expand := range map[string]func(map[string]any, Context, ...string) (map[string]any, error){
		"without a context parameter": ExpandParameters, "with one": ExpandValid,
	} {
		for _, v := range []any{
			"{{context.resource.nmae}}", "{{context.resouce.name}}", "{{contxt.resource.name}}", "{{context.aws.region}}",
			"db-{{context.resource.properties.missing}}", "{{context.resource.name | upper}}", "{{context.resource.name}",
			map[string]any{"{{context.resource.name}}": "a"},
		} {
			if got, err := expand(map[string]any{"p": v}, Context{}); !core.IsCode(err, core.CodeRecipeInvalid) {
				t.Errorf("%s: %v became %v and %v, want a refusal", name, v, got, err)
			}
		}

		got, err := expand(map[string]any{"p": `a{{"{{"}}context.resource.own}}`}, Context{})
		if want := "a{{context.resource.own}}"; err != nil || got["p"] != want {
			t.Errorf("%s: got %v and %v, want %s", name, got, err, want)
		}
	}
}
