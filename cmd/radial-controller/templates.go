package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/deploymenttemplate"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/controlplane/model/biceptypes"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// registries returns the addresses from which the modules of Bicep files may be downloaded.
func (c config) registries() (*httpclient.Policy, error) {
	policy, err := httpclient.ParsePolicy(strings.Fields(strings.ReplaceAll(c.privateAddresses, ",", " ")))
	if err != nil {
		return nil, fmt.Errorf("--%s: %w", httpclient.AllowFlag, err)
	}
	return policy, nil
}

// addTemplates sets up the controllers of DeploymentTemplates. They compile with the types that the server has at that time.
func (c config) addTemplates(mgr manager.Manager, server *client.Client, waker *pairing.Waker, log *slog.Logger) error {
	registries, err := c.registries()
	if err != nil {
		return err
	}
	err = deploymenttemplate.Setup(mgr, deploymenttemplate.Options{
		Cluster: c.cluster, Server: server, Waker: waker, Registries: registries, Log: log,
		Schemas: func(ctx context.Context, namespace string) (map[string]json.RawMessage, error) {
			return biceptypes.FetchSchemas(ctx, server, namespace)
		},
	})
	if err != nil {
		return fmt.Errorf("cannot set up the DeploymentTemplate controller: %w", err)
	}
	return nil
}
