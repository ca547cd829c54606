//go:build integration && slow

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
)

const azureCredential = "/planes/azure/azurecloud/providers/System.Azure/credentials/default"

const identityModule = `
terraform {
  required_providers {
    azurerm = { source = "hashicorp/azurerm" }
  }
}
variable "context" { type = any }
resource "azurerm_user_assigned_identity" "i" {
  name                = "made-by-the-recipe"
  resource_group_name = var.context.azure.resourceGroup.name
  location            = "westeurope"
}`

func TestAzureProviderSignsInAsItsEnvironment(t *testing.T) {
	mirror := tofutest.Azure(t)
	kubeconfig, keys := serverKubeconfig(t)
	azure, modules, data := armtest.Start(t), serveModule(t, identityModule), filepath.Join(t.TempDir(), "radial.db")
	root, _ := launchWithRootsAndEnv(t, "user:ann", []string{"SSL_CERT_FILE=" + azure.CAFile(t)},
		"--terraform", "--terraform-program", tofutest.Program(t), "--terraform-mirror", mirror,
		"--allow-private-addresses", "127.0.0.1", "--kubeconfig", kubeconfig, "--store", data, "--log-level", "debug")
	variables, _ := json.Marshal(azure.ProviderEnv(t))
	environment, thing := group+environments+"prod", group+"/providers/Applications.Core/extenders/x"+ucp
	root.expect(200, "", "PUT", group+ucp, `{}`)
	root.expect(200, "", "PUT", environment+ucp, fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":"ours"},
		"providers":{"azure":{"scope":%q}},"recipeConfig":{"env":%s},
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"terraform","templatePath":%q}}}}}`,
		armtest.GroupID(armtest.Group), variables, modules.URL+"/m.zip"))
	root.expect(200, "", "PUT", azureCredential+ucp,
		fmt.Sprintf(`{"properties":{"kind":"WorkloadIdentity","tenantId":%q,"clientId":%q}}`, armtest.Tenant, armtest.Application))
	root.expect(200, "", "POST", azureCredential+"/grant"+ucp, `{"environment":"`+environment+`"}`)
	issuer, subject := root.identityOf(environment)
	if err := azure.TrustKeys(issuer, keys); err != nil {
		t.Fatal(err)
	}

	body := `{"properties":{"environment":"` + environment + `"}}`
	azure.Federate(armtest.Application, issuer, subject+"-of-another-environment")
	root.expectFailure("AADSTS700213", "PUT", thing, body)
	azure.Federate(armtest.Application, issuer, subject)
	// The identity has the role that the guide recommends, in a subscription that lacks a resource provider which the module does not use.
	// The provider reads nothing of the subscription itself but the list of its resource providers.
	azure.Unassign(armtest.Application)
	azure.Assign(armtest.Application, "Contributor", armtest.GroupID(armtest.Group))
	azure.Fail(armtest.Fault{Method: "GET", ID: "/subscriptions/" + armtest.Subscription, Body: `{"value":[
		{"namespace":"Microsoft.ManagedIdentity","registrationState":"Registered"},
		{"namespace":"Microsoft.Compute","registrationState":"NotRegistered"}]}`})
	azure.ForgetCalls()
	root.expect(201, "", "PUT", thing, body)
	made := armtest.ResourceID("Microsoft.ManagedIdentity/userAssignedIdentities", "made-by-the-recipe")
	if got := azure.Resources(); !slices.Equal(got, []string{made}) {
		t.Fatalf("Azure has %v, want %s", got, made)
	}
	root.expect(200, made, "GET", thing, "")
	root.expect(202, "", "DELETE", thing, "")
	if left := azure.Resources(); len(left) > 0 {
		t.Errorf("%v remains in Azure", left)
	}
	if got := azure.SignIns(); len(got) == 0 || slices.ContainsFunc(got, func(s armtest.SignIn) bool { return s.Subject != subject }) {
		t.Errorf("got the sign-ins %v, want only those of %s", got, subject)
	}

	root.kill()
	written := root.log.String()
	for _, name := range []string{data, data + "-wal"} {
		raw, _ := os.ReadFile(name)
		written += string(raw)
	}
	if !strings.Contains(written, "AADSTS700213") {
		t.Fatal("the store was not read")
	}
	if slices.ContainsFunc(azure.Secrets(), func(secret string) bool { return strings.Contains(written, secret) }) {
		t.Error("the server's log or its store has a token")
	}
}
