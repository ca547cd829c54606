package deployment

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/document"
)

// actionSecureOutputs is the action that returns outputs including their secure values.
const actionSecureOutputs = "listOutputsWithSecureValues"

// storedVersion is the API version of all rows, whichever version the client used. Deleting a group deletes
// each row with its stored version.
const storedVersion = "2025-04-01"

// Routes registers the deployment routes. Call it before registering more general routes, because the first
// match wins.
func (s *Service) Routes(add func(pattern string, methods auth.Methods)) {
	h := s.deploymentHandler()
	const operations = groupPattern + "/providers/" + Type + "/{name}/operations"
	add(operations, auth.Methods{"GET": h.endpoint(auth.Read, h.withRow(s.listOperations)).As(quota.Lists)})
	add(operations+"/{operation}", auth.Methods{"GET": h.endpoint(auth.Read, h.withRow(s.getOperation))})
	h.addRoutes(add, auth.Methods{"HEAD": h.endpoint(auth.Read, s.head), "DELETE": h.endpoint(auth.Delete, s.delete)}, []action{
		{"validate", auth.Write, h.dryRun(s.validate)},
		{"whatIf", auth.Write, h.dryRun(s.preview)},
		{"cancel", auth.Write, h.cancel},
		{"exportTemplate", auth.Read, h.withRow(h.exportTemplate)},
		{"getGraph", auth.Read, h.withRow(s.graph)},
		{actionSecureOutputs, auth.Secrets, h.withRow(s.listSecureOutputs)},
	})
	misplaced := auth.AtScope(auth.Discover).To(h.versioned(s.rejectOutsideGroup)).Within(boundary.Exempt)
	add(planePattern+"/providers/"+Type+"/{rest...}",
		auth.Methods{"GET": misplaced, "PUT": misplaced, "DELETE": misplaced, "POST": misplaced, "PATCH": misplaced})
}

func (s *Service) deploymentHandler() handler {
	return handler{
		Service: s, resourceType: Type, noun: "deployment", checkID: checkName, busy: activeError, filtersByState: true,
		versions: "those of Azure Resource Manager from '2016-02-01' on, such as '2025-04-01'",
		readBody: func(ctx context.Context, w http.ResponseWriter, id core.ID, raw []byte) (*request, error) {
			return s.readRequest(ctx, w, id, raw, deploymentFields)
		},
		response: func(ctx context.Context, r core.Resource) (any, error) { return s.deploymentResponse(ctx, r) },
	}
}

// rejectOutsideGroup rejects requests for deployments outside a resource group.
func (s *Service) rejectOutsideGroup(_ http.ResponseWriter, r *armhttp.Request) error {
	id, err := r.ID()
	if err != nil {
		return err
	}
	return checkName(core.ID{Plane: id.Plane}.Resource(Type, id.Name()))
}

func (s *Service) head(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
	_, _, err := s.o.Store.Get(r.Context(), id)
	switch {
	case core.IsCode(err, core.CodeNotFound):
		w.WriteHeader(http.StatusNotFound)
		return nil
	case err != nil:
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// activeError returns the error for a deployment that is already running.
func activeError(id core.ID, operation string) error {
	return core.Errorf(core.CodeDeploymentActive, "deployment %s is running (operation: %s): wait for it to finish, cancel it, "+
		"or choose another name", id, operation).WithTarget(id.String())
}

// Forget removes a finished deployment from the history without deleting its resources. It fails for a running
// deployment and succeeds for a missing one.
func (s *Service) Forget(ctx context.Context, id core.ID) error {
	_, err := s.o.Store.AcceptDelete(ctx, store.Delete{ID: id, Expect: "*", Now: s.o.Now()})
	switch {
	case core.IsCode(err, core.CodeConflict):
		return activeError(id, "just started")
	case core.IsCode(err, core.CodeNotFound):
		return nil
	}
	return err
}

func (s *Service) listOperations(w http.ResponseWriter, r *armhttp.Request, stored core.Resource) error {
	list, err := s.operations(r.Context(), stored)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, arm.Page[arm.DeploymentOperation]{Value: list})
}

func (s *Service) getOperation(w http.ResponseWriter, r *armhttp.Request, stored core.Resource) error {
	list, err := s.operations(r.Context(), stored)
	if err != nil {
		return err
	}
	id, name := stored.ID, r.Vars["operation"]
	i := slices.IndexFunc(list, func(o arm.DeploymentOperation) bool { return strings.EqualFold(o.OperationID, name) })
	if i < 0 {
		return core.Errorf(core.CodeNotFound, "deployment %s has no operation %q: GET %s/operations lists the operations while the "+
			"log of the last run is retained", id, name, id).WithTarget(name)
	}
	return armhttp.WriteJSON(w, http.StatusOK, list[i])
}

// cancel requests the cancellation of a running deployment.
func (h handler) cancel(w http.ResponseWriter, r *armhttp.Request, id core.ID) error {
	stored, live, err := h.load(r.Context(), id)
	if err != nil {
		return err
	}
	if live == nil {
		return core.Errorf(core.CodeConflict, "deployment %s is not running: it is %s", id, deploymentState(stored.State)).WithTarget(id.String())
	}
	_, err = h.o.Store.Cancel(context.WithoutCancel(r.Context()), store.Cancel{
		Operation: live.ID, Error: core.Errorf(core.CodeCanceled,
			"the deployment was canceled on request. Resources that it created were not deleted: deploy again to continue"), Now: h.o.Now(),
	})
	if err != nil {
		return err
	}
	h.evictInputs(live.ID)
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (s *Service) listSecureOutputs(w http.ResponseWriter, _ *armhttp.Request, stored core.Resource) error {
	out, err := s.secureOutputs(stored)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, out)
}

// secureOutputs returns the outputs of a deployment, including secure values.
func (s *Service) secureOutputs(r core.Resource) (map[string]any, error) {
	o, err := readOutcome(r)
	if err != nil {
		return nil, err
	}
	secure := map[string]any{}
	if _, err := s.openSecret(r, secretOutputs, &secure); err != nil {
		return nil, err
	}
	outputs := map[string]any{}
	for _, v := range o.Outputs {
		outputs[v.Name] = arm.TypedValue{Type: v.Type, Value: v.Value, IsNull: v.IsNull}
		if secret, ok := secure[v.Name]; ok {
			outputs[v.Name] = secret
		}
	}
	object, err := document.ToObject(outputs)
	return map[string]any{"properties": map[string]any{"outputs": object}}, err
}
