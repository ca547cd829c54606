package server_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// damage makes the sealed properties and the named secrets of a resource unreadable.
func (a *api) damage(name string, secrets ...string) {
	a.t.Helper()
	r, _, err := a.Store.Get(a.t.Context(), core.MustParseID(group).Resource(madeType, name))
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
		a.succeed(a.send(method, made("x"), withEnv(map[string]any{
			"password": secret, "recipe": map[string]any{"parameters": map[string]any{"key": secret}},
		})))
		if run := d.last(t); run.Context.Resource.Properties["password"] != secret || run.Parameters["key"] != secret {
			t.Errorf("%s did not replace the values", method)
		}
		a.damage("x")
	}
	if got := a.want(a.send("PATCH", made("x"), `{"tags":{"a":"b"},"properties":{"password":"only-one-of-two"}}`), 400); !strings.Contains(got.message(), "send a new value") {
		t.Errorf("got %s", got.raw)
	}
	a.succeed(a.send("DELETE", made("x"), nil))
}

func TestTagsChangeBesideUnreadableValues(t *testing.T) {
	t.Parallel()
	d := &driver{}
	a := start(t, Options{Recipes: engine(d)})
	a.succeed(a.send("PUT", made("x"), withEnv(map[string]any{
		"password": "secret", "connections": map[string]any{"env": map[string]any{"source": envID}},
	})))
	a.damage("x")
	a.want(a.send("PATCH", made("x"), `{"tags":{"a":"b"}}`, "If-Match", `"stale"`), 412)
	a.want(a.send("PATCH", made("x"), `{"tags":{"a":"b"}}`), 200)
	r, _, err := a.Store.Get(t.Context(), core.MustParseID(group).Resource(madeType, "x"))
	if err != nil || r.Tags["a"] != "b" || !strings.Contains(string(r.Properties), `{"$sealed":"AAAA"}`) || d.count() != 1 {
		t.Errorf("tags %v, properties %s, %d runs: %v", r.Tags, r.Properties, d.count(), err)
	}
	if g, err := a.Store.Graph(t.Context(), core.MustParseID(group)); err != nil || len(g.Edges) != 1 {
		t.Errorf("edges %v: %v", g.Edges, err)
	}
}
