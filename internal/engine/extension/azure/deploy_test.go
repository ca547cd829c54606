package azure_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azure"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/testenv/armtest"
)

const grant = `resource identity 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' = {
  name: 'web'
  location: resourceGroup().location
}
resource role 'Microsoft.Authorization/roleAssignments@2022-04-01' = {
  scope: account
  name: guid(account.id, identity.id)
  properties: {
    principalId: identity.properties.principalId
    roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', 'acdd72a7-3385-48ef-bd42-f606fba81ae7')
  }
}
`

func TestStackCreatesReadsAndDeletesResources(t *testing.T) {
	w := newWorld(t)
	const source = account + container + grant + `output where string = '${resourceGroup().id} ${account.location} ${subscription().tenantId}'
output sku string = reference(account.id, '2023-05-01', 'Full').sku.name
output key string = account.listKeys().keys[0].value`
	w.want("first preview", strings.Count(w.preview(source), "create"), 5)
	w.apply(source)
	w.want("where", w.output("where"), groupID+" "+armtest.Location+" "+armtest.Tenant)
	w.want("sku", w.output("sku"), "Standard_LRS")
	stored, _ := json.Marshal([]any{w.record, w.Journal()})
	for _, secret := range w.Secrets() {
		w.want("a secret is stored", strings.Contains(string(stored), secret), false)
	}
	w.want("second preview", strings.Count(w.preview(source), "noChange"), 5)
	w.apply(source)
	w.want("writes of the second run", w.writes(), "")

	w.want("preview of a removal", w.preview(account+container), "delete web; noChange shop; noChange shop/default; "+
		"noChange shop/default/orders; delete "+last(w.Resources("Microsoft.Authorization/roleAssignments")[0]))
	w.ForgetCalls()
	w.delete()
	w.want("left", w.Resources(), "[]")
	calls := w.Writes()
	for i, c := range calls {
		for _, later := range calls[i:] {
			w.want(c.Path+" is deleted before its content", azureid.Contains(c.Path, later.Path), false)
		}
		w.want("a role assignment has its own version", c.APIVersion == "2022-04-01", strings.Contains(c.Path, "roleAssignments"))
	}
}

func last(id string) string { return id[strings.LastIndexByte(id, '/')+1:] }

func TestOnlyChangedResourcesAreWritten(t *testing.T) {
	w := newWorld(t)
	w.parameters = map[string]any{"password": password}
	tls := strings.Replace(server, "'admin',", "'admin', minimalTlsVersion: '1.2',", 1)
	w.apply(tls)
	w.want("preview of the same password", w.preview(tls), "noChange shop")
	w.apply(tls)
	w.want("the same password", w.writes(), "")

	w.parameters["password"] = password + "!"
	w.want("preview of a new password", w.preview(tls), "modify shop properties.administratorLoginPassword")
	w.apply(tls)
	id := armtest.ResourceID("Microsoft.Sql/servers", "shop")
	w.want("the new password", core.StringAt(w.Written(id), "properties", "administratorLoginPassword"), password+"!")

	drifted := w.Written(id)
	drifted["properties"].(map[string]any)["minimalTlsVersion"] = "1.0"
	w.Put(id, drifted)
	w.apply(tls)
	w.want("after drift", w.writes(), "PUT shop")
	w.apply(server)
	w.want("without a property", w.writes(), "PUT shop")
}

func TestDeploymentWithoutJournalWritesOnlyChanges(t *testing.T) {
	w := newWorld(t)
	tier := strings.Replace(account, "kind:", "properties: { accessTier: 'Cool' }\n  kind:", 1)
	for i, step := range [][2]string{{tier, "PUT shop"}, {tier, ""}, {account, "PUT shop"}} {
		w.ForgetCalls()
		if _, err := w.engine.Deploy(t.Context(), w.request(step[0])); err != nil || w.writes() != step[1] {
			t.Fatalf("deployment %d has the error %v and the writes %q, want %q", i, err, w.writes(), step[1])
		}
	}
	w.apply(account) // A stack takes over what a deployment has made.
	w.delete()
	w.want("left", w.Resources(), "[]")
}

const groupModules = `module data 'data.bicep' = { name: 'data', scope: resourceGroup('data'), dependsOn: [group] }
module group 'group.bicep' = { name: 'group', scope: subscription(), params: { location: 'northeurope' } }
output location string = data.outputs.location`

func (w *world) addGroupModules() {
	w.modules = map[string]string{
		"data.bicep": account + "output location string = resourceGroup().location",
		"group.bicep": `targetScope = 'subscription'
param location string
resource data 'Microsoft.Resources/resourceGroups@2024-03-01' = { name: 'data', location: location }`,
	}
}

func TestModulesCreateAGroupAndDeployToIt(t *testing.T) {
	w := newWorld(t)
	w.addGroupModules()
	_, err := w.engine.Validate(t.Context(), w.request(groupModules))
	w.want("validation", err, nil)
	w.want("preview", w.preview(groupModules), "create data; create shop")
	w.apply(groupModules)
	w.want("location", w.output("location"), "northeurope")
	w.want("resources", w.Resources(), []string{armtest.GroupID("data") + "/providers/" + accountType + "/shop"})
	w.delete()
	w.want("the group exists", w.exists(armtest.GroupID("data")), false)
}

func TestStackCanKeepItsGroups(t *testing.T) {
	w := newWorld(t)
	w.addGroupModules()
	w.apply(groupModules)
	q := w.request("")
	q.Azure.KeepGroups = true
	w.want("deletion", failure(w.manager().Remove(w.ctx, w, stack.Removal{Request: q, Unmanage: stack.Delete})), nil)
	w.want("what is left", []any{w.exists(armtest.GroupID("data")), w.Resources()}, "[true []]")
}

func TestRegisteredTypeIsNotAzures(t *testing.T) {
	w := newWorld(t)
	q := w.request(account)
	q.Azure.Registered = func(kind string) bool { return kind == accountType }
	_, err := w.engine.Deploy(t.Context(), q)
	w.wantError(err, "no control plane")
	w.want("calls", len(w.Calls()), 0)
}

func TestFailedCreationOfADeploymentIsListed(t *testing.T) {
	w := newWorld(t)
	w.FailOperation(accountID, "NoCapacity", "Full.")
	result, err := w.engine.Deploy(t.Context(), w.request(account))
	w.wantError(err, "exists in Azure")
	w.want("resources", len(result.Resources), 1)
}

func TestTemplateOfASubscriptionCreatesAGroup(t *testing.T) {
	w := newWorld(t)
	w.addGroupModules()
	w.apply(`targetScope = 'subscription'
resource group 'Microsoft.Resources/resourceGroups@2024-03-01' = { name: 'data', location: deployment().location }
module data 'data.bicep' = { name: 'data', scope: group }
output all string = '${group.id} ${data.outputs.location}'`)
	w.want("output", w.output("all"), armtest.GroupID("data")+" "+armtest.Location)
}

func TestTemplateThatDeploysNothingToAzureKeepsItsNames(t *testing.T) {
	w := newWorld(t)
	w.clouds.Revoke(environment)
	const outputs = "output id string = '${resourceGroup().id} ${resourceGroup().location} ${resourceId('Microsoft.Cache/redis', 'r')}'"
	plane := core.GroupID("default").String()
	for _, source := range []string{outputs, "param on bool = false\n" + strings.Replace(account, "= {", "= if (on) {", 1) + outputs} {
		w.apply(source)
		w.want("ids", w.output("id"), plane+" global "+plane+"/providers/Microsoft.Cache/redis/r")
	}
}

func TestExistingResourceIsReadAndNeverDeleted(t *testing.T) {
	w := newWorld(t)
	w.apply(account)
	w.apply(existingAccount + "output sku string = account.sku.name\noutput key string = account.listKeys().keys[0].value")
	w.want("sku", w.output("sku"), "Standard_LRS")
	w.delete()
	w.want("the account exists", w.exists(accountID), true)
}

func TestFailuresNameAzuresReasonAndTheNextStep(t *testing.T) {
	for name, c := range map[string]struct {
		arrange func(w *world)
		want    []string
	}{
		"a name of another tenant": {func(w *world) { w.TakeName(accountType, "shop") }, []string{"AlreadyTaken", "choose another name"}},
		"a quota":                  {func(w *world) { w.SetQuota(accountType, 0) }, []string{"request more quota"}},
		"a lock":                   {func(w *world) { w.Lock(groupID, "ReadOnly") }, []string{"ScopeLocked", "remove it"}},
		"a missing role": {func(w *world) {
			w.Unassign(armtest.Application)
			w.Assign(armtest.Application, "Reader", groupID)
		}, []string{"AuthorizationFailed", armtest.Application, `"prod"`}},
		"a revoked credential": {
			func(w *world) { w.Fail(armtest.Fault{Status: 401, Code: "InvalidAuthenticationToken"}) }, []string{"radial credential list"},
		},
		"no grant":           {func(w *world) { w.clouds.Revoke(environment) }, []string{"no credential"}},
		"no group":           {func(w *world) { w.Server.Remove(groupID) }, []string{`resource group "group" does not exist`, "providers.azure"}},
		"a failed operation": {func(w *world) { w.FailOperation(accountID, "NoCapacity", "Full.") }, []string{"NoCapacity (Full)"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			c.arrange(w)
			w.wantError(w.tryApply(account), c.want...)
			w.want("managed resources", len(w.record.Resources), len(w.Resources(accountType)))
			w.Heal()
			w.delete()
			w.want("left", w.Resources(accountType), "[]")
		})
	}
}

func TestPassingRefusalsAreRetried(t *testing.T) {
	w := newWorld(t)
	w.Fail(armtest.Fault{Method: "PUT", ID: accountID, Status: 409, Code: "AnotherOperationInProgress", Times: 1})
	w.Fail(armtest.Fault{Method: "PUT", ID: containerID, Status: 429, Code: "TooManyRequests", Times: 1})
	w.Fail(armtest.Fault{Method: "PUT", Type: "Microsoft.Authorization/roleAssignments", Status: 400, Code: "PrincipalNotFound", Times: 1})
	w.Fail(armtest.Fault{Method: "PUT", ID: accountID, Status: 401, Code: "ExpiredAuthenticationToken", Times: 1})
	w.apply(account + container + grant)
}

func TestManyNewResourcesCostOneList(t *testing.T) {
	w := newWorld(t)
	const source = `resource all 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' = [for i in range(0, 20): {
  name: 'web${i}'
  location: 'westeurope'
}]`
	w.AddResource(armtest.ResourceID("Microsoft.ManagedIdentity/userAssignedIdentities", "web7"))
	w.wantError(w.tryApply(source), `"web7"`, "not taken over")
	w.want("requests beside the writes", len(w.Calls())-len(w.Writes()), 2)
}

func TestTokenGoesToNoOtherHost(t *testing.T) {
	w := newWorld(t)
	var requests atomic.Int32
	other := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	defer other.Close()
	target, err := azure.New(cloudauth.Azure{Credential: w.Credential(), Cloud: w.Cloud(), Transport: redirecting{w.Client(), other}})
	if err != nil {
		t.Fatal(err)
	}
	body := map[string]any{"location": armtest.Location, "kind": "StorageV2", "sku": map[string]any{"name": "Standard_LRS"}}
	id, _ := azureid.Parse(accountID)
	s, err := target.Apply(t.Context(),
		extension.Resource{ID: id, Type: accountType, APIVersion: "2023-05-01", Properties: body, Owner: w.record.ID})
	w.wantError(err, "another host")
	w.want("the resource is recorded", s.Ref.UID != "" || !s.Ref.Requested.IsZero(), true)
	w.want("requests to the other host", requests.Load(), 0)
}

// redirecting points the operations of ARM at another server, which it trusts.
type redirecting struct {
	arm   *http.Client
	other *httptest.Server
}

func (c redirecting) Do(r *http.Request) (*http.Response, error) {
	if strings.HasPrefix(r.URL.String(), c.other.URL) {
		return c.other.Client().Do(r)
	}
	resp, err := c.arm.Do(r)
	if err == nil && resp.Header.Get("Location") != "" {
		resp.Header.Set("Location", c.other.URL+"/operation")
	}
	return resp, err
}

func TestRunWithoutEnvironmentOrScopeIsRefused(t *testing.T) {
	w := newWorld(t)
	for want, id := range map[string]core.ID{"--environment": {}, "providers.azure": environment} {
		q := w.request(account)
		q.Azure, q.Environment = deploy.Azure{}, id
		w.wantError(failure(w.manager().Update(w.ctx, w, stack.Update{Request: q})), want)
	}
}
