package main

import (
	"os"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/store"
)

// newConfinePolicy returns the policy that limits what callers do in clusters with the server's credentials. It
// returns nil in developer mode, where every caller is root.
func newConfinePolicy(c options, resources store.Reader, authorizer *auth.Authorizer) *confine.Policy {
	if c.developerMode {
		return nil
	}
	p := &confine.Policy{
		Store: resources, May: authorizer.May, AnyGroupMay: authorizer.AnyGroupMay, Cluster: c.cluster, Namespace: os.Getenv("POD_NAMESPACE"),
	}
	for _, principal := range slices.Concat(c.gateway.Roots, c.gateway.Controllers) {
		if _, account, ok := strings.Cut(principal, string(auth.KindServiceAccount)+":"); ok {
			p.Accounts = append(p.Accounts, account)
		}
	}
	return p
}
