package main

import (
	"context"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/controlplane/access/credential"
	"github.com/radial-project/radial/internal/controlplane/model/grant"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/provisioning/container"
	"github.com/radial-project/radial/internal/controlplane/view/observe"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/engine/recipe/shareddb"
	"github.com/radial-project/radial/internal/engine/recipe/terraform"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/engine/templatelink"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
)

// newRecipeEngine creates the recipe engine with the driver for ARM templates, which includes compiled Bicep,
// the drivers for Terraform modules and Helm charts, and the container renderer.
func newRecipeEngine(
	c options, resources store.Reader, types *manifest.Registry, fetcher *oci.Fetcher, resolver extension.Resolver,
	policy *confine.Policy, clouds *credential.Service, sealer *seal.Sealer, m *telemetry.Metrics,
) *recipe.Engine {
	images := newImageBuilder(c, resolver)
	templates := arm.New(arm.Options{
		Fetcher:  fetcher,
		Resolver: resolver,
		Now:      time.Now,
		NewGUID:  uuid.NewString,
		Images:   images,
	})
	driver := &shareddb.Driver{Driver: templates, Resolver: resolver, Addresses: &c.addresses.policy}
	o := recipe.Options{
		Drivers: map[string]recipe.Driver{"bicep": observe.Driver("bicep", driver, m), "template": observe.Driver("template", driver, m)},
		BuiltIn: container.Drivers(observe.Driver(recipe.KindBuiltIn,
			container.NewRenderer(container.RendererOptions{
				Resolver: resolver, Cluster: c.cluster, Issuer: clouds.Issuer, Provider: c.cloud.Provider,
			}), m)),
		Grants:       grant.NewDriver(grant.Granter{Resolver: resolver, Cluster: c.cluster, Issuer: clouds.Issuer}),
		Canonical:    types.Canonical,
		Resolver:     resolver,
		Cluster:      c.cluster,
		Clouds:       clouds,
		Installation: c.cloud,
		Load: func(ctx context.Context, id core.ID) (core.Resource, error) {
			r, _, err := resources.Get(ctx, id)
			return r, err
		},
	}
	o.Drivers[terraform.Kind] = observe.Driver(terraform.Kind, newTerraformDriver(c, fetcher, resolver, images), m)
	o.Drivers[recipe.KindHelm] = observe.Driver(recipe.KindHelm, newHelmDriver(c, fetcher, resolver), m)
	o.Config = &recipeconfig.Reader{Load: o.Load, Open: sealer.Open, Resolver: resolver}
	if c.developerMode {
		return recipe.NewEngine(authority.Unconfined, o)
	}
	return recipe.NewEngine(policy, o)
}

// deploymentOptions returns the options for templates that are deployed directly rather than as recipes.
func deploymentOptions(c options, fetcher *oci.Fetcher, resolver extension.Resolver, policy *confine.Policy) server.DeploymentOptions {
	return server.DeploymentOptions{
		Confine:  policy,
		Resolver: resolver,
		Base:     extension.Scope{Cluster: c.cluster},
		Link: templatelink.New(templatelink.Options{
			Hosts: c.templateHosts, Developer: c.developerMode, Fetcher: fetcher, Addresses: templateAddresses(c),
		}),
	}
}
