package project

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/quota"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/store"
)

// settle is how long a plain route waits for the operation that it began. The
// work is done within moments, unless the cluster is away.
const settle = 10 * time.Second

// Routes adds the plain routes. Their errors are flat ([armhttp.WriteFlatError]).
func (s *Service) Routes(add func(pattern string, methods auth.Methods)) {
	type methods = auth.Methods
	on := func(h armhttp.Handler) auth.Endpoint {
		return auth.Membership.To(func(w http.ResponseWriter, r *armhttp.Request) error {
			if s.o.Installation == nil {
				return errOff()
			}
			w.Header().Set("Cache-Control", "no-store")
			return h(w, r)
		})
	}
	add("installation", methods{"GET": on(s.getInstallation)})
	add("auth/whoami", methods{"GET": on(s.whoami)})

	add("organizations", methods{"GET": on(s.listOrganizations).As(quota.Lists)})
	add("organizations/{organization}", methods{"GET": on(s.getOrganization), "POST": on(s.createOrganization), "DELETE": on(s.deleteOrganization)})
	add("organizations/{organization}/members", methods{"GET": on(s.listMembers), "POST": on(s.addMember)})
	add("organizations/{organization}/members/{principal}", methods{"PUT": on(s.setMember), "DELETE": on(s.removeMember)})

	add("projects", methods{"GET": on(s.listProjects).As(quota.Lists)})
	add("projects/{project}", methods{"GET": on(s.getProject), "POST": on(s.createProject), "DELETE": on(s.deleteProject)})
	add("projects/{project}/graph", methods{"GET": on(s.projectGraph)})
	add("projects/{project}/secrets/{secret}", methods{"PUT": on(s.setSecret), "DELETE": on(s.deleteSecret)})

	add("services/{project}", methods{"GET": on(s.listServices).As(quota.Lists)})
	add("services/{project}/{service}",
		methods{"GET": on(s.getService).As(quota.LongPolls), "PUT": on(s.applyService), "DELETE": on(s.deleteService)})
	add("services/{project}/{service}/pause", methods{"POST": on(s.pause(true))})
	add("services/{project}/{service}/resume", methods{"POST": on(s.pause(false))})
	add("services/{project}/{service}/restart", methods{"POST": on(s.restart)})
	add("services/{project}/{service}/history", methods{"GET": on(s.history)})
}

// short is the context of a write: what is begun is finished, also for a client
// that went away.
func short(r *armhttp.Request) context.Context { return context.WithoutCancel(r.Context()) }

// body reads a JSON object into v, of which nothing may be unknown.
func body(w http.ResponseWriter, r *armhttp.Request, v any) error {
	raw, err := armhttp.ReadBody(w, r, armhttp.MediaJSON)
	if err != nil {
		return err
	}
	if len(strings.TrimSpace(string(raw))) == 0 {
		return nil
	}
	if err := document.DecodeKnownJSON(raw, v); err != nil {
		return core.Errorf(core.CodeInvalidContent, "the body cannot be read: %v", err)
	}
	return nil
}

// create writes a new resource and returns its operation. If the resource exists, it returns a Conflict whose message is
// conflict, formatted with the resource's name. A project's resource group is created with the project.
func (s *Service) create(r *armhttp.Request, id core.ID, properties any, conflict string) (string, error) {
	props, err := document.ToObject(properties)
	if err != nil {
		return "", err
	}
	req := resource.Request{ID: id, APIVersion: APIVersion, SystemData: r.SystemData()}
	req.Preconditions.IfNoneMatch = "*"
	a, err := s.o.Provider.Put(short(r), req, arm.Put{Resource: arm.Resource{Properties: props}, ImplicitParents: id.Type() == TypeProject})
	if core.IsCode(err, core.CodePrecondition) {
		return "", core.Errorf(core.CodeConflict, conflict, id.Name()).WithTarget(id.Name())
	}
	return a.Operation, err
}

// edit computes the properties of a resource anew and writes them, again when
// they changed meanwhile, and waits for an operation that holds the resource. The
// function may be called more than once; it returns nil to write nothing.
func (s *Service) edit(r *armhttp.Request, id core.ID, change func(core.Resource) (map[string]any, error)) (string, error) {
	ctx, d := short(r), r.SystemData()
	deadline, cancel := context.WithTimeout(ctx, settle)
	defer cancel()
	for attempt := 0; ; {
		stored, live, err := s.o.Store.Get(ctx, id)
		if err != nil {
			return "", err
		}
		if live != nil {
			if err := s.o.Feed.WaitOperation(deadline, live.ID); err != nil {
				return "", core.Errorf(core.CodeConflict, "%s %q is being changed (operation %s) and has not come to an end within %s: try again, or cancel that", kindOf(id), id.Name(), live.ID, settle).WithTarget(id.String())
			}
			continue
		}
		if err := r.Preconditions().Check(id, stored.ETag); err != nil {
			return "", err
		}
		properties, err := change(stored)
		if err != nil || properties == nil {
			return "", err
		}
		a, err := s.o.Provider.Put(ctx,
			resource.Request{ID: id, APIVersion: APIVersion, SystemData: d, Preconditions: armhttp.Preconditions{IfMatch: stored.ETag}},
			arm.Put{Resource: arm.Resource{Location: stored.Location, Tags: stored.Tags, Properties: properties}})
		if attempt++; (core.IsCode(err, core.CodePrecondition) || core.IsCode(err, core.CodeConflict)) && attempt < 16 {
			continue
		}
		return a.Operation, err
	}
}

// properties are those that are stored.
func properties(r core.Resource) (map[string]any, error) {
	out := map[string]any{}
	return out, document.Unmarshal(r.Properties, &out)
}

func kindOf(id core.ID) string {
	for t, word := range map[string]string{TypeOrganization: "organization", TypeProject: "project", TypeService: "service"} {
		if strings.EqualFold(id.Type(), t) {
			return word
		}
	}
	return "resource"
}

// settled waits for the end of an operation, as long as a route waits. done is
// false when it goes on.
func (s *Service) settled(ctx context.Context, operation string) (done bool, err error) {
	if operation == "" {
		return true, nil
	}
	ended, stop := s.o.Feed.Operation(operation)
	defer stop()
	timer := time.NewTimer(settle)
	defer timer.Stop()
	for waiting := true; ; {
		op, err := s.o.Store.Operation(ctx, operation)
		switch {
		case err != nil:
			return false, err
		case op.State.Terminal():
			return true, op.Failure("the operation")
		case !waiting:
			return false, nil
		}
		select {
		case <-ended:
		case <-timer.C:
			waiting = false
		case <-s.o.Stopping:
			waiting = false
		}
	}
}

// remove deletes a resource and waits for the end of that.
func (s *Service) remove(w http.ResponseWriter, r *armhttp.Request, id core.ID, missing error) error {
	ctx := short(r)
	a, err := s.o.Provider.Delete(ctx,
		resource.Request{ID: id, APIVersion: APIVersion, SystemData: r.SystemData(), Preconditions: r.Preconditions()}, "")
	switch {
	case err != nil:
		return err
	case a.Missing:
		return missing
	}
	done, err := s.settled(ctx, a.Operation)
	if err != nil {
		return err
	}
	if !done {
		return armhttp.WriteJSON(w, http.StatusAccepted, arm.PendingDeletion{State: string(core.StateDeleting), Operation: a.Operation})
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// all lists resources of a type at and below a scope.
func (s *Service) all(ctx context.Context, scope core.ID, resourceType string) ([]core.Resource, error) {
	var out []core.Resource
	err := s.each(ctx, scope, resourceType, func(r core.Resource) error {
		out = append(out, r)
		return nil
	})
	return out, err
}

// each visits the resources of a type at and below a scope, with one page in memory.
func (s *Service) each(ctx context.Context, scope core.ID, resourceType string, visit func(core.Resource) error) error {
	for q := (store.Query{Scope: scope, Type: resourceType, Limit: 500}); ; {
		page, err := s.o.Store.List(ctx, q)
		if err != nil {
			return err
		}
		for _, r := range page.Resources {
			if err := visit(r); err != nil {
				return err
			}
		}
		if q.After = page.Next; q.After == "" {
			return nil
		}
	}
}

// list answers {"value": [...]}.
func list[T any](w http.ResponseWriter, items []T) error {
	if items == nil {
		items = []T{}
	}
	return armhttp.WriteJSON(w, http.StatusOK, arm.Page[T]{Value: items})
}

// getInstallation answers what the installation names. Whoever is a member of
// any organization may see it, and the name of the key an owner of one.
func (s *Service) getInstallation(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, c := r.Context(), callerOf(r.Context())
	at, err := s.highest(ctx, c)
	if err != nil {
		return err
	}
	id := plane().Resource(Namespace+"/installation", "installation")
	if at == nothing {
		c.decided(auth.Read, id, false, "member of no organization")
		return core.Errorf(core.CodeForbidden, "what the installation names is shown to members of its organizations, and you are of none: ask an owner for membership")
	}
	c.decided(auth.Read, id, true, "member of an organization")
	out := arm.Installation{PlatformVersion: core.Version}
	if set := s.o.Installation.Settings; set.HasProvider() {
		out.Cloud = &arm.InstallationCloud{Provider: set.Provider, Account: set.Account, Location: set.Location}
		if at == owner {
			out.Cloud.KMSKey = &set.KMSKey
		}
	}
	return armhttp.WriteJSON(w, http.StatusOK, out)
}

// memberships returns the caller's level in every organization, by name, and whether the caller administers the platform.
func (s *Service) memberships(ctx context.Context, c caller) (levels map[string]level, administers bool, err error) {
	if administers, err = c.administers(ctx); err != nil {
		return nil, false, err
	}
	levels = map[string]level{}
	err = s.each(ctx, plane(), TypeOrganization, func(stored core.Resource) error {
		o, err := read[organization](stored)
		levels[stored.ID.Name()] = c.in(o)
		return err
	})
	return levels, administers, err
}

// highest returns the caller's highest level in any organization.
func (s *Service) highest(ctx context.Context, c caller) (level, error) {
	levels, administers, err := s.memberships(ctx, c)
	if administers {
		return owner, err
	}
	return slices.Max(slices.AppendSeq([]level{nothing}, maps.Values(levels))), err
}

func (s *Service) whoami(w http.ResponseWriter, r *armhttp.Request) error {
	c := callerOf(r.Context())
	levels, administers, err := s.memberships(r.Context(), c)
	if err != nil {
		return err
	}
	c.decided(auth.Discover, plane(), true, "everybody may know who they are")
	of := []map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		if levels[name] != nothing {
			of = append(of, map[string]string{"organization": name, "role": roleOf(levels[name])})
		}
	}
	out := map[string]any{"principal": c.principal().String(), "administrator": administers, "organizations": of}
	return armhttp.WriteJSON(w, http.StatusOK, out)
}

func roleOf(at level) string {
	if at == owner {
		return RoleOwner
	}
	return RoleMember
}

// checkPreconditions is for requests that change the cluster before they call edit.
func (s *Service) checkPreconditions(r *armhttp.Request, id core.ID) error {
	stored, _, err := s.o.Store.Get(r.Context(), id)
	if err != nil {
		return err
	}
	return r.Preconditions().Check(id, stored.ETag)
}

func etag(w http.ResponseWriter, r core.Resource) {
	if r.ETag != "" {
		w.Header().Set("ETag", strconv.Quote(r.ETag))
	}
}
