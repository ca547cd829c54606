package cli_test

import (
	"testing"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// packTemplate has a resource that is in no environment.
const packTemplate = "extension radius\nresource pack 'Radius.Core/recipePacks@2025-08-01-preview' = {\n" +
	"  name: 'shop'\n  properties: { recipes: {} }\n}\n"

// wantStackIn checks the environment of the stack shop in the group "default". It is "" for none.
func (s *azureSetup) wantStackIn(environment string) {
	s.t.Helper()
	r, _, err := s.Store().Get(s.t.Context(), core.GroupID("default").Resource("Microsoft.Resources/deploymentStacks", "shop"))
	if err != nil {
		s.t.Fatal(err)
	}
	if got := deployment.EnvironmentOf(r).Name(); got != environment {
		s.t.Fatalf("the stack is in environment %q, want %q", got, environment)
	}
}

func TestEnvironmentFlagNeedsNoParameter(t *testing.T) {
	s := newAzureSetup(t)
	apply := []string{"stack", "apply", "shop", "-f", s.write("shop.bicep", packTemplate)}
	s.run(0, "", 0, "env", "create", "staging", "--default-group", "staging")
	s.run(0, "", 0, "env", "switch", "prod")
	s.run(0, "", 0, apply...)
	s.wantStackIn("")

	s.run(2, "add -g default", 0, append(apply, "-e", "staging")...)
	s.run(0, "0 deleted", 0, append(apply, "-e", "staging", "-g", "default")...)
	s.wantStackIn("staging")
	s.run(0, "", 0, append(apply, "-g", "default")...)
	s.wantStackIn("staging")

	s.run(1, "--move", 0, append(apply, "-e", "prod")...)
	s.run(0, "", 0, append(apply, "-e", "prod", "--move")...)
	s.wantStackIn("prod")
}

func TestStackKeepsItsEnvironmentWhenTheParameterGoes(t *testing.T) {
	s := newAzureSetup(t)
	s.run(0, "", 0, "stack", "apply", "shop", "-f", s.write("shop.bicep", "param environment string\n"+packTemplate), "-e", "prod")
	s.run(0, "Keeping environment prod", 0, "stack", "apply", "shop", "-f", s.write("shop.bicep", packTemplate))
	s.wantStackIn("prod")
}

func TestEnvironmentFlagLeavesAListOfLabelsAlone(t *testing.T) {
	s := newAzureSetup(t)
	file := s.write("shop.bicep", "@allowed(['dev', 'live'])\nparam environment string = 'dev'\noutput label string = environment\n")
	apply := []string{"stack", "apply", "shop", "-f", file, "-e", "prod"}
	s.run(0, `label = "dev"`, 0, apply...)
	s.run(0, `label = "live"`, 0, append(apply, "-p", "environment=live")...)
	s.run(0, `label = "live"`, 0, apply...)
	s.wantStackIn("prod")
}

func TestExistingResourceOfAzureAsksForAnEnvironment(t *testing.T) {
	s := newAzureSetup(t)
	for _, value := range []string{"aks.listClusterAdminCredential()", "aks.properties"} {
		file := s.write("main.bicep", "resource aks 'Microsoft.ContainerService/managedClusters@2024-02-01' existing = { name: 'prod' }\n"+
			"@secure()\noutput o object = "+value)
		s.run(1, "--environment", 0, "deploy", file)
	}
}

func TestSecretPropertyIsNeverEmptyInSilence(t *testing.T) {
	s := newAzureSetup(t)
	extender := func(name, properties string) string {
		return "resource " + name + " 'Applications.Core/extenders@2023-10-01-preview' = { name: '" + name + "', properties: { environment: '" +
			servertest.EnvironmentID("prod") + "', " + properties + " } }\n"
	}
	head := "extension radius\n" + extender("stated", "resourceProvisioning: 'manual', secrets: { password: 'stated-in-the-template' }") +
		extender("made", "note: null")
	reader := func(value string) string {
		return s.write("shop.bicep", head+extender("reader", "url: "+value)+extender("last", "after: reader.id"))
	}
	s.write("recipe.json", compileForAzure("param context object\noutput result object = { secrets: { password: 'made-by-the-recipe' } }"))

	for _, value := range []string{"stated.properties.?secrets.?password", "made.properties.?password", "made.properties.?secrets.?password"} {
		file := reader("'u:${" + value + "}@h'")
		s.run(1, "listSecrets()", 0, "deploy", file)
		s.run(1, "listSecrets()", 0, "deploy", file, "--what-if")
	}
	s.run(0, "succeeded", 0, "deploy", reader("'u:${made.properties.?note}${made.properties.?password ?? 'none'}@h'"))

	// The run is parked after it has written the reader, and its last attempt does not evaluate that body again.
	file := reader("made.properties.?password")
	const warning = `"password" of Applications.Core/extenders made is passed on as null`
	s.run(0, warning, 0, "deploy", file)
	s.run(0, warning, 0, "stack", "apply", "shop", "-f", file)
}

func TestValidateSaysWhereAzureWouldRefuseATemplate(t *testing.T) {
	s := newAzureSetup(t)
	file := s.write("delete.json", "{\"resources\": {},\n\"deletedResources\": []}")
	s.run(0, `deletedResources (line 2,`, 0, "validate", file)
}
