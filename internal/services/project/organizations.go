package project

import (
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

func organizationToWire(name string, o organization, c caller) arm.Organization {
	out := arm.Organization{ID: name, DisplayName: o.DisplayName, Members: []arm.Member{}}
	if access := c.levelIn(o); access != levelNone {
		out.Role = roleOf(access)
	}
	for _, m := range o.Members {
		out.Members = append(out.Members, arm.Member{Principal: m.Principal.String(), Role: m.Role})
	}
	return out
}

// parsePrincipal parses user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME. A colon may replace the slash,
// because a URL path segment cannot contain one.
func parsePrincipal(text string) (auth.Principal, error) {
	kind, name, ok := strings.Cut(text, ":")
	p := auth.Principal{Kind: auth.PrincipalKind(kind), Name: name}
	if strings.EqualFold(kind, string(auth.KindServiceAccount)) {
		p.Kind = auth.KindServiceAccount
		if !strings.Contains(name, "/") {
			p.Name = strings.Replace(name, ":", "/", 1)
		}
	}
	if !ok || p.Check() != nil {
		return p, core.Errorf(core.CodeInvalidContent, "%q is not a principal: use user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME",
			core.TruncateRunes(text, maxQuoted)).WithTarget("principal")
	}
	return p, nil
}

// maxQuoted limits the characters of a submitted value that a message repeats.
const maxQuoted = 80

func (s *Service) listOrganizations(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, c := r.Context(), callerOf(r.Context())
	isAdmin, err := c.isAdmin(ctx)
	if err != nil {
		return err
	}
	c.audit(auth.Discover, plane(), true, "the list is filtered by the caller's memberships")
	return armhttp.WritePage(w, "", func(yield func(any) error) error {
		return s.each(ctx, plane(), typeOrganization, func(stored core.Resource) error {
			o, err := decodeStored[organization](stored)
			if err != nil || !isAdmin && c.levelIn(o) == levelNone {
				return err
			}
			return yield(organizationToWire(stored.ID.Name(), o, c))
		})
	})
}

func (s *Service) getOrganization(w http.ResponseWriter, r *armhttp.Request) error {
	name := r.Vars["organization"]
	o, err := s.authorize(r.Context(), auth.Read, organizationID(name), name, levelMember, errOrganizationNotFound(name))
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, organizationToWire(name, o, callerOf(r.Context())))
}

// createOrganization requires a platform administrator, because any member of an organization can run programs
// in the cluster.
func (s *Service) createOrganization(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, c, name := r.Context(), callerOf(r.Context()), r.Vars["organization"]
	id := organizationID(name)
	isAdmin, err := c.isAdmin(ctx)
	if err != nil {
		return err
	}
	if !isAdmin {
		c.audit(auth.Govern, id, false, "not an administrator of the platform")
		return core.Errorf(core.CodeForbidden, "only an administrator of the platform (an Owner of /planes/radius/local) can "+
			"create organizations: ask one to create it with you as the owner").WithTarget(id.String())
	}
	c.audit(auth.Govern, id, true, "administrator of the platform")
	var in arm.OrganizationRequest
	if err := decodeBody(w, r, &in); err != nil {
		return err
	}
	first := c.principal()
	if in.Owner != "" {
		if first, err = parsePrincipal(in.Owner); err != nil {
			return err
		}
	}
	o := organization{DisplayName: in.DisplayName, Members: []membership{{first, roleOwner}}}
	op, err := s.create(r, id, o, "organization %q already exists")
	if err == nil {
		_, err = s.awaitOperation(ctx, op)
	}
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusCreated, organizationToWire(name, o, c))
}

func (s *Service) deleteOrganization(w http.ResponseWriter, r *armhttp.Request) error {
	name := r.Vars["organization"]
	id := organizationID(name)
	if _, err := s.authorize(r.Context(), auth.Delete, id, name, levelOwner, errOrganizationNotFound(name)); err != nil {
		return err
	}
	projects, err := s.projectsOf(r.Context(), name)
	if err != nil {
		return err
	}
	if len(projects) > 0 {
		return core.Errorf(core.CodeConflict, "organization %q has projects (%s): delete them first", name, strings.Join(projects, ", ")).
			WithTarget(name)
	}
	return s.remove(w, r, id, errOrganizationNotFound(name))
}

func (s *Service) listMembers(w http.ResponseWriter, r *armhttp.Request) error {
	name := r.Vars["organization"]
	o, err := s.authorize(r.Context(), auth.Read, organizationID(name), name, levelMember, errOrganizationNotFound(name))
	if err != nil {
		return err
	}
	return writeList(w, organizationToWire(name, o, callerOf(r.Context())).Members)
}

func parseRole(role string) (string, error) {
	switch {
	case role == "", strings.EqualFold(role, roleMember):
		return roleMember, nil
	case strings.EqualFold(role, roleOwner):
		return roleOwner, nil
	}
	return "", core.Errorf(core.CodeInvalidContent, "role %q is neither owner nor member",
		core.TruncateRunes(role, maxQuoted)).WithTarget("role")
}

func (s *Service) addMember(w http.ResponseWriter, r *armhttp.Request) error {
	var in arm.Member
	return s.updateMembers(w, r, http.StatusCreated, &in, func() (auth.Principal, string, error) {
		p, err := parsePrincipal(in.Principal)
		if err != nil {
			return p, "", err
		}
		role, err := parseRole(in.Role)
		return p, role, err
	}, func(o *organization, p auth.Principal, role string) error {
		if slices.ContainsFunc(o.Members, func(m membership) bool { return m.Principal == p }) {
			return core.Errorf(core.CodeConflict, "%s is already a member: change the role instead", p).WithTarget(p.String())
		}
		o.Members = append(o.Members, membership{p, role})
		return nil
	})
}

func (s *Service) setMember(w http.ResponseWriter, r *armhttp.Request) error {
	var in struct {
		Role string `json:"role"`
	}
	return s.updateMembers(w, r, http.StatusOK, &in, func() (auth.Principal, string, error) {
		p, err := parsePrincipal(r.Vars["principal"])
		if err != nil {
			return p, "", err
		}
		if in.Role == "" {
			return p, "", core.Errorf(core.CodeInvalidContent, "role is required: owner or member").WithTarget("role")
		}
		role, err := parseRole(in.Role)
		return p, role, err
	}, func(o *organization, p auth.Principal, role string) error {
		i := slices.IndexFunc(o.Members, func(m membership) bool { return m.Principal == p })
		if i < 0 {
			return errNotMember(p)
		}
		o.Members[i].Role = role
		return nil
	})
}

func errNotMember(p auth.Principal) error {
	return core.Errorf(core.CodeNotFound, "%s is not a member of the organization", p).WithTarget(p.String())
}

func (s *Service) removeMember(w http.ResponseWriter, r *armhttp.Request) error {
	return s.updateMembers(w, r, http.StatusOK, nil, func() (auth.Principal, string, error) {
		p, err := parsePrincipal(r.Vars["principal"])
		return p, "", err
	}, func(o *organization, p auth.Principal, _ string) error {
		before := len(o.Members)
		o.Members = slices.DeleteFunc(o.Members, func(m membership) bool { return m.Principal == p })
		if len(o.Members) == before {
			return errNotMember(p)
		}
		return nil
	})
}

// updateMembers changes the members of an organization, which requires the owner role. At least one owner
// always remains, even with concurrent changes.
func (s *Service) updateMembers(
	w http.ResponseWriter, r *armhttp.Request, status int, in any, parse func() (auth.Principal, string, error),
	change func(*organization, auth.Principal, string) error,
) error {
	name := r.Vars["organization"]
	id := organizationID(name)
	if _, err := s.authorize(r.Context(), auth.Govern, id, name, levelOwner, errOrganizationNotFound(name)); err != nil {
		return err
	}
	if in != nil {
		if err := decodeBody(w, r, in); err != nil {
			return err
		}
	}
	p, role, err := parse()
	if err != nil {
		return err
	}
	var o organization
	op, err := s.edit(r, id, func(stored core.Resource) (map[string]any, error) {
		if o, err = decodeStored[organization](stored); err != nil {
			return nil, err
		}
		if err := change(&o, p, role); err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(o.Members, func(m membership) bool { return m.Role == roleOwner }) {
			return nil, core.Errorf(core.CodeConflict, "organization %q would be left without an owner: make another member an owner first", name).
				WithTarget(name)
		}
		return document.ToObject(o)
	})
	if err == nil {
		_, err = s.awaitOperation(r.Context(), op)
	}
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, status, organizationToWire(name, o, callerOf(r.Context())))
}
