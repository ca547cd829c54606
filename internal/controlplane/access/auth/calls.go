package auth

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// ClusterAgent is only for the controller of the route's {cluster}. Even root is refused, because calls contain the
// secrets of every tenant. Only refusals are audited: the requests that cause the calls have their own records.
var ClusterAgent = Permission{callers: byCluster}

// authorizeAgent requires the role Controller for the route's cluster at the whole plane.
func (c *Caller) authorizeAgent(r *armhttp.Request) error {
	cluster := r.Vars["cluster"]
	id := ClusterID(cluster)
	c.record.Verb, c.record.ID = string(Secrets), id.String()
	grants, err := c.authorizer.opts.Assignments.Grants(r.Context())
	if err != nil {
		return err
	}
	clusters := grants.Decide(c.Identity, Access{Secrets, id}).Clusters
	if slices.ContainsFunc(clusters, func(name string) bool { return strings.EqualFold(name, cluster) }) {
		return nil
	}
	return core.Errorf(core.CodeForbidden, "%s is not the controller of cluster %q, which alone may lease and answer its calls: "+
		"check the controller's --cluster and its credential", c.Principal(), cluster)
}
