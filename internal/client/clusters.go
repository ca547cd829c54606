package client

import (
	"context"
	"net/http"
	"strconv"

	"github.com/radial-project/radial/api/arm"
)

// Clusters returns the registered member clusters.
func (c *Client) Clusters(ctx context.Context) ([]arm.Cluster, error) {
	list, err := fetch[struct {
		Value []arm.Cluster `json:"value"`
	}](ctx, c, "the clusters", http.MethodGet, arm.ClustersPath, apiVersionUCP, nil)
	return list.Value, err
}

// Cluster returns a registered member cluster.
func (c *Client) Cluster(ctx context.Context, name string) (arm.Cluster, error) {
	return fetch[arm.Cluster](ctx, c, "the cluster", http.MethodGet, arm.ClustersPath+"/"+name, apiVersionUCP, nil)
}

// RegisterCluster registers a cluster and returns it with its join token. With replace, it revokes the credential of
// a cluster that has joined under that name.
func (c *Client) RegisterCluster(ctx context.Context, name string, replace bool) (out arm.Cluster, err error) {
	err = c.clusterRequest(ctx, http.MethodPut, name, "replace", replace, &out)
	return out, err
}

// RemoveCluster deletes a registration. Without force, it returns Conflict while resources use the cluster.
func (c *Client) RemoveCluster(ctx context.Context, name string, force bool) error {
	return c.clusterRequest(ctx, http.MethodDelete, name, "force", force, nil)
}

// ClusterHeartbeat reports that the caller's cluster is connected.
func (c *Client) ClusterHeartbeat(ctx context.Context, name string, beat arm.ClusterHeartbeat) (arm.ClusterHeartbeatResult, error) {
	path := arm.ClustersPath + "/" + name + "/heartbeat"
	return fetch[arm.ClusterHeartbeatResult](ctx, c, "the response to a heartbeat", http.MethodPost, path, apiVersionUCP, beat)
}

// ClusterNamespaces returns the namespaces of the caller's cluster that the control plane needs. inUse makes the
// server read every resource.
func (c *Client) ClusterNamespaces(ctx context.Context, name string, inUse bool) (out arm.ClusterNamespaces, err error) {
	err = c.clusterRequest(ctx, http.MethodGet, name+"/namespaces", "inUse", inUse, &out)
	return out, err
}

// clusterRequest sends a request with one boolean query parameter, and decodes the response unless out is nil.
func (c *Client) clusterRequest(ctx context.Context, method, path, parameter string, value bool, out any) error {
	query := versionQuery(apiVersionUCP)
	query.Set(parameter, strconv.FormatBool(value))
	a, err := c.call(ctx, method, arm.ClustersPath+"/"+path, query, nil, nil)
	if err != nil || out == nil {
		return err
	}
	return a.decode("the cluster", out)
}
