package template

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// countingRuntime counts the references to live resources.
type countingRuntime struct {
	fakeRuntime
	references int
}

func (c *countingRuntime) Reference(r *Resource) (map[string]any, error) {
	c.references++
	return c.fakeRuntime.Reference(r)
}

func TestARepeatedCallIsEvaluatedOnceUnlessItsResultCanDiffer(t *testing.T) {
	const name = `f.echo(reference('live').name)`
	const mapped = `map(createArray('a','b'),lambda('x',f.echo(lambdaVariables('x'))))`
	for title, c := range map[string]struct {
		properties string
		want       map[string]any
		references int
	}{
		"the same call": {
			`"a":"[` + name + `]","b":"[toUpper(` + name + `)]"`, map[string]any{"a": "db", "b": "DB"}, 1,
		},
		"another argument": {
			`"a":"[` + name + `]","b":"[f.echo(reference('live').name2)]"`, map[string]any{"a": "db", "b": "web"}, 2,
		},
		"a secret in between": {
			`"a":"[` + name + `]","b":"[parameters('password')]","c":"[` + name + `]"`, map[string]any{"a": "db", "b": "hunter22", "c": "db"}, 2,
		},
		"a loop": {
			`"copy":[{"name":"a","count":2,"input":"[f.echo(string(copyIndex('a')))]"}]`, map[string]any{"a": []any{"0", "1"}}, 0,
		},
		"a lambda": {`"a":"[` + mapped + `]"`, map[string]any{"a": []any{"a", "b"}}, 0},
	} {
		t.Run(title, func(t *testing.T) {
			p, r := resourceWithEcho(t, c.properties, Options{})
			rt := &countingRuntime{fakeRuntime: fakeRuntime{"live": {"name": "db", "name2": "web"}}}
			got, err := p.Properties(r, rt)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("properties (-want +got):\n%s", diff)
			}
			if rt.references != c.references {
				t.Errorf("got %d references, want %d", rt.references, c.references)
			}
		})
	}
}

func TestEveryRepetitionOfASecretCallIsSecret(t *testing.T) {
	const call = `f.echo(parameters('password'))`
	redacted := map[any]bool{}
	p, r := resourceWithEcho(t, `"a":"[`+call+`]","b":"[toUpper(`+call+`)]"`, Options{Redact: func(v any) { redacted[v] = true }})
	if _, err := p.Properties(r, fakeRuntime{}); err != nil {
		t.Fatal(err)
	}
	if !redacted["HUNTER22"] {
		t.Errorf("only %v are redacted, without what was computed from the second call", redacted)
	}
}

func TestACallIsEvaluatedAgainForAChangedResource(t *testing.T) {
	p, r := resourceWithEcho(t, `"a":"[f.echo(reference('live').name)]"`, Options{})
	for _, want := range []string{"before", "after"} {
		got, err := p.Properties(r, fakeRuntime{"live": {"name": want}})
		if err != nil {
			t.Fatal(err)
		}
		if got["a"] != want {
			t.Errorf("got %v, want %s", got["a"], want)
		}
	}
}

// resourceWithEcho expands a resource whose properties can use the function f.echo, the parameter password and the resource live.
func resourceWithEcho(t *testing.T, properties string, o Options) (*Expansion, *Resource) {
	t.Helper()
	p, err := planOf(t, `{"contentVersion":"1","languageVersion":"2.0",
	 "parameters":{"password":{"type":"securestring","defaultValue":"hunter22"}},
	 "imports":{"k":{"provider":"Kubernetes","config":{"namespace":"n"}}},
	 "functions":[{"namespace":"f","members":{"echo":{"parameters":[{"name":"text","type":"string"}],
	   "output":{"type":"string","value":"[parameters('text')]"}}}}],
	 "resources":{"live":{"import":"k","type":"core/ConfigMap@v1","existing":true,"properties":{"metadata":{"name":"live"}}},
	  "user":{"type":"My.Rp/t","apiVersion":"1","name":"user","properties":{`+properties+`}}}}`, o)
	if err != nil {
		t.Fatal(err)
	}
	return p, p.Resources[1]
}
