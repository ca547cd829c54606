package server_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// echoRecipe returns its parameters, joined, as the secret "echo".
const echoRecipe = `{"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
 "languageVersion":"2.0","contentVersion":"1.0.0.0",
 "definitions":{"login":{"type":"object","properties":{"key":{"type":"securestring"}}}},
 "parameters":{"pw":{"type":"securestring","defaultValue":"needle-default"},"login":{"$ref":"#/definitions/login"},
	"size":{"type":"string"}},
 "resources":{},
 "outputs":{"echo":{"type":"securestring","value":"[concat(parameters('pw'),' ',parameters('login').key,' ',parameters('size'))]"}}}`

const (
	echoParameters = `{"PW":"needle-pw","login":{"key":"needle-key"},"size":"L"}`
	echoRedacted   = `{"PW":null,"login":null,"size":"L"}`
	echoed         = "needle-pw needle-key L"
	echoID         = group + "/providers/Applications.Core/extenders/echo"
)

// echoPlane is a control plane that runs echoRecipe from a file.
type echoPlane struct {
	*api
	file string
	log  *proctest.Buffer
}

func startEcho(t *testing.T) *echoPlane {
	p := &echoPlane{file: filepath.Join(t.TempDir(), "echo.json"), log: &proctest.Buffer{}}
	driver := arm.New(arm.Options{Fetcher: oci.New(oci.Options{AllowFiles: true}), Resolver: noClusterResolver{}, Now: time.Now})
	p.api = start(t, Options{
		Log:  slog.New(slog.NewTextHandler(p.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
		Keys: server.KeyOptions{Beat: 50 * time.Millisecond, Grace: time.Millisecond},
		Recipes: recipe.NewEngine(authority.Unconfined, recipe.Options{
			Drivers: map[string]recipe.Driver{"bicep": driver},
			Load: func(ctx context.Context, id core.ID) (core.Resource, error) {
				r, _, err := p.Store.Get(ctx, id)
				return r, err
			},
		}),
	})
	p.publish(echoRecipe)
	return p
}

func (p *echoPlane) publish(text string) {
	if err := os.WriteFile(p.file, []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

// call sends properties, waits for the operation, and checks that the response contains no secret.
func (p *echoPlane) call(method, id, properties string) response {
	p.t.Helper()
	v := ucp
	if strings.Contains(id, "Radius.Core") {
		v = "2025-08-01-preview"
	}
	var body any
	if properties != "" {
		body = `{"properties":` + properties + `}`
	}
	got := p.send(method, version(id, v), body)
	if got.status >= 300 || strings.Contains(got.raw, "needle") || strings.Contains(got.raw, "$sealed") {
		p.t.Fatalf("%s %s: got %d %s, want success without secrets", method, id, got.status, got.raw)
	}
	if got.header.Get("Azure-AsyncOperation") != "" {
		p.succeed(got)
	}
	return got
}

func (p *echoPlane) register(parameters string) response {
	return p.call("PUT", envID, fmt.Sprintf(`{"compute":{"kind":"kubernetes","namespace":"n"},"recipes":{"Applications.Core/extenders":
		{"default":{"templateKind":"bicep","templatePath":%q,"parameters":%s}}}}`, "file://"+p.file, parameters))
}

func (p *echoPlane) wantParameters(got response, parameters string) {
	p.t.Helper()
	if !strings.Contains(mustJSON(got.body), parameters) {
		p.t.Errorf("the response lacks %s: %s", parameters, got.raw)
	}
}

// wantEcho reruns the recipe and checks the parameters that it received.
func (p *echoPlane) wantEcho(want string) {
	p.t.Helper()
	p.call("PATCH", echoID, `{}`)
	if got := p.send("POST", version(echoID+"/listSecrets", ucp), `{}`); got.body["echo"] != want {
		p.t.Errorf("the recipe got %s, want %q", got.raw, want)
	}
}

// rotate replaces the data keyset and waits until the old one is destroyed.
func (p *echoPlane) rotate() {
	p.want(p.send("POST", version(keysetsPath+"/rotate", ucp), `{}`), 202)
	wait.Until(p.t, "the rotation", func() bool { return strings.Contains(p.call("GET", keysetsPath, "").raw, "Destroyed") })
}

func TestSecureRecipeParametersAreSealedWhereverGiven(t *testing.T) {
	t.Parallel()
	const pack, packed = group + "/providers/Radius.Core/recipePacks/p", group + "/providers/Radius.Core/environments/e"
	for name, c := range map[string]struct{ holder, environment string }{
		"resource": {echoID, envID}, "registration": {envID, envID}, "recipe pack": {pack, packed}, "recipeParameters": {packed, packed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := startEcho(t)
			given := map[string]string{echoID: "{}", envID: "{}", pack: "{}", packed: "{}"}
			given[c.holder] = echoParameters
			p.register(given[envID])
			p.call("PUT", pack, fmt.Sprintf(`{"recipes":{"Applications.Core/extenders":{"kind":"bicep","source":%q,"parameters":%s}}}`,
				"file://"+p.file, given[pack]))
			p.call("PUT", packed, fmt.Sprintf(`{"providers":{"kubernetes":{"namespace":"m"}},"recipePacks":[%q],
				"recipeParameters":{"Applications.Core/extenders":%s}}`, pack, given[packed]))
			p.call("PUT", echoID, fmt.Sprintf(`{"environment":%q,"recipe":{"parameters":%s}}`, c.environment, given[echoID]))
			p.wantEcho(echoed)

			p.wantParameters(p.call("GET", filepath.Dir(c.holder), ""), echoRedacted)
			p.wantParameters(p.call("PUT", c.holder, mustJSON(p.call("GET", c.holder, "").prop())), echoRedacted)
			p.wantParameters(p.call("PATCH", c.holder, `{}`), echoRedacted)
			seen := p.want(p.send("POST", version(envID+"/getMetadata", ucp), `{"resourceType":"Applications.Core/extenders"}`), 200).raw
			for _, id := range []string{c.holder, echoID} {
				r, _, err := p.Store.Get(t.Context(), core.MustParseID(id))
				if err != nil {
					t.Fatal(err)
				}
				seen += string(r.Properties) + string(r.Status)
			}
			if seen += p.log.String(); strings.Contains(seen, "needle") {
				t.Errorf("the metadata, store or log contains a secret: %s", seen)
			}
			p.rotate()
			p.wantEcho(echoed)
		})
	}
}

func TestRecipeParametersAreSealedUnlessKnownToBePublic(t *testing.T) {
	t.Parallel()
	p := startEcho(t)
	p.wantParameters(p.register(`{"misspelt":"needle","size":"L"}`), `{"misspelt":null,"size":"L"}`)
	p.publish("unreadable")
	p.wantParameters(p.register(echoParameters), echoRedacted)
	p.wantParameters(p.register(`{"size":"XL"}`), `{"size":null}`)

	// A value that is stored unsealed is used, and sealed by the next write.
	public := strings.Replace(echoRecipe, `"pw":{"type":"securestring"`, `"pw":{"type":"string"`, 1)
	p.publish(public)
	p.wantParameters(p.register(`{"PW":"old","login":{"key":"needle-key"},"size":"L"}`), `"PW":"old"`)
	p.publish(echoRecipe)
	p.call("PUT", echoID, `{"environment":"`+envID+`"}`)
	p.wantEcho("old needle-key L")
	p.wantParameters(p.call("PATCH", envID, `{}`), echoRedacted)

	// A sealed value stays redacted if the template later makes its parameter public.
	p.publish(public)
	p.wantParameters(p.call("PATCH", envID, `{}`), echoRedacted)
	p.wantParameters(p.register(echoRedacted), echoRedacted)
	p.wantEcho("old needle-key L")

	p.call("PATCH", envID, `{"recipes":{"Applications.Core/extenders":{"default":{"parameters":{"PW":null,
		"login":{"key":"needle-new"}}}}}}`)
	p.wantEcho("needle-default needle-new L")
}

// settingsRecipe returns its plain parameter as the secret "echo", and the field pin of that as a value.
const settingsRecipe = `{"languageVersion":"2.0","contentVersion":"1.0.0.0","parameters":{"settings":{"type":"object"}},"resources":{},
 "outputs":{"echo":{"type":"securestring",
	"value":"[join(map(items(parameters('settings')), lambda('i', lambdaVariables('i').value)), ' ')]"},
	"copy":{"type":"string","value":"[parameters('settings').code]"}}}`

func TestOnlyTheSecretPartsOfAParameterAreHidden(t *testing.T) {
	t.Parallel()
	p := startEcho(t)
	p.publish(settingsRecipe)
	const shown = `{"API_TOKEN":"[secret]","code":"[secret]","mode":"fast","sortKey":"id"}`
	patch := func(registration string) response {
		return p.call("PATCH", envID, `{"recipes":{"Applications.Core/extenders":{"default":`+registration+`}}}`)
	}
	p.wantParameters(p.register(`{"settings":{"API_TOKEN":"needle-1","code":"needle-2","mode":"fast","sortKey":"id"}},
		"secretParameters":["settings.code"],"publicParameters":["settings.sortKey"]`), shown)
	p.call("PUT", echoID, `{"environment":"`+envID+`"}`)
	p.wantParameters(p.call("PUT", envID, mustJSON(p.call("GET", envID, "").prop())), shown)
	p.rotate()
	p.wantParameters(p.call("GET", envID, ""), shown)
	p.wantEcho("needle-1 needle-2 fast id")
	p.wantParameters(p.call("GET", echoID, ""), `"sealedValues":["copy"]`)

	// Whoever changes the marks or the template does not learn a stored secret, and its run still treats it as one.
	p.wantParameters(patch(`{"secretParameters":null,"publicParameters":["*"],"parameters":{"settings":{"mode":"slow"}}}`),
		strings.Replace(shown, "fast", "slow", 1))
	p.wantEcho("needle-1 needle-2 slow id")
	p.wantParameters(p.call("GET", echoID, ""), `"sealedValues":["copy"]`)
	p.publish("unreadable")
	p.wantParameters(p.call("PUT", envID, mustJSON(p.call("GET", envID, "").prop())), `"mode":"slow"`)
	p.publish(settingsRecipe)

	// A resource has no secret for the placeholder to stand for.
	got := p.send("PUT", version(echoID, ucp), `{"properties":{"environment":"`+envID+`","recipe":{"parameters":{"settings":`+shown+`}}}}`)
	if got.status != 400 || !strings.Contains(got.raw, "placeholder") {
		t.Errorf("got %d %s, want the placeholder to be refused", got.status, got.raw)
	}
}

func TestSecretThatIsWrittenInAChartsOutputsIsSealed(t *testing.T) {
	t.Parallel()
	p := startEcho(t)
	const references = `"read":"Secret:data.password","url":"redis://:{{Secret:data.password}}@db"`
	const shown = `{"constant":null,"login":null,` + references + `}`
	p.wantParameters(p.call("PUT", envID, `{"compute":{"kind":"kubernetes","namespace":"n"},"recipes":{"Applications.Core/extenders":
		{"default":{"templateKind":"helm","templatePath":"file:///chart","outputs":{"secrets":
		{"constant":"needle","login":"redis://:needle@{{Service:metadata.name}}",`+references+`}}}}}}`), shown)
	p.wantParameters(p.call("PUT", envID, mustJSON(p.call("GET", envID, "").prop())), shown)
	stored, _, err := p.Store.Get(t.Context(), core.MustParseID(envID))
	if err != nil || strings.Count(string(stored.Properties), "$sealed") != 2 || strings.Contains(string(stored.Properties), "needle") {
		t.Errorf("the store has %s (%v), want both secrets sealed", stored.Properties, err)
	}
}

func TestCaseVariantsOfSecretsAreNeverExposed(t *testing.T) {
	t.Parallel()
	p := startEcho(t)
	p.publish(strings.Replace(echoRecipe, `"outputs":{`, `"outputs":{"result":{"type":"object","value":
		{"values":{"Token":"needle-a","SECRETS":{"b":"needle-b"}},"secrets":{"token":"needle-a"}}},`, 1))
	p.register(echoParameters)
	p.call("PUT", echoID, `{"environment":"`+envID+`"}`)
	p.call("GET", echoID, "")
	for _, method := range []string{"PUT", "PATCH"} {
		got := p.want(p.send(method, version(echoID, ucp), `{"properties":{"environment":"`+envID+`","Secrets":{"a":"needle"}}}`), 400)
		if !strings.Contains(got.message(), `spell it "secrets"`) {
			t.Errorf("%s: got %s, want the correct spelling suggested", method, got.raw)
		}
	}
}

func TestParameterThatWasSealedWithoutItsPartsStaysHiddenAndOpens(t *testing.T) {
	t.Parallel()
	p := startEcho(t)
	p.publish(settingsRecipe)
	p.register(`{}`)
	stored, _, err := p.Store.Get(t.Context(), core.MustParseID(envID))
	if err != nil {
		t.Fatal(err)
	}
	path := schema.Path("recipes", "Applications.Core/extenders", "default", "parameters", "settings")
	sealed, err := p.Sealer.Seal(stored.ID, path, map[string]any{"code": "1", "mode": "fast", "note": "needle"})
	if err != nil {
		t.Fatal(err)
	}
	parameters := `"parameters":{"settings":` + string(sealed) + `}`
	stored.Properties = []byte(strings.Replace(string(stored.Properties), `"parameters":{}`, parameters, 1))
	p.Sealer.Stamp(&stored)
	if _, err := p.Store.Accept(t.Context(), store.Write{Resource: stored, Expect: stored.ETag, Now: time.Now()}); err != nil {
		t.Fatal(err)
	}
	p.wantParameters(p.call("PUT", envID, mustJSON(p.call("GET", envID, "").prop())), `{"settings":null}`)
	const patch = `{"recipes":{"Applications.Core/extenders":{"default":{"parameters":{"settings":{"mode":"slow"}}}}}}`
	p.wantParameters(p.call("PATCH", envID, patch), `{"settings":null}`)
	p.call("PUT", echoID, `{"environment":"`+envID+`"}`)
	p.wantEcho("1 slow needle")
}
