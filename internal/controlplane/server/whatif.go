package server

import (
	"context"
	"time"

	"github.com/radial-project/radial/internal/controlplane/relay"
	"github.com/radial-project/radial/internal/controlplane/whatif"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
)

// whatIf returns the service that predicts what follows from deployments and stacks.
func (s *Server) whatIf() *whatif.Service {
	service := &whatif.Service{
		Resources: s.resources, Types: s.o.Types, Auth: s.o.Auth, Limits: s.o.Deployments.WhatIf,
		Previews: s.previews,
		ExplainUndo: func(ctx context.Context, owner core.ID, changes []change.Change) {
			s.recovery.Explain(ctx, owner, changes)
		},
	}
	if s.o.NoWorkers {
		service.Ask = s.whatIfQueue().Ask
	}
	return service
}

// whatIfQueue carries the questions of a what-if to the workers. Its name is stored.
func (s *Server) whatIfQueue() relay.WorkerQueue[whatif.Question, whatif.Answer] {
	return relay.WorkerQueue[whatif.Question, whatif.Answer]{Relay: s.relay(), Name: "_whatif", Timeout: time.Minute, Memory: s.memory}
}
