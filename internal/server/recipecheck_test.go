package server_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestWriteOfARecipeInUseChecksItsParameters(t *testing.T) {
	a := startWithTwoEnvironments(t)
	misspelled := fmt.Sprintf(`{"properties":{"recipes":{%q:{"default":{"parameters":{"replcas":2}}}}}}`, provisionedType)
	a.succeed(a.send("PUT", provisioned("db"), withEnv(map[string]any{})))
	if got := a.want(a.send("PATCH", version(envID, ucp), misspelled), 400); !strings.Contains(got.message(), `did you mean "replicas"?`) {
		t.Errorf("got %s, want a suggestion", got.raw)
	}
	a.want(a.send("PATCH", version(otherEnvID, ucp), misspelled), 200) // Nothing runs, and the template may be published later.
}

func TestWriteOfAPackOrItsEnvironmentChecksTheParameters(t *testing.T) {
	a := startWithTwoEnvironments(t)
	const next, prefix = "2025-08-01-preview", group + "/providers/Radius.Core/"
	pack, environment := version(prefix+"recipePacks/base", next), version(prefix+"environments/next", next)
	a.want(a.send("PUT", pack, fmt.Sprintf(`{"properties":{"recipes":{%q:{"kind":"bicep","source":"test/made:1"}}}}`, provisionedType)), 200)
	a.want(a.send("PUT", environment, `{"properties":{"recipePacks":["base"],"providers":{"kubernetes":{"namespace":"default"}}}}`), 200)
	a.succeed(a.send("PUT", provisioned("db"), props(map[string]any{"environment": prefix + "environments/next"})))
	for path, body := range map[string]string{
		pack: `{"properties":{"recipes":{%q:{"parameters":{%q:2}}}}}`, environment: `{"properties":{"recipeParameters":{%q:{%q:2}}}}`,
	} {
		a.want(a.send("PATCH", path, fmt.Sprintf(body, provisionedType, "replcas")), 400)
		a.want(a.send("PATCH", path, fmt.Sprintf(body, provisionedType, "replicas")), 200)
	}
}
