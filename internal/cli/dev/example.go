package dev

import (
	"context"
	"embed"

	"github.com/radial-project/radial/internal/cli/setup"
)

//go:embed example.yaml
var example embed.FS

// applyExample applies the example application. It does not wait for the rollout, so that the dashboard shows it
// in progress.
func (s *supervisor) applyExample(ctx, _ context.Context) (string, error) {
	_, err := setup.Install(ctx, s.admin, example)
	return "Deployment web, connected to the Redis of Recipe db, in namespace example", err
}
