//go:build integration && slow

package deployment_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store/seal"
)

// stackOf returns the request for a stack from Bicep files. They may use the namespaces NS0 and NS1, and the environment ENV.
func (w *world) stackOf(main string, modules ...string) string {
	names := strings.NewReplacer("NS0", w.namespaces[0], "NS1", w.namespaces[1], "ENV", environments+"default")
	files := map[string]string{"main.bicep": "extension radius\n" + names.Replace(main)}
	for i, text := range modules {
		files[fmt.Sprintf("m%d.bicep", i)] = names.Replace(text)
	}
	return stackBody(compileBicep(w.T, files), "")
}

// expect checks the what-if of a stack, and then that the update does just that.
func (w *world) expect(request string, want ...string) {
	w.Helper()
	before := w.snapshot()
	predicted, answer := w.whatIf(stacks, request)
	if got := w.describe(predicted); predicted == nil || !slices.Equal(got, want) {
		w.Fatalf("the what-if predicts %q, want %q: %s", got, want, answer.raw)
	}
	if failure := w.run(stacks, request); failure != "" && !slices.Contains(slices.Collect(maps.Values(predicted)), refused) {
		w.Fatal(failure)
	}
	if wrong := predicted.mismatches(outcome(before, w.snapshot())); len(wrong) > 0 {
		w.Fatalf("%s\n%s", strings.Join(wrong, "\n"), answer.raw)
	}
}

func (w *world) describe(f forecast) (lines []string) {
	for key, fate := range f {
		lines = append(lines, strings.NewReplacer(w.namespaces[0], "NS0", w.namespaces[1], "NS1").Replace(key)+" "+fate)
	}
	slices.Sort(lines)
	return lines
}

func (w *world) mustRun(request string) {
	w.Helper()
	if failure := w.run(stacks, request); failure != "" {
		w.Fatal(failure)
	}
}

// withRecipes registers the recipes in the environment "default".
func (w *world) withRecipes() *world {
	w.must(200, "PUT", environments+"default"+ucp, `{"properties":`+w.environment(0, false, registration{"map", map[string]any{}})+`}`)
	return w
}

func extender(name, properties string) string {
	return fmt.Sprintf("resource %s '%s@2023-10-01-preview' = { name: '%[1]s', properties: { environment: 'ENV'%[3]s } }\n",
		name, typeExtender, properties)
}

func TestWhatIfOfAnUnchangedStackFindsNoChange(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withRecipes()
	request := w.stackOf(extender("db", "")+`extension kubernetes with { namespace: 'NS0' }
@secure()
param password string = newGuid()
@onlyIfNotExists()
resource login 'core/Secret@v1' = { metadata: { name: 'login' }, stringData: { password: password } }
resource anchor 'core/ConfigMap@v1' = { metadata: { name: 'anchor' }, data: { host: db.properties.host } }
module inner 'm0.bicep' = { params: { ns: anchor.metadata.namespace, uid: anchor.metadata.uid } }
module scoped 'm1.bicep' = {}`, `param ns string
param uid string
extension kubernetes with { namespace: ns }
resource settings 'core/ConfigMap@v1' = { metadata: { name: 'of-${uid}' } }`, `extension radius
extension kubernetes with { scope: toDeploymentScope(env) }
resource env 'Applications.Core/environments@2023-10-01-preview' = {
  name: 'inner'
  properties: { compute: { kind: 'kubernetes', namespace: 'NS1' } }
}
resource settings 'core/ConfigMap@v1' = { metadata: { name: 'scoped' } }`)
	w.mustRun(request)
	w.expect(request)
}

func TestWhatIfFindsAChangedSecretWithoutShowingIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	stack := func(value string) string {
		return w.stackOf(extender("db", ", resourceProvisioning: 'manual', secrets: { password: '"+value+"' }"))
	}
	w.mustRun(stack("first-canary"))
	for value, want := range map[string]string{"first-canary": "", "second-canary": modified} {
		if predicted, answer := w.whatIf(stacks, stack(value)); predicted["extenders /db"] != want || strings.Contains(answer.raw, "canary") {
			t.Errorf("%s: want the fate %q and no value: %s", value, want, answer.raw)
		}
	}
}

func TestWhatIfCallsUnknownWhatAnUnknownNameMayBe(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const head = "extension kubernetes with { namespace: 'NS0' }\n"
	w.mustRun(w.stackOf(head + `resource a 'core/ConfigMap@v1' = { metadata: { name: 'a' } }
resource s 'core/Secret@v1' = { metadata: { name: 's' } }`))
	predicted, answer := w.whatIf(stacks, w.stackOf(head+`resource b 'core/ConfigMap@v1' = { metadata: { name: 'b' } }
module late 'm0.bicep' = { params: { name: b.metadata.uid } }`,
		head+"param name string\nresource c 'core/ConfigMap@v1' = { metadata: { name: name } }"))
	want := []string{" / unknown", "configmap NS0/a unknown", "configmap NS0/b created", "secret NS0/s deleted"}
	if got := w.describe(predicted); !slices.Equal(got, want) || !strings.Contains(answer.raw, `"symbolicName":"late/c"`) {
		t.Errorf("got %q, want %q and the symbol of the unknown object: %s", got, want, answer.raw)
	}
}

func TestWhatIfListsWhatRecipesDeleteAndKeep(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withRecipes()
	w.expect(w.stackOf(extender("db", "")), "configmap NS0/db-a created", "configmap NS0/db-fixed created", "extenders /db created")
	w.expect(w.stackOf(extender("db", ", recipe: { name: 'nested' }")), "configmap NS0/db-a deleted",
		"configmap NS0/db-childa-fixed created", "extenders /db modified", "extenders /db-childa created", "secret NS0/db-childa-a created")
	w.mustRun(w.stackOf(extender("db", ", recipe: { name: 'nested', parameters: { keep: true } }")))
	w.expect(w.stackOf(""), "configmap NS0/db-childa-fixed deleted", "configmap NS0/db-fixed deleted", "extenders /db deleted",
		"extenders /db-childa deleted", "secret NS0/db-childa-a left")
}

func TestRecipeWhatIfLooksIntoChildrenAndDependents(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withRecipes()
	w.mustRun(w.stackOf(extender("db", "") + extender("outer", ", recipe: { name: 'nested' }") +
		extender("user", ", recipe: { name: 'linked' }, connections: { c: { source: db.id } }")))
	for change, want := range map[string][]string{
		`"parameters":{"suffix":"b"}`: {"configmap NS0/db-a deleted", "configmap NS0/db-b created", "configmap NS0/user-to-db-a deleted",
			"configmap NS0/user-to-db-b created"},
		`"name":"nested","templatePath":"` + recipePath("reader") + `"`: {"configmap NS0/outer-childa-fixed deleted",
			"extenders /outer-childa deleted", "secret NS0/outer-childa-a deleted"},
	} {
		answer := w.must(200, "POST", environments+"default/whatIfRecipe"+ucp, `{"resourceType":"`+typeExtender+`",`+change+`}`)
		var page wire.RecipeForecast
		w.check(json.Unmarshal([]byte(answer.raw), &page))
		predicted := forecast{}
		if predicted.addEffects(page.Resources); !slices.Equal(w.describe(predicted), want) {
			t.Errorf("%s: got %q, want %q: %s", change, w.describe(predicted), want, answer.raw)
		}
	}
}

// environmentStack declares an environment with the given recipe parameter and namespace, and an application in it.
func (w *world) environmentStack(namespace int, suffix, more string) string {
	return w.stackOf(fmt.Sprintf(`resource main 'Applications.Core/environments@2023-10-01-preview' = {
  name: 'main'
  properties: json('%s')
}
resource shop 'Applications.Core/applications@2023-10-01-preview' = { name: 'shop', properties: { environment: main.id } }
`, w.environment(namespace, false, registration{"map", map[string]any{"suffix": suffix}})) + more)
}

// putOutside writes a resource of the environment "main" that no stack manages.
func (w *world) putOutside(id string) {
	w.Helper()
	w.must(201, "PUT", id+ucp, `{"properties":{"environment":"`+environments+`main"}}`)
	w.settle()
}

func TestWhatIfFollowsAnEnvironmentToItsMembers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const web = `resource web 'Applications.Core/containers@2023-10-01-preview' = {
  name: 'web'
  properties: { application: shop.id, container: { image: 'example.invalid/x' } }
}`
	w.mustRun(w.environmentStack(0, "a", web))
	w.putOutside(group + "/providers/" + typeExtender + "/db")
	w.expect(w.environmentStack(0, "b", web), "configmap NS0/db-a deleted", "configmap NS0/db-b created", "environments /main modified")
	// The container moves with its environment. The recipe's objects stay until their resource is written.
	w.expect(w.environmentStack(1, "b", web), "containers /web rewritten", "deployment NS0/web deleted", "deployment NS1/web created",
		"environments /main modified")
	w.expect(w.stackOf(""), "applications /shop deleted", "containers /web deleted", "deployment NS1/web deleted",
		"environments /main refused")
}

func TestWhatIfFollowsARecipePackToTheMembersOfItsEnvironments(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	stack := func(suffix string) string {
		return w.stackOf(fmt.Sprintf(`resource pack 'Radius.Core/recipePacks@2025-08-01-preview' = {
  name: 'pack'
  properties: { recipes: { '%s': { kind: 'template', source: '%s', parameters: { suffix: '%s' } } } }
}
resource next 'Radius.Core/environments@2025-08-01-preview' = {
  name: 'next'
  properties: { recipePacks: [pack.id], providers: { kubernetes: { namespace: 'NS1' } } }
}
resource own '%[1]s@2023-10-01-preview' = { name: 'own', properties: { environment: next.id } }`, typeExtender, recipePath("map"), suffix))
	}
	w.expect(stack("a"), "configmap NS1/own-a created", "configmap NS1/own-fixed created", "environments /next created",
		"extenders /own created", "recipepacks /pack created")
	w.must(201, "PUT", group+"/providers/"+typeExtender+"/db"+ucp,
		`{"properties":{"environment":"`+group+`/providers/Radius.Core/environments/next"}}`)
	w.settle()
	w.expect(stack("b"), "configmap NS1/db-a deleted", "configmap NS1/db-b created", "configmap NS1/own-a deleted",
		"configmap NS1/own-b created", "extenders /own rewritten", "recipepacks /pack modified")
}

func TestWhatIfCallsUnknownWhatLiesBeyondItsLimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t, func(p *plane) { p.limits = preview.Limits{Resources: 1, Time: time.Hour} }).withRecipes()
	_, answer := w.whatIf(stacks, w.stackOf(extender("a", "")+extender("b", "")))
	if strings.Count(answer.raw, "at most 1 resources") != 1 || strings.Count(answer.raw, `"action":"Create"`) != 2 {
		t.Errorf("want one recipe previewed and one unknown: %s", answer.raw)
	}
}

func TestWhatIfWithoutWorkersHasThemPreviewRecipes(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withRecipes()
	w.mustRun(w.stackOf(extender("db", "")))
	key, err := seal.LoadOrCreateKey(filepath.Join(w.dir, "key"))
	w.check(err)
	sealer, err := seal.Open(t.Context(), w.db, key)
	w.check(err)
	replica, err := server.New(t.Context(), server.Options{
		Store: w.db, Feed: w.feed, Sealer: sealer, Recipes: &fakeRecipes{}, NoWorkers: true, Loopback: true,
	})
	w.check(err)
	web := httptest.NewServer(replica)
	defer web.Close()
	w.url = web.URL
	w.expect(w.stackOf(extender("db", ", recipe: { parameters: { suffix: 'b' } }")),
		"configmap NS0/db-a deleted", "configmap NS0/db-b created", "extenders /db modified")
}

func TestWhatIfHidesTheResourcesOfOthers(t *testing.T) {
	t.Parallel()
	callers := &tenants{tokens: map[string]string{}}
	w := newWorld(t, func(p *plane) {
		callers.plane, callers.accounts = p, p.namespace
		for _, name := range []string{"root", "owner", "contributor"} {
			callers.tokens[name] = p.account(name)
		}
		p.token, p.authOptions = callers.tokens["root"], callers.roles
		p.confine = &confine.Policy{Cluster: "local"}
	})
	const bank = "/planes/radius/local/resourceGroups/bank"
	own := "resource own '" + typeExtender + "@2023-10-01-preview' = { name: 'own', properties: { application: shop.id } }"
	w.expect(w.environmentStack(0, "a", own), "applications /shop created", "configmap NS0/own-a created", "configmap NS0/own-fixed created",
		"environments /main created", "extenders /own created")
	w.must(200, "PUT", bank+ucp, `{}`)
	manual := func(value string) string {
		return extender("shared", ", resourceProvisioning: 'manual', value: '"+value+"'")
	}
	w.mustRun(w.environmentStack(0, "a", manual("1")))
	w.await(w.must(201, "PUT", bank+"/providers/"+typeExtender+"/vault"+ucp, `{"properties":{"environment":"`+environments+`main",
		"connections":{"c":{"source":"`+group+"/providers/"+typeExtender+`/shared"}}}}`).header.Get("Azure-AsyncOperation"))
	for caller, c := range map[string]struct{ path, request, want string }{
		"owner":       {stacks, w.environmentStack(0, "b", manual("1")), `"effects":[{"effect":"Replace","dataLoss":true}]`},
		"contributor": {deployments, w.stackOf(manual("2")), `"effects":[{"effect":"Unknown"}]`},
	} {
		w.token = callers.tokens[caller]
		request := strings.Replace(c.request, `"template":`, map[string]string{deployments: `"mode":"Incremental",`}[c.path]+`"template":`, 1)
		if _, answer := w.whatIf(c.path, request); !strings.Contains(answer.raw, c.want) || strings.Contains(answer.raw, "vault") {
			t.Errorf("%s: want %s and no name: %s", caller, c.want, answer.raw)
		}
	}
}
