//go:build integration && slow

package main

import (
	"archive/zip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/tofutest"
)

const (
	teamGroup  = "/planes/radius/local/resourceGroups/team"
	teamThing  = teamGroup + "/providers/Applications.Core/extenders/x" + ucp
	thingRef   = `"resourceType":"Applications.Core/extenders"`
	loginValue = "login-of-the-platform"
)

// twoTenants starts a server on which tenant is an Owner of the group team and a Reader of root's group. The URL serves a
// module whose deletion fails if it gets the platform's login.
func twoTenants(t *testing.T) (root, tenant user, module string) {
	flags := tofutest.ServerFlags(t)
	t.Parallel()
	modules := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		archive := zip.NewWriter(w)
		file, _ := archive.Create("main.tf")
		_, _ = fmt.Fprintf(file, `
variable "password" {
  default   = ""
  sensitive = true
}
variable "size" { default = "" }
resource "terraform_data" "x" {
  provisioner "local-exec" {
    when    = destroy
    command = "! env | grep -q %s"
  }
}`, loginValue)
		_ = archive.Close()
	}))
	t.Cleanup(modules.Close)
	root, tenant = launchWithRoots(t, "user:ann", append(flags, "--allow-private-addresses", modules.Listener.Addr().String())...)
	for scope, role := range map[string]string{teamGroup: "Owner", group: "Reader"} {
		root.expect(200, "", "PUT", scope+ucp, `{}`)
		root.expect(200, "", "PUT", scope+"/providers/System.Authorization/roleAssignments/bob"+ucp,
			`{"properties":{"principal":{"kind":"user","name":"bob"},"role":"`+role+`"}}`)
	}
	return root, tenant, modules.URL + "/m.zip"
}

// expectFailure sends a request whose operation must fail with a message that contains want.
func (u user) expectFailure(want, method, path, body string) {
	u.t.Helper()
	resp, err := u.client.Do(u.request(method, path, strings.NewReader(body)))
	if err != nil {
		u.t.Fatal(err)
	}
	defer resp.Body.Close()
	u.expect(200, want, "GET", resp.Header.Get("Azure-AsyncOperation"), "")
}

func TestModuleNeverGetsTheLoginsOfAnotherEnvironment(t *testing.T) {
	root, tenant, module := twoTenants(t)
	own, platform, store := teamGroup+environments+"e", group+environments+"e", group+"/providers/Applications.Core/secretStores/login"
	recipes := `"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"terraform","templatePath":"` + module + `"}}}`
	login := `"recipeConfig":{"terraform":{"authentication":{"git":{"pat":{"git.example":{"secret":"` + store + `"}}}}}}`
	environment := func(more string) string {
		return `{"properties":{"compute":{"kind":"kubernetes","namespace":"team"},` + more + `}}`
	}
	root.expect(201, "", "PUT", store+ucp, `{"properties":{"data":{"pat":{"value":"`+loginValue+`"}}}}`)
	root.expect(200, "", "PUT", platform+ucp, environment(login))
	tenant.expect(200, "", "PUT", own+ucp, environment(recipes))
	tenant.expect(201, "", "PUT", teamThing, `{"properties":{"environment":"`+own+`"}}`)
	tenant.expectFailure("has no recipe", "PUT", teamThing+"&move=true", `{"properties":{"environment":"`+platform+`"}}`)
	tenant.expect(202, "", "DELETE", teamThing, "")

	// A change that does not mention the login would still give it to the tenant's module.
	root.expect(200, "", "PUT", own+ucp, environment(recipes+","+login))
	change := `{` + thingRef + `,"templatePath":"` + strings.Replace(module, "m.zip", "other.zip", 1) + `"}`
	tenant.expect(403, store, "POST", own+"/whatIfRecipe"+ucp, change)
	tenant.expect(403, store, "POST", own+"/startRollout"+ucp, change)
	tenant.expect(403, store, "PATCH", own+ucp, `{"properties":{`+strings.Replace(recipes, "m.zip", "other.zip", 1)+`}}`)
	tenant.expect(200, "", "PATCH", own+ucp, `{"tags":{"a":"b"}}`)
}

func TestSealedParameterOfAPackDoesNotReachItsReader(t *testing.T) {
	root, tenant, module := twoTenants(t)
	const refusal = "may not read the secrets of"
	pack, own := group+"/providers/Radius.Core/recipePacks/p", teamGroup+"/providers/Radius.Core/environments/e"
	register := func(parameters string) {
		root.expect(200, "", "PUT", pack+previewVersion,
			`{"properties":{"recipes":{"Applications.Core/extenders":{"kind":"terraform","source":"`+module+`","parameters":`+parameters+`}}}}`)
	}
	environment := `{"properties":{"providers":{"kubernetes":{"namespace":"team"}},"recipePacks":["` + pack + `"]}}`
	register(`{"size":"small"}`)
	tenant.expect(200, "", "PUT", own+previewVersion, environment)
	tenant.expect(201, "", "PUT", teamThing, `{"properties":{"environment":"`+own+`"}}`)
	root.expect(200, `"effect":"NoChange"`, "POST", pack+"/whatIfRecipe"+previewVersion, `{`+thingRef+`,"parameters":{"size":"large"}}`)

	secret := `{` + thingRef + `,"parameters":{"password":"of-the-platform"}}`
	root.expect(200, refusal, "POST", pack+"/whatIfRecipe"+previewVersion, secret)
	root.expect(200, "", "POST", pack+"/startRollout"+previewVersion, secret)
	root.expect(200, `"stage":1`, "POST", pack+"/getRollout"+previewVersion, `{`+thingRef+`,"revision":1}`)
	root.expect(200, refusal, "POST", pack+"/getRollout"+previewVersion, `{`+thingRef+`,"revision":2}`)
	root.expect(200, "", "POST", pack+"/undoRollout"+previewVersion, `{`+thingRef+`}`)

	register(`{"password":"of-the-platform"}`)
	tenant.expectFailure(refusal, "PUT", teamThing, `{"properties":{"environment":"`+own+`"}}`)
	tenant.expect(403, pack, "PUT", own+"2"+previewVersion, environment)
	tenant.expect(202, "", "DELETE", teamThing, "")
}
