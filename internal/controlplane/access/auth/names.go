package auth

import (
	"slices"
	"strings"

	"k8s.io/apiserver/pkg/authentication/user"
)

// systemPrefix begins the names that Kubernetes reserves for itself.
const systemPrefix = "system:"

// checkReservedNames rejects an identity whose user or group names are reserved for another source of identity.
// It is for identities that do not come from an OIDC issuer. byCluster is true if the cluster authenticated the
// caller, rather than a CA or a front proxy from the server's flags.
func (a *Authenticator) checkReservedNames(identity Identity, byCluster bool) (Identity, error) {
	identity.external = !byCluster
	// Without a cluster, the configured front proxy may be an aggregation layer, and there is no other source
	// of system: names.
	mayNameSystem := byCluster || identity.Method == MethodFrontProxy && a.opts.Cluster == nil
	if name, ok := identity.nameWithPrefix(systemPrefix); ok && !mayNameSystem {
		return Identity{}, unauthorized("the %s names %q, but only the cluster itself can authenticate system users and groups",
			identity.Method, name)
	}
	for _, issuer := range a.opts.Issuers {
		name, ok := identity.nameWithPrefix(issuer.opts.Prefix)
		if !ok || byCluster && issuer.opts.SharedWithCluster {
			continue
		}
		advice := "sign in with a token of that issuer (radial login)"
		if byCluster {
			advice += ", or ask the administrator to change the issuer's prefix or, if the cluster uses the same issuer, " +
				"to set --oidc-shared-with-cluster (sharedWithCluster in --oidc-file)"
		}
		return Identity{}, unauthorized("the %s names %q, but names that begin with %q belong to the OIDC issuer %s: %s",
			identity.Method, name, issuer.opts.Prefix, issuer.opts.URL, advice)
	}
	return identity, nil
}

// nameWithPrefix returns the user name or the first group that begins with prefix. It ignores the group of all
// authenticated callers.
func (i Identity) nameWithPrefix(prefix string) (string, bool) {
	if strings.HasPrefix(i.Name, prefix) {
		return i.Name, true
	}
	at := slices.IndexFunc(i.Groups, func(g string) bool { return g != user.AllAuthenticated && strings.HasPrefix(g, prefix) })
	if at < 0 {
		return "", false
	}
	return i.Groups[at], true
}
