package server_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// corruptSecrets makes the sealed properties and the named secrets of a resource unreadable.
func (a *api) corruptSecrets(name string, secrets ...string) {
	a.t.Helper()
	r, _, err := a.Store.Get(a.t.Context(), core.MustParseID(group).Resource(provisionedType, name))
	if err != nil {
		a.t.Fatal(err)
	}
	broken := []byte(`{"$sealed":"AAAA"}`)
	r.Properties = regexp.MustCompile(`\{"\$sealed":"[^"]*"\}`).ReplaceAllLiteral(r.Properties, broken)
	for _, secret := range secrets {
		r.Secrets[secret] = broken
	}
	if _, err := a.Store.Accept(a.t.Context(), store.Write{Resource: r, Expect: r.ETag, Now: time.Now()}); err != nil {
		a.t.Fatal(err)
	}
}

func TestUnreadableValuesCanBeReplaced(t *testing.T) {
	t.Parallel()
	d := &driver{}
	a := start(t, Options{Recipes: engine(d)})
	for i, method := range []string{"PUT", "PUT", "PATCH"} {
		secret := strings.Repeat("secret", i+1)
		a.succeed(a.send(method, provisioned("x"), withEnv(map[string]any{
			"password": secret, "recipe": map[string]any{"parameters": map[string]any{"key": secret}},
		})))
		if run := d.last(t); run.Context.Resource.Properties["password"] != secret || run.Parameters["key"] != secret {
			t.Errorf("%s did not replace the values", method)
		}
		a.corruptSecrets("x")
	}
	got := a.want(a.send("PATCH", provisioned("x"), `{"tags":{"a":"b"},"properties":{"password":"only-one-of-two"}}`), 400)
	if !strings.Contains(got.message(), "send a new value") {
		t.Errorf("got %s, want advice to send a new value", got.raw)
	}
	a.succeed(a.send("DELETE", provisioned("x"), nil))
}

func TestTagsCanChangeDespiteUnreadableValues(t *testing.T) {
	t.Parallel()
	d := &driver{}
	a := start(t, Options{Recipes: engine(d)})
	a.succeed(a.send("PUT", provisioned("x"), withEnv(map[string]any{
		"password": "secret", "connections": map[string]any{"env": map[string]any{"source": envID}},
	})))
	a.corruptSecrets("x")
	a.want(a.send("PATCH", provisioned("x"), `{"tags":{"a":"b"}}`, "If-Match", `"stale"`), 412)
	a.want(a.send("PATCH", provisioned("x"), `{"tags":{"a":"b"}}`), 200)
	r, _, err := a.Store.Get(t.Context(), core.MustParseID(group).Resource(provisionedType, "x"))
	if err != nil || r.Tags["a"] != "b" || !strings.Contains(string(r.Properties), `{"$sealed":"AAAA"}`) || d.count() != 1 {
		t.Errorf("got tags %v, properties %s, %d runs, error %v; want only the tag changed", r.Tags, r.Properties, d.count(), err)
	}
	if g, err := a.Store.Graph(t.Context(), core.MustParseID(group)); err != nil || len(g.Edges) != 1 {
		t.Errorf("got edges %v (error %v), want one", g.Edges, err)
	}
}
