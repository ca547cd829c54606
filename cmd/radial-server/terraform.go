package main

import (
	"fmt"
	"os"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe/imagebuild"
	"github.com/radial-project/radial/internal/engine/recipe/terraform"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
	"github.com/radial-project/radial/internal/engine/scope/azure"
)

// terraformOptions configures the driver for Terraform recipes.
type terraformOptions struct {
	enabled   bool
	driver    terraform.Options
	cacheSize string
}

func (t *terraformOptions) addFlags(f *pflag.FlagSet) {
	f.BoolVar(&t.enabled, "terraform", false,
		"run Terraform recipes, whose modules and providers can reach every address that the server can (always on in developer mode)")
	f.StringVar(&t.driver.Program, "terraform-program", terraform.DefaultProgram,
		"`binary` that runs Terraform recipes: tofu, terraform, or the path of either")
	f.StringVar(&t.driver.Mirror, "terraform-mirror", "", "`directory` to install providers from instead of their registries")
	f.StringVar(&t.driver.Dir, "terraform-dir", "",
		"`directory` for the plugin cache and the files of running recipes (default: in the temporary directory)")
	f.StringVar(&t.cacheSize, "terraform-cache-size", resource.NewQuantity(terraform.DefaultCacheSize, resource.BinarySI).String(),
		"`size` that --terraform-dir has; beyond half of it, the least recently used plugin caches are removed")
	f.BoolVar(&t.driver.Metadata, "terraform-metadata", false,
		"let providers without other credentials use the cloud identity of the server's pod or node, for every environment")
	f.IntVar(&t.driver.Concurrency, "terraform-concurrency", terraform.DefaultConcurrency, "maximum number of concurrent Terraform runs")
}

func (t *terraformOptions) check() error {
	if t.driver.Concurrency < 1 {
		return fmt.Errorf("--terraform-concurrency is %d: it must be at least 1", t.driver.Concurrency)
	}
	size, err := resource.ParseQuantity(t.cacheSize)
	if t.driver.CacheSize = size.Value(); err != nil || t.driver.CacheSize < 0 {
		return fmt.Errorf("--terraform-cache-size is %q: it must be a size such as 10Gi", t.cacheSize)
	}
	if _, err := os.ReadDir(t.driver.Mirror); err != nil && t.driver.Mirror != "" {
		return fmt.Errorf("--terraform-mirror cannot be read: %w", err)
	}
	return nil
}

func newTerraformDriver(c options, fetcher *oci.Fetcher, resolver extension.Resolver, images *imagebuild.Builder) *terraform.Driver {
	o := c.terraform.driver
	if !c.terraform.enabled && !c.developerMode {
		o.Disabled = "Terraform recipes are disabled on this server: an administrator can enable them with --terraform " +
			"(the chart's terraform.enabled)"
	}
	o.Sandbox, o.Resolver, o.Images = c.sandbox(), resolver, images
	o.AllowFiles, o.Addresses, o.OCI = c.developerMode, templateAddresses(c), fetcher
	o.State = tfstate.New(tfstate.Options{
		Resolver: resolver, Addresses: &c.addresses.policy, AzureAuthority: azure.Endpoint(c.azureEndpoint, "").ActiveDirectoryAuthorityHost,
	})
	return terraform.New(o)
}
