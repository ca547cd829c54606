package switchreport

import (
	"cmp"
	"context"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/permission"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/volumeprotection"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/reconcile"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/records"
)

// A switch is in the status of the resource that has made it. Where it keeps data from expiring, it must outlast that resource.

// KeptSwitch is a switch that outlasts its resource. Its record has the name of the switch.
type KeptSwitch struct {
	Resource    core.ID            `json:"resource"`
	Application core.ID            `json:"application,omitzero"`
	Environment record.Identity    `json:"environment"`
	Switch      abandonment.Switch `json:"move"`
	// Namespace is that of the resource's owner. Releases before 0.7.0 did not record it.
	Namespace core.Namespace `json:"namespace,omitzero"`
}

// holder returns the resource that has the data if it returns.
func (o KeptSwitch) holder() core.ID {
	if o.Switch.From.IsZero() {
		return o.Resource
	}
	return o.Switch.From
}

// keepSwitches stores the switches of a resource that is about to leave, and whose settings have been read.
func (s *Service) keepSwitches(ctx context.Context, p *volumeprotection.Data) error {
	data, err := abandonment.Of(p.Resource)
	if err != nil {
		return err
	}
	for _, sw := range data.Switches() {
		if !p.Settings.KeepsRemovedData() || sw.Consented || (sw.From.IsZero() && len(sw.Left) == 0) {
			continue
		}
		if err := s.keepSwitch(ctx, p, sw); err != nil {
			return err
		}
	}
	return nil
}

// keepSwitch stores one switch. A hold takes the place of an earlier one.
func (s *Service) keepSwitch(ctx context.Context, p *volumeprotection.Data, sw abandonment.Switch) error {
	r := p.Resource
	name := sw.Name(r.ID)
	row := s.KeptTable.NewRow(name, store.RecordOwner{Resource: r.ID, Namespace: r.Owner.ClusterNamespace(), Time: sw.Time})
	row.ETag = "*"
	o := KeptSwitch{r.ID, r.Application, record.IdentityOf(p.Environment), sw, r.Owner.ClusterNamespace()}
	if _, err := s.KeptTable.Put(admission.WithoutQuota(ctx), row, o); err != nil {
		return err
	}

	if !sw.Held {
		return nil
	}
	_, err := s.endKeptSwitches(ctx, func(other KeptSwitch) bool { return other.holds(r.ID) && other.Switch.Name(r.ID) != name })
	return err
}

// openKeptSwitches returns the kept switches whose data has not returned, by name, and the names of the others.
func (s *Service) openKeptSwitches(ctx context.Context) (open map[string]KeptSwitch, ended []string, _ error) {
	all, err := s.KeptSwitches.Get(ctx)
	open = map[string]KeptSwitch{}
	for name, o := range all {
		holder, holderErr := s.Records.Resource(ctx, o.holder())
		_, hasEnvironment, environmentErr := s.Records.Present(ctx, o.Environment)
		if err := cmp.Or(holderErr, environmentErr); err != nil {
			return nil, nil, err
		}

		// While the state of the holder cannot be read, the switch stays open, and so keeps its data.
		data, unreadable := abandonment.Of(holder)
		isBack := false
		if unreadable == nil {
			requested := holder.State == core.StateSucceeded && !resource.IsRetained(holder)
			isBack = requested && o.Switch.IsBackIn(holder, data)
		}
		if !hasEnvironment || isBack {
			ended = append(ended, name)
		} else {
			open[name] = o
		}
	}
	return open, ended, err
}

// FollowKeptSwitches removes the kept switches that have ended, so that they stay so if their data leaves again.
func (s *Service) FollowKeptSwitches(ctx context.Context) {
	watched := map[string]bool{}
	reconcile.NewSingle(s.Loops, reconcile.SingleSpec{
		Name: "abandoned_data", Warning: "cannot follow the switches of deleted resources; will retry",
		Concerns: func(c store.Change) bool {
			return c.ID.Type() == record.KeptSwitchType || (len(watched) > 0 && watched[c.ID.Key()])
		},
		Reconcile: func(ctx context.Context) (time.Time, error) {
			open, ended, failure := s.openKeptSwitches(ctx)
			clear(watched)
			for _, o := range open {
				watched[o.holder().Key()], watched[o.Environment.ID.Key()] = true, true
			}

			for _, name := range ended {
				failure = cmp.Or(failure, s.removeKeptSwitch(ctx, name))
			}
			return time.Time{}, failure
		},
	}).Run(ctx)
}

func (s *Service) removeKeptSwitch(ctx context.Context, name string) error {
	return record.IgnoreNotFound(s.KeptTable.Remove(ctx, records.Row{ID: s.KeptTable.ID(name), ETag: "*"}))
}

// endKeptSwitches removes the kept switches that match, and reports whether there were any.
func (s *Service) endKeptSwitches(ctx context.Context, ends func(KeptSwitch) bool) (found bool, _ error) {
	all, err := s.KeptSwitches.Get(ctx)
	for name, o := range all {
		if ends(o) {
			found, err = true, cmp.Or(err, s.removeKeptSwitch(ctx, name))
		}
	}
	return found, err
}

// MayReach reports whether the caller has a verb at a kept switch, through a team or a group that is not younger than its switch.
func (s *Service) MayReach(ctx context.Context, verb auth.Verb, o KeptSwitch) bool {
	if permission.May(ctx, auth.Govern, o.Environment.ID) {
		return true
	}
	own, _ := permission.TeamAt(ctx, auth.Origin{Namespace: o.Namespace, Environment: o.Environment.ID}) // There is no team after an error.
	if own != nil && !own.Since.After(o.Switch.Time) {
		return true
	}

	t, err := auth.From(ctx).TeamFor(ctx, auth.Access{Verb: verb, ID: o.Resource})
	if err != nil {
		return false
	}
	if !permission.HasRole(ctx, verb, o.Resource) {
		return false
	}
	if t != nil {
		return !t.Since.After(o.Switch.Time)
	}

	group, err := s.Records.Resource(ctx, o.Resource.Scope())
	if err != nil {
		return false
	}
	return !group.SystemData.CreatedAt.After(o.Switch.Time)
}
