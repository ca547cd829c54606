package credential_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/credential"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/signin"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	aws   = "/planes/aws/aws/providers/System.AWS/credentials/default"
	azure = "/planes/azure/azurecloud/providers/System.Azure/credentials/default"
	gcp   = "/planes/gcp/gcp/providers/System.GCP/credentials/default"
	role  = `"kind":"IRSA","roleARN":"arn:aws:iam::123456789012:role/r"`
)

type fixture struct {
	*testing.T
	url     string
	store   store.Store
	service *credential.Service
	entra   *armtest.Server
}

// issuer's tokens name their account.
type issuer struct{}

func (issuer) Token(_ context.Context, account string, _ core.ID, _ string) (string, error) {
	return account, nil
}
func (issuer) URL(context.Context) (string, error)  { return "https://issuer.example", nil }
func (issuer) Remove(context.Context, string) error { return nil }

// byName gives each caller the role of that name everywhere.
func byName(_ context.Context, who auth.Identity, act auth.Act) error {
	if !auth.Role(who.Name).Allows(act.Verb) {
		return core.Errorf(core.CodeForbidden, "no role")
	}
	return nil
}

func start(t *testing.T) *fixture {
	t.Parallel()
	f := &fixture{T: t, entra: armtest.Start(t)}
	f.url = servertest.StartWith(t, func(o *server.Options) {
		o.Credentials = credential.New(credential.Options{
			Store: o.Store, Sealer: o.Sealer, Issuer: issuer{}, Authorize: byName,
			SignIn: signin.Options{Azure: f.entra.Cloud(), HTTP: f.entra.Client()},
		})
		f.store, f.service = o.Store, o.Credentials
	}).URL
	return f
}

func (f *fixture) want(status int, method, path, body string) string {
	f.Helper()
	r, _ := http.NewRequestWithContext(f.Context(), method, f.url+path+"?api-version=2023-10-01-preview", strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		f.Fatal(err)
	}
	defer response.Body.Close()
	raw, _ := io.ReadAll(response.Body)
	if response.StatusCode != status {
		f.Fatalf("%s %s: got %d, want %d: %s", method, path, response.StatusCode, status, raw)
	}
	return string(raw)
}

func (f *fixture) register(path, properties string) string {
	f.Helper()
	return f.want(200, "PUT", path, `{"properties":{`+properties+`}}`)
}

func (f *fixture) grant(path string, environment core.Resource, allowTemplates bool) {
	f.Helper()
	f.want(200, "POST", path+"/grant", fmt.Sprintf(`{"environment":%q,"allowTemplates":%t}`, environment.ID, allowTemplates))
}

// environment creates the environment prod in a group.
func (f *fixture) environment(group string) core.Resource {
	f.Helper()
	id := core.GroupID(group).Resource("Applications.Core/environments", "prod")
	f.want(200, "PUT", id.Scope().String(), `{}`)
	f.want(200, "PUT", id.String(), `{"properties":{"compute":{"kind":"kubernetes","namespace":"`+group+`"},`+
		`"providers":{"azure":{"scope":"/subscriptions/s/resourceGroups/rg"}}}}`)
	r, _, err := f.store.Get(f.Context(), id)
	if err != nil {
		f.Fatal(err)
	}
	return r
}

func (f *fixture) identity(environment core.Resource) cloudauth.Identity {
	f.Helper()
	identity, err := f.service.Identity(f.Context(), environment, cloudauth.InAWS)
	if err != nil {
		f.Fatal(err)
	}
	return identity
}

func (f *fixture) wantRefused(environment core.Resource) {
	f.Helper()
	_, err := f.service.Identity(f.Context(), environment, cloudauth.InAWS)
	if !errors.Is(err, cloudauth.ErrNotGranted) || !strings.Contains(err.Error(), "`radial credential grant aws -e "+environment.ID.String()) {
		f.Fatalf("got %v, want a refusal with the command that grants the credential", err)
	}
}

func TestCredentialServesOnlyTheEnvironmentsThatItIsGrantedTo(t *testing.T) {
	f := start(t)
	shop, bank := f.environment("shop"), f.environment("bank")
	f.register(aws, role)
	f.wantRefused(shop)
	f.grant(aws, shop, false)
	f.wantRefused(bank)
	f.grant(aws, bank, false)
	running, first := f.identity(bank), f.identity(shop).Subject
	if running.Subject == first {
		t.Errorf("two environments of one name share the subject %s", first)
	}
	if f.identity(f.environment("shop")).Subject != first {
		t.Error("an update changed the subject")
	}

	f.want(200, "POST", aws+"/revoke", `{"environment":"`+bank.ID.String()+`"}`)
	f.wantRefused(bank)
	if _, err := running.Assertion(t.Context()); !core.IsCode(err, core.CodeForbidden) {
		t.Errorf("a run that started before the revocation got a token: %v", err)
	}

	f.want(200, "DELETE", shop.ID.String(), "")
	successor := f.environment("shop")
	f.wantRefused(successor)
	if shown := f.want(200, "GET", aws, ""); strings.Contains(shown, "grants") {
		t.Errorf("the credential lists the grant of a deleted environment: %s", shown)
	}
	if f.grant(aws, successor, false); f.identity(successor).Subject == first {
		t.Error("a later environment has the subject that the cloud trusts for the earlier one")
	}

	f.register(aws, `"kind":"AccessKey","accessKeyId":"id","secretAccessKey":"hunter2"`)
	if got := f.identity(successor); got.Key != "hunter2" {
		t.Errorf("the replaced credential has the key %q", got.Key)
	}
	f.want(200, "DELETE", aws, "")
	f.want(204, "DELETE", aws, "")
	f.register(aws, role)
	f.wantRefused(successor)
}

func TestGrantIsRemovedWithItsEnvironment(t *testing.T) {
	f := start(t)
	f.register(aws, role)
	deleted, other := f.environment("one"), f.environment("two")
	f.grant(aws, deleted, false)
	f.grant(aws, other, false)
	f.want(200, "DELETE", deleted.ID.String(), "")
	wait.For(t, "one grant to remain", func() error {
		grants, err := f.store.Dependents(t.Context(), store.DependentsQuery{Type: "System.Resources/credentialGrants"})
		return wait.Unless(err == nil && grants.Count == 1, "there are %d (error %v)", grants.Count, err)
	})
	f.identity(other)
}

func TestKeysAreSealedAndNeverReturned(t *testing.T) {
	f := start(t)
	environment := f.environment("shop")
	seen := f.register(aws, `"kind":"AccessKey","accessKeyId":"id","secretAccessKey":"hunter2","storage":{"kind":"Internal"}`) +
		f.register(azure, `"kind":"ServicePrincipal","tenantId":"t","clientId":"c","clientSecret":"hunter2"`) +
		f.register(gcp, `"kind":"ServiceAccountKey",`+
			`"serviceAccountKey":"{\"type\":\"service_account\",\"client_email\":\"a@b\",\"private_key\":\"hunter2\"}"`)
	f.grant(aws, environment, false)
	for _, cloud := range arm.Clouds() {
		seen += f.want(200, "GET", arm.CredentialsPath(cloud), "")
	}
	page, err := f.store.List(t.Context(), store.Query{Type: "System.Resources/credentials"})
	rows, _ := json.Marshal(page.Resources)
	if err != nil || len(page.Resources) != 3 || strings.Contains(seen+string(rows), "hunter") {
		t.Errorf("got %v, the responses %s and the rows %s, want three rows and no key", err, seen, rows)
	}
	if slices.ContainsFunc(page.Resources, func(r core.Resource) bool { return r.Keyset == 0 }) {
		t.Error("a row does not name its keyset, so a rotation would destroy its key")
	}
	if all := f.want(200, "GET", "/planes/radius/local/resources", ""); strings.Contains(all, "credential") {
		t.Errorf("the plane's resources include credentials: %s", all)
	}
}

func TestInvalidCredentialsAreExplainedWithoutValues(t *testing.T) {
	f := start(t)
	for _, c := range []struct{ path, properties, want string }{
		{aws, `"kind":"ServicePrincipal"`, "must be AccessKey or IRSA"},
		{aws, `"kind":"IRSA"`, "needs roleARN"},
		{aws, `"kind":"IRSA","roleARN":"hunter2"`, "must be an ARN"},
		{aws, `"kind":"IRSA","roleARN":["hunter2"]`, "must be an ARN"},
		{aws, role + `,"secretAccessKey":"hunter2"`, "has no property"},
		{aws, role + `,"storage":{"kind":"Vault"}`, "must be Internal"},
		{aws, `"kind":"AccessKey","accessKeyId":"id","secretAccessKey":"hunter2\n"`, "must be one line"},
		{azure, `"kind":"WorkloadIdentity","clientId":"c","tenantId":"../hunter2"`, "tenantId must be"},
		{gcp, `"kind":"WorkloadIdentityFederation","provider":"https://hunter2"`, "provider must be"},
		{gcp, `"kind":"ServiceAccountKey","serviceAccountKey":"{\"type\":\"external_account\",\"a\":\"hunter2\"}"`, "service_account"},
		{aws + "_x", role, "invalid credential name"},
	} {
		got := f.want(400, "PUT", c.path, `{"properties":{`+c.properties+`}}`)
		if !strings.Contains(got, c.want) || strings.Contains(got, "hunter") {
			t.Errorf("%s: got %s, want %q and no value", c.properties, got, c.want)
		}
	}
	f.register(aws, role)
	f.want(400, "POST", aws+"/grant", `{"environment":"prod"}`)
	f.want(404, "POST", aws+"/grant", `{"environment":"`+core.GroupID("g").Resource("Radius.Core/environments", "e").String()+`"}`)
}

func TestTemplatesGetAnIdentityOnlyForOwnersUnlessTheGrantAllowsMore(t *testing.T) {
	f := start(t)
	shop, bank := f.environment("shop"), f.environment("bank")
	f.register(azure, `"kind":"WorkloadIdentity","tenantId":"`+armtest.Tenant+`","clientId":"`+armtest.Application+`"`)
	for allowTemplates, want := range map[bool]string{false: "Owner", true: "Contributor Owner"} {
		f.grant(azure, shop, allowTemplates)
		for _, caller := range []string{"Reader", "Contributor", "Owner"} {
			_, err := f.service.ForCaller(&auth.Identity{Name: caller}).Azure(t.Context(), shop.ID)
			if allowed := strings.Contains(want, caller); allowed && err != nil || !allowed && !core.IsCode(err, core.CodeForbidden) {
				t.Errorf("%s with allowTemplates = %v: got %v, want allowed = %v", caller, allowTemplates, err, allowed)
			}
		}
	}
	owner, recipe := f.service.ForCaller(&auth.Identity{Name: "Owner"}), f.service.ForRun(cloudauth.Run{Environment: bank})
	for name, c := range map[string]struct {
		source      cloudauth.Source
		environment core.ID
	}{
		"no grant": {owner, bank.ID}, "no environment": {owner, core.ID{}}, "no caller": {f.service.ForCaller(nil), shop.ID},
		"a deleted environment": {owner, shop.ID.Scope().Resource(shop.ID.Type(), "gone")}, "another environment's recipe": {recipe, shop.ID},
	} {
		if _, err := c.source.Azure(t.Context(), c.environment); !core.IsCode(err, core.CodeForbidden) {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
	identity, err := owner.Azure(t.Context(), shop.ID)
	if err == nil {
		_, err = identity.Credential.GetToken(t.Context(), policy.TokenRequestOptions{Scopes: []string{f.entra.URL + "/.default"}})
	}
	if err != nil || identity.Subscription != "s" || identity.ResourceGroup != "rg" {
		t.Errorf("got %v in %s/%s, want a token and the environment's scope", err, identity.Subscription, identity.ResourceGroup)
	}
}
