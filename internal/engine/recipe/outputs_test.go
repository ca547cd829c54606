package recipe

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/redact"
)

func TestPackMapsFieldsOfOutputs(t *testing.T) {
	user := map[string]any{"name": "app", "key": "k", "hosts": []any{"a", "b"}}
	outputs := []OutputValue{{Name: "user", Value: user, Secure: true, Fields: map[string]bool{"name": false}}, {Name: "none"},
		{Name: "open", Value: user}, {Name: "a.b", Value: 1}}
	for from, want := range map[string]string{
		"User.name": "map[x:app] map[]", "user.key": "map[] map[x:k]", "open.hosts.1": "map[x:b] map[]", "none.a": "map[x:<nil>] map[]",
		"a.b": "map[x:1] map[]", "open.hosts.2": "does not have", "open.nam": "does not have", "other.name": "does not have",
	} {
		res, err := ResultFromOutputs(outputs, Definition{Outputs: map[string]any{"x": from}})
		if got := fmt.Sprint(res.Values, res.Secrets, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", from, got, want)
		}
	}
}

func TestEngineSealsTheValuesOfAnyDriverThatContainASecret(t *testing.T) {
	ctx, secrets := redact.With(t.Context())
	secrets.Add([]any{"input-canary", "cache"})
	d := &fakeDriver{result: Result{
		Values:  map[string]any{"host": "cache.svc", "user": "admin", "url": "u:input-canary@h", "own": []any{"x-generated-1"}},
		Secrets: map[string]any{"login": "admin", "key": "generated-1", "all": map[string]any{"host": "cache.svc"}},
	}}
	res, err := engine(d).Execute(ctx, request())
	values, _ := json.Marshal(res.Values)
	if err != nil || string(values) != `{"host":"cache.svc","user":"admin"}` || res.Secrets["url"] == nil || len(res.Warnings) != 2 {
		t.Errorf("got %+v, %v; want url and own sealed, each with a warning", res, err)
	}
	d.result = Result{Values: map[string]any{"input-canary": true}}
	if _, err := engine(d).Execute(ctx, request()); !core.IsCode(err, core.CodeRecipeOutputs) {
		t.Errorf("got %v, want a refusal of the name", err)
	}
}
