package project

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
)

// level is a caller's access level in an organization.
type level int

const (
	levelNone level = iota
	levelMember
	levelOwner
)

// caller is the sender of a request. The auth.Caller is nil in developer mode, where every caller is a platform
// administrator.
type caller struct{ *auth.Caller }

func callerOf(ctx context.Context) caller { return caller{auth.From(ctx)} }

// principal returns the caller as it would appear in a member list.
func (c caller) principal() auth.Principal {
	if c.Caller == nil {
		return auth.Principal{Kind: auth.KindUser, Name: "developer"}
	}
	return c.Principal()
}

// isAdmin reports whether the caller is a platform administrator, which requires [auth.Govern] on the plane.
// Administrators act as owners of every organization.
func (c caller) isAdmin(ctx context.Context) (bool, error) {
	if c.Caller == nil {
		return true, nil
	}
	d, err := c.May(ctx, auth.Access{Verb: auth.Govern, ID: plane()})
	return err == nil && d.Allowed, err
}

// levelIn returns the caller's level in o, based on membership only.
func (c caller) levelIn(o organization) level {
	access := levelNone
	for _, m := range o.Members {
		if c.Caller == nil || !c.Is(m.Principal) {
			continue
		}
		if m.Role == roleOwner {
			return levelOwner
		}
		access = levelMember
	}
	return access
}

func (c caller) audit(verb auth.Verb, id core.ID, allowed bool, reason string) {
	if c.Caller != nil {
		c.AuditDecision(verb, id.String(), allowed, reason)
	}
}

// authorize checks that the caller has the required level in the named organization. It returns notFound both
// to non-members and for an organization that does not exist, so that the two cases are indistinguishable.
func (s *Service) authorize(
	ctx context.Context, verb auth.Verb, id core.ID, name string, required level, notFound error,
) (organization, error) {
	c := callerOf(ctx)
	stored, _, err := s.opts.Store.Get(ctx, organizationID(name))
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return organization{}, err
	}
	exists := err == nil && stored.ID.Name() == name // IDs are case-insensitive, but these names are not.
	var o organization
	if exists {
		if o, err = decodeStored[organization](stored); err != nil {
			return o, err
		}
	}
	access, reason := c.levelIn(o), "member of organization "+name
	if access == levelOwner {
		reason = "owner of organization " + name
	}
	if access < required || access == levelNone {
		isAdmin, err := c.isAdmin(ctx)
		if err != nil {
			return o, err
		}
		if isAdmin {
			access, reason = levelOwner, "administrator of the platform"
		}
	}
	switch {
	case !exists || access == levelNone:
		c.audit(verb, id, false, "not a member of organization "+name)
		return o, notFound
	case access < required:
		c.audit(verb, id, false, reason+", but the owner role is required")
		return o, core.Errorf(core.CodeForbidden, "this action requires an owner of organization %s, but you are a member: its owners are %s",
			name, owners(o)).WithTarget(id.String())
	}
	c.audit(verb, id, true, reason)
	return o, nil
}

func owners(o organization) string {
	var names []string
	for _, m := range o.Members {
		if m.Role == roleOwner {
			names = append(names, m.Principal.String())
		}
	}
	return strings.Join(names, ", ")
}

func errOrganizationNotFound(name string) error {
	return core.Errorf(core.CodeNotFound, "organization %q does not exist, or you are not a member of it", name).WithTarget(name)
}

func errProjectNotFound(name string) error {
	return core.Errorf(core.CodeNotFound, "project %q does not exist, or you are not a member of its organization", name).WithTarget(name)
}

// authorizeProject loads the named project and checks that the caller has the required level in its
// organization.
func (s *Service) authorizeProject(
	ctx context.Context, verb auth.Verb, id core.ID, name string, required level,
) (core.Resource, project, error) {
	stored, _, err := s.opts.Store.Get(ctx, projectID(name))
	if core.IsCode(err, core.CodeNotFound) || err == nil && stored.ID.Name() != name {
		callerOf(ctx).audit(verb, id, false, "there is no project "+name)
		return stored, project{}, errProjectNotFound(name)
	}
	if err != nil {
		return stored, project{}, err
	}
	p, err := decodeStored[project](stored)
	if err != nil {
		return stored, p, err
	}
	_, err = s.authorize(ctx, verb, id, p.Organization, required, errProjectNotFound(name))
	return stored, p, err
}
