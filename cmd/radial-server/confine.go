package main

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/confine"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// confinement returns the policy that limits what callers do in clusters with the
// server's credentials. It is nil in developer mode, where everybody is root.
func confinement(c options, resources store.Reader, authorizer func() *auth.Authorizer) *confine.Policy {
	if c.developerMode {
		return nil
	}
	p := &confine.Policy{Store: resources, Cluster: c.cluster, Namespace: os.Getenv("POD_NAMESPACE")}
	p.May = func(ctx context.Context, who auth.Identity, access auth.Access) (bool, error) {
		a := authorizer()
		if a == nil {
			return false, core.Errorf(core.CodeUnavailable, "the server is still starting: try again")
		}
		return a.May(ctx, who, access)
	}
	for _, principal := range slices.Concat(c.front.Roots, c.front.Controllers) {
		if _, account, ok := strings.Cut(principal, string(auth.KindServiceAccount)+":"); ok {
			p.Accounts = append(p.Accounts, account)
		}
	}
	return p
}
