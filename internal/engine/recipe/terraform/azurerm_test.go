package terraform

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/platform/sandbox"
)

func TestAzureProviderRegistersNothingUnlessTheSettingsOrAModuleDecide(t *testing.T) {
	const azurerm, none = "registry.opentofu.org/hashicorp/azurerm", "ARM_RESOURCE_PROVIDER_REGISTRATIONS=none"
	type settings = recipeconfig.Terraform
	for name, c := range map[string]struct {
		source, version string
		settings        settings
		module, want    string
	}{
		"version 4":          {azurerm, "4.74.0", settings{}, "", none},
		"version 3":          {azurerm, "3.117.1", settings{}, "", "ARM_SKIP_PROVIDER_REGISTRATION=true"},
		"another provider":   {"registry.opentofu.org/hashicorp/aws", "4.0.0", settings{}, "", ""},
		"a variable":         {azurerm, "4.74.0", settings{Env: map[string]string{registrationsVariable: "core"}}, "", ""},
		"the older variable": {azurerm, "4.74.0", settings{Env: map[string]string{skipVariable: "true"}}, "", ""},
		"the older argument": {azurerm, "4.74.0", settings{Providers: providerBlocks{"azurerm": {{skipArgument: true}}}}, "", ""},
		"a module's block":   {azurerm, "4.74.0", settings{}, "provider azurerm {\nfeatures {}\n}", none},
		"a module's choice":  {azurerm, "4.74.0", settings{}, "provider azurerm {\nfeatures {}\nskip_provider_registration = true\n}", ""},
	} {
		dir, err := sandbox.NewDir(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer dir.Close()
		for file, text := range map[string]string{
			".terraform/modules/modules.json": `{"Modules":[{"Key":"m","Dir":"m"}]}`, "m/main.tf": c.module,
		} {
			if err := dir.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		w := &workspace{job: &job{}, driver: New(Options{}), dir: dir}
		w.Settings = c.settings
		got := w.withoutRegistrations(map[string][]byte{c.source: []byte(`{ version = "` + c.version + `" }`)})
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %q", name, got, c.want)
		}
	}
}
