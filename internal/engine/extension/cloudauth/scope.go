package cloudauth

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// Attach returns a scope with the identities of a source, if its target may sign in to a cloud. Those are the targets of
// the extension Azure, and Kubernetes targets, whose cluster may be in a cloud. A nil source refuses every identity.
func Attach(s extension.Scope, source Source) extension.Scope {
	if s.IsCluster() || strings.EqualFold(s.Extension, azureid.Extension) {
		s.Clouds = source
	}
	return s
}

// AzureOfScope returns the identity in Azure of a scope's environment, if the run may use it.
func AzureOfScope(ctx context.Context, s extension.Scope) (Azure, error) {
	var environment core.ID
	if s.Environment != "" {
		var err error
		if environment, err = core.ParseID(s.Environment); err != nil {
			return Azure{}, err
		}
	}

	source, _ := s.Clouds.(Source)
	return AzureOf(ctx, source, environment)
}
