package project

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/services/descriptor"
	"github.com/radial-project/radial/internal/store"
)

func serviceOf(r core.Resource) (arm.ServiceSpec, error) {
	props, err := properties(r)
	if err != nil {
		return arm.ServiceSpec{}, err
	}
	return descriptor.FromProperties(props, nonDescriptorProperties...)
}

func (s *Service) serviceToWire(ctx context.Context, project string, r core.Resource) (arm.Service, error) {
	out := arm.Service{Name: r.ID.Name(), Project: project, State: string(r.State)}
	props, err := properties(r)
	if err != nil {
		return out, err
	}
	out.Paused, _ = props["paused"].(bool)
	out.Restarts = toInt64(props["restarts"])
	if out.Spec, err = descriptor.FromProperties(props, nonDescriptorProperties...); err != nil {
		return out, err
	}
	out.Warnings = descriptor.Warnings(out.Spec)
	st, err := readStatus(r)
	if err != nil {
		return out, err
	}
	out.Generation, out.Status = toInt64(st.ComputedValues[valueGeneration]), st.ComputedValues[valueObserved]
	out.Error, err = s.failureMessage(ctx, r)
	return out, err
}

func errServiceNotFound(project, name string) error {
	return core.Errorf(core.CodeNotFound, "service %q does not exist in project %q", name, project).WithTarget(name)
}

// authorizeService returns the service that a request addresses and checks the caller's access to its project.
func (s *Service) authorizeService(r *armhttp.Request, verb auth.Verb) (project, name string, id core.ID, err error) {
	project, name = r.Vars["project"], r.Vars["service"]
	id = ServiceID(project, name)
	_, _, err = s.authorizeProject(r.Context(), verb, id, project, levelMember)
	return project, name, id, err
}

func (s *Service) loadService(ctx context.Context, project, name string) (core.Resource, error) {
	stored, _, err := s.opts.Store.Get(ctx, ServiceID(project, name))
	if core.IsCode(err, core.CodeNotFound) || err == nil && stored.ID.Name() != name {
		return stored, errServiceNotFound(project, name)
	}
	return stored, err
}

func (s *Service) listServices(w http.ResponseWriter, r *armhttp.Request) error {
	project := r.Vars["project"]
	if _, _, err := s.authorizeProject(r.Context(), auth.Read, projectID(project), project, levelMember); err != nil {
		return err
	}
	return armhttp.WritePage(w, "", func(yield func(any) error) error {
		return s.each(r.Context(), GroupID(project), typeService, func(stored core.Resource) error {
			item, err := s.serviceToWire(r.Context(), project, stored)
			if err != nil {
				return err
			}
			return yield(item)
		})
	})
}

// getService serves a service. With If-None-Match and `Prefer: wait=<seconds>`, it waits on the change feed
// until the ETag changes, and responds with 304 if it does not.
func (s *Service) getService(w http.ResponseWriter, r *armhttp.Request) error {
	project, name, id, err := s.authorizeService(r, auth.Read)
	if err != nil {
		return err
	}
	known := r.Preconditions().IfNoneMatch
	stored, err := s.awaitChange(r, id, project, name, known)
	if err != nil {
		return err
	}
	setETag(w, stored)
	if known != "" && stored.ETag == known {
		w.WriteHeader(http.StatusNotModified)
		return nil
	}
	out, err := s.serviceToWire(r.Context(), project, stored)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, out)
}

// awaitChange returns a service once its ETag differs from known or the request's wait time has elapsed.
func (s *Service) awaitChange(r *armhttp.Request, id core.ID, project, name, known string) (core.Resource, error) {
	wait := r.Wait()
	if known == "" || wait == 0 {
		return s.loadService(r.Context(), project, name)
	}
	ctx, cancel := context.WithTimeout(r.Context(), wait)
	defer cancel()
	task.CancelOn(ctx, s.opts.Stopping, cancel)
	// Subscribe before the first read so that no change is missed.
	changes := s.opts.Feed.SubscribeFromNow()
	for {
		stored, err := s.loadService(context.WithoutCancel(ctx), project, name)
		if err != nil || stored.ETag != known {
			return stored, err
		}
		for touched := false; !touched; {
			batch, err := changes.Next(ctx)
			if err != nil {
				if r.Context().Err() != nil {
					return stored, r.Context().Err()
				}
				return stored, nil // The wait ended without a change.
			}
			touched = batch.Reset
			for _, c := range batch.Changes {
				touched = touched || c.ID.Equal(id)
			}
		}
	}
}

// applyService creates or updates a service from its descriptor. Properties outside the descriptor, such as
// paused and restarts, are retained.
func (s *Service) applyService(w http.ResponseWriter, r *armhttp.Request) error {
	project, name := r.Vars["project"], r.Vars["service"]
	id := ServiceID(project, name)
	_, p, err := s.authorizeProject(r.Context(), auth.Write, id, project, levelMember)
	if err != nil {
		return err
	}
	raw, err := armhttp.ReadLarge(w, r, descriptor.MaxSize, armhttp.MediaJSON, armhttp.MediaYAML, "application/x-yaml", "text/yaml")
	if err != nil {
		return err
	}
	d, err := descriptor.Parse(raw)
	if err != nil {
		return err
	}
	if d.Name != name {
		return core.Errorf(core.CodeInvalidContent, "the descriptor is for service %q, but the request is for %q", d.Name, name).
			WithTarget("name")
	}
	declared, err := descriptor.Properties(d.Service)
	if err != nil {
		return err
	}
	warnings := append(descriptor.Warnings(d.Service), warnOfMissingEntries(p, d.Service)...)
	status := http.StatusOK
	op, err := s.edit(r, id, func(stored core.Resource) (map[string]any, error) {
		before, err := properties(stored)
		if err != nil {
			return nil, err
		}
		next := maps.Clone(declared)
		for _, k := range nonDescriptorProperties {
			if v, ok := before[k]; ok {
				next[k] = v
			}
		}
		return next, nil
	})
	if core.IsCode(err, core.CodeNotFound) {
		if err := r.Preconditions().Check(id, ""); err != nil {
			return err
		}
		status = http.StatusCreated
		op, err = s.create(r, id, declared, "service %q was created concurrently by another request: try again")
	}
	if err != nil {
		return err
	}
	return s.respondWithService(w, r, project, name, op, status, warnings...)
}

// respondWithService adds the warnings of a write to those of the stored service.
func (s *Service) respondWithService(
	w http.ResponseWriter, r *armhttp.Request, project, name, operation string, status int, warnings ...string,
) error {
	done, err := s.awaitOperation(r.Context(), operation)
	if err != nil {
		return err
	}
	if !done {
		status = http.StatusAccepted
	}
	stored, err := s.loadService(r.Context(), project, name)
	if err != nil {
		return err
	}
	out, err := s.serviceToWire(r.Context(), project, stored)
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		if !slices.Contains(out.Warnings, warning) {
			out.Warnings = append(out.Warnings, warning)
		}
	}
	setETag(w, stored)
	return armhttp.WriteJSON(w, status, out)
}

func (s *Service) deleteService(w http.ResponseWriter, r *armhttp.Request) error {
	project, name, id, err := s.authorizeService(r, auth.Delete)
	if err != nil {
		return err
	}
	return s.remove(w, r, id, errServiceNotFound(project, name))
}

func (s *Service) pause(paused bool) armhttp.Handler {
	return func(w http.ResponseWriter, r *armhttp.Request) error {
		return s.updateService(w, r, func(props map[string]any) {
			if props["paused"] = paused; !paused {
				delete(props, "paused")
			}
		})
	}
}

func (s *Service) restart(w http.ResponseWriter, r *armhttp.Request) error {
	return s.updateService(w, r, func(props map[string]any) { props["restarts"] = toInt64(props["restarts"]) + 1 })
}

// actionOf names the command that has started an operation, by the field that it has changed.
func actionOf(op core.Operation) string {
	if op.Verb == core.VerbDelete {
		return "delete"
	}
	if len(op.Request.Changes) != 1 {
		return "apply"
	}

	change := op.Request.Changes[0]
	switch strings.Join(change.Path, ".") {
	case "properties.restarts":
		return "restart"
	case "properties.paused":
		if change.Before == nil {
			return "pause"
		}
		return "resume"
	}
	return "apply"
}

func (s *Service) updateService(w http.ResponseWriter, r *armhttp.Request, change func(props map[string]any)) error {
	project, name, id, err := s.authorizeService(r, auth.Write)
	if err != nil {
		return err
	}
	op, err := s.edit(r, id, func(stored core.Resource) (map[string]any, error) {
		props, err := properties(stored)
		if err == nil {
			change(props)
		}
		return props, err
	})
	if core.IsCode(err, core.CodeNotFound) {
		return errServiceNotFound(project, name)
	}
	if err != nil {
		return err
	}
	return s.respondWithService(w, r, project, name, op, http.StatusOK)
}

// history lists the operations on a service, newest first.
func (s *Service) history(w http.ResponseWriter, r *armhttp.Request) error {
	project, name, id, err := s.authorizeService(r, auth.Read)
	if err != nil {
		return err
	}
	if _, err := s.loadService(r.Context(), project, name); err != nil {
		return err
	}
	page, err := s.opts.Store.Operations(r.Context(), store.OperationQuery{Resource: id, Limit: 50})
	if err != nil {
		return err
	}
	var out []arm.ServiceOperation
	for _, op := range page.Operations {
		d := arm.ServiceOperation{Operation: op.ID, Verb: string(op.Verb), Action: actionOf(op), State: string(op.State), Began: op.Created.UTC()}
		if op.Error != nil {
			d.Error = op.Error.Message
		}
		if !op.Ended.IsZero() {
			ended := op.Ended.UTC()
			d.Ended = &ended
		}
		out = append(out, d)
	}
	return writeList(w, out)
}
