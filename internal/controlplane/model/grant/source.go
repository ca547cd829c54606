package grant

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// This file gives a run the facts about the resources that its workload connects to.

// IAMKind returns the kind in a connection's iam, or "" if it has none.
func IAMKind(connection any) string {
	return core.StringAt(connection, "iam", "kind")
}

// AddSource adds a connection to the request if it asks for roles or its source states some. r is zero if the source is
// not a control plane resource, and shared reports whether it shares its secrets with the workload.
func AddSource(
	ctx context.Context, from store.Reader, req *recipe.Request, name string, connection any, r core.Resource, shared bool,
) error {
	status, err := recordOf(r)
	kind := IAMKind(connection)
	if err != nil || kind == identity.None || kind == "" && (len(status.Grants) == 0 || !shared) {
		return err
	}
	var source recipe.GrantSource
	if !r.ID.IsZero() {
		outputs, err := from.Outputs(ctx, r.ID)
		if err != nil {
			return err
		}
		if shared && kind != arm.GrantProvider && len(status.Grants) == 0 && identity.RunsInCluster(outputs) {
			return nil // The roles are for the environments in which the resource is in a cloud.
		}
		source = recipe.GrantSource{
			Stated: status.Grants, Shared: shared, SameEnvironment: r.Environment.Equal(req.Resource.Environment),
			Since: r.SystemData.CreatedAt.UTC(), Listed: listedInAzure(r), Created: createdInClouds(outputs, status),
		}
	}
	if req.GrantSources == nil {
		req.GrantSources = map[string]recipe.GrantSource{}
		environment := req.Resource.Environment
		req.CloudResources = sync.OnceValues(func() (map[string][]string, error) { return cloudResourcesOf(ctx, from, environment) })
	}
	req.GrantSources[name] = source
	return nil
}

// listedInAzure returns the Azure resources in properties.resources.
func listedInAzure(r core.Resource) (ids []string) {
	props, _ := jsonvalue.Decode(r.Properties) // The caller has decoded them before.
	list, _ := props["resources"].([]any)
	for _, entry := range list {
		ids = append(ids, core.StringAt(entry, "id"))
	}
	return recipe.Outermost(ids)
}

// createdInClouds returns the cloud resources that the runs of a resource have created, not those that they found.
func createdInClouds(outputs []core.Output, status Record) []string {
	ids := slices.Clone(status.AzureResources)
	for _, o := range outputs {
		if armID, ok := azureid.ARMID(o.ID); ok && o.Managed && o.State == core.OutputCreated {
			ids = append(ids, armID)
		}
	}
	return append(recipe.Outermost(ids), status.Scopes...)
}

// cloudResourcesOf implements [recipe.Request].CloudResources.
func cloudResourcesOf(ctx context.Context, from store.Reader, environment core.ID) (map[string][]string, error) {
	graph, err := from.Graph(ctx, environment)
	if err != nil {
		return nil, err
	}
	all := map[string][]string{}
	for _, node := range graph.Nodes {
		if !slices.ContainsFunc(node.Outputs, func(id string) bool {
			return strings.HasPrefix(id, "/planes/azure/") || strings.HasPrefix(id, "/planes/terraform/")
		}) {
			continue
		}
		id, err := core.ParseID(node.ID)
		if err != nil {
			return nil, err
		}
		r, _, err := from.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			continue
		} else if err != nil {
			return nil, err
		}
		outputs, err := from.Outputs(ctx, id)
		if err != nil {
			return nil, err
		}
		status, _ := recordOf(r) // The inventory counts even if the status cannot be read.
		all[id.Key()] = createdInClouds(outputs, status)
	}
	return all, nil
}

// Inputs returns what the grants of a workload depend on, or nil if it asks for none.
func Inputs(req recipe.Request) any {
	if !Asked(req) {
		return nil
	}
	return []any{PolicyOf(req.Environment), req.GrantSources}
}
