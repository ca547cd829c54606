package biceptypes

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
)

// Server is the part of the control plane's API that lists resource types; *client.Client implements it.
type Server interface {
	Providers(ctx context.Context) ([]arm.Provider, error)
	Provider(ctx context.Context, namespace string) (arm.Provider, error)
}

// FetchSchemas asks the server for the schemas of a namespace, or for all if it is empty.
func FetchSchemas(ctx context.Context, api Server, namespace string) (manifest.Schemas, error) {
	if namespace == "" {
		providers, err := api.Providers(ctx)
		return schemasOf(providers...), err
	}
	provider, err := api.Provider(ctx, namespace)
	if core.IsCode(err, core.CodeNotFound) {
		return nil, nil
	}
	return schemasOf(provider), err
}

func schemasOf(providers ...arm.Provider) manifest.Schemas {
	all := manifest.Schemas{}
	for _, p := range providers {
		for name, t := range p.ResourceTypes {
			for version, a := range t.APIVersions {
				all[p.Name+"/"+name+"@"+version] = a.Schema
			}
		}
	}
	return all
}
