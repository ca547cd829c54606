package share

import (
	"context"
	"strings"
	"sync/atomic"

	"github.com/radial-project/radial/internal/core"
)

// Anonymous is the tenant of work without an owner and without an authenticated caller.
const Anonymous = "anonymous"

const (
	namespacePrefix = "namespace:"
	accountsPrefix  = "serviceaccounts:"
)

// Namespace returns the name of the tenant that a namespace is.
func Namespace(n core.Namespace) string { return namespacePrefix + n.Cluster + "/" + n.Name }

// Caller returns the tenant of an authenticated user name. All ServiceAccounts of a namespace are one tenant, because a
// user can create any number of them.
func Caller(user string) string {
	if account, ok := strings.CutPrefix(user, "system:serviceaccount:"); ok {
		namespace, _, _ := strings.Cut(account, ":")
		return accountsPrefix + namespace
	}
	return "user:" + user
}

var ownCluster atomic.Pointer[string]

// SetOwnCluster sets the name that the server's own cluster has besides [core.LocalCluster].
func SetOwnCluster(name string) { ownCluster.Store(&name) }

// clusterOf returns the cluster that a tenant belongs to in lower case, or "" for a user. The server's own cluster is
// [core.LocalCluster].
func clusterOf(tenant string) string {
	if strings.HasPrefix(tenant, accountsPrefix) {
		return core.LocalCluster
	}
	rest, ok := strings.CutPrefix(tenant, namespacePrefix)
	if !ok {
		return ""
	}
	name, _, _ := strings.Cut(rest, "/")
	if own := ownCluster.Load(); name == "" || own != nil && strings.EqualFold(name, *own) {
		return core.LocalCluster
	}
	return strings.ToLower(name)
}

// MemberOf returns the member cluster of which a tenant is a namespace, or "" for any other tenant.
func MemberOf(tenant string) string {
	if cluster := clusterOf(tenant); cluster != core.LocalCluster {
		return cluster
	}
	return ""
}

type tenantKey struct{}

// WithTenant returns a context whose work counts toward a tenant.
func WithTenant(ctx context.Context, tenant string) context.Context {
	return context.WithValue(ctx, tenantKey{}, tenant)
}

// TenantOf returns the tenant of the request or the operation of ctx, or "" if it has none.
func TenantOf(ctx context.Context) string {
	tenant, _ := ctx.Value(tenantKey{}).(string)
	return tenant
}
