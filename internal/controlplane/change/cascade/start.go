package cascade

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// attempt is the request for a cascade on its way through the admission.
type attempt struct {
	admission.Attempt
	s       *Service
	request *armhttp.Request
	target  Target
}

// steps are the steps of a cascade. Package admission describes them and fixes their order. The operation checks owners and deletion
// policies before each of its rounds, and each dependent then passes the steps of its own deletion.
var steps = admission.Steps[*attempt]{
	admission.Name:      (*attempt).useStoredName,
	admission.Placement: (*attempt).checkBoundary,
	admission.Approval:  (*attempt).askForPlan,
}

// Start accepts a cascading deletion and returns 202 with the headers to poll it, or 204 for a missing scope or resource.
func (s *Service) Start(w http.ResponseWriter, r *armhttp.Request, t Target) error {
	a := &attempt{s: s, request: r, target: t}
	a.Attempt = admission.Attempt{
		ID: t.subject(), Verb: core.VerbDelete, APIVersion: armhttp.SystemAPIVersion, Preconditions: r.Preconditions(), By: r.SystemData(),
		Delete: &store.Delete{}, RunsOn: t.rowID(), Accept: a.accept,
	}

	first := admission.Read
	isRegistration := t.ID == ""
	if isRegistration { // It has neither a row nor an entity tag, and the caller has found it.
		first = admission.Precondition + 1
	}
	if err := steps.Run(r.UncanceledContext(), s.Provider.Admitter, a, first, admission.Commit); err != nil {
		return err
	}
	if a.Missing() && !isRegistration {
		return armhttp.WriteDeleteResult(w, false, nil)
	}

	armhttp.SetAsync(w, r, a.RunsOn, a.Delete.Operation.ID)
	w.WriteHeader(http.StatusAccepted)
	return nil
}

// rowID returns the row that the cascade of a target runs on. There is only one, so two cascades of a target conflict.
func (t Target) rowID() core.ID {
	sum := sha256.Sum256([]byte(strings.ToLower(t.String())))
	return armhttp.LocalPlane.Resource(Type, hex.EncodeToString(sum[:8]))
}

// useStoredName spells the target as it is stored, so that a plan matches any spelling of its request.
func (a *attempt) useStoredName(context.Context) error {
	if !a.Missing() {
		a.target.ID = a.Stored.ID.String()
	}
	return nil
}

func (a *attempt) checkBoundary(ctx context.Context) error {
	b := boundary.From(ctx)
	if b.IsZero() {
		return nil
	}

	set, err := a.s.survey(ctx, a.target, nil)
	if err != nil {
		return err
	}
	for _, h := range set.stacks {
		if err := b.CheckStored(ctx, a.s.Store, h.Resources...); err != nil {
			return err
		}
	}
	return b.Check(ctx, a.s.Store, set.rows...)
}

func (a *attempt) askForPlan(context.Context) error {
	admitted, err := a.s.admit(a.request, a.target)
	if err != nil {
		return err
	}

	admitted.Bind(a.Delete.Operation)
	a.Clearance = admitted
	return nil
}

// accept stores the row of the cascade with its operation.
func (a *attempt) accept(ctx context.Context) error {
	t, op := a.target, a.Delete.Operation
	properties, err := json.Marshal(struct {
		Target
		deployment.Requester
	}{t, deployment.RequesterOf(ctx)})
	if err != nil {
		return err
	}

	row := core.Resource{
		ID: a.RunsOn, APIVersion: armhttp.SystemAPIVersion, Location: "global", Properties: properties, State: core.StateAccepted,
		Status: store.RecordOwner{Resource: t.subject(), Time: op.Created}.Status(),
	}
	_, err = a.s.Store.Accept(ctx, store.Write{Resource: row, Operation: op, Expect: "*", ForDeletion: true, Now: op.Created})
	if core.IsCode(err, core.CodeConflict) {
		return core.Errorf(core.CodeConflict, "a cascading deletion of %s is already in progress: wait for it to finish", t).
			WithTarget(t.String())
	}
	return err
}
