package recovery

import (
	"context"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/permission"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/start"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/undelete"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Routes registers the routes. Their handlers decide by the record what a caller may do.
func (s *Service) Routes(add func(pattern string, methods auth.Methods)) {
	const system = "planes/{planeType}/{plane}/providers/System.Resources/"
	add(system+"deletedresources", auth.Methods{"GET": auth.AnyRole.To(s.serveList).As(quota.Lists)})
	add(system+"deletedresources/{name}/undelete", auth.Methods{
		"POST": auth.AnyRole.To(s.serveUndelete).As(quota.Lists).Within(boundary.InHandler),
	})
	add(system+"deletedresources/{name}/expunge", auth.Methods{
		"POST": auth.AnyRole.To(s.serveExpunge).As(quota.Lists).Within(boundary.InHandler),
	})
	add(system+"deletedresources/{name}/forget", auth.Methods{
		"POST": auth.AnyRole.To(s.serveForget).As(quota.Lists).Within(boundary.InHandler),
	})
	add(system+"abandoneddata", auth.Methods{"GET": auth.AnyRole.To(s.serveAbandoned).As(quota.Lists)})
	add(system+"abandoneddata/copied", auth.Methods{"POST": auth.AtQuery("id", auth.Operate).To(s.serveCopied).Within(boundary.InHandler)})
	add(system+"abandoneddata/{name}/acknowledge", auth.Methods{
		"POST": auth.AtQuery("id", auth.Operate).To(s.serveAcknowledge).Within(boundary.Exempt),
	})
	add(system+"recovery", auth.Methods{"GET": auth.AnyRole.To(s.serveSettings).As(quota.Lists)})
	add(system+"recovery/placements", auth.Methods{"GET": auth.AnyRole.To(s.servePlacements).As(quota.Lists)})
	add(system+"recovery/outlook", auth.Methods{"GET": auth.AtQuery("id", auth.Read).To(s.serveDeletionPreview).As(quota.Lists)})
}

// queryID returns the id in the query parameter id, which is zero without the parameter.
func (s *Service) queryID(r *armhttp.Request) (core.ID, error) {
	if r.Query("id") == "" {
		return core.ID{}, nil
	}
	id, err := r.QueryID("id", "the id of a resource or a group", func(id core.ID) bool { return id.Group() != "" })
	if err != nil {
		return id, err
	}
	return s.o.Provider.CanonicalID(id), nil
}

// authorize returns the record that a request names, if the caller may apply a verb to its data. It is nil if it is missing.
func (s *Service) authorize(r *armhttp.Request, cs *cluster.Connections, verb auth.Verb) (_ *record.Record, st permission.Rights, _ error) {
	ctx, name := r.Context(), r.Vars["name"]
	hidden := core.Errorf(core.CodeNotFound, "deleted data %.40q does not exist, or you may not see it: see `radial recovery list`. "+
		"After its team, its resource group or its namespace was deleted, only an Owner of its environment can", name)
	if len(name) != 16 || strings.Trim(name, "0123456789abcdef") != "" {
		return nil, st, hidden
	}
	from, err := s.Records.Get(ctx, name)
	if err == nil {
		st, err = s.Permissions.RightsOf(ctx, cs, from)
	}
	if err != nil {
		return nil, st, err
	}
	id := s.Records.Table.ID(name)
	switch {
	case from == nil && !st.Governs, from != nil && !st.Allows(auth.Read):
		err = hidden
	case from != nil && !st.Allows(verb):
		err = core.Errorf(core.CodeForbidden, "deleted data %s needs the role Operator in resource group %s", name, from.Group.ID.Name())
	}
	if from != nil {
		id = from.Resource.ID
	}
	if caller := auth.From(ctx); caller != nil {
		caller.AuditDecision(verb, id.String(), err == nil, r.Segments[len(r.Segments)-1]+" of the deleted data "+name)
	}
	if err == nil && from != nil {
		err = boundary.From(ctx).Check(ctx, s.o.Store, core.Resource{ID: id, Environment: from.Environment.ID})
	}
	return from, st, err
}

func (s *Service) serveExpunge(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, cs := r.Context(), cluster.NewConnections(s.o.Resolver)
	from, st, err := s.authorize(r, cs, auth.Operate)
	if err == nil && from != nil {
		err = s.checkApproval(ctx, st, from)
	}
	if err != nil {
		return err
	}

	if from != nil && from.Deferred != nil {
		err = s.Outside.PurgeDeferred(ctx, from, r.SystemData().LastModifiedBy)
	} else {
		err = s.Expiry.PurgeEntry(ctx, cs, r.Vars["name"], from)
	}
	if err == nil {
		w.WriteHeader(http.StatusNoContent)
	}
	return err
}

// checkApproval refuses a purge in an environment with approval to all but its Owners. Whoever approved the deletion was told that
// it can be undone.
func (s *Service) checkApproval(ctx context.Context, st permission.Rights, r *record.Record) error {
	if st.Governs {
		return nil
	}
	policies, err := s.o.Plans.Policies(ctx)
	if err != nil {
		return err
	}
	if policies.Concern(r.Environment.ID) {
		return core.Errorf(core.CodeForbidden, "environment %s requires approval, so only its Owners may purge data", r.Environment.ID.Name())
	}
	return nil
}

// serveUndelete starts the operation that brings an entry back. It has the rights of the caller, as if she had written the resource.
func (s *Service) serveUndelete(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, cs := r.Context(), cluster.NewConnections(s.o.Resolver)
	from, st, err := s.authorize(r, cs, auth.Operate)
	if err != nil {
		return err
	} else if from == nil {
		return core.Errorf(core.CodeNotFound, "cannot bring back deleted data %s, because "+start.NoRecord, r.Vars["name"])
	}
	c, err := s.Records.Open(from)
	if err == nil {
		err = s.Undeletions.CheckNamespaces(ctx, cs, from)
	}
	if err != nil {
		return err
	}
	named := r.URL.Query()["volume"]
	stored, u, err := s.Undeletions.Preview(ctx, from, named)
	if err != nil {
		return err
	}
	if restarts := len(named) == 0 && len(u.Volumes) > 0; restarts { // The resource keeps its present request.
		c.Request = nil
	}

	var operation string
	switch id := from.Resource.ID; {
	case !deployment.IsStack(id):
		operation, err = s.undeleteResource(r, from, st, c.Request, stored, u)
	case stored.ID.IsZero() && c.StackRequest != nil:
		if err := s.allow(ctx, auth.Write, id); err != nil { // The stack runs with the rights of the caller.
			return err
		}
		return s.o.Stacks.Resubmit(w, r, id, c.StackRequest, u)
	default:
		operation, err = s.undeleteInStack(r, from, stored, u)
	}
	if err != nil {
		return err
	}
	armhttp.SetAsync(w, r, from.Resource.ID, operation)
	w.WriteHeader(http.StatusAccepted)
	return nil
}

// allow returns nil if the caller has a verb at an id.
func (s *Service) allow(ctx context.Context, verb auth.Verb, id core.ID) error {
	if caller := auth.From(ctx); caller != nil && s.o.Auth != nil {
		return s.o.Auth.Allow(ctx, caller.Identity, auth.Act{Verb: verb, ID: id})
	}
	return nil
}

// allowRequest returns nil if the caller may repeat a recorded request. What it refers to may be another tenant's by now, so outside
// its own group the caller needs the rights of a writer.
func (s *Service) allowRequest(ctx context.Context, from *record.Record, saved *record.Request) error {
	for _, link := range auth.Links(saved.Properties) {
		if link.Verb == auth.Secrets && link.ID.Scope().Equal(from.Group.ID) && !auth.Governs(link.ID.Type()) {
			link.Verb = auth.Operate
		}
		if err := s.allow(ctx, link.Verb, link.ID); err != nil {
			return core.Errorf(core.CodeOf(err), "the recorded request refers to %s, so declare the resource again before you undelete it: %w",
				link.ID, err)
		}
	}
	return s.allow(ctx, auth.Operate, from.Resource.ID)
}

// undeleteResource writes the recorded request. A resource that a Recipe, a stack or a recipe declares keeps its own, and runs again.
func (s *Service) undeleteResource(
	r *armhttp.Request, from *record.Record, st permission.Rights, saved *record.Request, stored core.Resource, u admission.Undeletion,
) (operation string, _ error) {
	ctx := plan.WithSource(context.WithoutCancel(r.Context()), plan.Source{HTTP: r})
	q := resource.Request{ID: from.Resource.ID, SystemData: r.SystemData(), Rerun: true, Retry: true, Undeletion: u, Visible: auth.Viewer(ctx)}
	stack, err := s.o.Store.Claimant(ctx, q.ID)
	if err != nil {
		return "", err
	}
	if saved != nil {
		q.Secrets = saved.Secrets
	}
	var response resource.Response
	switch declared := !stored.Owner.IsZero() || !stack.IsZero() || stored.Tags[radapp.AnnotationOwner] != ""; {
	case !stored.ID.IsZero() && (declared || saved == nil):
		if q.APIVersion, err = stored.APIVersion, s.allow(ctx, auth.Operate, q.ID); err == nil {
			response, err = s.o.Provider.Patch(ctx, q, nil)
		}
	case saved == nil:
		err = undelete.Refused("the request of %s could not be recorded: request the resource again first", q.ID.Name())
	case stored.ID.IsZero() && st.MayRecreate(from):
		q.APIVersion = saved.APIVersion
		response, err = s.recreate(ctx, q, from, saved)
	default:
		if q.APIVersion, err = saved.APIVersion, s.allowRequest(ctx, from, saved); err == nil {
			response, err = s.o.Provider.Put(ctx, q, s.bodyOf(ctx, from, saved, stored))
		}
	}
	return response.Operation, err
}

// recreate writes a recorded request with the permissions of its owner's namespace. Its application may be another namespace's by now.
func (s *Service) recreate(ctx context.Context, q resource.Request, from *record.Record, saved *record.Request) (resource.Response, error) {
	if err := s.o.Auth.CheckCreation(ctx, from.Owner.ClusterNamespace(), q.ID, saved.Properties); err != nil {
		return resource.Response{}, core.Errorf(core.CodeOf(err), "namespace %s can no longer request %s, so it cannot be undeleted: %w",
			from.Owner.Namespace, q.ID.Name(), err)
	}
	body := s.bodyOf(ctx, from, saved, core.Resource{})
	body.ImplicitParents = true
	return s.o.Provider.Put(ctx, q, body)
}

// bodyOf returns the body that writes a recorded request. The resource of a Recipe returns as retained, for a Recipe to take over.
func (s *Service) bodyOf(ctx context.Context, from *record.Record, saved *record.Request, stored core.Resource) arm.Put {
	body := arm.Put{Resource: arm.Resource{Location: saved.Location, Tags: map[string]string{}, Properties: saved.Properties}}
	maps.Copy(body.Tags, saved.Tags)
	delete(body.Tags, radapp.TagRetained)
	if stored.ID.IsZero() && !from.Owner.IsZero() {
		body.Owner, body.Tags[radapp.TagRetained] = (*arm.Owner)(&from.Owner), s.o.Now().UTC().Format(time.RFC3339)
		delete(body.Tags, core.TagAllowedNamespaces) // The owner can no longer withdraw its consent.
	}
	application, _ := core.ParseID(core.StringAt(saved.Properties, "application")) // It is zero if there is none.
	body.ImplicitParents = application.IsZero() || (saved.Properties["environment"] != nil && permission.May(ctx, auth.Operate, application))
	return body
}

// undeleteInStack starts the operation of [run.Service.UndeleteInStack].
func (s *Service) undeleteInStack(r *armhttp.Request, from *record.Record, stored core.Resource, u admission.Undeletion) (string, error) {
	ctx := context.WithoutCancel(r.Context())
	id := from.Resource.ID
	admitter := s.o.Provider.Admitter
	if err := s.allow(ctx, auth.Operate, id); err != nil {
		return "", err
	}
	policies, err := s.o.Plans.Policies(ctx)
	var admitted plan.Admission
	if source := (plan.Source{HTTP: r}); err == nil && (source.Plan() != "" || policies.Concern(from.Environment.ID)) {
		admitted, err = s.o.Plans.Admit(ctx, plan.Proposal{
			Kind: arm.PlanOfStack, Target: id, Source: source, Parts: u.Parts(),
			Preview: func(context.Context, plan.Start) (plan.Preview, error) {
				return plan.Preview{Changes: u.Changes, Environments: []core.ID{from.Environment.ID}}, nil
			},
		})
	}
	if err != nil {
		return "", err
	}
	write := store.Write{Resource: stored, Expect: stored.ETag, Now: s.o.Now()}
	if stored.ID.IsZero() {
		row := core.Resource{Location: "global", Properties: []byte("{}"), State: core.StateSucceeded, SystemData: r.SystemData()}
		write.Resource, write.Parents = row, []core.Resource{row}
		write.Resource.ID = id
		write.Resource.Owner = from.Owner
		write.Parents[0].ID = id.Scope()
	}
	op := admitter.NewOperation(ctx, write.Resource, core.VerbPatch, core.KindUndelete, r.APIVersion, r.SystemData().LastModifiedBy)
	if err := admitter.NameAfterRequest(ctx, op, r.SystemData()); err != nil {
		return "", err
	}
	op.Causes = u.Causes()
	write.Operation, write.Resource.State = op, core.StateAccepted
	admitted.Bind(op)
	_, err = admitter.Commit(ctx, admission.Pending{Kind: op.Kind, Stored: stored, Write: &write}, admitted)
	if core.IsCode(err, store.CodeChanged) {
		err = core.Errorf(core.CodeConflict, "stack %s was changed at the same time: try again", id.Name())
	}
	return op.ID, err
}

// serveDeletionPreview serves [arm.OutlookPath].
func (s *Service) serveDeletionPreview(w http.ResponseWriter, r *armhttp.Request) error {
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

	preview, err := s.Undo.PreviewDeletion(ctx, id)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, preview)
}

// serveForget gives up the data of an entry outside the cluster. Its state stays for another window, like that of a forgotten resource.
func (s *Service) serveForget(w http.ResponseWriter, r *armhttp.Request) error {
	ctx := r.Context()
	entry, st, err := s.authorize(r, cluster.NewConnections(s.o.Resolver), auth.Operate)
	if err != nil {
		return err
	}
	if entry == nil || entry.Deferred == nil {
		return core.Errorf(core.CodeBadRequest, "deleted data %s has nothing outside the cluster. To keep a volume permanently, run "+
			"`kubectl annotate pv NAME --overwrite radapp.io/recovery-policy=Retain`", r.Vars["name"])
	}
	if err := s.checkApproval(ctx, st, entry); err != nil {
		return err
	}

	err = s.Records.AmendOutside(ctx, entry, func(d *record.Outside) {
		d.Forgotten, d.Failure = true, ""
		d.Deadline = s.o.Now().UTC().Add(entry.Window)
	})
	if err == nil {
		w.WriteHeader(http.StatusNoContent)
	}
	return err
}
