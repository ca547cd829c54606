package auth_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
)

const (
	ownerNamespace = "Radial-Owner-Namespace"
	extenders      = "/providers/Applications.Core/extenders/"
	apps           = "/providers/Applications.Core/applications/"
)

// startWithControllers starts a control plane with the controllers of clusters east and west, and an
// environment that objects of every namespace may use.
func startWithControllers(t *testing.T) (f *testServer, root, east, west *caller) {
	t.Helper()
	f, as := startWithIssuer(t)
	root, east, west = as("root"), as("east"), as("west")
	root.want(200, "PUT", shop, `{}`)
	root.want(200, "PUT", shop+env+"e", envBody)
	for _, c := range []string{"east", "west"} {
		root.assignRole(plane, c, "user:u-"+c, "Controller", "cluster", c)
	}
	return f, root, east, west
}

// groupOf is the group that a controller derives for a namespace.
func groupOf(cluster, namespace string) string {
	return core.GroupID(core.ImplicitGroup(cluster, "e", namespace)).String()
}

// recipeBody returns the body of a Recipe's resource. The properties are added to those that every Recipe has,
// and more is added at the top level.
func recipeBody(cluster, namespace, uid, properties string, more ...string) string {
	if properties != "" {
		properties = "," + properties
	}
	return fmt.Sprintf(`{"implicitParents":true,"owner":{"cluster":%q,"namespace":%q,"kind":"Recipe","name":"r","uid":%q}%s,`+
		`"properties":{"environment":%q,"application":%q%s}}`,
		cluster, namespace, uid, strings.Join(more, ""), shop+env+"e", groupOf(cluster, namespace)+apps+namespace, properties)
}

// awaitOperation waits for the operation that a response refers to, if any.
func (c *caller) awaitOperation(a response) {
	c.f.t.Helper()
	if at := strings.TrimPrefix(a.header.Get("Azure-AsyncOperation"), c.f.url); at != "" {
		c.f.check(c.send("GET", at, "", "Prefer", "wait=10"), 200, "the operation")
	}
}

const manual = `"resourceProvisioning":"manual","secrets":{"password":"hunter2-canary"}`

func TestControllerWritesOnlyForItsCluster(t *testing.T) {
	t.Parallel()
	f, root, east, west := startWithControllers(t)
	at := groupOf("east", "n") + extenders + "r"
	body := func(cluster, uid string, more ...string) string {
		return recipeBody(cluster, "n", uid, manual, more...)
	}
	east.want(403, "PUT", at, strings.Replace(body("east", "1"), `"owner":`, `"other":`, 1), "has no owner")
	east.want(403, "PUT", at, body("west", "1"), "owner is in cluster west")
	east.awaitOperation(east.want(201, "PUT", at, body("east", "1")))
	east.awaitOperation(east.want(201, "PUT", at, body("east", "2", `,"replaces":"1"`))) // It replaces its own earlier object.
	west.want(403, "PUT", at, body("west", "9", `,"replaces":"2"`), "was not created for namespace west/n")
	west.want(403, "PUT", at, body("west", "9"), "was not created for namespace west/n")
	west.want(403, "PUT", at, body("west", "2"))                        // A uid means nothing outside its cluster,
	east.want(403, "PUT", at, recipeBody("east", "other", "2", manual)) // nor outside its namespace.
	if a := west.send("DELETE", at, "", "Radial-Owner-Uid", "9"); a.status != 409 || strings.Contains(a.raw, "Recipe") {
		t.Errorf("a deletion with another uid returned %d %s, want a conflict that does not name the owner", a.status, a.raw)
	}
	if a := east.want(200, "GET", at, ""); !strings.Contains(a.raw, `"cluster":"east"`) {
		t.Errorf("got %s, want an owner in cluster east", a.raw)
	}
	east.want(403, "PATCH", groupOf("east", "n")+extenders+"none", `{"tags":{}}`)
	west.want(403, "PATCH", at, `{"tags":{"a":"b"}}`, "belongs to none of them")
	east.want(403, "DELETE", at, "", "Radial-Owner-Uid")
	f.check(west.send("DELETE", at, "", "Radial-Owner-Uid", "2"), 403, "another cluster's deletion", "belongs to none of them")
	east.want(403, "DELETE", shop, "", "is not a resource")
	east.want(403, "PUT", shop+env+"mine", envBody, "role Owner")
	t.Run("users cannot change a resource that an object owns", func(t *testing.T) {
		root.want(409, "PUT", at, `{"properties":{"environment":"`+shop+env+`e",`+manual+`}}`, "belongs to Recipe n/r of cluster east")
		root.want(409, "PATCH", at, `{"properties":{"secrets":{"password":"x"}}}`, "belongs to Recipe n/r of cluster east")
	})
	f.check(east.send("DELETE", at, "", "Radial-Owner-Uid", "2"), 202, "its own deletion")
}

func TestControllerReadsWithThePermissionsOfTheNamespace(t *testing.T) {
	t.Parallel()
	f, root, east, west := startWithControllers(t)
	put := func(c *caller, cluster, namespace, name string, more ...string) string {
		t.Helper()
		at := groupOf(cluster, namespace) + extenders + name
		c.awaitOperation(c.want(201, "PUT", at, recipeBody(cluster, namespace, cluster+namespace+name, manual, more...)))
		return at
	}
	resources := map[string]string{
		"its own":                        put(east, "east", "team", "own"),
		"another namespace's":            put(east, "east", "bank", "closed"),
		"one that allows the namespace":  put(east, "east", "bank", "named", `,"tags":{"radapp.io/allowed-namespaces":"ops,team"}`),
		"one that allows all namespaces": put(east, "east", "bank", "open", `,"tags":{"radapp.io/allowed-namespaces":"*"}`),
		"another cluster's":              put(west, "west", "team", "own"),
		"another cluster's, open":        put(west, "west", "team", "open", `,"tags":{"radapp.io/allowed-namespaces":"*"}`),
		"unowned":                        shop + extenders + "db",
		"unowned, in its application":    groupOf("east", "team") + extenders + "beside",
	}
	for _, at := range []string{resources["unowned"], resources["unowned, in its application"]} {
		app := ""
		if !strings.HasPrefix(at, shop) {
			app = `"application":"` + groupOf("east", "team") + apps + `team",`
		}
		root.awaitOperation(root.want(201, "PUT", at, `{"properties":{"environment":"`+shop+env+`e",`+app+manual+`}}`))
	}
	for name, want := range map[string]int{
		"its own": 200, "another namespace's": 403, "one that allows the namespace": 200, "one that allows all namespaces": 200,
		"another cluster's": 403, "another cluster's, open": 403, "unowned": 403, "unowned, in its application": 200,
	} {
		at := resources[name]
		f.check(east.send("GET", at, "", ownerNamespace, "east/team"), want, "GET of "+name)
		a := east.send("POST", at+"/listSecrets", `{}`, ownerNamespace, "east/team")
		f.check(a, want, "secrets of "+name)
		if strings.Contains(a.raw, "hunter2") != (want == 200) {
			t.Errorf("secrets of %s: got %s, want the secret exactly when access is allowed", name, a.raw)
		}
	}
	t.Run("a controller that sends no namespace is limited to its cluster", func(t *testing.T) {
		east.want(200, "GET", resources["another namespace's"], "")
		east.want(403, "GET", resources["another cluster's"], "", "no object of cluster east")
		east.want(403, "POST", resources["unowned"]+"/listSecrets", `{}`)
	})
	t.Run("a namespace of another cluster", func(t *testing.T) {
		f.check(east.send("GET", resources["another cluster's"], "", ownerNamespace, "west/team"), 403, "west's", "for cluster east")
		f.check(east.send("GET", resources["its own"], "", ownerNamespace, "a/b/c"), 400, "nonsense", ownerNamespace)
	})
	t.Run("a role of the namespace grants access to a group", func(t *testing.T) {
		root.assignRole(shop, "team", "namespace:east/team", "Reader")
		f.check(east.send("GET", resources["unowned"], "", ownerNamespace, "east/team"), 200, "GET as Reader")
		f.check(east.send("POST", resources["unowned"]+"/listSecrets", `{}`, ownerNamespace, "east/team"), 403,
			"secrets as Reader", "namespace:east/team Contributor")
		root.assignRole(shop, "team", "namespace:east/team", "Contributor")
		f.check(east.send("POST", resources["unowned"]+"/listSecrets", `{}`, ownerNamespace, "east/team"), 200, "secrets as Contributor")
		f.check(east.send("GET", resources["unowned"], "", ownerNamespace, "east/ops"), 403, "another namespace")
	})
	t.Run("lists contain only readable resources", func(t *testing.T) {
		a := east.send("GET", plane+"/providers/Applications.Core/extenders", "", ownerNamespace, "east/team")
		f.check(a, 200, "the list")
		for name, at := range resources {
			want := !slices.Contains([]string{"another namespace's", "another cluster's", "another cluster's, open"}, name)
			if strings.Contains(a.raw, at+`"`) != want {
				t.Errorf("%s is listed: %v, want %v", name, !want, want)
			}
		}
	})
}

func TestRecipesWriteOnlyIntoTheirNamespacesGroups(t *testing.T) {
	t.Parallel()
	f, root, east, _ := startWithControllers(t)
	body := func(namespace, application, uid string) string {
		return strings.Replace(recipeBody("east", namespace, uid, manual), groupOf("east", namespace)+apps+namespace, application, 1)
	}
	in := func(application string) string { return application[:strings.Index(application, "/providers/")] }
	put := func(namespace, application, name string) response {
		return east.send("PUT", in(application)+extenders+name, body(namespace, application, namespace+name), ownerNamespace, "east/"+namespace)
	}
	own, shared := groupOf("east", "team")+apps+"team", groupOf("east", "mall")+apps+"mall"
	root.want(200, "PUT", shop+apps+"shop", `{"properties":{"environment":"`+shop+env+`e"}}`)
	for _, c := range []struct {
		name, namespace, application string
		want                         int
	}{
		{"the namespace's own application", "team", own, 201},
		{"an existing application of another namespace", "ops", own, 403},
		{"a shared name, first use", "team", shared, 201},
		{"a shared name, second use", "ops", shared, 403},
		{"the namespace's default application, which another namespace used first", "mall", shared, 201},
		{"another namespace's application, with the other application type", "ops",
			strings.Replace(own, "Applications.Core", "Radius.Core", 1), 403},
		{"an application that a user created", "team", shop + apps + "shop", 403},
		{"the id of a missing application", "team", plane + "/resourceGroups/free" + apps + "x", 403},
		{"an application of another cluster", "team", groupOf("west", "team") + apps + "team", 403},
		{"an application of the local cluster", "team", groupOf("local", "team") + apps + "team", 403},
	} {
		a := put(c.namespace, c.application, "db-"+c.namespace)
		f.check(a, c.want, c.name)
		if c.want == 403 && !strings.Contains(a.message(), "radial role assign namespace:east/"+c.namespace+" Contributor") {
			t.Errorf("%s: the refusal does not name the grant: %s", c.name, a.message())
		}
		east.awaitOperation(a)
	}
	root.want(404, "GET", plane+"/resourceGroups/free", "")
	byHand := in(shared) + extenders + "by-hand"
	root.awaitOperation(root.want(201, "PUT", byHand, `{"properties":{"environment":"`+shop+env+`e","application":"`+shared+`",`+manual+`}}`))
	for _, namespace := range []string{"east/team", "east/mall"} {
		f.check(east.send("POST", byHand+"/listSecrets", `{}`, ownerNamespace, namespace), 403,
			"secrets in a contested application, for "+namespace)
	}
	root.assignRole(shop, "team", "namespace:east/team", "Contributor")
	f.check(put("team", shop+apps+"shop", "granted"), 201, "with a role of the namespace")
	f.check(put("ops", shop+apps+"shop", "granted2"), 403, "without one")
}

// The list is exhaustive, so that adding a built-in type forces a decision about whether Recipes may request
// it.
func TestRecipesCannotRequestPrivilegedTypes(t *testing.T) {
	refused := []string{
		"Applications.Core/applications", "Applications.Core/containers", "Applications.Core/environments",
		"Microsoft.Resources/deploymentStacks", "Microsoft.Resources/deployments", "Radial.Core/identities",
		"Radial.Services/buckets", "Radial.Services/credentials", "Radial.Services/organizations", "Radial.Services/projects",
		"Radial.Services/retiredNames", "Radial.Services/services",
		"Radius.Compute/containers", "Radius.Core/applications", "Radius.Core/bicepSettings", "Radius.Core/environments",
		"Radius.Core/recipePacks", "Radius.Core/terraformSettings", "System.Authorization/roleAssignments",
		"System.Authorization/teams",
	}
	var got []string
	for _, m := range manifest.Builtin() {
		for name := range m.Types {
			if full := m.Namespace + "/" + name; !auth.RecipeMayRequest(full) || !auth.RecipeMayRequest(strings.ToUpper(full)) {
				got = append(got, full)
			}
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, refused) {
		t.Errorf("the types that a Recipe may not request are\n%q, want\n%q", got, refused)
	}
	if !auth.RecipeMayRequest("My.Types/queues") {
		t.Error("a registered type is denied to Recipes, want it allowed")
	}
}

// TestForeignIDsAreRejectedInEveryProperty puts the id of another tenant's resource into every string property
// of every built-in type, as a controller and as the Owner of a resource group.
func TestForeignIDsAreRejectedInEveryProperty(t *testing.T) {
	t.Parallel()
	f, root, east, west := startWithControllers(t)
	foreign := map[string]string{
		"unowned": shop + extenders + "db", "another namespace's": groupOf("east", "bank") + extenders + "db",
		"another cluster's": groupOf("west", "team") + extenders + "db",
	}
	root.awaitOperation(root.want(201, "PUT", foreign["unowned"], `{"properties":{"environment":"`+shop+env+`e",`+manual+`}}`))
	east.awaitOperation(east.want(201, "PUT", foreign["another namespace's"], recipeBody("east", "bank", "b", manual)))
	west.awaitOperation(west.want(201, "PUT", foreign["another cluster's"], recipeBody("west", "team", "w", manual)))
	root.want(200, "PUT", groupOf("east", "team"), `{}`)
	root.assignRole(groupOf("east", "team"), "all-types", "namespace:east/team", "Contributor")
	root.assignRole(groupOf("east", "team"), "owner", "user:u-owner", "Owner")
	person := f.as("owner")
	tried := 0
	for _, m := range manifest.Builtin() {
		for name, typ := range m.Types {
			full := m.Namespace + "/" + name
			if m.Namespace == "Microsoft.Resources" {
				continue // A template's ids are checked when it uses them.
			}
			for version, v := range typ.APIVersions {
				var schema map[string]any
				if err := json.Unmarshal(v.Schema, &schema); err != nil {
					t.Fatalf("decoding the schema of %s: %v", full, err)
				}
				at := groupOf("east", "team") + "/providers/" + full + "/x?api-version=" + version
				for owner, id := range foreign {
					for path, value := range stringProperties(schema, id) {
						raw, err := json.Marshal(value)
						if err != nil {
							t.Fatal(err)
						}
						responses := []response{
							person.send("PUT", at, `{"properties":`+string(raw)+`}`), person.send("PATCH", at, `{"Properties":`+string(raw)+`}`),
						}
						if !auth.Governs(full) {
							body := `{"owner":{"cluster":"east","namespace":"team","kind":"Recipe","name":"r","uid":"u"},"properties":` + string(raw) + `}`
							responses = append(responses, east.send("PUT", at, body, ownerNamespace, "east/team"))
						}
						for _, a := range responses {
							if a.status != 403 || !strings.Contains(a.message(), id) {
								t.Errorf("%s %s with %s id in %s: got %d %s, want a 403 that names the id", full, version, owner, path, a.status, a.raw)
							}
						}
						tried++
					}
				}
			}
		}
	}
	if tried < 300 {
		t.Errorf("tried %d properties, want at least 300", tried)
	}
	f.check(east.send("PUT", groupOf("east", "team")+extenders+"x",
		recipeBody("east", "team", "u", `"connections":{"a":{"source":"`+foreign["another namespace's"]+`"}}`)), 403, "a connection")
}

// stringProperties maps the path of every string property in a schema to an object in which only that property
// is set.
func stringProperties(schema map[string]any, text string) map[string]map[string]any {
	// Every type has these properties, whether its schema declares them or not.
	out := map[string]map[string]any{
		"application": {"application": text}, "environment": {"environment": text},
		"connections.*.source": {"connections": map[string]any{"any": map[string]any{"source": text}}},
		"recipe.parameters.*":  {"recipe": map[string]any{"parameters": map[string]any{"any": text}}},
	}
	var walk func(path []string, s map[string]any, set func(any) map[string]any)
	walk = func(path []string, s map[string]any, set func(any) map[string]any) {
		if len(path) > 8 {
			return
		}
		for name, p := range objectField(s, "properties") {
			if p, ok := p.(map[string]any); ok {
				walk(append(path, name), p, func(v any) map[string]any { return set(map[string]any{name: v}) })
			}
		}
		if p := objectField(s, "additionalProperties"); p != nil {
			walk(append(path, "*"), p, func(v any) map[string]any { return set(map[string]any{"any": v}) })
		}
		if p := objectField(s, "items"); p != nil {
			walk(append(path, "[]"), p, func(v any) map[string]any { return set([]any{v}) })
		}
		if s["type"] == "string" && len(path) > 0 {
			out[strings.Join(path, ".")] = set(text)
		}
	}
	walk(nil, schema, func(v any) map[string]any { m, _ := v.(map[string]any); return m })
	return out
}

func objectField(s map[string]any, name string) map[string]any {
	m, _ := s[name].(map[string]any)
	return m
}

func TestGroupOwnerCannotActForANamespace(t *testing.T) {
	t.Parallel()
	f, root, _, _ := startWithControllers(t)
	root.assignRole(shop, "owner", "user:u-owner", "Owner")
	owner := f.as("owner")
	body := `{"owner":{"cluster":"local","namespace":"bank","kind":"Recipe","name":"r","uid":"1"},"properties":{"environment":"` +
		shop + env + `e",` + manual + `}}`
	owner.want(403, "PUT", shop+extenders+"x", body, "Owner of the installation")
	owner.want(400, "PUT", shop+roles+"c",
		`{"properties":{"principal":{"kind":"user","name":"u-friend"},"role":"Controller","cluster":"local"}}`, "Owner of the installation")
	root.want(201, "PUT", shop+extenders+"x", body)
}

func TestMemberClusterCannotSeeOtherTenants(t *testing.T) {
	t.Parallel()
	f, root, east, west := startWithControllers(t)
	r, err := http.NewRequestWithContext(t.Context(), "GET", f.url+"/watch/changes", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header = east.header.Clone()
	stream, err := east.client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Body.Close()

	westResponse := west.want(201, "PUT", groupOf("west", "team")+extenders+"hidden", recipeBody("west", "team", "w", manual))
	west.awaitOperation(westResponse)
	root.want(200, "PUT", plane+"/resourceGroups/east-hidden", `{}`)
	root.awaitOperation(root.want(201, "PUT", plane+"/resourceGroups/east-hidden"+extenders+"db",
		`{"properties":{"environment":"`+shop+env+`e",`+manual+`}}`))
	root.assignRole(plane, "hidden", "user:u-ann", "Reader")
	root.want(200, "PUT", shop+env+"hidden", strings.Replace(envBody, `"*"`, `"west/team"`, 1))
	root.want(200, "PUT", shop+env+"for-east", strings.Replace(envBody, `"*"`, `"east/team"`, 1))
	east.want(201, "PUT", groupOf("east", "team")+extenders+"last", recipeBody("east", "team", "e", manual))

	seen := ""
	for lines := bufio.NewScanner(stream.Body); !strings.Contains(seen, "/last") && lines.Scan(); {
		seen += lines.Text() + "\n"
	}
	if !strings.Contains(seen, "/for-east") {
		t.Errorf("the stream lacks the environment that allows a namespace of east:\n%s", seen)
	}
	for _, list := range []string{
		"/resources", "/resourceGroups", env, roles, extenders, "/providers/System.Resources/locations/global/operationStatuses",
	} {
		seen += east.want(200, "GET", plane+list, "").raw
	}
	if strings.Contains(seen, "hidden") || strings.Contains(seen, "west") {
		t.Errorf("east can see resources of other tenants:\n%s", seen)
	}
	east.want(403, "GET", strings.TrimPrefix(westResponse.header.Get("Azure-AsyncOperation"), f.url), "")
	east.want(403, "GET", groupOf("west", "team")+extenders+"missing", "")
}

func TestTakingOverAndForgettingNeedTheNamespacesRights(t *testing.T) {
	t.Parallel()
	f, root, east, west := startWithControllers(t)
	at, properties := shop+extenders+"detached", `"properties":{"environment":"`+shop+env+`e",`+manual+`}`
	root.awaitOperation(root.want(201, "PUT", at, "{"+properties+"}"))
	take := func(namespace, replaces string) response {
		return east.send("PUT", at, fmt.Sprintf(`{"replaces":%q,"owner":{"cluster":"east","namespace":%q,"kind":"Recipe","name":"r",`+
			`"uid":%[2]q},%s}`, replaces, namespace, properties), ownerNamespace, "east/"+namespace)
	}

	f.check(take("team", "none"), 403, "without a role", "radial role assign namespace:east/team Contributor")
	root.assignRole(shop, "reader", "namespace:east/team", "Reader")
	f.check(take("team", "none"), 403, "as a Reader")
	root.assignRole(shop, "team", "namespace:east/team", "Contributor")
	f.check(take("team", ""), 409, "without asking for it")
	taken := take("team", "none")
	f.check(taken, 201, "as a Contributor")
	east.awaitOperation(taken)

	root.assignRole(shop, "ops", "namespace:east/ops", "Contributor")
	f.check(take("ops", "none"), 409, "once it has an owner")
	root.want(409, "POST", at+"/forget", "{}", "still requests it")
	root.want(409, "POST", shop+env+"e/forget", "{}", "delete it instead")
	f.check(west.send("POST", at+"/forget", "{}", "Radial-Owner-Uid", "team"), 403, "forgetting for another cluster")
	f.check(east.send("POST", at+"/forget", "{}", "Radial-Owner-Uid", "other"), 409, "forgetting for another owner")
	f.check(east.send("POST", at+"/forget", "{}", "Radial-Owner-Uid", "team"), 200, "forgetting for its owner")
	root.want(404, "GET", at, "")
}
