package deployment

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/plan"
	"github.com/radial-project/radial/internal/controlplane/tenant"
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
	a.spec.Move, a.owner = r.Move(), owner
	conflicts := 0
	return store.Retry(ctx, h.noun, id, func() error {
		status := http.StatusOK
		stored, live, err := h.getAfterRepair(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			status = http.StatusCreated
		} else if err != nil {
			return err
		}
		if err := cmp.Or(checkStoredOwner(stored, owner), h.ensureGroup(ctx, a)); err != nil {
			return err
		}
		if err := h.checkWrite(id, live, r.Preconditions().Check(id, stored.ETag)); err != nil {
			return err
		}
		if err := h.checkMoves(ctx, a, stored); err != nil {
			return err
		}
		if err := h.admit(ctx, a, stored, plan.Source{HTTP: r, Body: raw}); err != nil {
			return err
		}
		write, err := h.buildWrite(r, a, stored)
		if err != nil {
			return err
		}
		accepted, err := h.accept(ctx, a, write)
		if core.IsCode(err, core.CodeConflict) && conflicts < maxConflicts {
			conflicts++
			return core.Errorf(store.CodeChanged, "%w", err)
		}
		if err != nil {
			return err
		}
		armhttp.SetAsync(w, r, accepted.ID, write.Operation.ID)
		return h.respond(w, r, status, accepted)
	})
}

// accept commits a write. Inputs that must not be stored are put in memory first, before a worker can lease the operation.
func (s *Service) accept(ctx context.Context, a *request, w store.Write) (r core.Resource, err error) {
	if a.spec.Withheld {
		s.cacheInputs(w.Operation.ID, a.in)
	}
	err = a.admission.Commit(ctx, w.Operation, func() (err error) {
		r, err = s.o.Sealer.Accept(ctx, s.o.Store, w)
		return err
	})
	if err != nil {
		s.evictInputs(w.Operation.ID)
	}
	return r, err
}

func (s *Service) newOperation(r *armhttp.Request, verb core.Verb, kind core.OperationKind, id core.ID, owner core.Owner) *core.Operation {
	now := s.o.Now()
	return &core.Operation{
		ID: s.o.NewID(), ResourceID: id, Verb: verb, Kind: kind, APIVersion: r.APIVersion, State: core.StateAccepted,
		Tenant: tenant.Of(r.Context(), owner.ClusterNamespace()), Group: id.Scope().Key(), Created: now, Deadline: now.Add(s.o.Deadline),
	}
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

// buildWrite builds the row and the operation for an accepted deployment or stack.
func (s *Service) buildWrite(req *armhttp.Request, a *request, stored core.Resource) (store.Write, error) {
	op := s.newOperation(req, core.VerbPut, core.KindWrite, a.id, a.owner)
	a.admission.Bind(op)
	now, by := op.Created, req.SystemData()
	f := a.spec
	f.Correlation, f.Operation, f.Run, f.Started, f.Caller = s.o.NewID(), op.ID, op.ID, a.started, caller(req.Context())
	r := core.Resource{
		ID: a.id, APIVersion: storedVersion, Location: cmp.Or(a.location, "global"), Tags: a.tags, State: core.StateAccepted,
		SystemData: stored.SystemData, Owner: a.owner,
	}
	if r.SystemData.CreatedAt.IsZero() {
		r.SystemData = core.SystemData{CreatedBy: by.CreatedBy, CreatedByType: by.CreatedByType, CreatedAt: now.UTC()}
	}
	r.SystemData.LastModifiedBy, r.SystemData.LastModifiedByType, r.SystemData.LastModifiedAt = by.LastModifiedBy,
		by.LastModifiedByType, now.UTC()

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
		return store.Write{}, err
	}
	if err := s.sealTemplate(&r, a.text); err != nil {
		return store.Write{}, err
	}
	if err := s.sealSecret(&r, store.InputsSecret, a.storableInputs()); err != nil {
		return store.Write{}, err
	}
	if !f.Azure.Environment.IsZero() {
		if err := s.sealSecret(&r, secretHashKey, a.in.HashKey); err != nil {
			return store.Write{}, err
		}
	}
	s.o.Sealer.Stamp(&r)
	return store.Write{Resource: r, Operation: op, Expect: stored.ETag, Replaces: stored.Owner.UID, Now: now}, nil
}
