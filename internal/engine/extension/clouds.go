package extension

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/cloudauth"
)

// WithClouds returns the scope with the identities of a source, if its target may sign in to a cloud. Those are the targets of
// the extension Azure, and Kubernetes targets, whose cluster may be in a cloud. A nil source refuses every identity.
func (s Scope) WithClouds(source cloudauth.Source) Scope {
	if s.isCluster() || strings.EqualFold(s.Extension, Azure) {
		s.Clouds = source
	}
	return s
}

// AzureIdentity returns the identity in Azure of the scope's environment, if the run may use it.
func (s Scope) AzureIdentity(ctx context.Context) (cloudauth.Azure, error) {
	var environment core.ID
	if s.Environment != "" {
		var err error
		if environment, err = core.ParseID(s.Environment); err != nil {
			return cloudauth.Azure{}, err
		}
	}
	return cloudauth.AzureOf(ctx, s.Clouds, environment)
}
