package auth

import (
	"slices"
	"strings"

	"k8s.io/apiserver/pkg/authentication/user"
)

// systemPrefix begins the names that Kubernetes reserves for itself.
const systemPrefix = "system:"

// vouched checks an identity that no OIDC issuer has signed. byCluster says
// that the cluster vouches for it, rather than an authority or a front proxy
// from the server's flags. Each source may name its own users and groups only.
func (a *Authenticator) vouched(who Identity, byCluster bool) (Identity, error) {
	who.external = !byCluster
	// Without a cluster, the configured front proxy may be an aggregation layer,
	// and nothing else vouches for names of the system.
	mayNameSystem := byCluster || who.Method == MethodFrontProxy && a.o.Cluster == nil
	if name, ok := who.nameWith(systemPrefix); ok && !mayNameSystem {
		return Identity{}, refuse("the %s names %q, a user or group of the cluster's system, and only the cluster's own authority may",
			who.Method, name)
	}
	for _, issuer := range a.o.Issuers {
		name, ok := who.nameWith(issuer.o.Prefix)
		if !ok || byCluster && issuer.o.SharedWithCluster {
			continue
		}
		advice := "sign in with a token of that issuer (radial login)"
		if byCluster {
			advice += ", or ask the operator to change the issuer's prefix or, if the cluster uses the same issuer, " +
				"to set --oidc-shared-with-cluster (sharedWithCluster in --oidc-file)"
		}
		return Identity{}, refuse("the %s names %q, but names that begin with %q belong to the OIDC issuer %s: %s",
			who.Method, name, issuer.o.Prefix, issuer.o.URL, advice)
	}
	return who, nil
}

// nameWith returns the user name or the first group that begins with prefix.
// The group of all authenticated callers does not count.
func (i Identity) nameWith(prefix string) (string, bool) {
	if strings.HasPrefix(i.Name, prefix) {
		return i.Name, true
	}
	at := slices.IndexFunc(i.Groups, func(g string) bool { return g != user.AllAuthenticated && strings.HasPrefix(g, prefix) })
	if at < 0 {
		return "", false
	}
	return i.Groups[at], true
}
