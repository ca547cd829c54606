package server_test

import (
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func TestPathDecidesAndUnknownFieldsAreIgnoredWithAWarning(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	a.succeed(a.send("PUT", inert("x"), `{"tags":{"from":"x"}}`))
	deployment := version(group+"/providers/Microsoft.Resources/deployments/d/validate", "2025-04-01")
	const template = `"template":{"contentVersion":"1.0.0.0","resources":[]}`
	for _, c := range []struct{ method, path, body, want string }{
		{"PUT", inert("y"), a.send("GET", inert("x"), nil).raw, "the id in the body"},
		{"PUT", inert("a"), `{"type":"Test.Things/made"}`, "the type in the body"},
		{"PATCH", inert("x"), `{"name":"z"}`, "the name in the body"},
		{"PUT", version(group, ucp), `{"name":"z"}`, "the name in the body"},
		{"PUT", version(group, ucp), `{"comment":"z"}`, "field comment"},
		{"PUT", inert("b"), `{"comment":"z","properties":{}}`, "field comment"},
		{"POST", deployment, `{"name":"y","properties":{` + template + `}}`, "the name in the body"},
		{"POST", deployment, `{"properties":{"ticket":"7",` + template + `}}`, "field properties.ticket"},
	} {
		got := a.send(c.method, c.path, c.body)
		if got.status >= 300 || !strings.Contains(got.header.Get("Warning"), c.want) {
			t.Errorf("%s %s %s: got %d %s with the warning %q, want %q", c.method, c.path, c.body, got.status, got.raw,
				got.header.Get("Warning"), c.want)
		}
	}
	if copied := a.send("GET", inert("y"), nil).raw; !strings.Contains(copied, `"name":"y"`) || !strings.Contains(copied, `"from":"x"`) {
		t.Errorf("got %s, want a copy of x with the name y", copied)
	}
}

func TestBodyThatWouldLoseItsMeaningIsRefused(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	a.succeed(a.send("PUT", inert("x"), `{}`))
	deployment := version(group+"/providers/Microsoft.Resources/deployments/d", "2025-04-01")
	for _, c := range []struct{ method, path, body, want string }{
		{"PUT", inert("x"), `{"size":1}`, `go inside "properties"`},
		{"PUT", inert("x"), `{"tgas":{},"properties":{}}`, "did you mean tags?"},
		{"PUT", inert("x"), `null`, "null"},
		{"PUT", inert("x"), `{"propertis":{}}`, "did you mean properties?"},
		{"PATCH", inert("x"), `{"tgas":{}}`, "did you mean tags?"},
		{"PUT", inert("x"), `{"location":"a\u0000"}`, "control character"},
		{"PUT", deployment, `{"location":"a\u0000","properties":{}}`, "control character"},
		{"PUT", inert("a%2541"), `{}`, "percent sign"},
		{"PUT", version(group+"%2541", ucp), `{}`, "percent sign"},
	} {
		if got := a.send(c.method, c.path, c.body); got.status != 400 || !strings.Contains(got.message(), c.want) {
			t.Errorf("%s %s %s: got %d %s, want %q", c.method, c.path, c.body, got.status, got.raw, c.want)
		}
	}
}

func TestGetResponseIsAValidPutBody(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	alias := group + "/providers/Applications.Link/extenders/x"
	a.succeed(a.send("PUT", version(alias, ucp), withEnv(map[string]any{"resourceProvisioning": "manual"})))
	const typ = registrations + "Test.Things/resourceTypes/made"
	for _, id := range []string{"/planes/radius/local", group, strings.ToUpper(envID), alias, typ, typ + "/apiVersions/" + testVersion} {
		if got := a.send("PUT", version(id, ucp), a.send("GET", version(id, ucp), nil).raw); got.status > 201 {
			t.Errorf("%s: got %d %s, want 200 or 201", id, got.status, got.raw)
		}
	}
}

func TestStoredNameWithPercentSignStaysUsable(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	stored := core.Resource{ID: core.MustParseID(group).Resource(inertType, "a%41"), APIVersion: testVersion, State: core.StateSucceeded}
	if _, err := a.Store.Accept(t.Context(), store.Write{Resource: stored, Now: time.Now()}); err != nil {
		t.Fatal(err)
	}
	a.succeed(a.send("PUT", inert("a%2541"), `{}`))
	a.succeed(a.send("DELETE", inert("a%2541"), nil))
}
