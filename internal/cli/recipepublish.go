package cli

import (
	"context"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/engine/oci"
)

// publishResult is the output of recipe publish.
type publishResult struct {
	Target string `json:"target"`
	Digest string `json:"digest"`
}

func recipePublish(f *factory) *cobra.Command {
	var file string
	var ref oci.Reference
	var force bool
	c := &cobra.Command{
		Use: "publish --file FILE --target HOST/REPOSITORY:TAG", Short: "Push a template or a Terraform module to a registry",
		Args: cobra.NoArgs,
		Long: `Push a recipe to an OCI registry. A .bicep file or an ARM JSON template becomes a Bicep module.
The folder of a Terraform module becomes an OpenTofu module package, without its state,
its .tfvars files and its working folders.

The command uses your Docker credentials (see docker login and DOCKER_CONFIG). It changes nothing in
the control plane, which pulls the recipe when it runs.`,
		Example: `  radial recipe publish --file redis.bicep --target registry.example.com/recipes/redis:1.0
  radial recipe publish --file ./redis --target registry.example.com/modules/redis:1.0`,
		RunE: func(c *cobra.Command, _ []string) error {
			digest, err := publishRecipe(c.Context(), f, file, ref, force)
			if err != nil {
				return err
			}
			return f.term.showResult(publishResult{ref.Path, digest}, "Published to %s, digest %s.", ref.Path, digest)
		},
	}
	c.Flags().StringVarP(&file, "file", "f", "", "template file, folder of a Terraform module, or - for standard input")
	c.Flags().StringVar(&ref.Path, "target", "", "destination, as HOST/REPOSITORY:TAG")
	c.Flags().BoolVar(&ref.PlainHTTP, "plain-http", false, "connect to the registry without TLS")
	c.Flags().BoolVar(&force, "force", false, "overwrite a tag that points to different content")
	requireFlags(c, "file", "target")
	return c
}

// publishRecipe pushes a template or a module's folder, and returns its digest.
func publishRecipe(ctx context.Context, f *factory, file string, ref oci.Reference, force bool) (string, error) {
	publisher := oci.NewPublisher(nil)
	if info, err := os.Stat(file); err == nil && info.IsDir() {
		return publisher.PublishModule(ctx, ref, os.DirFS(file), force)
	}
	if name := strings.TrimSuffix(file, ".json"); strings.HasSuffix(name, ".tf") || strings.HasSuffix(name, ".tofu") {
		return "", usagef("%s is one file of a Terraform module: set --file to the module's folder", file)
	}
	template, err := templateToPublish(ctx, f, file)
	if err != nil {
		return "", err
	}
	return publisher.Publish(ctx, ref, template, force)
}

// pinnedPath has the server fetch a recipe that is not registered yet, and returns its path with its digest.
func pinnedPath(ctx context.Context, cp *controlPlane, env resolvedResource, t setup.Template) (string, error) {
	var pinned setup.Template
	t.Parameters = nil
	err := cp.api.Action(ctx, env.id, "pinRecipe", env.version, t, &pinned)
	return pinned.Path, err
}

// currentDigest has the server fetch a recipe with the environment's login and keys, and returns its digest.
func currentDigest(ctx context.Context, cp *controlPlane, env resolvedResource, r registeredRecipe) (string, error) {
	var metadata struct {
		Digest string `json:"digest"`
	}
	request := map[string]any{"resourceType": r.ResourceType, "name": r.Name, "digest": true}
	err := cp.api.Action(ctx, env.id, "getMetadata", env.version, request, &metadata)
	return metadata.Digest, err
}
