package recovery

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/grant"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

// maxExamined limits the resources with volumes that one outlook examines.
const maxExamined = 200

// These are reasons for which a deletion cannot be undone.
const (
	outsideKubernetes = "it is outside Kubernetes"
	notCovered        = "only dynamically provisioned volumes are kept"
	otherCluster      = "it is in a cluster that Radial reaches only during a run"
	notInspected      = "Radial cannot tell whether its volumes are protected"
	byOperator        = "Radial finds no volume of it, and keeps no other data that an operator may hold for it"
	untriedOperator   = "Radial keeps the volumes for the recovery window, but does not know whether their operator reuses them"
)

// mayHaveOperator reports whether an object is a custom resource that may stand for data. Owner references cannot tell, because
// some operators delete their claims in a finalizer.
func mayHaveOperator(id core.ID) bool { return dataloss.KindOf(id, "").IsCustom() }

// undoOutside returns why the deletion of an object other than a claim or a StatefulSet cannot be undone, or nil if it holds no
// data that is known. address is its name in a module.
func undoOutside(id core.ID, address string) *arm.Undo {
	switch kind := strings.ToLower(id.Type()); {
	case kind == "core/persistentvolume", kind == "core/namespace":
		return &arm.Undo{Reason: notCovered}
	case mayHaveOperator(id):
		return &arm.Undo{Reason: byOperator}
	case dataloss.DestroysOutside(id, address):
		return &arm.Undo{Reason: outsideKubernetes}
	}
	return nil
}

// undoOutsideOf is [undoOutside] for an object of a resource whose environment may defer its deletion.
func (s *Service) undoOutsideOf(ctx context.Context, owner, id core.ID, address string) *arm.Undo {
	final := undoOutside(id, address)
	if !dataloss.DestroysOutside(id, address) || deployment.IsStack(owner) || owner.Type() == deployment.Type {
		return final
	}

	stored, err := s.get(ctx, owner)
	p := s.newProtection(stored, nil)
	if err != nil || p.readSettings(ctx) != nil || !p.settings.KeepsRemovedData() {
		return final
	}
	if !(recipe.DataRule{KindsWithoutData: p.settings.KindsWithoutData}).Covers(id, address) {
		return nil
	}
	return &arm.Undo{Seconds: int64(p.settings.Window / time.Second), Running: true}
}

// undoOf says whether the deletion of some claims of an inspected resource can be undone. It returns nil if they have no volumes.
func (p *protection) undoOf(claims []liveClaim) *arm.Undo {
	claims = slices.DeleteFunc(slices.Clone(claims), func(c liveClaim) bool { return c.volumeName() == "" })
	if len(claims) == 0 {
		return nil
	}

	for _, c := range claims {
		switch {
		case p.settings.Window == 0 && p.environment.ID.IsZero():
			return &arm.Undo{Reason: "the recovery window is off"}
		case p.settings.Window == 0:
			return &arm.Undo{Reason: "the recovery window of environment " + p.environment.ID.Name() + " is off"}
		case p.survey.unpermitted[c.Cluster]:
			return &arm.Undo{Reason: notPermitted(c.Cluster)}
		case !c.volume.Dynamic:
			return &arm.Undo{Reason: notCovered}
		case !c.volume.Protected():
			return &arm.Undo{Reason: "volume " + c.Volume + " is not protected at present"}
		}
	}
	for _, o := range p.survey.operands {
		if !o.hasPrimary() && slices.ContainsFunc(claims, func(c liveClaim) bool { return c.Operand == o.UID }) {
			return &arm.Undo{Reason: untriedOperator}
		}
	}
	return &arm.Undo{Seconds: int64(p.settings.Window / time.Second)}
}

// undoOfOperand says whether the deletion of a custom resource can be undone.
func (p *protection) undoOfOperand(id core.ID) *arm.Undo {
	if p.survey == nil {
		return &arm.Undo{Reason: notInspected}
	}
	return cmp.Or(p.undoOf(p.survey.goingWith(id)), &arm.Undo{Reason: byOperator})
}

// describeVolumes adds the claims that go with an operand to the detail of its deletion.
func describeVolumes(c *change.Change, claims []liveClaim) {
	var names []string
	for _, claim := range claims {
		names = append(names, claim.Name+" (volume "+cmp.Or(claim.volumeName(), "pending")+")")
	}
	if len(names) > 0 {
		c.Detail = strings.TrimPrefix(c.Detail+"; its data is in the PVCs "+core.Truncate(strings.Join(names, ", "), 1000), "; ")
	}
}

// goingWith returns the claims that are deleted with an object.
func (v *survey) goingWith(id core.ID) (all []liveClaim) {
	if i := slices.IndexFunc(v.operands, func(o liveOperand) bool { return o.id().Equal(id) }); i >= 0 {
		return slices.DeleteFunc(slices.Clone(v.claims), func(c liveClaim) bool { return c.Operand != v.operands[i].UID })
	}
	at, kind := refOf(id), kinds[strings.ToLower(id.Type())]
	for _, c := range v.claims {
		inSet := slices.ContainsFunc(v.sets, func(s set) bool { return s.ref == at && s.UID == c.Set })
		if kind == claimResource && c.ref == at || kind == setResource && inSet && !c.left {
			all = append(all, c)
		}
	}
	return all
}

func (s *Service) inspectStored(ctx context.Context, r core.Resource) (p *protection, err error) {
	p = s.newProtection(r, nil)
	if p.outputs, err = s.o.Store.Outputs(ctx, r.ID); err == nil {
		err = p.inspect(ctx)
	}
	return p, err
}

// Explain sets the field Undo of the changes that delete data of a resource or a stack.
func (s *Service) Explain(ctx context.Context, owner core.ID, changes []change.Change) {
	var ofClaims []*change.Change
	for i := range changes {
		switch c := &changes[i]; {
		case !c.LosesData(), c.Undo != nil:
		case hasVolumes(core.Output{ID: c.ID, Managed: true}):
			ofClaims = append(ofClaims, c)
		default:
			c.Undo = s.undoOutsideOf(ctx, owner, c.ID, c.Address)
		}
	}
	if len(ofClaims) == 0 || s.o.Resolver == nil {
		return
	}
	var p *protection
	stored, err := s.get(ctx, owner)
	if err == nil && !stored.ID.IsZero() {
		p, err = s.inspectStored(ctx, stored)
	}
	for _, c := range ofClaims {
		switch {
		case err != nil:
			c.Undo = &arm.Undo{Reason: notInspected}
		case p != nil && isOperand(c.ID):
			c.Undo = p.undoOfOperand(c.ID)
			describeVolumes(c, p.survey.goingWith(c.ID))
		case p != nil && len(p.survey.goingWith(c.ID)) > 0:
			c.Undo = p.undoOf(p.survey.goingWith(c.ID))
		case p != nil && slices.ContainsFunc(p.outputs, func(o core.Output) bool { return o.ID.Equal(c.ID) && !isReachable(o) }):
			c.Undo = &arm.Undo{Reason: otherCluster}
		case p == nil || !slices.ContainsFunc(p.outputs, func(o core.Output) bool { return o.Managed && o.ID.Equal(c.ID) }):
			c.Undo = &arm.Undo{Reason: "only the volumes of resources and stacks are kept"}
		}
	}
}

// serveOutlook serves [arm.OutlookPath].
func (s *Service) serveOutlook(w http.ResponseWriter, r *armhttp.Request) error {
	ctx := r.Context()
	id, err := s.queryID(r)
	if err != nil {
		return err
	} else if id.IsZero() {
		return core.Errorf(core.CodeBadRequest, "the query parameter id is required").WithTarget("id")
	}
	if r.Query("cascade") == "true" {
		if err := s.o.CheckCascade(ctx, id); err != nil {
			return err
		}
	}
	queue, q := []core.ID{id}, store.Query{Fields: store.OnlyID}
	switch {
	case id.IsScope():
		q.Scope = id
	case core.IsApplication(id.Type()):
		q.Application = id
	case core.IsEnvironment(id.Type()):
		q.Environment = id
	}
	if !q.Scope.IsZero() || !q.Application.IsZero() || !q.Environment.IsZero() {
		err = store.VisitAll(ctx, s.o.Store, q, func(member core.Resource, _ []core.Output) error {
			queue = append(queue, member.ID)
			return nil
		})
	}
	o := &outlook{Service: s, queue: queue, DeletionOutlook: arm.DeletionOutlook{Objects: []arm.ObjectOutlook{}}}
	reads, seen := auth.Viewer(ctx), map[string]bool{}
	for i := 0; i < len(o.queue) && err == nil; i++ {
		if id := o.queue[i]; !seen[id.Key()] && reads(id) {
			seen[id.Key()], err = true, o.add(ctx, id)
		}
	}
	if err != nil {
		return err
	}
	slices.Sort(o.Entries)
	o.Entries = slices.Compact(o.Entries)
	return armhttp.WriteJSON(w, http.StatusOK, o.DeletionOutlook)
}

// outlook collects what the deletion of some resources does to data.
type outlook struct {
	*Service
	arm.DeletionOutlook
	// queue lists the resources to add, and examined counts those with volumes.
	queue    []core.ID
	examined int
}

func (o *outlook) add(ctx context.Context, id core.ID) error {
	outputs, err := o.o.Store.Outputs(ctx, id)
	if err != nil || len(outputs) == 0 {
		return ignoreNotFound(err)
	}
	stored, err := o.get(ctx, id)
	if err != nil {
		return err
	}
	o.addModules(ctx, stored, outputs)
	for _, output := range outputs {
		undo := o.undoOutsideOf(ctx, id, output.ID, output.LocalID)
		if hasVolumes(output) && !isReachable(output) {
			undo = &arm.Undo{Reason: otherCluster}
		}
		switch {
		case !output.Managed, grant.IsHeldRole(output.ID.String()):
		case undo != nil:
			o.Objects = append(o.Objects, arm.ObjectOutlook{ID: azureid.PublicID(output.ID), Undo: undo})
		case strings.EqualFold(output.ID.Plane.Type, "radius"):
			o.queue = append(o.queue, output.ID)
		}
	}
	if !slices.ContainsFunc(outputs, hasVolumes) || o.o.Resolver == nil {
		return nil
	}
	if o.examined++; o.examined > maxExamined {
		o.Omitted++
		return nil
	}
	p, err := o.inspectStored(ctx, stored)
	if err != nil {
		return err
	}
	o.addClaims(p)
	return nil
}

// addModules adds the data in the states of a resource, and the names that its entries outside the cluster may get.
func (o *outlook) addModules(ctx context.Context, stored core.Resource, outputs []core.Output) {
	if deployment.IsStack(stored.ID) || !slices.ContainsFunc(outputs, recipe.MayHaveOutsideData) {
		return
	}
	p := o.newProtection(stored, outputs)
	defers := p.readSettings(ctx) == nil && p.settings.KeepsRemovedData()
	for _, output := range outputs {
		if defers && recipe.MayHaveOutsideData(output) {
			o.Entries = append(o.Entries, deferredName(stored, output))
		}
	}

	if inAzure := statusOf(stored).AzureResources; len(inAzure) > 0 && !defers {
		for _, id := range inAzure {
			o.Objects = append(o.Objects, arm.ObjectOutlook{ID: id, Undo: &arm.Undo{Reason: outsideKubernetes}})
		}
		return
	}
	parts, _ := o.o.Resources.OutsideDataOf(ctx, stored, outputs) // The deletion reports a state that cannot be read.
	for _, part := range parts {
		for _, object := range part.Objects {
			if undo := o.undoOutsideOf(ctx, stored.ID, core.ID{}, object.Address); undo != nil && object.InWorkspace() {
				o.Objects = append(o.Objects, arm.ObjectOutlook{ID: object.Address, Undo: undo})
			}
		}
	}
}

// addClaims adds the claims of an inspected resource. Those of an operand take its place.
func (o *outlook) addClaims(p *protection) {
	for _, operand := range p.survey.operands {
		if p.undoOf(operand.claims) != nil {
			o.Objects = slices.DeleteFunc(o.Objects, func(x arm.ObjectOutlook) bool { return strings.EqualFold(x.ID, operand.id().String()) })
		}
	}
	for _, c := range p.survey.claims {
		object := arm.ObjectOutlook{ID: claimID(c.ref).String()}
		if c.volume.Protected() && !c.volume.Expires() {
			object.RetainedVolume = c.Volume
		}
		if !c.left {
			if object.Undo = p.undoOf([]liveClaim{c}); object.Undo == nil {
				continue
			}
		}
		o.Objects = append(o.Objects, object)
		if c.volume.Protected() {
			o.Entries = append(o.Entries, c.volume.Marks.Record)
		}
	}
}
