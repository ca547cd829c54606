package main

import (
	"fmt"
	"os"

	"github.com/radial-project/radial/internal/platform/kubeconfig"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/internal/services/project"
)

// loadInstallation reads the settings for services and the cloud provider from environment variables. It
// returns nil if none is set, as in developer mode without services. Errors name the invalid variable.
func loadInstallation(c options) (*project.Installation, error) {
	if !cloud.Present(os.LookupEnv) {
		return nil, nil
	}
	settings, err := cloud.Load(os.LookupEnv)
	if err != nil {
		return nil, err
	}
	if !c.hasCluster() {
		return nil, fmt.Errorf("%s is set, but services need a cluster to run in: set --kubeconfig", cloud.EnvProvider)
	}
	config, err := kubeconfig.Load(c.kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("cannot load the cluster configuration for services: %w", err)
	}
	configureClient(config)
	return &project.Installation{Settings: settings, Config: config, Cluster: c.cluster}, nil
}
