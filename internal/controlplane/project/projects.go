package project

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/graph"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/store"
)

func (s *Service) showProject(ctx context.Context, r core.Resource) (arm.Project, error) {
	p, err := read[project](r)
	if err != nil {
		return arm.Project{}, err
	}
	st, err := values(r)
	out := arm.Project{
		ID: r.ID.Name(), Organization: p.Organization, DisplayName: p.DisplayName, Namespace: v1alpha1.Namespace(r.ID.Name()),
		Backups: p.Backups, Keyring: p.Keyring, Secrets: []arm.ProjectSecret{}, State: string(r.State), Status: st.ComputedValues[valueObserved],
	}
	for _, secret := range p.Secrets {
		out.Secrets = append(out.Secrets, arm.ProjectSecret(secret))
	}
	if err == nil {
		out.Error, err = s.failure(ctx, r)
	}
	return out, err
}

// failure is why a resource is Failed or Canceled: how its last operation ended.
func (s *Service) failure(ctx context.Context, r core.Resource) (string, error) {
	if r.State != core.StateFailed && r.State != core.StateCanceled {
		return "", nil
	}
	page, err := s.o.Store.Operations(ctx, store.OperationQuery{Resource: r.ID, Limit: 1})
	if err != nil || len(page.Operations) == 0 || page.Operations[0].Error == nil {
		return "", err
	}
	return page.Operations[0].Error.Message, nil
}

func (s *Service) projectsOf(ctx context.Context, organization string) ([]string, error) {
	found, err := s.all(ctx, plane(), TypeProject)
	var names []string
	for _, stored := range found {
		if p, err := read[project](stored); err == nil && p.Organization == organization {
			names = append(names, stored.ID.Name())
		}
	}
	return names, err
}

// listProjects lists those of organizations that the caller is in;
// ?organization= names one.
func (s *Service) listProjects(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, c := r.Context(), callerOf(r.Context())
	levels, administers, err := s.memberships(ctx, c)
	if err != nil {
		return err
	}
	visible := func(organization string) bool {
		at, exists := levels[organization]
		return exists && (administers || at != nothing)
	}
	only := r.Query("organization")
	if only != "" && !visible(only) {
		c.decided(auth.Read, OrganizationID(only), false, "no member of organization "+only)
		return noOrganization(only)
	}
	c.decided(auth.Discover, plane(), true, "lists are narrowed to what the caller is a member of")
	return armhttp.WritePage(w, "", func(yield func(any) error) error {
		return s.each(ctx, plane(), TypeProject, func(stored core.Resource) error {
			p, err := s.showProject(ctx, stored)
			if err != nil || !visible(p.Organization) || only != "" && only != p.Organization {
				return err
			}
			return yield(p)
		})
	})
}

func (s *Service) getProject(w http.ResponseWriter, r *armhttp.Request) error {
	name := r.Vars["project"]
	stored, _, err := s.mayInProject(r.Context(), auth.Read, ProjectID(name), name, member)
	if err != nil {
		return err
	}
	return s.writeProject(w, r, http.StatusOK, stored)
}

func (s *Service) createProject(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, name := r.Context(), r.Vars["project"]
	id := ProjectID(name)
	var in arm.ProjectRequest
	if err := body(w, r, &in); err != nil {
		return err
	}
	if in.Organization == "" {
		callerOf(ctx).decided(auth.Write, id, false, "names no organization")
		return core.Errorf(core.CodeInvalidContent, "organization is required: the one that the project belongs to").WithTarget("organization")
	}
	if _, err := s.may(ctx, auth.Write, id, in.Organization, member, noOrganization(in.Organization)); err != nil {
		return err
	}
	if err := v1alpha1.ValidateProject(name); err != nil {
		return core.Errorf(core.CodeInvalidContent, "%w", err).WithTarget("name")
	}
	p := project{Organization: in.Organization, DisplayName: in.DisplayName, Backups: in.Backups, Keyring: in.Keyring}
	op, err := s.create(r, id, p, "project id %q is taken: choose another")
	if err != nil {
		return err
	}
	return s.answerProject(w, r, id, op, http.StatusCreated)
}

// answerProject answers a project once what was begun with it has ended, or 202
// while that goes on.
func (s *Service) answerProject(w http.ResponseWriter, r *armhttp.Request, id core.ID, operation string, status int) error {
	done, err := s.settled(r.Context(), operation)
	if err != nil {
		return err
	}
	if !done {
		status = http.StatusAccepted
	}
	stored, _, err := s.o.Store.Get(r.Context(), id)
	if err != nil {
		return err
	}
	return s.writeProject(w, r, status, stored)
}

func (s *Service) writeProject(w http.ResponseWriter, r *armhttp.Request, status int, stored core.Resource) error {
	p, err := s.showProject(r.Context(), stored)
	if err != nil {
		return err
	}
	etag(w, stored)
	return armhttp.WriteJSON(w, status, p)
}

// deleteProject takes an owner: the id is not given out again.
func (s *Service) deleteProject(w http.ResponseWriter, r *armhttp.Request) error {
	name := r.Vars["project"]
	id := ProjectID(name)
	if _, _, err := s.mayInProject(r.Context(), auth.Delete, id, name, owner); err != nil {
		return err
	}
	held, err := s.all(r.Context(), GroupID(name), TypeService)
	if err != nil {
		return err
	}
	if len(held) > 0 {
		names := make([]string, len(held))
		for i, h := range held {
			names[i] = h.ID.Name()
		}
		return core.Errorf(core.CodeConflict, "project %q has services (%s): delete them first", name, strings.Join(names, ", ")).WithTarget(name)
	}
	return s.remove(w, r, id, noProject(name))
}

// setSecret merges entries into a project secret. A string is a value, null
// removes the entry, and true declares one whose value is kept in the cloud
// account. Values go to the cluster and are kept nowhere here.
func (s *Service) setSecret(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, name, secret := r.Context(), r.Vars["project"], r.Vars["secret"]
	id := ProjectID(name)
	if _, _, err := s.mayInProject(ctx, auth.Write, id, name, member); err != nil {
		return err
	}
	change, err := s.readEntries(w, r, secret)
	if err != nil {
		return err
	}
	if err := s.checkPreconditions(r, id); err != nil {
		return err
	}
	if !s.o.Installation.Settings.ProjectSecrets {
		if err := s.writeSecret(short(r), name, secret, change); err != nil {
			return err
		}
	}
	op, err := s.editSecrets(r, id, func(list []v1alpha1.ProjectSecret) []v1alpha1.ProjectSecret {
		i := slices.IndexFunc(list, func(e v1alpha1.ProjectSecret) bool { return e.Name == secret })
		if i < 0 {
			list, i = append(list, v1alpha1.ProjectSecret{Name: secret}), len(list)
		}
		have := map[string]bool{}
		for _, e := range list[i].Entries {
			have[e] = true
		}
		for e, v := range change {
			have[e] = !v.gone
			if v.gone {
				delete(have, e)
			}
		}
		list[i].Entries = slices.Sorted(maps.Keys(have))
		list[i].EntryGeneration++
		return list
	})
	if err != nil {
		return err
	}
	return s.answerProject(w, r, id, op, http.StatusOK)
}

// readEntries reads the body of setSecret. Its errors quote no value.
func (s *Service) readEntries(w http.ResponseWriter, r *armhttp.Request, secret string) (map[string]entryChange, error) {
	var in struct {
		Entries map[string]json.RawMessage `json:"entries"`
	}
	raw, err := armhttp.ReadBody(w, r, armhttp.MediaJSON, armhttp.MediaMergePatch)
	if err != nil {
		return nil, err
	}
	if err := document.DecodeKnownJSON(raw, &in); err != nil {
		// A caller who got the form wrong may have put a secret in place of a key.
		if e, ok := errors.AsType[*document.Error](err); ok {
			e.Path = ""
			e.Reason, _, _ = strings.Cut(e.Reason, ` "`)
		}
		return nil, core.Errorf(core.CodeInvalidContent, `the body cannot be read: it is {"entries": {"<NAME>": "<value>" or null}} (%v)`, err)
	}
	return s.entries(secret, in.Entries)
}

// editSecrets changes the list of a project's secrets; change may be called more
// than once, each time with the list as it is then.
func (s *Service) editSecrets(r *armhttp.Request, id core.ID, change func([]v1alpha1.ProjectSecret) []v1alpha1.ProjectSecret) (string, error) {
	return s.edit(r, id, func(stored core.Resource) (map[string]any, error) {
		props, err := properties(stored)
		if err != nil {
			return nil, err
		}
		p, err := read[project](stored)
		if err != nil {
			return nil, err
		}
		list := change(p.Secrets)
		m, err := document.ToObject(project{Secrets: list})
		if err != nil {
			return nil, err
		}
		if props["secrets"] = m["secrets"]; len(list) == 0 {
			delete(props, "secrets")
		}
		return props, nil
	})
}

// entry is a change of one entry of a secret.
type entryChange struct {
	value *string
	gone  bool
}

// entries reads what is to become of entries, all problems at once and no value
// in any.
func (s *Service) entries(secret string, in map[string]json.RawMessage) (map[string]entryChange, error) {
	var list []core.Error
	if err := checkSecretName(secret); err != nil {
		list = append(list, problem("name", "%s", err))
	}
	if len(in) == 0 {
		list = append(list, problem("entries", `at least one is needed, such as {"API_KEY": "…"}`))
	}
	inCloud := s.o.Installation.Settings.ProjectSecrets
	out := map[string]entryChange{}
	for _, name := range slices.Sorted(maps.Keys(in)) {
		at := "entries." + shortText(name)
		if !entryName.MatchString(name) {
			list = append(list, problem(at, "is no entry's name: letters, digits, hyphens, underscores and dots"))
			continue
		}
		var v any
		_ = json.Unmarshal(in[name], &v) // it was read before
		switch v := v.(type) {
		case nil:
			out[name] = entryChange{gone: true}
		case string:
			if inCloud {
				list = append(list, problem(at, "the installation keeps project secrets in its cloud account: declare the entry (true), and set its value there"))
			}
			out[name] = entryChange{value: &v}
		case bool:
			switch {
			case !v:
				list = append(list, problem(at, "must be a string, or null to remove the entry"))
			case !inCloud:
				list = append(list, problem(at, "the installation keeps project secrets in its cluster: give the entry its value, here, instead of declaring it"))
			}
			out[name] = entryChange{}
		default:
			list = append(list, problem(at, "must be a string, or null to remove the entry"))
		}
	}
	return out, problems("the secret", list)
}

func (s *Service) writeSecret(ctx context.Context, project, secret string, change map[string]entryChange) error {
	ctx, cancel := context.WithTimeout(ctx, settle)
	defer cancel()
	data := map[string]*string{}
	for name, c := range change {
		data[name] = c.value
	}
	err := persist(ctx, func(string) {}, func(ctx context.Context) error {
		if err := s.cluster.ensureNamespace(ctx, project); err != nil {
			return err
		}
		return s.cluster.setSecret(ctx, project, secret, data)
	})
	if ctx.Err() != nil {
		return core.Errorf(core.CodeUnavailable, "the cluster does not answer, so the secret was not set: try again")
	}
	return err
}

// deleteSecret forgets a secret and takes its entries out of the cluster, where
// nobody may delete Secrets.
func (s *Service) deleteSecret(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, name, secret := r.Context(), r.Vars["project"], r.Vars["secret"]
	id := ProjectID(name)
	_, p, err := s.mayInProject(ctx, auth.Delete, id, name, member)
	if err != nil {
		return err
	}
	missing := core.Errorf(core.CodeNotFound, "project %q has no secret %q", name, shortText(secret)).WithTarget(secret)
	i := slices.IndexFunc(p.Secrets, func(e v1alpha1.ProjectSecret) bool { return e.Name == secret })
	if i < 0 {
		return missing
	}
	if err := s.checkPreconditions(r, id); err != nil {
		return err
	}
	users, err := s.usersOf(ctx, name, secret)
	if err != nil {
		return err
	}
	if len(users) > 0 {
		return core.Errorf(core.CodeConflict, "secret %q is used by services (%s): apply them without it first", secret, strings.Join(users, ", ")).WithTarget(secret)
	}
	if !s.o.Installation.Settings.ProjectSecrets {
		change := map[string]entryChange{}
		for _, e := range p.Secrets[i].Entries {
			change[e] = entryChange{gone: true}
		}
		// In a Secret that is somebody else's by now is nothing of the project's.
		if err := s.writeSecret(short(r), name, secret, change); err != nil && !core.IsCode(err, core.CodeConflict) {
			return err
		}
	}
	op, err := s.editSecrets(r, id, func(list []v1alpha1.ProjectSecret) []v1alpha1.ProjectSecret {
		return slices.DeleteFunc(list, func(e v1alpha1.ProjectSecret) bool { return e.Name == secret })
	})
	if err != nil {
		return err
	}
	return s.answerProject(w, r, id, op, http.StatusOK)
}

// usersOf are the services that take an entry of a secret.
func (s *Service) usersOf(ctx context.Context, project, secret string) ([]string, error) {
	found, err := s.all(ctx, GroupID(project), TypeService)
	var names []string
	for _, stored := range found {
		d, err := serviceOf(stored)
		if err != nil {
			return nil, err
		}
		for _, e := range d.Env {
			if e.SecretKeyRef != nil && e.SecretKeyRef.Name == secret {
				names = append(names, stored.ID.Name())
				break
			}
		}
	}
	return names, err
}

// projectGraph answers the graph of a project: its services, their buckets and
// credentials, and what else stands in its group.
func (s *Service) projectGraph(w http.ResponseWriter, r *armhttp.Request) error {
	name := r.Vars["project"]
	if _, _, err := s.mayInProject(r.Context(), auth.Read, ProjectID(name), name, member); err != nil {
		return err
	}
	g, err := s.o.Store.Graph(r.Context(), GroupID(name))
	if err != nil {
		return err
	}
	// What stands elsewhere is not the project's to show, but that it is used.
	inside := GroupID(name).Key() + "/"
	return armhttp.WriteEach(w, http.StatusOK, "resources", func(yield func(any) error) error {
		return graph.Each(g, GroupID(name), func(node arm.GraphResource) error {
			if !strings.HasPrefix(strings.ToLower(node.ID), inside) {
				return nil
			}
			node.Connections = slices.DeleteFunc(node.Connections, func(c arm.GraphConnection) bool {
				return c.Direction == graph.Inbound && !strings.HasPrefix(strings.ToLower(c.ID), inside)
			})
			return yield(node)
		})
	})
}
