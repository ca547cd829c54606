package pvcmonitor

import (
	"context"
	"sync/atomic"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/switchreport"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/undelete"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeprotection"
	"github.com/radial-project/radial/internal/controlplane/request/reconcile"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deletedclaim"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/store"
)

// Service finds such PVCs on request, and in the background.
type Service struct {
	Records    *record.Store
	Protection *volumeprotection.Service
	Reports    *switchreport.Service
	Loops      reconcile.Runtime

	Store    store.Store
	Provider *resource.Provider
	Resolver extension.Resolver

	// endangered is the result of [Service.Endangered].
	endangered atomic.Int64
}

// Endangered returns the number of databases that need a restart, as far as [Service.Monitor] has found them in this process.
func (s *Service) Endangered() int { return int(s.endangered.Load()) }

// deleted holds the deleted claims on which the pods of a resource or a stack run, the most urgent first.
type deleted struct {
	claims []deletedclaim.Claim
	// entry is the name with which an undeletion restarts the pods on new PVCs for the same volumes. It is empty if that is not the remedy,
	// as for the PVC of a replica.
	entry string
}

// inspect reads the claims of a resource or a stack from its clusters.
func (s *Service) inspect(ctx context.Context, stored core.Resource) (found deleted, _ error) {
	if stored.ID.IsZero() || stored.State == core.StateDeleting {
		return found, nil
	}
	outputs, err := s.Store.Outputs(ctx, stored.ID)
	if err != nil {
		return found, record.IgnoreNotFound(err)
	}
	p := s.Protection.DataOf(stored, outputs)
	if err := p.Inspect(ctx); err != nil {
		return found, err
	}

	claims, err := p.Survey.Terminating(ctx, outputs)
	for _, c := range claims {
		found.claims = append(found.claims, c.Use)
	}
	found.entry = undelete.RestartEntry(p, claims)
	return found, err
}
