package membership

import (
	"context"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// ConnectedOnly is a resolver for readers, which refuses a registered cluster that is not connected. A run waits for it instead.
type ConnectedOnly struct {
	extension.Resolver
	Store auth.Store
	Now   func() time.Time
}

// Resolve implements [extension.Resolver].
func (c ConnectedOnly) Resolve(
	ctx context.Context, cache *extension.RunCache, s extension.Scope, secrets extension.Secrets,
) (extension.Target, error) {
	target, err := c.Resolver.Resolve(ctx, cache, s, secrets)
	if err != nil || !target.IsRegisteredAs(s.Cluster) {
		return target, err
	}

	switch m, err := auth.ReadMember(ctx, c.Store, s.Cluster); {
	case err != nil:
		return target, nil // The requests report it.
	case m.LastSeen == nil:
		return nil, core.Errorf(core.CodeTarget, "cluster %q has not joined since it was registered", m.Name)
	case c.Now().Sub(*m.LastSeen) >= disconnectedAfter:
		return nil, core.Errorf(core.CodeTarget, "cluster %q is Disconnected, and was last seen at %s", m.Name, m.LastSeen.Format(time.RFC3339))
	}
	return target, nil
}
