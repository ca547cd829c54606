package resource

import (
	"context"
	"reflect"
	"slices"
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

	if err := w.notePrevious(ctx, &status.Data); err != nil {
		return err
	}
	if err := w.noteLeft(ctx, &status.Data); err != nil {
		return err
	}

	if !reflect.DeepEqual(status.Data, abandonment.Of(*next)) {
		next.Status, err = status.Encode()
	}
	return err
}

// notePrevious compares the write with the stored resource, or with the predecessor that its request names.
func (w *write) notePrevious(ctx context.Context, data *abandonment.State) error {
	before, err := w.previous(ctx)
	if err != nil {
		return err
	}
	if before.ID.IsZero() {
		return nil
	}

	if w.Missing() {
		data.Moves = slices.DeleteFunc(abandonment.Of(before).Moves, func(m abandonment.Move) bool { return m.Connection == "" })
	}
	if err := w.noteOrigin(ctx, before, data); err != nil {
		return err
	}
	return w.noteConnections(ctx, before, data)
}

// noteLeft looks for used data that the write leaves without naming it.
func (w *write) noteLeft(ctx context.Context, data *abandonment.State) (err error) {
	var arrival arm.Arrival
	if usage := w.body.Usage; usage != nil && usage.Arrival != nil {
		arrival = *usage.Arrival
	}
	mayStartEmpty := w.runsRecipe() && !w.p.DriverOf(w.ID).Stateless && w.Undeletion.Record.IsZero() && !arrival.Restores
	if w.p.FindLeft == nil || w.Parent != "" || !mayStartEmpty || abandonment.IsCache(w.ID) || data.Origin != nil {
		return nil
	}

	if w.Left, err = w.p.FindLeft(ctx, w.Stored, w.Write.Resource, arrival); err != nil {
		return err
	}
	if from := w.Left.Resource; !from.IsZero() && !from.Equal(w.ID) {
		data.Predecessor, data.SucceedsUnused = from, false
		data.Origin = &abandonment.Origin{Resource: from, Environment: w.Left.Environment}
	}
	return nil
}

// GuardsData reports whether an empty database needs approval in an environment before it takes the place of used data. It does if the
// environment requires approval and keeps removed data. The environment need not exist.
func (p *Provider) GuardsData(ctx context.Context, environment core.ID) (bool, error) {
	if environment.IsZero() || p.DefaultWindow == nil {
		return false, nil
	}
	stored, err := p.find(ctx, environment)
	if err != nil {
		return false, err
	}
	properties, _ := jsonvalue.Decode(stored.Properties) // A missing environment has none.
	if approval := properties["approval"]; approval != arm.ApprovalDestructive && approval != arm.ApprovalAll {
		return false, nil
	}

	fallback, err := p.DefaultWindow(ctx)
	if err != nil {
		return false, err
	}
	settings, err := recoverywindow.Read(stored.Properties, fallback)
	return settings.KeepsRemovedData(), err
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

// noteOrigin records the data outside the resource that the next run leaves, should it create volumes.
func (w *write) noteOrigin(ctx context.Context, before core.Resource, data *abandonment.State) error {
	switch {
	case w.p.DriverOf(w.ID).Stateless:
	case !w.runsRecipe():
		data.UseExisting()
	case w.Missing():
		predecessor, err := w.p.targetOf(ctx, before)
		if err != nil || !predecessor.HoldsData() {
			return err
		}
		if !predecessor.External && predecessor.IsUnused(w.p.Now()) {
			data.SucceedsUnused = true
			return nil
		}
		data.Predecessor = before.ID
		data.Origin = &abandonment.Origin{Resource: before.ID, Environment: before.Environment}
	case w.p.IsExternal(before):
		data.Origin = &abandonment.Origin{}
	}
	return nil
}

// noteConnections records the moves of connections. It reads nothing unless one has changed.
func (w *write) noteConnections(ctx context.Context, before core.Resource, data *abandonment.State) error {
	if len(w.Write.Edges) == 0 {
		data.Disconnect(nil)
		return nil
	}

	edges, _ := w.p.Outline(before)
	for _, c := range abandonment.Switches(edges, w.Write.Edges) {
		from, err := w.p.targetAt(ctx, c.Before.To)
		if err != nil {
			return err
		}
		to, err := w.p.targetAt(ctx, c.After.To)
		if err == nil && to.HasOwnData && to.Created.Before(before.SystemData.LastModifiedAt) {
			to.InUse, err = w.isInUse(ctx, c.After.To, from, to, before.ID)
		}
		if err != nil {
			return err
		}
		data.Reconnect(c, from, to, w.Write.Resource.SystemData.LastModifiedAt)
	}
	data.Disconnect(w.Write.Edges)
	return nil
}

// isInUse returns [abandonment.Target].InUse for a target that is older than the previous write of a switching resource.
func (w *write) isInUse(ctx context.Context, id core.ID, from, to abandonment.Target, switching core.ID) (bool, error) {
	// Where data is guarded, none vanishes unapproved. The missing resource has then waited for its approval, and this is the way back.
	if returnsToUsedData := from.Created.IsZero() && !to.IsUnused(w.p.Now()); returnsToUsedData {
		guarded, err := w.p.GuardsData(ctx, w.Write.Resource.Environment)
		if err != nil {
			return false, err
		}
		if guarded {
			return true, nil
		}
	}
	return w.p.isReliedOn(ctx, id, switching)
}

// IsExternal reports whether a resource represents a server that Radial has not provisioned.
func (p *Provider) IsExternal(r core.Resource) bool {
	props, _ := jsonvalue.Decode(r.Properties) // Unreadable properties name no server.
	return IsManual(props) && !p.DriverOf(r.ID).Stateless
}

func (p *Provider) targetAt(ctx context.Context, id core.ID) (abandonment.Target, error) {
	r, err := p.find(ctx, id)
	if err != nil || r.ID.IsZero() {
		return abandonment.Target{}, err
	}
	return p.targetOf(ctx, r)
}

func (p *Provider) targetOf(ctx context.Context, r core.Resource) (t abandonment.Target, err error) {
	t = abandonment.Target{State: abandonment.Of(r), Created: r.SystemData.CreatedAt, External: p.IsExternal(r)}
	if !t.External {
		t.HasOwnData, err = p.hasOwnData(ctx, r, 0)
	}
	return t, err
}

// hasOwnData reports whether a resource has data, or one that its recipe has created. If its data has not been looked at yet,
// the kinds in its inventory decide.
func (p *Provider) hasOwnData(ctx context.Context, r core.Resource, depth int) (bool, error) {
	stores := abandonment.Of(r).Stores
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
		if !id.Equal(except) && user.Owner.Kind != "Job" && len(abandonment.Of(user).Moves) == 0 {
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
	status.Data.Release = core.Truncate(usage.Release, 63)
	status.Data.Unused = status.Data.Unused || w.Missing()
	if usage.ThroughSecret || usage.Provisioned {
		status.Data.NoteUser(core.ID{})
	}
	next.Status, err = status.Encode()
	return err
}
