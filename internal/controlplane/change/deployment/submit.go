package deployment

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"

	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/store"
)

// maxConflicts limits the retries after a Conflict. The next attempt usually finds and names the operation that
// caused it.
const maxConflicts = 8

// submit serves PUT: it stores the request with the operation that will run it.
func (h handler) submit(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
	raw, err := armhttp.ReadLarge(w, r, maxBodyBytes, armhttp.MediaJSON)
	if err != nil {
		return err
	}
	return h.accept(w, r, id, raw, admission.Undeletion{})
}

// accept is [handler.submit] for a body that has been read.
func (h handler) accept(w http.ResponseWriter, r *armhttp.Request, id core.ID, raw []byte, u admission.Undeletion) error {
	owner, err := h.admitOwner(r, id, raw)
	if err != nil {
		return err
	}
	ctx := context.WithoutCancel(r.Context()) // The write finishes even if the client disconnects.
	a, err := h.readBody(ctx, w, id, raw)
	if err != nil {
		return err
	}
	if err := h.checkLocalWorkers(id, a.spec.Withheld); err != nil {
		return err
	}
	a.spec.Move, a.spec.ForceConflicts, a.owner, a.undeletion = r.Move(), r.ForceConflicts(), owner, u
	a.spec.DeleteStopped = deletesStopped(r)
	if a.isRecoverable() {
		a.in.Body = raw
	}
	conflicts := 0
	return store.Retry(ctx, h.noun, id, func() error {
		s := &submission{h: h, request: a, source: plan.Source{HTTP: r, Body: raw}, Attempt: admission.Attempt{
			ID: id, Verb: core.VerbPut, APIVersion: r.APIVersion, Preconditions: r.Preconditions(), By: r.SystemData(), Undeletion: u,
		}}
		err := submissionSteps.Run(ctx, h.o.Provider.Admitter, s, admission.Read, admission.Commit)
		if err != nil && s.Step == admission.Commit {
			h.evictInputs(s.Write.Operation.ID)
			if core.IsCode(err, core.CodeConflict) && conflicts < maxConflicts {
				conflicts++
				return core.Errorf(store.CodeChanged, "%w", err)
			}
		}
		if err != nil {
			return err
		}
		armhttp.SetAsync(w, r, s.Result.ID, s.Write.Operation.ID)
		if s.Stored.ID.IsZero() {
			return h.respond(w, r, http.StatusCreated, s.Result)
		}
		return h.respond(w, r, http.StatusOK, s.Result)
	})
}

// submission is one attempt to write a deployment or a stack.
type submission struct {
	admission.Attempt
	h       handler
	request *request
	source  plan.Source
}

// submissionSteps are the steps of deployments and stacks. Package admission describes them and fixes their order.
var submissionSteps = admission.Steps[*submission]{
	admission.Owner:    (*submission).checkOwner,
	admission.Idle:     (*submission).checkIdle,
	admission.Group:    (*submission).ensureGroup,
	admission.Move:     (*submission).locate,
	admission.Approval: (*submission).askForPlan,
	admission.Inputs:   (*submission).sealInputs,
}

func (s *submission) checkOwner(context.Context) error {
	s.Write.Resource.Owner, s.Write.Replaces = s.request.owner, s.Stored.Owner.UID
	return checkStoredOwner(s.Stored, s.request.owner)
}

func (s *submission) checkIdle(context.Context) error {
	if s.Live == nil || s.Live.Kind.Yields() {
		return nil
	}
	return s.h.busy(s.ID, s.Live.ID)
}

func (s *submission) ensureGroup(ctx context.Context) error { return s.h.ensureGroup(ctx, s.request) }

func (s *submission) locate(ctx context.Context) error { return s.h.locate(ctx, s.request, s.Stored) }

func (s *submission) askForPlan(ctx context.Context) error {
	err := s.h.admit(ctx, s.request, s.Stored, s.source)
	if err != nil && s.request.stack != nil {
		return s.h.declareRefused(ctx, s.request, err)
	}
	s.request.admission.Bind(s.Write.Operation)
	s.Clearance = s.request.admission
	return err
}

// sealInputs puts the inputs that must not be stored into memory, before a worker can lease the operation.
func (s *submission) sealInputs(ctx context.Context) error {
	err := s.h.completeRow(ctx, s.request, s.Stored, &s.Write.Resource, s.Write.Operation.ID)
	if err == nil && s.request.spec.Withheld {
		s.h.cacheInputs(s.Write.Operation.ID, s.request.in)
	}
	return err
}

// checkLocalWorkers rejects a request with credentials if this process has no workers, because credentials
// never leave the process that received them.
func (s *Service) checkLocalWorkers(id core.ID, withheld bool) error {
	if !withheld || !s.o.Workless {
		return nil
	}
	return core.Errorf(extension.CodeCredentialsNeeded, "%s has a kubeConfig, which is never stored and so cannot reach this "+
		"server's workers in their separate processes: use a scope whose credentials the server has (Radial with a member cluster, "+
		"AzureResourceManager), a server that runs the API and the workers in one process, or radial stack apply --local", id).
		WithTarget(id.String())
}

// completeRow adds a request to the row r that replaces stored, for an operation.
func (s *Service) completeRow(ctx context.Context, a *request, stored core.Resource, r *core.Resource, operation string) error {
	f := a.spec
	f.Correlation, f.Operation, f.Run, f.Started, f.Caller = s.o.NewID(), operation, operation, a.started, caller(ctx)
	r.APIVersion, r.Location, r.Tags = storedVersion, cmp.Or(a.location, "global"), a.tags
	var before resumeState
	// A plan has its own generated values, and lists what remains of a failed run.
	if found, err := s.openSecret(stored, secretResume, &before); found && err == nil && a.admission.Plan() == "" {
		if requestFingerprint(before.Seed, f.TemplateHash, a.in) == before.Fingerprint {
			f.Run, f.Started, a.in.Seed, a.in.Fingerprint = before.Run, before.Started, before.Seed, before.Fingerprint
		}
	}
	var properties any = f
	if a.stack != nil { // The stack's record is unchanged until the operation finishes.
		a.stack.spec, a.stack.Deployment = f, stackDeploymentID(a.id, f.Started).String()
		properties, r.Status, r.APIVersion = a.stack, stored.Status, stackVersion
	}
	var err error
	if r.Properties, err = json.Marshal(properties); err != nil {
		return err
	}
	if err := s.sealTemplate(r, a.text); err != nil {
		return err
	}
	if err := s.sealSecret(r, store.InputsSecret, a.storableInputs()); err != nil {
		return err
	}
	if err := s.sealSecret(r, secretHashKey, a.in.HashKey); err != nil {
		return err
	}
	s.o.Sealer.Stamp(r)
	return nil
}
