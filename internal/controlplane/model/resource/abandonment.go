package resource

import (
	"context"
	"reflect"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// maxUsers limits the dependents that are read to learn whether a resource is in use.
const maxUsers = 20

// recordAbandonment notes in the status which data the write leaves, and which it returns to.
func (w *write) recordAbandonment(ctx context.Context) error {
	if w.tv.Synchronous() {
		return nil
	}
	next := &w.Write.Resource
	status, err := ReadStatus(*next)
	if err != nil {
		return err
	}

	before := status.Data
	if status.Data, err = w.notePrevious(ctx, before); err != nil {
		return err
	}
	if !reflect.DeepEqual(status.Data, before) {
		if next.Status, err = status.Encode(); err != nil {
			return err
		}
	}
	return w.noteLeft(ctx)
}

// noteEvent applies an event to the state of the data in the new row.
func (w *write) noteEvent(e abandonment.Event) error {
	status, err := ReadStatus(w.Write.Resource)
	if err != nil {
		return err
	}
	status.Data = abandonment.Next(status.Data, e)
	w.Write.Resource.Status, err = status.Encode()
	return err
}

// notePrevious compares the write with the stored resource, or with the predecessor that its request names.
func (w *write) notePrevious(ctx context.Context, data abandonment.State) (abandonment.State, error) {
	before, err := w.previous(ctx)
	if err != nil {
		return data, err
	}
	if before.ID.IsZero() {
		return data, nil
	}

	e := abandonment.Written{
		Time: w.Write.Resource.SystemData.LastModifiedAt, Stateless: w.p.DriverOf(w.ID).Stateless, External: !w.runsRecipe(),
	}
	mayLeaveData := !e.Stateless && !e.External
	switch {
	case w.Missing() && mayLeaveData:
		predecessor, err := w.p.targetOf(ctx, before)
		if err != nil {
			return data, err
		}
		e.Predecessor = &predecessor
	case w.Missing(): // Only its connections matter.
		earlier, err := abandonment.Of(before)
		if err != nil {
			return data, err
		}
		e.Predecessor = &abandonment.Target{Resource: before.ID, Data: earlier}
	case mayLeaveData:
		e.WasExternal = w.p.IsExternal(before)
	}

	for _, edge := range w.Write.Edges {
		e.Connections = append(e.Connections, edge.Name)
	}
	if e.Changes, err = w.changedConnections(ctx, before); err != nil {
		return data, err
	}
	return abandonment.Next(data, e), nil
}

// noteLeft looks for used data in whose place the run may start empty.
func (w *write) noteLeft(ctx context.Context) (err error) {
	var arrival arm.Arrival
	if usage := w.body.Usage; usage != nil && usage.Arrival != nil {
		arrival = *usage.Arrival
	}
	mayStartEmpty := w.runsRecipe() && !w.p.DriverOf(w.ID).Stateless && w.Undeletion.Record.IsZero() && !arrival.Restores
	if w.p.FindLeft == nil || !mayStartEmpty || IsExisting(w.Write.Resource) {
		return nil
	}

	predecessor := w.req.Predecessor
	if predecessor.IsResource() {
		predecessor = w.p.CanonicalID(predecessor)
	}
	if w.left, err = w.p.FindLeft(ctx, w.Stored, w.Write.Resource, arrival, predecessor); err != nil {
		return err
	}
	if w.left == nil || w.left.Evidence != abandonment.OtherResource {
		return nil
	}
	return w.noteEvent(abandonment.PredecessorFound{Resource: w.left.From.Resource, Environment: w.left.From.Environment})
}

// askConsent holds the write back while one of its switches lacks its consent.
func (w *write) askConsent(ctx context.Context) error {
	if w.p.AskConsent == nil || w.tv.Synchronous() || !w.Undeletion.Record.IsZero() {
		return nil
	}
	consented, err := w.p.AskConsent(ctx, w.Pending(), w.left)
	if err != nil {
		return err
	}
	if consented == nil {
		return nil
	}
	return w.noteEvent(*consented)
}

// RecoverySettings returns those of an environment, which need not exist. They keep nothing for the zero id.
func (p *Provider) RecoverySettings(ctx context.Context, environment core.ID) (recoverywindow.Settings, error) {
	if environment.IsZero() {
		return recoverywindow.Settings{}, nil
	}
	stored, err := p.find(ctx, environment)
	if err != nil {
		return recoverywindow.Settings{}, err
	}
	return recoverywindow.Read(stored.Properties, p.DefaultWindow)
}

// HoldsData reports whether leaving a resource leaves data: its own, or that of the server which it represents.
func (p *Provider) HoldsData(ctx context.Context, r core.Resource) (bool, error) {
	t, err := p.targetOf(ctx, r)
	return t.HoldsData(), err
}

// previous returns the stored resource, or else the one of the same namespace whose place it takes. It is zero if there is neither.
func (w *write) previous(ctx context.Context) (core.Resource, error) {
	owner := w.Write.Resource.Owner
	if !w.Missing() || owner.IsZero() || !w.req.Predecessor.IsResource() {
		return w.Stored, nil
	}

	r, err := w.p.find(ctx, w.p.CanonicalID(w.req.Predecessor))
	if r.Owner.Kind != owner.Kind || r.Owner.ClusterNamespace() != owner.ClusterNamespace() {
		return core.Resource{}, err
	}
	return r, nil
}

// find returns a resource, which is zero if it does not exist.
func (p *Provider) find(ctx context.Context, id core.ID) (core.Resource, error) {
	r, _, err := p.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return core.Resource{}, nil
	}
	return r, err
}

// changedConnections returns the connections that the write changes, with their targets. It reads nothing unless there is one.
func (w *write) changedConnections(ctx context.Context, before core.Resource) (_ []abandonment.ConnectionChange, err error) {
	if len(w.Write.Edges) == 0 {
		return nil, nil
	}

	edges, _ := w.p.Outline(before)
	changes := abandonment.ChangedConnections(edges, w.Write.Edges)
	for i := range changes {
		c := &changes[i]
		if c.From, err = w.p.targetAt(ctx, c.From.Resource); err != nil {
			return nil, err
		}
		if c.To, err = w.p.targetAt(ctx, c.To.Resource); err != nil {
			return nil, err
		}
		if c.To.HasOwnData && !c.To.Resource.Equal(c.From.Resource) {
			if c.To.InUse, err = w.isInUse(ctx, c.From, c.To, before); err != nil {
				return nil, err
			}
		}
	}
	return changes, nil
}

// isInUse returns [abandonment.Target].InUse for the target of a switching resource.
func (w *write) isInUse(ctx context.Context, from, to abandonment.Target, switching core.Resource) (bool, error) {
	// Where data is kept, none vanishes under its users. The missing resource has then been held, and this is the way back.
	isOlder := to.Created.Before(switching.SystemData.LastModifiedAt)
	if returnsToUsedData := from.Created.IsZero() && isOlder && !to.Data.IsUnused(w.p.Now()); returnsToUsedData {
		settings, err := w.p.RecoverySettings(ctx, w.Write.Resource.Environment)
		if err != nil {
			return false, err
		}
		if settings.KeepsRemovedData() {
			return true, nil
		}
	}
	return w.p.isReliedOn(ctx, to.Resource, switching.ID)
}

// IsExternal reports whether a resource represents a server that Radial has not provisioned.
func (p *Provider) IsExternal(r core.Resource) bool {
	props, _ := jsonvalue.Decode(r.Properties) // Unreadable properties name no server.
	return IsManual(props) && !p.DriverOf(r.ID).Stateless
}

func (p *Provider) targetAt(ctx context.Context, id core.ID) (abandonment.Target, error) {
	r, err := p.find(ctx, id)
	if err != nil || r.ID.IsZero() {
		return abandonment.Target{Resource: id}, err
	}

	t, err := p.targetOf(ctx, r)
	t.Resource = id // A summary has the spelling of the connection.
	return t, err
}

func (p *Provider) targetOf(ctx context.Context, r core.Resource) (t abandonment.Target, err error) {
	data, err := abandonment.Of(r)
	if err != nil {
		return t, err
	}
	t = abandonment.Target{
		Resource: r.ID, Environment: r.Environment, Data: data, Created: r.SystemData.CreatedAt, External: p.IsExternal(r),
	}
	if !t.External {
		t.HasOwnData, err = p.hasOwnData(ctx, r, 0)
	}
	return t, err
}

// hasOwnData reports whether a resource has data, or one that its recipe has created. If its data has not been looked at yet,
// the kinds in its inventory decide.
func (p *Provider) hasOwnData(ctx context.Context, r core.Resource, depth int) (bool, error) {
	data, err := abandonment.Of(r)
	if err != nil {
		return false, err
	}
	stores := data.Stores()
	if len(stores) > 0 || r.ID.IsZero() || depth > MaxRecipeDepth {
		return len(stores) > 0, nil
	}

	outputs, err := p.Store.Outputs(ctx, r.ID)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return false, err
	}
	for _, o := range outputs {
		switch {
		case stores == nil && strings.HasPrefix(o.ID.Provider, "Terraform.") && !o.Managed:
			if _, kind, _ := strings.Cut(o.ID.Type(), "/"); dataloss.OfCloudResource(kind).MayHoldData() {
				return true, nil
			}
		case !o.Managed:
		case stores == nil && (dataloss.MayHaveVolumes(o.ID) || dataloss.KindOf(o.ID, "").Location == dataloss.Outside):
			return true, nil
		case o.ID.Plane == r.ID.Plane:
			child, err := p.find(ctx, o.ID)
			if err != nil {
				return false, err
			}
			if has, err := p.hasOwnData(ctx, child, depth+1); has || err != nil {
				return has, err
			}
		}
	}
	return false, nil
}

// isReliedOn reports whether a resource other than except uses a target, and has not abandoned data itself. A Job does not count,
// because a migration also runs against an empty database.
func (p *Provider) isReliedOn(ctx context.Context, target, except core.ID) (bool, error) {
	users, err := p.Store.Dependents(ctx, store.DependentsQuery{Of: target, Limit: maxUsers})
	if err != nil {
		return false, err
	}
	for _, id := range users.IDs {
		user, err := p.find(ctx, id)
		if err != nil {
			return false, err
		}
		data, err := abandonment.Of(user)
		if err != nil {
			return false, err
		}
		if !id.Equal(except) && user.Owner.Kind != "Job" && len(data.Reported(user)) == 0 {
			return true, nil
		}
	}
	return false, nil
}

// SaveData stores the state of an idle resource's data, unless the resource has changed since it was read.
func (p *Provider) SaveData(ctx context.Context, stored core.Resource, data abandonment.State) error {
	return p.SaveObserved(ctx, stored, func(s *Status) { s.Data = data })
}

// recordUsage stores what the controller of a Recipe knows about its data.
func (w *write) recordUsage() error {
	usage, next := w.body.Usage, &w.Write.Resource
	if usage == nil || next.Owner.IsZero() {
		return nil
	}
	status, err := ReadStatus(*next)
	if err != nil {
		return err
	}

	status.Unrecorded = status.Unrecorded || usage.Provisioned
	status.Data = abandonment.Next(status.Data, abandonment.UsageReported{
		Release: usage.Release, GitOpsRelease: usage.GitOpsRelease, New: w.Missing(), UnknownUsers: usage.ThroughSecret || usage.Provisioned,
	})
	next.Status, err = status.Encode()
	return err
}
