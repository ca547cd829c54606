package auth_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
)

// These are sets of callers, by their names in TestEveryRouteAuthorizesEverySpellingAlike. The callers without
// "plane" in their name have their role in the group shop, and neighbour is the Owner of another group.
const (
	onlyRoot      = "root"
	planeOwners   = onlyRoot + " plane-owner"
	planeWriters  = planeOwners + " plane-contributor"
	planeReaders  = planeWriters + " plane-reader"
	shopOwners    = planeOwners + " owner"
	shopWriters   = planeWriters + " owner contributor"
	shopReaders   = shopWriters + " plane-reader reader"
	shopListers   = shopReaders + " controller"
	withAnyRole   = shopListers + " neighbour graph-reader"
	authenticated = withAnyRole + " nobody"
	anybody       = authenticated + " anonymous"
)

type routeCase struct{ methods, path, callers string }

// routeCases returns the callers that pass authorization on each route. operation is the name of an operation
// on a resource in the group shop.
func routeCases(operation string) []routeCase {
	const (
		system      = plane + "/providers/System.Resources"
		provider    = system + "/resourceProviders/My.Types"
		statuses    = system + "/locations/global/operationStatuses"
		deployments = "/providers/Microsoft.Resources/deployments"
		stacks      = "/providers/Microsoft.Resources/deploymentStacks"
	)
	var cases []routeCase
	add := func(methods, callers string, paths ...string) {
		for _, path := range paths {
			cases = append(cases, routeCase{methods, path, callers})
		}
	}
	add("GET", anybody, "/healthz", "/livez", "/readyz", "/version", "/dashboard/index.html", "/dashboard")
	add("GET", anybody, "/dashboard/signin", "/dashboard/signin/start")
	add("POST", anybody, "/dashboard/signin/token")
	add("GET", authenticated, "/", "/apis", "/apis/api.ucp.dev", "/openapi/v2", system+"/permissions")
	add("GET", authenticated, system+"/receipts/k") // A caller finds only its own requests.
	add("GET", onlyRoot, "/debug/pprof", "/metrics", shop+"/what/ever", plane+"/accounts/a")
	add("GET", withAnyRole, "/openapi/v3", "/openapi/v3/apis/api.ucp.dev/v1alpha3", "/watch/changes?since=never", "/planes", "/planes/radius",
		plane+"/resourceGroups", plane+"/resources", plane+"/providers", plane+"/providers/My.Types", system+"/resourceProviders",
		provider+"/manifest", provider+"/locations", provider+"/resourceTypes", provider+"/resourceTypes/t/apiVersions",
		provider+"/resourceTypes/t/icons/h", statuses, plane+deployments, plane+stacks, plane+"/providers/Applications.Core/extenders")
	for _, path := range []string{
		plane, provider, provider + "/locations/l", provider + "/resourceTypes/t", provider + "/resourceTypes/t/apiVersions/v",
	} {
		add("GET", withAnyRole, path)
		add("PUT DELETE", planeOwners, path)
	}
	for cluster, callers := range map[string]string{"east": "controller", "west": ""} {
		add("POST", callers, system+"/clusters/"+cluster+"/calls/lease")
		add("PUT", callers, system+"/clusters/"+cluster+"/calls/1")
	}
	add("GET", withAnyRole, "/watch/topology?application=none")
	add("GET", shopReaders, "/watch/graph?root="+shop+apps+"missing")
	add("GET", withAnyRole, system+"/catalog/schema")
	add("POST", withAnyRole, plane+"/getGraph", system+"/catalog/validate")
	add("POST", withAnyRole, system+"/batch")                          // Each of its reads has the permission of its own route.
	add("GET", withAnyRole, system+"/explanation")                     // Its handler authorizes the subject.
	add("GET", withAnyRole, system+"/clients?id="+shop+extenders+"db") // Its handler filters the resources.
	add("GET", withAnyRole, system+"/health", system+"/drift")
	add("GET", shopReaders, system+"/drift?id="+shop+extenders+"db")
	add("POST", shopWriters, system+"/drift/check?id="+shop+extenders+"db", system+"/drift/repair?id="+shop+extenders+"db")
	add("GET", shopWriters, system+"/rotation?id="+shop+extenders+"db")
	add("POST", shopWriters, system+"/rotation/start?id="+shop+extenders+"db", system+"/rotation/deliver?id="+shop+extenders+"db")
	add("POST", shopWriters, system+"/rotation/finish?id="+shop+extenders+"db")
	add("GET", shopReaders, system+"/database?id="+shop+extenders+"db")
	add("GET", shopReaders, system+"/health?id="+shop+extenders+"db", system+"/objects?id="+shop+extenders+"db",
		system+"/addresses?id="+shop+extenders+"db", system+"/revisions?id="+shop+extenders+"db")
	add("GET", shopWriters, system+"/objectyaml?resource="+shop+extenders+"db", system+"/podlog?resource="+shop+extenders+"db")
	add("GET", withAnyRole, system+"/effectiveRecipes")                   // Its handler filters the environments and packs.
	add("GET", withAnyRole, system+"/catalog")                            // Its handler filters the environments.
	add("GET", withAnyRole, system+"/ruleReport", system+"/valuesReport") // Their handlers filter the resources.
	add("GET", withAnyRole, system+"/plans")                              // Each plan decides who may use it.
	add("GET DELETE", withAnyRole, system+"/plans/p")
	add("POST", withAnyRole, system+"/plans/p/approve", system+"/plans/p/reject", system+"/plans/p/apply")
	add("GET", withAnyRole, system+"/deletedResources", system+"/recovery") // Each entry decides who may use it.
	add("POST", withAnyRole, system+"/deletedResources/e/undelete", system+"/deletedResources/e/expunge", system+"/deletedResources/e/forget")
	add("GET", withAnyRole, system+"/abandonedData")  // Its handler filters the resources.
	add("GET", withAnyRole, system+"/backupStatuses") // So does this one.
	add("GET", withAnyRole, system+"/findings")       // Each source filters its own.
	add("GET", shopWriters, system+"/planForecast?id="+shop+extenders+"db")
	add("POST", shopWriters, system+"/abandonedData/a/acknowledge?id="+shop+extenders+"db")
	add("POST", shopWriters, system+"/abandonedData/copied?id="+shop+extenders+"db")
	add("GET", withAnyRole, system+"/recovery/placements") // Its handler filters the resources.
	add("GET", shopReaders, system+"/recovery/outlook?id="+shop+extenders+"db")
	add("PUT PATCH", planeOwners, provider+"/manifest")
	add("GET", planeOwners, system+"/keysets", system+"/auditRecords")
	add("POST", planeOwners, system+"/keysets/rotate", system+"/backup")
	add("GET", authenticated, system+"/pause")
	add("GET", planeOwners, system+"/pause/differences")
	add("POST", planeOwners, system+"/pause/resume")
	for _, cloud := range arm.Clouds() {
		credentials := arm.CredentialsPath(cloud)
		add("GET", planeOwners, credentials)
		add("GET PUT DELETE", planeOwners, credentials+"/default")
		add("POST", planeOwners, credentials+"/default/grant", credentials+"/default/revoke")
	}
	add("GET", shopListers, arm.CloudIdentityPath+"?environment="+shop+env+"e")
	add("GET", planeOwners, system+"/clusters")
	add("GET PUT DELETE", planeOwners, system+"/clusters/c")
	// The handlers of these two routes admit only the cluster itself; package membership tests that.
	add("POST", authenticated, system+"/clusters/c/heartbeat")
	add("GET", withAnyRole, system+"/clusters/c/namespaces")

	add("GET", shopReaders, statuses+"/"+operation, statuses+"/"+operation+"/messages", system+"/locations/global/operationResults/"+operation)
	add("POST", shopWriters, statuses+"/"+operation+"/cancel", statuses+"/"+operation+"/retry", statuses+"/"+operation+"/supersede")

	resource, deployment, stack := shop+extenders+"db", shop+deployments+"/d", shop+stacks+"/s"
	alias := shop + "/providers/Applications.Link/redisCaches/c"
	add("GET", shopListers+" graph-reader", shop+"/resources", shop+deployments, shop+stacks, shop+"/providers/Applications.Core/extenders")
	add("GET HEAD", shopReaders, shop, resource, alias, deployment, stack, shop+roles+"x", deployment+"/operations",
		deployment+"/operations/1")
	add("PUT DELETE", shopWriters, shop, deployment)
	add("DELETE", shopWriters, stack)
	add("PUT", shopWriters+" controller", stack) // The handler reads the body, and refuses a controller's stack that has no owner.
	add("POST", shopWriters+" controller", stack+"/declare")
	add("PUT PATCH DELETE", shopWriters, resource, alias)
	add("PUT PATCH DELETE", shopOwners, shop+env+"e", shop+roles+"x", shop+"/providers/Radius.Core/recipePacks/p")
	add("DELETE", planeWriters, shop+"?cascade=true", shop+apps+"a?Cascade=TRUE")
	add("DELETE", planeOwners, shop+env+"e?cascade=true")
	add("POST", shopReaders, resource+"/getGraph", resource+"/getMetadata", deployment+"/getGraph", deployment+"/exportTemplate",
		stack+"/exportTemplate")
	add("POST", shopWriters, resource+"/listSecrets", deployment+"/listOutputsWithSecureValues", deployment+"/validate", deployment+"/whatIf",
		deployment+"/cancel", stack+"/validate", stack+"/whatIf")
	add("POST", shopWriters, resource+"/forget")
	add("POST", shopOwners, shop+env+"e/pinRecipe")
	for _, action := range []string{
		"/checkRecipes", "/whatIfRecipe", "/planRollout", "/startRollout", "/pauseRollout", "/resumeRollout", "/undoRollout",
	} {
		add("POST", shopOwners, shop+env+"e"+action)
		add("POST", planeOwners, plane+"/providers/Radius.Core/recipePacks/p"+action)
	}
	add("POST", shopListers, shop+env+"e/getRollout") // Controllers may read the environments that they use.
	add("POST", planeReaders+" controller", plane+env+"e/getRollout")
	add("POST", onlyRoot, resource+"/unknown", deployment+"/unknown", stack+"/unknown")
	add("GET", planeReaders, plane+extenders+"x", plane+"/resourceGroups/providers", plane+"/resourceGroups/resources")
	add("PUT PATCH DELETE", planeWriters, plane+extenders+"x")
	add("POST", planeWriters, plane+extenders+"x/listSecrets")
	add("PUT PATCH DELETE", planeOwners, plane+roles+"x")
	// This route only returns the error that a deployment needs a resource group.
	add("GET PUT PATCH POST DELETE", withAnyRole, plane+deployments+"/d")

	// The handlers of these routes decide by membership; package project tests that.
	add("GET", authenticated, "/installation", "/auth/whoami", "/organizations", "/projects", "/projects/p/graph",
		"/services/p", "/services/p/s/history")
	add("GET POST DELETE", authenticated, "/organizations/o", "/projects/p")
	add("GET POST", authenticated, "/organizations/o/members")
	add("PUT DELETE", authenticated, "/organizations/o/members/m", "/projects/p/secrets/s")
	add("GET PUT DELETE", authenticated, "/services/p/s")
	add("POST", authenticated, "/services/p/s/pause", "/services/p/s/resume", "/services/p/s/restart")
	return cases
}

// spellings returns the forms of a path that match the same route.
func spellings(path string) []string {
	var escaped strings.Builder
	for _, c := range []byte(path) {
		if c == '/' {
			escaped.WriteByte(c)
		} else {
			fmt.Fprintf(&escaped, "%%%02X", c)
		}
	}
	return []string{path, strings.ToLower(path), strings.ToUpper(armhttp.Prefix + path), path + "/", escaped.String()}
}

func TestEveryRouteAuthorizesEverySpellingAlike(t *testing.T) {
	t.Parallel()
	f, as := startWithIssuer(t)
	root := as("root")
	root.want(200, "PUT", shop, `{}`)
	root.want(200, "PUT", bank, `{}`)
	root.want(200, "PUT", shop+env+"e", envBody)
	put := root.want(201, "PUT", shop+extenders+"db", `{"properties":{"environment":"`+shop+env+`e",`+manual+`}}`)
	root.awaitOperation(put)
	status, _, _ := strings.Cut(put.header.Get("Azure-AsyncOperation"), "?")
	operation := status[strings.LastIndex(status, "/")+1:]
	for _, role := range []string{"Reader", "Contributor", "Owner"} {
		root.assignRole(shop, role, "user:u-"+strings.ToLower(role), role)
		root.assignRole(plane, role, "user:u-plane-"+strings.ToLower(role), role)
	}
	root.assignRole(plane, "graph", "user:u-graph-reader", "GraphReader")
	root.assignRole(bank, "neighbour", "user:u-neighbour", "Owner")
	root.assignRole(plane, "controller", "user:u-controller", "Controller", "cluster", "east")
	callers := map[string]*caller{"anonymous": f.caller()}
	for _, name := range strings.Fields(authenticated) {
		callers[name] = as(name)
	}

	untested := f.server.Routes()
	for _, c := range routeCases(operation) {
		path, query, _ := strings.Cut(c.path, "?")
		for _, method := range strings.Fields(c.methods) {
			r, _ := f.server.Route(httptest.NewRequest(method, path, nil))
			untested = slices.DeleteFunc(untested, func(route string) bool { return route == method+" "+r.Pattern })
			for _, spelling := range spellings(path) {
				// The handlers refuse this api-version, so that no request changes anything.
				target := strings.Replace(spelling, strings.ToUpper(operation), operation, 1) + "?api-version=none&" + query
				for name, caller := range callers {
					a := caller.send(method, target, "")
					got := a.status != http.StatusUnauthorized && a.status != http.StatusForbidden
					if want := slices.Contains(strings.Fields(c.callers), name); got != want {
						t.Errorf("%s %s as %s is allowed: %v, want %v: %d %.200s", method, target, name, got, want, a.status, a.raw)
					}
				}
			}
		}
	}
	for _, route := range untested {
		t.Errorf("routeCases has no entry for %s", route)
	}
}
