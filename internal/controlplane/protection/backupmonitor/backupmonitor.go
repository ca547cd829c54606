// Package backupmonitor keeps the state of each database's backups in the status of its resource, and serves those statuses as a list and
// as metrics. Package backupstate decides them. A status is written only when it is new, so any number of processes may monitor.
package backupmonitor

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// Options configures a [Service]. Only Metrics may be nil.
type Options struct {
	Store    store.Store
	Feed     *changefeed.Broker
	Provider *resource.Provider
	// Connect returns an unrestricted target for a cluster.
	Connect func(ctx context.Context, cluster string) (*kubernetes.Target, error)
	Log     *slog.Logger
	Metrics *telemetry.Metrics
	Now     func() time.Time
}

// Service monitors and lists the state of backups. It is safe for concurrent use.
type Service struct {
	o        Options
	statuses *changefeed.Cache[statuses]
}

// New returns a service, which does nothing until it is used.
func New(o Options) *Service {
	s := &Service{o: o}
	s.statuses = changefeed.NewCache(o.Feed, changefeed.Source[statuses]{Concerns: s.concerns, Load: s.load, Update: s.update})
	o.Metrics.ListBackups(telemetry.LastKnown(s.all))
	return s
}

// concerns reports whether a change is that of a resource which may have objects.
func (s *Service) concerns(c store.Change) bool {
	return c.ID.IsResource() && s.o.Provider.Types.Provisioned(c.ID.Type())
}

// statuses holds those that are not zero, by the keys of their resources.
type statuses map[string]arm.ResourceBackups

func (all statuses) add(r core.Resource) {
	status, _ := resource.ReadStatus(r) // An unreadable status has no backups.
	if status.Backups == (arm.BackupStatus{}) {
		return
	}

	entry := arm.ResourceBackups{
		ResourceID: r.ID.String(), Application: r.Application.String(), Environment: r.Environment.String(), Status: status.Backups,
	}
	if !r.Owner.IsZero() {
		entry.Owner = new(arm.Owner(r.Owner))
	}
	all[r.ID.Key()] = entry
}

func (s *Service) load(ctx context.Context) (statuses, error) {
	all := statuses{}
	return all, store.VisitAll(ctx, s.o.Store, store.Query{}, func(r core.Resource, _ []core.Output) error {
		all.add(r)
		return nil
	})
}

func (s *Service) update(ctx context.Context, before statuses, changed []core.ID) (statuses, error) {
	all := maps.Clone(before)
	for _, id := range changed {
		r, _, err := s.o.Store.Get(ctx, id)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return nil, err
		}
		delete(all, id.Key())
		all.add(r)
	}
	return all, nil
}

func (s *Service) all(ctx context.Context) ([]arm.ResourceBackups, error) {
	all, err := s.statuses.Get(ctx)
	list := slices.AppendSeq([]arm.ResourceBackups{}, maps.Values(all))
	slices.SortFunc(list, func(a, b arm.ResourceBackups) int { return cmp.Compare(a.ResourceID, b.ResourceID) })
	return list, err
}

// List returns the statuses of the resources that the caller may read.
func (s *Service) List(ctx context.Context) ([]arm.ResourceBackups, error) {
	all, err := s.all(ctx)
	reads := auth.Viewer(ctx)
	return slices.DeleteFunc(all, func(b arm.ResourceBackups) bool {
		id, err := core.ParseID(b.ResourceID)
		return err != nil || !reads(id)
	}), err
}

// Routes adds the route of [arm.BackupStatusPath].
func (s *Service) Routes(add auth.AddRoute) {
	add(armhttp.SystemPattern+"/backupstatuses", auth.Methods{"GET": auth.AnyRole.To(s.serveList).As(quota.Lists)})
}

func (s *Service) serveList(w http.ResponseWriter, r *armhttp.Request) error {
	all, err := s.List(r.Context())
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, arm.BackupStatusList{Value: all})
}
