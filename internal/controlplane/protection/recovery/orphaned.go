package recovery

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/records"
)

// A move is in the status of the resource that has made it. Where it keeps data from expiring, it must outlast that resource.

const orphanType = "System.Resources/orphanedMoves"

// orphan is such a move. Its record has the name of the move.
type orphan struct {
	Resource    core.ID          `json:"resource"`
	Application core.ID          `json:"application,omitzero"`
	Environment identity         `json:"environment"`
	Move        abandonment.Move `json:"move"`
	// Namespace is that of the resource's owner. Releases before 0.7.0 did not record it.
	Namespace core.Namespace `json:"namespace,omitzero"`
}

// holder returns the resource that has the data if it returns.
func (o orphan) holder() core.ID {
	if o.Move.From.IsZero() {
		return o.Resource
	}
	return o.Move.From
}

// keepMoves stores the moves of a resource that is about to leave, and whose settings have been read.
func (p *protection) keepMoves(ctx context.Context) error {
	r := p.resource
	for _, m := range abandonment.Of(r).Moves {
		if !p.settings.KeepsRemovedData() || (m.From.IsZero() && len(m.Left) == 0) {
			continue
		}
		row := p.orphanTable.NewRow(m.Name(r.ID), store.RecordOwner{Resource: r.ID, Namespace: r.Owner.ClusterNamespace(), Time: m.Time})
		row.ETag = "*"
		o := orphan{r.ID, r.Application, identityOf(p.environment), m, r.Owner.ClusterNamespace()}
		if _, err := p.orphanTable.Put(admission.WithoutQuota(ctx), row, o); err != nil {
			return err
		}
	}
	return nil
}

// openOrphans returns the orphans whose data has not returned, by name, and the names of the others.
func (s *Service) openOrphans(ctx context.Context) (open map[string]orphan, ended []string, _ error) {
	all, err := s.orphans.Get(ctx)
	open = map[string]orphan{}
	for name, o := range all {
		holder, holderErr := s.get(ctx, o.holder())
		_, hasEnvironment, environmentErr := s.present(ctx, o.Environment)
		if err := cmp.Or(holderErr, environmentErr); err != nil {
			return nil, nil, err
		}

		requested := holder.State == core.StateSucceeded && !resource.IsRetained(holder)
		if !hasEnvironment || (requested && o.Move.IsBackIn(holder)) {
			ended = append(ended, name)
		} else {
			open[name] = o
		}
	}
	return open, ended, err
}

// followOrphans removes the orphans that have ended, so that they stay so if their data leaves again.
func (s *Service) followOrphans(ctx context.Context) {
	var holders atomic.Pointer[map[string]bool]
	concerns := func(c store.Change) bool {
		watched := *holders.Load()
		return c.ID.Type() == orphanType || (len(watched) > 0 && watched[c.ID.Key()])
	}

	s.repeat(ctx, "follow the moves of deleted resources", concerns, func(changefeed.Batch) (time.Time, error) {
		open, ended, failure := s.openOrphans(ctx)
		watched := map[string]bool{}
		for _, o := range open {
			watched[o.holder().Key()], watched[o.Environment.ID.Key()] = true, true
		}
		holders.Store(&watched)

		for _, name := range ended {
			failure = cmp.Or(failure, s.removeOrphan(ctx, name))
		}
		return time.Time{}, failure
	})
}

func (s *Service) removeOrphan(ctx context.Context, name string) error {
	return ignoreNotFound(s.orphanTable.Remove(ctx, records.Row{ID: s.orphanTable.ID(name), ETag: "*"}))
}

// endOrphans removes the orphans that match, and reports whether there were any.
func (s *Service) endOrphans(ctx context.Context, ends func(orphan) bool) (found bool, _ error) {
	all, err := s.orphans.Get(ctx)
	for name, o := range all {
		if ends(o) {
			found, err = true, cmp.Or(err, s.removeOrphan(ctx, name))
		}
	}
	return found, err
}

// mayReach reports whether the caller has a verb at an orphan, through a team or a group that is not younger than its move.
func (s *Service) mayReach(ctx context.Context, verb auth.Verb, o orphan) bool {
	if may(ctx, auth.Govern, o.Environment.ID) {
		return true
	}
	own, _ := teamAt(ctx, auth.Origin{Namespace: o.Namespace, Environment: o.Environment.ID}) // There is no team after an error.
	if own != nil && !own.Since.After(o.Move.Time) {
		return true
	}

	t, err := auth.From(ctx).TeamFor(ctx, auth.Access{Verb: verb, ID: o.Resource})
	if err != nil {
		return false
	}
	if !hasRole(ctx, verb, o.Resource) {
		return false
	}
	if t != nil {
		return !t.Since.After(o.Move.Time)
	}

	group, err := s.get(ctx, o.Resource.Scope())
	return err == nil && !group.SystemData.CreatedAt.After(o.Move.Time)
}

func (o orphan) shown() arm.Abandonment {
	a := abandonment.State{Moves: []abandonment.Move{o.Move}}.Shown(core.Resource{ID: o.Resource})[0]
	a.Application, a.Environment = o.Application.String(), o.Environment.ID.String()
	return a
}
