package main

import (
	"context"

	"github.com/radial-project/radial/internal/platform/kubeconfig"
	"github.com/radial-project/radial/internal/platform/storageclass"
	"github.com/radial-project/radial/internal/server"
)

// defaultsOptions returns the options of the default group and environment, or nil if a new store gets neither.
func defaultsOptions(c options) *server.DefaultsOptions {
	if !c.defaultEnvironment && !c.defaultGroup {
		return nil
	}

	return &server.DefaultsOptions{OnlyGroup: !c.defaultEnvironment, HasStorageClass: func(ctx context.Context) (bool, error) {
		cluster, err := kubeconfig.Load(c.kubeconfig)
		if err != nil {
			return false, err
		}
		configureClient(cluster)
		return storageclass.HasDefault(ctx, cluster)
	}}
}
