package deployment

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/store"
)

// historyDeletionSteps are the steps of the deletion of a deployment, which needs no approval because it deletes no resource.
var historyDeletionSteps = admission.Steps[*admission.Attempt]{
	admission.Idle: func(a *admission.Attempt, _ context.Context) error {
		if a.Live != nil {
			return activeError(a.ID, a.Live.ID)
		}
		return nil
	},
}

// delete removes a deployment from the history. Its resources are not deleted.
func (s *Service) delete(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
	a := &admission.Attempt{
		ID: id, Preconditions: r.Preconditions(), Synchronous: true, Delete: &store.Delete{},
		Accept: func(ctx context.Context) error { return s.Forget(context.WithoutCancel(ctx), id) },
	}
	if err := historyDeletionSteps.Run(r.Context(), s.o.Provider.Admitter, a, admission.Read, admission.Commit); err != nil {
		return err
	}

	w.WriteHeader(http.StatusNoContent)
	return nil
}

// stackDeletion is an attempt to delete a stack.
type stackDeletion struct {
	admission.Attempt
	s           *Service
	request     *armhttp.Request
	credentials map[string]extension.Secrets
	// spec is the stored one, with the way in which the stack is to be deleted.
	spec stackSpec
}

// stackDeletionSteps are the steps of a stack's deletion. Package admission describes them and fixes their order.
var stackDeletionSteps = admission.Steps[*stackDeletion]{
	admission.Owner:     (*stackDeletion).checkOwner,
	admission.Idle:      (*stackDeletion).checkIdle,
	admission.Placement: (*stackDeletion).checkBoundary,
	admission.Retention: (*stackDeletion).readActions,
	admission.Approval:  (*stackDeletion).askForPlan,
	admission.Inputs:    (*stackDeletion).cacheCredentials,
}

// deleteStack starts the deletion of a stack. The query parameter unmanageAction.Resources decides whether its
// resources are deleted or detached, and defaults to the stack's own setting.
func (s *Service) deleteStack(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
	const managementGroups = "unmanageAction.ManagementGroups"
	if v := r.Query(managementGroups); v != "" && !strings.EqualFold(v, string(stack.Detach)) {
		return core.Errorf(core.CodeBadRequest, "%s is %q, but a stack can only delete resources: omit it or use detach", managementGroups, v).
			WithTarget(managementGroups)
	}
	credentials, err := readDeletionBody(w, r)
	if err == nil {
		err = s.checkLocalWorkers(id, len(credentials) > 0)
	}
	if err != nil {
		return err
	}

	d := &stackDeletion{s: s, request: r, credentials: credentials}
	d.Attempt = admission.Attempt{
		ID: id, Verb: core.VerbDelete, APIVersion: r.APIVersion, Preconditions: r.Preconditions(), Delete: &store.Delete{}, Accept: d.accept,
	}
	ctx := context.WithoutCancel(r.Context())
	if err := stackDeletionSteps.Run(ctx, s.o.Provider.Admitter, d, admission.Read, admission.Owner); err != nil {
		return err
	}

	if d.Missing() {
		uid := r.Header.Get(arm.HeaderOwnerUID)
		if err := cmp.Or(s.o.Plans.WithdrawOwned(ctx, id, uid), s.StopWaiting(ctx, id, uid)); err != nil {
			return err
		}
		w.WriteHeader(http.StatusNoContent)
		return nil
	}

	// From here on, the request of an owner acts for its namespace.
	ctx, d.By = context.WithoutCancel(r.Context()), r.SystemData()
	if err := stackDeletionSteps.Run(ctx, s.o.Provider.Admitter, d, admission.Owner+1, admission.Commit); err != nil {
		if d.Step == admission.Commit {
			s.evictInputs(d.Delete.Operation.ID)
		}
		return err
	}

	armhttp.SetAsync(w, r, d.Stored.ID, d.Delete.Operation.ID)
	w.WriteHeader(http.StatusAccepted)
	return nil
}

func (d *stackDeletion) checkOwner(context.Context) error {
	return admitDeletionByOwner(d.request, d.Stored)
}

func (d *stackDeletion) checkIdle(context.Context) error {
	if busy := d.Live != nil && !d.Live.Kind.Yields(); busy {
		return stackBusyError(d.ID, d.Live.ID)
	}
	return nil
}

// readActions decides whether the resources and the groups of the stack are deleted or detached.
func (d *stackDeletion) readActions(ctx context.Context) (err error) {
	const resources, groups = "unmanageAction.Resources", "unmanageAction.ResourceGroups"
	d.spec, _, err = readStack(d.Stored)
	if err != nil {
		return err
	}

	action, err := readAction(resources, d.request.Query(resources), cmp.Or(d.spec.Unmanage, stack.Delete))
	if err != nil {
		return err
	}
	if !d.spec.Azure.setGroupAction(d.request.Query(groups), action) {
		return core.Errorf(core.CodeBadRequest, groups+" "+refusedGroupAction, d.request.Query(groups)).WithTarget(groups)
	}

	d.spec.Removal = &removal{
		Caller: caller(ctx), Withheld: len(d.credentials) > 0, Unmanage: action, DeleteStopped: deletesStopped(d.request),
	}
	return nil
}

func (d *stackDeletion) askForPlan(ctx context.Context) error {
	admitted, err := d.s.admitRemoval(ctx, d.request, d.Stored, d.spec, d.credentials)
	if err != nil {
		return err
	}

	admitted.Bind(d.Delete.Operation)
	d.Clearance = admitted
	return nil
}

// cacheCredentials puts the credentials into memory, before a worker can lease the operation.
func (d *stackDeletion) cacheCredentials(context.Context) error {
	if d.spec.Removal.Withheld {
		d.spec.Removal.CacheKey = d.Delete.Operation.ID
		d.s.cacheInputs(d.Delete.Operation.ID, inputs{Credentials: d.credentials})
	}
	return nil
}

func (d *stackDeletion) accept(ctx context.Context) error {
	return d.s.acceptStackDeletion(ctx, d.Stored, d.spec, d.Delete.Operation)
}

// readDeletionBody returns the credentials in the optional body of a DELETE.
func readDeletionBody(w http.ResponseWriter, r *armhttp.Request) (map[string]extension.Secrets, error) {
	if r.ContentLength == 0 {
		return nil, nil
	}
	raw, err := armhttp.ReadLarge(w, r, maxBodyBytes, armhttp.MediaJSON)
	if err != nil || len(bytes.TrimSpace(raw)) == 0 {
		return nil, err
	}
	if err := stackDeletionFields.check(w, raw, ""); err != nil {
		return nil, err
	}
	var given credentialsBody
	if err := armhttp.Decode(raw, &given); err != nil {
		return nil, err
	}
	return given.read()
}

// acceptStackDeletion stores how the stack is to be deleted, and then the operation. It takes two steps because a deletion
// cannot change its row's properties. The entity tag detects a write between them, which a report or a repair of drift is not.
func (s *Service) acceptStackDeletion(ctx context.Context, r core.Resource, f stackSpec, op *core.Operation) error {
	properties, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return store.Retry(ctx, "deployment stack", r.ID, func() error {
		r.Properties = properties
		written, err := s.o.Store.Accept(ctx, store.Write{Resource: r, Expect: r.ETag, ForDeletion: true, Now: op.Created})
		if err == nil {
			r.ETag = written.ETag
			_, err = s.o.Store.AcceptDelete(ctx, store.Delete{ID: r.ID, State: core.StateDeleting, Expect: r.ETag, Now: op.Created, Operation: op})
		}
		if !core.IsCode(err, store.CodeChanged) && !core.IsCode(err, core.CodeConflict) {
			return err
		}
		if now, live, readErr := s.getAfterRepair(ctx, r.ID); readErr == nil && live == nil && now.ETag != r.ETag &&
			store.SameWrite(now.ETag, r.ETag) {
			r = now
			return core.Errorf(store.CodeChanged, "%w", err)
		}
		if core.IsCode(err, core.CodeConflict) {
			return err
		}
		return core.Errorf(core.CodeConflict, "deployment stack %s was modified concurrently: retry if you still want to delete it",
			r.ID).WithTarget(r.ID.String())
	})
}
