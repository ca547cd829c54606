package resourceapi

import (
	"context"
	"net/http"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/cascade"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// planeTypes are the plane types that the API accepts. Radial does not access clouds through planes, so the
// lists of AWS and Azure planes are empty.
var planeTypes = []string{"radius", "aws", "azure"}

// EnsureScope creates the local plane or a resource group with the given status, unless it exists.
func (s *API) EnsureScope(ctx context.Context, id core.ID, status []byte) error {
	_, _, err := s.Store.Get(ctx, id)
	if !core.IsCode(err, core.CodeNotFound) {
		return err
	}
	_, err = s.Store.Accept(ctx, s.scopeWrite(id, core.Resource{Status: status}, nil))
	if core.IsCode(err, store.CodeChanged) { // Another process created it first.
		return nil
	}
	return err
}

// scopeWrite builds the store write for a plane or a resource group.
func (s *API) scopeWrite(id core.ID, stored core.Resource, tags map[string]string) store.Write {
	now := s.Now()
	r := core.Resource{
		ID: id, APIVersion: armhttp.SystemAPIVersion, Location: "global", Tags: tags, Properties: []byte("{}"),
		State: core.StateSucceeded, Implicit: stored.Implicit, SystemData: stored.SystemData, Status: stored.Status,
	}
	r.SystemData.LastModifiedAt = now.UTC()
	if r.SystemData.CreatedAt.IsZero() {
		r.SystemData.CreatedAt = now.UTC()
	}
	return store.Write{Resource: r, Expect: stored.ETag, Now: now}
}

// checkPlaneType rejects unknown plane types.
func checkPlaneType(r *armhttp.Request) error {
	for _, t := range planeTypes {
		if strings.EqualFold(t, r.Vars["planeType"]) {
			return nil
		}
	}
	return core.Errorf(core.CodeInvalidPlaneType, "unknown plane type %q: must be one of %s", r.Vars["planeType"],
		strings.Join(planeTypes, ", "))
}

// scopeID returns the plane or the resource group that the path names.
func scopeID(r *armhttp.Request) (core.ID, error) {
	if err := checkPlaneType(r); err != nil {
		return core.ID{}, err
	}
	return r.ID()
}

func (s *API) listPlanes(w http.ResponseWriter, r *armhttp.Request) error {
	if t, ok := r.Vars["planeType"]; ok {
		if err := checkPlaneType(r); err != nil {
			return err
		}
		if !strings.EqualFold(t, armhttp.LocalPlane.Plane.Type) {
			return armhttp.WriteJSON(w, http.StatusOK, wire.List{Value: []wire.Resource{}})
		}
	}
	return listRows(w, r, s, store.Query{Type: store.TypePlane}, excludesNothing, scopeResource)
}

func (s *API) listGroups(w http.ResponseWriter, r *armhttp.Request) error {
	plane := core.ID{Plane: core.Segment{Type: r.Vars["planeType"], Name: r.Vars["plane"]}}
	if _, _, err := s.Store.Get(r.Context(), plane); err != nil {
		return err
	}
	return listRows(w, r, s, store.Query{Scope: plane, Type: store.TypeGroup}, excludesNothing, scopeResource)
}

// listRows writes one page of the rows that the caller may see. It leaves out records, the excluded ids, and scopes unless the query
// has their type.
func listRows[T any](
	w http.ResponseWriter, r *armhttp.Request, s *API, q store.Query, isExcluded func(core.ID) bool, convert func(core.Resource) T,
) error {
	page, err := r.Page()
	if err != nil {
		return err
	}
	q.Limit, q.After = page.Limit, page.After
	visible := auth.Viewer(r.Context())
	return armhttp.StreamPage(w, r, func(yield func(any) error) (string, error) {
		return store.VisitPage(r.Context(), s.Store, q, func(res core.Resource, _ []core.Output) error {
			if (q.Type == "" && res.ID.IsScope()) || s.IsRecord(res.ID) || isExcluded(res.ID) {
				return nil
			}
			if q.Type != store.TypePlane && !visible(res.ID) { // Any role is enough to see the planes.
				return nil
			}
			return yield(convert(res))
		})
	})
}

func excludesNothing(core.ID) bool { return false }

func scopeResource(r core.Resource) wire.Resource {
	out := wire.Resource{
		ID: r.ID.String(), Name: r.ID.Name(), Type: store.TypeOf(r.ID), Location: "global", Tags: tagsOrEmpty(r.Tags),
		Properties: map[string]any{"provisioningState": string(core.StateSucceeded)},
	}
	if out.Type == store.TypePlane {
		out.Type = "System." + strings.ToUpper(r.ID.Plane.Type[:1]) + r.ID.Plane.Type[1:] + "/planes"
		out.Properties["resourceProviders"] = map[string]any{}
	}
	return out
}

// tagsOrEmpty replaces nil tags with an empty map, because some clients read the tags of planes and groups
// without checking for null.
func tagsOrEmpty(tags map[string]string) map[string]string {
	if tags == nil {
		return map[string]string{}
	}
	return tags
}

func (s *API) getScope(w http.ResponseWriter, r *armhttp.Request) error {
	id, err := scopeID(r)
	if err != nil {
		return err
	}
	res, _, err := s.Store.Get(r.Context(), id)
	if err != nil {
		return err
	}
	return armhttp.WriteResource(w, http.StatusOK, scopeResource(res), res.ETag)
}

// putScope writes a resource group or the local plane. No other plane can be created.
func (s *API) putScope(w http.ResponseWriter, r *armhttp.Request) error {
	id, err := scopeID(r)
	switch {
	case err != nil:
		return err
	case id.Equal(armhttp.LocalPlane):
		id = armhttp.LocalPlane // Use the canonical spelling.
	case len(id.Scopes) == 0:
		return core.Errorf(core.CodeBadRequest, "cannot create %s: this server supports only the plane %s", id, armhttp.LocalPlane).
			WithTarget(id.String())
	}
	body, err := armhttp.ReadPutAtPath(w, r, s.Types)
	if err != nil {
		return err
	}
	return store.Retry(r.Context(), "", id, func() error {
		stored, _, err := s.Store.Get(r.Context(), id)
		if core.IsCode(err, core.CodeNotFound) {
			err = armhttp.CheckNewName(id.Name())
		}
		if err != nil {
			return err
		}
		if err := r.Preconditions().Check(id, stored.ETag); err != nil {
			return err
		}
		write := s.scopeWrite(id, stored, body.Tags)
		write.Resource.SystemData.RequestID = r.SystemData().RequestID
		res, err := s.Store.Accept(r.Context(), write)
		if err != nil {
			return err
		}
		return armhttp.WriteResource(w, http.StatusOK, scopeResource(res), res.ETag)
	})
}

func (s *API) deleteScope(w http.ResponseWriter, r *armhttp.Request) error {
	id, err := scopeID(r)
	if err != nil {
		return err
	}
	if id.Equal(armhttp.LocalPlane) {
		return core.Errorf(core.CodeConflict, "%s is the server's built-in plane and cannot be deleted", armhttp.LocalPlane).
			WithTarget(armhttp.LocalPlane.String())
	}

	return store.Retry(r.Context(), "", id, func() error {
		if cascade.Requested(r) {
			return s.Cascades.Start(w, r, cascade.Target{ID: id.String()})
		}
		found, err := s.deleteEmptyGroup(r, id)
		return armhttp.WriteDeleteResult(w, found, err)
	})
}

// groupDeletionSteps has only the general steps. The store refuses a group that has resources, so there is nothing to approve.
var groupDeletionSteps admission.Steps[*admission.Attempt]

// deleteEmptyGroup makes one attempt to delete a group that has no resources.
func (s *API) deleteEmptyGroup(r *armhttp.Request, id core.ID) (found bool, _ error) {
	a := &admission.Attempt{ID: id, Preconditions: r.Preconditions(), Synchronous: true, Delete: &store.Delete{}}
	a.Accept = func(ctx context.Context) error {
		if err := s.deleteDeploymentHistory(ctx, a.Stored.ID); err != nil {
			return err
		}
		a.Delete.ID = a.Stored.ID // A refusal spells the group as it is stored.
		_, err := s.Store.AcceptDelete(ctx, *a.Delete)
		return err
	}

	err := groupDeletionSteps.Run(r.Context(), s.Provider.Admitter, a, admission.Read, admission.Commit)
	if deletedMeanwhile := core.IsCode(err, core.CodeNotFound); deletedMeanwhile {
		return false, nil
	}
	return !a.Missing(), err
}

// deleteDeploymentHistory deletes the deployment records of a group that contains nothing else, so that history
// alone does not block deleting the group. A running deployment still blocks it.
func (s *API) deleteDeploymentHistory(ctx context.Context, group core.ID) error {
	const limit = deployment.DefaultHistoryLimit + 200
	used, err := s.Store.Dependents(ctx, store.DependentsQuery{Of: group, Limit: limit})
	if err != nil || used.Count != len(used.IDs) {
		return err
	}
	for _, id := range used.IDs {
		if !deployment.IsDeployment(id) {
			return nil
		}
	}
	for _, id := range used.IDs {
		if err := s.Deployments.Forget(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// listResources returns the ID, name and type of every resource in a group or plane. The filters are
// `application`, `environment`, and `namespace`, which only leaves out what is known to belong to other namespaces.
func (s *API) listResources(w http.ResponseWriter, r *armhttp.Request) error {
	scope, err := r.ParentID()
	if err != nil {
		return err
	}
	if _, _, err := s.Store.Get(r.Context(), scope); err != nil {
		return err
	}
	q := store.Query{Scope: scope, Fields: store.OnlyID}
	for name, into := range map[string]*core.ID{"application": &q.Application, "environment": &q.Environment} {
		if v := r.Query(name); v != "" {
			if *into, err = core.ParseID(v); err != nil {
				return err
			}
		}
	}

	isElsewhere := excludesNothing
	if namespace := r.Query("namespace"); namespace != "" {
		if isElsewhere, err = s.Topology.Elsewhere(r.Context(), namespace); err != nil {
			return err
		}
	}
	return listRows(w, r, s, q, isElsewhere, func(res core.Resource) armhttp.Identity {
		return armhttp.Identity{ID: res.ID.String(), Name: res.ID.Name(), Type: res.ID.Type()}
	})
}
