package main

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/engine/scope/azure"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store"
)

// newTargetResolver returns the resolver that recipes and deployments share. It resolves the configured
// clusters and those that the scopes of imports identify.
func newTargetResolver(c options, resources store.Reader) (*scope.Resolver, error) {
	if c.kubeconfig != "" {
		if err := checkKubeconfig("--kubeconfig", c.kubeconfig); err != nil {
			return nil, err
		}
	}
	r := scope.NewSharedResolver()
	r.Inventories = deployment.Inventories(resources)
	if c.hasCluster() {
		// An empty path selects the in-cluster configuration.
		r.Member(c.cluster, scope.File(c.cluster, c.kubeconfig, kubernetes.Options{}, configureClient))
	}
	for _, text := range c.members {
		name, path, err := scope.ParseMember(text)
		if err != nil {
			return nil, fmt.Errorf("--member-cluster: %w", err)
		}
		if slices.Contains(r.Members(), strings.ToLower(name)) {
			return nil, fmt.Errorf("--member-cluster: the name %q is given twice or is already used by --cluster", name)
		}
		if err := checkKubeconfig("--member-cluster "+name, path); err != nil {
			return nil, err
		}
		r.Member(name, scope.File(name, path, kubernetes.Options{}, configureClient))
	}
	userSupplied := kubernetes.Options{Addresses: &c.addresses.policy}
	r.Type(scope.TypeUserOwned, scope.UserOwned{Kubernetes: userSupplied, Tune: configureClient})
	r.Type(scope.TypeRadial, scope.ClusterFinder{Load: func(ctx context.Context, id core.ID) (core.Resource, error) {
		found, _, err := resources.Get(ctx, id)
		return found, err
	}})
	o := azure.Options{
		Cloud: azure.Endpoint(c.azureEndpoint, ""), EnvironmentsOnly: len(c.azureScopes) == 0, Kubernetes: userSupplied, Tune: configureClient,
		Roots: c.clouds.azureRoots,
	}
	if !o.EnvironmentsOnly {
		if !slices.Contains(c.azureScopes, "*") {
			o.Allow = c.azureScopes
		}
		if u, err := url.Parse(c.azureEndpoint); c.azureEndpoint != "" && (err != nil || u.Scheme != "https" || u.Host == "") {
			return nil, fmt.Errorf("--azure-endpoint %q is not an https:// URL", c.azureEndpoint)
		}
	}
	r.Type(scope.TypeAzure, azure.New(o))
	return r, nil
}

// checkKubeconfig reports an unusable kubeconfig at startup. The file is read again when the first resource
// needs a connection.
func checkKubeconfig(flag, path string) error {
	if _, err := os.Stat(path); err != nil {
		return fmt.Errorf("%s cannot be read: %w", flag, err)
	}
	if _, err := clientcmd.LoadFromFile(path); err != nil {
		return fmt.Errorf("%s %s is not a valid kubeconfig: %w", flag, path, err)
	}
	return nil
}

// configureClient adds the server's tracing and user agent to a Kubernetes client configuration.
func configureClient(config *rest.Config) {
	config.Wrap(telemetry.Transport)
	config.UserAgent = "radial-server/" + core.Version
}
